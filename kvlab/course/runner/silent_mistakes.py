"""Find mistakes in a piece that raise no error. The failure of a check says nothing about them."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Iterator, Sequence
from types import ModuleType

_MADE = ("dict", "list", "set", "OrderedDict", "defaultdict", "deque", "Counter", "bytearray")
_CHANGES = ("add", "append", "clear", "discard", "extend", "insert", "move_to_end", "pop", "popitem",
            "remove", "setdefault", "update")  # fmt: skip


def shared(text: str) -> str:
    """Explain where the file makes a dict, list or set once, and all objects change it. "" if nowhere.

    The failure shows up in a later object.
    """
    try:
        tree = ast.parse(text)
    except SyntaxError, ValueError:
        return ""
    for name, line in _of_the_file(tree):
        return (
            f"Line {line}: {name} is outside of all classes, so all objects share it. "
            f"Make it in __init__, as self.{name}."
        )
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            for argument, default in _defaults(node.args):
                if _is_made(default):
                    default_text = f"{argument}={ast.unparse(default)}"
                    return (
                        f"Line {default.lineno}: Python makes {default_text} only once, and all calls share "
                        f"it. Write {argument}=None, and make a new one inside."
                    )
        elif isinstance(node, ast.ClassDef):
            for name, line in _of_the_class(node):
                return (
                    f"Line {line}: {name} belongs to the class {node.name}, so all its objects share it. "
                    f"Make it in __init__, as self.{name}."
                )
    return ""


def _of_the_file(tree: ast.Module) -> Iterator[tuple[str, int]]:
    """Find what is made at the top of the file, and changed by functions."""
    made = dict(_made_in(tree.body))
    for function in ast.walk(tree):
        if not isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
            continue
        inside = list(ast.walk(function))
        own = {node.id for node in inside if isinstance(node, ast.Name) and isinstance(node.ctx, ast.Store)}
        for node in inside:
            if isinstance(node, ast.Global):
                yield from ((name, node.lineno) for name in node.names if name in own)
            yield from (
                (name, line) for name, line in made.items() if name not in own and _changes(node, name)
            )


def _defaults(of: ast.arguments) -> Iterator[tuple[str, ast.expr]]:
    places = zip(reversed([*of.posonlyargs, *of.args]), reversed(of.defaults), strict=False)
    for argument, default in (*places, *zip(of.kwonlyargs, of.kw_defaults, strict=True)):
        if default is not None:
            yield argument.arg, default


def _is_made(value: ast.expr | None) -> bool:
    if isinstance(value, ast.Call):
        return ast.unparse(value.func).rpartition(".")[2] in _MADE
    return isinstance(value, ast.Dict | ast.List | ast.Set)


def _of_the_class(node: ast.ClassDef) -> Iterator[tuple[str, int]]:
    """Find what the class's body makes once, no method makes again, and methods change."""
    fields = [inner for inner in ast.walk(node) if isinstance(inner, ast.Attribute)]
    stored = {ast.unparse(field) for field in fields if isinstance(field.ctx, ast.Store)}
    for name, line in _made_in(node.body):
        for field in (f"self.{name}", f"{node.name}.{name}"):
            if field not in stored and any(_changes(inner, field) for inner in ast.walk(node)):
                yield name, line


def _made_in(body: Sequence[ast.stmt]) -> Iterator[tuple[str, int]]:
    """Find the dicts, lists and sets that these statements make, and their lines."""
    for statement in body:
        if isinstance(statement, ast.Assign | ast.AnnAssign) and _is_made(statement.value):
            targets = statement.targets if isinstance(statement, ast.Assign) else [statement.target]
            yield from ((target.id, statement.lineno) for target in targets if isinstance(target, ast.Name))


def _changes(node: ast.AST, field: str) -> bool:
    """Recognize field[...] = ..., del field[...] and field.append(...)."""
    if isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Store | ast.Del):
        return ast.unparse(node.value) == field
    called = node.func if isinstance(node, ast.Call) else None
    return (
        isinstance(called, ast.Attribute) and called.attr in _CHANGES and ast.unparse(called.value) == field
    )


def uncalled(text: str, module: ModuleType) -> str:
    """Explain where a method is tested, but not called, as in `if self.missing:`. "" if nowhere. `module` is
    this text, loaded: its classes also have the methods that they inherit."""
    for of in (node for node in ast.walk(ast.parse(text)) if isinstance(node, ast.ClassDef)):
        known = getattr(module, of.name, None)
        for tested in (value for node in ast.walk(of) for value in _tested(node)):
            name = ast.unparse(tested)
            if name.startswith("self.") and inspect.isroutine(getattr(known, name[5:], None)):
                return f"Line {tested.lineno}: {name} is a method. To call it, write `{name}()`."
    return ""


def _tested(node: ast.AST) -> Sequence[ast.expr]:
    """Return the values that this node compares, or takes for true or false."""
    match node:
        case ast.If(test=test) | ast.While(test=test) | ast.IfExp(test=test):
            return [test]
        case ast.BoolOp(values=values):
            return values
        case ast.UnaryOp(op=ast.Not(), operand=operand):
            return [operand]
        case ast.Compare(left=left, comparators=others):
            return [left, *others]
    return []
