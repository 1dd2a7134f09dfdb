"""Check each piece in its own process. If the process crashes or hangs, there's still a verdict."""

from __future__ import annotations

import contextlib
import os
import re
import secrets
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import msgspec
from msgspec.structs import replace

from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.mutation.question import FileQuestions
from kvlab.course.pieces import loader
from kvlab.course.runner.answer_file import AnswerReader
from kvlab.course.runner.job import Caching, CheckOptions, Job
from kvlab.course.runner.result_cache import ResultCache
from kvlab.course.verdict import Challenge, Check, CheckStatus, Ending, Failure, Verdict
from kvlab.errors import KvlabError, UserError
from kvlab.system import OS, cores
from kvlab.system.interface import Limits
from kvlab.system.signals import exiting_on_ending
from kvlab.system.watchdog import Limit, Watchdog
from kvlab.usercode.load_file import PieceFailed
from kvlab.world.child_imports import same_imports

REPORT_S = 0.01
CORES_MAX = 4
"""The most for one design. Each may use MEMORY_MB, and more would only wait for the fuzzer's three seeds."""

Report = Callable[[CheckStatus], None]
"""Gets the latest status every REPORT_S seconds, in a thread of its own."""


def usable_cores() -> int:
    """Return how many CPU cores the checks of one design may use: those available, up to CORES_MAX."""
    return min(cores.usable_cores(), CORES_MAX) if OS.can_fork else 1


def ignore(_: CheckStatus) -> None:
    """Discard a status. This is the callback of a caller that shows no progress."""


SEARCH_STOPPED = "the search was stopped"
START = "import gc; gc.disable(); from kvlab.course.runner import grader_main; grader_main.main({!r})"
"""Start without garbage collection: imports create no garbage, and searching takes a tenth of the time."""


class PieceGone(UserError):
    """The reader's file disappeared before it had a verdict."""


class GraderOutput(msgspec.Struct, frozen=True):
    """What a grader's process has left behind."""

    verdicts: tuple[Verdict, ...]
    stderr: str
    """The last lines on stderr."""
    traceback: str | None
    """Where the code was when its time was up. None: the process never began its job."""
    code: int = 0
    """Its exit code, or minus the signal that ended it."""
    results: dict[str, Check] = {}
    """Of the parts of a design's checks, also if it was killed."""
    questions: FileQuestions | None = None
    challenge: Challenge | None = None
    exceeded: Limit | None = None
    """The limit that ended it."""

    @property
    def ended_from_outside(self) -> str:
        """Name what ended the process, if that was a person or a system that lacks memory."""
        failed_to_start = self.code == 1 and self.traceback is None  # Windows has that code for both
        return "" if self.exceeded or failed_to_start else OS.ended_from_outside(self.code)


def wall_timeout_s(limit_s: float) -> float:
    """Return the wall-clock timeout, in seconds, for a process with this limit of CPU time."""
    return 2 * limit_s + 10


class GraderProcess:
    """A process that does one job. Its imports take longer than most checks, so you can start it early."""

    def __init__(self, ahead_of: Exercise | None = None) -> None:
        """Start the process. While it waits for a job, it preloads the checks of the exercise `ahead_of`."""
        self._stderr = tempfile.TemporaryFile()  # noqa: SIM115  # `close` closes it
        self._used = False
        self._process = OS.start_python(
            ["-c", START.format(ahead_of and ahead_of.found_by)],
            # Neither the order of a set nor the caller's taste in imports may change a grade.
            {**same_imports(), "PYTHONHASHSEED": "0", "PYTHON_LAZY_IMPORTS": "normal"},
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=self._stderr,
        )

    @property
    def pid(self) -> int:
        """Return the process ID of the grader."""
        return self._process.pid

    def run(self, job: Job, report: Report | None = None) -> GraderOutput:
        """Send a job to the process, wait until it exits, and return its output. Call this only once.

        `report` gets status updates, in another thread. A timeout or a crash shows in the output's exit code.
        The job gets a new secret, and only answers with that count. It goes through stdin, hidden from `ps`.
        """
        self._used = True
        # A virus scanner may still have one of its files open at the end. That must not cost the verdict.
        scratch = tempfile.TemporaryDirectory(prefix="kvlab-check-", ignore_cleanup_errors=True)
        with self._stderr as stderr, scratch as folder:
            secret, wait_s = secrets.token_hex(16), wall_timeout_s(job.limit_s)
            answer, traceback = AnswerReader(Path(folder, "answer"), secret), Path(folder, "traceback")
            whole = replace(job, folder=folder, secret=secret, wait_s=wait_s)
            watchdog = Watchdog(self._process, Limits(job.limit_s, wait_s, job.memory_mb), traceback.exists)
            try:
                # Without the first, a grader would outlive its terminal.
                with exiting_on_ending(), watchdog, _reporting_status(report, answer):
                    self._process.communicate(msgspec.json.encode(whole), timeout=None)
            finally:
                self.kill()
                self._process.wait()
            stderr.seek(max(0, stderr.seek(0, os.SEEK_END) - 4000))
            words = "\n".join(stderr.read().decode(errors="replace").strip().splitlines()[-5:])
            where = traceback.read_text(encoding="utf-8", errors="replace") if traceback.exists() else None
            answer.read_new_lines()
            code = self._process.returncode
            found = answer.results, answer.questions, answer.challenge
            exceeded = watchdog.exceeded or {OS.out_of_cpu: Limit.CPU, Ending.MEMORY: Limit.MEMORY}.get(code)
            return GraderOutput(tuple(answer.verdicts), words, where, code, *found, exceeded)

    def kill(self) -> None:
        """End the process, and all that it started. Any thread may call this."""
        OS.kill_group(self._process)

    def close(self) -> None:
        """Kill the process if it never got a job. Otherwise do nothing, because `run` cleans up."""
        if not self._used:
            self._used = True
            self.kill()
            self._process.communicate(b"", timeout=None)
            self._stderr.close()


