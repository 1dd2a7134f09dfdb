"""Which calls may unpack a client's context? Only those that packing writes for data.

Invariant: the design chooses which of its functions can run, and the client doesn't. These are what its
    classes tell pickle to call, and the defaults of its defaultdicts.
Invariant: no function arrives as a value, and no class inside an object. As an attribute, either could take
    the place of a method. A class of the design may be an item, as in `(Put, 1)`.
Deviation: a class's own rules for pickle get the client's data, and we can't tell what they make of it.
"""

from __future__ import annotations

import ast
from collections import ChainMap, Counter, OrderedDict, defaultdict, deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from functools import lru_cache, partial
from itertools import accumulate
from string.templatelib import Interpolation, Template
from types import FunctionType, NoneType
from typing import Any

from kvlab.design.disk import serialize
from kvlab.design.disk.object_layout import (
    FROZEN_DICTS,
    SENTINELS,
    WORD,
    is_a,
    is_named_tuple,
    is_plain,
    is_yours,
    layout_of,
)
from kvlab.design.disk.serialize import Default, Packer
from kvlab.design.node import Node

ARGUMENTS_MAX = 32

_SIGNATURES: dict[type, list[tuple[type, ...]]] = {
    **{kind: [(kind,)] for kind in (int, float, str, bytes)},
    **{kind: [(list,), (tuple,)] for kind in (list, tuple, set, frozenset)},
    **{kind: [(list,), (dict,)] for kind in (dict, OrderedDict, Counter, defaultdict, *FROZEN_DICTS)},
    bytearray: [(bytes,), (bytearray,)],
    complex: [(float, float)],
    deque: [(list,), (tuple, int), (list, int), (list, NoneType)],
    range: [(int, int, int)],
    Decimal: [(str,)],
    Fraction: [(int, int)],
}
"""The arguments that a class of Python may get, if it gets any. With others, it can make much from little,
as in `bytes(10**12)`. Those of a defaultdict come after its default."""

_PARTIALS = (int, float, str, list, tuple, set, frozenset, deque, dict, OrderedDict, Counter, defaultdict)
"""The classes of Python that a default may call with keywords."""

_KEEPING = (Exception, Default, ChainMap, Template, Interpolation)
"""The classes that only keep their arguments."""

_REDUCING = ("__reduce__", "__reduce_ex__")
_NEW_ARGUMENTS = ("__getnewargs__", "__getnewargs_ex__")


@dataclass(eq=False, slots=True)
class Outline:
    """What we know of a value without making it."""

    kind: type
    """FunctionType also stands for a class. Then `value` is that class or function."""
    parts: list[Outline]
    value: Any = None
    is_open: bool = False
    """It may still get items or attributes. A class or an enum's member is the node's, and may not."""
    is_literal: bool = True
    """No call has made it."""

    @property
    def is_function(self) -> bool:
        return self.kind is FunctionType

    @property
    def is_open_to_pickle(self) -> bool:
        """Pickle calls methods such as `append`. Packing fills a design's ordinary objects without them."""
        return self.is_open and not (is_yours(self.kind) and layout_of(self.kind).is_known)

    def require_data(self, *, is_in_an_object: bool) -> None:
        if self.is_function and is_a(self.value, type) and is_yours(self.value):
            if is_in_an_object:
                raise ValueError(
                    f"the class `{self.value.__name__}` can only be in a tuple, list, set or dict"
                )
        elif self.kind in (FunctionType, partial):
            raise ValueError(f"a context can only have data, but it has `{self.value.__name__}`")


def require(holds: bool) -> None:
    if not holds:
        raise ValueError("it isn't packed the way that a node packs data")


