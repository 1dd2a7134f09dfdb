"""The fuzzer's entry point: search for a failing run, then shrink, explain and confirm it.

    for run in find_counterexample(search(hurried(declared("mine.py")))):
        if run.failed:
            print(run.headline, run.plan.text(), sep="\\n")

Invariant: the plan of a failure has failed again by itself, as a scenario. Otherwise, `repeats` is off.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from contextlib import AbstractContextManager, closing, nullcontext, suppress
from pathlib import Path

from msgspec.structs import replace

from kvlab import stages
from kvlab.explain.analysis.anomalies import loop_over_a_set
from kvlab.explain.analysis.line_ranking import NO_EARLIER_FILE, Earlier
from kvlab.explain.no_steps import NoSteps
from kvlab.explain.pipeline import counterexample_of, replay_of, unexplained
from kvlab.explain.recording.replay import Replay, Reported
from kvlab.fuzz.judge import Judged, Kind, MakeWorld
from kvlab.fuzz.readable_names import with_readable_names
from kvlab.fuzz.shrink import WORK, shrink
from kvlab.world.sim import SimWorld


def find_counterexample(
    runs: Generator[Judged],
    make_world: MakeWorld = SimWorld,
    *,
    work: float = WORK,
    elsewhere: Callable[[Callable[[Path], str]], bool] | None = None,
    apart: Callable[[], AbstractContextManager[object]] = nullcontext,
    earlier: Earlier = NO_EARLIER_FILE,
) -> Iterator[Judged]:
    """Yield the runs, up to the first that fails or meets a bug of ours. A failure is small, with events.

    `work` limits the shrinking. With 0, a failure stays as it is, and gets no explanation.
    Where there are processes, `elsewhere` is `passes_elsewhere`. `apart` is a context for the shrinking.
    `earlier` helps to choose the lines of a design's report.
    """
    with closing(runs):  # so no worker goes on while we shrink
        for run in runs:
            if run.kind not in (Kind.HOLDS, Kind.UNDECIDED):
                break
            yield run
        else:
            return
    if run.failed:
        of_a_design = bool(stages.find(run.plan.config().stage).file)
        with apart():
            run = shrink(run, make_world, work=work)
            if work and of_a_design and run.repeats:
                run = _explained(run, make_world, earlier)
        if elsewhere and of_a_design and run.kind is Kind.VIOLATED and run.repeats:
            with suppress(OSError):  # it needs a file. On a full disk, the run has still failed twice here
                run = replace(run, repeats=not elsewhere(run.plan.text))
        if work and of_a_design and not run.repeats:
            with apart():
                run = replace(run, set_loop_line=_set_loop_line(run))
    yield run


def _set_loop_line(run: Judged) -> int:
    with suppress(Exception):  # the failure counts without this hint
        replay = replay_of(run.plan.scenario(), run.plan.config(), follow=b"")
        if isinstance(replay, Replay) and (loop := loop_over_a_set(replay.record.log)):
            return loop.statement.line
    return 0


def _explained(small: Judged, make_world: MakeWorld, earlier: Earlier) -> Judged:
    """Return a design's failure with plain names, and with its counterexample."""
    try:
        small = small if small.stuck else with_readable_names(small, make_world)
    except Exception as error:  # the failure counts, whatever its keys are called
        found = unexplained(small.violation, stages.find(small.plan.config().stage).file)
        found = replace(found, no_steps=NoSteps.after(error))
    else:
        crashed = small.kind is Kind.BROKEN
        reported = Reported(crashed=True) if crashed else Reported(False, small.history, small.sentence)
        scenario, config = small.plan.scenario(), small.plan.config()
        found = counterexample_of(small.violation, scenario, config, reported=reported, earlier=earlier)
    if found.no_steps:
        found = replace(found, printed=small.printed)
    return replace(small, counterexample=replace(found, scenario=small.plan.text(), is_random=True))
