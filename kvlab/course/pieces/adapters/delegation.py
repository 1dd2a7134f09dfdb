"""Pair the reader's object with kvlab's. course/given.py follows one call through both.

The names `_Given__whole` and `_Given__kind` are what Python makes of `__whole` and `__kind` in `Given`. No
name in a reader's class can collide with them.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from operator import attrgetter
from types import FunctionType
from typing import Any, ClassVar


class Given:
    """The reader's object, and kvlab's that goes with it."""

    def __init__(self, whole: Whole) -> None:
        self.__whole = whole


class Whole:
    """kvlab's object, and the reader's that goes with it."""

    mixed = False
    """kvlab's own methods also work with the reader's data, so each can stand in for one of theirs."""
    ours: ClassVar[dict[str, str]]
    """The names of these methods, by what the reader calls them."""

    def __init_subclass__(cls, yours: str = "", **renamed: str) -> None:
        """`yours`: the attributes that the reader's object has. `renamed`: those with another name there."""
        cls.ours = {}
        for name, theirs in {**{name: name for name in yours.split()}, **renamed}.items():
            setattr(cls, name, _yours(theirs))
            cls.ours[theirs] = name

    def __init__(self, yours: Any, *args: Any) -> None:
        self.yours = yours
        super().__init__(*args)


def whole_of(yours: Given) -> Any:
    """Return kvlab's object that goes with this one."""
    return getattr(yours, "_Given__whole")  # noqa: B009  # no name in a reader's file looks like this


def _yours(name: str) -> property:
    """Return an attribute of kvlab's object that the reader's has."""
    return property(attrgetter(f"yours.{name}"), lambda whole, value: setattr(whole.yours, name, value))


def stand_in(theirs: Any, method: str) -> Any:
    """Return kvlab's own version of a method, for the reader's class. None if it can't work there."""
    whole = getattr(theirs, "_Given__kind", None)
    if whole is None or not whole.mixed or method not in whole.ours:
        return None
    return lambda yours, *args: getattr(super(whole, whole_of(yours)), whole.ours[method])(*args)


def from_whole(method: Callable[..., Any], part: str = "") -> Any:
    """Give the reader's object a method of kvlab's, or of a part of it."""

    @wraps(method)
    def call(self: Given, *args: Any, **kwargs: Any) -> Any:
        whole = whole_of(self)
        return getattr(getattr(whole, part) if part else whole, method.__name__)(*args, **kwargs)

    return call


def in_a_node(theirs: Any) -> Any:
    """Wrap the reader's class or function, so a node can use it."""
    if isinstance(theirs, FunctionType):

        def call(*args: object) -> object:
            return theirs(*(getattr(arg, "yours", arg) for arg in args))

        return call
    if not hasattr(theirs, "_Given__kind"):
        return theirs

    def make(_: type, *args: Any, **kwargs: Any) -> Any:
        return whole_of(theirs(*args, **kwargs))

    return type(theirs.__name__, (theirs._Given__kind,), {"__new__": make})
