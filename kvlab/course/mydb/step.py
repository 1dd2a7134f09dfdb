"""MydbStep: the exercise in which the reader adds one chapter's idea to their own database."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

from msgspec.structs import asdict, replace

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.engine.check_parts import Part, result_of_check
from kvlab.course.exercise_interface import Exercise, ExerciseHint, Milestone
from kvlab.course.mydb import check_thresholds
from kvlab.course.mydb.general_rules import general_rule
from kvlab.course.mydb.milestones import advance_checkpoint, progress_from
from kvlab.course.mydb.registry import MYDB, MYDB_STEPS, OPTIONAL_STEPS, SOLUTION_NAMES, STEPS
from kvlab.course.mydb.solutions import reference_code_hint
from kvlab.course.mydb.task import EARLIER, TIMEOUT_MS, StepCheck, read_task_file
from kvlab.course.verdict import Check, Checkpoint, MydbVerdict, Verdict
from kvlab.design.examples import example
from kvlab.explain.violation import Violation
from kvlab.promises import Fault
from kvlab.script.find_demos import chapters_folder
from kvlab.stage import Stage

if TYPE_CHECKING:
    from kvlab.course.engine.harness import CheckRun

STEP_BUDGET = 100_000_000
"""The most steps of the reader's code in a part of a run. Only its error names the number."""
FIRST_WITH_A_RING = 3
"""The chapter."""

_TIMES = f"A message takes about 2 ms. A call waits {TIMEOUT_MS} ms, and a customer {4 * TIMEOUT_MS} ms."


class MydbStep(DesignExercise, frozen=True, kw_only=True):
    """One step of the reader's database. Its starter is our solution of the step before."""

    number: int
    """Its position among all steps, from 1."""
    chapter: int
    """The chapter that it belongs to. The optional steps belong to the last one."""
    optional: bool
    starter_file: Path
    checks: tuple[StepCheck, ...]
    milestones: tuple[Milestone, ...]
    earlier: tuple[tuple[int, Milestone], ...]
    """The milestones of earlier chapters that the file must still pass, each with the number of its step."""
    bad_day: str
    """The name of the check whose first run is the chapter's bad day."""
    extra_faults: tuple[Fault, ...]
    """The faults that its milestones cause, besides those of its fuzzer. Its promises hold under them too."""
    has_file_questions: bool
    has_challenge: bool
    extra_files: tuple[Path, ...]

    verdict_type = MydbVerdict
    starts_as_copy = reports_situation = True

    @property
    def label(self) -> str:
        return self.name

    @property
    def place(self) -> str:
        return f"mydb/{self.name}"

    @property
    def previous(self) -> MydbStep | None:
        return mydb(self.number - 1) if self.number > 1 else None

    @property
    def may_continue(self) -> Sequence[Exercise]:
        if not self.optional:
            return super().may_continue
        return [mydb_step(name) for name in (MYDB[-1], *OPTIONAL_STEPS) if name != self.name]

    @property
    def solution_file(self) -> Path:
        """Return the file with the reference solution at the end of this step."""
        return example(SOLUTION_NAMES[self.number])

    @property
    def build_chapter(self) -> int | None:
        return None if self.optional else self.chapter

    @property
    def example_test(self) -> Path | None:
        path = self.path.with_name(self.tests)
        return path if path.is_file() else None

    @property
    def hints(self) -> list[ExerciseHint]:
        return [hint for milestone in self.milestones for hint in self.milestone_hints(milestone.name)]

    def milestone_hints(self, name: str) -> list[ExerciseHint]:
        """Return the named milestone's hints, least revealing first. The last shows the reference code."""
        milestone = self.milestone(name)
        code_hint = reference_code_hint(self.number, self.milestones.index(milestone), milestone.lines)
        return [*super().milestone_hints(name), code_hint]

    def check_of(self, milestone: Milestone) -> StepCheck:
        """Return the check that the milestone belongs to, or a nameless placeholder if it's optional."""
        if not milestone.check:
            return StepCheck("", milestone.rule)
        return self.checks[self.check_names.index(milestone.check)]

    def repeated_in(self, later_number: int) -> list[Milestone]:
        """Return this step's milestones that the later step with this number checks again."""
        return [one for one in self.milestones if later_number <= (one.until or self.check_of(one).until)]

    # -- its checks. They import late, because most commands only list exercises, and need no simulator

    def check_parts(self, only: Collection[str] | None = None) -> list[Part]:
        parts = [part for milestone in self.milestones for part in self._parts_of(milestone)]
        if only is None:
            return parts
        return [part for name in self.check_names if name in only for part in parts if part.check == name]

    def _parts_of(self, milestone: Milestone) -> Iterator[Part]:
        """Yield the units of work that check a milestone, each of which can run on its own.

        That is one per fuzzer seed, or one per earlier milestone that it runs again, or else only one.
        """
        from kvlab.fuzz.search import runs_per_seed

        names, check = (milestone.check, milestone.name, milestone.rule), self.check_of(milestone)
        if check.trial == "random":
            for index in range(check.seeds):
                yield Part(*names, index, runs_per_seed(self.nodes), is_own=False)
        elif milestone.name == EARLIER:
            # Chapter 4 repeats only two short ones, in the middle of its own.
            required = self.required_milestones
            is_own = any(later.example for later in required[required.index(milestone) :])
            for index in range(len(self.earlier)):
                yield Part(*names, index, is_own=is_own, unit="earlier milestones")
        else:
            yield Part(*names, is_own=bool(milestone.check))

    def import_checks(self) -> None:
        from kvlab.course.mydb import checks

        for number in range(1, self.number + 1):
            checks.modules_of(number)

    def run_part(self, part: Part, check_run: CheckRun) -> None:
        from kvlab.course.mydb import checks
        from kvlab.course.mydb.harness import Harness

        harness, check = Harness(check_run, self.chapter), self.check_of(self.milestone(part.milestone))
        if check.trial == "random":
            checks.run_fuzzer(harness, check, part.index)
        elif part.milestone == EARLIER:
            checks.repeat_milestone(harness, *self.earlier[part.index])
        else:
            checks.run_milestone(harness, self.number, part.milestone)
        if part.check == self.bad_day:
            check_run.demo = harness.first_run

    def stage_to_check(self, declared: Stage, piece: Path) -> Stage:
        """Return `declared`, the design's description of itself, without the features that this step ignores.

        Those are compare-and-set and, unless the step checks it, delete. Before chapter 3, a design that
        names no replicas counts as storing each key on all nodes. `piece` is unused.
        """
        not_asked = ("conditions",) if self.deletes else ("deletes", "conditions")
        stage = replace(declared, features=tuple(one for one in declared.features if one not in not_asked))
        if self.chapter < FIRST_WITH_A_RING and not declared.places:
            return replace(stage, replicas_min=self.nodes)  # so no checker advises @kvlab.replicas
        return stage

    def general_rule(self, violation: Violation) -> str:
        return general_rule(violation, self.chapter, has_siblings=self.has_siblings)

    def with_results(self, verdict: Verdict, results: Sequence[Check], only: Collection[str]) -> Verdict:
        checks = [result_of_check(check, results) for check in self.checks if check.name in only or not only]
        verdict = replace(verdict, checks=tuple(checks))
        return verdict if only else replace(verdict, progress=progress_from(results))

    def with_checkpoint(
        self, verdict: Verdict, before: Checkpoint | None, text: str, previous_text: str
    ) -> Verdict:
        progress = replace(verdict.progress, checkpoint=None, is_begun=True)
        if before is not None and progress.milestones:
            began_as = previous_text or self.starter_text
            progress = advance_checkpoint(progress, self.milestones, before, text, began_as)
        return replace(verdict, progress=progress)


