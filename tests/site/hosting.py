"""A web host that can fail, and the button that keeps its book."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from fnmatch import fnmatch
from functools import partial
from pathlib import Path
from threading import Event
from typing import Any, Literal

from playwright.sync_api import Locator, Page, expect

from kvlab.web.publish.serve import Files, SiteServer, running
from tests.site.exercise_page import PATIENCE_MS, button

KEEP = "Keep the book on this device"

Fault = int | Literal["gone", "hangs", "hangs halfway", "login"]


@dataclass
class Host:
    address: str = ""
    faults: dict[str, Fault] = field(default_factory=dict)
    """What happens to the paths that fit each pattern. A number is an HTTP status."""
    asked: list[str] = field(default_factory=list)
    goes_on: Event = field(default_factory=Event)
    """Ends the wait of all answers that hang."""
    not_found: bytes = b"Not found"
    cache_control: str = "no-store"
    """With this default, only the offline copy can stand in for the host."""


class HostedFiles(Files):
    def __init__(self, *request: Any, host: Host, directory: str) -> None:
        self.host = host
        super().__init__(*request, directory=directory)

    def do_GET(self) -> None:
        path = self.path.partition("?")[0]
        self.host.asked.append(path)
        fault = next((fault for pattern, fault in self.host.faults.items() if fnmatch(path, pattern)), None)
        file = Path(self.translate_path(path + "index.html" if path.endswith("/") else path))
        if fault == "hangs":
            self.host.goes_on.wait()
        if fault == "gone":
            self.close_connection = True
        elif fault == "login":
            self.answer(200, b"<h1>Log in first</h1>")
        elif isinstance(fault, int):
            self.answer(fault, b"<h1>Not the book</h1>")
        elif file.is_file():
            self.answer(200, file.read_bytes(), self.guess_type(file), hangs=fault == "hangs halfway")
        else:
            self.answer(404, self.host.not_found)

    def answer(self, status: int, body: bytes, kind: str = "text/html", *, hangs: bool = False) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Cache-Control", self.host.cache_control)
        self.end_headers()
        self.wfile.write(body[: len(body) // 2])
        if hangs:
            self.host.goes_on.wait()
        self.wfile.write(body[len(body) // 2 :])


@contextmanager
def hosting(folder: Path) -> Iterator[Host]:
    host = Host()
    server = SiteServer(("127.0.0.1", 0), partial(HostedFiles, host=host, directory=str(folder)))
    with running(server) as host.address:
        try:
            yield host
        finally:
            host.goes_on.set()


def box(page: Page) -> Locator:
    return page.locator("[data-offline]")


def box_says(page: Page, text: str) -> None:
    expect(box(page).get_by_role("status")).to_contain_text(text, timeout=PATIENCE_MS)


def keep(page: Page, until: str = "Ready") -> None:
    button(page, KEEP).click()
    box_says(page, until)
