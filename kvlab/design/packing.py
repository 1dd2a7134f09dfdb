"""Turn what a node sends or saves into bytes, and back: a tuple stays a tuple, and your class your class.

Invariant: unpacking makes only plain data, and what the node's own file defines. So bytes from a peer or a
    disk can't name a function of Python, as they could with `pickle.loads`.
Invariant: fields and members are packed with their names. After an edit of the file, an object unpacks with
    the same meaning, or not at all.
"""

from __future__ import annotations

import builtins
import collections
import copy
import copyreg
import dataclasses
import dis
import importlib
import io
import itertools
import operator
import pickle
import re
import sys
from collections.abc import Callable, Collection, Iterator
from enum import Enum, Flag
from functools import lru_cache, reduce
from types import FunctionType, MemberDescriptorType, SimpleNamespace
from typing import Any

MODULE = "your_node"
"""The name under which a node's file runs. Each start of each node has its own module."""

WORD = "kvlab_packed"
"""What stands for this module in the bytes. A disk outlives the path of a file."""

PLAIN = {
    name: module
    for module, names in {
        "builtins": "int float complex str bytes bytearray bool list tuple dict set frozenset range",
        "collections": "deque defaultdict Counter OrderedDict ChainMap",
        "decimal": "Decimal",
        "fractions": "Fraction",
        "functools": "partial",
        "types": "SimpleNamespace",
        "uuid": "UUID",
        "kvlab.errors": "Failed Unknown",
        WORD: "Default _member _record _fill",
    }.items()
    for name in names.split()
}
"""What bytes may name besides your file, each with its module. Disks have these names, so they must stay."""

UNNAMED = b"yours"
"""Until format 3, this stood in the bytes for `_named`, and some fields and members had only a position."""

_NAMING = re.compile(b"[%s]" % (pickle.GLOBAL + pickle.STACK_GLOBAL + pickle.INST + b"\x82-\x84"))
"""The opcodes that name a class or a function. The last three are EXT1, EXT2 and EXT4."""

_REUSED_BYTES_MAX = 4096
"""After a longer result, a pickler's memo is so large that a new one is faster than clearing it."""


class Default:
    """What `defaultdict(lambda: 0)` has in place of its lambda, which has no name to travel by."""

    def __init__(self, value: object) -> None:
        self.value = value

    def __call__(self) -> object:
        return copy.deepcopy(self.value)


class Packer:
    """Packs and unpacks for one node."""

    module: object
    """The node's file, once it has run."""

    def __init__(self) -> None:
        self._idle: list[_Pickler] = []  # making one takes longer than packing a message

    def pack(self, thing: object) -> bytes:
        """Raises TypeError."""
        pickler = self._idle.pop() if self._idle else _Pickler(self)
        pickler.dump(thing)
        data = b"".join(pickler.written)
        if len(data) <= _REUSED_BYTES_MAX:
            pickler.written.clear()
            pickler.clear_memo()
            self._idle.append(pickler)
        return data

    def unpack(self, data: bytes) -> Any:
        if not _NAMING.search(data):
            return pickle.loads(data)  # three times as fast
        unpickler = _Unpickler(io.BytesIO(data))
        unpickler.packer = self
        return unpickler.load()

    def named(self, name: str, was: str | None = None) -> Any:
        """Return the class or the function that has this name in the file, and still has the shape `was`."""
        if not is_yours(found := self._found(name)):
            raise TypeError(f"there is no class {name} any more")
        if was is not None and was != _shape(found):
            raise TypeError(f"{name} is no longer {was}" if was else f"{name} is {_shape(found)} now")
        return found

    def name_of(self, thing: type | FunctionType) -> str | None:
        """Return its name in the file. In `Entry = namedtuple("entry", ...)`, that's the variable's."""
        if self._found(own_name := thing.__qualname__) is thing:
            return own_name
        names: dict[str, object] = vars(self.module)
        return next((name for name, value in names.items() if value is thing), None)

    def named_in_format_2(self, name: str) -> Any:
        kind = self.named(name)
        if _has_state_by_position(kind):  # it would take the names of saved fields for their values
            kind.__setstate__ = _fill_by_position
        return kind

    def _found(self, name: str) -> Any:
        return reduce(lambda outer, part: getattr(outer, part, None), name.split("."), self.module)


def is_yours(thing: object) -> bool:
    """Return whether this is a class or a function of the node's file."""
    if not isinstance(thing, (type, FunctionType)):
        return False
    made = thing.__module__ == "types" and dataclasses.is_dataclass(thing)  # make_dataclass of Python 3.11
    return thing.__module__ == MODULE or made


def is_plain(thing: object) -> bool:
    return isinstance(thing, (type, FunctionType)) and PLAIN.get(thing.__name__) == thing.__module__


