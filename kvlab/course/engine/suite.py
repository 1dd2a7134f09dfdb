"""CheckSuite: the interface between the engine and an exercise whose file is a design."""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Collection
from pathlib import Path
from typing import TYPE_CHECKING, ClassVar

from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.requirements import Requirements
from kvlab.explain.violation import Violation
from kvlab.stage import Stage

if TYPE_CHECKING:  # most commands only list exercises, and don't wait for the simulator
    from kvlab.course.engine.harness import CheckRun


class CheckSuite(Requirements, frozen=True, kw_only=True):
    """Requirements, and the code that checks a design against them."""

    always_forbidden: ClassVar[tuple[type[Violation], ...]] = ()
    """The violations that break the own rule of whichever check finds them."""
    reports_situation: ClassVar[bool] = False
    """A failure's `why` says more than its counterexample, such as the chapter of a repeated check."""

    @abstractmethod
    def check_parts(self, only: Collection[str] | None = None) -> list[Part]:
        """Split all checks, or those named in `only`, into parts that can run independently.

        The order of the list decides which failure is reported first.
        """

    @abstractmethod
    def import_checks(self) -> None:
        """Import all code that `run_part` needs, so that a grader can notice if the design replaces it."""

    @abstractmethod
    def run_part(self, part: Part, check_run: CheckRun) -> None:
        """Run one part of a check on the design of `check_run`. Raises CheckFailed if it fails."""

    @abstractmethod
    def stage_to_check(self, declared: Stage, piece: Path) -> Stage:
        """Return `declared`, the features that a design says it has, adjusted to what this suite checks.

        May raise PieceError, which names the file `piece`, if the design lacks a required method.
        """

    @property
    def cluster_settings(self) -> dict[str, object]:
        """Return the settings that all test clusters share, by name, such as {"nodes": 5}."""
        return {"nodes": self.nodes, "timeout_ms": self.timeout_ms}

    @property
    def has_fixed_seed(self) -> bool:
        """Return whether the network and the fuzzer ignore the reader's seed, so no luck decides a grade."""
        return True

    @property
    def text_to_repair(self) -> str:
        """Return the source of the buggy starter that the reader has to fix, or "" if there is none."""
        return ""

    def general_rule(self, violation: Violation) -> str:
        """Return the rule of the whole task that this violation breaks, or "" if that isn't known."""
        return ""