@contextlib.contextmanager
def _reporting_status(report: Report | None, answer: AnswerReader) -> Iterator[None]:
    """Pass the grader's latest status to `report` from another thread, during a `with` block."""
    ended = threading.Event()

    def report_until_ended() -> None:
        while report is not None and not ended.wait(REPORT_S):
            answer.read_new_lines()
            report(answer.status)

    thread = threading.Thread(target=report_until_ended, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()


def check_piece(
    exercise: Exercise,
    piece: Path,
    options: CheckOptions = CheckOptions(),  # noqa: B008  # it's frozen
    *,
    process: GraderProcess | None = None,
    report: Report | None = None,
) -> Verdict:
    """Check the reader's file `piece` in a new subprocess, or in the unused `process`. Return the verdict.

    Only a DesignExercise calls `report` with its status, and uses the cache. A cached verdict leaves
    `process` running. Raises PieceGone if the file disappears, or KvlabError for a bug in the grader.
    """
    empty, cache = exercise.empty_verdict(piece, options.seed), None
    if exercise.is_design and options.caching is not Caching.OFF:
        with contextlib.suppress(OSError):  # the grader says what is wrong with the file
            cache = ResultCache(exercise, piece, options)
    if cache and (stored := cache.verdict()):
        return stored
    limit_s = options.limit_s or exercise.limit_s
    job = Job(
        exercise.found_by,
        {str(piece): options},
        limit_s,
        options.memory_mb,
        known=cache.parts if cache else None,
    )
    try:
        output = (process or GraderProcess()).run(job, report if exercise.is_design else None)
    except OSError as error:  # no memory for a process, or no room for its files
        return _without_grade(empty, f"the system refused what the checks need: {error.strerror}")
    if not piece.is_file():
        raise PieceGone(f"{piece} isn't there any more. Put it back, and check it again")
    verdict = output.verdicts[0] if output.verdicts else _unfinished_verdict(exercise, empty, output, limit_s)
    if cache:
        cache.store(output.results, verdict)
    return verdict


def challenge_in_a_process(
    exercise: Exercise,
    passed: Verdict,
    options: CheckOptions,
    process: GraderProcess | None = None,
    report: Report | None = None,
) -> Challenge:
    """Run the open challenge on the file of this verdict. Whatever goes wrong is the result's `problem`."""
    limit_s, passed_digest = options.challenge_limit_s, passed.checks[0].digest
    job = Job(
        exercise.found_by, {passed.piece: options}, limit_s, options.memory_mb, passed_digest=passed_digest
    )
    try:
        output = (process or GraderProcess()).run(job, report)
    except OSError as error:
        return Challenge(problem=f"the system refused what the search needs: {error.strerror}")
    return output.challenge or Challenge(problem=_why_the_search_ended(output, limit_s))


def _why_the_search_ended(output: GraderOutput, limit_s: float) -> str:
    if output.ended_from_outside:
        return SEARCH_STOPPED
    if output.exceeded is Limit.CPU:
        return f"the search needed more than {limit_s:g} s of this machine's processor"
    if output.exceeded is Limit.WALL:
        return f"the search wasn't done after {wall_timeout_s(limit_s):g} s"
    if output.exceeded is Limit.MEMORY:
        return "the search used up all its memory"
    if output.code == Ending.BUG:
        last_line = output.stderr.rpartition("\n")[2]
        return f"kvlab has a bug: {last_line}"
    return "the process of the search ended too early"


def _unfinished_verdict(exercise: Exercise, empty: Verdict, output: GraderOutput, limit_s: float) -> Verdict:
    """Return the blank verdict `empty` with a `problem` that says why the grader exited without a verdict.

    `limit_s` was its CPU limit. A machine's fault counts as no grade. Raises KvlabError for a grader's bug.
    """
    if name := output.ended_from_outside:
        return _without_grade(empty, f"their process was ended from outside ({name}). Maybe memory was short")
    if output.traceback is None or output.code == Ending.BUG:
        raise KvlabError(f"the grader has a bug. It isn't your fault:\n{output.stderr}")
    found = re.search(rf'File "{re.escape(empty.piece)}", line (\d+)', output.traceback)
    line = int(found[1]) if found else 0
    if output.exceeded is Limit.WALL:
        # We can't tell code that waits for a lock from a machine that has no time for it.
        place = f" Does line {line} wait for something?" if line else ""
        said = f"they weren't done after {wall_timeout_s(limit_s):g} s. Is this machine very busy?{place}"
        return _without_grade(empty, said)
    if output.exceeded is Limit.CPU and exercise.is_design:
        # A design's budgets are in simulated time. A faster machine might have finished.
        return _without_grade(empty, f"they needed more than {limit_s:g} s of this machine's processor")
    if output.exceeded is Limit.CPU:
        said = f"the checks took longer than {limit_s:g} s, so they were ended"
        empty = replace(empty, seconds=limit_s)
    elif output.exceeded is Limit.MEMORY:
        said = "your code used up all its memory"
    else:
        said = "the process ended at once. Maybe your code called os._exit, or crashed in C"
    return replace(empty, problem=loader.failure_of(PieceFailed(empty.piece, line, said)))


def _without_grade(empty: Verdict, reason: str) -> Verdict:
    """Return the blank verdict `empty` marked as no grade, because the machine failed for this `reason`."""
    problem = Failure(got=f"the checks couldn't finish: {reason}", file=Path(empty.piece).name)
    return replace(empty, problem=problem, accident=reason)
