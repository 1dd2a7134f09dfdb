"""Estimate which variables a piece of the reader's code may write, with all that it calls or sends.

A variable is "self.NAME", or the name of a local one. The estimate comes from the text and from the run.
It only chooses which lines to show, so it may be wrong without making a sentence false.
"""

from __future__ import annotations

import ast
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from kvlab.explain.recording.execution_log import ExecutionLog
from kvlab.explain.recording.source_index import ADDERS, REMOVERS, Function, SourceStatement, walk
from kvlab.explain.recording.steps import Variable
from kvlab.explain.recording.value_snapshots import MISSING


class Write(NamedTuple):
    variable: str
    removes: bool = False
    """It takes something out, so it can't be what should have brought a missing value."""


class Writes(NamedTuple):
    here: frozenset[Write] = frozenset()
    remote: frozenset[Write] = frozenset()
    """On the nodes that get its messages."""


class _Mentions(NamedTuple):
    """What a statement does itself."""

    writes: set[Write]
    calls: set[str]
    passes: set[str]
    """The methods that it hands on, as to `send`."""


def name_in_code(variable: Variable) -> str:
    if variable.place == "self":
        return f"self.{variable.key}"
    return "self.store" if variable.place == "store" else "self.disk"


class SideEffects:
    def __init__(self, log: ExecutionLog) -> None:
        self._source = log.source
        self._functions: dict[str, list[Function]] = defaultdict(list)
        for function in log.source.functions.values():
            self._functions[function.name].append(function)
        self._mentions = {statement: self._read(statement) for statement in log.source.statements}
        for execution in log.executions:
            if execution.changes or execution.sent:
                mentions = self._mentions[execution.statement]
                mentions.writes.update(
                    Write(name_in_code(change.variable), change.new is MISSING)
                    for change in execution.changes
                )
                mentions.passes.update(message.method for message in execution.sent)
        self._of_blocks: dict[tuple[ast.stmt, ...], Writes] = {}
        self._of_methods: dict[frozenset[str], frozenset[Write]] = {}

    def of_statement(self, statement: SourceStatement) -> Writes:
        """Leave out the functions that it calls, because their own statements say it better."""
        mentions = self._mentions[statement]
        return Writes(frozenset(mentions.writes), self.of_methods(frozenset(mentions.passes)))

    def of_block(self, block: Sequence[ast.stmt]) -> Writes:
        if (key := tuple(block)) not in self._of_blocks:
            lines = (line for tree in block for line in range(tree.lineno, (tree.end_lineno or 0) + 1))
            self._of_blocks[key] = self._of(filter(None, map(self._source.at.get, lines)))
        return self._of_blocks[key]

    def _of(self, statements: Iterable[SourceStatement]) -> Writes:
        own = [self._mentions[statement] for statement in {*statements}]
        called = self._reached({name for one in own for name in one.calls}, with_messages=False)
        here = {write for one in own for write in one.writes} | _attributes(called)
        return Writes(
            frozenset(here), self.of_methods(frozenset(name for one in own + called for name in one.passes))
        )

    def of_methods(self, names: frozenset[str]) -> frozenset[Write]:
        """Return the attributes that messages for these methods may change, on any node."""
        if names not in self._of_methods:
            self._of_methods[names] = frozenset(_attributes(self._reached({*names}, with_messages=True)))
        return self._of_methods[names]

    def _reached(self, names: set[str], *, with_messages: bool) -> list[_Mentions]:
        """Return the statements of these functions, and of all that they lead to."""
        ahead, seen, reached = [*names], {*names}, []
        while ahead:
            for function in self._functions.get(ahead.pop(), ()):
                for statement in function.statements:
                    reached.append(mentions := self._mentions[statement])
                    further = mentions.calls | mentions.passes if with_messages else mentions.calls
                    ahead += further - seen
                    seen |= further
        return reached

    def _read(self, statement: SourceStatement) -> _Mentions:
        mentions, called = _Mentions(set(), set(), set()), set()

        def note(target: ast.expr, *, removes: bool) -> None:
            mentions.writes.update(Write(name, removes) for name in _variables_behind(target, statement))

        for part in walk(statement.parts):
            match part:
                case ast.Call(func=function):
                    called.add(function)
                    if isinstance(function, ast.Attribute) and function.attr in (*ADDERS, *REMOVERS):
                        note(function.value, removes=function.attr in REMOVERS)
                case ast.Name(id=name, ctx=ast.Store()) if name in statement.binds:
                    mentions.writes.add(Write(name))
                case ast.Attribute(ctx=ast.Store() | ast.Del()) | ast.Subscript(ctx=ast.Store() | ast.Del()):
                    note(part, removes=isinstance(part.ctx, ast.Del))
                case ast.Attribute(owner, name) if hasattr(dict, name) and ast.unparse(owner) != "self":
                    pass  # `clock.get` isn't the node's `get`
                case ast.Name(id=name) | ast.Attribute(attr=name) if name in self._functions:
                    (mentions.calls if part in called else mentions.passes).add(name)
        return mentions


def _attributes(mentions: Iterable[_Mentions]) -> set[Write]:
    return {write for one in mentions for write in one.writes if write.variable.startswith("self.")}


def _variables_behind(target: ast.expr, statement: SourceStatement) -> Iterator[str]:
    """Yield the variable that a change of `target` changes. A local one may be a part of an attribute."""
    yield (name := _base(target))
    if statement.function:
        for other in statement.function.statements:
            if name in other.binds:
                yield from (base for part in walk(other.parts) if (base := _base(part)).startswith("self."))


def _base(path: ast.AST) -> str:
    """Return "self.hints" for `self.hints[key].owed`, and "" for what is no such path."""
    match path:
        case ast.Attribute(value=ast.Name(id="self"), attr=name):
            return f"self.{name}"
        case ast.Attribute(value=inner) | ast.Subscript(value=inner) | ast.Call(func=inner):
            return _base(inner)
        case ast.Name(id=name):
            return name
    return ""
