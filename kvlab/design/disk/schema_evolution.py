"""Schema evolution: check that a saved object still fits its class after the file was edited.

A field is what a dataclass declares, or what making an object sets. We read that from the methods' code.
"""

from __future__ import annotations

import dataclasses
import dis
import itertools
from collections.abc import Callable, Collection, Iterator
from functools import lru_cache
from types import CodeType
from typing import Any, NamedTuple, TypeAlias

from kvlab.design.disk.object_layout import attributes, is_a, is_yours, set_attributes

Fields: TypeAlias = dict[str, Callable[[], object] | None]
"""Each field, with what makes its default."""

_NONE: Any = dataclasses.MISSING


def state_of(thing: object) -> Any:
    """Return an object's attributes. If they aren't exactly its fields, also the names that it sets."""
    kind: type = type(thing)
    values, fields = attributes(thing), fields_of(kind)
    if values.keys() == fields.keys():
        return values
    return values, [*fields, *(name for name in values if name not in fields and name in _set_anywhere(kind))]


def fill(thing: object, state: Any, fields: Fields) -> None:
    """Give an object the attributes that `state_of` has returned. Raises TypeError if they no longer fit."""
    values, saved = state if isinstance(state, tuple) else (state, state)
    kind: type = type(thing)
    if (saved or fields) and values.keys() != fields.keys():
        unsaved = {name: make for name, make in fields.items() if name not in values and name not in saved}
        defaults = {name: make() for name, make in unsaved.items() if make}
        was = saved or (values if dataclasses.is_dataclass(kind) else ())
        was = [name for name in was if name in fields or name not in _set_anywhere(kind)]
        require_same_fields(kind, [*was, *values.keys() & fields.keys()], fields, defaults)
        values = defaults | values
    set_attributes(thing, values)


def require_same_fields(
    kind: type, saved: Collection[str], fields: Collection[str], defaults: Collection[str]
) -> None:
    """Raise TypeError unless each saved field still exists, and each new one has a default."""
    for name in saved:
        if name not in fields:
            raise TypeError(f"{kind.__name__} has no field `{name}` any more")
    for name in fields:
        if name not in saved and name not in defaults:
            raise TypeError(f"the new field `{name}` of {kind.__name__} has no default")


@lru_cache(maxsize=256)
def declared_fields(kind: type) -> Fields:
    """Return those of a dataclass, or else what `__init__` itself assigns. Format 3 knew only these."""
    if dataclasses.is_dataclass(kind):
        return {
            field.name: _default(field.default, field.default_factory) for field in dataclasses.fields(kind)
        }
    starts = [_read(code) for name, code in _methods(kind) if name == "__init__"]
    return {name: _default(getattr(kind, name, _NONE)) for start in starts for name in start.assigned}


@lru_cache(maxsize=256)
def fields_of(kind: type) -> Fields:
    """Return the declared fields, and what `__new__`, `__post_init__` and their helpers set."""
    methods, fields = [*_methods(kind)], {**declared_fields(kind)}
    making = ["__new__", "__init__", "__post_init__"]
    for method in making:  # it grows by what these call
        for code in [code for name, code in methods if name == method]:
            reading = _read(code)
            for name in reading.assigned + reading.forced:
                fields.setdefault(name, _default(getattr(kind, name, _NONE)))
            making += [name for name in reading.called + reading.assigned if name not in making]
    return fields


@lru_cache(maxsize=256)
def _set_anywhere(kind: type) -> set[str]:
    return {name for _, code in _methods(kind) for name in _read(code).assigned + _read(code).forced}


def _default(value: object, make: Any = _NONE) -> Callable[[], object] | None:
    if value is not _NONE and not hasattr(type(value), "__set__"):  # a slot or a property is no default
        return lambda: value
    return None if make is _NONE else make


def _methods(kind: type) -> Iterator[tuple[str, CodeType]]:
    """Yield the name and the code of each method of your file, also of the bases. A setter is one too."""
    for base in kind.__mro__[:-1]:
        for name, member in vars(base).items():
            method = base.__new__ if name == "__new__" else member
            if is_a(member, property):
                method = member.fset
            if is_yours(method) and not isinstance(method, type):
                yield name, method.__code__


class _Reading(NamedTuple):
    """What a method does with its object."""

    assigned: list[str]
    """The `x` of `self.x = ...`."""
    forced: list[str]
    """The `x` of `object.__setattr__(self, "x", ...)`, as a frozen dataclass needs it."""
    called: list[str]
    """The `x` of `self.x(...)`. Any other `self.x` is here too, but names no method."""


@lru_cache(maxsize=1024)
def _read(code: CodeType) -> _Reading:
    # In `__new__`, the first argument is the class, and the object is in another variable.
    itself = code.co_varnames[code.co_argcount :] if code.co_name == "__new__" else code.co_varnames[:1]
    may_force = "__setattr__" in code.co_names or "setattr" in code.co_names
    reading = _Reading([], [], [])
    steps = (step for step in dis.get_instructions(code) if step.opname != "EXTENDED_ARG")
    for before, step in itertools.pairwise(steps):
        loaded = before.argval
        if isinstance(loaded, tuple) and loaded:  # Python 3.13 loads two variables in one step
            loaded = loaded[-1]
        if step.opname == "LOAD_CONST" and isinstance(step.argval, str):
            if may_force and (loaded in itself or loaded == "__setattr__"):
                reading.forced.append(step.argval)
        elif step.opname == "STORE_ATTR" and loaded in itself:
            reading.assigned.append(step.argval)
        elif step.opname in ("LOAD_METHOD", "LOAD_ATTR") and loaded in itself:
            reading.called.append(step.argval)
    return reading
