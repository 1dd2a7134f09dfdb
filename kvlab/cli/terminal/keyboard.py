"""Keyboard: read single keys from a terminal, or the first letter of each line from a pipe."""

from __future__ import annotations

import os
import select
import signal
import sys
import termios
import tty
from collections.abc import Iterator
from contextlib import contextmanager

END = "\x04"
"""Ctrl-D, or the end of the input."""

_typed_ahead: list[str] = []


@contextmanager
def single_keys() -> Iterator[None]:
    """In this block, a key needs no Enter, and isn't shown."""
    if not sys.stdin.isatty():
        yield
        return
    before = termios.tcgetattr(sys.stdin)
    # After Ctrl-Z, the shell has set the terminal up for itself.
    handler = signal.signal(signal.SIGCONT, lambda *_: tty.setcbreak(sys.stdin))
    try:
        tty.setcbreak(sys.stdin)
        yield
    finally:
        signal.signal(signal.SIGCONT, handler)
        termios.tcsetattr(sys.stdin, termios.TCSADRAIN, before)


def pressed(seconds: float) -> str:
    """Wait this long for a key, and return it in lower case.

    "": none, or one that has no character. Bytes that aren't UTF-8 become U+FFFD.
    """
    return _typed_ahead.pop() if _typed_ahead else _read(seconds)


def peek() -> str:
    """Return the last key that was pressed on a terminal, and keep it for `pressed`."""
    if sys.stdin.isatty() and (key := _read(0)):
        _typed_ahead[:] = [key]
    return "".join(_typed_ahead)


def _read(seconds: float) -> str:
    if not select.select([sys.stdin], [], [], seconds)[0]:
        return ""
    if sys.stdin.isatty():
        typed = os.read(sys.stdin.fileno(), 64)  # an arrow key is several bytes, and so is й
    else:
        typed = os.read(sys.stdin.fileno(), 1)
        while typed and not typed.endswith(b"\n") and (more := os.read(sys.stdin.fileno(), 1)):
            typed += more
        typed = typed and (typed.strip() or b"\n")
    if typed.startswith(b"\x1b"):
        return ""
    return typed.decode(errors="replace")[:1].lower() or END


def forget_keys() -> None:
    """Drop the keys that were pressed, but not read."""
    _typed_ahead.clear()
    if sys.stdin.isatty():
        termios.tcflush(sys.stdin, termios.TCIFLUSH)
