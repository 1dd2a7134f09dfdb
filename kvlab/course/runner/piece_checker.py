"""Load one piece, run its chapter's checks, and write down the verdicts.

    python -c "from kvlab.course.runner import piece_checker; piece_checker.main()" < JOB

child_process.py writes the job.

It runs in a process of its own. The checks always come from kvlab, never from the reader's folder. They
import the piece like any module (`from store import Store`).
"""

from __future__ import annotations

import contextlib
import faulthandler
import gc
import importlib
import inspect
import math
import os
import select
import signal
import sys
import tempfile
import time
import traceback
import warnings
from collections import deque
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType
from typing import Any

import msgspec
from msgspec.structs import replace

from kvlab import errors
from kvlab.course import call_log, checking, restrictions
from kvlab.course.call_log import with_call_log
from kvlab.course.chapters import rule_and_likely
from kvlab.course.exercise_interface import Exercise, ProjectExercise, exercise, mydb
from kvlab.course.mydb.mutation.question import FileQuestions, Wanted
from kvlab.course.pieces import error_hints, loader, substitute_solution
from kvlab.course.pieces.loader import Chapter
from kvlab.course.released_files import is_older
from kvlab.course.runner import hypothesis_setup, symptom_matching, unawaited
from kvlab.course.runner.answer_file import Answer
from kvlab.course.runner.failed_function import failed_function_line
from kvlab.course.runner.silent_mistakes import shared, uncalled
from kvlab.course.runner.tampering import TamperCheck
from kvlab.course.verdict import (
    CallLogKind,
    Check,
    CheckOutcome,
    Checkpoint,
    Ending,
    Failure,
    Key,
    PartResults,
    PieceVerdict,
)
from kvlab.design.examples import AFTER_CHAPTER, example
from kvlab.script.debugger import design_breakpoints
from kvlab.text.textfile import read_text
from kvlab.usercode import load_file
from kvlab.usercode.load_file import NotWritten, PieceError, PieceFailed, execute, line_of
from kvlab.usercode.loop_guard import TICK_S, Endless, Guard
from kvlab.world.print_capture import Lines
from kvlab.world.sim.loop import life
from kvlab.world.sim.network import Life

PRINTED_MAX = 8
"""The most lines to show of what the reader's code prints."""

FILE_BYTES_MAX = 64 * 1024 * 1024
"""The most bytes in the answer, and in what a piece writes to stderr."""

CHECK_S = 15.0
"""The most seconds of CPU time for one check. A normal one takes a tenth of a second."""

ENDLESS_MAX = 6
"""Checks that may find an endless loop before the others aren't tried. Each takes 2 seconds of CPU time."""


class Job(msgspec.Struct, kw_only=True):
    """What a grader's process should do."""

    chapter: Key
    pieces: list[str]
    seed: int = 1
    only: list[list[str]] = []
    """For each piece, the names of the checks to run. Empty: all."""
    folder: str
    """Its file `answer` gets each `Answer`. `traceback` gets the place of the code when the time is up."""
    sign: str
    """A secret that begins each line of the answer, so the piece can't write a verdict."""
    seconds: float
    """The most CPU time."""
    wait_s: float
    """The most time by the clock."""
    megabytes: int = 0
    """0: no limit."""
    whole: bool = False
    """Go on after an endless loop, and shrink every counterexample, not only the first one."""
    small: bool = True
    """Shrink counterexamples at all."""
    earlier: str = ""
    """For mydb: the text that the piece has begun as."""
    checkpoint: Checkpoint | None = None
    optional: bool = True
    cores: int = 1
    known: PartResults | None = None
    """None: the caller keeps no results of parts."""
    skips_breakpoints: bool = False
    tick_s: float = TICK_S
    questions: Wanted | None = None
    """For mydb: search for questions about the piece, and don't check it."""


# -- one piece -----------------------------------------------------------------------------------


