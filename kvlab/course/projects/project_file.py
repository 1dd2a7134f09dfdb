"""The schema of a project's file, and the rules that its settings must follow. See docs/own-project.md."""

from __future__ import annotations

import re
from enum import StrEnum
from typing import Annotated

from msgspec import Meta

from kvlab.course.engine.requirements import CheckSpec, Requirements
from kvlab.course.exercise_interface import ExerciseHint
from kvlab.course.projects.attacks.schema import AttackSpec
from kvlab.course.projects.toml_errors import Mistake, Text
from kvlab.errors import listed
from kvlab.promises import BACK, LINEAR, SAME, SIBLINGS, Fault

FORMAT = 3
"""A file may name it: `format = 3`. 2 adds casts, siblings and two trials, and 3 a cast's `seed`."""


class CheckKind(StrEnum):
    """What a check does."""

    ANSWERS = "answers"
    SHARES = "shares"
    PAYS = "pays"
    RESTART = "restart"
    AWAY = "away"
    RETURNS = "returns"
    ALONE = "alone"
    CUT_AND_RESTART = "cut-and-restart"
    CUT_AND_DEATH = "cut-and-death"
    BAD_NETWORK = "bad-network"
    CLOCKS = "clocks"
    SURVIVORS = "survivors"
    LAST_COPY = "last-copy"
    HALF_WRITE = "half-write"
    CUT_OFF = "cut-off"
    TAKEOVER = "takeover"
    SECOND_FAULT = "second-fault"
    LATE_COPY = "late-copy"
    OLD_VALUE = "old-value"
    SAME_VALUES = "same-values"
    SAME_PAYMENTS = "same-payments"
    LONG_OUTAGE = "long-outage"
    ONE_RESTART = "one-restart"
    WRITE_IN_REPAIR = "write-in-repair"
    SCENARIO = "scenario"
    RANDOM = "random"
    DATA = "data"
    FREES = "frees"
    IDLE = "idle"
    MESSAGES = "messages"
    TIME = "time"


FAULTS = {
    CheckKind.AWAY: (Fault.DEATH, Fault.PARTITION, Fault.PAUSE),
    CheckKind.RETURNS: (Fault.RESTART, Fault.PARTITION, Fault.PAUSE),
    CheckKind.RANDOM: tuple(fault for fault in Fault if fault is not Fault.CHANGE),
}
"""The trials that take `faults`, and which."""

NUMBERS = {
    CheckKind.DATA: ("data_percent",),
    CheckKind.IDLE: ("idle_messages",),
    CheckKind.MESSAGES: ("messages",),
    CheckKind.TIME: ("best_ms", "worst_ms"),
}
"""The budgets that a trial needs. They have no default."""

OPEN_ONLY = (CheckKind.ALONE, CheckKind.BAD_NETWORK, CheckKind.SURVIVORS, CheckKind.WRITE_IN_REPAIR)
"""No store with a majority can pass them."""
SWITCHES = {CheckKind.PAYS: "cas", CheckKind.SAME_PAYMENTS: "cas"} | dict.fromkeys(OPEN_ONLY, "always_open")
TAKE_AWAY = (CheckKind.AWAY, CheckKind.RETURNS, CheckKind.LAST_COPY)
LINEAR_ONLY = (
    CheckKind.HALF_WRITE, CheckKind.CUT_OFF, CheckKind.TAKEOVER, CheckKind.SECOND_FAULT,
    CheckKind.LATE_COPY, CheckKind.OLD_VALUE,
)  # fmt: skip

MOVES = (Fault.DELAY, Fault.LOSS, Fault.DUPLICATION, Fault.RESTART)
"""The faults that the opponent can add to a cast."""


class ProjectCheck(CheckSpec, frozen=True, kw_only=True):
    """One check of a project, and the trials that it runs."""

    trial: CheckKind
    away: Annotated[int, Meta(ge=1)] = 1
    """How many servers a fault takes away at once."""
    also: tuple[CheckKind, ...] = ()
    """More trials that the check must pass. They take no settings of their own."""
    scenario: str = ""
    vary: bool | None = None
    """The scenario also runs with other keys and values. None: it does if the project has a starter."""


