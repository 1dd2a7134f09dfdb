"""Failure detectors: what one node concludes when it hears nothing from another one.

Source: the fixed timeout is from van Renesse, Minsky and Hayden 1998. Phi accrual is from Hayashibara et al.
    2004, with Cassandra's exponential distribution instead of their normal one.
Invariant: an opinion depends only on when heartbeats arrived. Silence makes it worse, and the next heartbeat
    makes the node alive again.
Deviation: Hayashibara's detector returns a number, and each application decides what it means. Ours has two
    limits on that scale, like the timeout: after the first a node is suspect, and after the second it has
    failed.

All times are the listener's own, in milliseconds. They don't have to match any other node's clock.
"""

from __future__ import annotations

from collections import deque
from enum import StrEnum
from math import log
from typing import Protocol


class Belief(StrEnum):
    """What one node believes about another. `LEFT` is no failure: the node has left the cluster for good."""

    ALIVE = "alive"
    SUSPECT = "suspect"
    FAILED = "failed"
    LEFT = "left"


ALIVE = Belief.ALIVE
"""Nearly every opinion. A global name is the quickest to look up."""


class Detector(Protocol):
    """Watches the heartbeats of one node."""

    heard_ms: float
    """When the node was last heard."""

    def heard(self, at_ms: float) -> None:
        """Note a heartbeat. `at_ms` is never before the last one."""

    def opinion(self, now_ms: float) -> Belief:
        """Judge the silence since the last heartbeat: ALIVE, SUSPECT or FAILED. O(1)."""


class TimeoutDetector:
    """Two fixed timeouts. Simple, and right only for the network they were chosen for."""

    def __init__(self, heard_ms: float, suspect_ms: float, fail_ms: float) -> None:
        self.heard_ms = heard_ms
        self.suspect_ms, self.fail_ms = suspect_ms, fail_ms

    def heard(self, at_ms: float) -> None:
        self.heard_ms = at_ms

    def opinion(self, now_ms: float) -> Belief:
        silent_ms = now_ms - self.heard_ms
        if silent_ms < self.suspect_ms:
            return ALIVE
        return Belief.SUSPECT if silent_ms < self.fail_ms else Belief.FAILED


PHI_SUSPECT = 4.0
PHI_FAILED = 8.0
"""Cassandra's default: a living node is silent for this long once in 10^8 times."""

SAMPLES_MAX = 100
"""Intervals to remember. Cassandra keeps 1000, at one per second."""


class PhiDetector:
    """Phi accrual: how surprising is this silence, given how often heartbeats came before?

    phi = -log10 P(a living node is silent for longer). With exponentially distributed intervals, that is
    silent / (mean * ln 10). At a phi of 1, one such silence in ten is from a living node. At a phi of 2, it's
    one in a hundred. So the detector adapts: if heartbeats come half as often, it waits twice as long.
    """

    def __init__(self, heard_ms: float, period_ms: float) -> None:
        self.heard_ms = heard_ms
        self.period_ms = period_ms
        self._sum = 2 * period_ms  # a guess, until the first heartbeats
        self._intervals: deque[float] = deque([self._sum], maxlen=SAMPLES_MAX)

    def heard(self, at_ms: float) -> None:
        if self.opinion(at_ms) is not Belief.FAILED:  # an outage is not an interval between heartbeats
            self._add(at_ms - self.heard_ms)
        self.heard_ms = at_ms

    def _add(self, interval_ms: float) -> None:
        if len(self._intervals) == SAMPLES_MAX:
            self._sum -= self._intervals[0]
        self._intervals.append(interval_ms)
        self._sum += interval_ms

    @property
    def mean_ms(self) -> float:
        """The mean interval, and at least the sender's period, because heartbeats can arrive in bunches."""
        return max(self.period_ms, self._sum / len(self._intervals))

    def phi(self, now_ms: float) -> float:
        """Return how surprising the silence is now: 0 at first, and 1 more after every 2.3 mean intervals."""
        return (now_ms - self.heard_ms) / (self.mean_ms * log(10))

    def opinion(self, now_ms: float) -> Belief:
        phi = self.phi(now_ms)
        if phi < PHI_SUSPECT:
            return Belief.ALIVE
        return Belief.SUSPECT if phi < PHI_FAILED else Belief.FAILED
