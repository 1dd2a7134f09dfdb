"""How long a reader waits in a terminal, by the clock, compared with 0.9.0 and the same file."""

from __future__ import annotations

import os
import pty
import re
import select
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import closing
from itertools import count
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import click

from bench.figure import Figure, Ratio, divided
from bench.simulator import BEFORE_MILESTONES, ROOT, unpack_release
from bench.verdict import TYPING_S
from kvlab.course.exercise_interface import mydb
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.task import task
from tests.mydb.edits import WRONG, edited

ROUNDS = 3
SILENCE_S = 600
SLOW_FILE = Path(__file__).with_name("slow_first_step.txt")
MISTAKES = {8: "hands_back", 9: "repairs_with_few_bytes"}
"""The checks whose first wrong file of the tests asks for a tip, and is played."""

VERDICT = r"\d+ of \d+ (fails|is next)|all \d+ checks pass"
OWN_PASS = r"chapter's own \d+ milestones pass"
PASS = r"all \d+ checks pass"
WHOLE_SCREEN = "q: quit"

_saves = count()


class Reader:
    """A workspace, and the kvlab in the folder `code`."""

    def __init__(self, code: Path, home: Path) -> None:
        home.mkdir()
        self.env = os.environ | {"PYTHONPATH": str(code), "HOME": str(home), "XDG_STATE_HOME": str(home)}
        self.env |= {"TERM": "xterm", "COLUMNS": "80", "LINES": "24"}
        self.folder = home
        self.seconds("init kv", exit_code=0)
        self.folder = home / "kv"

    def seconds(self, line: str, exit_code: int) -> float:
        began = time.monotonic()
        done = subprocess.run(
            _kvlab(line), cwd=self.folder, env=self.env, input=b"", capture_output=True, check=False
        )
        assert done.returncode == exit_code, done
        return time.monotonic() - began

    def save(self, chapter: int, text: str) -> None:
        """Add a new statement, so no stored result fits."""
        of = mydb(chapter)
        (self.folder / of.place / of.piece).write_text(f"{text}\nSAVE = {next(_saves)}\n", encoding="utf-8")


class Watch:
    """`kvlab watch` on a terminal."""

    def __init__(self, reader: Reader, chapter: int) -> None:
        self._reader, self._chapter, self._output = reader, chapter, ""
        self._terminal, its = pty.openpty()
        command = _kvlab(f"watch mydb-{chapter}")
        self._process = subprocess.Popen(
            command, cwd=reader.folder, env=reader.env, stdin=its, stdout=its, stderr=its
        )
        os.close(its)
        self._wait_for(WHOLE_SCREEN)

    def save(self, text: str, first_news: str) -> tuple[float, float]:
        """Return the seconds until the screen has this news, and until it's complete."""
        time.sleep(TYPING_S)
        self._output, began = "", time.monotonic()
        self._reader.save(self._chapter, text)
        first = self._wait_for(f"{first_news}|{WHOLE_SCREEN}")
        assert re.search(first_news, self._output), self._output
        return first - began, self._wait_for(WHOLE_SCREEN) - began

    def _wait_for(self, pattern: str) -> float:
        while not re.search(pattern, self._output):
            assert select.select([self._terminal], [], [], SILENCE_S)[0], self._output
            self._output = self._output[-5000:] + os.read(self._terminal, 65536).decode(errors="replace")
        return time.monotonic()

    def close(self) -> None:
        os.write(self._terminal, b"q")
        self._process.wait()
        os.close(self._terminal)


def _kvlab(line: str) -> list[str]:
    return [sys.executable, "-P", "-m", "kvlab", *line.split()]


def measure() -> Iterator[Figure]:
    with TemporaryDirectory(prefix="kvlab-release-") as name:
        release = Path(name)
        if problem := unpack_release(release, parts=(), commit=BEFORE_MILESTONES):
            click.echo(f"Not measured: the waits, compared with 0.9.0. {problem}", err=True)
            return
        subprocess.run(
            [sys.executable, "-m", "compileall", "-q", release / "kvlab", ROOT / "kvlab"], check=True
        )
        now, old = Reader(ROOT, release / "now"), Reader(release, release / "old")
        yield from _saves_in_watch(now, old)
        yield from _commands(now, old)


def _compared(what: str, ours: Sequence[float], theirs: Sequence[float], at_most: float) -> Iterator[Figure]:
    yield Ratio(f"{what} / 0.9.0", divided(ours, theirs), at_most=at_most)
    yield Figure(what, ours, "s")


def _saves_in_watch(now: Reader, old: Reader) -> Iterator[Figure]:
    verdicts, reports, theirs = [], [], []
    for chapter in range(5, 10):
        texts = [solution_text(chapter, done) for done in range(1, len(task(chapter).milestones) + 1)]
        with closing(Watch(now, chapter)) as watch, closing(Watch(old, chapter)) as old_watch:
            for text in dict.fromkeys(texts if chapter > 5 else ()):  # some milestones need no new line
                verdict_s, report_s = watch.save(text, VERDICT)
                verdicts.append(verdict_s)
                reports.append(report_s)
                theirs.append(old_watch.save(text, WHOLE_SCREEN)[0])
            # The release says nothing about a chapter until all of its checks have passed.
            own_s, pass_s = watch.save(texts[-1], OWN_PASS)[0], old_watch.save(texts[-1], PASS)[0]
            yield from _compared(f"own milestones of mydb-{chapter} pass", [own_s], [pass_s], 0.25)
            if chapter == 9:
                slow = SLOW_FILE.read_text(encoding="utf-8")
                slow_s, old_s = watch.save(slow, VERDICT)[0], old_watch.save(slow, VERDICT)[0]
                yield from _compared("verdict on a slow file of mydb-9", [slow_s], [old_s], 0.05)
    what = f"{len(verdicts)} files of milestones"
    yield Ratio(f"verdict, median of {what} / 0.9.0", [median(divided(verdicts, theirs))], at_most=0.25)
    yield Figure(f"verdict on {what}", verdicts, "s")
    yield Figure("the same, with its lines", reports, "s")
    yield Figure("the same, in 0.9.0", theirs, "s")


def _commands(now: Reader, old: Reader) -> Iterator[Figure]:
    def in_turns(line: str, exit_code: int, new_text: str = "") -> tuple[list[float], list[float]]:
        """A busy moment then slows down both."""
        times: dict[Reader, list[float]] = {now: [], old: []}
        for reader in (now, old) * ROUNDS:
            if new_text:
                reader.save(9, new_text)
            times[reader].append(reader.seconds(line, exit_code))
        return times[now], times[old]

    yield from _compared("a whole pass of mydb-9", *in_turns("check mydb-9", 0, solution_text(9)), 0.6)
    for chapter, check in MISTAKES.items():
        name, wrong = f"mydb-{chapter}", edited(chapter, WRONG[chapter, check][0], now.folder.parent)
        for reader in (now, old):
            reader.save(chapter, wrong.read_text(encoding="utf-8"))
            reader.seconds(f"check {name}", 1)
        yield from _compared(f"hint {name} after a verdict", *in_turns(f"hint {name}", 0), 0.2)
        yield from _compared(f"--play of {name} after a verdict", *in_turns(f"check {name} --play", 1), 0.5)
