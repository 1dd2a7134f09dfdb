"""DesignExercise: what the exercises share whose file is a whole `kvlab.Node`."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from pathlib import Path

from msgspec.structs import replace

from kvlab.course.engine.suite import CheckSuite
from kvlab.course.exercise_interface import Exercise
from kvlab.course.verdict import Check, Verdict, cap_of
from kvlab.script.find_demos import chapters_folder

LETTER = "letter.md"
UNLESS_TURNED_OFF = "unless your teacher has turned that rule off"


class DesignExercise(CheckSuite, Exercise, frozen=True, kw_only=True):
    """An exercise that a TOML file declares, and that the engine checks."""

    path: Path
    """Of that file."""
    title: str
    piece: str
    letter: str
    """The task in the shop's words. `task_markdown` adds the rest."""
    fine_print: str
    starter_text: str
    needs_line: str = ""
    """What the shop needs, as a list of exercises says it."""
    after: str = ""
    chapters: tuple[int, ...] = ()
    """The chapters that it builds on."""
    deletes: bool = False
    """The node must have `delete`."""

    is_design = has_board = True
    limit_s = 300.0

    @property
    def name(self) -> str:
        """Return the name of the TOML file that declares it, without `.toml`."""
        return self.path.stem

    @property
    def key(self) -> str:
        return self.name

    @property
    def checks_file(self) -> Path:
        return self.path

    @property
    def released_file(self) -> Path:
        return chapters_folder() / "projects" / "released" / f"{self.key}.toml"

    @property
    def check_names(self) -> list[str]:
        return [check.name for check in self.checks]

    @property
    def check_rules(self) -> list[str]:
        return [check.rule for check in self.checks]

    @property
    def idea(self) -> tuple[str, ...]:
        return tuple(check.name for check in self.checks if check.main)

    def given_files(self) -> dict[str, str]:
        return {LETTER: self.task_markdown(), self.piece: self.starter_text}

    def task_markdown(self, *, play: str = "", repair: str = "") -> str:
        sections = self.task_sections(play, repair)
        paragraphs = [f"# {self.title}", self.letter, *sections, self.fine_print, self.cap_paragraph()]
        return "\n\n".join(filter(None, paragraphs)) + "\n"

    def task_sections(self, play: str, repair: str) -> list[str]:
        """Return extra paragraphs for the task. `play` and `repair`, unless "", replace its instructions."""
        return []

    def cap_paragraph(self) -> str:
        """Return Markdown that says how a failed main check limits the score, or "" without main checks."""
        rules = [f"* {check.rule}" for check in self.checks if check.main]
        if not rules:
            return ""
        capped = describe_cap(self.points)
        if self.has_level:  # the rules would give away how to win it
            return f"**The points.** If a main check fails, homework gets {capped}."
        heading = f"**The points.** If one of these main checks fails, homework gets {capped}:"
        return "\n".join([heading, "", *rules])

    def with_results(self, verdict: Verdict, results: Sequence[Check], only: Collection[str]) -> Verdict:
        """Return a copy of the verdict with `checks` set from `results`, which has one result per check.

        An exercise with milestones takes one result per milestone instead, and merges them by check.
        It keeps the checks named in `only`. If `only` is empty, it keeps all, and also sets `progress`.
        """
        return replace(verdict, checks=tuple(results))

    def measure(self, piece: Path, seed: int) -> dict[str, float]:
        """Simulate the reader's file `piece`, and return metrics such as messages per write, or {}."""
        return {}


def describe_cap(points: int) -> str:
    """Describe the top score out of `points` if a main check fails: "at most 3 of 8 points, unless ..."."""
    return f"at most {cap_of(points)} of {points} points, {UNLESS_TURNED_OFF}"
