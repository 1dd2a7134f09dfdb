"""The processor time of `kvlab check` with the same file, compared with the last release."""

from __future__ import annotations

import os
import resource
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import click

from bench.figure import Figure, Ratio, divided
from bench.simulator import RELEASE, ROOT, unpack_release
from tests.mydb.edits import WRONG, edited

ROUNDS = 3
AT_MOST = 1.3
MISTAKES = (
    (1, "evicts_the_least_recently_used"),
    (2, "recovers_after_a_cut"),
    (3, "shares_fairly"),
    (4, "survives_a_death"),
    (5, "reads_the_newest"),
    (6, "keeps_concurrent_writes"),
    (7, "notices_a_death"),
    (7, "sends_few_messages"),
    (8, "hands_back"),
    (9, "repairs_after_a_restart"),
    (9, "is_quiet_when_replicas_agree"),
    (9, "repairs_with_few_bytes"),
)
"""The checks for which we take a wrong file from the tests. Four of them measure a number."""
PASSING = (5, 9)


def measure() -> Iterator[Figure]:
    with TemporaryDirectory(prefix="kvlab-release-") as name:
        release, folder = Path(name), Path(name, "work")
        if problem := unpack_release(release):
            click.echo(f"Not measured: reports, compared with release {RELEASE}. {problem}", err=True)
            return
        folder.mkdir()
        subprocess.run(
            [sys.executable, "-m", "compileall", "-q", release / "kvlab", ROOT / "kvlab"], check=True
        )
        medians = []
        for chapter, check in MISTAKES:
            ratios = _ratios(release, chapter, _wrong_file(release, chapter, check, folder), exit_code=1)
            medians.append(median(ratios))
            yield Ratio(f"report on mydb-{chapter}, {check} / last release", ratios, at_most=AT_MOST)
        yield Ratio("these reports / last release", medians, at_most=AT_MOST)
        for chapter in PASSING:
            ratios = _ratios(release, chapter, edited(chapter, {}, folder), exit_code=0)
            yield Ratio(f"mydb-{chapter} with a right file / last release", ratios)


def _wrong_file(release: Path, chapter: int, check: str, folder: Path) -> Path:
    """Return the first one that the release notices too. Its checks miss some mistakes that ours find."""
    pieces = (edited(chapter, edits, folder) for edits in WRONG[chapter, check])
    return next(piece for piece in pieces if _check(release, chapter, piece).returncode == 1)


def _ratios(release: Path, chapter: int, piece: Path, exit_code: int) -> list[float]:
    ours, theirs = [], []
    for _ in range(ROUNDS):  # in turns, so a busy moment slows down both
        ours.append(_seconds(ROOT, chapter, piece, exit_code))
        theirs.append(_seconds(release, chapter, piece, exit_code))
    return divided(ours, theirs)


def _seconds(code: Path, chapter: int, piece: Path, exit_code: int) -> float:
    """Return the processor time of the command and its grader."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = _check(code, chapter, piece)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    assert (done.returncode, done.stderr) == (exit_code, b""), done
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime


def _check(code: Path, chapter: int, piece: Path) -> subprocess.CompletedProcess[bytes]:
    command = [sys.executable, "-P", "-m", "kvlab", "check", f"mydb-{chapter}", "--piece", piece.name]
    env = os.environ | {"PYTHONPATH": str(code), "XDG_STATE_HOME": str(piece.parent)}
    return subprocess.run(command, cwd=piece.parent, env=env, capture_output=True, check=False)
