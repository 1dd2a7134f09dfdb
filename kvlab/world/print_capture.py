"""What the code of nodes prints, line by line: print() is how most people look for a bug."""

from __future__ import annotations

import io
import sys
import warnings
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from dataclasses import dataclass
from typing import Any, TextIO

import msgspec
from msgspec.structs import replace

WIDTH_MAX = 160
"""Characters of a line in an event."""
PRINT_WIDTH_MAX, PRINTS_MAX, CHARACTERS_MAX = 20_000, 1000, 2_000_000
"""What a report keeps: characters of a line, lines of a run, and characters of all its lines."""
BURST_LINES, LAST_WRITES = 20_000, 5000
"""After so many lines of a node in one simulated moment, we keep only so many of its last writes."""


@dataclass
class Mute:
    """A switch that drops what simulated nodes print."""

    is_on: bool = False
    writes: int = 0
    """Of simulated nodes so far, without the muted ones."""
    has_left_a_gap: bool = False
    """It has been on since the last write."""


MUTE = Mute()
"""A check turns it on in the middle of an endless loop."""


class Print(msgspec.Struct, frozen=True):
    at_ms: float
    node: str
    line: int
    """In the reader's file. 0 if it's not known."""
    text: str


class Prints(msgspec.Struct, frozen=True):
    """The last lines that nodes have printed, and how many came before those."""

    lines: tuple[Print, ...] = ()
    dropped: int = 0
    uncounted: bool = False
    """More lines came before them than `dropped` says."""

    def __add__(self, later: Prints) -> Prints:
        log = PrintLog(self.dropped + later.dropped, self.uncounted or later.uncounted)
        for line in (*self.lines, *later.lines):
            log.add(line)
        return log.prints()


class PrintLog:
    def __init__(self, dropped: int = 0, uncounted: bool = False) -> None:
        self._lines: deque[Print] = deque()
        self._dropped, self._uncounted, self._characters = dropped, uncounted, 0

    def add(self, line: Print) -> None:
        self._lines.append(line)
        self._characters += len(line.text)
        while len(self._lines) > PRINTS_MAX or self._characters > CHARACTERS_MAX:
            self._characters -= len(self._lines.popleft().text)
            self._dropped += 1

    def skip(self, count: int | None) -> None:
        """Count lines that we never get, if their number is known. Earlier ones go too, so there's no gap."""
        self._dropped += len(self._lines) + (count or 0)
        self._uncounted |= count is None
        self._lines.clear()
        self._characters = 0

    def prints(self) -> Prints:
        return Prints(tuple(self._lines), self._dropped, self._uncounted)


class Lines(io.TextIOBase):
    """Hands over each line when it's complete, and the last one when it's closed. `log` gets a copy.

    It stands in for sys.stdout, so it accepts what people do to that to get UTF-8 on Windows.
    """

    encoding = "utf-8"

    def __init__(
        self, take: Callable[[str], None], log: TextIO | None = None, width: int = WIDTH_MAX
    ) -> None:
        self._take, self._log, self._width, self._begun = take, log, width, ""

    def write(self, text: str) -> int:
        if self._log is not None:
            self._log.write(text)
            self._log.flush()
        *lines, last = text.split("\n")
        for line in lines:
            self._take(readable(self._begun + line[: self._width + 1], self._width))
            self._begun = ""
        self._begun = (self._begun + last[: self._width + 1])[: self._width + 1]
        return len(text)

    def end_line(self) -> None:
        """Hand over the line that is begun, if there is one."""
        begun, self._begun = self._begun, ""
        if begun:
            self._take(readable(begun, self._width))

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


class NodeLines(Lines):
    """One stream for all simulated nodes. A line without an end stays with the node that has begun it.

    An endless loop prints millions of lines in one moment. Of such a burst, we keep the start and the end.
    """

    def __init__(
        self,
        moment: Callable[[], object],
        here: Callable[[], Print],
        take: Callable[[Print], None],
        skip: Callable[[str, int | None], None],
    ) -> None:
        """`moment` changes with the time and the node. `here` is slower, because it also finds the line.

        `skip` gets a node, and how many of its lines are left out. None: the number is unknown.
        """
        super().__init__(lambda text: take(replace(self._origin, text=text)), width=PRINT_WIDTH_MAX)
        self._moment, self._here, self._skip = moment, here, skip
        self._origin = Print(0, "", 0, "")
        self._last_moment: object = None
        self._lines_in_moment = self._lines_after_limit = 0
        self._last_writes: deque[str] = deque(maxlen=LAST_WRITES)

    def write(self, text: str) -> int:
        MUTE.writes += 1
        if MUTE.has_left_a_gap:
            self._note_the_gap()
            self.write("...")  # this line may lack its start
        if (moment := self._moment()) != self._last_moment:
            self.end_line()
            self._last_moment, self._lines_in_moment = moment, 0
        if self._lines_in_moment >= BURST_LINES:
            self._lines_after_limit += text.count("\n")
            self._last_writes.append(text)
            return len(text)
        if not self._begun:
            self._origin = self._here()
        self._lines_in_moment += text.count("\n")
        return super().write(text)

    def _note_the_gap(self) -> None:
        """Say that lines are missing here."""
        MUTE.is_on = MUTE.has_left_a_gap = False
        self.end_line()
        self._skip(self._origin.node, None)

    def end_line(self) -> None:
        if MUTE.has_left_a_gap:
            self._note_the_gap()
        if self._last_writes:
            self._end_burst()
        super().end_line()

    def _end_burst(self) -> None:
        text = "".join(self._last_writes)
        if len(self._last_writes) == LAST_WRITES:
            self._begun, text = "", text.partition("\n")[2]  # the first line may lack its start
            self._skip(self._origin.node, self._lines_after_limit - text.count("\n"))
        self._last_writes.clear()
        self._origin, self._lines_after_limit = replace(self._origin, line=0), 0
        super().write(text)

    def close(self) -> None:
        self.end_line()
        super().close()


class _Bytes(io.BufferedIOBase):
    """The same stream for bytes. Closing it leaves the lines open."""

    def __init__(self, lines: Lines) -> None:
        self._lines = lines

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        self._lines.write(bytes(data).decode(errors="replace"))
        return len(data)


def readable(line: str, width: int = WIDTH_MAX) -> str:
    """Shorten a long line, and replace control characters, because a terminal would obey them."""
    if not (line := line[: width + 1]).isprintable():
        line = "".join(char if char.isprintable() or char == "\t" else "?" for char in line)
    return line if len(line) <= width else f"{line[:width]}..."


class Split:
    """Stands in for stdout or stderr. `lines` gets what nodes print, and `stream` the rest."""

    def __init__(self, stream: TextIO, prints: Callable[[], bool], lines: Lines) -> None:
        """`prints` says whether a node's code is running now."""
        self._stream, self._prints, self._lines = stream, prints, lines

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def write(self, text: str) -> int:
        if MUTE.is_on:
            return len(text)
        return (self._lines if self._prints() else self._stream).write(text)


@contextmanager
def without_await_warnings() -> Iterator[None]:
    """Python's warning would count as a print, at a time that the collector chooses. A report has its own."""
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "coroutine .* was never awaited", RuntimeWarning)
        yield


@contextmanager
def listening(prints: Callable[[], bool], lines: Lines) -> Iterator[None]:
    """In this block, `lines` gets what nodes print."""
    out: Any = Split(sys.stdout, prints, lines)
    err: Any = Split(sys.stderr, prints, lines)
    with redirect_stdout(out), redirect_stderr(err):
        yield