@cache
def mydb(number: int) -> MydbStep:
    """Return a step of the reader's database by number: 1 to 9 for the chapters, then the optional ones."""
    entry, chapter = STEPS[number - 1], min(number, len(MYDB))
    path = chapters_folder() / "mydb" / f"{entry.name}.toml"
    task, starter = read_task_file(path), example(SOLUTION_NAMES[number - 1])
    fields: dict[str, Any] = asdict(task) | {"letter": task.letter.strip(), "after": task.after.strip()}
    fine_print = ["**The fine print.**", _TIMES if entry.nodes > 1 else "", fields.pop("limits")]
    shop = chapters_folder().parent / "docs" / "examples" / "shop.py"  # the finale runs it on the last files
    chapters_before = range(1, min(number, len(MYDB) + 1))  # a reader may have skipped an optional step
    return MydbStep(
        **fields,
        number=number,
        chapter=chapter,
        chapters=(chapter,),
        optional=entry.is_optional,
        has_file_questions=not entry.is_optional,
        has_challenge=entry.has_challenge,
        extra_files=(shop,) if chapter == len(MYDB) else (),
        earlier=tuple((step, one) for step in chapters_before for one in mydb(step).repeated_in(number)),
        piece=f"{entry.name.replace('-', '_')}.py",
        path=path,
        starter_file=starter,
        starter_text=starter.read_text(encoding="utf-8"),
        fine_print=" ".join(filter(None, fine_print)),
        nodes=entry.nodes,
        replicas=1,
        recover_s=0,
        answer_ms=check_thresholds.QUICK_MS,
        timeout_ms=TIMEOUT_MS,
        steps=STEP_BUDGET,
    )


def mydb_step(name: str) -> MydbStep:
    """Return the step with this name, such as "mydb-5". Raises ValueError if there is none."""
    return mydb(MYDB_STEPS.index(name) + 1)
