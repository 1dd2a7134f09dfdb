"""Index the statements of a design's file, so a line number leads to the statement that it belongs to.

Here, a compound statement such as `if` is only its header. Statements that share a line count as one.
"""

from __future__ import annotations

import ast
import io
import tokenize
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from functools import cached_property, lru_cache

FunctionNode = ast.FunctionDef | ast.AsyncFunctionDef
_EXITS = ast.Return | ast.Raise | ast.Continue | ast.Break

ADDERS = ("add", "append", "appendleft", "extend", "insert", "move_to_end", "setdefault", "sort", "update")
REMOVERS = ("clear", "difference_update", "discard", "pop", "popitem", "popleft", "remove")
_MUTATORS = (*ADDERS, *REMOVERS, "heappop", "heappush", "insort", "reverse", "rotate", "setattr", "shuffle")


class StatementKind(Enum):
    SIMPLE = auto()
    CONDITION = auto()  # if, elif, while and case
    FOR = auto()
    RETURN = auto()
    RAISE = auto()
    HANDLER = auto()  # except
    WITH = auto()


@dataclass(eq=False)
class Function:
    tree: FunctionNode
    line: int
    """Where it begins, with its decorators. Python's `co_firstlineno` is the same."""
    statements: list[SourceStatement] = field(default_factory=list)

    @property
    def name(self) -> str:
        return self.tree.name

    @cached_property
    def is_plain(self) -> bool:
        """Whether it's neither a coroutine nor a generator."""
        yields = any(isinstance(part, ast.Yield | ast.YieldFrom) for part in ast.walk(self.tree))
        return isinstance(self.tree, ast.FunctionDef) and not yields


@dataclass(eq=False)
class SourceStatement:
    kind: StatementKind
    line: int
    last_line: int
    function: Function | None
    """None at the top of the file, or of a class."""
    parts: list[ast.AST]
    """What Python evaluates when this runs."""
    guards: Sequence[SourceStatement]
    """The headers that decide whether this runs, the nearest last. A guard clause before it is one too."""
    body: range = range(0)
    """The lines that run if a condition is true. It's empty if the tracer can't see them run."""
    onward: range = range(0)
    """For `if ...: return` in one line: the lines that run next if it's false."""
    skipped: dict[bool, Sequence[ast.stmt]] = field(default_factory=dict)
    """What doesn't run if a condition is true, and if it's false."""
    rest: Sequence[ast.stmt] = ()
    """The later statements of its block."""
    is_guard_clause: bool = False
    """One of its branches leaves the block, as by `return`."""
    is_cleanup: bool = False
    """It stands in a `finally`."""
    reads: Sequence[str] = ()
    binds: Sequence[str] = ()

    @cached_property
    def mutates(self) -> bool:
        return any(map(is_a_mutation, walk(self.parts)))


