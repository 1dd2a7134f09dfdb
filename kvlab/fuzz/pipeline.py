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
from kvlab.explain.explanation import ENDLESS, NoSteps
from kvlab.explain.pipeline import explain
from kvlab.explain.recording.replay import Reported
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
    starter: str = "",
) -> Iterator[Judged]:
    """Yield the runs, up to the first that fails or meets a bug of ours. A failure is small, with events.

    `work` limits the shrinking. With 0, a failure stays as it is, and gets no explanation.
    Where there are processes, `elsewhere` is `passes_elsewhere`. `apart` is a context for the shrinking.
    `starter` is the text that a repair has begun as.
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
                run = _explained(run, make_world, starter)
        if elsewhere and of_a_design and run.kind is Kind.VIOLATED and run.repeats:
            with suppress(OSError):  # it needs a file. On a full disk, the run has still failed twice here
                run = replace(run, repeats=not elsewhere(run.plan.text))
    yield run


def _explained(small: Judged, make_world: MakeWorld, starter: str) -> Judged:
    """Return a design's failure with plain names, and with its steps or the reason why it has none."""
    if small.stuck:
        return replace(small, no_steps=ENDLESS)
    try:
        small = with_readable_names(small, make_world)
    except Exception as error:  # the failure counts, whatever its keys are called
        return replace(small, no_steps=NoSteps.after(error))
    if small.kind is Kind.BROKEN:
        reported = Reported(crashed=True)
    else:
        reported = Reported(False, small.history, small.sentence)
    why = explain(small.plan.scenario(), small.plan.config(), reported=reported, starter=starter)
    return replace(small, no_steps=why) if isinstance(why, NoSteps) else replace(small, why=why)
