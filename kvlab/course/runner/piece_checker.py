"""Load one piece, and run its chapter's checks in this process.

The checks always come from kvlab, never from the reader's folder. They import the piece like any module
(`from store import Store`).
"""

from __future__ import annotations

import contextlib
import inspect
import math
import sys
import time
import warnings
from collections import deque
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType

from msgspec.structs import replace

from kvlab import errors
from kvlab.course import call_log, checking, restrictions
from kvlab.course.call_log import with_call_log
from kvlab.course.pieces import error_hints, loader, substitute_solution
from kvlab.course.pieces.piece import Piece, rule_and_likely
from kvlab.course.released_files import is_older
from kvlab.course.runner import hypothesis_setup, symptom_matching, unawaited
from kvlab.course.runner.failed_function import failed_function_line
from kvlab.course.runner.job import CheckOptions
from kvlab.course.runner.silent_mistakes import shared, uncalled
from kvlab.course.runner.tampering import TamperCheck
from kvlab.course.verdict import CallLogKind, Check, CheckOutcome, Failure, Verdict
from kvlab.script.debugger import replaced
from kvlab.system.interface import Clock
from kvlab.text.textfile import read_text
from kvlab.usercode import load_file
from kvlab.usercode.load_file import NotWritten, PieceError, PieceFailed, execute, line_of
from kvlab.usercode.loop_guard import Endless, Guard
from kvlab.world.print_capture import Lines
from kvlab.world.sim.loop import life
from kvlab.world.sim.network import Life

PRINTED_MAX = 8
"""The most lines to show of what the reader's code prints."""

CHECK_S = 15.0
"""The most seconds of CPU time for one check. A normal one takes a tenth of a second."""

ENDLESS_MAX = 6
"""Checks that may find an endless loop before the others aren't tried. Each takes 2 seconds of CPU time."""


