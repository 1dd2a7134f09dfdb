"""Hunt: search until a run fails, make it small, explain and confirm it. Every user of the fuzzer comes here.

    for run in hunt(search(hurried(declared("mine.py")))):
        if run.failed:
            print(run.headline, run.plan.text(), sep="\\n")

Invariant: the plan of a failure has failed again by itself, as a scenario. Otherwise, `repeats` is off.
"""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from contextlib import AbstractContextManager, closing, nullcontext
from pathlib import Path

from msgspec.structs import replace

from kvlab import stages
from kvlab.fuzz.groceries import with_groceries
from kvlab.fuzz.judge import Judged, Kind, MakeWorld
from kvlab.fuzz.shrink import shrink
from kvlab.why.explaining import explain
from kvlab.world.sim import SimWorld

SHRINK_S = 6
"""How long to make a failing run smaller, if a person waits. No verdict depends on it."""


def hunt(
    runs: Generator[Judged],
    make_world: MakeWorld = SimWorld,
    *,
    shrink_s: float = SHRINK_S,
    elsewhere: Callable[[Callable[[Path], str]], bool] | None = None,
    apart: Callable[[], AbstractContextManager[object]] = nullcontext,
) -> Iterator[Judged]:
    """Yield the runs, up to the first that fails or meets a bug of ours. A failure is small, with events.

    Where there are processes, `elsewhere` is `passes_elsewhere`. `apart` is a context for the shrinking.
    """
    with closing(runs):  # so no worker goes on while we shrink
        for run in runs:
            if run.kind not in (Kind.HOLDS, Kind.UNDECIDED):
                break
            yield run
        else:
            return
    if run.failed:
        with apart():
            run = shrink(run, make_world, within_s=shrink_s)
            if shrink_s and run.repeats and not run.stuck and stages.find(run.plan.config().stage).file:
                run = with_groceries(run, make_world)
                run = replace(run, why=explain(run.plan.scenario(), run.plan.config()))
        of_a_design = run.kind is Kind.VIOLATED and stages.find(run.plan.config().stage).file
        if elsewhere and of_a_design and run.repeats and elsewhere(run.plan.text):
            run = replace(run, repeats=False)
    yield run
