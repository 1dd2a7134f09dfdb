"""What each check does: a function with the check's name, in the file of its chapter."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.course.mydb.checks import (
    cap,
    clocks,
    gossip,
    hashmap,
    lifecycle,
    merkle,
    quorum,
    replication,
    ring,
    sloppy,
)
from kvlab.course.mydb.harness import Harness
from kvlab.course.mydb.task import EARLIER
from kvlab.course.projects.fuzz_checks import random_runs
from kvlab.course.projects.harness import CheckFailed, Visit
from kvlab.course.projects.project import CheckKind, CheckSpec

_IN_ORDER = (hashmap, cap, ring, replication, quorum, clocks, gossip, sloppy, merkle, lifecycle)
STEPS = dict(enumerate(_IN_ORDER, start=1))


def run_check(harness: Harness, check: CheckSpec, *, shrinks: bool) -> None:
    """Raises CheckFailed."""
    if check.trial is CheckKind.RANDOM:
        _fuzz(harness, check, shrinks)
    elif check.name == EARLIER:
        _run_earlier_checks(harness)
    else:
        getattr(STEPS[harness.task.step], check.name)(harness)


def _run_earlier_checks(harness: Harness) -> None:
    for chapter, check in harness.task.earlier:
        try:
            getattr(STEPS[chapter], check.name)(harness)
        except CheckFailed as complaint:
            complaint.earlier_check = chapter, check.rule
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
