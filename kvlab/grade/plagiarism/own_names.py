"""Tell a student's own names from Python's, also where they are spelled alike."""

import ast
import builtins
from collections.abc import Iterator

from kvlab.design.node import Node

BUILTINS = frozenset(dir(builtins))
NODE_ATTRIBUTES = frozenset([*Node.__annotations__, *dir(Node)])

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_SCOPES = (*_FUNCTIONS, ast.ClassDef, ast.Lambda, ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)


def rename_variables(scope: ast.AST, outer: frozenset[str] = frozenset()) -> None:
    """Rename each variable that hides a builtin, such as `id`. `outer` has those of the scopes around it."""
    nodes = list(_nodes_in(scope))
    own = outer | (BUILTINS & set(map(_bound_name, nodes)))
    for node in nodes:
        if isinstance(node, ast.Name) and node.id in own:
            node.id = f"own {node.id}"
        elif isinstance(node, _SCOPES):  # a method doesn't see the names of its class
            rename_variables(node, outer if isinstance(scope, ast.ClassDef) else own)


def _nodes_in(scope: ast.AST) -> Iterator[ast.AST]:
    """Yield the nodes of a scope. Of an inner scope, yield only its root."""
    for child in ast.iter_child_nodes(scope):
        yield child
        if not isinstance(child, _SCOPES):
            yield from _nodes_in(child)


def _bound_name(node: ast.AST) -> str:
    match node:
        case ast.Name(name, ast.Store()) | ast.arg(name) | ast.alias(asname=str(name)):
            return name
    return getattr(node, "name", "")  # of a function, a class, an import or an `except`


def rename_attributes(tree: ast.Module) -> None:
    """Rename the attributes that a class adds to `Node`. So `self.items` isn't the method of a dict."""
    classes = (node for node in ast.walk(tree) if isinstance(node, ast.ClassDef))
    for method in (statement for one in classes for statement in one.body):
        if isinstance(method, _FUNCTIONS) and method.args.args:
            _rename_attributes_of(method.args.args[0].arg, method)


def _rename_attributes_of(owner: str, method: ast.AST) -> None:
    for node in ast.walk(method):
        match node:
            case ast.Attribute(ast.Name(name), attribute) if (
                name == owner and attribute not in NODE_ATTRIBUTES
            ):
                node.attr = f"own {attribute}"
