"""What its cluster did at each line, as the scenes of a figure with servers (figure.py)."""

from __future__ import annotations

from typing import Any

import msgspec
from msgspec import UNSET
from msgspec.structs import replace

from kvlab import stages
from kvlab.messages import NodeId
from kvlab.script.commands import Add, At, Command, Delete, Get, Put
from kvlab.script.parse import Scenario
from kvlab.script.run import config_of
from kvlab.trace import events as e
from kvlab.web.cluster.figure import ClusterFigure
from kvlab.web.cluster.figure_spec import FigurePlan
from kvlab.web.cluster.scene_schema import (
    Act,
    DrawnButton,
    DrawnFrame,
    DrawnLog,
    DrawnPhone,
    DrawnScene,
    DrawnServer,
    Sentence,
)
from kvlab.web.cluster.simulation import TRAVEL_MS, FigureCluster

PHONE = "Phone"
"""Who sends the scenario's reads and writes."""
ANY_PHONE = "A phone"

MARKS = {"Kill": "kill", "Restart": "restart", "Put": "press", "Delete": "press", "Skew": "clock"}
MARKS |= {"Partition": "cut", "Cut": "cut", "Lose": "cut", "Heal": "join", "Blackout": "kill"}
"""What a line does to the cluster, in the words of a figure's actions. They have a mark on the slider."""

SHOWN = {"ok": ("saved", "✓ ok"), "failed": ("failed", "✕ failed"), "unknown": ("unknown", "? not sure")}
"""How an operation ended: the kind of the answer, and what the phone says."""


class RecordedCluster(FigureCluster):
    """The cluster of a scenario. It shows one key, and starts when the scenario does."""

    def open(self, rule: dict[str, Any]) -> None:
        self.replicas = FigureCluster(self.plan, rule).replicas
        self._drawn_holds = self.holds
        self.others: set[str] = set()  # operations on other keys
        self.shown = [(0.0, DrawnPhone(title=ANY_PHONE, via=self.replicas[0], buttons=[button("Write")]))]
        """What the phone shows, and since when. An answer takes a while to get there."""
        self.clients: dict[str, str] = {}
        """The name of each server's client. The phone belongs to the client that has the latest news."""
        self.default_client = ""
        """The name of a client that has none. If it's set, each request adds its client to `clients`."""
        self.named: set[str] = set()  # the clients that the scenario has named with `as`
        self.titles: dict[str, str] = {}  # of the phone of each operation, and of its two messages
        self.client_of: dict[str, str] = {}  # by operation
        if not self.plan.beliefs:
            self.screens[PHONE] = lambda: self.shown[-1][1]

    def observe(self, event: e.AnyEvent) -> None:
        self._note_holds()
        if isinstance(event, e.OpStarted | e.OpEnded) and event.key != self.key:
            self.others.add(event.op)
        if getattr(event, "op", "") in self.others:
            if self.logs:  # one log has all keys
                self.fold(event)
                self._redraw(event)
            return
        super().observe(event)
        if self.default_client and isinstance(event, e.OpStarted | e.OpEnded):
            self._note_client(event)
        match event:
            case e.OpStarted(node=node, value=value):
                title = self.titles[event.op] = self._title_of(event)
                self.titles[self.fly(event.at_ms - TRAVEL_MS, "ask", PHONE, node, _cart(value))] = title
                self._turn_to(event.at_ms - TRAVEL_MS, title, node)
                does = [button("Open" if value is None else "Write")]
                self._show(event.at_ms, state="waiting", status="waiting …", via=node, buttons=does)
            case e.OpEnded(node=node, outcome=outcome, kind=kind, values=values):
                answer, status = SHOWN[outcome]
                title = self.titles.get(event.op, ANY_PHONE)
                is_read = outcome == "ok" and kind == "get"  # a film checks no answer, so no check mark
                carts = [_cart(value) for value in values if is_read]
                self.titles[self.fly(event.at_ms, "cart" if is_read else answer, node, PHONE, *carts)] = title
                self._turn_to(event.at_ms, title, node)
                found = _cart(b" ".join(values)) if kind == "get" else self.cart_of(event.op)
                items = {"items": _cart(found.encode())} if outcome == "ok" else {}
                if is_read:
                    answer, status = "idle", "just read" if values else "nothing found"
                self._show(event.at_ms + TRAVEL_MS, state=answer, status=status, **items)

    def _note_holds(self) -> None:
        """Keep a frame if a hold has begun or ended."""
        if (holds := self.holds) != self._drawn_holds:
            self._drawn_holds = holds
            self.changed()

    def _title_of(self, started: e.OpStarted) -> str:
        """Return whose phone sends this. Clients with names can share a server."""
        if not self.clients:
            return ANY_PHONE
        if name := started.client[:1].upper() + started.client[1:]:
            self.named.add(name)
            return f"{name}'s phone"
        name = self.clients.get(started.node, "")
        return f"{name}'s phone" if name and name not in self.named else ANY_PHONE

    def _turn_to(self, at_ms: float, title: str, via: NodeId) -> None:
        """Show this phone from now on, as its client has left it."""
        last = self.shown[-1][1]
        if last.title != title:
            theirs = (one for _, one in reversed(self.shown) if one.title == title)
            phone = next(theirs, DrawnPhone(title=title, via=via, buttons=last.buttons))
            self.shown.append((at_ms, phone))

    def _note_client(self, event: e.OpStarted | e.OpEnded) -> None:
        """Note whom this server is dealing with. Two clients may wait at the same server."""
        if isinstance(event, e.OpStarted):
            self.client_of[event.op] = event.client.capitalize() or self.default_client
        self.clients[event.node] = self.client_of[event.op]

    def _show(self, at_ms: float, **news: Any) -> None:
        self.shown.append((at_ms, replace(self.shown[-1][1], **news)))

    def _phone_at(self, at_ms: float) -> DrawnPhone:
        return next((one for when, one in reversed(self.shown) if when <= at_ms), self.shown[0][1])

    def _hide_messages_of_other_phones(self) -> None:
        """The picture has one phone. Ann's messages must not leave or reach it while it's Ben's."""
        for name in self.titles.keys() & self.flights.keys():
            sent = self.flights[name].sent
            if {self._phone_at(at_ms).title for at_ms in (sent, sent + TRAVEL_MS)} != {self.titles[name]}:
                del self.flights[name]

    def take(self, since_ms: float) -> list[DrawnFrame]:
        """Return the frames since then, with what the phone showed in each, and forget them."""
        self._note_holds()
        frames = self.frames or [self.frame()]
        found = []
        news = {at_ms for at_ms, _ in self.shown if at_ms >= since_ms}
        for at_ms in sorted(news.union(frame.t for frame in self.frames)):
            frame = next((one for one in reversed(frames) if one.t <= at_ms), frames[0])
            found.append(replace(frame, t=at_ms, phones=dict.fromkeys(self.screens, self._phone_at(at_ms))))
        self._hide_messages_of_other_phones()
        self.shown = self.shown[-1:]  # each scene plays until its answers have arrived
        self.begin_scene()
        return found


