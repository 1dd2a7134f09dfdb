"""The lab runs in a web page, where no thread can start."""

from __future__ import annotations

import asyncio
import re
import signal
import sys
from pathlib import Path
from threading import Thread

import pytest
from textual import constants

from kvlab.course.mydb.step import mydb
from kvlab.web.terminal import PageDriver, open_lab, open_mydb

ESCAPES = re.compile(r"\x1b\[[\d;?]*[a-zA-Z]")
PATIENCE_S = 30


class PageLoop(asyncio.SelectorEventLoop):
    """The loop of Pyodide: a page has one thread, so what wants another one runs in it."""

    def run_in_executor(self, executor, work, *args):
        done = self.create_future()
        done.set_result(work(*args))
        return done


@pytest.mark.long
def test_lab_runs_in_a_page_without_threads(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    def refuse(self: Thread) -> None:
        raise RuntimeError("can't start new thread")  # as Pyodide says it

    async def visit() -> None:
        drawn: asyncio.Queue[str] = asyncio.Queue()
        monkeypatch.setattr(PageDriver, "page", drawn.put_nowait, raising=False)
        monkeypatch.setattr(PageDriver, "opened", (opened := []).append, raising=False)

        async def shows(text: str) -> None:
            seen = ""
            async with asyncio.timeout(PATIENCE_S):
                while text not in seen:
                    seen += ESCAPES.sub("", await drawn.get())

        lab = asyncio.create_task(open_lab(5))
        for text, key in ("5/5 up", "k2"), ("4/5 up", "6"), ("kvlab/stages/s05_quorum.py", "q"):
            await shows(text)
            PageDriver.current.receive(key)
        await lab

        lab = asyncio.create_task(open_mydb(2, mydb(2).solution_file.read_text(encoding="utf-8")))
        for text, key in ("3/3 up", "k2"), ("2/3 up", "q"):
            await shows(text)
            PageDriver.current.receive(key)
        await lab
        assert opened == []

    monkeypatch.setitem(sys.modules, "kvlab.lab.design.file_watcher", None)  # it imports what no page has
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "platform", "emscripten")
    for module in "lab.cluster_widget", "lab.terminal.base_app", "lab.tour_runner":
        monkeypatch.setattr(f"kvlab.{module}.IN_BROWSER", True)
    monkeypatch.setattr(signal, "signal", lambda *_: None)  # these tests go on afterward
    monkeypatch.setattr(constants, "DRIVER", "kvlab.web.terminal:PageDriver")
    monkeypatch.setattr(Thread, "start", refuse)
    with asyncio.Runner(loop_factory=PageLoop) as runner:
        runner.run(visit())
