"""Serialize messages and saved values with a restricted pickle. Each value keeps its type.

Invariant: unpacking makes only plain data, and what the node's own file defines. So bytes from a peer or a
    disk can't name a function of Python, as they could with `pickle.loads`.
Invariant: fields and members are packed with their names. After an edit of the file, an object unpacks with
    the same meaning, or not at all.
Invariant: what is packed to be saved unpacks as the same value. If that isn't certain, we try it at once.
"""

from __future__ import annotations

import builtins
import collections
import copy
import copyreg
import importlib
import io
import operator
import pickle
import re
import sys
from enum import Enum, Flag
from functools import lru_cache, reduce
from string.templatelib import Template
from types import FunctionType, SimpleNamespace
from typing import Any

from kvlab.design.disk import old_formats
from kvlab.design.disk.aliases import can_change
from kvlab.design.disk.object_layout import (
    FIXED_BASES,
    PLAIN,
    RULES,
    SENTINELS,
    WORD,
    contents,
    has_state_by_position,
    is_named_tuple,
    is_plain,
    is_your_sentinel,
    is_yours,
    layout_of,
    make,
    set_contents,
)
from kvlab.design.disk.object_layout import MODULE as MODULE
from kvlab.design.disk.round_trip import Comparison
from kvlab.design.disk.schema_evolution import declared_fields, fields_of, fill, require_same_fields, state_of

_NAMING = re.compile(b"[%s]" % (pickle.GLOBAL + pickle.STACK_GLOBAL + pickle.INST + b"\x82-\x84"))
"""The opcodes that name a class or a function. The last three are EXT1, EXT2 and EXT4."""

_REUSED_BYTES_MAX = 4096
"""After a longer result, a pickler's memo is so large that a new one is faster than clearing it."""

DEPTH_CERTAIN = 100
"""Levels of a value that every Python can pack. Beyond them, pickle may reach the recursion limit."""

_SENTINEL = "a sentinel"
_ADVICE = "Use Python's collections and simple classes, and keep an object out of its own sets and keys"


class Default:
    """What `defaultdict(lambda: 0)` has in place of its lambda, which has no name to travel by."""

    def __init__(self, value: object) -> None:
        self.value = value

    def __call__(self) -> object:
        return copy.deepcopy(self.value)


class Packer:
    """Packs and unpacks for one node."""

    def __init__(self) -> None:
        self._idle: list[_Pickler] = []  # making one takes longer than packing a message
        self.use(SimpleNamespace())

    def use(self, module: object) -> None:
        """Take the node's file, which has just run."""
        self.module, self._at_start = module, {**vars(module)}

    def pack(self, thing: object, *, to_save: bool = False) -> bytes:
        """Raises TypeError. With `to_save`, also if a restart wouldn't bring back the same value."""
        pickler = self._idle.pop() if self._idle else _Pickler(self)
        pickler.to_save = to_save
        pickler.dump(thing)
        data = b"".join(pickler.written)
        if pickler.in_doubt:
            self._require_same(thing, data, pickler)
        elif len(data) <= _REUSED_BYTES_MAX:
            pickler.written.clear()
            pickler.clear_memo()
            self._idle.append(pickler)
        return data

    def pack_assigned(self, thing: object) -> bytes:
        """Pack a value that a line of the design is putting on its disk right now. Raises TypeError."""
        return self.pack(thing, to_save=True)

    def unpack(self, data: bytes) -> Any:
        if not _NAMING.search(data):
            return pickle.loads(data)  # three times as fast
        unpickler = _Unpickler(io.BytesIO(data))
        unpickler.packer = self
        try:
            return unpickler.load()
        except _IsOlder:
            return old_formats.OlderUnpickler(data, self.named, plain).load()

    def _require_same(self, thing: object, data: bytes, pickler: _Pickler) -> None:
        unpickler = _Unpickler(io.BytesIO(data))
        unpickler.packer = self
        try:
            after = unpickler.load()
            made = unpickler.memo.copy()  # both memos give each part the same number
            twins = {at: made[number] for at, (number, _) in pickler.memo.copy().items()}
            changed = Comparison(twins).changed(thing, after)
        except Exception as error:
            raise TypeError(
                f"it can't be saved, because a restart couldn't load it ({type(error).__name__}: {error}). "
                f"{_ADVICE}"
            ) from None
        if changed is not None:
            raise TypeError(
                f"it can't be saved, because a restart would change the {changed.__name__} in it. {_ADVICE}"
            )

    def named(self, name: str, was: str | None = None) -> Any:
        """Return the file's class, function or sentinel with this name, if it still has the shape `was`."""
        if not (is_yours(found := self._found(name)) or is_your_sentinel(found)):
            raise TypeError(f"there is no {'sentinel' if was == _SENTINEL else 'class'} {name} any more")
        if was is not None and was != _shape(found):
            raise TypeError(f"{name} is no longer {was}" if was else f"{name} is {_shape(found)} now")
        return found

    def name_of(self, thing: Any) -> str | None:
        """Return its name in the file. In `Entry = namedtuple("entry", ...)`, that's the variable's."""
        own_name: str = getattr(thing, "__qualname__", thing.__name__)
        if self._found(own_name) is thing:
            return own_name
        names: dict[str, object] = vars(self.module)
        return next((name for name, value in names.items() if value is thing), None)

    def require_at_start(self, name: str) -> None:
        """A disk is loaded before any method runs. So it can't name a class that a method makes."""
        outer = name.partition(".")[0]
        if self._at_start.get(outer) is not getattr(self.module, outer):
            raise TypeError(
                f"{name} can't be saved, because a restart wouldn't find it. Define it at the top level of "
                "your file"
            )

    def _found(self, name: str) -> Any:
        return reduce(lambda outer, part: getattr(outer, part, None), name.split("."), self.module)


