"""Unpack what disks of the formats 2 and 3 have. A node saves it in today's form at its first start.

Those formats left a subclass of `set` or `tuple` to pickle, which calls the class with the contents. That
only works if the class takes the same arguments as its base. But the bytes have all that we need.
"""

from __future__ import annotations

import io
import pickle
from collections import Counter, defaultdict
from collections.abc import Callable
from typing import Any, ClassVar

from kvlab.design.disk.object_layout import FIXED_BASES, has_state_by_position, is_yours, layout_of, make
from kvlab.design.disk.schema_evolution import declared_fields, fill

NAMES = ("yours", "_named")
"""What stood in the bytes for a class of the file, in format 2 and in format 3."""


def may_be_older(data: bytes) -> bool:
    """A text in the value can have these words too. That costs only time."""
    return any(name.encode() in data for name in NAMES)


class OlderUnpickler(pickle._Unpickler):
    """This is pickle's own Python code. In its C code, we couldn't replace a step."""

    stack: list[Any]

    def __init__(self, data: bytes, named: Callable[..., Any], plain: Callable[[str], Any]) -> None:
        super().__init__(io.BytesIO(data))
        self._named, self._plain = named, plain

    def find_class(self, module: str, name: str) -> Any:
        if name in NAMES:
            return self._named
        return _fill if name == "_fill" else self._plain(name)

    def _call(self) -> None:
        arguments, function = self.stack.pop(), self.stack.pop()
        self.stack.append(_made(function, arguments, lambda: function(*arguments)))

    def _new(self) -> None:
        arguments, kind = self.stack.pop(), self.stack.pop()
        self.stack.append(_made(kind, arguments, lambda: kind.__new__(kind, *arguments)))

    def _build(self) -> None:
        thing, state = self.stack[-2:]
        kind: type = type(thing)
        if not has_state_by_position(kind):
            pickle._Unpickler.dispatch[pickle.BUILD[0]](self)  # type: ignore[arg-type]
            return
        self.stack.pop()
        if isinstance(state, list):
            state = dict(zip(declared_fields(kind), state, strict=True))
        _fill(thing, state[1] if isinstance(state, tuple) else state)

    dispatch: ClassVar[dict[int, Any]] = pickle._Unpickler.dispatch | {
        pickle.REDUCE[0]: _call,
        pickle.NEWOBJ[0]: _new,
        pickle.BUILD[0]: _build,
    }


def _made(kind: Any, arguments: tuple[Any, ...], as_then: Callable[[], object]) -> object:
    """Make an object as the older kvlab did, unless that loses its contents or fails."""
    if not (isinstance(kind, type) and is_yours(kind) and layout_of(kind).is_known):
        return as_then()
    base = layout_of(kind).base
    if base in FIXED_BASES and not hasattr(kind, "_fields") and not hasattr(kind, "__members__"):
        return make(kind, *arguments)
    if base is not set:
        try:
            return as_then()
        except TypeError:
            if issubclass(kind, defaultdict | Counter) and declared_fields(kind):
                raise  # their attributes were never saved
    base.__init__(thing := make(kind), *arguments)
    return thing


def _fill(thing: object, state: Any) -> None:
    kind: type = type(thing)
    fill(thing, state, declared_fields(kind))
