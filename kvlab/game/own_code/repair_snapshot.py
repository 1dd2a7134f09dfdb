"""A snapshot of the student's file for a case, and the case's level adapted to run it."""

from __future__ import annotations

import ast
import difflib
import shutil
import tempfile
import weakref
from collections.abc import Collection, Sequence
from contextlib import closing
from pathlib import Path
from typing import cast

from msgspec.structs import replace

from kvlab import stages
from kvlab.design.loader import declared
from kvlab.design.node_host import AsStage
from kvlab.design.rpc import words
from kvlab.errors import UserError, listed
from kvlab.game.level import Cure, Level
from kvlab.game.simulated_cluster import Board
from kvlab.game.source_view import code_of
from kvlab.game.view_model import Code
from kvlab.script.commands import StartCluster
from kvlab.script.parse import parse_line
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import statements

RULE = "The servers run your {piece}. A + marks each line that differs from the original."
WHY = "Your repair doesn't stop this attack. Undo some moves, and watch which of your lines run."
NO_MESSAGES = ("put", "get", "delete", "cas", "run")
"""The methods that kvlab calls."""


def text_in(piece: Path) -> str:
    """Return what your file has now. Raises UserError."""
    try:
        return read_text(piece)
    except OSError as error:
        raise UserError(f"kvlab can't read {piece.name}: {error.strerror}.") from None


def starter_of(level: Level) -> Path:
    return Path(level.folder, str(_cluster_of(level).stage))


class Repair:
    """Copies the source code, because a server reloads it at each start, and a game must run one version.

    No code runs until `level` is used.
    """

    def __init__(self, case: Level, text: str) -> None:
        self.case, self.text = case, text
        folder = tempfile.mkdtemp(prefix="kvlab-repair-")
        weakref.finalize(self, shutil.rmtree, folder, ignore_errors=True)
        self.file = Path(folder, case.piece)
        self.file.write_text(text, encoding="utf-8-sig")  # the mark counts more than a `# coding:` line

    def code(self) -> Code:
        """Return the file for the screen. It must be valid Python."""
        code, starter = code_of(self.file, self.case.piece), code_of(starter_of(self.case), "")
        changes = difflib.SequenceMatcher(None, starter.lines, code.lines, autojunk=False).get_opcodes()
        added = [range(start, end) for tag, _, _, start, end in changes if tag != "equal"]
        return replace(code, yours=tuple(place + 1 for places in added for place in places))

    def level(self) -> Level:
        """Return the level that fits this file. Its rule says what had to change. Raises KvlabError."""
        case, messages = self.case, stages.find(declared(self.file)).messages
        inbox, told_of_messages = self._inbox(messages)
        cluster = str(StartCluster(str(self.file), _cluster_of(case).given)).removeprefix("cluster ")
        harmless = tuple(kind for kind in case.harmless if kind in inbox)
        level = replace(case, cluster=cluster, inbox=inbox, harmless=harmless, why=WHY)
        level = replace(level, cure=Cure(""), defense=None)  # those are about the starter
        if not _set_up_in(read_text(starter_of(case))) <= _set_up_in(self.text):
            level = replace(level, roles={})  # they may be wrong now, such as the slots of each server
        told = [RULE.format(piece=case.piece), told_of_messages]
        if lacking := _lacking(level):
            told.append(f"It starts without {listed((f'self.{name}' for name in lacking), 'or')}.")
        return replace(level, rule=" ".join(filter(None, told)))

    def _inbox(self, messages: Collection[str]) -> tuple[tuple[str, ...], str]:
        """Return the messages that wait for the player, and a sentence if they aren't the starter's.

        If one of the level's is gone, it may have a new name. Otherwise, new ones would only crowd the board.
        """
        inbox, starter = self.case.inbox, stages.find(declared(starter_of(self.case))).messages
        kept = tuple(kind for kind in inbox if kind in messages)
        new = [kind for kind in messages if kind not in starter and kind not in words(NO_MESSAGES)]
        methods = listed(kind for kind in new if f"{kind}_ok" in new)
        if kept == inbox:
            return inbox, f"Messages for {methods} arrive at once." if inbox and new else ""
        gone = f"It has no message {listed((kind for kind in inbox if kind not in kept), 'or')}"
        return (*kept, *new), f"{gone}, so those for {methods} wait for you." if new else f"{gone}."


def _cluster_of(level: Level) -> StartCluster:
    cluster = parse_line(level.opening()[0])
    assert isinstance(cluster, StartCluster)
    return cluster


def _set_up_in(text: str) -> set[str]:
    """Return what gives a server its role: the constants, and the statements of `__init__`."""
    found: list[ast.stmt] = []
    for statement in statements(text):
        if isinstance(statement, ast.Assign):
            found.append(statement)
        for part in ast.walk(statement):
            if isinstance(part, ast.FunctionDef) and part.name == "__init__":
                found += part.body
    return set(map(ast.dump, found))


def _lacking(level: Level) -> Sequence[str]:
    """Return the attributes that the level shows, and that a server doesn't have at the start.

    Raises UserError if a server has an error by then.
    """
    with closing(Board(level)) as board:
        if board.error:
            raise UserError(board.error)
        world = board.attempt.world
        nodes = [cast("AsStage", world.host(name).node).yours for name in world.up()]
        return [name for name in level.shows if not all(name in dir(node) for node in nodes)]
