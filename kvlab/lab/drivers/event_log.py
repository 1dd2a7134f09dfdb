"""Timeline: all events of a cluster, and a cursor that can go back.

    timeline = Timeline(config)
    timeline.append(event)     # at the end, and the cursor follows unless it's paused
    timeline.seek(k)           # show the cluster after its first k events
    timeline.model             # the cluster at the cursor
    timeline.follow()          # back to the end

To look back, we apply the events again. We keep a copy of the model for every CHUNK events, so we never apply
more than that.

Memory is bounded. Beyond `limit` events, the oldest chunk is dropped, and `first` counts the dropped events.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Callable, Iterator

from kvlab.config import ClusterConfig
from kvlab.trace.cluster_state import Model, summary_events
from kvlab.trace.events import AnyEvent, Sent, Stored

CHUNK = 3000
"""Events between two copies of the model. To apply them takes some milliseconds, and so does a copy."""
EVENTS_MAX = 30_000
"""Events to keep: 13 to 20 MB. Five nodes that gossip send about 200 per second, so 2.5 minutes."""
VALUES_MAX = 200_000
"""Values in those events. In an overload, a key can get thousands of siblings, and each message has all."""


class Timeline:
    """The log of one cluster. A place in it is the number of events before it."""

    def __init__(self, config: ClusterConfig, limit: int = EVENTS_MAX) -> None:
        self.limit = limit
        self.first = 0  # the earliest place that is left: this many events were dropped
        self._events: list[AnyEvent] = []
        self._steps: list[int] = []
        self._times: list[float] = []  # the latest so far. Real nodes report some events late
        self.newest = Model(config)  # at the end of the log
        self._copies = [self.newest.copy()]  # the model before each chunk. Don't change them
        self._values: list[int] = []  # how many the events of each full chunk have
        self._back: Model | None = None  # the model at the cursor, while it is paused
        self._at = 0

    @property
    def end(self) -> int:
        """The last place: the number of all events so far."""
        return self.first + len(self._events)

    def append(self, event: AnyEvent, step: int = 0) -> None:
        """Add an event. `step` is the simulator's count of moves, which never goes down."""
        if self._events and len(self._events) % CHUNK == 0:
            self._copies.append(self.newest.copy())
            self._values.append(sum(map(_values_in, self._events[-CHUNK:])))
            while len(self._events) > self.limit or (sum(self._values) > VALUES_MAX and self._values[1:]):
                del self._events[:CHUNK], self._steps[:CHUNK], self._times[:CHUNK]
                del self._copies[0], self._values[0]
                self.first += CHUNK
        self._events.append(event)
        self._steps.append(step)
        self.newest.apply(event)
        self._times.append(self.newest.at_ms)

    # -- the cursor ------------------------------------------------------------------------------

    @property
    def first_ms(self) -> float:
        """The time of the earliest place that is left."""
        return self._copies[0].at_ms

    @property
    def end_ms(self) -> float:
        """The time of the latest event."""
        return self.newest.at_ms

    @property
    def model(self) -> Model:
        """The cluster at the cursor."""
        return self.newest if self._back is None else self._back

    @property
    def at(self) -> int:
        return self.end if self._back is None else self._at

    @property
    def paused(self) -> bool:
        """Whether the cursor stays where it is when new events come."""
        return self._back is not None

    def pause(self) -> None:
        """Stay here."""
        if self._back is None:
            self._back, self._at = self.newest.copy(), self.end

    def follow(self) -> None:
        """Go to the end, and move on with every new event."""
        self._back = None

    def seek(self, place: int) -> None:
        """Go to the nearest place that is left, and stay there. Takes a few milliseconds."""
        place = min(max(self.first, place), self.end)
        if self._back is not None and self._begun(place) <= self._at <= place:  # go on from here
            for event in self._events[self._at - self.first : place - self.first]:
                self._back.apply(event)
        else:
            self._back = self.model_at(place)
        self._at = place

    def model_at(self, place: int) -> Model:
        """Return the cluster at this place. The cursor stays."""
        begun = self._begun(place) - self.first
        model = self._copies[begun // CHUNK].copy()
        for event in self._events[begun : place - self.first]:
            model.apply(event)
        return model

    def _begun(self, place: int) -> int:
        """Return the last place up to this one that has a copy of the model."""
        return self.first + min((place - self.first) // CHUNK, len(self._copies) - 1) * CHUNK

    def play_to(self, at_ms: float) -> None:
        """Move on to this time, and stay paused."""
        self.seek(max(self.at, self.place_at(at_ms)))

    # -- looking for places ----------------------------------------------------------------------

    def event(self, place: int) -> AnyEvent:
        """Return the event right after this place. The place can't be the end."""
        return self._events[place - self.first]

    def before(self, place: int, wanted: Callable[[AnyEvent], bool]) -> int | None:
        """Return the last place before this one that comes right after a wanted event."""
        earlier = range(min(place, self.end) - 1, self.first, -1)
        return next((k for k in earlier if wanted(self.event(k - 1))), None)

    def after(self, place: int, wanted: Callable[[AnyEvent], bool]) -> int | None:
        """Return the first place after this one that comes right after a wanted event."""
        later = range(max(place, self.first) + 1, self.end + 1)
        return next((k for k in later if wanted(self.event(k - 1))), None)

    def place_at(self, at_ms: float) -> int:
        """Return the place before the first event after this time."""
        return self.first + bisect_right(self._times, at_ms)

    def place_of(self, step: int) -> int:
        """Return the place after this step of the simulator."""
        return self.first + bisect_right(self._steps, step)

    def step_at(self, place: int) -> int:
        """Return the step of the event before this place, or 0 if that event was dropped."""
        return self._steps[place - self.first - 1] if place > self.first else 0

    def with_summary(self) -> Iterator[AnyEvent]:
        """Yield the events that are left. If some were dropped, first yield events that sum them up."""
        if self.first:
            yield from summary_events(self._copies[0])
        yield from self._events

    def __iter__(self) -> Iterator[AnyEvent]:
        """Yield the events that are left, oldest first."""
        return iter(self._events)


def _values_in(event: AnyEvent) -> int:
    if type(event) is Sent:
        return len(event.values or ())
    return len(event.siblings) if type(event) is Stored else 0
