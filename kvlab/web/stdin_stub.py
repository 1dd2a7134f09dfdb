"""In a page, the reader's code has no keyboard. Say so, or the browser's Python reports an I/O error."""

from __future__ import annotations

import io
import sys
from typing import NoReturn

NO_DEBUGGER = (
    "breakpoint() can't stop in a browser. Remove it, and print what you want to see. For a debugger, "
    "download your file, and run it with kvlab in a terminal"
)
NO_INPUT = "a debugger or input() waits for you to type, but in a browser, your code has no keyboard"


def _refuse_breakpoint(*_: object, **__: object) -> NoReturn:
    raise RuntimeError(NO_DEBUGGER)


class _NoInput(io.StringIO):
    def read(self, *_: object, **__: object) -> NoReturn:
        raise RuntimeError(NO_INPUT)

    readline = read


def install() -> None:
    """Change this for the rest of the process. Each worker that can run the reader's code calls it."""
    sys.breakpointhook, sys.stdin = _refuse_breakpoint, _NoInput()
