"""Film: the cluster's events, shown slowly enough to watch. Pure: the caller passes the time.

The film has its own Model, which is always the cluster after some prefix of the log. Beside it, the film
remembers what a picture needs and a Model forgets: the last messages, and what has just happened.
"""

from __future__ import annotations

from copy import copy
from itertools import islice
from typing import NamedTuple

from kvlab import stages
from kvlab.copies import Key
from kvlab.lab.defaults import DEFAULT_KEY
from kvlab.lab.drivers.customers import ANN
from kvlab.lab.drivers.event_log import Timeline
from kvlab.lab.picture.gift_card import GiftCard
from kvlab.lab.picture.gossip_episode import BEGINNINGS
from kvlab.lab.picture.in_flight_message import CLIENT, COPIES, Flight
from kvlab.lab.picture.pace import CROWD, FAULTS, WALK_S, Pace
from kvlab.messages import NodeId
from kvlab.stage import Stage
from kvlab.trace import events as e
from kvlab.trace.cluster_state import ITEMS_MAX, LOAD_OP, Model, TracedNode
from kvlab.trace.operation import TracedOperation

SORT_S = 0.1
"""Events of real processes come a little out of order. They wait this long for earlier ones."""
BEHIND_S_MAX = 15.0
"""If the film would lag more than this, there is too much going on for slow motion."""
GLANCE_S = 2.0
"""Seconds between two pictures of gossip at rest. At its true pace, you couldn't read a number."""
DESIGN_GLANCE_S, DESIGN_UNREST_MS = 0.25, 8000.0
"""The same for a design's beliefs and repair, for so long after a fault. Their bars grow with the time."""
RESULT_S = 4.0
"""Seconds to see the result of an operation, before the picture of gossip or of the trees returns."""
CHATTER_S = 1.6
"""Seconds that a call in the background stays. For such calls, the picture changes only this often."""
REMIND_S = 10.0
"""Seconds until the same call in the background is shown again."""
FLIGHTS_MAX = 40
GONE_MAX = 3
STILL_EVENTS_MAX = 3000
"""How far back a still picture looks for the last operation."""

RUSH_EVENTS = 100
"""In a load, copying the model takes less time than folding this many events."""
SCENE_CHANGES = frozenset(
    (*FAULTS, e.ScriptLine, e.RingChanged, e.NodeFault, e.RoleChanged, e.LogCut, e.Shown)
)
"""Events that the film must see, even in a load."""

NEWS = (
    *FAULTS, e.OpStarted, e.OpEnded, e.NodeFault, e.Overwritten, e.ClockSkewed, e.LinkChanged, e.EventsLost,
    e.Said, e.LogCut, e.QuorumChosen,
)  # fmt: skip


class Gone(NamedTuple):
    """A value that a server has dropped by itself. `why`: expired, evicted or overwritten."""

    node: NodeId
    key: Key
    value: bytes
    why: str


