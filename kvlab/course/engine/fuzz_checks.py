"""The checks that the fuzzer makes: the required promises, under a check's faults."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing
from functools import partial

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.course.engine.harness import CheckFailed, CheckRun, crashed, is_a_flood, is_out_of_memory
from kvlab.course.engine.requirements import CheckSpec
from kvlab.course.engine.step_budget import METER, RanAway
from kvlab.course.verdict import CheckOutcome
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import search
from kvlab.fuzz.shrink import WORK
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.promises import DENIED, Promised

OUTCOMES = {Kind.BROKEN: CheckOutcome.RAISED, Kind.OURS: CheckOutcome.OURS}


def random_runs(check_run: CheckRun, spec: CheckSpec) -> None:
    """Fuzz the design for the required guarantees, under the faults of the check `spec`.

    Raises CheckFailed if a run fails, or if a guarantee was inconclusive in all runs.
    """
    config = with_promises(check_run.config, check_run.requirements.promises, spec)
    if undecided := fuzz(check_run, config, fuzz_seeds(check_run, spec)):
        raise undecided


def with_promises(config: ClusterConfig, names: Sequence[str], spec: CheckSpec) -> ClusterConfig:
    """Return a config that fuzzes only the guarantees `names` and failed-is-failed, under `spec.faults`."""
    promises = tuple(Promised(name, spec.faults) for name in (*names, DENIED))
    return replace(config, stage=replace(stages.find(config.stage), promises=promises))


def fuzz_seeds(check_run: CheckRun, spec: CheckSpec) -> range:
    """Return the seeds that the fuzzer tries in this check. Each check has its own."""
    first = 1000 * check_run.config.seed + 100 * check_run.requirements.checks.index(spec)
    return range(first, first + spec.seeds)


def fuzz(
    check_run: CheckRun, config: ClusterConfig, seeds: Sequence[int], *, assume_seconds: bool = False
) -> CheckFailed | None:
    """Run the fuzzer with these seeds, and raise CheckFailed at the first run that fails.

    If a guarantee was inconclusive in all runs, return a CheckFailed without raising it. Else return None.
    With `assume_seconds`, the fuzzer also tries each number in the design's code as a timer in seconds.
    """
    tally = FuzzStatistics(stages.find(config.stage))
    with closing(search(config, seeds, sizes=(), graded=True, assume_seconds=assume_seconds)) as runs:
        for run in runs:
            if run.failed:
                METER.blame_a_runaway(is_memory_full=is_out_of_memory(run.violation))
            if isinstance(METER.error, RanAway):  # to confirm that would take as long again
                raise _failure_of(run) if run.failed else crashed(METER.error, "a random run", ())
            if run.failed and is_a_flood(run.violation):
                raise _failure_of(run)
            if run.failed or run.kind is Kind.OURS or METER.error:
                failure = _shrunk_failure(check_run, run, work=0)
                if METER.error is None:  # an endless loop's line says it all
                    failure.shrink = partial(_shrunk_failure, check_run, run, work=WORK / 2)
                raise failure
            tally.add(run)
            check_run.random_runs += 1
    return next(map(_failure_of, tally.never_decided.values()), None)


def _shrunk_failure(check_run: CheckRun, failed_run: Judged, work: float) -> CheckFailed:
    """Shrink a failed run for about `work` simulator steps at most (0: don't). Return its CheckFailed."""
    runs = (run for run in [failed_run])
    (small,) = find_counterexample(
        runs, work=work, apart=check_run.while_reporting, earlier=check_run.earlier
    )
    return _failure_of(small)


def _failure_of(run: Judged) -> CheckFailed:
    """Convert a failed or undecided run of the fuzzer to a CheckFailed."""
    faults = dict.fromkeys([*run.plan.faults, *(["loss"] if run.plan.losses else [])])
    story = "a random run with " + (f"these faults: {', '.join(faults)}" if faults else "no fault at all")
    lines = run.plan.commands()[1:]
    if run.fault is not None:
        failure = crashed(run.fault, story, lines)
    else:
        failure = CheckFailed(run.violation, story, lines)
        failure.outcome = OUTCOMES.get(run.kind, CheckOutcome.FAILED)
    failure.config, failure.counterexample = run.plan.config(), run.counterexample
    failure.is_random, failure.replays = True, False
    if not run.repeats:
        failure.story += f". {run.unrepeatable}"
    if run.counterexample is None:
        failure.printed = run.printed
    return failure
