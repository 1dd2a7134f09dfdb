"""A grader's process: it reads one Job from stdin, checks its files, and writes down the verdicts.

    python -c "from kvlab.course.runner import grader_main; grader_main.main()" < JOB

child_process.py starts it. It imports the checker of a design only if it gets one.
"""

from __future__ import annotations

import gc
import importlib
import os
import sys
import tempfile
import traceback
from collections.abc import Callable
from contextlib import nullcontext
from pathlib import Path

import msgspec

from kvlab.course import checking
from kvlab.course.catalog import find_design_exercise, find_exercise
from kvlab.course.design_exercise import DesignExercise
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.step import mydb, mydb_step
from kvlab.course.pieces import loader
from kvlab.course.pieces.piece import Piece
from kvlab.course.runner.answer_file import Answer
from kvlab.course.runner.job import CheckOptions, Job
from kvlab.course.runner.piece_checker import PieceChecker
from kvlab.course.verdict import Ending, Key, PartResults, Verdict
from kvlab.script.debugger import design_breakpoints
from kvlab.system import OS, timers
from kvlab.system.interface import Clock, Limits
from kvlab.text.textfile import read_text

FILE_BYTES_MAX = 64 * 1024 * 1024
"""The most bytes in the answer, and in what the reader's code writes to stderr."""
KEPT_VARIABLES = ("KVLAB_PINNED", "SYSTEMROOT")
"""The environment that a check keeps. Windows needs the second one to load its libraries."""


def main(ahead_of: Key | None = None) -> None:
    """Read one Job from stdin, write its answers to the job's folder, and exit the process.

    While waiting for the job, preload what the checks of the exercise `ahead_of` need.
    """
    sys.unraisablehook = lambda _: None  # after a simulation, unfinished coroutines are normal
    OS.prepare_process()
    timers.reserve(Clock.WALL)  # turns off the simulator's guard. Ours counts CPU time
    if ahead_of is not None and not OS.has_input(sys.stdin, 0):  # the job may be there already
        _warm_up(find_exercise(ahead_of))
    gc.freeze()
    gc.enable()
    code = 0
    try:
        if text := sys.stdin.buffer.read():  # nothing: the program that started us has ended
            _run_job(msgspec.json.decode(text, type=Job))
    except MemoryError:
        code = Ending.MEMORY
    except Exception:
        traceback.print_exc(file=sys.__stderr__)
        code = Ending.BUG
    os._exit(code)  # at once, so the exit handlers of the reader's code don't run


def check_in_process(
    exercise: Exercise,
    piece: Path,
    options: CheckOptions,
    known: PartResults | None = None,
    on_answer: Callable[[Answer], object] = lambda _: None,
) -> Verdict:
    """Run the exercise's checks on the reader's file `piece` in this process, and return the verdict.

    Only a DesignExercise uses the last two arguments. `on_answer` gets its status updates. With `known`, the
    cached results to reuse, `on_answer` also gets each result that is worth caching.
    """
    if isinstance(exercise, Piece):
        return PieceChecker(exercise, piece, options).verdict()
    from kvlab.course.runner.design_checker import DesignChecker

    assert isinstance(exercise, DesignExercise)
    checker = DesignChecker(exercise, piece, options, on_status=lambda now: on_answer(Answer(status=now)))
    if known is not None:
        checker.on_result = lambda part, result: on_answer(Answer(results={part: result}))
    return checker.verdict(known)


def _warm_up(exercise: Exercise) -> None:
    """Run a short check on a starter file, so that a later job for this exercise waits for no import."""
    if isinstance(exercise, Piece):
        checking.play(f"cluster stage={exercise.number}\nput k v")  # the first cluster is three times as slow
        importlib.import_module("kvlab.course.pieces.host")
        loader.all_own_code(exercise.number, {exercise.number: exercise.starter})
        check_in_process(exercise, exercise.starter, CheckOptions(only=exercise.check_names[:1]))
    else:
        importlib.import_module("kvlab.course.engine.worker_pool")
        find_design_exercise(str(exercise.found_by)).import_checks()
        step = mydb(2)  # its starter fails at once, so this also loads what a trace needs
        check_in_process(step, step.starter_file, CheckOptions(run_all=False, restricted=False))


def _run_job(job: Job) -> None:
    """Set this process's resource limits, and do the job. Write the results to `answer` in its folder."""
    exercise = find_exercise(job.exercise)
    # A design's checks fork, so no thread may count their time by the clock. The watchdog does that anyway.
    wall_s = 0 if exercise.is_design else job.wait_s
    where = Path(job.folder, "traceback").open("w", encoding="utf-8")  # noqa: SIM115  # until the time is up
    OS.limit_process(Limits(job.limit_s, wall_s, job.memory_mb, FILE_BYTES_MAX), where)
    if exercise.is_design:
        timers.release(Clock.WALL)  # the guard of a replay would need a thread
    files = {Path(path).absolute(): options for path, options in job.files.items()}
    _hide_the_caller(job.folder)
    with Path(job.folder, "answer").open("wb") as file:

        def write(answer: Answer) -> None:
            file.write(answer.line(job.secret))
            file.flush()

        for path, options in files.items():
            importlib.invalidate_caches()
            with design_breakpoints(lambda _: None) if options.skips_breakpoints else nullcontext():
                if job.passed_digest:
                    from kvlab.course.runner.challenge_job import run_challenge

                    write(Answer(challenge=run_challenge(path, job.passed_digest, options, write)))
                elif job.questions is None:
                    write(Answer(check_in_process(exercise, path, options, job.known, write)))
                else:
                    from kvlab.course.mydb.mutation.search import questions_about

                    step, text = mydb_step(str(exercise.key)), read_text(path)
                    write(Answer(questions=questions_about(step, text, job.questions)))


def _hide_the_caller(scratch: str) -> None:
    """Move to an empty folder, and drop the environment. A student's feedback has what their code prints."""
    tempfile.tempdir = scratch  # so a kill leaves no file behind
    os.chdir(tempfile.mkdtemp())
    kept = {name: os.environ[name] for name in KEPT_VARIABLES if name in os.environ}
    os.environ.clear()
    os.environ.update(kept)
