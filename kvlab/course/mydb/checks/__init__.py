"""What each milestone does: a function with its name, in the file of its chapter."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from kvlab.course.engine.fuzz_checks import fuzz, seeds_of, with_promises
from kvlab.course.engine.harness import CheckFailed
from kvlab.course.engine.step_budget import METER
from kvlab.course.mydb.checks import (
    cap,
    clocks,
    dots,
    gossip,
    handoff,
    hashmap,
    merkle,
    quorum,
    repair_traffic,
    replication,
    ring,
    sloppy,
    tree_search,
)
from kvlab.course.mydb.checks.lifecycle import deletes, disk_replacement, membership
from kvlab.course.mydb.harness import CheckFunction, Harness
from kvlab.course.mydb.task import EARLIER, Milestone
from kvlab.course.projects.project import CheckKind, CheckSpec

MODULES = {
    1: [hashmap],
    2: [cap],
    3: [ring],
    4: [replication],
    5: [quorum],
    6: [clocks, dots],
    7: [gossip],
    8: [sloppy, handoff],
    9: [merkle, repair_traffic, tree_search],
    10: [disk_replacement, membership, deletes],
}
"""Where the functions of each step are."""


def run_milestone(harness: Harness, milestone: Milestone, index: int) -> None:
    """Run the milestone's part with this index. Raises CheckFailed."""
    check = harness.task.check_of(milestone)
    if check.trial is CheckKind.RANDOM:
        _fuzz(harness, check, index)
    elif milestone.name == EARLIER:
        _run_earlier(harness, *harness.task.earlier[index])
    else:
        _function(harness.task.step, milestone.name)(harness)


def _function(step: int, name: str) -> CheckFunction:
    functions: list[CheckFunction] = [getattr(one, name) for one in MODULES[step] if hasattr(one, name)]
    if not functions:
        files = " or ".join(f"{one.__name__.replace('.', '/')}.py" for one in MODULES[step])
        raise LookupError(f"the milestone {name} has no function. Write one with that name in {files}")
    return functions[0]


def _run_earlier(harness: Harness, chapter: int, milestone: Milestone) -> None:
    try:
        _function(chapter, milestone.name)(harness)
    except CheckFailed as failure:
        failure.earlier_check = chapter, milestone.rule
        raise
    harness.measurement = None  # only one that fails is news


def _fuzz(harness: Harness, check: CheckSpec, index: int) -> None:
    task = harness.task
    if task.has_siblings:
        clocks.require_contexts(harness)
    promises = task.promises or (cap.chosen_promise(harness),)
    config = with_promises(replace(harness.config, chance="named"), promises, check)
    seeds = seeds_of(harness.check_run, check)
    # A released task keeps its runs, and up to 0.10.0 each file with the starter's docstring got these.
    run_seeds = partial(fuzz, harness.check_run, config, assume_seconds=True)
    if run_seeds([seeds[index]]) is not None:
        METER.renew()  # it's enough if a run of another seed decides that promise
        if undecided := run_seeds(seeds):
            raise undecided
