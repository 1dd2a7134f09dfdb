"""Verify that a saved game is a win.

A chapter has rules for arbitrary scenarios (course/breaking). A case has only its level, so each line must be
a legal move there. Otherwise, wiping all disks would win every case. The same applies to a chapter's level
with its own win condition.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing, suppress
from pathlib import Path

from msgspec.structs import replace

from kvlab.course.breaking import Became, Broken, objections, try_to_break
from kvlab.course.catalog import exercises, find_exercise
from kvlab.course.chapters import Chapter
from kvlab.course.exercise_interface import Exercise
from kvlab.course.projects import workspace_files
from kvlab.errors import UserError
from kvlab.game import goals
from kvlab.game.level import Level, levels_of
from kvlab.game.move_history import Game
from kvlab.game.moves import Move
from kvlab.script.commands import Command, StartCluster
from kvlab.script.parse import Line, Problem, Scenario, ScriptError, parse_line


def judge_scenario(chapter: Chapter, scenario: Scenario) -> Broken:
    """Judge a saved game by its level, and any other scenario by the chapter's rules. Raises UserError."""
    for level in levels_of(chapter):
        has_its_own_goal = level.wins is not None or level.breaks != chapter.breaks
        if has_its_own_goal and _begins_like(level, scenario):
            try:
                return _better_of_both(chapter, level, scenario)
            except ScriptError:  # it has other lines than moves, so the reader has typed it
                if any(objections(chapter, scenario)):
                    raise
    return try_to_break(chapter, scenario)


def _better_of_both(chapter: Chapter, level: Level, scenario: Scenario) -> Broken:
    """Count a game that misses its level's goal, if it wins as a typed scenario.

    Level 10 once had its chapter's promise as its goal, and a win from then still counts.
    """
    in_the_level = replayed(level, scenario)
    if in_the_level.became is not Became.BROKEN and not any(objections(chapter, scenario)):
        with suppress(UserError):  # it breaks one of the chapter's rules while it runs
            if (as_typed := try_to_break(chapter, scenario)).became is Became.BROKEN:
                return as_typed
    return in_the_level


def replayed(level: Level, scenario: Scenario) -> Broken:
    """Make a scenario's moves in a level. A file that it names never runs. Raises UserError."""
    verdict = game_in(level, scenario).position.verdict or Broken(
        Became.UNDECIDED, "it ends before the game is over"
    )
    return replace(verdict, promise=goals.PROMISE if level.wins else level.breaks.guarantee)


def game_in(level: Level, scenario: Scenario) -> Game:
    """Return the game that a scenario's moves make. Raises ScriptError."""
    return _played(level, scenario)[0]


def _begins_like(level: Level, scenario: Scenario) -> bool:
    opening = _opening(level)
    return opening == tuple(line.command for line in scenario.lines[: len(opening)])


def _played(level: Level, scenario: Scenario) -> tuple[Game, list[Line]]:
    """Return the game of these moves, and the lines after its end. Raises ScriptError."""
    opening = _opening(level)
    for line, command in zip(scenario.lines, opening, strict=False):
        if line.command != command:
            raise _refusal(scenario, line, f"this isn't a game of this level. That has `{command}` here")
    left = list(scenario.lines[len(opening) :])
    with closing(Game(level)) as game:
        while left and game.position.verdict is None:
            if (move := _first_move(game, left)) is None:
                offered = "; ".join(move.line for move in game.position.moves)
                raise _refusal(scenario, left[0], f"the level doesn't offer this move here, only: {offered}")
            before = len(game.position.lines)
            game.make(move)
            for text in game.position.lines[before:]:  # the move, and the harmless messages after it
                if left and left[0].command == parse_line(text):
                    del left[0]
    return game, left


def won_in(scenario: Scenario, folder: Path) -> tuple[Exercise, Level, Broken] | None:
    """Return the exercise and the level that a scenario in this folder is a saved win of, and the verdict.

    None: it isn't one, or it has more lines. Then it's the reader's own scenario.
    """
    with suppress(UserError):  # a level that can't be read has no wins, and a win has no other moves
        handout = workspace_files.project_file(folder.resolve())
        for of in [find_exercise(str(handout))] if handout else exercises().values():
            if scenario.cluster.stage not in (of.key, of.piece):
                continue
            for level in levels_of(of):
                if _begins_like(level, scenario):
                    game, left = _played(level, scenario)
                    position = game.position
                    if position.verdict is not None and position.won and not left:
                        return of, level, position.verdict
    return None


def _opening(level: Level) -> tuple[Command, ...]:
    cluster, *rest = map(parse_line, level.opening())
    assert isinstance(cluster, StartCluster)
    return StartCluster(level.piece or cluster.stage, cluster.given), *rest


def _first_move(game: Game, lines: Sequence[Line]) -> Move | None:
    """Return the longest move that these lines begin with: a wipe begins like a kill."""
    for move in sorted(game.position.moves, key=lambda move: -len(move.lines)):
        if [line.command for line in lines[: len(move.lines)]] == list(map(parse_line, move.lines)):
            return move
    return None


def _refusal(scenario: Scenario, line: Line, why: str) -> ScriptError:
    return ScriptError(scenario.name, [Problem(line.number, line.text, 0, len(line.text), why)])
