"""Run a check's scenario again on the reader's code, and keep the samples of its load."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from kvlab.course.digests import digest
from kvlab.course.verdict import Check
from kvlab.debugger.source_file import saved_as
from kvlab.errors import UserError
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.load_profile import LoadProfile, profile_of
from kvlab.lab.experiment.facts import Mark
from kvlab.script.commands import At, Load, Say, StartCluster
from kvlab.script.load_meter import collecting_samples
from kvlab.script.parse import Scenario, parse
from kvlab.script.run import run_scenario
from kvlab.script.step_result import Step
from kvlab.trace.events import LoadSampled
from kvlab.world.sim import SimWorld

ANOTHER_WAY = (
    "This run went another way than in the check. Does your code use a clock or random numbers that "
    "don't come from kvlab?"
)


class LoadRecording(NamedTuple):
    """The samples from the first request to the end of the judged time, or else of the last load."""

    piece: str
    story: str
    rule: str
    samples: Sequence[LoadSampled]
    marks: Sequence[Mark]
    """Their age counts samples."""
    found: Counterexample | None
    """None if the check has passed."""

    @property
    def profile(self) -> LoadProfile | None:
        return self.found.load if self.found else None

    @property
    def result(self) -> str:
        return self.found.headline if self.found else f"This check passes. {self.rule}"

    def seconds(self, index: int) -> tuple[float, float]:
        """Return when a sample begins and ends, counted from the start of the load."""
        sample, start_ms = self.samples[index], self.samples[0].since_ms
        return (sample.since_ms - start_ms) / 1000, (sample.at_ms - start_ms) / 1000


def is_under_load(check: Check) -> bool:
    """Return whether the check's run has a load on servers with queues. A crash there has its lines."""
    if check.failure is not None:
        return check.failure.counterexample is not None and check.failure.counterexample.load is not None
    return bool(check.scenario and parse(check.scenario).timed_loads)


def traceable(check: Check) -> Check:
    """Return the check for an open debugger. Raises UserError if its run has far too many lines for that."""
    if is_under_load(check):
        raise UserError("Its run is a load. To watch that, leave the debugger")
    return check


def record_load(check: Check, piece: str, text: str) -> LoadRecording:
    """Repeat the run of a check that `is_under_load` on this source code. Raises KvlabError."""
    if check.digest and check.digest != digest(text):
        raise UserError(f"You have changed {piece} since this check. Check it again")
    found = check.failure.counterexample if check.failure else None
    # Later lines may wait for repairs, which the charts don't show.
    scenario = parse(found.scenario if found else check.scenario, "the check").up_to_last_timeline()
    with saved_as(piece, text) as file:
        samples, steps = _simulate(scenario, file)
    timed = {line.number for line in scenario.lines if isinstance(line.command, At)}
    timeline = [step for step in steps if step.line in timed]
    end_ms = max((step.at_ms + step.load.duration_ms for step in timeline if step.load), default=0.0)
    samples = [sample for sample in samples if sample.middle_ms <= end_ms]
    judged_ms = None
    if found is not None and found.load is not None:
        samples = samples[: len(found.load.intervals)]
        judged_ms = _start_of_judged_time(samples, found.load)
    story = next((one.text for one in reversed(scenario.commands) if isinstance(one, Say)), "")
    return LoadRecording(piece, story, check.rule, samples, _marks(samples, timeline, judged_ms), found)


def _simulate(scenario: Scenario, file: Path) -> tuple[list[LoadSampled], Sequence[Step]]:
    world = SimWorld(StartCluster(str(file), scenario.cluster.given).config())
    world.tell_prints()  # or they would land on the screen
    try:
        world.run(world.start())
        with collecting_samples(world) as samples:
            report = world.run(run_scenario(scenario, world))
    finally:
        world.run(world.close())
    if not samples:
        raise UserError(ANOTHER_WAY)
    return samples, report.steps


def _start_of_judged_time(samples: Sequence[LoadSampled], reported: LoadProfile) -> float:
    """Return when the time begins that the report is about. Raises UserError unless the samples fit it."""
    judged = [one for one, interval in zip(samples, reported.intervals, strict=False) if interval.is_judged]
    if not judged or profile_of(samples, judged[0].since_ms, judged[-1].at_ms) != reported:
        raise UserError(ANOTHER_WAY)
    return judged[0].since_ms


def _marks(samples: Sequence[LoadSampled], timeline: Sequence[Step], judged_ms: float | None) -> list[Mark]:
    """Mark each new rate of all loads together, each fault, and the start of the judged time."""
    commands = [(step.at_ms, step.command) for step in timeline]
    loads = [(at_ms, one) for at_ms, one in commands if isinstance(one, Load)]
    marks, rate_before = [], 0
    for index, sample in enumerate(samples):
        rate = sum(load.rate for at_ms, load in loads if at_ms <= sample.middle_ms < at_ms + load.ms)
        faults = [
            str(one)
            for at_ms, one in commands
            if not isinstance(one, Load) and sample.since_ms <= at_ms < sample.at_ms
        ]
        labels = [f"{rate:,}/s"] if rate != rate_before else []
        labels += ["judged"] if sample.since_ms == judged_ms else []
        if labels or faults:
            marks.append(Mark(len(samples) - 1 - index, ", ".join([*labels, *faults]), bool(faults)))
        rate_before = rate
    return marks
