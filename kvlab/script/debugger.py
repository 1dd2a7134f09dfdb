"""Debugger: what `breakpoint()` does in the reader's code."""

from __future__ import annotations

import builtins
import contextlib
import pdb
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from types import FrameType
from typing import Any, NoReturn, TextIO

KEYS = (
    "`p NAME` prints a value, `n` runs the next line, `s` steps into a call, `l` lists the code, `c` goes "
    "on, and `q` quits."
)
NO_KEYBOARD = "a debugger waits for you to type, but this run has no keyboard"


class Quit(KeyboardInterrupt):
    """The reader has left the debugger. asyncio, hypothesis and the nodes let this kind of error through."""


class Debugger(pdb.Pdb):
    """pdb, but `step` and `next` pass through all code that isn't the reader's."""

    def __init__(self, piece: Path, screen: TextIO) -> None:
        """While a node's code runs, sys.stdout takes all text for the node's. So we write to `screen`."""
        with contextlib.redirect_stdout(screen):
            super().__init__(nosigint=True)
        self._file, self._screen = str(piece), screen

    def stop_here(self, frame: FrameType) -> bool:
        return frame.f_code.co_filename == self._file and super().stop_here(frame)

    def user_exception(self, frame: FrameType, exc_info: Any) -> None:
        if frame.f_code.co_filename == self._file:  # pdb also reports the end of a coroutine to its callers
            super().user_exception(frame, exc_info)

    def interaction(self, *args: Any) -> None:
        with contextlib.redirect_stdout(self._screen):
            super().interaction(*args)
        if self.quitting:  # pdb would raise an Exception, and a node would report it as a mistake
            raise Quit


def refuse(*_: object, **__: object) -> NoReturn:
    """Stand in for `breakpoint()`. The command line names this function in PYTHONBREAKPOINT."""
    raise RuntimeError(
        f"{NO_KEYBOARD}. breakpoint() stops when you play a saved run with `kvlab run FILE --world sim`"
    )


@contextlib.contextmanager
def stopping(screen: TextIO, announce: Callable[[], object]) -> Iterator[None]:
    """Open the debugger at each breakpoint. The simulator has one thread, so its clock stands still."""
    debuggers: dict[str, Debugger] = {}

    def stop(frame: FrameType) -> None:
        announce()
        if (file := frame.f_code.co_filename) not in debuggers:
            debuggers[file] = Debugger(Path(file), screen)
        debuggers[file].set_trace(frame)

    with tracing(sys.gettrace()), breakpoints(stop):
        yield


@contextlib.contextmanager
def tracing(tracer: Callable[..., Any] | None) -> Iterator[None]:
    """Set Python's hook for debuggers. Afterwards, it's as before, even if pdb has taken it over."""
    before = sys.gettrace()
    sys.settrace(tracer)
    try:
        yield
    finally:
        sys.settrace(before)


@contextlib.contextmanager
def breakpoints(stop: Callable[[FrameType], object]) -> Iterator[None]:
    """Call `stop` with the frame that calls breakpoint() or pdb.set_trace()."""

    def hook(*_: object, **__: object) -> None:
        stop(sys._getframe(1))

    with replaced(sys, "breakpointhook", hook), replaced(pdb, "set_trace", hook):
        yield


@contextlib.contextmanager
def design_breakpoints(stop: Callable[[FrameType], object]) -> Iterator[None]:
    """Do what `breakpoints` does, for the designs that are loaded in this block.

    They get another `breakpoint`, because a check refuses Python's own, and a replay turns its hook off.
    """
    with breakpoints(stop), replaced(builtins, "breakpoint", sys.breakpointhook):
        yield


@contextlib.contextmanager
def replaced(owner: object, name: str, value: object) -> Iterator[None]:
    before = getattr(owner, name)
    setattr(owner, name, value)
    try:
        yield
    finally:
        setattr(owner, name, before)
