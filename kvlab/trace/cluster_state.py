"""The model of a cluster: everything that its events say, in one place.

    model = Model(config)
    for event in events:
        model.apply(event)

The lab, replay and `--plain` look only at a `Model`. So a recording shows exactly what the live cluster
showed. The model has no I/O and no clock: it uses the time of the events.

Real processes make its job hard. Events of different nodes arrive a few milliseconds out of order. Some never
arrive, because a SIGKILL took them, or are counted as `EventsLost`. So nothing here needs both events of a
pair, and the first event of an operation creates it, whichever that is.

Memory is bounded: the last 200 operations with at most 500 events each, 64 items and 64 entries per node, and
500 script lines.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, ClassVar, Literal, TypeAlias, TypeVar

import msgspec

from kvlab.config import ClusterConfig, with_members
from kvlab.copies import Copy
from kvlab.messages import HEARTBEATS, NodeId, OpId, RingSpec
from kvlab.trace import events as e
from kvlab.trace.design_state import DesignState
from kvlab.trace.heartbeat_tables import Tables
from kvlab.trace.operation import TracedOperation
from kvlab.trace.raft_logs import NodeLog
from kvlab.trace.tally import Tally
from kvlab.trace.time_series import Series

K = TypeVar("K")
V = TypeVar("V")
State: TypeAlias = Literal["starting", "up", "paused", "down", "left"]

OPERATIONS_MAX = 200
OPERATION_EVENTS_MAX = 500
ITEMS_MAX = 64
LINES_MAX = 500
IN_FLIGHT_MAX = 2000
FORGOTTEN_MAX = 2000
LOAD_OP = re.compile(r"load\d+\.")
"""How the name of an operation begins if a load has chosen it, such as `load1.57`."""
REPAIR_NEWS_MS = 3000.0
"""For this long, news of a repair stays, even if nodes find out that another one is alive again."""
DROPPED_MAX = 100
ARRIVED_MAX = 40
SENT_MAX = 1000
USED_MAX = 60
LOAD_SAMPLES_MAX = 60_000 // e.SAMPLE_MS
_PROBES = (e.Asked, e.Answered, e.ContextPassed)
_MUTABLE = (TracedOperation, deque, Series, Tables, DesignState, Tally)


class TracedNode(msgspec.Struct, frozen=True):
    """What the events say about one node. `port` and `pid` are 0 in the simulator."""

    node: NodeId
    zone: str = "z1"
    weight: int = 1
    state: State = "starting"
    generation: int = 0
    port: int = 0
    pid: int = 0
    keys: int = 0
    bytes: int = 0
    skew_ms: int = 0
    since_ms: float = 0.0
    """When it last started. Older events are from before that."""
    trouble: str = ""
    """Why it died, or the error that its code raised."""
    gone_ms: float | None = None
    """When it was killed, died, left or was paused. None: it can answer."""
    tombstones: int = 0
    missing: tuple[NodeId, ...] = ()
    """It takes no writes while these nodes are missing. () if it takes writes."""
    beliefs: dict[NodeId, str] = {}
    """What it believes about each peer that it has reported on: alive, suspect, failed or left."""
    believed_ms: dict[NodeId, float] = {}
    """When each of these beliefs began."""
    hints: dict[NodeId, int] = {}
    """How many hints it keeps, by owner."""
    fault: e.NodeFault | None = None
    """The last error that its code raised since it started."""
    label: str = ""
    """What a node of your own has shown on its card since its last start."""
    role: e.Role | None = None
    """None before stage 10, and while it's down. Its term, vote and log stay, because its disk has them."""
    term: int = 0
    vote: NodeId | None = None
    leader: NodeId | None = None
    """The leader that it knows in this term."""
    timer: e.TimerSet | None = None
    """When its election timer was set, and when it runs out. A leader has none."""
    log: NodeLog = NodeLog()
    votes: tuple[NodeId, ...] = ()
    """If it has asked for votes in this term: those that have reached it, its own first."""
    matched: dict[NodeId, int] = {}
    """If it has led in this term: up to which index each follower has said that it has the log."""


