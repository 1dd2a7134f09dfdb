"""The source code of a level's design, and the lines that a move has executed."""

from __future__ import annotations

import gc
import io
import keyword
import sys
import tokenize
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from types import FrameType
from typing import Any

from kvlab.design.node import Node
from kvlab.explain.recording.change_detection import GIVEN
from kvlab.explain.recording.value_snapshots import copied
from kvlab.game.view_model import Code, Ran, Word, WordKind
from kvlab.text.cells import without_controls
from kvlab.text.textfile import read_text
from kvlab.usercode.settrace_cleanup import stop_tracing


def code_of(file: Path, name: str) -> Code:
    """Split the lines of a design into words of a few kinds, so a screen can color them."""
    lines = read_text(file).expandtabs(4).rstrip("\n").split("\n")
    kinds: list[list[WordKind]] = [["plain"] * len(line) for line in lines]
    before = ""
    for token in tokenize.generate_tokens(io.StringIO("\n".join(lines)).readline):
        (first, start), (last, end) = token.start, token.end
        for row in range(first, min(last, len(lines)) + 1):
            begins, ends = start if row == first else 0, end if row == last else len(lines[row - 1])
            kinds[row - 1][begins:ends] = [_kind_of(token, before)] * len(lines[row - 1][begins:ends])
        before = token.string
    return Code(name, tuple(map(_words, lines, kinds)))


def _kind_of(token: tokenize.TokenInfo, before: str) -> WordKind:
    if token.type == tokenize.COMMENT or token.string.startswith('"""'):
        return "comment"
    if before in ("def", "class"):
        return "name"
    return "keyword" if keyword.iskeyword(token.string) else "plain"


def _words(line: str, kinds: list[WordKind]) -> tuple[Word, ...]:
    words: list[Word] = []
    for letter, kind in zip(map(without_controls, line), kinds, strict=True):
        if words and words[-1].kind == kind:
            words[-1] = Word(words[-1].text + letter, kind)
        else:
            words.append(Word(letter, kind))
    return tuple(words)


class LineWatch:
    """Traces the lines that the nodes of a design execute.

    It highlights the last line that changed a store, or else one of `attributes`, in their order of priority.
    Without such a change, it takes the last line of the node that got the player's message, or of any node.
    """

    def __init__(self, file: str, attributes: Sequence[str] = ()) -> None:
        self._file = file
        self._names = ["store", *(name for name in attributes if name and name not in GIVEN)]
        self.begin()

    def begin(self, receiver: str = "") -> None:
        """Forget what has run. `receiver`: the next move is about a message for this node."""
        self._receiver = receiver
        self._lines: set[int] = set()
        self._last: tuple[str, int] | None = None  # a node and a line
        self._changes: dict[str, tuple[str, int] | None] = {}  # the last line that has changed each name
        self._received: tuple[str, int] | None = None
        self._node: Node | None = None  # whose line runs now
        self._before: dict[str, object] = {}  # what it had under each name before that line

    def ran(self) -> Ran | None:
        """Return what has run since `begin`, if anything has."""
        change = next((self._changes[name] for name in self._names if name in self._changes), None)
        pointed = change or self._received or self._last
        return None if pointed is None else Ran(tuple(sorted(self._lines)), *pointed)

    @contextmanager
    def watching(self) -> Iterator[None]:
        tracer, collects = sys.gettrace(), gc.isenabled()
        gc.disable()  # the collector closes the methods of dead nodes, and that looks as if they ran
        sys.settrace(self._on_call)
        try:
            yield
        finally:
            sys.settrace(tracer)
            if collects:
                gc.enable()

    def _on_call(self, frame: FrameType, event: str, _: object) -> Any:
        """Python calls this when a function begins, or goes on after an await."""
        return self._on_line(frame, event, None) if frame.f_code.co_filename == self._file else None

    def _on_line(self, frame: FrameType, event: str, _: object) -> Any:
        for name, value in self._values().items():
            if value != self._before[name]:
                self._changes[name] = self._last
        if isinstance(node := frame.f_locals.get("self"), Node):
            self._node = node
        if self._node is not None:  # the file's top level, which each start runs again, has none
            self._before = self._values()
            if event in ("call", "line") and frame.f_lineno:
                self._note(self._node.me, frame.f_lineno)
        if event == "return":
            stop_tracing(frame)
            return None
        return self._on_line

    def _values(self) -> dict[str, object]:
        if self._node is None:
            return {}
        own = vars(self._node)
        return {name: copied(own.get(name)) for name in self._names[1:]} | {"store": dict(self._node.store)}

    def _note(self, node: str, line: int) -> None:
        self._lines.add(line)
        self._last = node, line
        if node == self._receiver:
            self._received = self._last