class ProjectFile(Requirements, frozen=True, kw_only=True):
    """All that a project's file can say."""

    title: Text
    piece: str
    letter: Text
    checks: Annotated[tuple[ProjectCheck, ...], Meta(min_length=1, max_length=100)]
    casts: Annotated[tuple[AttackSpec, ...], Meta(max_length=100)] = ()
    needs_line: str = ""
    chapters: tuple[int, ...] = ()
    hints: tuple[ExerciseHint, ...] = ()
    starter: str = ""
    """The file of a design to begin with."""
    level: str = ""
    """The file of a level, in which the player breaks the starter."""
    after: str = ""

    @property
    def deletes(self) -> bool:
        """Return whether the node must have `delete`."""
        deleting = re.compile(r"^[ \t]*(at +\S+ +|then +|begin +)?del\s", re.MULTILINE)
        texts = [check.scenario for check in self.checks]
        texts += [text for attack in self.casts for text in (attack.setup, attack.scenario, attack.ending)]
        frees = any(CheckKind.FREES in (check.trial, *check.also) for check in self.checks)
        return BACK in self.promises or frees or any(map(deleting.search, texts))

    @property
    def features(self) -> tuple[str, ...]:
        """Return the required features: "conditions" for compare-and-set, "contexts" for causal contexts."""
        asked = {"conditions": self.cas, "contexts": self.has_siblings}
        return tuple(feature for feature, is_asked in asked.items() if is_asked)

    def varies(self, check: ProjectCheck) -> bool:
        """Return whether the check has a scenario that must also run with other keys and values."""
        is_wanted = bool(self.starter) if check.vary is None else check.vary
        return is_wanted and bool(check.scenario)


def validate(settings: ProjectFile, *, parses_scenarios: bool) -> None:
    """Raise Mistake if the settings of a project's file are wrong, or contradict each other.

    With `parses_scenarios`, also validate its scenarios. That is slower, because it imports the simulator.
    """
    _validate_top_level(settings)
    for index, check in enumerate(settings.checks):
        _validate_check(settings, index)
        if check.scenario and parses_scenarios:
            _validate_scenario(settings, index)
    for index in range(len(settings.casts)):
        _validate_attack(settings, index)
        if parses_scenarios:
            _validate_attack_scenario(settings, index)


def _validate_top_level(settings: ProjectFile) -> None:
    """Raise Mistake if the settings at the top of the file are wrong, or contradict each other."""
    if not re.fullmatch(r"[A-Za-z]\w*\.py", settings.piece, re.ASCII):
        raise Mistake(("piece",), "expected a file's name without a folder, such as gift_card.py")
    if settings.level and not settings.starter:
        raise Mistake(("level",), 'a level needs a design to break. Name one: starter = "starter.py"')
    if not settings.promises:
        raise Mistake(("promises",), f"expected at least one, such as {LINEAR}, or any read would be right")
    if LINEAR not in settings.promises and SAME not in settings.promises and not settings.starter:
        raise Mistake(("promises",), f"expected {LINEAR} or {SAME} among them, or any read would be right")
    if settings.always_open and LINEAR in settings.promises:
        raise Mistake(("always_open",), f"no store is {LINEAR} and also answers on both sides of a cut")
    if settings.has_siblings and LINEAR in settings.promises:
        raise Mistake(("promises",), f"with {SIBLINGS}, a key has several values. That isn't {LINEAR}")
    if settings.has_siblings and not any(map(_judges_siblings, settings.checks)):
        how = f"Add one with the trial {CheckKind.RANDOM}, or a scenario with `check {SIBLINGS}`"
        raise Mistake(("promises",), f"no check would notice a lost sibling. {how}")
    if settings.replicas_min > settings.nodes:
        raise Mistake(("replicas",), f"expected at most {settings.nodes}, because there are no more servers")
    if settings.cas and LINEAR not in settings.promises:
        raise Mistake(("cas",), f"`cas` needs {LINEAR} among the promises")


def _judges_siblings(check: ProjectCheck) -> bool:
    """Return whether this check would notice that a design loses one of several concurrent writes."""
    return check.trial is CheckKind.RANDOM or bool(re.search(rf"check\s+{SIBLINGS}", check.scenario))


