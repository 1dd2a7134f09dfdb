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


class Executor:
    """Runs each part when its result is wanted. `verify` raises PieceError if the piece has cheated."""

    def __init__(self, runner: PartRunner, verify: Callable[[], object]) -> None:
        self.runner, self.verify = runner, verify
        self.results: dict[str, Check] = {}
        """By the name of their part. A part that has one doesn't run again."""
        self.activities: dict[str, Activity] = {}

    def result(self, wanted: Sequence[Part], on_news: Callable[[], object]) -> Check:
        """Return the result of the first of these parts, and run it if needed. Call `on_news` on progress."""
        part = wanted[0]

        def record_activity(activity: Activity) -> None:
            self.activities[part.name] = activity
            on_news()

        if part.name not in self.results:
            self.results[part.name] = self.run(part, record_activity)
        return self.results[part.name]

    def run(self, part: Part, on_activity: Callable[[Activity], object]) -> Check:
        """Run one part, report its progress to `on_activity`, and verify that the file hasn't cheated."""
        began = told_at = time.monotonic()

        def report_if_due() -> None:
            nonlocal told_at
            if time.monotonic() - told_at >= NEWS_S:
                told_at = time.monotonic()
                on_activity(
                    Activity(min(self.runner.random_runs, part.runs), METER.hotspot(), told_at - began)
                )

        with METER.pulsing(report_if_due):
            result = self.runner.run(part)
        self.verify()
        return result

    def explained(self, part: Part) -> Check:
        """Return a part's result with its failure shrunk and traced, and verify as `run` does."""
        result = self.runner.explained(part)
        self.verify()
        return result

    def close(self) -> None:
        """Stop any parts that still run in the background. This class has none."""