@dataclass(eq=False)
class PieceChecker:
    """The checks of one piece, and what they have found. Ask for its `verdict` once."""

    exercise: Piece
    piece: Path
    options: CheckOptions = field(default_factory=CheckOptions)
    on_check: Callable[[Check], None] = lambda _: None
    """Gets each check as soon as it's done."""
    tamper_check: TamperCheck = field(default_factory=TamperCheck)
    checks: list[Check] = field(default_factory=list)
    broken: str = ""
    excused: list[Check] = field(default_factory=list)
    """How the checks failed that passed at their second try."""
    wrong: set[str] = field(default_factory=set)
    """The functions that the failed checks are about."""
    endless: int = 0
    text: str = ""

    def __post_init__(self) -> None:
        """Create the guard against endless loops, and read the piece's text, which stays "" if unreadable."""
        limit_s = CHECK_S if self.options.tick_s else math.inf
        self.guard = Guard([self.piece], Clock.CPU, Endless, self.options.tick_s, limit_s=limit_s)
        with contextlib.suppress(OSError):  # loading the piece will say why it can't be read
            self.text = read_text(self.piece)

    def verdict(self) -> Verdict:
        """Load the piece, run its checks, and return the verdict. An error at loading is its `problem`."""
        begun, exercise = time.perf_counter(), self.exercise
        call_log.setup.piece, call_log.setup.seed = str(self.piece), self.options.seed
        # A debugger shouldn't see a scenario twice.
        call_log.setup.traced = 1 if self.options.restricted else math.inf
        hypothesis_setup.prepare(exercise.checks_file)
        if self.options.restricted:
            self.tamper_check.note()
        problem = None
        with (
            self.guard,
            restrictions.around(self.piece) if self.options.restricted else contextlib.nullcontext(),
        ):
            try:
                restrictions.check_imports(exercise, self.piece)
                module = loader.load_answer(exercise, self.piece)
                self.tamper_check.check(self.piece)
                self.check(module)
                self.tamper_check.check(self.piece)
            except Endless as error:
                problem, self.checks = loader.failure_of(error.error), []
            except PieceError as error:
                problem, self.checks = loader.failure_of(error), []
        verdict = replace(
            exercise.empty_verdict(self.piece, self.options.seed, problem),
            checks=tuple(self.checks),
            seconds=round(time.perf_counter() - begun, 3),
            broken=self.broken,
            older=is_older(exercise, self.text),
            idea=exercise.idea,
        )
        return self._with_blame(verdict) if verdict.ours else verdict

    def _with_blame(self, verdict: Verdict) -> Verdict:
        """Return the verdict with errors in kvlab's code blamed on the reader's file, if that caused them.

        We assume that it did if the reference solution passes the same checks with the same seed.
        """
        solution = self.exercise.solution_file
        names = [check.name for check in verdict.checks if check.outcome is CheckOutcome.OURS]
        if self.piece == solution:
            return verdict
        options = CheckOptions(seed=self.options.seed, only=names or self.options.only, shrink=False)
        if not PieceChecker(self.exercise, solution, options).verdict().passed:
            return verdict
        if verdict.broken:
            said = f"the checks can't begin with this file: {verdict.broken}"
            return replace(verdict, broken="", problem=Failure(got=said, file=self.piece.name))
        checks = [_blame_piece(check) if check.name in names else check for check in verdict.checks]
        return replace(verdict, checks=tuple(checks))

    def check(self, module: ModuleType) -> None:
        """Run the selected checks on the reader's loaded `module`, and append the results to `self.checks`.

        A failure caused by a function that the check doesn't test is a pass. If no failure is left, the first
        of those counts. Set `self.broken` if the checks' file can't be loaded, or lacks a selected check.
        """
        try:
            file = execute(self.exercise.checks_file, self.exercise.checks_file.stem, guarded=False)
        except PieceError as error:
            self.broken = str(error)
            return
        call_log.setup.names = vars(file)
        if self.options.restricted:
            self.tamper_check.note((file.__name__,))
        checks = {name: check for name, check in vars(file).items() if name.startswith("check_")}
        if unknown := set(self.options.only) - checks.keys():
            self.broken = (
                f"there is no check {', '.join(sorted(unknown))} in {self.exercise.checks_file.name}"
            )
        for name, check in checks.items():
            if name in self.options.only or not self.options.only:
                self.guard.begin()
                self.checks.append(self._run_and_isolate(name, check, module))
                self.on_check(self.checks[-1])
        if self.excused and self._no_mistake_yet:  # no check about the wrong function has found the mistake
            first = self.excused[0]
            self.checks = [first if done.name == first.name else done for done in self.checks]

    def _run_and_isolate(self, name: str, check: Callable[[], object], module: ModuleType) -> Check:
        """Run a check and return its result. A failure caused by functions that it doesn't test is a pass.

        To find out, run it again with the reference solution for those functions, unless `options.only`.
        Such a failure goes to `self.excused`. Any other adds the tested functions to `self.wrong`.
        """
        about = substitute_solution.functions(self.exercise, getattr(check, "about", ()))
        call_log.setup.known_wrong = not self.options.only and not self.wrong.isdisjoint(about)
        done = self._run_check(name, check, module)
        if self.options.only or not done.found_mistake:
            return done
        others = about != substitute_solution.functions(self.exercise)
        has_ended = done.outcome not in (CheckOutcome.ENDLESS, CheckOutcome.NOT_TRIED)
        if others and has_ended and self.passes_with_only(name, about):
            self.excused.append(done)
            return replace(done, outcome=CheckOutcome.PASSED, failure=None, isolated=True)
        self.wrong.update(about)
        return done

    def passes_with_only(self, name: str, kept: Collection[str]) -> bool:
        """Return whether check `name` passes with the reference solution for all functions but `kept`."""
        ours = tuple(one for one in substitute_solution.functions(self.exercise) if one not in kept)

        def check() -> None:
            hypothesis_setup.run(getattr(self._reload_checks(ours), name), self.options.seed)

        self.guard.begin()
        call_log.setup.shrink = False
        with replaced(call_log.setup, "ours", ours), warnings.catch_warnings(action="ignore"):
            return self._run_and_judge(check, "")[0] is CheckOutcome.PASSED

    def _reload_checks(self, functions: Collection[str]) -> ModuleType:
        """Return a fresh module of the checks, with the reference solution for these functions."""
        exercise = self.exercise
        before = {name: sys.modules[name] for name in (exercise.module, exercise.checks_file.stem)}
        try:
            substitute_solution.put_in_solution(exercise, loader.load_answer(exercise, self.piece), functions)
            return execute(exercise.checks_file, exercise.checks_file.stem, guarded=False)
        finally:
            sys.modules.update(before)

    def _run_check(self, name: str, check: Callable[[], object], module: ModuleType) -> Check:
        """Run a check, and return its result. A failure gets its likely cause and the line to edit.

        After too many endless loops in earlier checks, return "not tried" instead.
        """
        rule, likely = rule_and_likely(inspect.getdoc(check) or "")
        if self.endless >= (ENDLESS_MAX if self.options.run_all else 1):
            return Check(name, rule, CheckOutcome.NOT_TRIED)
        call_log.setup.shrink = self.options.shrink and (self.options.run_all or self._no_mistake_yet)
        if not call_log.setup.shrink:
            hypothesis_setup.dont_shrink(check)
        call_log.begin()
        begun = time.perf_counter()
        with unawaited.tracking_coroutines() as noted:
            outcome, failure = self._run_and_judge(check, likely)
            is_wrong = outcome not in (CheckOutcome.PASSED, CheckOutcome.TO_DO)
            forgotten = unawaited.unawaited_call(self.piece, self.text, noted) if is_wrong else None
        if failure is None:
            return Check(name, rule, outcome, round(time.perf_counter() - begun, 3))
        if failure.symptom:
            failure = self._without_doubtful_guess(name, check, failure)
        line = failure.line or failed_function_line(
            self.text, getattr(check, "about", ()), call_log.current().uses
        )
        failure = replace(failure, edit_line=line)
        if forgotten is not None:
            said = unawaited.advice(forgotten, self.exercise.starter_text)
            failure = replace(failure, likely=said, edit_line=forgotten.lineno)
        elif outcome in (CheckOutcome.FAILED, CheckOutcome.RAISED, CheckOutcome.OURS):
            failure = self._with_silent_mistake(check, module, failure)
        if outcome is CheckOutcome.ENDLESS:
            self.endless += 1 if failure.line else ENDLESS_MAX  # without a line, it took CHECK_S
        return Check(name, rule, outcome, round(time.perf_counter() - begun, 3), failure)

    @property
    def _no_mistake_yet(self) -> bool:
        """Return whether none of the checks so far has found a mistake in the piece."""
        return not any(done.found_mistake for done in self.checks)

    def _with_silent_mistake(
        self, check: Callable[[], object], module: ModuleType, failure: Failure
    ) -> Failure:
        """Return the failure with a new likely cause if the reader's `module` has one of two common mistakes.

        They are objects that share mutable data, and `if self.method:` without (). May run `check` again.
        """
        if (unnoticed := shared(self.text)) and (failure.scenario or self._passes_without_shared_data(check)):
            # The calls of this object alone don't show the mistake, so we leave them out.
            return replace(failure, likely=unnoticed, trail=(), shared=True)
        return replace(failure, likely=uncalled(self.text, module) or failure.likely)

    def _without_doubtful_guess(self, name: str, check: Callable[[], object], failure: Failure) -> Failure:
        """Return the failure of check `name`, with its likely cause removed unless we can trust that.

        We can if one of the chapter's sample wrong solutions has the same symptom, the inputs aren't random,
        and no earlier check found a mistake. With `options.only`, earlier checks don't matter.
        """
        # The examples of hypothesis and of the fuzzer change with their versions, so no list can have them.
        if hypothesis_setup.is_property(check) or failure.kind is CallLogKind.OPERATIONS:
            return replace(failure, likely="", symptom="")
        # The mistake that an earlier check has found may cause this symptom too.
        is_first = self.options.only or self._no_mistake_yet
        known = is_first and symptom_matching.is_known(self.exercise, name, failure.symptom)
        return failure if known else replace(failure, likely="")

    def _passes_without_shared_data(self, check: Callable[[], object]) -> bool:
        """Run a check again with the piece's objects kept from sharing data. Return whether it passes."""
        with replaced(call_log.setup, "apart", True):
            return self._run_and_judge(check, "")[0] is CheckOutcome.PASSED

    def _run_and_judge(
        self, check: Callable[[], object], likely_cause: str
    ) -> tuple[CheckOutcome, Failure | None]:
        """Run a check, and return its outcome and its failure, which is None for a pass.

        The failure has what the piece printed, and may name `likely_cause` as its explanation.
        """
        printed: deque[str] = deque(maxlen=PRINTED_MAX)
        try:
            with _printing_to(printed) if self.options.restricted else contextlib.nullcontext():
                hypothesis_setup.run(check, self.options.seed)
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt) and not self.options.restricted:
                raise
            outcome, failure = self._classify_error(error, likely_cause)
            return outcome, replace(failure, printed=tuple(printed))
        return CheckOutcome.PASSED, None

    def _classify_error(self, error: BaseException, guess: str) -> tuple[CheckOutcome, Failure]:
        """Convert the error that a check has raised to its outcome and failure. `guess` is a likely cause."""
        match error:
            case _ if hypothesis_setup.is_flaky(error):
                return CheckOutcome.FAILED, Failure(
                    call="the same calls, twice",
                    expected="the same answers",
                    got="different answers",
                    likely="Your code depends on something besides its arguments: random numbers, a clock, "
                    "the order of a set, or data that objects share (a class attribute, a default argument).",
                )
            case checking.Wrong():
                return CheckOutcome.FAILED, _with_guess(error.failure, error.guess or guess)
            case Endless():
                return CheckOutcome.ENDLESS, with_call_log(loader.failure_of(error.error))
            case call_log.Unwritten():
                return self._classify_error(error.error, guess)
            case NotImplementedError() | NotWritten():
                return CheckOutcome.TO_DO, loader.failure_of(load_file.failed(error, self.piece))
            case errors.NotWritten():  # reported by a simulated node
                return CheckOutcome.TO_DO, Failure(got=str(error))
            case PieceError():
                return CheckOutcome.RAISED, with_call_log(loader.failure_of(error))
            case errors.OwnCodeFailed():
                return CheckOutcome.RAISED, with_call_log(Failure(got=str(error)))
            case MemoryError():
                full = PieceFailed(self.piece, line_of(error, self.piece), "memory is full")
                return CheckOutcome.RAISED, with_call_log(loader.failure_of(full))
        if line_of(error, self.piece):
            failure = loader.failure_of(load_file.failed(error, self.piece))
            failure = with_call_log(failure, error_hints.likely(failure.got))
            return CheckOutcome.RAISED, _with_guess(failure, guess, type(error))
        place = f"{self.exercise.checks_file.name}, line {line_of(error, self.exercise.checks_file)}"
        return CheckOutcome.OURS, with_call_log(Failure(got=load_file.described(error), why=place))


