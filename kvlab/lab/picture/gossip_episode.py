"""An episode of gossip: the part of it that is worth watching, after something has happened to a server.

Five servers exchange a hundred messages a second. We follow only the next heartbeat of the server in
question, until all have it or have given up, and only the messages that change a row.
"""

from __future__ import annotations

from collections.abc import Callable
from math import inf

from kvlab.facts.gossip import in_question, rumor_of
from kvlab.lab.picture.in_flight_message import FLIGHT_S, Flight
from kvlab.messages import NodeId, Row
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.heartbeat_tables import Told, place_of

FAIL_S = 5.0
"""Seconds on the screen in which a bar fills, if no message is in flight."""
LANDED_S = 0.3
"""Seconds to see the row that a message has changed."""
ACCUSATION_S = 0.5
"""Seconds that a message with accusers needs. There are more of those, and they all have one number."""
FLIGHTS_MAX = 8
LAST_LOOK_S = 1.0
"""Seconds to see how an episode has ended, before the picture jumps to the present."""
PERIODS_MAX = 5
"""Periods of gossip that an episode lasts beyond the time after which a server has failed."""

STOPS_AND_STARTS = (e.NodeKilled, e.NodeDied, e.NodePaused, e.NodeResumed, e.NodeReady)
BEGINNINGS = (*STOPS_AND_STARTS, e.Shown, e.LinkChanged, e.Partitioned)


def concerns(event: object, about: NodeId) -> bool:
    """Return whether this event changes what others can hear of the server."""
    if isinstance(event, STOPS_AND_STARTS):
        return event.node == about
    if isinstance(event, e.LinkChanged):
        return about in (event.node, event.to)
    return isinstance(event, e.Shown | e.Partitioned)


class Episode:
    """Follows one heartbeat. The caller applies each event to the model first."""

    def __init__(self, model: Model, about: NodeId) -> None:
        self.model, self.about, config = model, about, model.config
        sent = model.tables.sent.get(about)
        self._last = sent.rows[0] if sent else None  # the heartbeat before the one that we follow
        self._served: set[NodeId] = set()
        self._ends_ms = model.at_ms + config.fail_ms + PERIODS_MAX * config.gossip_ms

    @classmethod
    def begun_by(cls, event: e.AnyEvent, model: Model) -> Episode | None:
        about = in_question(model) if isinstance(event, BEGINNINGS) else None
        return cls(model, about) if about and concerns(event, about) else None

    def follow(self, event: e.AnyEvent) -> Told | None:
        """Return the row that this event has brought, if that is part of the episode."""
        if not isinstance(event, e.Delivered) or event.node in self._served or self.is_over:
            return None
        known = self.model.tables.rows.get(event.node, {}).get(self.about)
        if known is None or known.changed is None or known.changed.msg != event.msg:
            return None
        if self._is_new(known.row):
            self._served.add(event.node)
        return known.changed

    def _is_new(self, row: Row) -> bool:
        return self._last is None or place_of(row) > place_of(self._last)

    @property
    def is_over(self) -> bool:
        return self.model.at_ms > self._ends_ms

    @property
    def is_open(self) -> bool:
        """Whether a server still waits for the heartbeat, and hasn't given up."""
        return not self.is_over and any(
            opinion.name not in self._served and opinion.row and opinion.belief in ("alive", "suspect")
            for opinion in rumor_of(self.model, self.about).opinions
        )


class GossipPace:
    """The part of the pace that slows an episode down.

    `ahead` returns a new model of all that is planned, and `show` plans a flight.
    """

    def __init__(
        self, shown: e.Shown, ahead: Callable[[], Model], show: Callable[[float, Flight], None]
    ) -> None:
        self.on_screen = shown.what == "gossip"
        self._ahead, self._show = ahead, show
        self._episode: Episode | None = None
        self._open = False
        self._flights = 0  # in this episode
        self._last_ms, self._last_s, self._rests_until_s = 0.0, -inf, -inf

    def end(self) -> None:
        """Leave out the rest of the episode."""
        self._episode, self._open, self._rests_until_s = None, False, -inf

    def plan(self, event: e.AnyEvent, at_s: float) -> float:
        """Return when to show the event, at this time or later."""
        if isinstance(event, e.Shown):
            self.on_screen = event.what == "gossip"
        if not self.on_screen or isinstance(event, e.OpStarted):
            self.end()
            return at_s
        if self._episode is None and not isinstance(event, BEGINNINGS):
            return at_s
        model = self._ahead() if self._episode is None else self._episode.model
        model.apply(event)
        if self._open:
            slower = max(1.0, 1000 * FAIL_S / model.config.fail_ms)
            at_s = max(at_s, self._last_s + slower * (model.at_ms - self._last_ms) / 1000)
        if begun := Episode.begun_by(event, model):
            self._episode, self._flights = begun, 0
        if self._episode is not None:
            at_s = self._follow(self._episode, event, at_s)
        self._last_ms, self._last_s = model.at_ms, at_s
        return at_s

    def _follow(self, episode: Episode, event: e.AnyEvent, at_s: float) -> float:
        if not isinstance(event, e.Believed):  # a belief is shown with the message that has caused it
            at_s = max(at_s, self._rests_until_s)
        if (told := episode.follow(event)) and self._flights < FLIGHTS_MAX:
            ends_s = at_s + (ACCUSATION_S if told.row.accusers else FLIGHT_S)
            self._show(at_s, Flight(told.sender, event.node, "Gossip", at_s, ends_s=ends_s, told=told))
            self._flights += 1
            at_s, self._rests_until_s = ends_s, ends_s + LANDED_S
        if episode.is_over:
            self.end()
        elif told or isinstance(event, (*BEGINNINGS, e.Believed)):
            was_open, self._open = self._open, episode.is_open
            if was_open and not self._open:
                self._rests_until_s = at_s + LAST_LOOK_S
        return at_s