class Film:
    """What the picture shows: a model that lags behind the cluster, and the messages of this scene."""

    def __init__(self, model: Model, place: int = 0) -> None:
        self.model, self.place, self.now_s = model, place, 0.0
        self.stage = stages.find(model.config.stage)
        last = next(reversed(model.operations.values()), None)
        self.key: Key = DEFAULT_KEY if last is None else last.key or DEFAULT_KEY
        self.op: TracedOperation | None = None  # None after a fault
        self.client = ANN  # of `op`
        self.asked: dict[str, TracedOperation] = {}  # the last operation of each client, the newest last
        self.flights: list[Flight] = []
        self.chatter: list[Flight] = []  # a design's calls in the background
        self.passing: Flight | None = None  # the last message of an episode of gossip
        self.news: e.AnyEvent | Flight | None = None
        self.news_s = 0.0  # when it was shown
        self.gone: list[Gone] = []
        self.deleted: tuple[bytes, ...] = ()  # the values of the key that a server has removed last
        self.lives_ms: dict[Key, int] = {}  # of the keys that expire
        self.joined = NodeId("")  # the server that the last change of the ring added
        self._first_install: e.RingChanged | None = None  # of that ring. Each node reports its own
        self.marks: dict[NodeId, str] = {}  # what has just happened to a server: restarted, repaired
        self.erased: dict[NodeId, tuple[e.LogEntry, ...]] = {}  # from logs, since the last operation began
        self.gift_card = GiftCard()
        self.fault_ms = 0.0  # when a server last started or stopped, or the network changed
        self.tried: list[str] = []  # kinds of operations since the last fault
        self.crowded = False
        self._pace = Pace(self.stage, self.key, lambda: self.model)
        self._glance_s = self._result_s = 0.0  # when gossip is drawn again, and until when a result stays
        self._chatted_s: dict[tuple[NodeId, NodeId, str], float] = {}  # when each call was last shown
        self._chatter_s, self._has_chatted = 0.0, False  # when they are drawn again, and if any were then
        self._held: list[tuple[float, e.AnyEvent]] = []
        self._rushed = False  # the model has jumped since the last frame
        self._shown_s = 0.0  # when the model last moved on
        self._makes_way = True
        self._faulty = False  # something was cut or killed

    @classmethod
    def still(cls, timeline: Timeline, place: int | None = None) -> Film:
        """Return the picture at this place of the log, or at its cursor, without playing anything."""
        place = timeline.at if place is None else place
        first = max(timeline.first, place - STILL_EVENTS_MAX)
        starts = (at for at in range(place - 1, first, -1) if type(timeline.event(at)) is e.OpStarted)
        for begun in list(islice(starts, 2)):  # one for each client
            first = begun - 1
        film = cls(timeline.model_at(first), first)
        film.read(timeline, place)
        film.skip()
        if film.news is not None and not isinstance(film.news, Flight):
            film._result_s -= (film.model.at_ms - film.news.at_ms) / 1000  # it may be long ago
        return film

    def about(self, subject: e.Subject) -> Film:
        """Return this frame with another picture, only to look at. It makes way for no operation."""
        frame = copy(self)
        frame._makes_way = False
        if subject != self.model.shown.what:
            frame.model = copy(self.model)
            frame.model.shown = e.Shown(0.0, NodeId(""), subject)
        return frame

    @property
    def scripted(self) -> bool:
        """Whether the log is a finished script. Then there is time to read, and the film never jumps."""
        return self._pace.scripted

    @scripted.setter
    def scripted(self, scripted: bool) -> None:
        self._pace.scripted = scripted

    @property
    def left_s(self) -> float:
        """Seconds until all that is planned has been shown."""
        return max(0.0, self._pace.ends_s - self.now_s)

    @property
    def busy(self) -> bool:
        """Whether there is something left to watch."""
        return self.now_s < self._pace.ends_s

    @property
    def walked(self) -> float:
        """How much of the last walk around the ring has been shown, from 0 to 1."""
        return min(1.0, max(0.0, 1 - (self._pace.walk_ends_s - self.now_s) / WALK_S))

    @property
    def moves(self) -> bool:
        """Whether the next frame can differ from this one without a new event."""
        timers = map(self.waited, self.model.nodes.values())
        if any(0 < (waited or 0) < 1 for waited in timers):
            return True
        return self.busy or any(flight.progress(self.now_s) < 0.6 for flight in self.flights)

    @property
    def shown(self) -> e.Shown:
        """What the picture is about. Gossip and the trees make way for an operation."""
        shown = self.model.shown
        makes_way = self._makes_way and shown.what in ("gossip", "trees") and self._operates
        return e.Shown(shown.at_ms, shown.node, "servers") if makes_way else shown

    @property
    def _operates(self) -> bool:
        """Whether an operation runs, or its result is still new."""
        return self.op is not None and (not self.op.outcome or self.now_s < self._result_s)

    def waited(self, node: TracedNode) -> float | None:
        """Return how far a node's election timer has run down, from 0 to 1, or None if it has none.

        It stays at 0 while heartbeats come on time, so a cluster at rest needs no new frames.
        """
        if node.timer is None or node.state != "up":
            return None
        now_ms = max(
            self.model.at_ms,
            min(self.model.at_ms + 1000 * (self.now_s - self._shown_s), self._pace.next_ms()),
        )
        begins_ms = node.timer.at_ms + 2 * self.model.config.gossip_ms
        return min(1.0, max(0.0, now_ms - begins_ms) / max(1.0, node.timer.due_ms - begins_ms))

    def read(self, timeline: Timeline, end: int) -> None:
        """Take the new events of the log, up to this place. Of a flood of requests, take only the result."""
        new = [timeline.event(at) for at in range(max(self.place, timeline.first), end)]
        self.place = end
        begun = [event for event in new if type(event) is e.OpStarted]
        rush = self.crowded and len(new) > RUSH_EVENTS and len(begun) > CROWD and end == timeline.at
        if rush and SCENE_CHANGES.isdisjoint(map(type, new)):  # the timeline has folded them already
            self.skip()
            self.model, self._rushed = timeline.model.copy(), True
            self._pace.active_ms = begun[-1].at_ms
        else:
            self._held += [(self.now_s, event) for event in new]

    def advance(self, seconds: float) -> bool:
        """Play on. Return whether the picture may have changed."""
        subject = self.shown.what
        self.now_s += seconds
        result_ends = self.shown.what != subject
        self._plan_until(self.now_s - SORT_S)
        if self.left_s > BEHIND_S_MAX and not self.scripted:
            self.now_s = self._pace.ends_s
        changed, self._rushed = self._rushed or result_ends, False
        self.chatter = [flight for flight in self.chatter if flight.progress(self.now_s) < 1]
        for shown in self._pace.due(self.now_s):
            if isinstance(shown, Flight):
                self._begin(shown)
            else:
                self.show(shown)
            changed = changed or not _is_routine(shown, self.model)
        if self.now_s >= self._chatter_s and (self.chatter or self._has_chatted):
            changed, self._chatter_s, self._has_chatted = True, self.now_s + CHATTER_S, bool(self.chatter)
        if (glance_s := self._between_glances_s()) and (changed or self.busy or self.now_s >= self._glance_s):
            changed, self._glance_s = True, self.now_s + glance_s
        return changed

    def _between_glances_s(self) -> float:
        """Return how often to draw a picture that routine messages change. 0: they don't change this one."""
        model, subject = self.model, self.model.shown.what
        if not self.stage.calls or subject not in ("gossip", "trees"):
            return GLANCE_S if subject == "gossip" else 0.0
        return DESIGN_GLANCE_S if model.at_ms < model.design.fault_ms + DESIGN_UNREST_MS else GLANCE_S

    def skip(self) -> bool:
        """Jump to the present. Return whether the picture may have changed."""
        self._plan_until(self.now_s)
        self.now_s = max(self.now_s, self._pace.ends_s)
        self._pace.hurry()
        changed, self.chatter = self.advance(0.0), []
        return changed

    def _plan_until(self, came_s: float) -> None:
        self._held.sort(key=lambda held: held[1].at_ms)
        ripe = max((i + 1 for i, (came, _) in enumerate(self._held) if came <= came_s), default=0)
        for _, event in self._held[:ripe]:
            self._pace.plan(event, self.now_s)
        del self._held[:ripe]

    # -- showing -------------------------------------------------------------------------------------

    def show(self, event: e.AnyEvent) -> None:
        """Show an event now, without slow motion."""
        led = isinstance(event, e.RoleChanged) and any(one.node == event.node for one in self.model.leaders())
        self._remember(event)
        self.model.apply(event)
        self._shown_s = self.now_s
        if isinstance(event, (e.OpEnded, *BEGINNINGS)):
            self._result_s = self.now_s + RESULT_S if isinstance(event, e.OpEnded) else 0.0
        match event:
            case e.OpStarted() if not self.crowded and event.op in self.model.operations:
                self._ask(self.model.operations[event.op])
                self.tried.append(event.kind)
            case e.OpEnded() if (op := self.model.operations.get(event.op)) is not None:
                self.gift_card.note(op.client.capitalize() or ANN, op)
            case e.Shown(what="ring") if event.about:
                self.key = event.about
                self._end_operation()
            case e.LogCut():
                self.erased[event.node] = self.model.nodes[event.node].log.erased
            case e.RoleChanged(role="candidate"):
                self._end_operation()
            case e.NodeReady() if event.generation:
                self.marks[event.node] = "restarted"
                self._fault(event)
            case e.Repaired(why="read"):
                self.marks[event.peer] = "repaired"
            case e.Exchanged() if event.keys:
                self._end_operation()
            case e.Sent() | e.MessageDropped() if self.stage.calls:
                self._chat(event)
            case _ if isinstance(event, FAULTS):
                self._fault(event)
        if self._is_news(event, led):
            self.news, self.news_s = event, self.now_s

    def _ask(self, op: TracedOperation) -> None:
        self.asked.pop(self.client, None)
        others = sorted(self.asked.items(), key=lambda one: not one[1].outcome)  # waiting ones last
        self.chatter = []
        self.op, self.key, self.asked = op, op.key, dict([*others[-1:], (self.client, op)])

    def _chat(self, event: e.Sent | e.MessageDropped) -> None:
        """Show a call in the background, at the side: for each method, one caller at a time.

        A request has the picture to itself until its result has been seen, and then still its own cables.
        """
        call = event.node, event.to, event.kind
        alike = [one for one in self.chatter if one.kind == event.kind]
        if isinstance(event, e.MessageDropped):
            for flight in alike:
                if (flight.sender, flight.to, flight.kind) == call:
                    flight.lost = event.why
            return
        crowded = any(one.sender != event.node for one in alike) or len(self.chatter) >= FLIGHTS_MAX
        due = self.now_s >= self._chatted_s.get(call, -REMIND_S) + REMIND_S
        is_taken = any({one.sender, one.to} == {event.node, event.to} for one in self.flights if one.op)
        if due and not (event.op or event.answers or crowded or self.busy or self._operates or is_taken):
            self._chatted_s[call] = self.now_s
            self.chatter.append(Flight(*call, self.now_s, ends_s=self.now_s + CHATTER_S, shown=""))

    def _fault(self, event: e.AnyEvent) -> None:
        self.tried, self.crowded, self.fault_ms = [], False, event.at_ms
        self._faulty |= not isinstance(event, e.NodeReady)
        self._end_operation()

    def _remember(self, event: e.AnyEvent) -> None:
        """Keep what this event is about to take out of the model."""
        match event:
            case e.NodeKilled() | e.NodeDied():
                self.gone = [one for one in self.gone if one.node != event.node]
            case e.Removed(why="expired" | "evicted"):
                value = self.model.items.get(event.node, {}).get(event.key, b"")
                self._note_gone(Gone(event.node, event.key, value, event.why))
            case e.Removed() if event.key == self.key:
                self.deleted = self.model.holdings(event.node).values(event.key)
            case e.Overwritten() if event.values:
                self._note_gone(Gone(event.node, event.key, event.values[0], "overwritten"))
            case e.OpStarted():
                self.joined, self.marks, self.erased = NodeId(""), {}, {}
                self.gone = [
                    one
                    for one in self.gone
                    if one.why != "overwritten" and (one.key != event.key or event.kind == "get")
                ]
            case e.Stored():
                self.lives_ms.pop(event.key, None)
                if event.lives_ms:
                    self.lives_ms[event.key] = event.lives_ms
                if len(self.lives_ms) > ITEMS_MAX:
                    del self.lives_ms[next(iter(self.lives_ms))]
            case e.RingChanged(phase="installed") if event.ring.epoch > self.model.ring.epoch:
                before = {member.node for member in self.model.ring.members}
                new = (member.node for member in event.ring.members if member.node not in before)
                self.joined = next(new, NodeId(""))
                self._first_install = event

    def _note_gone(self, gone: Gone) -> None:
        self.gone = [*self.gone, gone][-GONE_MAX:]

    def _end_operation(self) -> None:
        if self.op is None or self.op.outcome:
            self.flights, self.op = (
                [flight for flight in self.flights if flight.progress(self.now_s) < 1],
                None,
            )

    def _begin(self, flight: Flight) -> None:
        if flight.told is not None:
            self.passing = flight
            return
        if flight.sender == CLIENT:
            running = {op.op for op in self.asked.values() if not op.outcome}  # two clients at once
            self.flights = [one for one in self.flights if one.op in running]
            self.op, self.crowded = None, flight.kind == "crowd"
            self.client = self.model.client_of(flight.op, flight.client).capitalize() or ANN
        elif flight.raft and flight.kind == "Append" and flight.op:  # the election before it is over
            self.flights = [one for one in self.flights if one.op or one.progress(self.now_s) < 1]
        if flight.kind != "crowd":
            self._take_off(flight)

    def _take_off(self, flight: Flight) -> None:
        if not flight.op and not self.stage.elections and not self._tells_a_loss():
            self.news = flight
        op = self.model.operations.get(flight.op)
        if flight.shown is not None:
            if op is not None and op.value and repr(op.value.decode(errors="replace")) in flight.shown:
                flight.values = (op.value,)
        elif flight.kind in COPIES and not (flight.values or flight.empty) and op is not None and op.value:
            flight.values = (op.value,)  # recordings of format 1 don't say what a message carries
        self.flights = [*self.flights[1 - FLIGHTS_MAX :], flight]

    def _tells_a_loss(self) -> bool:
        """Return whether the news is a lost or missed write. A repair mustn't push it aside."""
        is_missed = isinstance(self.news, e.OpEnded) and self.op is not None and self.op.anomaly is not None
        return is_missed or isinstance(self.news, e.Overwritten)

    def _is_news_of_a_design(self, event: e.Shown | e.Placed | e.Updated | e.Believed) -> bool:
        subject = self.model.shown.what
        match event:
            case e.Placed():
                return subject == "ring" and self.op is None and not self.model.restarting
            case e.Updated():
                return subject == "trees" or (event.key == self.key and not event.values)
            case e.Believed() if self.model.nodes[event.node].state == "up":  # not its first belief
                return subject == "gossip" or (subject == "servers" and self._faulty and not self.tried)
        return isinstance(event, e.Shown)

    def _is_news(self, event: e.AnyEvent, led: bool) -> bool:
        match event:
            case e.OpEnded() if LOAD_OP.match(event.op):  # it may have waited long in a queue
                return self.crowded
            case e.Shown() | e.Placed() | e.Updated() | e.Believed() if self.stage.calls:
                return self._is_news_of_a_design(event)
            case e.Hinted():
                return not event.op
            case e.MessageDropped():
                return event.why == "by hand"
            case e.Labeled():
                return not self.tried
            case e.Shown(what="quorum" | "gossip" | "trees"):
                return True
            case e.Believed() if self.shown.what == "gossip":
                return True
            case e.Believed():
                return self.stage.introduces(Stage.gossip) and not self.tried and self._faulty
            case e.Locked():
                return not (self.tried or self.flights or self._tells_a_loss()) and self._faulty
            case e.RingChanged() if isinstance(self.news, e.NodeKilled | e.NodePaused | e.Partitioned):
                return event is self._first_install
            case e.RingChanged():
                return event.phase == "installed"
            case e.Shown(what="ring"):
                return True
            case e.Removed():
                return event.why == "expired"  # its op is the write that set the timer
            case e.RoleChanged(role="precandidate"):  # a node that is cut off asks around again and again
                return not (self.tried or self.flights)
            case e.RoleChanged(role=role):
                return role in ("candidate", "leader") or (role == "follower" and led)
            case e.Exchanged():
                watching = self.model.shown.what == "trees" and isinstance(self.news, e.Shown | e.Exchanged)
                return event.keys > 0 or watching
        return isinstance(event, NEWS)


def _is_routine(shown: e.AnyEvent | Flight, model: Model) -> bool:
    """Return whether a cluster at rest does this all the time, so it changes nothing in the picture."""
    if isinstance(shown, e.Sent | e.Delivered | e.MessageDropped):
        return not shown.op or shown.kind in model.heartbeats
    if isinstance(shown, e.Exchanged):
        return not shown.keys and model.shown.what != "trees"
    return isinstance(shown, e.Used | e.TimerSet | e.LoadSampled)