class KeptHint(msgspec.Struct, frozen=True):
    """A hint: which stand-in keeps it for which owner, since when, and from which operation."""

    keeper: NodeId
    owner: NodeId
    key: bytes
    since_ms: float
    op: OpId = OpId("")
    values: tuple[bytes, ...] = ()
    """() for a delete, and in recordings of format 1."""


class Holdings(msgspec.Struct, frozen=True):
    """What one node stores, as far as it has reported that."""

    items: dict[bytes, bytes] = {}
    copies: dict[bytes, Copy] = {}
    hints: dict[tuple[NodeId, bytes], KeptHint] = {}
    keys: int = 0
    complete: bool = True
    """Whether it has reported each of its keys and tombstones."""

    def values(self, key: bytes) -> tuple[bytes, ...]:
        if key in self.copies:
            return self.copies[key].values
        return (self.items[key],) if key in self.items else ()


class RingChange(msgspec.Struct, frozen=True):
    """A change of the ring, and the keys that running nodes had when it began."""

    before: RingSpec
    after: RingSpec
    at_ms: float
    keys: tuple[bytes, ...]
    complete: bool
    """Whether they had no others."""


class Model:
    """Everything that the events say about a cluster."""

    def __init__(self, config: ClusterConfig) -> None:
        """Start with the ring of a checked `config`."""
        self.config = config
        self.is_design = not isinstance(config.stage, int) and config.stage.calls
        self.heartbeats: frozenset[str] = frozenset() if self.is_design else HEARTBEATS
        """The kinds of messages that only say that a node is alive. A call is none, whatever its name."""
        self.design = DesignState()
        """Stays empty in the ten stages."""
        self.at_ms = 0.0
        self.count = 0
        self.lost = 0
        """How many events are known to be missing."""
        self.nodes: dict[NodeId, TracedNode] = {}
        self.ring = RingSpec(0, config.members(), config.vnodes)
        self.phase = ""
        """The phase of the current ring change. "" if there is none."""
        self.ring_change: RingChange | None = None
        """The last one that began, unless it was aborted."""
        self.member_change: e.MembersChanged | None = None
        """The last news of a server that joins or leaves a design."""
        self.groups: tuple[tuple[NodeId, ...], ...] = ()
        """The sides of the partition. () if there is none."""
        self.links: dict[tuple[NodeId, NodeId], e.LinkChanged] = {}
        """The links with delay, loss or duplication, by (from, to)."""
        self.operations: dict[OpId, TracedOperation] = {}
        """The last 200, oldest first."""
        self.items: dict[NodeId, dict[bytes, bytes]] = {}
        """The last ITEMS_MAX keys that each node stored, with their values. The newest comes last."""
        self.copies: dict[NodeId, dict[bytes, Copy]] = {}
        """The same with versions and tombstones, in stages that have them."""
        self.placed: dict[bytes, tuple[NodeId, ...]] = {}
        """The replicas of the last keys, if a design names them."""
        self.kept_hints: dict[NodeId, dict[tuple[NodeId, bytes], KeptHint]] = {}
        """The hints that each node has reported one by one, by owner and key."""
        self.had: dict[NodeId, Holdings] = {}
        """What each node that is down had when it went down. With `durable`, its disk still has that."""
        self.in_flight: dict[str, e.Sent] = {}
        """Messages that were sent, and that haven't been reported as delivered or dropped."""
        self.sent: deque[e.Sent] = deque(maxlen=SENT_MAX)
        """The last messages that were sent, without heartbeats, whatever has become of them."""
        self.arrived: deque[e.Delivered] = deque(maxlen=ARRIVED_MAX)
        """The last messages that arrived, without heartbeats."""
        self.dropped: deque[e.MessageDropped] = deque(maxlen=DROPPED_MAX)
        """The last messages that were dropped, without heartbeats."""
        self.dropped_heartbeats: deque[e.MessageDropped] = deque(maxlen=DROPPED_MAX)
        self.ended = Series()
        """How many operations ended, with which outcome, and how long they took."""
        self.load_samples: deque[e.LoadSampled] = deque(maxlen=LOAD_SAMPLES_MAX)
        """Those of the last minute, oldest first."""
        self.tally = Tally()
        self.used: dict[NodeId, deque[e.Used]] = {}
        """The CPU and memory of each process in the last minute."""
        self.tables = Tables(config.timeout_ms)
        """The heartbeat tables, in stages with gossip."""
        self.exchanges: dict[tuple[NodeId, NodeId, tuple[NodeId, ...]], e.Exchanged] = {}
        """The last comparison of trees by each node, with each peer, of each range of this ring."""
        self.found: dict[tuple[NodeId, ...], e.Exchanged] = {}
        """The last comparison that found a difference, in each range of this ring."""
        self.log: deque[e.ScriptLine | e.LineFailed | e.Said] = deque(maxlen=LINES_MAX)
        """The script's lines and narration. If a line failed, its LineFailed is here instead."""
        self.state_changes: deque[e.AnyEvent] = deque(maxlen=LINES_MAX)
        """The last events in which a node went down, was paused, or came up."""
        self.shown = e.Shown(0.0, NodeId(""), "servers")
        """What the picture is about."""
        self.quorum = e.QuorumChosen(0.0, NodeId(""))
        """The r and w that the script has chosen for its requests."""
        self.latest: e.AnyEvent | None = None
        """The last event that is news to a person."""
        self._landed: dict[str, bool] = {}  # whether it arrived, of each message whose Sent is still to come
        self._forgotten: dict[OpId, None] = {}  # dropped operations: late events must not create them again

    def leaders(self) -> list[TracedNode]:
        """Return the nodes that believe that they lead, the newest term first. That can be several."""
        return sorted([node for node in self.nodes.values() if node.role == "leader"], key=lambda n: -n.term)

    def holdings(self, name: NodeId) -> Holdings:
        """Return what this node stores, or what it stored when it went down."""
        if name in self.had or name not in self.nodes:
            return self.had.get(name, Holdings())
        node, items, copies = self.nodes[name], self.items.get(name, {}), self.copies.get(name, {})
        complete = node.state != "starting" and node.keys + node.tombstones <= max(len(items), len(copies))
        return Holdings(items, copies, self.kept_hints.get(name, {}), node.keys, complete)

    def side_of(self, node: NodeId) -> list[NodeId]:
        """Return the servers on this one's side of a cut, dead or alive. Without a cut, that's all."""
        return [*next((group for group in self.groups if node in group), self.nodes)]

    def last_write(self, key: bytes) -> TracedOperation | None:
        """Return the last put or delete of this key that hasn't failed."""
        writes = (op for op in reversed(self.operations.values()) if op.key == key and op.kind != "get")
        return next((op for op in writes if op.outcome != "failed"), None)

    def client_of(self, op: OpId, client: str) -> str:
        """Return who has asked. With `chance=named`, an operation's name stands in for its client's."""
        return client or (op if self.config.chance == "named" and "." not in op else "")

    def copy(self) -> Model:
        """Return an independent copy. Takes about a millisecond for a large model."""
        again = Model.__new__(Model)
        vars(again).update({name: _copied(value) for name, value in vars(self).items()})
        return again

    def apply(self, event: e.AnyEvent) -> None:
        """Take in one event. Takes about a microsecond."""
        self.count += 1
        if event.at_ms > self.at_ms:
            self.at_ms = event.at_ms
        if op := getattr(event, "op", None):
            self._belongs(op, event)
        kind = type(event)
        if change := self._CHANGES[kind]:
            change(self, event)
        if self.is_design:
            self.design.apply(event)
        if kind in ALWAYS_NEWS or (kind in SOMETIMES_NEWS and _is_news(event, self.latest)):
            self.latest = self.member_change if self.is_part_of_restart(event) else event
            if kind in STATE_CHANGES:
                self.state_changes.append(event)

    @property
    def has_processes(self) -> bool:
        """Whether a node is a real process."""
        return any(node.pid for node in self.nodes.values())

    @property
    def restarting(self) -> bool:
        """Whether kvlab is restarting all servers of a design, to add or remove one."""
        return self.member_change is not None and self.member_change.phase != "done"

    def is_part_of_restart(self, event: object) -> bool:
        """Return whether this event, which has just been applied, is only a detail of such a restart."""
        return self.restarting and isinstance(event, e.NodeReady | e.NodeLeft | e.Partitioned | e.LinkChanged)

    # -- messages and operations -----------------------------------------------------------------

    def _sent(self, event: e.Sent) -> None:
        if event.rows:
            self.tables.note_sent(event)
        if event.kind not in self.heartbeats:
            self.sent.append(event)
        if event.msg not in self._landed:
            # If there are too many, the node that would report the oldest one is dead.
            _remember(self.in_flight, event.msg, event, IN_FLIGHT_MAX)
        elif self._landed.pop(event.msg):
            self._arrived(event, event.at_ms)

    def _delivered(self, event: e.Delivered) -> None:
        if event.kind not in self.heartbeats:
            self.arrived.append(event)
        if (sent := self._landed_now(event.msg, arrived=True)) is not None:
            self._arrived(sent, event.at_ms)

    def _arrived(self, sent: e.Sent, at_ms: float) -> None:
        if sent.raft:
            self._count_answer(sent)
        elif sent.rows:
            self.tables.note_arrived(sent, at_ms)

    def _dropped(self, event: e.MessageDropped) -> None:
        (self.dropped_heartbeats if event.kind in self.heartbeats else self.dropped).append(event)
        self._landed_now(event.msg, arrived=False)

    def _landed_now(self, msg: str, *, arrived: bool) -> e.Sent | None:
        if (sent := self.in_flight.pop(msg, None)) is None:
            _remember(self._landed, msg, arrived, IN_FLIGHT_MAX)
        return sent

    def _count_answer(self, sent: e.Sent) -> None:
        """Count a vote or a confirmed entry that has arrived, as its receiver does."""
        said, node = sent.raft, self.nodes.get(sent.to)
        if said is None or node is None or not said.yes or said.trial or said.term != node.term:
            return
        if sent.kind == "Voted" and node.votes and sent.node not in node.votes:
            self._change(sent.to, votes=(*node.votes, sent.node))
        elif sent.kind in ("Appended", "Followed") and said.index > node.matched.get(sent.node, 0):
            self._change(sent.to, matched={**node.matched, sent.node: said.index})

    def _operation(self, op: OpId, event: e.AnyEvent) -> TracedOperation | None:
        """Return the operation. Create it if it's new, but not if it was dropped.

        A load's messages can wait in queues for longer than `_forgotten` lasts. In the simulator, no event
        comes before its operation's start, so such a message is known to be late.
        """
        if op not in self.operations and op not in self._forgotten:
            via = NodeId(op.split(".")[0])
            if LOAD_OP.match(op):  # its name doesn't say which node coordinates it
                if type(event) is not e.OpStarted and not self.has_processes:
                    return None
                via = event.node
            self.operations[op] = TracedOperation(op, event.at_ms, via)
            if len(self.operations) > OPERATIONS_MAX:
                oldest = next(iter(self.operations))
                del self.operations[oldest]
                _remember(self._forgotten, oldest, None, FORGOTTEN_MAX)
        return self.operations.get(op)

    def _belongs(self, op: OpId, event: e.AnyEvent) -> None:
        """Add the event to its operation."""
        operation = self.operations.get(op) or self._operation(op, event)
        if operation is None:
            return
        if type(event) is e.AnsweredItself:
            operation.own_answers += (event,)
        elif isinstance(event, _PROBES):
            operation.probed = (*operation.probed, event)[:OPERATION_EVENTS_MAX]
        elif len(operation.events) < OPERATION_EVENTS_MAX:
            operation.events.append(event)
        else:
            operation.cut += 1

    def _operated(self, event: e.OpStarted | e.OpEnded) -> None:
        operation = self.operations.get(event.op)
        if isinstance(event, e.OpEnded) and not (operation and operation.outcome):  # or its node's end did it
            self.ended.add(event.at_ms, event.outcome, event.took_ms)
            self.tally.count_request(event.kind, event.outcome)
            self.tally.note_found(event.key, event.values)
        if operation is None:
            return
        if isinstance(event, e.OpStarted):
            operation.started_ms, operation.value = event.at_ms, event.value
            operation.needs, operation.write = event.needs, event.write
            operation.client = self.client_of(event.op, event.client)
            self._place(event)
            self.tally.note_write(event.key, event.value)
        else:
            if not operation.kind:  # its start was lost
                operation.started_ms = event.at_ms - event.took_ms
            operation.took_ms = event.took_ms
            operation.outcome, operation.values = event.outcome, event.values
            operation.error, operation.text = event.error, event.text
        operation.kind, operation.key, operation.via = event.kind, event.key, event.node

    def _anomaly_found(self, event: e.AnomalyFound) -> None:
        """A real node's events may come after its answer, so this may be the first news of the read."""
        self.tally.count_anomaly(event)
        if (operation := self._operation(event.request, event)) is not None:
            operation.anomaly = event

    def _read_checked(self, event: e.ReadChecked) -> None:
        if (operation := self._operation(event.request, event)) is not None:
            operation.is_right = True

    def _believed(self, event: e.Believed) -> None:
        node = self._node(event.node)
        beliefs = {**node.beliefs, event.peer: event.belief}
        self._change(event.node, beliefs=beliefs, believed_ms={**node.believed_ms, event.peer: event.at_ms})
        if event.belief == "failed":
            self.tables.note_failed(event)

    def _hinted(self, event: e.Hinted) -> None:
        """Update the hints that a node keeps, and their count."""
        if self._node(event.node).state in ("down", "left"):
            return  # a late event from before the node went down
        kept = self.kept_hints.setdefault(event.node, {})
        name = (event.owner, event.key)
        if event.what in ("kept", "merged"):
            since_ms = kept[name].since_ms if name in kept else event.at_ms
            kept[name] = KeptHint(event.node, event.owner, event.key, since_ms, event.op, event.values)
            if len(kept) > ITEMS_MAX:
                del kept[next(iter(kept))]
        elif event.what != "refused":
            kept.pop(name, None)
        hints = dict(self._node(event.node).hints)
        more = {"kept": 1, "merged": 0, "refused": 0}.get(event.what, -1)
        hints[event.owner] = hints.get(event.owner, 0) + more
        self._change(event.node, hints={owner: count for owner, count in hints.items() if count > 0})

    def _exchanged(self, event: e.Exchanged) -> None:
        self.exchanges[event.node, event.peer, event.replicas] = event
        if event.keys:
            self.found[event.replicas] = event

    def _stored(self, event: e.Stored | e.Removed) -> None:
        node = self._node(event.node)
        if node.state in ("down", "left") or event.at_ms < node.since_ms:
            return  # a late event from before the node went down, and its memory is gone
        self._change(event.node, keys=event.keys, bytes=event.held_bytes, tombstones=event.tombstones)
        items, copies = self.items.setdefault(event.node, {}), self.copies.setdefault(event.node, {})
        if event.copy is not None and event.key not in copies and len(copies) == ITEMS_MAX:
            items.pop(next(iter(copies)), None)  # without its version, a value would seem to be behind
        if isinstance(event, e.Stored):
            _remember(items, event.key, event.value, ITEMS_MAX)
            self.tally.note_found(event.key, (event.value, *event.siblings))
            self._place(event)
        else:
            items.pop(event.key, None)
        if event.copy is not None:
            _remember(copies, event.key, event.copy, ITEMS_MAX)
        else:
            copies.pop(event.key, None)

    def _place(self, event: e.OpStarted | e.Stored) -> None:
        if event.replicas:
            _remember(self.placed, event.key, event.replicas, ITEMS_MAX * len(self.ring.members))

    # -- nodes -----------------------------------------------------------------------------------

    def _node(self, name: NodeId) -> TracedNode:
        """Return the node. If no event has introduced it, it must be up, since it reports events."""
        node = self.nodes.get(name)
        if node is None:
            node = self.nodes[name] = TracedNode(name, state="up")
        return node

    def _change(self, name: NodeId, **changes: object) -> None:
        self.nodes[name] = msgspec.structs.replace(self._node(name), **changes)

    def _change_running(self, event: e.AnyEvent, **changes: object) -> None:
        """Change the event's node, unless the event is late: from before the node went down."""
        node = self._node(event.node)
        if node.state != "down" and event.at_ms >= node.since_ms:
            self._change(event.node, **changes)

    def _log_changed(self, event: e.Logged | e.LogCut | e.Committed | e.Applied | e.Snapshotted) -> None:
        self._change_running(event, log=self._node(event.node).log.after(event))

    def _role_changed(self, event: e.RoleChanged) -> None:
        node = self._node(event.node)
        if (event.term, event.vote) != (node.term, node.vote):
            self._change_running(event, votes=(event.node,) if event.vote == event.node else (), matched={})
        timer = None if event.role == "leader" else node.timer
        self._change_running(
            event, role=event.role, term=event.term, vote=event.vote, leader=event.leader, timer=timer
        )

    def _starting(self, event: e.NodeStarting) -> None:
        """Start the node with empty memory. Only its name and generation remain."""
        name, generation = event.node, self._node(event.node).generation
        self._forget_data(name)
        self.nodes[name] = TracedNode(name, event.zone, event.weight, since_ms=event.at_ms)
        self._change(name, generation=generation)

    def _ready(self, event: e.NodeReady) -> None:
        self.had.pop(event.node, None)  # its NodeStarting may be lost
        keys = max(self._node(event.node).keys, event.kept_keys)  # it may have reported new keys before this
        generation, port, pid = event.generation, event.port, event.pid
        self._change(event.node, state="up", generation=generation, port=port, pid=pid, keys=keys)

    def _forget_data(self, name: NodeId) -> None:
        for of in (self.items, self.copies, self.kept_hints, self.had):
            of.pop(name, None)
        self.tables.forget(name)

    def _gone(self, event: e.NodeKilled | e.NodeDied | e.NodeLeft, state: State, why: str) -> None:
        """Remove the node's memory, clock and process. Its running operations end as unknown."""
        name, node, had = event.node, self._node(event.node), self.holdings(event.node)
        log = node.log
        if isinstance(event, e.NodeKilled) and event.unsynced:  # no event says what is left on its disk
            had, log = Holdings(complete=False), NodeLog()
        gone_ms = event.at_ms if node.gone_ms is None else node.gone_ms  # it was paused before
        self.nodes[name] = TracedNode(
            name, node.zone, node.weight, state, node.generation, node.port, trouble=why,
            since_ms=node.since_ms, gone_ms=gone_ms, term=node.term, vote=node.vote, log=log,
        )  # fmt: skip
        self._forget_data(name)
        if state == "down":
            self.had[name] = had
        self._end_operations(name)

    def _end_operations(self, name: NodeId) -> None:
        """The node's process has ended, so its running operations are unknown."""
        self.used.pop(name, None)
        for operation in self.operations.values():
            if operation.via == name and not operation.outcome:
                operation.outcome, operation.error = "unknown", "NoAnswer"
                operation.text = f"{name} went down before it answered"
                operation.took_ms = self.at_ms - operation.started_ms
                self.ended.add(self.at_ms, operation.outcome, operation.took_ms)
                self.tally.count_request(operation.kind, operation.outcome)

    def _events_lost(self, event: e.EventsLost) -> None:
        self.lost += event.count

    def _line_failed(self, event: e.LineFailed) -> None:
        """Replace the failed line in the log with its failure, if the line is still there."""
        line = e.ScriptLine(event.told_ms, event.node, event.line)
        if line in self.log:
            self.log[max(i for i, logged in enumerate(self.log) if logged == line)] = event

    # -- ring and network ------------------------------------------------------------------------

    def _ring_changed(self, event: e.RingChanged) -> None:
        known = self.ring_change is not None and self.ring_change.after == event.ring
        if event.phase == "prepared" and event.ring.epoch > self.ring.epoch and not known:
            keys = tuple(dict.fromkeys(key for items in self.items.values() for key in items))
            complete = all(node.keys <= len(self.items.get(name, ())) for name, node in self.nodes.items())
            self.ring_change = RingChange(self.ring, event.ring, event.at_ms, keys, complete)
        elif event.phase == "aborted" and known and self.ring != event.ring:
            self.ring_change = None
        if event.phase != "installed":
            self.phase = "" if event.phase == "aborted" else event.phase
        elif event.ring.epoch >= self.ring.epoch:
            if event.ring.epoch > self.ring.epoch:  # the same replicas have other keys now
                self.exchanges, self.found = {}, {}
            self._install(event.ring)
            self.phase = ""

    def _install(self, ring: RingSpec) -> None:
        if self.is_design:
            self.config = with_members(self.config, ring)
        self.ring = ring

    def _members_changed(self, event: e.MembersChanged) -> None:
        """A planned stop is no death: the nodes count as starting, and their disks keep what they have."""
        self.member_change = event
        if event.phase == "done":
            return
        for name in event.stopped:  # in both phases: a process may report an operation until it's gone
            self._change(name, state="starting", pid=0, beliefs={}, believed_ms={})
            self._end_operations(name)
        if event.ring != self.ring:
            self.placed = {}
            self.design.change_members(undone=event.undone)
            self._install(event.ring)

    def _partitioned(self, event: e.Partitioned) -> None:
        self.groups = event.groups if len(event.groups) > 1 else ()
        if not self.groups:
            self.links.clear()

    def _link_changed(self, event: e.LinkChanged) -> None:
        if event.delay_ms or event.jitter_ms or event.loss or event.duplication:
            self.links[event.node, event.to] = event
        else:
            self.links.pop((event.node, event.to), None)

    _CHANGES: ClassVar[dict[type, Callable[[Model, Any], None] | None]] = {
        e.Sent: _sent,
        e.Delivered: _delivered,
        e.MessageDropped: _dropped,
        **dict.fromkeys((e.OpStarted, e.OpEnded), _operated),
        **dict.fromkeys((e.Stored, e.Removed), _stored),
        e.Believed: _believed,
        e.Hinted: _hinted,
        e.Exchanged: _exchanged,
        e.NodeStarting: _starting,
        e.NodeReady: _ready,
        e.NodePaused: lambda self, event: self._change(event.node, state="paused", gone_ms=event.at_ms),
        e.NodeResumed: lambda self, event: self._change(event.node, state="up", gone_ms=None),
        e.NodeKilled: lambda self, event: self._gone(event, "down", "it was killed"),
        e.NodeDied: lambda self, event: self._gone(event, "down", event.why),
        e.NodeLeft: lambda self, event: self._gone(event, "left", ""),
        e.NodeFault: lambda self, event: self._change(event.node, trouble=event.error, fault=event),
        e.Locked: lambda self, event: self._change(event.node, missing=event.missing),
        e.Labeled: lambda self, event: self._change(event.node, label=event.label),
        e.ClockSkewed: lambda self, event: self._change(event.node, skew_ms=event.skew_ms),
        e.Used: lambda self, event: self.used.setdefault(event.node, deque(maxlen=USED_MAX)).append(event),
        e.LoadSampled: lambda self, event: self.load_samples.append(event),
        e.RoleChanged: _role_changed,
        e.TimerSet: lambda self, event: self._change_running(event, timer=event),
        **dict.fromkeys((e.Logged, e.LogCut, e.Committed, e.Applied, e.Snapshotted), _log_changed),
        e.RingChanged: _ring_changed,
        e.MembersChanged: _members_changed,
        e.Partitioned: _partitioned,
        e.LinkChanged: _link_changed,
        **dict.fromkeys((e.ScriptLine, e.Said), lambda self, event: self.log.append(event)),
        e.LineFailed: _line_failed,
        e.Shown: lambda self, event: setattr(self, "shown", event),
        e.QuorumChosen: lambda self, event: setattr(self, "quorum", event),
        e.EventsLost: _events_lost,
        e.AnomalyFound: _anomaly_found,
        e.ReadChecked: _read_checked,
        e.HistoryIncomplete: lambda self, event: setattr(self.tally, "is_complete", False),
        e.Overwritten: lambda self, event: self.tally.count_overwritten(event.key, event.values),
        **dict.fromkeys((e.AnsweredItself, e.Repaired), None),
        **dict.fromkeys((e.Placed, e.Asked, e.Answered, e.ContextPassed, e.Saved, e.Updated), None),
        e.Summed: None,
    }
    """What each type of event changes, besides its operation and the news."""


