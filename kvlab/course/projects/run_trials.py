"""Run the trials that one check of a project or a case names."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from msgspec.structs import replace

from kvlab.course.engine.fuzz_checks import random_runs
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.step_budget import METER
from kvlab.course.projects import budget_checks, hard_workloads, interrupted_writes, scripted_checks
from kvlab.course.projects.attacks.schema import AttackSpec
from kvlab.course.projects.attacks.search_space import run_attack
from kvlab.course.projects.project_file import CheckKind, ProjectCheck
from kvlab.explain.violation import OverBudget

TRIALS: dict[CheckKind, Callable[[CheckRun, ProjectCheck], None]] = {
    CheckKind.ANSWERS: scripted_checks.answers,
    CheckKind.SHARES: scripted_checks.shares,
    CheckKind.PAYS: scripted_checks.pays,
    CheckKind.RESTART: scripted_checks.restart,
    CheckKind.AWAY: scripted_checks.away,
    CheckKind.RETURNS: scripted_checks.returns,
    CheckKind.ALONE: scripted_checks.alone,
    CheckKind.CUT_AND_RESTART: scripted_checks.cut_and_restart,
    CheckKind.CUT_AND_DEATH: scripted_checks.cut_and_death,
    CheckKind.BAD_NETWORK: scripted_checks.bad_network,
    CheckKind.CLOCKS: scripted_checks.clocks,
    CheckKind.SURVIVORS: scripted_checks.survivors,
    CheckKind.LAST_COPY: scripted_checks.last_copy,
    CheckKind.SCENARIO: scripted_checks.scenario,
    CheckKind.HALF_WRITE: interrupted_writes.half_write,
    CheckKind.CUT_OFF: interrupted_writes.cut_off,
    CheckKind.TAKEOVER: interrupted_writes.takeover,
    CheckKind.SECOND_FAULT: interrupted_writes.second_fault,
    CheckKind.LATE_COPY: interrupted_writes.late_copy,
    CheckKind.OLD_VALUE: interrupted_writes.old_value,
    CheckKind.SAME_VALUES: hard_workloads.same_values,
    CheckKind.SAME_PAYMENTS: hard_workloads.same_payments,
    CheckKind.LONG_OUTAGE: hard_workloads.long_outage,
    CheckKind.ONE_RESTART: hard_workloads.one_restart,
    CheckKind.WRITE_IN_REPAIR: hard_workloads.write_in_repair,
    CheckKind.DATA: budget_checks.data,
    CheckKind.FREES: budget_checks.frees,
    CheckKind.IDLE: budget_checks.idle,
    CheckKind.MESSAGES: budget_checks.messages,
    CheckKind.TIME: budget_checks.time,
}
"""What each trial does. Only `RANDOM` is missing: it plays many runs, and not one."""
SAMPLED = (CheckKind.IDLE, CheckKind.MESSAGES, CheckKind.TIME)
"""The trials that compare a small sample with a limit."""


def run_trials(
    check_run: CheckRun, check: ProjectCheck, attacks: Sequence[AttackSpec], starter_text: str
) -> None:
    """Run one check of a project: its scripted tests, the fault searches in `attacks` for it, any fuzzing.

    Raises CheckFailed. The searches prefer message types that the starter's code, `starter_text`, lacks.
    """
    for trial in (check.trial, *check.also):
        if trial is not CheckKind.RANDOM:
            _run_trial(trial, check_run, check)
    for attack in attacks:
        if attack.check == check.name:
            run_attack(check_run, attack, starter_text)
    if check.trial is CheckKind.RANDOM:  # last, because a script's failure is the same with each seed
        random_runs(check_run, check)


def _run_trial(trial: CheckKind, check_run: CheckRun, check: ProjectCheck) -> None:
    """Run a scripted trial. If its sample is over a limit, let that of seed 1 decide. Raises CheckFailed.

    A median of a few requests varies with the seed. A student at home can't see that, so it costs no point.
    """
    try:
        TRIALS[trial](check_run, check)
    except CheckFailed as failure:
        is_sample = trial in SAMPLED and isinstance(failure.violation, OverBudget)
        if not is_sample or check_run.config.seed == 1 or not _passes_at_home(trial, check_run, check):
            raise
    check_run.require_availability()


def _passes_at_home(trial: CheckKind, check_run: CheckRun, check: ProjectCheck) -> bool:
    METER.renew()
    try:
        TRIALS[trial](CheckRun(check_run.requirements, replace(check_run.config, seed=1)), check)
    except CheckFailed:
        return False
    return True