# -- packing ---------------------------------------------------------------------------------------


class _Pickler(pickle.Pickler):
    to_save = False
    in_doubt = False
    """Whether it packs to save, and has met something that may not unpack as it is."""

    def __init__(self, packer: Packer) -> None:
        self.packer, self.written = packer, list[bytes]()
        super().__init__(SimpleNamespace(write=self.written.append), 5)

    def reducer_override(self, thing: Any) -> Any:
        """Python asks this only about what isn't a number, a text, or one of its four collections."""
        kind: type = type(thing)
        if thing is _class or is_plain(thing):
            return NotImplemented
        if (is_yours(thing) or is_your_sentinel(thing)) and (name := self.packer.name_of(thing)):
            if self.to_save:
                self.packer.require_at_start(name)
            return _class, (name, _shape(thing))
        if self.to_save and not self.in_doubt and not _is_always_certain(kind):
            self.in_doubt = not _is_certain(thing)
        if is_yours(kind) or (is_plain(kind) and isinstance(thing, Exception)):
            return _by_names(thing)
        if kind is Template:  # pickle would name a private function
            return Template, tuple(thing)
        if is_plain(kind) or _is_saved_by_us(kind):
            return NotImplemented
        if kind is FunctionType and _is_constant(thing):
            return Default, (thing(),)
        if kind in SENTINELS:
            raise TypeError(
                f"{thing!r} can't travel or be saved. Define this sentinel at the top level of your file"
            )
        name = getattr(thing, "__qualname__", f"a {kind.__name__}")
        raise TypeError(
            f"{name} can't travel or be saved. Use numbers, texts, tuples, lists, dicts, sets, or a class "
            "or a function at the top level of your file"
        )


def _is_saved_by_us(kind: type) -> bool:
    """Return whether this is the class of `store`, `disk` or `disk.log`. An explanation has subclasses."""
    return any(base.__module__ == "kvlab.design.disk.containers" for base in kind.__mro__)


@lru_cache(maxsize=256)
def _is_always_certain(kind: Any) -> bool:
    """Return whether each object of this class unpacks as it is, if its parts do. Trying it takes time."""
    if not is_yours(kind):
        return is_plain(kind) and not issubclass(kind, Exception | collections.Counter)
    # In a cycle, a set may ask for a hash before the fields are there. And hashes that change may collide.
    return _is_ordinary(kind) and kind.__hash__ in (None, object.__hash__, tuple.__hash__)


def _is_certain(thing: Any) -> bool:
    """Return the same for one object of any other class."""
    kind: Any = type(thing)
    if issubclass(kind, Enum):
        return thing.name in kind.__members__
    if kind is collections.Counter:
        return not vars(thing)  # pickle would lose them
    return is_yours(kind) and _is_ordinary(kind) and not can_change(thing, frozen_is_fixed=True)


def _is_ordinary(kind: type) -> bool:
    layout = layout_of(kind)
    return layout.is_known and (layout.base is object or is_named_tuple(kind)) and not issubclass(kind, Enum)