class SourceIndex:
    def __init__(self, text: str) -> None:
        tree = ast.parse(text)  # first, because the tokenizer has errors of its own
        self.lines = without_comments(text)
        self.at: dict[int, SourceStatement] = {}
        """The statement of each line."""
        self.statements: list[SourceStatement] = []
        self.functions: dict[int, Function] = {}
        """By their first line."""
        self._add_block(tree.body, None, (), is_cleanup=False)
        for statement in self.statements:
            statement.reads, statement.binds = _names_in(statement.parts)
        self.constants = {
            name: statement
            for statement in self.statements
            if statement.function is None and not self.lines[statement.line - 1][:1].isspace()
            for name in statement.binds
        }
        """The statements that set a name at the top of the file."""

    def around(self, line: int) -> range:
        """Return the lines of the innermost function that has this line. It's empty outside of functions."""
        spans = (range(one.line, (one.tree.end_lineno or 0) + 1) for one in self.functions.values())
        return min((span for span in spans if line in span), key=len, default=range(0))

    def _add_block(
        self,
        block: Sequence[ast.stmt],
        function: Function | None,
        guards: Sequence[SourceStatement],
        *,
        is_cleanup: bool,
    ) -> None:
        for at, tree in enumerate(block):
            if isinstance(tree, FunctionNode):
                first = min(part.lineno for part in (tree, *tree.decorator_list))
                inner = self.functions[first] = Function(tree, first)
                self._add_block(tree.body, inner, (), is_cleanup=False)
            elif isinstance(tree, ast.ClassDef):
                self._add_block(tree.body, None, (), is_cleanup=False)
            elif at > 0 or guards or not _is_a_string(tree):  # a docstring doesn't run
                first_new = len(self.statements)
                self._add_statement(tree, function, guards, block[at + 1 :], is_cleanup)
                guards = [*guards, *(one for one in self.statements[first_new:] if one.is_guard_clause)]

    def _add_statement(
        self,
        tree: ast.stmt,
        function: Function | None,
        guards: Sequence[SourceStatement],
        rest: Sequence[ast.stmt],
        is_cleanup: bool,
    ) -> None:
        def add(kind: StatementKind, line: int, *parts: ast.AST | None) -> SourceStatement:
            statement = self._add(kind, line, [part for part in parts if part], function, guards)
            statement.rest, statement.is_cleanup = rest, is_cleanup
            return statement

        def add_branches(header: SourceStatement, body: list[ast.stmt], otherwise: list[ast.stmt]) -> None:
            if body[0].lineno > header.last_line and _has_a_statement(body):
                header.body = range(body[0].lineno, (body[-1].end_lineno or 0) + 1)
            elif isinstance(tree, ast.If) and _exits(body) and not otherwise and _has_a_statement(rest):
                header.onward = range(rest[0].lineno, (rest[-1].end_lineno or 0) + 1)
            header.is_guard_clause = _exits(body) or _exits(otherwise)
            header.skipped = {
                True: [*otherwise, *_left_behind(body, rest, function)],
                False: [*body, *_left_behind(otherwise, rest, function)],
            }
            for block in (body, otherwise):
                self._add_block(block, function, [*guards, header], is_cleanup=is_cleanup)

        match tree:
            case ast.If() | ast.While():
                add_branches(add(StatementKind.CONDITION, tree.lineno, tree.test), tree.body, tree.orelse)
            case ast.For() | ast.AsyncFor():
                header = add(StatementKind.FOR, tree.lineno, tree.target, tree.iter)
                add_branches(header, tree.body, tree.orelse)
            case ast.With() | ast.AsyncWith():
                parts = [part for item in tree.items for part in (item.context_expr, item.optional_vars)]
                header = add(StatementKind.WITH, tree.lineno, *parts)
                header.body = range(header.last_line + 1, (tree.end_lineno or 0) + 1)
                self._add_block(tree.body, function, guards, is_cleanup=is_cleanup)
            case ast.Try() | ast.TryStar():
                self._add_block([*tree.body, *tree.orelse], function, guards, is_cleanup=is_cleanup)
                for handler in tree.handlers:
                    name = ast.Name(handler.name, ast.Store(), end_lineno=0) if handler.name else None
                    add_branches(
                        add(StatementKind.HANDLER, handler.lineno, handler.type, name), handler.body, []
                    )
                self._add_block(tree.finalbody, function, guards, is_cleanup=True)
            case ast.Match():
                guards = [*guards, add(StatementKind.SIMPLE, tree.lineno, tree.subject)]
                for case in tree.cases:
                    header = add(StatementKind.CONDITION, case.pattern.lineno, case.pattern, case.guard)
                    add_branches(header, case.body, [])
            case ast.Return():
                add(StatementKind.RETURN, tree.lineno, tree)
            case ast.Raise():
                add(StatementKind.RAISE, tree.lineno, tree)
            case _:
                add(StatementKind.SIMPLE, tree.lineno, tree)

    def _add(
        self,
        kind: StatementKind,
        line: int,
        parts: list[ast.AST],
        function: Function | None,
        guards: Sequence[SourceStatement],
    ) -> SourceStatement:
        if (statement := self.at.get(line)) is None:
            statement = SourceStatement(kind, line, line, function, [], guards)
            self.statements.append(statement)
            if function is not None:
                function.statements.append(statement)
        statement.parts += parts
        statement.last_line = max([statement.last_line, *(getattr(part, "end_lineno", 0) for part in parts)])
        self.at |= dict.fromkeys(range(line, statement.last_line + 1), statement)
        return statement


