"""What the code of nodes prints, line by line: print() is how most people look for a bug."""

from __future__ import annotations

import io
import logging
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from types import FunctionType, ModuleType
from typing import Any, TextIO

WIDTH_MAX = 160
"""Characters of a line to show."""


class Lines(io.TextIOBase):
    """Hands over each line when it's complete, and the last one when it's closed. `log` gets a copy.

    It stands in for sys.stdout, so it accepts what people do to that to get UTF-8 on Windows.
    """

    encoding = "utf-8"

    def __init__(self, take: Callable[[str], None], log: TextIO | None = None) -> None:
        self._take, self._log, self._begun = take, log, ""

    def write(self, text: str) -> int:
        if self._log is not None:
            self._log.write(text)
            self._log.flush()
        *lines, last = text.split("\n")
        for line in lines:
            self._take(_readable(self._begun + line[: WIDTH_MAX + 1]))
            self._begun = ""
        self._begun = (self._begun + last[: WIDTH_MAX + 1])[: WIDTH_MAX + 1]
        return len(text)

    def close(self) -> None:
        if self._begun:
            self.write("\n")
        super().close()

    def reconfigure(self, **_: object) -> None:
        """Do nothing: lines are handed over as text."""

    @property
    def buffer(self) -> Any:
        return _Bytes(self)

    def detach(self) -> Any:
        return self.buffer


class _Bytes(io.BufferedIOBase):
    """The same stream for bytes. Closing it leaves the lines open."""

    def __init__(self, lines: Lines) -> None:
        self._lines = lines

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        self._lines.write(bytes(data).decode(errors="replace"))
        return len(data)


def _readable(line: str) -> str:
    """Shorten a long line, and replace control characters, because a terminal would obey them."""
    line = "".join(char if char.isprintable() or char == "\t" else "?" for char in line[: WIDTH_MAX + 1])
    return line if len(line) <= WIDTH_MAX else f"{line[:WIDTH_MAX]}..."


class Split:
    """Stands in for stdout or stderr. `lines` gets what nodes print, and `stream` the rest."""

    def __init__(self, stream: TextIO, prints: Callable[[], bool], lines: Lines) -> None:
        """`prints` says whether a node's code is running now."""
        self._stream, self._prints, self._lines = stream, prints, lines

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        return (self._lines if self._prints() else self._stream).write(text)


@contextmanager
def listening(prints: Callable[[], bool], lines: Lines) -> Iterator[None]:
    """In this block, `lines` gets what nodes print."""
    out: Any = Split(sys.stdout, prints, lines)
    err: Any = Split(sys.stderr, prints, lines)
    with redirect_stdout(out), redirect_stderr(err):
        yield


def with_own_logging(builtins: Mapping[str, Any]) -> dict[str, Any]:
    """Give one run of a file its own loggers. With Python's, simulated nodes would share their handlers."""
    own: list[ModuleType] = []  # made at the first import

    def imported(name: str, *rest: Any, **more: Any) -> Any:
        module = builtins["__import__"](name, *rest, **more)
        if name == "logging" and not own:
            own.append(_new_logging())
        return own[0] if name == "logging" else module

    return {**builtins, "__import__": imported}


def _new_logging() -> ModuleType:
    own, root = ModuleType("logging"), logging.RootLogger(logging.WARNING)
    root.manager = logging.Manager(root)
    vars(own).update(vars(logging), root=root, __getattr__=logging.__getattribute__)
    levels = ("debug", "info", "warning", "error", "exception", "critical")
    for name in ("basicConfig", "disable", "log", *levels):
        real = getattr(logging, name)  # the same code, but it finds the new root
        copy = vars(own)[name] = FunctionType(real.__code__, vars(own), name, real.__defaults__)
        copy.__kwdefaults__ = real.__kwdefaults__
    vars(own)["getLogger"] = lambda name=None: root.manager.getLogger(name) if name else root
    return own
