"""Remove the lines from a syntax tree that a student can add to a copy without changing what it does.

The result is only for comparing. It needn't run.
"""

import ast
from collections import defaultdict

from kvlab.grade.plagiarism.debug_output import is_hollow


def normalized(tree: ast.Module) -> ast.Module:
    """Change the tree in place, and return it."""
    read = {_name(node) for node in ast.walk(tree) if isinstance(getattr(node, "ctx", None), ast.Load)}
    _NoiseRemover(read).visit(tree)
    for node in ast.walk(tree):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            _Inliner(_temporaries(node)).visit(node)
    return tree


class _NoiseRemover(ast.NodeTransformer):
    """Removes imports, `pass`, and assignments to names that the file never reads."""

    def __init__(self, read: set[str]) -> None:
        self._read = read

    def visit(self, node: ast.AST) -> ast.AST | None:
        match node:
            case ast.Assign([target]) | ast.AnnAssign(target) | ast.AugAssign(target):
                if _name(target) and _name(target) not in self._read:
                    return None
            case ast.Expr(ast.Constant()):
                return None
            case ast.Pass() | ast.Import() | ast.ImportFrom():
                return None
        self.generic_visit(node)
        return None if is_hollow(node) else node


class _Inliner(ast.NodeTransformer):
    """Turns `now = self.now(); keep(now)` into `keep(self.now())`."""

    def __init__(self, temporaries: set[str]) -> None:
        self._temporaries = temporaries
        self._values: dict[str, ast.expr] = {}

    def visit(self, node: ast.AST) -> ast.AST | None:
        self.generic_visit(node)
        match node:
            case ast.Assign([ast.Name(name)], value) | ast.AnnAssign(ast.Name(name), _, ast.expr() as value):
                if name in self._temporaries:
                    self._values[name] = value
                    return None
            case ast.Name(name, ast.Load()):
                return self._values.get(name, node)
        return node


def _temporaries(function: ast.AST) -> set[str]:
    """Return the variables that are set once, and read once in a later line."""
    uses = defaultdict(list)
    for node in ast.walk(function):
        if isinstance(node, ast.Name):
            uses[node.id].append(node)
    found = set()
    for name, nodes in uses.items():
        match sorted(nodes, key=lambda node: node.lineno):
            case [ast.Name(ctx=ast.Store()) as first, ast.Name(ctx=ast.Load()) as last]:
                if first.lineno < last.lineno:
                    found.add(name)
    return found


def _name(node: ast.AST) -> str:
    """Return the name of a variable or an attribute, and "" for any other node."""
    match node:
        case ast.Name(id=name):
            return name
        case ast.Attribute(attr=name):
            return f".{name}"
    return ""
