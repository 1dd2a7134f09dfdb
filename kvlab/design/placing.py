"""Placing: a design can say which servers keep a key. It marks a method, so we take none of its names."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from inspect import getattr_static
from types import MethodType
from typing import Any, TypeVar

from kvlab.design.classes import is_a
from kvlab.errors import listed

M = TypeVar("M", bound=Callable[..., Collection[str]])

MARK = "_kvlab_names_replicas"


def replicas(method: M) -> M:
    """Mark the method that returns the servers which keep a key. Checks and pictures then go by it.

        @kvlab.replicas
        def owners(self, key):
            return [self.nodes[self.hash(key) % len(self.nodes)]]

    It must give the same answer on every node.
    """
    vars(method)[MARK] = True
    return method


def marked(node: type) -> list[str]:
    """Return the names of the methods with that mark. One that a subclass replaces still counts."""
    members = [member for base in node.__mro__ for member in vars(base).items()]
    return [*dict.fromkeys(name for name, of in members if _has_the_mark(of))]


def _has_the_mark(member: Any) -> bool:
    if is_a(member, staticmethod, classmethod, MethodType) and _has_the_mark(member.__func__):
        return True
    return getattr_static(member, MARK, False) is True


def wrong_with(named: object, nodes: Sequence[str], least: int) -> str:
    """Say why a marked method can't return this, or "" if it can. The words follow "but"."""
    if not isinstance(named, list | tuple | set | frozenset):
        return 'must return a list of servers, such as ["n1", "n2"]'
    for name in named:
        if name not in nodes:
            return f"there is no server {name!r}. The servers are {listed(nodes)}"
    if len(set(named)) < len(named):
        return "each server can keep a key only once"
    if len(named) < least:
        return f"each key needs at least {least} server{'s' if least > 1 else ''} here"
    return ""