@lru_cache(maxsize=8)
def index_of(text: str) -> SourceIndex:
    """Raises SyntaxError."""
    return SourceIndex(text)


def walk(parts: Iterable[ast.AST]) -> Iterator[ast.AST]:
    """Yield these trees and all that is in them, in the order of the text."""
    for part in parts:
        yield part
        yield from walk(ast.iter_child_nodes(part))


def is_a_mutation(part: ast.AST) -> bool:
    """Return whether this part of a statement looks as if it changes a container or an object."""
    match part:
        case ast.Call(func=ast.Attribute(attr=name) | ast.Name(id=name)):
            return name in _MUTATORS
        case ast.Attribute(ctx=context) | ast.Subscript(ctx=context):
            return not isinstance(context, ast.Load)
    return isinstance(part, ast.AugAssign)


def _is_a_string(tree: ast.stmt) -> bool:
    return isinstance(tree, ast.Expr) and type(getattr(tree.value, "value", None)) is str


def _has_a_statement(block: Sequence[ast.stmt]) -> bool:
    """Definitions and declarations get no execution."""
    others = (
        one for one in block if not isinstance(one, FunctionNode | ast.ClassDef | ast.Global | ast.Nonlocal)
    )
    return any(not isinstance(one, ast.AnnAssign) or one.value for one in others)


def without_comments(text: str) -> list[str]:
    """Return the lines of a file, each without its comment."""
    lines = text.split("\n")
    for token in tokenize.generate_tokens(io.StringIO(text).readline):
        if token.type == tokenize.COMMENT:
            row, column = token.start
            lines[row - 1] = lines[row - 1][:column]
    return [line.rstrip() for line in lines]


def _exits(block: Sequence[ast.stmt]) -> bool:
    return bool(block) and isinstance(block[-1], _EXITS)


def _left_behind(
    branch: Sequence[ast.stmt], rest: Sequence[ast.stmt], function: Function | None
) -> list[ast.stmt]:
    """Return what a branch skips by its last statement. A `return` also skips what follows a loop."""
    if not _exits(branch):
        return []
    is_the_end = isinstance(branch[-1], ast.Return | ast.Raise)
    later = (
        [tree for tree in function.tree.body if tree.lineno > branch[-1].lineno]
        if function and is_the_end
        else []
    )
    return [*dict.fromkeys([*rest, *later])]


def _names_in(parts: Sequence[ast.AST]) -> tuple[list[str], list[str]]:
    """Return the names that these parts read, and those that they bind. A comprehension has its own."""
    reads: dict[str, None] = {}
    binds: dict[str, None] = {}
    own: set[str] = set()
    for part in walk(parts):
        match part:
            case ast.comprehension(target=target):
                own |= {name.id for name in ast.walk(target) if isinstance(name, ast.Name)}
            case ast.arg(arg=name):
                own.add(name)
            case ast.AugAssign(target=ast.Name(id=name)) | ast.Name(id=name, ctx=ast.Load()):
                reads[name] = None
            case ast.Name(id=name) | ast.MatchAs(name=str(name)) | ast.MatchStar(name=str(name)):
                binds[name] = None
    targets = (target for part in parts if isinstance(part, ast.Assign) for target in part.targets)
    assigned = {name.id for name in walk(targets) if isinstance(name, ast.Name)}
    return [name for name in reads if name not in own], [name for name in binds if name not in own - assigned]
