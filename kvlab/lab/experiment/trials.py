"""Trials: each setting that you have tried under load, with what it has measured.

A trial measures the second half of its time, because an overload needs some seconds to fill the queues. That
half never has requests of the setting before. If that setting has left long queues, the trial also waits for
them to drain. If they don't, its figures say so.
"""

from __future__ import annotations

import math
from itertools import pairwise
from typing import NamedTuple, TypeAlias

from kvlab.config import ClusterConfig
from kvlab.lab.experiment.settings import Period, Setting, periods_of
from kvlab.lab.experiment.traffic import summary_of
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import SAMPLE_MS, LoadSampled
from kvlab.trace.request_counts import Latencies

SETTLE_MS_MIN = 1000
MEASURED_MS_MIN, MEASURED_MS_MAX = 1000, 10_000
BACKLOG_MS = 250
"""A queue with more work than this is a backlog."""
SERVED_WELL = 0.98
TRIALS_MAX = 100
CLIENT_TIMEOUTS = 4
"""A client without `patience` waits for this many of the cluster's timeouts."""

Percentiles: TypeAlias = tuple[float | None, float | None]
"""p50 and p99, in ms. None: too few requests were served to have it."""


class Figures(NamedTuple):
    """The last seconds of a setting. Shares go from 0 to 1, and are None if there was nothing to count."""

    served: float
    reads: Percentiles | None
    writes: Percentiles | None
    stale: float | None
    busiest: float | None
    has_backlog: bool  # it began with long queues, and they never drained


class Trial(NamedTuple):
    setting: Setting
    since_ms: float
    figures: Figures | None  # None until it has run long enough
    is_running: bool


class Trials:
    """Remembers the trials of each cluster. A model keeps only a minute of samples, and only its own."""

    def __init__(self) -> None:
        self._earlier: tuple[Trial, ...] = ()  # of other clusters
        self._config: ClusterConfig | None = None
        self._moment: tuple[Model, float] | None = None
        self._ended: dict[tuple[Period, float], Figures | None] = {}  # with the end of each

    def follow(self, config: ClusterConfig, model: Model, now_ms: float) -> None:
        """Go to this moment, and measure what has ended. Another `config` object is another cluster."""
        if config is not self._config:
            kept = (trial._replace(is_running=False) for trial in self.rows() if trial.figures is not None)
            self._earlier = tuple(dict.fromkeys(kept))[-TRIALS_MAX:]
            self._config, self._ended = config, {}
        self._moment = model, now_ms
        if model.load_samples:
            self._measure_ended(model, periods_of(model, now_ms))

    def rows(self) -> tuple[Trial, ...]:
        """Return the trials up to that moment, oldest first."""
        if self._moment is None or not self._moment[0].load_samples:
            return self._earlier
        model, periods = self._moment[0], periods_of(*self._moment)
        own = [
            Trial(period.setting, period.since_ms, figures, is_running=False)
            for period, following in pairwise(periods)
            if (figures := self._ended.get((period, following.since_ms))) is not None
        ]
        if (last := periods[-1]).setting.demand is not None:
            own.append(
                Trial(last.setting, last.since_ms, measure(model, periods[-2].setting, last), is_running=True)
            )
        return (*(trial for trial in self._earlier if trial not in own), *own)

    def _measure_ended(self, model: Model, periods: list[Period]) -> None:
        """After a jump in a recording, a period's samples may be gone. Then it waits until they're back."""
        for before, period, following in zip(periods, periods[1:], periods[2:], strict=False):
            key = period, following.since_ms
            is_kept = model.load_samples[0].since_ms <= max(
                period.since_ms + SETTLE_MS_MIN, key[1] - MEASURED_MS_MAX
            )
            if period.setting.demand is not None and key not in self._ended and is_kept:
                self._ended[key] = measure(model, before.setting, *key)


def measure(model: Model, before: Setting, period: Period, until_ms: float = math.inf) -> Figures | None:
    """Return the figures of a period that follows the setting `before`, or None if it was too short."""
    own = [one for one in model.load_samples if period.since_ms < one.at_ms <= until_ms]
    if not own:
        return None
    clean_ms, has_backlog = period.since_ms + _settle_ms(model, before), False
    if _has_backlog(own[0]):
        drained_ms = next((one.at_ms for one in own if not _has_backlog(one)), math.inf)
        has_backlog = own[-1].at_ms < drained_ms + _settle_ms(model, period.setting) + MEASURED_MS_MIN
        if not has_backlog:
            clean_ms = max(clean_ms, drained_ms + _settle_ms(model, period.setting))
    half_ms = (own[-1].at_ms - period.since_ms) / 2
    since_ms = max(clean_ms, own[-1].at_ms - min(max(MEASURED_MS_MIN + SAMPLE_MS, half_ms), MEASURED_MS_MAX))
    measured = [one for one in own if one.since_ms >= since_ms]
    if not measured or measured[-1].at_ms - measured[0].since_ms < MEASURED_MS_MIN:
        return None
    summary = summary_of(measured, with_servers=False)
    if summary.served_share is None:
        return None
    return Figures(
        served=summary.served_share,
        reads=_percentiles(summary.with_waiting(summary.counts.reads)),
        writes=_percentiles(summary.with_waiting(summary.counts.writes)),
        stale=summary.stale_share,
        busiest=max(summary.busy.values(), default=None),
        has_backlog=has_backlog,
    )


def _settle_ms(model: Model, setting: Setting) -> float:
    """Return how long a request of this setting can last, with all its retries."""
    if (demand := setting.demand) is None:
        return SETTLE_MS_MIN
    patience_ms = demand.patience or CLIENT_TIMEOUTS * model.config.timeout_ms
    return max(SETTLE_MS_MIN, (1 + demand.retries) * patience_ms)


def _has_backlog(sample: LoadSampled) -> bool:
    return any(server.queued * server.service_ms > BACKLOG_MS for server in sample.servers)


def _percentiles(latencies: Latencies) -> Percentiles | None:
    return (latencies.percentile_ms(0.5), latencies.percentile_ms(0.99)) if latencies.ended else None