@dataclass(eq=False)
class PieceRun:
    """One piece, and what its checks have found."""

    chapter: Chapter
    piece: Path
    seed: int = 1
    only: Sequence[str] = ()
    whole: bool = True
    small: bool = True
    tick_s: float = TICK_S
    """0: no time limit."""
    report: Callable[[Check], None] = lambda _: None
    """Gets each check as soon as it's done."""
    fenced: bool = True
    """False for a debugger, which reads files and the keyboard, and prints. Then the verdict is no grade."""
    judges: TamperCheck = field(default_factory=TamperCheck)
    checks: list[Check] = field(default_factory=list)
    broken: str = ""
    excused: list[Check] = field(default_factory=list)
    """How the checks failed that passed at their second try."""
    wrong: set[str] = field(default_factory=set)
    """The functions that the failed checks are about."""
    endless: int = 0
    text: str = ""

    def __post_init__(self) -> None:
        limit_s = CHECK_S if self.tick_s else math.inf
        self.guard = Guard([self.piece], signal.ITIMER_VIRTUAL, Endless, self.tick_s, limit_s=limit_s)
        with contextlib.suppress(OSError):  # loading the piece will say why it can't be read
            self.text = read_text(self.piece)

    def grade(self) -> PieceVerdict:
        """Check the piece in this process."""
        begun, of = time.perf_counter(), self.chapter
        call_log.setup.piece, call_log.setup.seed = str(self.piece), self.seed
        call_log.setup.traced = 1 if self.fenced else math.inf  # a debugger shouldn't see a scenario twice
        hypothesis_setup.prepare(of.checks)
        if self.fenced:
            self.judges.note()
        problem = None
        with self.guard, restrictions.around(self.piece) if self.fenced else contextlib.nullcontext():
            try:
                restrictions.check_imports(of, self.piece)
                module = loader.load_answer(of, self.piece)
                self.judges.check(self.piece)
                self.check(module)
                self.judges.check(self.piece)
            except Endless as error:
                problem, self.checks = loader.failure_of(error.error), []
            except PieceError as error:
                problem, self.checks = loader.failure_of(error), []
        verdict = PieceVerdict(
            of.number, of.title, str(self.piece), self.seed, tuple(self.checks), problem,
            round(time.perf_counter() - begun, 3), self.broken, is_older(of, self.text), of.idea,
            points=of.points,
        )  # fmt: skip
        return self._with_blame(verdict) if verdict.ours else verdict

    def _with_blame(self, verdict: PieceVerdict) -> PieceVerdict:
        """Find out whose fault an error in kvlab's code is. If our solution gets through the same checks
        with the same seed, then the piece has handed over something that kvlab can't use."""
        solution = self.chapter.file("solution.py")
        names = [check.name for check in verdict.checks if check.outcome is CheckOutcome.OURS]
        if self.piece == solution:
            return verdict
        if not PieceRun(self.chapter, solution, self.seed, names or self.only, small=False).grade().passed:
            return verdict
        if verdict.broken:
            said = f"the checks can't begin with this file: {verdict.broken}"
            return replace(verdict, broken="", problem=Failure(got=said, file=self.piece.name))
        checks = [_unusable(check) if check.name in names else check for check in verdict.checks]
        return replace(verdict, checks=tuple(checks))

    def check(self, module: ModuleType) -> None:
        """Run the checks on this piece, which is a loaded module."""
        try:
            file = execute(self.chapter.checks, self.chapter.checks.stem)
        except PieceError as error:
            self.broken = str(error)
            return
        call_log.setup.names = vars(file)
        if self.fenced:
            self.judges.note((file.__name__,))
        checks = {name: check for name, check in vars(file).items() if name.startswith("check_")}
        if unknown := set(self.only) - checks.keys():
            self.broken = f"there is no check {', '.join(sorted(unknown))} in {self.chapter.checks.name}"
        for name, check in checks.items():
            if name in self.only or not self.only:
                self.guard.begin()
                self.checks.append(self._counted(name, check, module))
                self.report(self.checks[-1])
        if self.excused and self._no_mistake_yet:  # no check about the wrong function has found the mistake
            first = self.excused[0]
            self.checks = [first if done.name == first.name else done for done in self.checks]

    def _counted(self, name: str, check: Callable[[], object], module: ModuleType) -> Check:
        """Run a check, and let it fail only for a mistake in what it's about. With `only`, any counts."""
        about = substitute_solution.functions(self.chapter, getattr(check, "about", ()))
        call_log.setup.known_wrong = not self.only and not self.wrong.isdisjoint(about)
        done = self._run_check(name, check, module)
        if self.only or not done.found_mistake:
            return done
        others = about != substitute_solution.functions(self.chapter)
        has_ended = done.outcome not in (CheckOutcome.ENDLESS, CheckOutcome.NOT_TRIED)
        if others and has_ended and self.passes_with_only(name, about):
            self.excused.append(done)
            return replace(done, outcome=CheckOutcome.PASSED, failure=None, isolated=True)
        self.wrong.update(about)
        return done

    def passes_with_only(self, name: str, theirs: Collection[str]) -> bool:
        """Return whether a check passes with these functions of the piece, and our solution for the rest."""
        ours = tuple(
            function for function in substitute_solution.functions(self.chapter) if function not in theirs
        )

        def check() -> None:
            hypothesis_setup.run(getattr(self._checks_with(ours), name), self.seed)

        self.guard.begin()
        call_log.setup.ours, call_log.setup.shrink = ours, False
        try:
            with warnings.catch_warnings(action="ignore"):
                return self._outcome(check, "")[0] is CheckOutcome.PASSED
        finally:
            call_log.setup.ours = ()

    def _checks_with(self, ours: Collection[str]) -> ModuleType:
        """Load the piece and its checks again, with our solution in place of these functions."""
        of = self.chapter
        before = {name: sys.modules[name] for name in (of.module, of.checks.stem)}
        try:
            substitute_solution.put_in_solution(of, loader.load_answer(of, self.piece), ours)
            return execute(of.checks, of.checks.stem)
        finally:
            sys.modules.update(before)

    def _run_check(self, name: str, check: Callable[[], object], module: ModuleType) -> Check:
        rule, likely = rule_and_likely(inspect.getdoc(check) or "")
        if self.endless >= (ENDLESS_MAX if self.whole else 1):
            return Check(name, rule, CheckOutcome.NOT_TRIED)
        call_log.setup.shrink = self.small and (self.whole or self._no_mistake_yet)
        if not call_log.setup.shrink:
            hypothesis_setup.dont_shrink(check)
        call_log.begin()
        begun = time.perf_counter()
        with unawaited.tracking_coroutines() as noted:
            outcome, failure = self._outcome(check, likely)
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
            said = unawaited.advice(forgotten, self.chapter.starter_text)
            failure = replace(failure, likely=said, edit_line=forgotten.lineno)
        elif outcome in (CheckOutcome.FAILED, CheckOutcome.RAISED, CheckOutcome.OURS):
            failure = self._with_silent_mistake(check, module, failure)
        if outcome is CheckOutcome.ENDLESS:
            self.endless += 1 if failure.line else ENDLESS_MAX  # without a line, it took CHECK_S
        return Check(name, rule, outcome, round(time.perf_counter() - begun, 3), failure)

    @property
    def _no_mistake_yet(self) -> bool:
        return not any(done.found_mistake for done in self.checks)

    def _with_silent_mistake(
        self, check: Callable[[], object], module: ModuleType, failure: Failure
    ) -> Failure:
        if (unnoticed := shared(self.text)) and (failure.scenario or self._passes_apart(check)):
            # The calls of this object alone don't show the mistake, so we leave them out.
            return replace(failure, likely=unnoticed, trail=(), shared=True)
        return replace(failure, likely=uncalled(self.text, module) or failure.likely)

    def _without_doubtful_guess(self, name: str, check: Callable[[], object], failure: Failure) -> Failure:
        # The examples of hypothesis and of the fuzzer change with their versions, so no list can have them.
        if hypothesis_setup.is_property(check) or failure.kind is CallLogKind.OPERATIONS:
            return replace(failure, likely="", symptom="")
        # The mistake that an earlier check has found may cause this symptom too.
        is_first = self.only or self._no_mistake_yet
        known = is_first and symptom_matching.is_known(self.chapter, name, failure.symptom)
        return failure if known else replace(failure, likely="")

    def _passes_apart(self, check: Callable[[], object]) -> bool:
        """Return whether this check passes if the objects can't share anything."""
        call_log.setup.apart = True
        try:
            return self._outcome(check, "")[0] is CheckOutcome.PASSED
        finally:
            call_log.setup.apart = False

    def _outcome(self, check: Callable[[], object], likely: str) -> tuple[CheckOutcome, Failure | None]:
        printed: deque[str] = deque(maxlen=PRINTED_MAX)
        try:
            with _printing_to(printed) if self.fenced else contextlib.nullcontext():
                hypothesis_setup.run(check, self.seed)
        except BaseException as error:
            if isinstance(error, KeyboardInterrupt) and not self.fenced:
                raise
            outcome, failure = self.judge(error, likely)
            return outcome, replace(failure, printed=tuple(printed))
        return CheckOutcome.PASSED, None

    def judge(self, error: BaseException, guess: str) -> tuple[CheckOutcome, Failure]:
        """Return what it means that a check has raised this error."""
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
                return CheckOutcome.FAILED, _guessed(error.failure, error.guess or guess)
            case Endless():
                return CheckOutcome.ENDLESS, with_call_log(loader.failure_of(error.error))
            case call_log.Unwritten():
                return self.judge(error.error, guess)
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
            return CheckOutcome.RAISED, _guessed(failure, guess, type(error))
        place = f"{self.chapter.checks.name}, line {line_of(error, self.chapter.checks)}"
        return CheckOutcome.OURS, with_call_log(Failure(got=load_file.described(error), why=place))


