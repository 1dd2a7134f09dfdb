"""Run the lab in a page: Textual in a worker of the browser, its terminal an xterm.js in the page.

The worker sets `PageDriver.page` and `opened`, calls `open_lab`, and passes each key with
`PageDriver.current.receive`.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any, ClassVar

import msgspec
from msgspec.structs import replace
from textual import events
from textual._xterm_parser import XTermParser
from textual.app import App
from textual.driver import Driver
from textual.geometry import Size
from textual.message import Message

from kvlab.config import ClusterConfig
from kvlab.course.mydb.step import mydb
from kvlab.design.loader import declared
from kvlab.lab.app import LabApp, run_lab
from kvlab.lab.crash_report import LabCrashed
from kvlab.lab.defaults import default_config
from kvlab.lab.drawing.theme import theme_for
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.web.own_code import own_code
from kvlab.world.sim import SimWorld

BEGIN = "\x1b[?1049h\x1b[?1000h\x1b[?1003h\x1b[?1006h\x1b[?25l\x1b[?2004h"
"""Take the alternate screen, ask for the mouse and for pasted text, and hide the cursor."""

END = "\x1b[?1049l\x1b[?1000l\x1b[?1003l\x1b[?25h"

ESCAPE_S = 0.05
"""How long to wait after an Esc. If nothing follows, it was the key, and no escape sequence."""


class PageDriver(Driver):
    """Textual's terminal, without a thread or a file."""

    current: ClassVar[PageDriver]
    page: ClassVar[Callable[[str], None]]
    """Shows text on the page's terminal."""
    opened: ClassVar[Callable[[int], None]]
    """Tells the page that the lab has gone on to our database of this chapter."""
    size: ClassVar[tuple[int, int]] = (120, 40)

    def __init__(self, app: App[Any], **options: Any) -> None:
        super().__init__(app, **options)
        PageDriver.current = self
        self.parser = XTermParser()
        self._chapter: int | None = None  # of the last picture

    def write(self, data: str) -> None:
        type(self).page(data)
        if isinstance(self._app, LabApp) and self._app.pane is not None:
            chapter = self._app.driver.config.number
            if chapter and self._chapter not in (None, chapter):
                type(self).opened(chapter)
            self._chapter = chapter

    def start_application_mode(self) -> None:
        self.write(BEGIN)
        self.resize(*self.size)

    def disable_input(self) -> None:
        """Do nothing: after the end, no one listens."""

    def stop_application_mode(self) -> None:
        self.write(END)

    def resize(self, columns: int, rows: int) -> None:
        """Tell the lab how large its terminal is now."""
        self._app.post_message(events.Resize(Size(columns, rows), Size(columns, rows)))

    def receive(self, data: str) -> None:
        """Handle what the terminal sends: keys, mouse events and pasted text."""
        self._process(self.parser.feed(data))
        if data.endswith("\x1b"):
            asyncio.get_running_loop().call_later(ESCAPE_S, lambda: self._process(self.parser.tick()))

    def _process(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self.process_message(message)

    def send_message(self, message: Message) -> None:
        self._app.post_message(message)


async def open_lab(stage: int, texts: str = "{}") -> None:
    """Run the lab on the simulator, until the reader quits.

    `texts`: the reader's pieces for all nodes, a JSON object with the text of each one, by chapter.
    """
    code = own_code(stage, msgspec.json.decode(texts, type=dict[int, str]))
    await _run(default_config(stage, code))


async def open_mydb(chapter: int, text: str) -> None:
    """Run the lab with this text as the reader's database, on as many servers as its chapter has."""
    of = mydb(chapter)
    config = default_config(declared(_saved(of.piece, text)))
    await _run(replace(config, nodes=of.nodes, timeout_ms=of.timeout_ms))


def _saved(name: str, text: str) -> Path:
    path = Path(name).absolute()
    path.write_text(text, encoding="utf-8")
    return path


async def _run(config: ClusterConfig) -> None:
    loop = asyncio.get_running_loop()
    with contextlib.suppress(
        AttributeError
    ):  # Textual asks for eager tasks, which the browser's loop can't make
        loop.set_task_factory = lambda factory: None  # type: ignore[method-assign]
    try:
        await run_lab(LabApp(SimDriver(SimWorld(config)), theme_for(ascii=False)))
    except LabCrashed as crash:
        raise crash.__cause__ or crash from None  # the report is in a folder that nobody can open
