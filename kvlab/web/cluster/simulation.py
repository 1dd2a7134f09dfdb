"""Plum's servers behind a figure: a running cluster, and what a reader can see of it.

The facts (kvlab/facts/) say what the servers store and count. The shop turns that into what the page draws
(scene_schema.py), and keeps a frame of it after each change.
"""

from __future__ import annotations

from asyncio import Future
from collections.abc import Callable, Coroutine, Sequence
from copy import copy
from itertools import combinations
from typing import Any, Literal, TypeVar

import msgspec
from msgspec.structs import replace

from kvlab import config_check
from kvlab.config import ClusterConfig, OwnCode
from kvlab.copies import Copy, Siblings, Version
from kvlab.facts.delivered_copies import payload_of
from kvlab.facts.quorum_counts import answers_needed, count_of
from kvlab.facts.server_status import server_of
from kvlab.facts.stale_replicas import KeyCopies, copies_of
from kvlab.facts.version_clocks import Clocked, clocks_of
from kvlab.messages import NodeId, OpId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.web.cluster.faulty_cables import faulty_cables
from kvlab.web.cluster.figure_spec import FigurePlan
from kvlab.web.cluster.gossip import GossipTrail
from kvlab.web.cluster.raft_logs import Logs, as_text
from kvlab.web.cluster.scene_schema import (
    DrawnFrame,
    DrawnHint,
    DrawnLog,
    DrawnMessage,
    DrawnPhone,
    DrawnServer,
    DrawnTimer,
    Receipt,
)
from kvlab.web.cluster.unknown_disks import UnknownDisks
from kvlab.world.sim import START_MS, SimWorld
from kvlab.world.sim.held_messages import Catch

T = TypeVar("T")

HOUR_MS = 3_600_000

TRAVEL_MS = 1.6
"""The time from a phone to a server. The simulator only knows servers, so we add the phones here."""

LOST_MS = 0.8
"""How long a lost message flies before it falls."""

REPAIRS = {"Pull", "Pulled", "Push", "Pushed", "HandBack", "TookBack", "Swap", "Swapped"}
REPAIRS |= {"GetEntries", "Entries"}  # when the trees of two servers differ
"""Messages that belong to no operation, and are drawn because they bring a cart or ask for one."""

NEWS = (
    e.NodeReady | e.NodeKilled | e.NodeDied | e.NodeLeft | e.NodeFault | e.LinkChanged | e.Partitioned
    | e.Removed | e.Hinted | e.Overwritten | e.Locked | e.Repaired | e.ClockSkewed | e.Applied | e.Labeled
)  # fmt: skip
"""Events that get a frame, even if each server looks as before."""

STATES: dict[str, Literal["paused", "removed"]] = {"paused": "paused", "left": "removed"}
"""The states that a card says in a word."""

own_code: dict[int, OwnCode] = {}
"""The reader's code, by the stage that runs it. Usually there is none."""