def _guessed(failure: Failure, guess: str, raised: type[BaseException] | None = None) -> Failure:
    """Add a guess and the symptom that decides about it, unless the mistake is known already."""
    if failure.likely or not guess or not (symptom := symptom_matching.symptom(failure, raised)):
        return failure
    return replace(failure, likely=guess, symptom=symptom)


def _unusable(check: Check) -> Check:
    """Turn an error in kvlab's code into a failure of the piece that caused it."""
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

    def take(line: str) -> None:
        lived = life.get()
        printed.append(f"{lived.node}: {line}" if isinstance(lived, Life) else line)

    with Lines(take) as lines, contextlib.redirect_stdout(lines), contextlib.redirect_stderr(lines):
        yield


# -- the process ---------------------------------------------------------------------------------


def main(ahead_of: Key | None = None) -> None:
    """Wait for a job, and do it. Meanwhile, load what the checks of this exercise need."""
    sys.unraisablehook = lambda _: None  # after a simulation, unfinished coroutines are normal
    signal.signal(signal.SIGALRM, signal.SIG_IGN)  # turns off the simulator's guard. Ours counts CPU time
    if ahead_of is not None and not select.select([sys.stdin], [], [], 0)[0]:  # the job may be there already
        _warm_up(exercise(ahead_of))
    gc.freeze()
    gc.enable()
    code = 0
    try:
        if text := sys.stdin.buffer.read():  # nothing: the program that started us has ended
            _do(msgspec.json.decode(text, type=Job))
    except MemoryError:
        code = Ending.MEMORY
    except Exception:
        traceback.print_exc(file=sys.__stderr__)
        code = Ending.BUG
    os._exit(code)  # at once, so the piece's exit handlers don't run


