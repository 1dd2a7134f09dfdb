"""Narrator: the picture's sentences as lines of text, for `--plain`. Pure: the caller passes the time.

A picture can correct itself in the next frame, and a printed line can't. So events wait a moment for earlier
ones, which real processes report out of order. And a sentence that can still change waits until it can't.
"""

from __future__ import annotations

from heapq import heappop, heappush
from itertools import count
from math import inf

from kvlab.facts.delivered_copies import Deliveries
from kvlab.facts.large_cluster import is_large
from kvlab.lab.captions.design_calls import calling
from kvlab.lab.captions.gossip import passed_on
from kvlab.lab.captions.scene_caption import about
from kvlab.lab.picture.animation import NEWS, Film
from kvlab.lab.picture.gossip_episode import Episode
from kvlab.lab.picture.in_flight_message import Flight
from kvlab.script.commands import Load
from kvlab.script.load_generator import KEY
from kvlab.script.parse import ScriptError, parse_line
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model

SETTLE_MS = 100.0
"""Time for late events to come in."""


class Narrator:
    """Turns events into sentences, and leaves out events that aren't worth one."""

    def __init__(self, *, everything: bool = False) -> None:
        """`everything` is for a replay, where you haven't typed the commands, and search for lines."""
        self._everything = everything
        self._telling: _Telling | None = None
        self._held: list[tuple[float, int, e.AnyEvent]] = []
        self._order = count()

    @property
    def waiting(self) -> bool:
        """Whether it has events that it hasn't told yet."""
        return bool(self._held) or (self._telling is not None and self._telling.unfinished is not None)

    def take(self, model: Model, event: e.AnyEvent) -> list[str]:
        """Return new sentences. `model` is the cluster that the event comes from."""
        lines = []
        if self._telling is None or model is not self._telling.cluster:  # a `cluster` line has replaced it
            lines = self.rest()
            self._telling = _Telling(model, self._everything)
        heappush(self._held, (event.at_ms, next(self._order), event))
        return lines + self.until(event.at_ms)

    def until(self, now_ms: float) -> list[str]:
        """Return the sentences that are certain by this time of the cluster."""
        if self._telling is None:
            return []
        lines = []
        while self._held and self._held[0][0] <= now_ms - SETTLE_MS:
            lines += self._telling.tell(heappop(self._held)[2])
        return lines + self._telling.finish(now_ms - 2 * SETTLE_MS)

    def rest(self) -> list[str]:
        """Return all sentences that still wait."""
        return self.until(inf)


