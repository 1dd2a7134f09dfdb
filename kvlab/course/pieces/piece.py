"""Piece: the exercise in which the reader writes one module of our database."""

from __future__ import annotations

import ast
import re
from fnmatch import fnmatch
from functools import cached_property
from pathlib import Path

import msgspec

from kvlab.course.exercise_interface import Break, Exercise, ExerciseHint
from kvlab.course.verdict import PieceVerdict
from kvlab.text.textfile import read_text

LEVEL = "level.toml"
"""A chapter's game. One that was written before 0.6.0 has none."""
SECOND_LEVEL = "second_level.toml"
"""A harder one, which is optional."""
PIECE_FOLDER = "piece"
"""The subfolder with the checks and the tips of a chapter's piece. Up to 0.8.0, a chapter had none."""
LEFT_OUT = ("check_*.py", "solution.py", "measure.py", "predict.scenario", "break_solution.scenario",
            "hints.md", "*.toml", "README.md")  # fmt: skip
"""Files of a chapter that don't go into a workspace: the checks, and all that has or links to answers."""


class Part(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A part of a long piece. When it passes, there's something to watch."""

    title: str
    last: str
    """Its last check. It begins after the part before."""
    watch: str
    """A command that runs what is written so far."""


class Piece(Exercise, msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True, dict=True):
    """The settings of a chapter.toml that describe its piece, and the folder that it's in."""

    title: str
    piece: str
    lines: int
    """The length of the solution, without comments and docstrings."""
    puts: dict[str, str]
    breaks: Break
    idea: tuple[str, ...]
    calls: dict[str, str] = {}
    """The function that a node calls for an operation (put), a message (Keep) or another event (Stored)."""
    parts: tuple[Part, ...] = ()
    """What the piece is divided into, if it's long."""
    last_stage: int | None = None
    """The last stage that runs the piece. None: all later ones do."""
    optional: bool = False
    number: int = 0
    folder: Path = Path()

    verdict_type = PieceVerdict
    check_prefix = "check_"
    # After two seconds, the guard ends an endless loop. This limit is for what no signal can interrupt, such
    # as computing a number with a billion digits.
    limit_s = 60.0

    @property
    def key(self) -> int:
        return self.number

    @property
    def build_chapter(self) -> int:
        """Return the number of this piece's chapter."""
        return self.number

    @property
    def label(self) -> str:
        return f"chapter {self.number}"

    @property
    def place(self) -> str:
        return f"chapters/{self.folder.name}"

    @property
    def starter(self) -> Path:
        """Return the path of the starter, in kvlab's own chapters."""
        return self.folder / self.piece

    @property
    def starter_text(self) -> str:
        return self.starter.read_text(encoding="utf-8")

    @property
    def solution_file(self) -> Path:
        """Return the path of the chapter's solution.py."""
        return self.file("solution.py")

    @property
    def checks_file(self) -> Path:
        return self.file(f"check_{self.module}.py")

    @property
    def released_file(self) -> Path:
        return self.file("released.toml")

    @property
    def level_files(self) -> list[Path]:
        if not self.file(LEVEL).is_file():
            return []
        return [path for path in (self.file(LEVEL), self.file(SECOND_LEVEL)) if path.is_file()]

    def given_files(self) -> dict[str, str]:
        files = filter(Path.is_file, sorted(self.folder.iterdir()))
        given = [file for file in files if not any(fnmatch(file.name, left) for left in LEFT_OUT)]
        return {file.name: read_text(file) for file in given}

    @property
    def hints(self) -> list[ExerciseHint]:
        """Return one hint for each section of hints.md, the least revealing first."""
        text = self.file("hints.md").read_text(encoding="utf-8")
        _, *sections = re.split(r"^## +(.+)$", text, flags=re.MULTILINE)
        return [ExerciseHint(*map(str.strip, one)) for one in zip(sections[::2], sections[1::2], strict=True)]

    @property
    def check_names(self) -> list[str]:
        return re.findall(r"^def (check_\w+)", self.checks_file.read_text(encoding="utf-8"), re.MULTILINE)

    @property
    def check_rules(self) -> list[str]:
        return [
            rule_and_likely(ast.get_docstring(check) or "")[0]
            for check in ast.parse(self.checks_file.read_bytes()).body
            if isinstance(check, ast.FunctionDef) and check.name.startswith(self.check_prefix)
        ]

    @cached_property
    def points(self) -> int:
        """Return the number of checks, which is the top score. Cached: grading asks for each student."""
        return super().points

    @cached_property
    def required_names(self) -> frozenset[str]:
        """Return the names of the starter's top-level functions and classes."""
        return frozenset(re.findall(r"^(?:class|def|async def) (\w+)", self.starter_text, re.MULTILINE))

    def runs_in(self, stage: int) -> bool:
        """Return whether kvlab's database, as it is after chapter number `stage`, uses this module."""
        return self.number <= stage <= (self.last_stage or stage)

    def file(self, name: str) -> Path:
        """Return the path of the chapter's file `name`: in its folder, unless only its piece/ has it."""
        on_top, of_piece = self.folder / name, self.folder / PIECE_FOLDER / name
        return of_piece if not on_top.exists() and of_piece.exists() else on_top

    @property
    def wrong_folder(self) -> Path:
        """Return the folder with deliberately wrong solutions, which only a clone of the repository has.

        It's the chapter's wrong/ if that has Python files, and else one in tests/chapters/wrong_answers/.
        """
        own = self.folder / "wrong"
        if any(own.glob("*.py")):  # after a `git pull`, the folder may be left with only its __pycache__
            return own
        return self.folder.parents[1] / "tests" / "chapters" / "wrong_answers" / self.folder.name

    @property
    def outdated_starter_advice(self) -> str:
        """Return a message that tells the reader how to replace a file based on an outdated starter."""
        return (
            f"Your {self.piece} began with an earlier version of this chapter, and the lesson may use other "
            f"names. `kvlab reset {self.number}` gives you today's starter, and keeps your file next to it"
        )


def rule_and_likely(text: str) -> tuple[str, str]:
    """Split a check's docstring into its rule (first paragraph) and the mistake after "Likely: ", or ""."""
    rule, *others = (" ".join(part.split()) for part in text.split("\n\n"))
    likely = next((other for other in others if other.startswith("Likely: ")), "")
    return rule, likely.removeprefix("Likely: ")