def _warm_up(chapter: Exercise) -> None:
    if isinstance(chapter, ProjectExercise):
        from kvlab.course.runner.project_checker import Grading

        importlib.import_module("kvlab.course.engine.worker_pool")
        ours = mydb(2)  # its starter fails at once, so this also loads what a trace needs
        Grading(ours, example(AFTER_CHAPTER[1]), whole=False, fenced=False).verdict()
        return
    checking.play(f"cluster stage={chapter.number}\nput k v")  # the first cluster takes three times as long
    importlib.import_module("kvlab.course.pieces.host")
    loader.all_own_code(chapter.number, {chapter.number: chapter.starter})
    PieceRun(chapter, chapter.starter, only=chapter.check_names[:1]).grade()


def _do(job: Job) -> None:
    import resource  # missing in a browser, which only calls `grade`

    where: Any = Path(job.folder, "traceback").open("w")  # noqa: SIM115  # stays open until the time is up
    faulthandler.register(signal.SIGXCPU, where, chain=True)
    faulthandler.dump_traceback_later(job.wait_s, exit=True, file=where)
    memory = job.megabytes * 1024 * 1024 or resource.RLIM_INFINITY
    cpu_s = math.ceil(time.process_time() + job.seconds)
    for what, soft, hard in (
        (resource.RLIMIT_FSIZE, FILE_BYTES_MAX, FILE_BYTES_MAX),  # an endless print must not fill the disk
        (resource.RLIMIT_AS, memory, memory),  # macOS ignores it
        (resource.RLIMIT_CPU, cpu_s, cpu_s + 5),
        (resource.RLIMIT_CORE, 0, 0),
    ):
        with contextlib.suppress(ValueError, OSError):
            resource.setrlimit(what, (soft, hard))
    chapter = exercise(job.chapter)
    chosen = job.only or [[] for _ in job.pieces]
    skipping = design_breakpoints(lambda _: None) if job.skips_breakpoints else contextlib.nullcontext()
    with Path(job.folder, "answer").open("wb") as answer, skipping:

        def write(news: Answer) -> None:
            answer.write(news.line(job.sign))
            answer.flush()

        for path, only in zip(job.pieces, chosen, strict=True):
            importlib.invalidate_caches()
            if job.questions is not None:
                write(Answer(questions=_search_for_questions(job, Path(path), job.questions)))
                continue
            if isinstance(chapter, ProjectExercise):
                verdict = _grade_design(job, chapter, Path(path), only, write)
            else:
                run = PieceRun(chapter, Path(path), job.seed, only, job.whole, job.small, job.tick_s)
                verdict = run.grade()
            write(Answer(verdict))


def _search_for_questions(job: Job, piece: Path, wanted: Wanted) -> FileQuestions:
    from kvlab.course.mydb.mutation.search import questions_about
    from kvlab.course.mydb.task import task_named

    _prepare_for_a_design(job)
    return questions_about(task_named(str(job.chapter)), read_text(piece), wanted)


def _prepare_for_a_design(job: Job) -> None:
    signal.signal(signal.SIGALRM, signal.SIG_DFL)  # the guard of a replay would need a thread
    tempfile.tempdir = job.folder  # so a kill leaves no file behind


def _grade_design(
    job: Job, of: ProjectExercise, piece: Path, only: Sequence[str], write: Callable[[Answer], None]
) -> PieceVerdict:
    from kvlab.course.runner.project_checker import Grading

    _prepare_for_a_design(job)
    grading = Grading(
        of,
        piece,
        job.seed,
        only,
        whole=job.whole,
        earlier=job.earlier,
        checkpoint=job.checkpoint,
        optional=job.optional,
        cores=job.cores,
        on_status=lambda status: write(Answer(status=status)),
    )
    if job.known is not None:
        grading.on_result = lambda part, result: write(Answer(results={part: result}))
    return grading.verdict(job.known)