def _with_guess(failure: Failure, guess: str, raised: type[BaseException] | None = None) -> Failure:
    """Return the failure with `guess` as its likely cause, and a one-line summary as its `symptom`.

    Change nothing if it has a cause, or either text is empty. `raised` is what the reader's code raised.
    """
    if failure.likely or not guess or not (symptom := symptom_matching.symptom(failure, raised)):
        return failure
    return replace(failure, likely=guess, symptom=symptom)


def _blame_piece(check: Check) -> Check:
    """Return a check's result with its error in kvlab's code turned into a failure of the reader's piece."""
    assert check.failure is not None
    failure = replace(
        check.failure,
        call=check.failure.call or "kvlab runs with your piece",
        expected="results that kvlab can use",
        why="kvlab's code failed on what yours returned or stored. Compare its type with the starter",
    )
    return replace(check, outcome=CheckOutcome.RAISED, failure=failure)


@contextlib.contextmanager
def _printing_to(printed: deque[str]) -> Iterator[None]:
    """Collect what the piece prints. In the simulator, a line begins with the name of its node."""

    def record_line(line: str) -> None:
        lived = life.get()
        printed.append(f"{lived.node}: {line}" if isinstance(lived, Life) else line)

    with Lines(record_line) as lines, contextlib.redirect_stdout(lines), contextlib.redirect_stderr(lines):
        yield
