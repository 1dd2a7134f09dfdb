"""Compare this code with the last release, whose files come from git."""

from __future__ import annotations

import os
import subprocess
import sys
import zipfile
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import click

from bench.figure import Figure, Ratio

ROOT = Path(__file__).resolve().parent.parent
RELEASE = "f7638ab5"
"""The commit of the last release."""
SLOWER_AT_MOST = 1.1
"""The limit of every time, divided by the release's time. The tenth is the tolerance for noise."""
ROUNDS_MAX = 3


class Run(NamedTuple):
    """A finished program."""

    processor_s: float
    """Its processor time, including that of the children that it has waited for."""
    output: str


def with_release(compare: Callable[[Path], Iterator[Figure]]) -> Iterator[Figure]:
    """Call `compare` with a folder that has the last release. If git can't supply it, only say so."""
    with TemporaryDirectory(prefix="kvlab-release-") as name:
        release = Path(name)
        if not unpack_release(release):
            return
        packages = release / "kvlab", ROOT / "kvlab"  # or the first round would time the compiler
        subprocess.run([sys.executable, "-m", "compileall", "-q", *packages], check=True)
        yield from compare(release)


def unpack_release(folder: Path) -> bool:
    """Put the last release's files into this folder. If that fails, say why, and return False."""
    archive = folder / "release.zip"
    command = ["git", "-C", str(ROOT), "archive", "-0", f"--output={archive}", RELEASE]
    left_out = f"  left out: the comparison with release {RELEASE}."
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    except FileNotFoundError:
        click.echo(f"{left_out} Its code comes from git, which isn't installed.", err=True)
        return False
    if done.returncode:
        why = f"That needs a clone with the whole history, but git says: {done.stderr.strip()}"
        click.echo(f"{left_out} {why}", err=True)
        return False
    with zipfile.ZipFile(archive) as files:
        files.extractall(folder)
    return True


def no_slower(what: str, one_round: Callable[[], tuple[float, float]], unit: str = "s") -> Iterator[Figure]:
    """Yield the ratio to the release with its limit, and then our own time.

    `one_round` returns our time and the release's. A ratio fails only if every round exceeds the limit, so
    the first round within the limit is the last.
    """
    ratios, times = [], []
    for _ in range(ROUNDS_MAX):
        ours, theirs = one_round()
        ratios.append(ours / theirs)
        times.append(ours)
        if ratios[-1] <= SLOWER_AT_MOST:
            break
    yield Ratio(f"{what} / last release", ratios, at_most=SLOWER_AT_MOST)
    yield Figure(what, times, unit)


def side_by_side(release: Path, arguments: Sequence[str | Path]) -> tuple[Run, Run]:
    """Run Python with these arguments twice: with this kvlab, and with the release's.

    Both run at once, and on Linux on the same core. So a busy moment slows down both.
    """
    with ThreadPoolExecutor(2) as threads:
        ours, theirs = threads.map(lambda code: _run(code, arguments), (ROOT, release))
    return ours, theirs


def _run(code: Path, arguments: Sequence[str | Path]) -> Run:
    """Run Python in an empty folder, with the kvlab in `code`. Raises CalledProcessError if it fails."""
    if sys.platform == "linux":
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})  # only this thread, and its children
    command = [sys.executable, "-P", *map(str, arguments)]
    with TemporaryDirectory() as folder:
        env = os.environ | {"PYTHONPATH": str(code), "XDG_STATE_HOME": folder}
        with subprocess.Popen(command, cwd=folder, env=env, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            output = process.stdout.read()
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        click.echo(f"With the kvlab in {code}:\n{output}", err=True)
        raise subprocess.CalledProcessError(process.returncode, command)
    return Run(usage.ru_utime + usage.ru_stime, output)


def command_s(release: Path, *arguments: str | Path) -> tuple[float, float]:
    """Return the processor time of `kvlab ARGUMENTS` with this code, and with the release."""
    ours, theirs = side_by_side(release, ["-m", "kvlab", *arguments])
    return ours.processor_s, theirs.processor_s