class AllowedCalls:
    """Each method raises an Exception if a context may not do this.

    The result of a call has its arguments as parts, without the classes and functions that are allowed there.
    """

    def __init__(self, packer: Packer) -> None:
        self._packer = packer
        self.filled: set[Outline] = set()
        """The objects that a call has changed. They aren't parts of its result."""

    def named(self, module: Outline, name: Outline) -> Outline:
        require(_kinds([module, name]) == (str, str))
        found = serialize._class if name.value == "_class" else serialize.plain(name.value)
        return Outline(FunctionType, [], found)

    def result(self, called: Outline, given: Outline, *keywords: Outline, only_new: bool) -> Outline:
        """With `only_new`, pickle calls the `__new__` of a class, and not its `__init__`."""
        require(called.is_function)
        function, arguments = called.value, _items(given)
        kind = function if isinstance(function, type) else object
        if self._is_maker(function) or (only_new and _defines(function, _NEW_ARGUMENTS)):
            if issubclass(kind, defaultdict) and arguments:
                arguments = [*self._default(arguments[0]), *arguments[1:]]
            data = [one for one in arguments if not (one.is_function and self._is_maker(one.value))]
            return _object(kind, [*data, *keywords])
        require(not keywords)
        if function.__module__ == WORD and function is not Default:
            return self._of_packing(function, *arguments)
        if function is partial:  # its state names the function again
            require(_kinds(arguments) == (FunctionType,) and self._is_default(arguments[0].value))
            return Outline(partial, [], arguments[0].value, is_open=True, is_literal=False)
        if is_yours(function) and not (kind is function and (only_new or _is_left_to_its_base(kind))):
            raise ValueError(f"a context can only have data, but it would call `{function.__name__}`")
        made = _object(kind, self._contents(kind, arguments))
        if kind is range:
            made.value = range(*(one.value for one in arguments))
        return made

    def set_state(self, thing: Outline, state: Outline) -> None:
        require(thing.is_open_to_pickle)
        if thing.kind is not partial:
            thing.parts.append(state)
            return
        called, given, *rest = _items(state)
        require(called.value is thing.value and (is_yours(thing.value) or thing.value in _PARTIALS))
        thing.parts += [given] if is_yours(thing.value) else self._contents(thing.value, _items(given))
        thing.parts += rest

    def _of_packing(self, function: object, first: Outline, *rest: Outline) -> Outline:
        """Follow a function of disk/serialize.py."""
        if function is serialize._class:
            require(_kinds([first, *rest]) == (str, str))
            # One name at a time, so the way to it can't lead through an object's property.
            *_, found = map(self._packer.named, accumulate(first.value.split("."), "{}.{}".format))
            if type(found) in SENTINELS:
                return Outline(type(found), [], is_literal=False)
            return Outline(FunctionType, [], found)
        if function in (serialize._fill, serialize._refill):
            (state,) = rest
            require(first.is_open and layout_of(first.kind).is_known and not first.is_literal)
            if function is serialize._refill:
                contents, state = _items(state)
                first.parts += self._contents(layout_of(first.kind).base, _items(contents))
            first.parts.append(state)
            self.filled.add(first)
            return Outline(NoneType, [])
        require(first.is_function)
        kind = first.value
        if function is serialize._member:
            require(issubclass(kind, Enum) and _kinds(rest) == (str,))
            return Outline(kind, [*rest], is_literal=False)
        if function is serialize._record:
            require(is_named_tuple(kind) and _kinds(rest) == (dict,))
            return _object(kind, [*rest])
        require(layout_of(kind).is_known)
        return _object(kind, self._contents(kind, rest))

    def _contents(self, kind: type, arguments: Sequence[Outline]) -> list[Outline]:
        """Check the arguments for the class of Python that this one is, or extends."""
        if not arguments or issubclass(kind, _KEEPING):
            return [*arguments]
        default: list[Outline] = []
        if issubclass(kind, defaultdict):
            default, arguments = self._default(arguments[0]), arguments[1:]
        signatures = next((_SIGNATURES[base] for base in kind.__mro__ if base in _SIGNATURES), [])
        require(not arguments or _kinds(arguments) in signatures)
        return [*default, *arguments]

    def _default(self, factory: Outline) -> list[Outline]:
        """Return what must be data in the default of a defaultdict."""
        if factory.kind is partial:
            return [Outline(list, factory.parts)]
        return [] if factory.is_function and self._is_default(factory.value) else [factory]

    def _is_default(self, function: Any) -> bool:
        if not is_yours(function):
            return isinstance(function, type)
        names = vars(self._packer.module).items()
        dicts = frozenset(name for name, of in names if is_a(of, type) and issubclass(of, defaultdict))
        return self._name(function) in _names_of_defaults(self._source(), dicts)

    def _is_maker(self, function: Any) -> bool:
        """Return whether a `__reduce__` of the design may return this."""
        if not is_yours(function):
            return False
        return _defines(function, _REDUCING) or self._name(function) in _names_in_reduce(self._source())

    def _name(self, function: Any) -> str:
        return (self._packer.name_of(function) or "").rpartition(".")[2]

    def _source(self) -> str:
        return str(vars(self._packer.module)["__source__"])


def _object(kind: type, parts: list[Outline]) -> Outline:
    require(not issubclass(kind, (Node, Enum, type)))
    return Outline(kind, parts, is_open=True, is_literal=False)


def _items(arguments: Outline) -> list[Outline]:
    require(_kinds([arguments]) == (tuple,) and len(arguments.parts) <= ARGUMENTS_MAX)
    return arguments.parts


def _kinds(arguments: Iterable[Outline]) -> tuple[type, ...]:
    """Only literals fit a signature. Copies of copies would take more memory than we count."""
    return tuple(one.kind if one.is_literal else object for one in arguments)


def _defines(kind: object, methods: Sequence[str]) -> bool:
    return any(is_yours(getattr(kind, method, None)) for method in methods)


def _is_left_to_its_base(kind: type) -> bool:
    """Return whether a class of Python packs these objects. Decimal, for example, calls its subclass."""
    return not layout_of(kind).is_known and any(map(is_plain, kind.__mro__))


# -- what the text of a design hands to pickle, or to a defaultdict --------------------------------


@lru_cache(maxsize=4)
def _names_in_reduce(source: str) -> set[str]:
    methods = [one for one in ast.walk(ast.parse(source)) if isinstance(one, ast.FunctionDef)]
    return _passed_on(method for method in methods if method.name in _REDUCING)


@lru_cache(maxsize=4)
def _names_of_defaults(source: str, dicts: frozenset[str]) -> set[str]:
    """`dicts` has the design's names for defaultdict and its subclasses."""
    defaults: list[ast.expr] = []
    for one in ast.walk(ast.parse(source)):
        match one:
            case ast.Call(called, [first, *_]):  # in a `partial`, the class is the first argument
                if {_last_name(called), _last_name(first)} & {"defaultdict", "__init__", *dicts}:
                    defaults += one.args[:2]
            case ast.Assign([ast.Attribute(attr="default_factory")], value):
                defaults.append(value)
    return _passed_on(defaults)


def _passed_on(trees: Iterable[ast.AST]) -> set[str]:
    """Return the names that this code uses without calling them."""
    parts = {part for tree in trees for part in ast.walk(tree)}
    called = {part.func for part in parts if isinstance(part, ast.Call)}
    return set(filter(None, map(_last_name, parts - called)))


def _last_name(part: ast.AST) -> str:
    match part:
        case ast.Name(name) | ast.Attribute(_, name):
            return name
    return ""