class FigureCluster:
    """The cluster of one figure. `rule` is what the reader's switch changes: its `config` and `clocks`."""

    def __init__(self, plan: FigurePlan, rule: dict[str, Any]) -> None:
        self.plan, self.key = plan, plan.key.encode()
        timing = {"gossip_ms": 200, "suspect_ms": 700, "fail_ms": 1400, "durable": True}
        config = ClusterConfig(**timing | plan.config | rule.get("config", {}))
        config = replace(config, own_code=own_code.get(config.number))
        self.config = config_check.checked(config)
        self.world = SimWorld(self.config)
        self.model = Model(self.config)
        self.servers = {member.node: DrawnServer() for member in self.config.members()}
        with_words = {name for name, word in self.world.stage.messages.items() if word}
        self.drawn = (with_words | REPAIRS) - {"Refused"}
        if any(phone.refresh for phone in plan.phones):  # it only shows the answer, not how that was found
            self.drawn -= {"Fetch", "Fetched"}
        self.screens: dict[str, Callable[[], DrawnPhone]] = {}
        """What each phone shows. The phones add themselves."""
        self.flights: dict[str, DrawnMessage] = {}
        self.spilled: dict[NodeId, tuple[str, str]] = {}  # as in DrawnServer, with the time on it
        self.unknown = UnknownDisks(self.key)
        self.saved = ""  # the last cart that Plum said ok to
        self.promised: list[str] = []
        """The items that the phones have added with an ok, since one of them began a new cart."""
        self.receipts: dict[str, Receipt] = {}
        self.logs: Logs | None = None
        if self.world.stage.elections:
            self.logs = Logs(self.model, self.key, self.receipts)
            self.servers = {node: DrawnServer(log=DrawnLog()) for node in self.servers}
        self.gossip = GossipTrail(self.config.fail_ms, self.config.gossip_ms)
        self.replicas: list[NodeId] = []
        self.begin_scene()
        self.world.watch(self.observe)
        self.open(rule)

    def open(self, rule: dict[str, Any]) -> None:
        """Start the servers, and find out which of them store the key."""
        self.do(self._start())
        self.world.run_to(300)
        found = self.do(self.world.replicas(self.key))
        self.world.run_to(310)
        self.replicas = list(found.result())
        for node, hours in rule.get("clocks", {}).items():
            self.do(self.world.skew(node, hours * HOUR_MS))

    async def _start(self) -> None:
        await self.world.start()
        if self.logs:  # in the book, the first leader is n1
            await self.world.elect("n1")

    def do(self, work: Coroutine[Any, Any, T]) -> Future[T]:
        """Start this in the cluster. It goes on while the cluster's time passes."""
        return self.world.submit(lambda _: work)

    @property
    def needs(self) -> int:
        """The copies that must confirm a write before Plum says ok."""
        return answers_needed(self.model) or 1

    @property
    def now(self) -> float:
        """The cluster's time, in ms."""
        return self.world.at_ms()

    @property
    def copies(self) -> KeyCopies:
        return copies_of(self.model, self.key)

    @property
    def cuts(self) -> set[tuple[str, str]]:
        """The cables that are cut in both directions, one by one or by a partition."""
        side = {node: i for i, nodes in enumerate(self.model.groups) for node in nodes}
        lost = {way for way, link in self.model.links.items() if link.loss >= 1}
        pairs = combinations(sorted(self.servers), 2)
        return {(a, b) for a, b in pairs if side.get(a) != side.get(b) or {(a, b), (b, a)} <= lost}

    @property
    def holds(self) -> list[Catch]:
        """The `hold` commands that are in force. They have no events."""
        return [hold for hold in self.world.network.holds.open if self.world.network.loop.now < hold.ends_s]

    def cart_of(self, op: OpId) -> str:
        """Return what this operation writes, or ""."""
        found = self.model.operations.get(op)
        return "" if found is None else as_text(found.value or b"")

    def time_of(self, op: OpId) -> str:
        """Return the time that the coordinator has written on this operation's cart."""
        sent = (one for one in self.model.operations[op].events if isinstance(one, e.Sent))
        return next((clock_face(one.timestamp_ms) for one in sent if one.timestamp_ms), "")

    def group(self) -> list[str]:
        """Return the first server and all that it can reach, if cut cables keep it from the others."""
        reached = self.connected([*self.servers])
        return sorted(reached) if len(reached) < len(self.servers) else []

    def connected(self, nodes: Sequence[NodeId]) -> list[NodeId]:
        """Return the first of these servers, and those that it can reach directly or through others."""
        reached, cuts = [*nodes[:1]], self.cuts
        for here in reached:  # it grows meanwhile
            uncut = [to for to in nodes if (min(here, to), max(here, to)) not in cuts]
            reached += [to for to in uncut if to not in reached]
        return reached

    # -- what a reader sees ------------------------------------------------------------------------

    def begin_scene(self) -> None:
        """Forget the frames and events so far."""
        self.events: list[e.AnyEvent] = []
        self.frames: list[DrawnFrame] = []
        self.last_ms = self.now

    def frame(self) -> DrawnFrame:
        """Return what the page draws now."""
        servers = dict(self.servers)
        for node in self.replicas if self.plan.lacks else ():
            servers[node] = replace(servers[node], lacks=self._lacks(node))
        phones = {owner: screen() for owner, screen in self.screens.items()}
        cuts = self.cuts
        members = sorted(node for node, one in servers.items() if one.state not in ("removed", "not added"))
        uncut = (cable for cable in combinations(members, 2) if cable not in cuts)
        faulty = [*faulty_cables(uncut, self.model, self.holds)]
        return DrawnFrame(self.now, servers, sorted(cuts), self.group(), phones, faulty or msgspec.UNSET)

    def _lacks(self, node: NodeId) -> list[str]:
        """Return what this copy lacks, unless the server is down or a message is on its way to it."""
        server = self.servers[node]
        coming = any(flight.to == node and flight.due is None for flight in self.flights.values())
        has = " ".join(server.has).split()
        return [item for item in self.saved.split() if item not in has] if server.up and not coming else []

    def changed(self) -> None:
        """Something visible has changed: keep a frame."""
        self.last_ms = self.now
        self.frames.append(self.frame())

    def receipts_since(self, since_ms: float) -> list[Receipt]:
        """Return the receipts that were open since then, as they are now."""
        return [copy(one) for one in self.receipts.values() if one.ends is None or one.ends > since_ms]

    def timers(self, since_ms: float) -> list[DrawnTimer] | msgspec.UnsetType:
        return self.logs.timers(since_ms) if self.logs else msgspec.UNSET

    def fly(self, sent: float, kind: str, start: str, end: str, *values: str) -> str:
        """Let a message fly between a phone and a server. Return its name in `flights`."""
        name, self.last_ms = f"{kind}{start}{sent}", sent + TRAVEL_MS
        self.flights[name] = DrawnMessage(name, start, end, sent, self.last_ms, kind)
        self.flights[name].carry(values)
        return name

    # -- events ------------------------------------------------------------------------------------

    def observe(self, event: e.AnyEvent) -> None:
        """Update the picture after an event of the cluster."""
        if not self.fold(event):
            return
        if not self.logs:
            self._note_receipt(event)
        if self.plan.beliefs:
            self.gossip.observe(event, self.model.tables)
        if isinstance(event, e.Sent | e.Delivered | e.MessageDropped):
            self._message(event)
            if not (isinstance(event, e.Delivered) and event.kind == "Voted"):
                return
        stored = isinstance(event, e.Stored) and not self.logs
        if self._redraw(event) or stored or isinstance(event, NEWS):
            self.events.append(event)
            self.changed()

    def fold(self, event: e.AnyEvent) -> bool:
        """Let the model take an event. Return False for other keys: they would push ours out of it."""
        self.unknown.observe(event)
        if isinstance(event, e.Stored | e.Removed | e.Hinted) and event.key != self.key:
            return False
        self.model.apply(event)
        if self.logs:
            self.logs.observe(event)
        return True

    def _redraw(self, event: e.AnyEvent) -> bool:
        """Draw the server of this event again. Return whether it has changed."""
        name, before = event.node, self.servers.get(event.node)
        if isinstance(event, e.Stored):
            self.spilled.pop(name, None)
        elif name in self.model.had and not self.config.durable and before and before.has:
            self.spilled[name] = together(self.model.had[name].values(self.key)), ""
        if before is None or name not in self.model.nodes or self.model.nodes[name].state == "starting":
            return False  # until it has read its disk, it looks as before
        self.servers[name] = self._server(self.model.nodes[name])
        return self.servers[name] != before

    def _server(self, node: TracedNode) -> DrawnServer:
        up, clock_h = node.state in ("up", "paused"), round(node.skew_ms / HOUR_MS)
        state, skew = STATES.get(node.state, msgspec.UNSET), skew_text(node.skew_ms) or msgspec.UNSET
        if self.logs:
            return DrawnServer(up, clock_h=clock_h, log=self.logs.drawn(node), state=state, skew=skew)
        server = server_of(self.model, self.copies, node)
        if node.state == "down" and self.config.durable:  # a figure shows what is on its disk
            server = replace(server, values=server.had, copy=server.had_copy, hints=server.had_hints)
        spilled, spilled_from = self.spilled.get(node.node, ("", ""))
        failed = [str(peer) for peer, belief in server.doubts if belief == "failed"]
        return DrawnServer(
            up,
            has=[as_text(value) for value in server.values],
            versions=self._versions(server.copy),
            spilled=spilled,
            spilled_from=spilled_from,
            notes=[DrawnHint(one.owner, together(one.values)) for one in server.hints],
            failed=sorted(failed) if self.plan.beliefs else [],
            clock_h=clock_h,
            label=node.label if up and node.label else msgspec.UNSET,
            state=state,
            skew=skew,
            unknown=True if node.node in self.unknown.nodes else msgspec.UNSET,
        )

    def _versions(self, copy: Copy | None) -> list[str]:
        """Return what tells the values of this copy apart: their times, or the clocks of their writers."""
        match self.plan.versions, copy:
            case "time", Version():
                return [clock_face(copy.timestamp_ms)]
            case "clock", Siblings():
                known = clocks_of(self.model, self.key, [copy])
                clocks = {one.value: known[one.dot] for one in reversed(copy.siblings)}
                return [vector_clock(clocks[value]) for value in copy.values]
        return []

    def _note_receipt(self, event: e.AnyEvent) -> None:
        """Keep who has confirmed a write, and when. The server that waits for them shows it."""
        op = self.model.operations.get(getattr(event, "op", OpId("")))
        if op is None or op.key != self.key or not op.value or self.world.stage.mirrored:
            return
        if (count := count_of(self.model, op)) is None:
            return
        receipt = self.receipts.setdefault(op.op, Receipt.of(count, event.at_ms))
        receipt.follow(count, event.at_ms)
        if isinstance(event, e.OpEnded):
            receipt.ends, receipt.ok = event.at_ms, event.outcome == "ok"
            self.saved = as_text(op.value) if receipt.ok else self.saved
            if receipt.ok and count.at in count.got and count.at not in op.stored_on():
                self._throw_away(count.at, op.op)  # it counts its own copy, even an older one

    def _message(self, event: e.Sent | e.Delivered | e.MessageDropped) -> None:
        """Record a message between servers, if it's drawn."""
        if isinstance(event, e.Sent):
            self._depart(event)
        if (flight := self.flights.get(event.msg)) is None:
            return
        if isinstance(event, e.Delivered):
            flight.due = event.at_ms
        elif isinstance(event, e.MessageDropped):
            flight.due, flight.lost = max(event.at_ms, flight.sent + LOST_MS), event.why
        self.events.append(event)
        self.last_ms = event.at_ms

    def _depart(self, sent: e.Sent) -> None:
        words = self.logs.words(sent) if self.logs else None
        if words is None and (self.logs or sent.kind not in self.drawn):
            return
        if self.world.stage.file and not sent.op:  # a design's heartbeats would never let a scene end
            return
        flight = DrawnMessage(sent.msg, sent.node, sent.to, sent.at_ms, None, sent.kind, words)
        self.flights[sent.msg], flight.owner = flight, sent.owner
        if self.world.stage.file:  # only its author knows what a message carries
            flight.word = self.world.stage.messages[sent.kind]
        elif words is None:
            flight.carry(map(as_text, payload_of(sent).values_of(self.key)))
        if self.plan.versions == "time" and sent.timestamp_ms:
            flight.op, flight.version = sent.op if sent.kind == "Keep" else "", clock_face(sent.timestamp_ms)
        if sent.kind == "Kept" and self._throw_away(sent.node, sent.op):
            self.flights[sent.answers].older = True

    def _throw_away(self, node: NodeId, op: OpId) -> bool:
        """If this server has a newer cart than this operation, let fall what is only in the older one."""
        if self.plan.versions != "time":
            return False
        has, cart = self.servers[node].has, self.cart_of(op)
        if not cart or has == [cart]:
            return False
        known = " ".join(has).split()
        self.spilled[node] = " ".join(item for item in cart.split() if item not in known), self.time_of(op)
        self.servers[node] = self._server(self.model.nodes[node])
        self.changed()
        return True


