"""The decorators `kvlab.replicas` and `kvlab.alive`. With them, kvlab needn't reserve any method name."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from inspect import getattr_static
from types import FunctionType, MethodType
from typing import Any, TypeVar

from kvlab.design.disk.object_layout import is_a
from kvlab.design.node import Node
from kvlab.errors import listed

M = TypeVar("M", bound=Callable[..., Collection[str]])
B = TypeVar("B", bound=Callable[..., bool])

REPLICAS, ALIVE = "replicas", "alive"
PARAMETERS = {REPLICAS: "key", ALIVE: "node"}
"""What the method below each mark gets."""


def replicas(method: M) -> M:
    """Mark the method that returns the servers which keep a key. Checks and pictures then go by it.

        @kvlab.replicas
        def owners(self, key):
            return [self.nodes[self.hash(key) % len(self.nodes)]]

    It must give the same answer on every node.
    """
    vars(method)[_attribute(REPLICAS)] = True
    return method


def alive(method: B) -> B:
    """Mark the method that says whether this server believes a peer alive. `expect n1 sees n2` asks it.

        @kvlab.alive
        def alive(self, node):
            return self.uptime() - self.heard.get(node, 0) < 1000

    It may be called at any time, so it must change nothing.
    """
    vars(method)[_attribute(ALIVE)] = True
    return method


def _attribute(mark: str) -> str:
    return f"_kvlab_names_{mark}"


def marked(node: type, mark: str) -> list[str]:
    """Return the names of the methods with this mark. One that a subclass replaces still counts."""
    members = [member for base in node.__mro__ if base not in Node.__mro__ for member in vars(base).items()]
    return [*dict.fromkeys(name for name, of in members if _has_the_mark(of, mark))]


def _has_the_mark(member: Any, mark: str) -> bool:
    if is_a(member, FunctionType):  # each start of a node comes here, and `getattr_static` is slow
        return vars(member).get(_attribute(mark)) is True
    if is_a(member, staticmethod, classmethod, MethodType) and _has_the_mark(member.__func__, mark):
        return True
    return getattr_static(member, _attribute(mark), False) is True


def wrong_with(named: object, nodes: Sequence[str], least: int) -> str:
    """Say why the method with @kvlab.replicas can't return this, or "" if it can. It follows "but"."""
    if not isinstance(named, list | tuple | set | frozenset):
        return 'must return a list of servers, such as ["n1", "n2"]'
    for name in named:
        if name not in nodes:
            return f"there is no server {name!r}. The servers are {listed(nodes)}"
    if len(set(named)) < len(named):
        return "each server can keep a key only once"
    if least > 1 and len(named) < least:
        return f"each key needs at least {least} servers here"
    return "" if named else "then no server keeps that key"  # a task may ask for more than `least`