def _by_names(thing: Any) -> Any:
    """Say how to make an object of your class again, in the form that pickle wants.

    That's a function and its arguments. The rest comes when the object exists, so it may refer to the object.
    """
    kind: Any = type(thing)
    if isinstance(thing, Enum):
        return _member, (kind, thing.name or str(thing.value))
    layout = layout_of(kind)
    if not layout.is_known:
        return NotImplemented
    if layout.base is object:
        skips_new = kind.__new__ is not object.__new__ and thing is not _only_object(kind)
        new = _make if skips_new else copyreg.__newobj__  # type: ignore[attr-defined]
        return new, (kind,), state_of(thing), None, None, _fill
    if is_named_tuple(kind):
        record = kind, dict(zip(kind._fields, tuple.__iter__(thing), strict=True))
        state = state_of(thing) if kind.__dictoffset__ else None
        return _record, record, state or None, None, None, _fill
    if layout.base in FIXED_BASES:
        return _make, (kind, *contents(thing)), state_of(thing), None, None, _fill
    # An ExceptionGroup needs its arguments at once.
    first = contents(thing) if layout.base is Exception else ()
    return _make, (kind, *first), (contents(thing), state_of(thing)), None, None, _refill


@lru_cache(maxsize=256)
def _only_object(kind: Any) -> object:
    """Return what `__new__` makes without arguments. If that's the object to pack, it's a singleton."""
    try:
        return kind.__new__(kind)
    except Exception:  # it needs arguments
        return None


@lru_cache(maxsize=256)
def _shape(kind: Any) -> str:
    """Say how the objects of a class are packed, or nothing if they are only attributes.

    Disks have these words, so they must stay. With another shape, the same bytes would mean something else.
    """
    if isinstance(kind, FunctionType):
        return "a function"
    if type(kind) in SENTINELS:
        return _SENTINEL
    if issubclass(kind, Enum):
        return "an enum"
    if is_named_tuple(kind):
        return "a named tuple"
    if issubclass(kind, Exception):
        return "an exception"
    if not _packs_itself(kind):
        return ""
    base = next((f"subclass of {base.__name__}" for base in kind.__mro__ if is_plain(base)), None)
    fields = ", ".join(f"`{name}`" for name in sorted(declared_fields(kind)))
    return f"a {base or 'class that pickles itself'}{fields and f' with {fields}'}"


@lru_cache(maxsize=256)
def _packs_itself(kind: type) -> bool:
    """Return whether there's more to such an object than attributes: it's a list, or has its own rules."""
    if any(is_plain(base) for base in kind.__mro__):
        return True
    ignored = ("__getstate__", "__setstate__") if has_state_by_position(kind) else ()
    rules = [rule for rule in RULES if rule not in ignored]
    return any(getattr(kind, rule, None) is not getattr(object, rule, None) for rule in rules)


def _is_constant(function: FunctionType) -> bool:
    """Return whether it takes nothing, and uses only constants and classes, as `lambda: defaultdict(int)`."""
    code, known = function.__code__, vars(builtins) | function.__globals__
    if function.__module__ != MODULE or code.co_argcount or code.co_freevars:
        return False
    used = [known[name] for name in code.co_names if name in known]
    return all(isinstance(one, (type, int, float, str, *SENTINELS)) or one is collections for one in used)


# -- unpacking -------------------------------------------------------------------------------------


class _IsOlder(Exception):
    """The bytes are from a disk of an older format."""


class _Unpickler(pickle.Unpickler):
    packer: Packer

    def find_class(self, module: str, name: str) -> Any:
        if name == _class.__name__:
            return self.packer.named
        if name in old_formats.NAMES:
            raise _IsOlder
        return plain(name)


def plain(name: str) -> Any:
    if name not in PLAIN:
        raise TypeError(f"{name} is neither plain data nor a class of your file")
    return getattr(importlib.import_module(PLAIN[name]), name)


def _class(name: str, shape: str) -> type:
    """Stands in the bytes for a class, a function or a sentinel of the file."""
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
        return tuple.__new__(kind, values.values())
    defaults = getattr(kind, "_field_defaults", {})
    require_same_fields(kind, values, kind._fields, defaults)
    return tuple.__new__(kind, [(defaults | values)[name] for name in kind._fields])


def _make(kind: type, *arguments: object) -> Any:
    return make(kind, *arguments)


def _fill(thing: object, state: Any) -> None:
    kind: type = type(thing)
    fill(thing, state, fields_of(kind))


def _refill(thing: object, both: tuple[tuple[Any, ...], Any]) -> None:
    """Give an object its contents and its attributes."""
    arguments, state = both
    set_contents(thing, arguments)
    _fill(thing, state)


sys.modules[WORD] = sys.modules[__name__]  # pickle makes sure that it could find them there
for _ours in (Default, _class, _member, _record, _make, _fill, _refill):
    _ours.__module__ = WORD


def text_of(data: bytes) -> str:
    """Return a client's key or value as a text. Bytes that aren't UTF-8 survive the way back."""
    return data.decode(errors="surrogateescape")


def sendable(text: str) -> str:
    """Return a sentence as UTF-8 allows it. It may name a key with other bytes."""
    return text.encode(errors="backslashreplace").decode()