def together(values: Sequence[bytes]) -> str:
    """Put carts together: each item once."""
    return " ".join(dict.fromkeys(as_text(b" ".join(values)).split()))


def vector_clock(version: Clocked) -> str:
    """Return each server's count, and its first dot after a gap, such as "n1:2 n3:1+3".

    The highest number alone would make one sibling seem to dominate the other.
    """
    entries = []
    for actor in sorted(set(version.actors())):
        count, *dots = version.counts(actor)
        after_gap = f"+{dots[0]}" if dots else ""
        more = "…" if len(dots) > 1 else ""
        entries.append(f"{actor.partition('.')[0]}:{count}{after_gap}{more}")
    return " ".join(entries)


def skew_text(skew_ms: int) -> str:
    """Return how wrong a clock is, such as "1 h slow", or "" if it's right."""
    for unit, unit_ms in (("h", HOUR_MS), ("min", 60_000), ("s", 1000), ("ms", 1)):
        if abs(skew_ms) >= unit_ms:
            return f"{abs(skew_ms) / unit_ms:.3g} {unit} {'fast' if skew_ms > 0 else 'slow'}"
    return ""


def clock_face(wall_ms: float) -> str:
    """Return the time on a clock on the wall. The day of each figure begins at 10:00."""
    hours, minutes = divmod(int(wall_ms - START_MS) // 60_000 + 600, 60)
    return f"{hours}:{minutes:02}"