def _copied(value: Any) -> Any:
    """Copy everything that can change, at all levels. Share the rest, such as events."""
    if isinstance(value, dict):  # all of its values are of one type
        first = next(iter(value.values()), None)
        if isinstance(first, _MUTABLE):
            return {key: one.copy() for key, one in value.items()}
        return {key: _copied(one) for key, one in value.items()} if isinstance(first, dict) else value.copy()
    return value.copy() if isinstance(value, _MUTABLE) else value


def summary_events(model: Model) -> Iterator[e.AnyEvent]:
    """Yield events that tell a new model about the same nodes, ring, network and data.

    A recording starts with them if its real beginning wasn't kept. Operations, hints and counts are missing.
    """
    at_ms, world = model.at_ms, NodeId("")
    for node in model.nodes.values():
        name, held = node.node, model.holdings(node.node)
        yield e.NodeStarting(node.since_ms, name, node.zone, node.weight)
        if node.state == "starting":
            continue
        yield e.NodeReady(node.since_ms, name, node.generation, node.port, node.pid, held.keys)
        for key, value in held.items.items():
            copy, counts = held.copies.get(key), (held.keys, node.bytes)
            stored = e.Stored(at_ms, name, key, value, *counts, copy=copy, tombstones=node.tombstones)
            yield msgspec.structs.replace(stored, replicas=model.placed.get(key, ()))
        yield from model.design.rows.get(name, {}).values()
        if name in model.design.sums:
            yield model.design.sums[name]
        if name in model.design.placements:
            yield model.design.placements[name]
        if node.missing:
            yield e.Locked(at_ms, name, node.missing)
        if node.role or node.term:
            yield e.RoleChanged(at_ms, name, node.role or "follower", node.term, node.vote, node.leader)
            yield from node.log.summary(at_ms, name)
        if node.timer is not None:
            yield node.timer
        if node.skew_ms:
            yield e.ClockSkewed(at_ms, name, node.skew_ms)
        for peer, belief in node.beliefs.items():
            yield e.Believed(node.believed_ms.get(peer, at_ms), name, peer, belief)
        gone_ms = at_ms if node.gone_ms is None else node.gone_ms
        match node.state:
            case "paused":
                yield e.NodePaused(gone_ms, name)
            case "down":
                yield e.NodeDied(gone_ms, name, node.trouble)
            case "left":
                yield e.NodeLeft(gone_ms, name)
    yield e.RingChanged(at_ms, next(iter(model.nodes), world), model.ring, "installed")
    if model.quorum.r or model.quorum.w:
        yield msgspec.structs.replace(model.quorum, at_ms=at_ms)
    if model.groups:
        yield e.Partitioned(at_ms, world, model.groups)
    for link in model.links.values():
        yield msgspec.structs.replace(link, at_ms=at_ms)


