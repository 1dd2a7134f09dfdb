"""Drive Firefox, and WebKit, which is Safari's engine. Playwright needs its own builds of both.

WebKit speaks WebDriver over HTTP. Firefox takes the same commands on a socket, its Marionette protocol.
"""

from __future__ import annotations

import json
import os
import shutil
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from subprocess import DEVNULL, PIPE, Popen
from typing import Any
from urllib.request import Request, urlopen

FIREFOX = shutil.which("firefox-esr") or "firefox"
"""Debian has the first name, and Ubuntu the second."""

PATIENCE_MS = 100_000
"""Time for a page to load Python on a busy machine."""

PREFERENCES = """user_pref("marionette.port", 0);
user_pref("network.dns.disabled", true);"""
"""Let Firefox choose a port, and ask no other host."""

SCREEN = ("Xvfb", "-displayfd", "1", "-screen", "0", "1280x900x24", "-nolisten", "tcp")
"""A screen that exists only in memory. It prints its number."""

WEBKIT = {"GDK_BACKEND": "x11", "LIBGL_ALWAYS_SOFTWARE": "1", "WEBKIT_DISABLE_DMABUF_RENDERER": "1"}
"""Let WebKit draw without a graphics card."""

PATHS = {
    "Navigate": "url",
    "ExecuteAsyncScript": "execute/async",
    "PerformActions": "actions",
    "SetTimeouts": "timeouts",
}
"""Where WebKit's driver takes a command, unless it's there under its own name."""

ASYNC = """const done = arguments[arguments.length - 1];
(async (...args) => { %s })(...arguments).then((value) => done({ value }), ({ stack }) => done({ stack }));"""
SAYS = """for (;;) {
    const shown = [...document.querySelectorAll(args[0])].filter(({ offsetParent }) => offsetParent);
    if (shown.some(({ innerText }) => innerText.includes(args[1]))) return;
    await new Promise((resolve) => setTimeout(resolve, 100));
}"""
MIDDLE = """const one = document.querySelector(args[0]);
one.scrollIntoView({ block: "center", behavior: "instant" });
const { x, y, width, height } = one.getBoundingClientRect();
return [x + width / 2, y + height / 2].map(Math.round);"""


class Browser:
    """A browser with one page. It does what a reader does."""

    def __init__(self, call: Callable[..., Any]) -> None:
        self.call = call
        self.call("SetTimeouts", script=PATIENCE_MS)

    def open(self, address: str) -> None:
        self.call("Navigate", url=address)

    def back(self) -> None:
        self.call("Back")

    def run(self, code: str, *args: object) -> Any:
        """Run the body of an async function in the page, and return its result."""
        result = self.call("ExecuteAsyncScript", script=ASYNC % code, args=args)
        assert "stack" not in result, result["stack"]
        return result.get("value")

    def says(self, selector: str, text: str) -> None:
        """Wait until the reader can see this text."""
        self.run(SAYS, selector, text)

    def click(self, selector: str) -> None:
        x, y = self.run(MIDDLE, selector)
        self._act("pointer", {"type": "pointerMove", "x": x, "y": y}, *_down_and_up("pointer", button=0))

    def type(self, text: str) -> None:
        self._act("key", *(step for letter in text for step in _down_and_up("key", value=letter)))

    def _act(self, device: str, *steps: dict[str, Any]) -> None:
        self.call("PerformActions", actions=[{"type": device, "id": device, "actions": steps}])


def _down_and_up(device: str, **what: Any) -> list[dict[str, Any]]:
    return [{"type": device + way, **what} for way in ("Down", "Up")]


@contextmanager
def running(*command: str, **options: Any) -> Iterator[Popen[bytes]]:
    with Popen(command, stderr=DEVNULL, **options) as program:
        try:
            yield program
        finally:
            program.terminate()


@contextmanager
def firefox(folder: Path) -> Iterator[Browser]:
    """Start Firefox, with a new profile in this folder."""
    (folder / "user.js").write_text(PREFERENCES)
    options = ("--headless", "--marionette", "--profile", str(folder))
    with running(FIREFOX, *options, env=os.environ | {"HOME": str(folder)}):
        while not (port := folder / "MarionetteActivePort").exists():
            time.sleep(0.1)
        with (
            closing(socket.create_connection(("127.0.0.1", int(port.read_text())))) as line,
            line.makefile("rb") as heard,
        ):

            def receive() -> Any:
                size = b"".join(iter(lambda: heard.read(1), b":"))
                return json.loads(heard.read(int(size)))

            def call(command: str, **details: Any) -> Any:
                data = json.dumps([0, 1, f"WebDriver:{command}", details]).encode()
                line.sendall(b"%d:%b" % (len(data), data))
                _, _, error, result = receive()
                assert not error, error
                return result.get("value", result)

            receive()  # it introduces itself
            call("NewSession")
            yield Browser(call)


@contextmanager
def webkit(folder: Path) -> Iterator[Browser]:
    """Start WebKitGTK's own small browser."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    [program] = Path("/usr/lib").glob("*/webkit2gtk-4.1/MiniBrowser")
    browser = {"webkitgtk:browserOptions": {"binary": str(program), "args": ["--automation"]}}
    with running(*SCREEN, stdout=PIPE) as screen:
        display = {"DISPLAY": f":{screen.stdout.readline().decode().strip()}", "HOME": str(folder)}
        with running("WebKitWebDriver", f"--port={port}", env=os.environ | WEBKIT | display):
            session = f"http://127.0.0.1:{port}/session"

            def post(address: str, **details: Any) -> Any:
                headers = {"Content-Type": "application/json"}
                with urlopen(Request(address, json.dumps(details).encode(), headers)) as found:
                    return json.load(found)["value"]

            while True:
                try:
                    found = post(session, capabilities={"alwaysMatch": browser})
                    break
                except OSError:  # it's still starting
                    time.sleep(0.1)
            session += f"/{found['sessionId']}/"
            yield Browser(
                lambda command, **details: post(session + PATHS.get(command, command.lower()), **details)
            )
