"""The checks that the fuzzer makes: the project's promises, under a check's faults."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from functools import partial

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.course.engine.harness import CheckFailed, Visit, crashed
from kvlab.course.engine.step_budget import METER
from kvlab.course.projects.project import CheckSpec
from kvlab.course.verdict import CheckOutcome
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import search
from kvlab.fuzz.shrink import WORK
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.promises import DENIED, Promised

OUTCOMES = {Kind.BROKEN: CheckOutcome.RAISED, Kind.OURS: CheckOutcome.OURS}


def random_runs(visit: Visit, spec: CheckSpec) -> None:
    config = with_promises(visit.config, visit.project.promises, spec)
    if undecided := fuzz(visit, config, seeds_of(visit, spec)):
        raise undecided


def with_promises(config: ClusterConfig, names: Sequence[str], spec: CheckSpec) -> ClusterConfig:
    promises = tuple(Promised(name, spec.faults) for name in (*names, DENIED))
    return replace(config, stage=replace(stages.find(config.stage), promises=promises))


def seeds_of(visit: Visit, spec: CheckSpec) -> range:
    first = 1000 * visit.config.seed + 100 * visit.project.checks.index(spec)
    return range(first, first + spec.seeds)


def fuzz(
    visit: Visit, config: ClusterConfig, seeds: Sequence[int], *, assume_seconds: bool = False
) -> CheckFailed | None:
    """Raise CheckFailed at the first run that fails. Return a complaint if no run could decide a promise."""
    tally = FuzzStatistics(stages.find(config.stage))
    with closing(search(config, seeds, sizes=(), graded=True, assume_seconds=assume_seconds)) as runs:
        for run in runs:
            if run.failed or run.kind is Kind.OURS or METER.error:
                complaint = _shrunk(visit, run, work=0)
                if METER.error is None:  # an endless loop's line says it all
                    complaint.shrink = partial(_shrunk, visit, run, work=WORK / 2)
                raise complaint
            tally.add(run)
            visit.random_runs += 1
    return next(map(_complaint, tally.never_decided.values()), None)


def _shrunk(visit: Visit, bad: Judged, work: float) -> CheckFailed:
    runs = (run for run in [bad])
    (small,) = find_counterexample(runs, work=work, apart=visit.afterwards, earlier=visit.earlier)
    return _complaint(small)


def _complaint(run: Judged) -> CheckFailed:
    faults = dict.fromkeys([*run.plan.faults, *(["loss"] if run.plan.losses else [])])
    story = "a random run with " + (f"these faults: {', '.join(faults)}" if faults else "no fault at all")
    lines = run.plan.commands()[1:]
    if run.fault is not None:
        complaint = crashed(run.fault, story, lines)
    else:
        complaint = CheckFailed(run.violation, story, lines)
        complaint.outcome = OUTCOMES.get(run.kind, CheckOutcome.FAILED)
    complaint.config, complaint.counterexample = run.plan.config(), run.counterexample
    complaint.is_random, complaint.replays = True, False
    if not run.repeats:
        complaint.story += f". {run.unrepeatable}"
    if run.counterexample is None:
        complaint.printed = run.printed
    return complaint
