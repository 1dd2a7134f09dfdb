"""Find the small changes that a line of Python allows. The operators are those of mutation testing."""

from __future__ import annotations

import ast
import builtins
import tokenize
from collections import Counter
from collections.abc import Collection, Iterator

import msgspec

from kvlab.explain.recording.source_index import without_comments

OTHER_COMPARISONS = {
    "<": (">", "<="),
    "<=": (">=", "<"),
    ">": ("<", ">="),
    ">=": ("<=", ">"),
    "==": ("!=",),
    "!=": ("==",),
    "in": ("not in",),
    "not in": ("in",),
}
OTHER_FUNCTIONS = {"max": "min", "min": "max", "any": "all", "all": "any"}
COUNTS = (2, 3)
"""The numbers that count servers or carts."""
TIMES_MS = range(100, 10_000)
"""The numbers that are likely to be times. A hundred times as much outlasts a situation."""
ONLY_PRINT = ("print(", "log", "self.log", "self.show(")


class Mutant(msgspec.Struct, frozen=True):
    """One line of a file, and what stands in its place. Both lack their indent and their comment."""

    line: int
    old: str
    new: str

    def applied_to(self, text: str) -> str:
        lines = text.split("\n")
        lines[self.line - 1] = lines[self.line - 1].replace(self.old, self.new, 1)
        return "\n".join(lines)


def mutants_by_line(text: str, wanted: Collection[int]) -> dict[int, list[Mutant]]:
    """Return the mutants of these lines. Raises SyntaxError."""
    tree, code = ast.parse(text), without_comments(text)
    constants = _constants(tree)
    found: dict[int, list[Mutant]] = {}
    for part, line in _parts_on_one_line(tree):
        if line not in wanted:
            continue
        old = code[line - 1].encode()  # a column counts bytes
        for replaced, replacement in _replacements(part, constants, old):
            new = old[: replaced.col_offset] + replacement.encode() + old[replaced.end_col_offset :]
            mutant = Mutant(line, old.decode().strip(), new.decode().strip())
            if mutant.new != mutant.old and mutant not in found.get(line, ()):
                found.setdefault(line, []).append(mutant)
    return dict(sorted(found.items()))


def new_lines(text: str, earlier: str) -> set[int]:
    """Return the numbers of the lines whose code the earlier file has less often, or not at all."""
    try:
        before = Counter(line.strip() for line in without_comments(earlier))
    except tokenize.TokenError, SyntaxError:  # the earlier file needn't have worked
        before = Counter(line.strip() for line in earlier.split("\n"))
    lines = [line.strip() for line in without_comments(text)]
    added = Counter(lines) - before
    return {number for number, line in enumerate(lines, 1) if line and line in added}


def _parts_on_one_line(node: ast.AST) -> Iterator[tuple[ast.AST, int]]:
    """Yield the parts of the code with their line, but for f-strings, t-strings and prints."""
    if isinstance(node, ast.JoinedStr | ast.TemplateStr):
        return
    if isinstance(node, ast.Expr) and ast.unparse(node).lower().startswith(ONLY_PRINT):
        return
    place = _condition_of(node) or node
    if isinstance(place, ast.expr | ast.stmt | ast.keyword) and place.lineno == place.end_lineno:
        yield node, place.lineno
    for child in ast.iter_child_nodes(node):
        yield from _parts_on_one_line(child)


def _condition_of(node: ast.AST) -> ast.expr | None:
    match node:
        case ast.If(test) | ast.IfExp(test) | ast.comprehension(ifs=[test]):
            return test
    return None


def _source(line: bytes, part: ast.expr) -> str:
    return line[part.col_offset : part.end_col_offset].decode()


def _constants(tree: ast.Module) -> dict[str, int]:
    """Return the numbers that have a name in capitals, also from a line such as `R, W = 2, 2`."""
    pairs: list[tuple[ast.expr, ast.expr | None]] = []
    for node in ast.walk(tree):
        match node:
            case ast.Assign([ast.Tuple(names)], ast.Tuple(values)):
                pairs += zip(names, values, strict=False)
            case ast.Assign([name], value) | ast.AnnAssign(name, _, value):
                pairs.append((name, value))
    return {
        name.id: value.value
        for name, value in pairs
        if isinstance(name, ast.Name) and isinstance(value, ast.Constant)
        if name.id.isupper() and type(value.value) is int
    }


def _replacements(
    node: ast.AST, constants: dict[str, int], line: bytes
) -> Iterator[tuple[ast.expr | ast.stmt, str]]:
    """Yield a part of this node, and the code that can stand in its place."""
    match node:
        case _ if condition := _condition_of(node):
            yield from ((condition, "True"), (condition, "False"))
        case ast.keyword("need", value):
            yield from ((value, str(need)) for need in (1, 2, 3) if need != _number(value, constants))
        case ast.stmt() if _can_be_left_out(node):
            yield node, "pass"
        case ast.expr():
            yield from ((node, other) for other in _other_expressions(node, constants, line))
    match node:
        case ast.Assign(value=ast.Call(ast.Name(name), [_, _]) as call) if _may_combine_them(name):
            yield from ((call, _source(line, argument)) for argument in call.args)


def _can_be_left_out(statement: ast.stmt) -> bool:
    """Return False where a later line would lack a variable, or a loop would never wait."""
    match statement:
        case ast.Expr(ast.Call() as call) | ast.Expr(ast.Await(ast.Call() as call)):
            return not ast.unparse(call.func).endswith("sleep")
        case ast.Assign([ast.Subscript()]) | ast.AugAssign() | ast.Delete():
            return True
    return isinstance(statement, ast.Raise | ast.Continue | ast.Break)


def _other_expressions(node: ast.expr, constants: dict[str, int], line: bytes) -> Iterator[str]:
    if (number := _number(node, constants)) in COUNTS:
        yield from (str(other) for other in range(1, number + 2) if other != number)
    elif number in TIMES_MS:
        yield str(100 * number)
    match node:
        case ast.Compare(left, [_], [right]):
            yield from ("True", "False")
            before = line[node.col_offset : left.end_col_offset].decode()
            between = line[left.end_col_offset : right.col_offset].decode()  # it may have parentheses
            after = line[right.col_offset : node.end_col_offset].decode()
            operator = between.strip("() ")
            for other in OTHER_COMPARISONS.get(operator, ()):
                yield before + between.replace(operator, other) + after
        case ast.BoolOp(values=operands):
            yield from (_source(line, one) for one in operands)
        case ast.BinOp(left, ast.BitOr(), right):
            yield from (_source(line, left), _source(line, right))
        case ast.BinOp(left, ast.Add() | ast.Sub(), ast.Constant(1)):
            yield _source(line, left)
        case ast.Name(name, ast.Load()) if name in OTHER_FUNCTIONS:
            yield OTHER_FUNCTIONS[name]
        case ast.Call(ast.Attribute(attr="now"), []):
            yield "0"


def _may_combine_them(function: str) -> bool:
    """Return whether its result may be of the same kind as its two arguments, as that of `max` is."""
    return function in OTHER_FUNCTIONS or not (function[0].isupper() or hasattr(builtins, function))


def _number(node: ast.expr, constants: dict[str, int]) -> int:
    """Return the value of a number, or of a constant's name. 0 for all else."""
    match node:
        case ast.Constant(int(value)):
            return value
        case ast.Name(name, ast.Load()) | ast.Attribute(attr=name, ctx=ast.Load()):
            return constants.get(name, 0)
    return 0