class ScenarioFilm(ClusterFigure):
    """A scenario as a figure that only plays. Call `cut` after each line."""

    def __init__(self, scenario: Scenario, *, beliefs: bool = False) -> None:
        """With `beliefs`, show which servers the others have marked as failed, and no carts."""
        key, config = shown_key(scenario), msgspec.structs.asdict(config_of(scenario))
        beliefs = (beliefs or not key) and not stages.find(config["stage"]).elections
        self.plan = FigurePlan(config=config, key=key, phones=(), beliefs=beliefs)
        self.shop: RecordedCluster = RecordedCluster(self.plan, {})
        for command in map(later, scenario.commands):
            if isinstance(command, Add):  # the picture has room for it from the beginning
                absent = DrawnServer(up=False, state="not added", log=DrawnLog() if self.shop.logs else UNSET)
                self.shop.servers.setdefault(NodeId(str(command.node)), absent)
        self.opening: list[DrawnScene] = []
        self.cut("begin", "The cluster starts.")

    def cut(self, does: str, text: str) -> int:
        """End a scene. `text` says what happened in it. Return its number."""
        shop, scenes = self.shop, self.opening
        began = scenes[-1].to_ms if scenes else shop.now
        frames = shop.take(began)
        before = scenes[-1].frames[-1] if scenes and does == "press" else (frames or [shop.frame()])[0]
        # Each message and each receipt is in the scene in which it began. What happens to it later is added.
        flights = [*shop.flights.values()][sum(len(scene.flights) for scene in scenes) :]
        began = min([began, *(flight.sent for flight in flights)])
        receipts = [*shop.receipts.values()][sum(len(scene.receipts) for scene in scenes) :]
        scenes.append(
            DrawnScene(
                act=Act(does),
                from_ms=began,
                to_ms=shop.now,
                frames=[replace(before, t=began), *frames],
                flights=flights,
                receipts=shop.receipts_since(began) if shop.logs else receipts,  # a leader's stay open longer
                said=[Sentence(began, text)],
                timers=shop.timers(began),
            )
        )
        return len(scenes) - 1

    def begin(self) -> dict[str, Any]:
        """Return the film, without the messages that never arrived."""
        known = {*self.shop.servers, PHONE}
        for scene in self.opening:
            arrived = [one for one in scene.flights if one.due is not None]
            scene.flights = [one for one in arrived if {one.sender, one.to} <= known]
        return super().begin() | {"plays": True}


def mark(command: Command) -> str:
    """Return what a line does to the cluster, in the words of a figure's actions."""
    return MARKS.get(type(later(command)).__name__, "")


def later(command: Command) -> Command:
    """Return the command that an `at` runs, and any other as it is."""
    return command.command if isinstance(command, At) else command


def shown_key(scenario: Scenario) -> str:
    """Return the first key that the scenario reads or writes, "" if it's only about the servers."""
    for command in map(later, scenario.commands):
        if isinstance(command, Put | Get | Delete):
            return command.key.decode()
    return ""


def button(label: str) -> DrawnButton:
    """Return what the phone does. Only the scenario can press it."""
    return DrawnButton("asks", label, off=True)


def _cart(value: bytes | None) -> str:
    """Return a value as the picture draws it: words, without commas."""
    return (value or b"").decode(errors="replace").replace(", ", " ").replace(",", " ")