def attributes(thing: object) -> dict[str, object]:
    if (state := object.__getstate__(thing)) is None:
        return {}
    parts: tuple[Any, ...] = state if isinstance(state, tuple) else (state,)  # with slots, there are two
    found = {name: value for part in parts for name, value in (part or {}).items()}
    found.pop("__orig_class__", None)  # the `[str]` of `Register[str](value)`
    return found


# -- packing ---------------------------------------------------------------------------------------


class _Pickler(pickle.Pickler):
    def __init__(self, packer: Packer) -> None:
        self.packer, self.written = packer, list[bytes]()
        super().__init__(SimpleNamespace(write=self.written.append), 5)

    def reducer_override(self, thing: Any) -> Any:
        """Python asks this only about what isn't a number, a text, or one of its four collections."""
        kind = type(thing)
        if thing is _named or is_plain(thing):
            return NotImplemented
        if is_yours(thing) and (name := self.packer.name_of(thing)):
            return _named, (name, _shape(thing))
        if is_yours(kind) or (is_plain(kind) and isinstance(thing, Exception)):
            return _by_names(thing)
        if is_plain(kind) or kind.__module__ == "kvlab.design.saving":  # `store`, `disk` and `disk.log`
            return NotImplemented
        if kind is FunctionType and _is_constant(thing):
            return Default, (thing(),)
        name = getattr(thing, "__qualname__", f"a {kind.__name__}")
        raise TypeError(
            f"{name} can't travel or be saved. Use numbers, texts, tuples, lists, dicts, sets, or a class "
            "or a function at the top level of your file"
        )


def _by_names(thing: Any) -> Any:
    """Say how to make an object of your class again, in the form that pickle wants."""
    kind: Any = type(thing)
    new = copyreg.__newobj__  # type: ignore[attr-defined]
    if isinstance(thing, Enum):
        return _member, (kind, thing.name or str(thing.value))
    if isinstance(thing, tuple) and hasattr(kind, "_fields"):
        return _record, (kind, dict(zip(kind._fields, thing, strict=True))), attributes(thing) or None
    if not isinstance(thing, Exception) and _packs_itself(kind):
        return NotImplemented
    values, fields = attributes(thing), _fields(kind)
    state = values if values.keys() == fields.keys() else (values, [*fields])
    return new, (kind, *thing.args) if isinstance(thing, Exception) else (kind,), state, None, None, _fill


@lru_cache(maxsize=256)
def _shape(kind: Any) -> str:
    """Say how the objects of a class are packed, or nothing if they are only attributes.

    Disks have these words, so they must stay. With another shape, the same bytes would mean something else.
    """
    if isinstance(kind, FunctionType):
        return "a function"
    if issubclass(kind, Enum):
        return "an enum"
    if issubclass(kind, tuple) and hasattr(kind, "_fields"):
        return "a named tuple"
    if issubclass(kind, Exception):
        return "an exception"
    if not _packs_itself(kind):
        return ""
    base = next((f"subclass of {base.__name__}" for base in kind.__mro__ if is_plain(base)), None)
    fields = ", ".join(f"`{name}`" for name in sorted(_fields(kind)))
    return f"a {base or 'class that pickles itself'}{fields and f' with {fields}'}"


@lru_cache(maxsize=256)
def _packs_itself(kind: type) -> bool:
    """Return whether there's more to such an object than attributes: it's a list, or has its own rules."""
    if any(is_plain(base) for base in kind.__mro__):
        return True
    rules = ["__reduce_ex__", "__reduce__", "__getnewargs__", "__getnewargs_ex__"]
    if not _has_state_by_position(kind):
        rules += ["__getstate__", "__setstate__"]
    return any(getattr(kind, name, None) is not getattr(object, name, None) for name in rules)


def _has_state_by_position(kind: type) -> bool:
    """Return whether `dataclass` has written its `__setstate__`. It does if it's frozen and has slots."""
    return getattr(getattr(kind, "__setstate__", None), "__module__", "") in ("dataclasses", __name__)


def _is_constant(function: FunctionType) -> bool:
    """Return whether it takes nothing, and uses only constants and classes, as `lambda: defaultdict(int)`."""
    code, known = function.__code__, vars(builtins) | function.__globals__
    if function.__module__ != MODULE or code.co_argcount or code.co_freevars:
        return False
    used = [known[name] for name in code.co_names if name in known]
    return all(isinstance(one, type | int | float | str) or one is collections for one in used)


# -- unpacking -------------------------------------------------------------------------------------


class _Unpickler(pickle.Unpickler):
    packer: Packer

    def find_class(self, module: str, name: str) -> Any:
        if name == _named.__name__:
            return self.packer.named
        if name in PLAIN:
            return getattr(importlib.import_module(PLAIN[name]), name)
        if name == UNNAMED.decode():
            return self.packer.named_in_format_2
        raise TypeError(f"{name} is neither plain data nor a class of your file")


