"""Read from the text of a design what a run can't show: what it adds to a starter, and where it has data."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from typing import NamedTuple

from kvlab.design.node import Node
from kvlab.explain.recording.steps import Variable

_CAN_CHANGE = (ast.List, ast.Dict, ast.Set, ast.ListComp, ast.DictComp, ast.SetComp, ast.Call)


class Additions(NamedTuple):
    """The names that a repair has, and its starter doesn't."""

    attributes: tuple[str, ...] = ()
    texts: frozenset[str] = frozenset()
    """Its new string constants. One of them may name a row of the disk."""

    def has(self, variable: Variable) -> bool:
        """Return whether this variable is new, such as self.dirty, disk["starts"] or disk["epoch", key]."""
        if variable.place == "self":
            return variable.key in self.attributes
        parts = variable.key if isinstance(variable.key, tuple) else (variable.key,)
        return variable.place == "disk" and any(type(part) is str and part in self.texts for part in parts)


def additions(repair: str, starter: str) -> Additions:
    """Compare two texts of a design. Without a starter, nothing counts as added."""
    if not starter:
        return Additions()
    new, old = ast.parse(repair), ast.parse(starter)
    known = {*_attributes(old)}
    attributes = dict.fromkeys(name for name in _attributes(new) if name not in known)
    return Additions(tuple(attributes), _texts(new) - _texts(old))


def has_data_elsewhere(design: str) -> bool:
    """Return whether a node may change something in its module or its class. We don't watch those."""
    tree = ast.parse(design)
    classes: list[ast.Module | ast.ClassDef] = [part for part in tree.body if isinstance(part, ast.ClassDef)]
    values = [value for block in (tree, *classes) for _, value in _assigned_in(block)]
    if any(isinstance(part, _CAN_CHANGE) for value in values for part in ast.walk(value)):
        return True
    if any(isinstance(part, ast.Global | ast.Nonlocal) for part in ast.walk(tree)):
        return True
    return any(not _is_of_self(target) for target in _set_attributes(tree))


def _attributes(tree: ast.Module) -> Iterator[str]:
    """Yield the names that a class or one of its methods gives a value."""
    for part in tree.body:
        if isinstance(part, ast.ClassDef):
            yield from (name for name, _ in _assigned_in(part) if not name.isupper())
    yield from (target.attr for target in _set_attributes(tree) if _is_of_self(target))


def _assigned_in(block: ast.Module | ast.ClassDef) -> Iterator[tuple[str, ast.expr]]:
    """Yield each name with its value. Leave out what a node declares, such as its promises."""
    for statement in block.body:
        match statement:
            case ast.Assign([target, *_], value) | ast.AnnAssign(target, _, ast.expr() as value):
                names = (part.id for part in ast.walk(target) if isinstance(part, ast.Name))
                yield from ((name, value) for name in names if name not in vars(Node))


def _set_attributes(tree: ast.Module) -> Iterator[ast.Attribute]:
    attributes = (part for part in ast.walk(tree) if isinstance(part, ast.Attribute))
    return (attribute for attribute in attributes if isinstance(attribute.ctx, ast.Store))


def _is_of_self(attribute: ast.Attribute) -> bool:
    return isinstance(attribute.value, ast.Name) and attribute.value.id == "self"


def _texts(tree: ast.Module) -> frozenset[str]:
    constants = (part.value for part in ast.walk(tree) if isinstance(part, ast.Constant))
    return frozenset(constant for constant in constants if isinstance(constant, str))