class _Telling:
    """The sentences about one cluster, from events that come in order."""

    def __init__(self, cluster: Model, everything: bool) -> None:
        self._everything = everything
        self.cluster, self._film = cluster, Film(Model(cluster.config))
        self.unfinished: e.AnyEvent | None = None  # its sentence can still change
        self._deliveries = Deliveries(calls=self._film.stage.calls)
        self._command: list[bytes] = []
        self._loaded: tuple[bytes, ...] = ()  # how the keys of the loads so far begin
        self._calls: list[e.Sent] = []  # of one method with the same arguments, not told yet
        self._episode: Episode | None = None
        self._last = ""

    def tell(self, event: e.AnyEvent) -> list[str]:
        """Return the sentences that this event completes."""
        return self._called(event) + self._told(event) + self._gossiped(event)

    def _gossiped(self, event: e.AnyEvent) -> list[str]:
        """Return a sentence for each message that the picture of gossip would show in flight."""
        self._episode = Episode.begun_by(event, self._film.model) or self._episode
        if self._episode is None or self._film.shown.what != "gossip":
            return []
        told = self._episode.follow(event)
        return [*self.finish(), *self._line(event, passed_on(told, event.node))] if told else []

    def _called(self, event: e.AnyEvent) -> list[str]:
        """Collect the calls of an operation. Return one sentence for those that left together."""
        film, first, lines = self._film, next(iter(self._calls), None), []
        op = film.op.op if film.stage.calls and film.op is not None and not self._loaded else None
        call = event if isinstance(event, e.Sent) and event.op == op and not event.answers else None
        if first and not (
            call and (call.node, call.kind, call.shown) == (first.node, first.kind, first.shown)
        ):
            receivers = [one.to for one in self._calls]
            lines, self._calls = (
                self._line(first, calling(first.node, first.kind, first.shown, receivers)),
                [],
            )
        self._calls += [call] if call else []
        return lines

    def _told(self, event: e.AnyEvent) -> list[str]:
        """Return the sentences about all else.

        Links change one after the other, and get one sentence for all. And when an operation ends, its last
        copies and repairs are still on their way.
        """
        same = type(event) is type(self.unfinished) and self._comes_in_bursts(event)
        # A sentence must be made before the next fault or operation changes what it describes.
        ends_links = isinstance(event, e.ScriptLine) and isinstance(self.unfinished, e.LinkChanged)
        lines = self.finish() if ends_links or (isinstance(event, NEWS) and not same) else []
        self._film.show(event)
        if isinstance(event, e.ScriptLine):
            self._command = event.line.encode(errors="replace").split()
            if self._command[:1] == [b"load"]:
                self._loaded = (*self._loaded, _prefix_of(event.line))
        if isinstance(event, e.Said):  # whole, and each time: a reader's print() is for debugging
            self._last = ""
            lines += self.finish() if self._film.news is event else []
            return lines + self._line(
                event, f"{event.node} prints: {event.text}" if event.node else event.text
            )
        if (flight := self._brought(event)) is not None and self.unfinished is None:
            return lines + self._line(event, about(self._film, flight))
        if not self._is_worth_a_line(event):
            return lines
        lines += [] if same else self.finish()
        if self._everything and isinstance(event, e.NodeKilled):
            lines += self._line(event, f"{event.node} was killed.")
        if self._comes_in_bursts(event) or isinstance(event, e.OpEnded):
            self.unfinished = event
            return lines
        return lines + self._line(event, about(self._film, event))

    def _comes_in_bursts(self, event: e.AnyEvent) -> bool:
        """Return whether only the last of such events gets a sentence, or there would be hundreds."""
        is_first_start = isinstance(event, e.NodeReady) and not event.generation
        if is_first_start or isinstance(event, e.Believed):
            return is_large(self._film.model.ring.members)
        return isinstance(event, e.LinkChanged | e.RingChanged)

    def finish(self, before_ms: float = inf) -> list[str]:
        """Return the sentence that could still change, if its event happened before this time."""
        event = self.unfinished
        if event is None or event.at_ms > before_ms:
            return []
        self.unfinished = None
        return self._line(event, about(self._film, event))

    def _is_worth_a_line(self, event: e.AnyEvent) -> bool:
        is_news = self._film.news is event or isinstance(event, e.Labeled)
        if self._everything:  # the picture shows beliefs only in the stage that is about them
            return is_news or (isinstance(event, e.Believed) and self._film.stage.gossip)
        return is_news and not self._of_a_load(event)

    def _of_a_load(self, event: e.AnyEvent) -> bool:
        """Return whether a load made this event. Its own line sums up its operations."""
        operates = isinstance(event, e.OpStarted | e.OpEnded)
        key: bytes = getattr(event, "key", b"")
        return operates and key.startswith(self._loaded) and key not in self._command

    def _brought(self, event: e.AnyEvent) -> Flight | None:
        """Return the message in the background that made a node store the last operation's key."""
        self._deliveries.follow(event)
        if not isinstance(event, e.Stored) or event.key != self._film.key:
            return None
        if (delivery := self._deliveries.before(event)) is None:
            return None
        arrival, payload = delivery
        flight = Flight(arrival.sender, arrival.node, arrival.kind, 0.0, then_stored=[event])
        flight.keys, flight.values = payload.keys, payload.values_of(event.key)
        return flight

    def _line(self, event: e.AnyEvent, sentence: str) -> list[str]:
        """Put the time before the sentence, unless the last one said the same."""
        before, self._last = self._last, sentence
        return [f"{event.at_ms / 1000:.1f} s: {sentence}"] if sentence != before else []


def _prefix_of(line: str) -> bytes:
    """Return how the keys of this line's load begin."""
    try:
        command = parse_line(line)
    except ScriptError:  # a recording can have any text
        return KEY
    return command.fill if isinstance(command, Load) and command.fill else KEY
