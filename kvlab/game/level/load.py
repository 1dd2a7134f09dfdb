"""Load the level of a chapter or a case, without running any of its code."""

from __future__ import annotations

from functools import partial
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from kvlab.course.exercise_interface import Break, Exercise
from kvlab.course.projects.project import Case
from kvlab.course.projects.toml_errors import Mistake, read_file
from kvlab.errors import UserError
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.level.schema import (
    Cure,
    Level,
)
from kvlab.game.level.validate import check_messages, check_servers, checked, command_in
from kvlab.promises import GUARANTEES
from kvlab.script.commands import StartCluster
from kvlab.text.script_words import quoted

FORMAT = 4
"""A file may name it: `format = 4`. One that doesn't has the first, which only lacks some settings."""


def level_of(of: Exercise, *, second: bool = False) -> Level:
    """Return the first or second level of a chapter, or that of a case. Raises UserError."""
    if second and not of.has_second_level:
        raise UserError(f"{of.label} has no second level")
    if of.breaks and not of.has_level:
        raise UserError(f"{of.label} has no game. Break it with a scenario: `kvlab break {of.key} FILE`")
    if of.breaks:
        return read_level(of.level_files[1 if second else 0], of.breaks)
    if not (isinstance(of, Case) and of.has_level):
        raise UserError(f"{of.label} has no level")
    return read_file(of.level_files[0], Level, partial(_on_the_starter, of), newest=FORMAT)


def levels_of(of: Exercise) -> list[Level]:
    """Return all its levels. Raises UserError."""
    levels = [level_of(of)] if of.has_level else []
    if of.has_second_level:
        levels.append(level_of(of, second=True))
    return levels


def read_level(path: Path, breaks: Break | None = None) -> Level:
    """Read a level's file. That runs no code. Raises UserError."""
    usual = {} if breaks is None else {"breaks": msgspec.to_builtins(breaks)}
    return read_file(path, Level, checked, newest=FORMAT, given={"folder": str(path.parent)}, usual=usual)


def _on_the_starter(project: Case, level: Level) -> Level:
    """Return a case's level with its whole cluster. Raises Mistake."""
    if level.breaks.guarantee not in GUARANTEES:
        raise Mistake(("breaks", "guarantee"), f"expected one of {', '.join(GUARANTEES)}")
    if "stage=" in level.cluster:
        raise Mistake(("cluster",), "leave out `stage=`. The servers run the starter")
    for move, declared in KINDS.items():
        if declared.only_in_stages and level.may.times(move):
            raise Mistake(
                ("may", move), "only a chapter's level can have this move, not a design. Leave it out"
            )
    for setting, is_there in (("picture", level.picture), ("look", level.may.look), ("wins", level.wins)):
        if is_there:
            place = ("may", setting) if setting == "look" else (setting,)
            raise Mistake(place, "only a chapter's level can have this, not a design. Leave it out")
    starter, folder = project.starter_file.name, project.starter_file.parent
    given = {"nodes": project.nodes, "timeout_ms": project.timeout_ms, **_settings(level.cluster)}
    check_servers(level, [f"n{number}" for number in range(1, given["nodes"] + 1)])
    check_messages(level, project.starter_text)
    cure = _on_the_same_servers(level.cure, starter, given)
    cluster = _written(starter, given)
    level = replace(level, starter=project.starter_text)
    return checked(replace(level, cluster=cluster, cure=cure, folder=str(folder), piece=project.piece))


def _on_the_same_servers(cure: Cure, starter: str, given: dict[str, Any]) -> Cure:
    """Give a case's cure the level's design and settings, unless it has others. A stage has its own."""
    if not cure.cluster:
        return cure
    stage = "" if "stage=" in cure.cluster else f"stage={quoted(starter)} "
    match command_in(f"cluster {stage}{cure.cluster}", "cure"):
        case StartCluster(stage=str(design), given=own):
            return replace(cure, cluster=_written(design, given | own))
    return cure


def _settings(cluster: str) -> dict[str, Any]:
    asked = command_in(f"cluster stage=1 {cluster}", "cluster")  # any stage will do for reading them
    assert isinstance(asked, StartCluster)
    return asked.given


def _written(stage: str, given: dict[str, Any]) -> str:
    return str(StartCluster(stage, given)).removeprefix("cluster ")
