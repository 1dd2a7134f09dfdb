"""Grading: check each piece in its own process. If the process crashes or hangs, there's still a verdict."""

from __future__ import annotations

import contextlib
import os
import re
import secrets
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

import msgspec

from kvlab.course.guard import TICK_S
from kvlab.course.pieces import Chapter, PieceFailed
from kvlab.course.verdict import Failure, Verdict
from kvlab.errors import KvlabError, UserError
from kvlab.world.imports import same_imports

LIMIT_S = 60.0
"""The most seconds for one piece. After two seconds of computing, course/guard.py ends an endless loop. This
limit is for what no signal can interrupt, such as computing a number with a billion digits."""

MEMORY_MB = 1024

START = "import gc; gc.disable(); from kvlab.course import grader; gc.freeze(); gc.enable(); grader.main()"
"""Start without garbage collection: imports create no garbage, and searching takes a tenth of the time."""


def check_piece(
    chapter: Chapter,
    piece: Path,
    *,
    seed: int = 1,
    only: Sequence[str] = (),
    whole: bool = True,
    limit_s: float = LIMIT_S,
    memory_mb: int = MEMORY_MB,
    tick_s: float = TICK_S,
) -> Verdict:
    """Check one piece in its own process. Raises PieceGone, or KvlabError if that process has a bug."""
    job = {
        "chapter": chapter.number, "pieces": [str(piece)], "seed": seed, "only": [list(only)],
        "megabytes": memory_mb, "whole": whole, "tick_s": tick_s,
    }  # fmt: skip
    answer = run(job, limit_s)
    if not piece.is_file():
        raise PieceGone(f"{piece} isn't there any more. Put it back, and check it again")
    if answer.verdicts:
        return answer.verdicts[0]
    empty = Verdict(chapter.number, chapter.title, str(piece), seed, ())
    if answer.traceback.startswith("Timeout"):  # as faulthandler begins
        found = re.search(rf'File "{re.escape(str(piece))}", line (\d+)', answer.traceback)
        said = f"the checks took longer than {limit_s:g} s, so they were ended"
        problem = PieceFailed(piece, int(found[1]) if found else 0, said).failure
        return msgspec.structs.replace(empty, problem=problem, seconds=limit_s)
    got = "the process ended at once. "
    got += "Maybe your code called os._exit, crashed in C, or used too much memory"
    if "MemoryError" in answer.stderr:
        got = "your code used up all its memory"
    elif answer.stderr:
        raise KvlabError(f"the grader has a bug. It isn't your fault:\n{answer.stderr}")
    return msgspec.structs.replace(empty, problem=Failure(got=got, file=piece.name))


class PieceGone(UserError):
    """The reader's file disappeared before it had a verdict."""


class GraderOutput(msgspec.Struct, frozen=True):
    """What a grader's process has left behind."""

    verdicts: tuple[Verdict, ...]
    stderr: str
    """The last lines on stderr."""
    traceback: str
    """Where the code was when its time was up."""


Answer = GraderOutput  # its name in the released versions


def run(job: dict[str, object], limit_s: float) -> GraderOutput:
    """Run the grader's process, and end all processes that it started.

    The job goes in through stdin, because `ps` would show the seed. It contains a new secret each time. Only
    the grader knows it, so a line without it isn't a verdict.
    """
    with tempfile.TemporaryDirectory(prefix="kvlab-check-") as folder, tempfile.TemporaryFile() as stderr:
        answer, traceback = Path(folder, "answer"), Path(folder, "traceback")
        sign = secrets.token_hex(16)
        whole = {**job, "folder": folder, "seconds": limit_s, "sign": sign}
        process = subprocess.Popen(
            [sys.executable, "-c", START],
            env=same_imports(),
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=stderr,
            start_new_session=True,
        )
        try:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.communicate(msgspec.json.encode(whole), timeout=limit_s + 5)
        finally:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        stderr.seek(max(0, stderr.seek(0, os.SEEK_END) - 4000))
        words = stderr.read().decode(errors="replace")
        verdicts = tuple(_signed(answer, sign.encode()))
        where = traceback.read_text(encoding="utf-8", errors="replace") if traceback.exists() else ""
    return GraderOutput(verdicts, "\n".join(words.strip().splitlines()[-5:]), where)


def _signed(answer: Path, sign: bytes) -> Iterator[Verdict]:
    """Read the verdicts that the grader itself has written."""
    if not answer.exists():
        return
    for line in answer.read_bytes().splitlines():
        if line.startswith(sign):
            with contextlib.suppress(msgspec.MsgspecError):
                yield msgspec.json.decode(line.removeprefix(sign), type=Verdict)