STATE_CHANGES = {e.NodeReady, e.NodeKilled, e.NodeDied, e.NodePaused, e.NodeResumed, e.NodeLeft}
ALWAYS_NEWS = {
    e.NodeReady, e.NodeKilled, e.NodeDied, e.NodePaused, e.NodeResumed, e.NodeLeft, e.NodeFault, e.OpStarted,
    e.OpEnded, e.RingChanged, e.Locked, e.Overwritten, e.Partitioned, e.LinkChanged, e.ClockSkewed, e.Labeled,
    e.Said, e.EventsLost, e.MembersChanged,
}  # fmt: skip
"""Events that a person wants to hear of, whatever happened before."""
SOMETIMES_NEWS = {e.Believed, e.Hinted, e.Repaired, e.Exchanged, e.RoleChanged, e.MessageDropped}


def _is_news(event: e.AnyEvent, latest: e.AnyEvent | None) -> bool:
    """Return whether this event is news to a person, although most of its kind aren't.

    Events of an operation are shown with the operation. An exchange without differences changes nothing. When
    a node is back, others find out one by one. Meanwhile, only what they deliver to it is news.
    """
    match event:
        case e.Believed():
            repairing = (
                isinstance(latest, e.Hinted | e.Exchanged) and event.at_ms < latest.at_ms + REPAIR_NEWS_MS
            )
            return not (repairing and event.belief == "alive")
        case e.Hinted():
            return not event.op
        case e.Repaired():
            return event.why == "read"
        case e.Exchanged():
            return event.keys > 0
        case e.RoleChanged():
            return event.role == "leader"
        case e.MessageDropped():
            return event.why == "by hand"
        case _:
            return False


def _remember(known: dict[K, V], key: K, value: V, most: int) -> None:
    """Add this at the end. If there are more than `most`, forget the oldest."""
    known.pop(key, None)
    known[key] = value
    if len(known) > most:
        del known[next(iter(known))]
