"""Debug a design after its checks, in a process that has the terminal and the grader's PYTHONHASHSEED.

With another seed, a loop over a set would lead to another run than the reported one.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import msgspec

from kvlab.course.catalog import find_design_exercise
from kvlab.course.design_exercise import DesignExercise
from kvlab.course.engine.run_checks import cluster_of, run_checks
from kvlab.course.exercise_interface import Exercise
from kvlab.course.runner.debug_replay import debug_counterexample
from kvlab.course.runner.node_debugger import NodeDebugger
from kvlab.course.verdict import Verdict, decode_verdict
from kvlab.script.commands import StartCluster
from kvlab.script.debugger import Quit, design_breakpoints
from kvlab.script.parse import parse
from kvlab.system.signals import let_ctrl_c_kill, on_ctrl_c
from kvlab.text.wrapping import sentences
from kvlab.world.child_imports import same_imports

START = "import sys; from kvlab.course.runner import debug_process; debug_process.main(*sys.argv[1:])"


def debug_design(exercise: Exercise, verdict: Verdict) -> None:
    """Replay the verdict's first failure in an interactive debugger's process, and wait until that ends.

    If all checks passed, run them again and stop at each breakpoint(). If none could run, only print that.
    """
    print(flush=True)
    if verdict.first is None and not verdict.passed:
        print(sentences("The checks have no run to show, so the debugger doesn't open."))
        return
    # The child decides what Ctrl-C means.
    with tempfile.TemporaryDirectory(prefix="kvlab-verdict-") as folder, on_ctrl_c(lambda: None):
        file = Path(folder, "verdict.json")
        file.write_bytes(msgspec.json.encode(verdict))
        subprocess.run(
            [sys.executable, "-c", START, str(exercise.found_by), file],
            env={**same_imports(), "PYTHONHASHSEED": "0"},
            stdin=None if sys.stdin else subprocess.DEVNULL,
            check=False,
        )


def main(exercise_key: str, verdict_file: str) -> None:
    """Debug the verdict in this JSON file, and exit. `exercise_key` may be a teacher's project's path."""
    let_ctrl_c_kill()  # outside the prompt, Ctrl-C ends any loop at once
    sys.unraisablehook = lambda _: None  # after a simulation, unfinished coroutines are normal
    with suppress(Quit):
        _debug(find_design_exercise(exercise_key), decode_verdict(Path(verdict_file).read_bytes()))
    sys.stdout.flush()
    os._exit(0)  # at once, so no `finally` of a waiting method reaches a breakpoint


def _debug(exercise: DesignExercise, verdict: Verdict) -> None:
    """Replay the verdict's counterexample in the debugger, or else run its checks again."""
    piece, first = Path(verdict.piece).absolute(), verdict.first
    found = first.failure.counterexample if first and first.failure else None
    if found is None or not found.scenario:
        names = [check.name for check in verdict.checks] if first is None else [first.name]
        _debug_checks(exercise, piece, verdict.seed, names)
        return
    with design_breakpoints(lambda _: None):
        stage = cluster_of(exercise, piece, verdict.seed).stage
    scenario = parse(found.scenario)
    debug_counterexample(found, scenario, StartCluster(stage, scenario.cluster.given).config(), piece)


def _debug_checks(exercise: DesignExercise, piece: Path, seed: int, names: Sequence[str]) -> None:
    """Run these checks, and open the debugger at each breakpoint() in the reader's file."""
    debugger = NodeDebugger(piece)
    debugger.say(
        f"Running {names[0] if len(names) == 1 else 'the checks'} again, to stop at each breakpoint()."
    )
    with design_breakpoints(debugger.stop_at_breakpoint):
        for _ in run_checks(exercise, piece, seed, only=names, shrinks=False, mutes_loops=False):
            pass
    debugger.say("The run has ended." if debugger.has_stopped else "Your code has reached no breakpoint().")