def _named(name: str, shape: str) -> type:
    """Stands in the bytes for a class or a function of the file."""
    raise NotImplementedError("only Packer.unpack knows the file")


def _member(kind: type[Enum], name: str) -> Any:
    """A Flag can have several names, and bits that have none: `READ|8`."""
    if name in kind.__members__:
        return kind[name]
    if issubclass(kind, Flag) and "|" in name:
        return reduce(operator.or_, [_member(kind, one) for one in name.split("|")])
    if issubclass(kind, Flag) and name.isdigit():
        return kind(int(name))
    raise TypeError(f"{kind.__name__} has no member `{name}` any more")


def _record(kind: Any, values: dict[str, object]) -> Any:
    if not hasattr(kind, "_fields"):
        raise TypeError(f"{kind.__name__} is no longer a named tuple")
    if tuple(values) == kind._fields:
        return kind._make(values.values())
    _compare(kind, values, kind._fields, kind._field_defaults)
    return kind._make(values[name] if name in values else kind._field_defaults[name] for name in kind._fields)


def _fill(thing: object, state: Any) -> None:
    """Give an object its attributes. If those weren't exactly its fields, `state` also has the fields."""
    values, saved = state if isinstance(state, tuple) else (state, state)
    kind: type = type(thing)
    fields = _fields(kind)
    if (saved or fields) and values.keys() != fields.keys():
        unsaved = {name: make for name, make in fields.items() if name not in values and name not in saved}
        defaults = {name: make() for name, make in unsaved.items() if make}
        was = saved or (values if dataclasses.is_dataclass(kind) else ())
        was = [name for name in was if name in fields or name not in _set_anywhere(kind)]
        _compare(kind, [*was, *values.keys() & fields.keys()], fields, defaults)
        values = defaults | values
    for name, value in values.items():
        if hasattr(thing, "__dict__") and not isinstance(getattr(kind, name, None), MemberDescriptorType):
            vars(thing)[name] = value
        else:
            object.__setattr__(thing, name, value)


def _fill_by_position(thing: object, state: Any) -> None:
    if isinstance(state, list):
        kind: type = type(thing)
        state = dict(zip(_fields(kind), state, strict=True))
    _fill(thing, state[1] if isinstance(state, tuple) else state)


def _compare(kind: type, saved: Collection[str], fields: Collection[str], defaults: Collection[str]) -> None:
    """Raise TypeError unless each saved field still exists, and each new one has a default."""
    for name in saved:
        if name not in fields:
            raise TypeError(f"{kind.__name__} has no field `{name}` any more")
    for name in fields:
        if name not in saved and name not in defaults:
            raise TypeError(f"the new field `{name}` of {kind.__name__} has no default")


@lru_cache(maxsize=256)
def _fields(kind: type) -> dict[str, Callable[[], object] | None]:
    """Return a class's fields, each with what makes its default.

    In a class that is written by hand, they are what `__init__` sets, and the class has the defaults.
    """
    if dataclasses.is_dataclass(kind):
        return {one.name: _default(one.default, one.default_factory) for one in dataclasses.fields(kind)}
    starts = [start for base in kind.__mro__ if is_yours(start := vars(base).get("__init__"))]
    return {name: _default(getattr(kind, name, _NONE)) for start in starts for name in _set_by(start)}


@lru_cache(maxsize=256)
def _set_anywhere(kind: type) -> set[str]:
    methods = [one for base in kind.__mro__ for one in vars(base).values() if isinstance(one, FunctionType)]
    return {name for method in methods for name in _set_by(method)}


_NONE: Any = dataclasses.MISSING


def _default(value: object, make: Any = _NONE) -> Callable[[], object] | None:
    if value is not _NONE and not hasattr(value, "__set__"):  # a slot or a property is no default
        return lambda: value
    return None if make is _NONE else make


def _set_by(method: Any) -> Iterator[str]:
    """Yield the `x` of each `self.x = ...`."""
    steps = (one for one in dis.get_instructions(method) if one.opname != "EXTENDED_ARG")
    for before, step in itertools.pairwise(steps):
        loaded = (
            before.argval[-1:] if isinstance(before.argval, tuple) else (before.argval,)
        )  # 3.13 joins two
        if step.opname == "STORE_ATTR" and loaded == method.__code__.co_varnames[:1]:
            yield step.argval


sys.modules[WORD] = sys.modules[__name__]  # pickle makes sure that it could find them there
for _ours in (Default, _named, _member, _record, _fill):
    _ours.__module__ = WORD


def text_of(data: bytes) -> str:
    """Return a client's key or value as a text. Bytes that aren't UTF-8 survive the way back."""
    return data.decode(errors="surrogateescape")


def sendable(text: str) -> str:
    """Return a sentence as UTF-8 allows it. It may name a key with other bytes."""
    return text.encode(errors="backslashreplace").decode()