def _validate_check(settings: ProjectFile, index: int) -> None:
    """Raise Mistake if `settings.checks[index]` has a bad name, or settings that don't fit what it tests."""
    check = settings.checks[index]
    allowed = FAULTS.get(check.trial, ())
    most_away = settings.nodes - 1 if settings.always_open else (settings.nodes - 1) // 2

    def mistake(field: str, what: str) -> Mistake:
        """Return the error with the message `what` for this field of the check."""
        return Mistake(("checks", index, field), what)

    if not re.fullmatch(r"[a-z][a-z0-9_]*", check.name):
        raise mistake("name", "expected small letters, digits and _, such as survives_a_cut")
    if check.name in [earlier.name for earlier in settings.checks[:index]]:
        raise mistake("name", f"an earlier check is called {check.name} too")
    if set(check.faults) - set(allowed) or (
        check.trial in (CheckKind.AWAY, CheckKind.RETURNS) and not check.faults
    ):
        takes = f"some of these faults: {', '.join(allowed)}" if allowed else "no faults"
        raise mistake("faults", f"the trial {check.trial} takes {takes}")
    if check.away != 1 and check.trial not in TAKE_AWAY:
        raise mistake("away", f"only the trials {listed(TAKE_AWAY)} take this")
    if check.away > most_away:
        raise mistake("away", f"at most {most_away} of the {settings.nodes} servers can be away")
    if check.vary is not None and check.trial is not CheckKind.SCENARIO:
        raise mistake("vary", f"only the trial {CheckKind.SCENARIO} takes this")
    if check.seeds != 1 and check.trial is not CheckKind.RANDOM and not settings.varies(check):
        raise mistake("seeds", f"only the trial {CheckKind.RANDOM} takes this, and a scenario with `vary`")
    if bool(check.scenario) != (check.trial is CheckKind.SCENARIO):
        raise mistake("scenario", f"the trial {CheckKind.SCENARIO} needs this, and no other takes it")
    for field, trial in [("trial", check.trial), *(("also", trial) for trial in check.also)]:
        if field == "also" and trial in (*FAULTS, CheckKind.SCENARIO):
            raise mistake(field, f"{trial} has settings of its own, so it needs a check of its own")
        if trial in SWITCHES and not getattr(settings, SWITCHES[trial]):
            raise mistake(field, f"{trial} needs `{SWITCHES[trial]} = true` at the top of the file")
        if trial in LINEAR_ONLY and LINEAR not in settings.promises:
            raise mistake(field, f"{trial} needs {LINEAR} among the promises")
        for number in NUMBERS.get(trial, ()):
            if getattr(settings, number) is None:
                raise mistake(field, f"{trial} needs a number for `{number}` at the top of the file")


def _validate_scenario(settings: ProjectFile, index: int) -> None:
    """Raise Mistake if the scenario of the check with this index can't run on every design."""
    from kvlab.course.projects.teacher_scenario import problem_in  # a list of projects needs no simulator

    check = settings.checks[index]
    problem = problem_in(check.scenario, settings.nodes, settings.features, varies=settings.varies(check))
    if problem:
        raise Mistake(("checks", index, "scenario"), problem[1], inner_line=problem[0])


def _validate_attack(settings: ProjectFile, index: int) -> None:
    """Raise Mistake if the fault search `settings.casts[index]` has an invalid check, fault or server."""
    attack = settings.casts[index]
    names = [check.name for check in settings.checks]
    nodes = [f"n{number}" for number in range(1, settings.nodes + 1)]
    if attack.check not in names:
        raise Mistake(("casts", index, "check"), f"expected the name of a check: {', '.join(names)}")
    if set(attack.faults) - set(MOVES):
        what = f"the opponent takes some of these faults: {', '.join(MOVES)}. Write others as lines"
        raise Mistake(("casts", index, "faults"), what)
    if set(attack.turns) - set(nodes) or len(set(attack.turns)) < len(attack.turns):
        raise Mistake(("casts", index, "turns"), f"expected some of {', '.join(nodes)}, each at most once")


def _validate_attack_scenario(settings: ProjectFile, index: int) -> None:
    """Raise Mistake if the scenario in `settings.casts[index]` can't run on every design."""
    from kvlab.course.projects.attacks.scenario import problem_in  # a list of projects needs no simulator

    if problem := problem_in(settings.casts[index], settings.nodes, settings.features):
        part, line, what = problem
        raise Mistake(("casts", index, part), what, inner_line=line)
