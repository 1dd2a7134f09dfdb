"""What each milestone does: a function with its name, in the file of its chapter."""

from __future__ import annotations

from msgspec.structs import replace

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
from kvlab.course.projects.fuzz_checks import random_runs
from kvlab.course.projects.harness import CheckFailed, Visit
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


def run_milestone(harness: Harness, milestone: Milestone, *, shrinks: bool) -> None:
    """Raises CheckFailed."""
    check = harness.task.check_of(milestone)
    if check.trial is CheckKind.RANDOM:
        _fuzz(harness, check, shrinks)
    elif milestone.name == EARLIER:
        _run_earlier_checks(harness)
    else:
        _function(harness.task.step, milestone.name)(harness)


def _function(step: int, name: str) -> CheckFunction:
    functions: list[CheckFunction] = [getattr(one, name) for one in MODULES[step] if hasattr(one, name)]
    return functions[0]


def _run_earlier_checks(harness: Harness) -> None:
    for chapter, milestone in harness.task.earlier:
        try:
            _function(chapter, milestone.name)(harness)
        except CheckFailed as complaint:
            complaint.earlier_check = chapter, milestone.rule
            raise
        harness.measurement = None  # only one that fails is news


def _fuzz(harness: Harness, check: CheckSpec, shrinks: bool) -> None:
    task = harness.task
    if task.has_siblings:
        clocks.require_contexts(harness)
    promised = replace(task, promises=task.promises or (cap.chosen_promise(harness),))
    random_runs(
        Visit(promised, replace(harness.config, chance="named"), earlier=harness.visit.earlier),
        check,
        shrinks=shrinks,
    )
