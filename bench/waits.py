"""How long a reader waits in a terminal, by the clock, compared with the last release."""

from __future__ import annotations

import os
import pty
import re
import select
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from itertools import count
from pathlib import Path
from statistics import median

from bench.figure import Figure
from bench.release import ROOT, no_slower, with_release
from bench.verdict import TYPING_S
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.mydb.edits import WRONG, edited

SILENCE_S = 600
SLOW_FILE = Path(__file__).with_name("slow_first_step.txt")
MISTAKES = {8: "hands_back", 9: "repairs_with_few_bytes"}
"""The checks whose first wrong file of the tests asks for a tip, and is played."""

VERDICT = r"\d+ of \d+ (fails|is next)|all \d+ checks pass"
OWN_PASS = r"chapter's own \d+ milestones pass"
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
        step, changed = mydb(chapter), f"{text}\nSAVE = {next(_saves)}\n"
        (self.folder / step.place).mkdir(exist_ok=True)
        (self.folder / step.place / step.piece).write_text(changed, encoding="utf-8")


Readers = tuple[Reader, Reader]
"""One with this code, and one with the last release."""


class Watch:
    """`kvlab watch` on a terminal."""

    def __init__(self, reader: Reader, chapter: int) -> None:
        self._reader, self._chapter, self._output = reader, chapter, ""
        self._terminal, its = pty.openpty()
        command = _kvlab(f"watch {mydb(chapter).name}")
        self._process = subprocess.Popen(
            command, cwd=reader.folder, env=reader.env, stdin=its, stdout=its, stderr=its
        )
        os.close(its)
        self._wait_for(WHOLE_SCREEN)

    def save(self, text: str, news: str) -> float:
        """Return the seconds until the screen has this news. Then wait until it's complete."""
        time.sleep(TYPING_S)
        self._output, began = "", time.monotonic()
        self._reader.save(self._chapter, text)
        shown = self._wait_for(f"{news}|{WHOLE_SCREEN}")
        assert re.search(news, self._output), self._output
        self._wait_for(WHOLE_SCREEN)
        return shown - began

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


def milestone_files(chapter: int) -> list[str]:
    """Return our file after each milestone that changes it. The last one is the finished file."""
    numbers = range(1, len(mydb(chapter).milestones) + 1)
    return [*dict.fromkeys(solution_text(chapter, number) for number in numbers)]


def measure() -> Iterator[Figure]:
    return with_release(_against_release)


def _against_release(release: Path) -> Iterator[Figure]:
    readers = Reader(ROOT, release / "now"), Reader(release, release / "old")
    yield from no_slower("verdict after a milestone, median", partial(_median_verdict_s, readers))
    for chapter in range(5, 10):
        one_round = partial(_save_s, readers, chapter, solution_text(chapter), OWN_PASS)
        yield from no_slower(f"own milestones of mydb-{chapter} pass", one_round)
    slow = SLOW_FILE.read_text(encoding="utf-8")
    yield from no_slower("verdict on a slow file of mydb-9", partial(_save_s, readers, 9, slow, VERDICT))
    yield from no_slower("a whole pass of mydb-9", partial(_whole_pass_s, readers))
    for chapter, check in MISTAKES.items():
        name, wrong = f"mydb-{chapter}", edited(chapter, WRONG[chapter, check][0], release)
        for reader in readers:
            reader.save(chapter, wrong.read_text(encoding="utf-8"))
            reader.seconds(f"check {name}", 1)
        for line, exit_code in (f"hint {name}", 0), (f"check {name} --play", 1):
            yield from no_slower(f"{line} after a verdict", partial(_command_s, readers, line, exit_code))


def _median_verdict_s(readers: Readers) -> tuple[float, float]:
    """Save our file after each milestone of chapters 6 to 9. The two versions take turns."""
    ours, theirs = [], []
    for chapter in range(6, 10):
        with closing(Watch(readers[0], chapter)) as now, closing(Watch(readers[1], chapter)) as old:
            for text in milestone_files(chapter):
                ours.append(now.save(text, VERDICT))
                theirs.append(old.save(text, VERDICT))
    return median(ours), median(theirs)


def _save_s(readers: Readers, chapter: int, text: str, news: str) -> tuple[float, float]:
    with closing(Watch(readers[0], chapter)) as now, closing(Watch(readers[1], chapter)) as old:
        return now.save(text, news), old.save(text, news)


def _whole_pass_s(readers: Readers) -> tuple[float, float]:
    for reader in readers:
        reader.save(9, solution_text(9))
    return _command_s(readers, "check mydb-9", 0)


def _command_s(readers: Readers, line: str, exit_code: int) -> tuple[float, float]:
    now, old = readers
    return now.seconds(line, exit_code), old.seconds(line, exit_code)
