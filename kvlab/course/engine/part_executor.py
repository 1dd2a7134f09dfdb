"""Run the parts of a design's checks in this process, and note how far each one is."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence

import msgspec

from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.engine.step_budget import METER
from kvlab.course.verdict import Check, Hotspot

NEWS_S = 0.2
"""The shortest time between two activities of one part."""


class Activity(msgspec.Struct, frozen=True):
    """How far a running part is."""

    runs: int = 0
    hotspot: Hotspot | None = None
    seconds: float = 0
    runs_away: bool = False
    """The design's data is multiplying, so this part will probably fail."""


class Executor:
    """Runs each part when its result is wanted. `verify` raises PieceError if the piece has cheated."""

    def __init__(self, runner: PartRunner, verify: Callable[[], object]) -> None:
        """Run parts of checks with `runner`. After each, `verify` raises if the design patched kvlab."""
        self.runner, self.verify = runner, verify
        self.results: dict[str, Check] = {}
        """By the name of their part. A part that has one doesn't run again."""
        self.activities: dict[str, Activity] = {}

    def result(self, wanted: Sequence[Part], on_news: Callable[[], object]) -> Check:
        """Return the result of the part `wanted[0]`. Run it first, unless `self.results` has it.

        The rest of `wanted` is needed later, so a pool may start on it. `on_news` is called on progress.
        """
        part = wanted[0]

        def record_activity(activity: Activity) -> None:
            """Store the running part's progress, and notify the caller."""
            self.activities[part.name] = activity
            on_news()

        if part.name not in self.results:
            self.results[part.name] = self.run(part, record_activity)
        return self.results[part.name]

    def run(self, part: Part, on_activity: Callable[[Activity], object]) -> Check:
        """Run a part of a check, and return its result. `on_activity` gets progress. `verify` may raise."""
        began = told_at = time.monotonic()

        def report_if_due() -> None:
            """Report the progress, unless the last report was less than `NEWS_S` seconds ago."""
            nonlocal told_at
            if time.monotonic() - told_at >= NEWS_S:
                told_at = time.monotonic()
                runs, runs_away = min(self.runner.random_runs, part.runs), METER.growth.runaway() is not None
                on_activity(Activity(runs, METER.hotspot(), told_at - began, runs_away))

        with METER.pulsing(report_if_due):
            result = self.runner.run(part)
        self.verify()
        return result

    def explained(self, part: Part) -> Check:
        """Return a part's result, with any failure minimized and traced to its lines. `verify` may raise."""
        result = self.runner.explained(part)
        self.verify()
        return result

    def close(self) -> None:
        """Stop any parts that still run in the background. This class has none."""
