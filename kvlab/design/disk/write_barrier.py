"""A write barrier: intercept assignments to saved objects, so a save needn't scan them for changes.

We give the object's class a `__setattr__` that tells us first. Code can get around that, as it can get around
a frozen dataclass: with `vars(entry)` or `object.__setattr__`. `may_thaw` finds such code in the file, and
then nothing relies on either.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Iterator
from functools import lru_cache
from itertools import chain
from typing import Any

from kvlab.design.disk.aliases import changeable_in
from kvlab.design.disk.object_layout import attributes, is_yours, layout_of

_WAYS_AROUND = re.compile(r"__setattr__|__delattr__|__set__|__dict__|\bvars\b|cached_property")
_MAKING = ("__init__", "__post_init__")
"""The methods that fill an object before it can be saved."""


class WriteBarrier:
    """Calls `ring` with an object's id, before one of its attributes changes."""

    def __init__(self, notify: Callable[[int], None]) -> None:
        self._notify = notify
        self._classes: set[type] = set()

    def set_on(self, value: object) -> list[int] | None:
        """Return the ids of all objects in a value. None if it can change in another way too, like a list."""
        objects: dict[int, object] = {}
        waiting = changeable_in([value], frozen_is_fixed=True)
        while waiting:
            kind: type = type(part := waiting.pop())
            if not (is_yours(kind) and layout_of(kind).base is object and layout_of(kind).is_known):
                return None
            if id(part) not in objects:
                objects[id(part)] = part
                waiting += changeable_in(attributes(part).values(), frozen_is_fixed=True)
        for kind in {*map(type, objects.values())} - self._classes:
            self._install(kind)
            self._classes.add(kind)
        return [*objects]

    def _install(self, kind: Any) -> None:
        notify, assign, delete = self._notify, kind.__setattr__, kind.__delattr__

        def assigning(thing: object, name: str, value: object) -> None:
            if not _has_already(thing, name, value):  # many rows may share it, and each would be packed
                notify(id(thing))
            assign(thing, name, value)

        def deleting(thing: object, name: str) -> None:
            notify(id(thing))
            delete(thing, name)

        kind.__setattr__, kind.__delattr__ = assigning, deleting


def _has_already(thing: object, name: str, value: object) -> bool:
    kind = type(value)
    if kind not in (int, str, bool):
        return False
    old = attributes(thing).get(name)
    return type(old) is kind and old == value


@lru_cache(maxsize=16)
def may_thaw(source: str, node_classes: frozenset[str]) -> bool:
    """Return whether this code has a way to change a saved object without its class's `__setattr__`."""
    tree = ast.parse(source)
    harmless = set(_harmless(tree, node_classes))
    return any(_is_a_way_around(part) for part in ast.walk(tree) if part not in harmless)


def _is_a_way_around(part: ast.AST) -> bool:
    match part:
        case ast.Attribute(attr=name) if name in _MAKING:  # `entry.__init__(...)` fills it again
            return True
        case ast.Name(id=text) | ast.Attribute(attr=text) | ast.FunctionDef(name=text) | ast.alias(name=text):
            return bool(_WAYS_AROUND.search(text))
        case ast.Constant(str(text)):
            return bool(_WAYS_AROUND.search(text))
    return False


def _harmless(tree: ast.Module, node_classes: frozenset[str]) -> Iterator[ast.AST]:
    """Yield docstrings, and the mentions that only reach the node itself or an object that is being made."""
    for owner in ast.walk(tree):
        if isinstance(owner, ast.Expr) and isinstance(owner.value, ast.Constant):
            yield owner.value
        if isinstance(owner, ast.ClassDef) and owner.name in node_classes:
            yield from _looks_at_itself(owner)
        if isinstance(owner, ast.FunctionDef) and owner.name in _MAKING:
            yield from _fills_itself(owner)


def _looks_at_itself(node_class: ast.ClassDef) -> Iterator[ast.AST]:
    methods = [member for member in node_class.body if not isinstance(member, ast.ClassDef)]
    for part in chain.from_iterable(map(ast.walk, methods)):
        match part:
            case ast.Call(ast.Name("vars") as called, [ast.Name("self")]):
                yield called
            case ast.Attribute(ast.Name("self"), "__dict__"):
                yield part


def _fills_itself(method: ast.FunctionDef) -> Iterator[ast.AST]:
    """Yield each `super().x` and each `Base.x(self, ...)`."""
    for part in ast.walk(method):
        match part:
            case ast.Attribute(ast.Call(ast.Name("super"))):
                yield part
            case ast.Call(ast.Attribute() as called, [ast.Name("self"), *_]):
                yield called
