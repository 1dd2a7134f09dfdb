"""The schema of chapters/mydb/NAME.toml: what one step adds to the reader's database."""

from __future__ import annotations

import tomllib
from pathlib import Path
from string import Template
from typing import Literal

import msgspec

from kvlab.course.engine.requirements import CheckSpec, Promise
from kvlab.course.exercise_interface import Milestone
from kvlab.course.mydb import check_thresholds
from kvlab.errors import KvlabError
from kvlab.promises import Fault

EARLIER = "keeps_earlier_promises"
"""The name of the check that runs those of the steps before."""

TIMEOUT_MS = 200


class StepCheck(CheckSpec, frozen=True):
    """One check of a step. It passes if all of its milestones do."""

    trial: Literal["scenario", "random"] = "scenario"
    """`random`: the fuzzer runs it. Otherwise, each milestone has a function."""
    until: float = 0
    """The number of the last step that checks it again. 0: none does. `inf`: all later ones do."""
    group: str = ""
    """The card has a badge with this name, for a file that passes all checks of the group."""


class TaskFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """All that the file of a step can say. docs/writing-checks.md explains it."""

    title: str
    needs_line: str
    letter: str
    after: str
    bad_day: str
    checks: tuple[StepCheck, ...]
    milestones: tuple[Milestone, ...]
    promises: tuple[Promise, ...] = ()
    deletes: bool = False
    extra_faults: tuple[Fault, ...] = ()
    limits: str = ""
    """How far the checks go, where the letter doesn't say it."""

    def __post_init__(self) -> None:
        """Raise ValueError for an unknown check in `bad_day` or a milestone, or a check with no milestone."""
        checks = [check.name for check in self.checks]
        used = [milestone.check for milestone in self.milestones if milestone.check]
        if unknown := [name for name in (self.bad_day, *used) if name not in checks]:
            raise ValueError(f"there is no check {unknown[0]}. The checks are {', '.join(checks)}")
        if empty := [name for name in checks if name not in used]:
            raise ValueError(f'the check {empty[0]} has no milestone. Add one with `check = "{empty[0]}"`')


def read_task_file(path: Path) -> TaskFile:
    """Parse a step's TOML file, replacing each $NAME by its check_thresholds.py value. Raises KvlabError."""
    try:
        text = Template(path.read_text(encoding="utf-8")).substitute(vars(check_thresholds))
        return msgspec.convert(tomllib.loads(text), TaskFile)
    except KeyError as error:
        raise KvlabError(f"{path} has a mistake: check_thresholds.py has no {error}") from error
    except (ValueError, msgspec.ValidationError) as error:
        raise KvlabError(f"{path} has a mistake: {error}") from error
