"""What the objects of a class consist of: what their base in Python holds, and their attributes.

Invariant: taking an object apart and putting it together calls none of your methods. So it doesn't matter
    what your `__init__` takes, or what your `append` does. Only a class with its own rules for pickle is
    asked.
"""

from __future__ import annotations

import builtins
import inspect
from collections import ChainMap, Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import lru_cache, partial
from types import BuiltinFunctionType, FunctionType, MemberDescriptorType, MethodType, SimpleNamespace
from typing import Any, NamedTuple

MODULE = "your_node"
"""The name under which a node's file runs. Each start of each node has its own module."""

WORD = "kvlab_packed"
"""What stands for kvlab in the bytes. A disk outlives the path of a file."""

PLAIN = {
    name: module
    for module, names in {
        "builtins": "int float complex str bytes bytearray bool list tuple dict set frozenset range "
        "frozendict",
        "collections": "deque defaultdict Counter OrderedDict ChainMap",
        "decimal": "Decimal",
        "fractions": "Fraction",
        "functools": "partial",
        "string.templatelib": "Template Interpolation",
        "types": "SimpleNamespace",
        "uuid": "UUID",
        "kvlab.errors": "Failed Unknown",
        WORD: "Default _member _record _make _fill _refill",
    }.items()
    for name in names.split()
}
"""What bytes may name besides your file, each with its module. Disks have these names, so they must stay."""

FROZEN_DICTS: tuple[Any, ...] = (vars(builtins)["frozendict"],) if "frozendict" in vars(builtins) else ()
"""Python has `frozendict` from 3.15 on."""
DICTS = (dict, *FROZEN_DICTS)
SENTINELS: tuple[Any, ...] = (vars(builtins)["sentinel"],) if "sentinel" in vars(builtins) else ()
"""The same for `sentinel`."""

FIXED_BASES = (tuple, frozenset, str, bytes, int, float, complex, *FROZEN_DICTS)
"""These get their contents in `__new__`, and keep them."""

_CONTENTS: dict[type, Callable[[Any], tuple[Any, ...]]] = {
    OrderedDict: lambda thing: ([*OrderedDict.items(thing)],),
    defaultdict: lambda thing: (vars(defaultdict)["default_factory"].__get__(thing), [*dict.items(thing)]),
    dict: lambda thing: ([*dict.items(thing)],),
    list: lambda thing: (list.copy(thing),),
    deque: lambda thing: ([*deque.__iter__(thing)], vars(deque)["maxlen"].__get__(thing)),
    set: lambda thing: ([*set.__iter__(thing)],),
    frozenset: lambda thing: ([*frozenset.__iter__(thing)],),
    bytearray: lambda thing: (bytearray.copy(thing),),
    **{base: vars(base)["__getnewargs__"] for base in FIXED_BASES if base is not frozenset},
    Exception: vars(BaseException)["args"].__get__,
    SimpleNamespace: lambda thing: (),
    object: lambda thing: (),
}
"""For each base, the arguments that give another object the same contents. Subclasses come first."""

RULES = ("__reduce_ex__", "__reduce__", "__getnewargs__", "__getnewargs_ex__", "__getstate__", "__setstate__")
"""The methods with which a class tells pickle what to do."""


def is_a(thing: object, *kinds: type) -> bool:
    """Do what `isinstance` does, but ask the object nothing. One of yours may answer anything, or raise."""
    return issubclass(type(thing), kinds)


def is_async(member: object) -> bool:
    return is_a(member, FunctionType, MethodType, partial) and inspect.iscoroutinefunction(member)


def is_yours(thing: object) -> bool:
    """Return whether this is a class or a function of the node's file."""
    return issubclass(type(thing), (type, FunctionType)) and thing.__module__ == MODULE


def is_your_sentinel(thing: object) -> bool:
    return type(thing) in SENTINELS and thing.__module__ == MODULE


def dict_items(thing: Any) -> Iterable[tuple[Any, Any]]:
    """Return the items of a dict or a frozendict, without asking a subclass. Anything else has none."""
    for base in DICTS:
        if is_a(thing, base):
            items: Iterable[tuple[Any, Any]] = base.items(thing)
            return items
    return ()


def is_plain(thing: object) -> bool:
    return isinstance(thing, (type, FunctionType)) and PLAIN.get(thing.__name__) == thing.__module__


def is_named_tuple(kind: type) -> bool:
    return issubclass(kind, tuple) and hasattr(kind, "_fields")


def has_state_by_position(kind: type) -> bool:
    """Return whether `dataclass` has written its `__setstate__`. It does if it's frozen and has slots."""
    return getattr(getattr(kind, "__setstate__", None), "__module__", "") == "dataclasses"


class Layout(NamedTuple):
    base: Any
    """The class of `_CONTENTS` that it extends."""
    new: Any
    """Makes an object without your `__new__`."""
    slots: dict[str, Any]
    has_your_rules: bool
    is_known: bool
    """Whether contents and attributes are all that there is to its objects. If not, pickle must do it."""


@lru_cache(maxsize=256)
def layout_of(kind: type) -> Layout:
    base = next(base for base in _CONTENTS if issubclass(kind, base))
    native: Any = kind
    while not isinstance(native.__new__, BuiltinFunctionType):
        native = native.__base__
    slots = {
        name: slot
        for owner in reversed(kind.__mro__)
        for name, slot in vars(owner).items()
        if is_a(slot, MemberDescriptorType) and "__slots__" in vars(owner)
    }
    if base is Exception or is_named_tuple(kind):
        return Layout(base, native.__new__, slots, has_your_rules=False, is_known=True)
    rules = set(RULES) - {"__getstate__", "__setstate__"} if has_state_by_position(kind) else RULES
    owners = {next((owner for owner in kind.__mro__ if rule in vars(owner)), object) for rule in rules}
    is_known = {native.__new__.__self__, *owners} <= {*_CONTENTS, Counter, ChainMap}
    return Layout(base, native.__new__, slots, any(map(is_yours, owners)), is_known)


def contents(thing: object) -> tuple[Any, ...]:
    kind: type = type(thing)
    return _CONTENTS[layout_of(kind).base](thing)


def attributes(thing: object) -> dict[str, object]:
    kind: type = type(thing)
    found: dict[str, object] = {**object.__getattribute__(thing, "__dict__")} if kind.__dictoffset__ else {}
    for name, slot in layout_of(kind).slots.items():
        with suppress(AttributeError):  # the slot is empty
            found[name] = slot.__get__(thing)
    found.pop("__orig_class__", None)  # the `[str]` of `Register[str](value)`
    return found


def make(kind: type, *arguments: object) -> Any:
    """Return an object without attributes. For a fixed base, the arguments are its contents."""
    return layout_of(kind).new(kind, *arguments)


def set_contents(thing: Any, arguments: tuple[Any, ...]) -> None:
    kind: type = type(thing)
    if (base := layout_of(kind).base) is OrderedDict:  # its `__init__` would call your `__setitem__`
        for key, value in arguments[0]:
            OrderedDict.__setitem__(thing, key, value)
    else:
        base.__init__(thing, *arguments)


def set_attributes(thing: object, values: dict[str, object]) -> None:
    kind: type = type(thing)
    slots = layout_of(kind).slots
    for name, value in values.items():
        if name in slots:
            slots[name].__set__(thing, value)
        elif kind.__dictoffset__:
            object.__getattribute__(thing, "__dict__")[name] = value
        else:
            raise TypeError(f"{kind.__name__} has no field `{name}` any more")
