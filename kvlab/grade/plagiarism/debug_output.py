"""Remove debug output from a syntax tree: prints, logging, and calls of functions that do nothing else."""

import ast

_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)
_LOGGING = {"debug", "info", "warn", "warning", "error", "exception", "critical", "log", "pprint", "pp"}
_STREAMS = ("logging.", "sys.stdout.", "sys.stderr.")


def remove_debug_output(tree: ast.Module) -> None:
    functions = [node for node in ast.walk(tree) if isinstance(node, _FUNCTIONS)]
    names = {"print"} | (_LOGGING - {one.name for one in functions})  # the student's own `log` may do more
    while names:
        before = {one.name for one in functions if _does_something(one.body)}
        _OutputRemover(names).visit(tree)
        names = before - {one.name for one in functions if _does_something(one.body)}


def _does_something(body: list[ast.stmt]) -> bool:
    match body:
        case [] | [ast.If(body=[ast.Return(None)], orelse=[])]:  # if not DEBUG: return
            return False
    return True


def is_hollow(node: ast.AST) -> bool:
    """Return whether this is an `if` or a `for` that has lost all its statements."""
    return isinstance(node, ast.If | ast.For) and not node.body and not node.orelse


class _OutputRemover(ast.NodeTransformer):
    """Removes the statements that only call a function with one of these names."""

    def __init__(self, names: set[str]) -> None:
        self._names = names

    def visit(self, node: ast.AST) -> ast.AST | None:
        if isinstance(node, ast.Expr):
            return None if self._is_output(node.value) else node
        self.generic_visit(node)
        return None if is_hollow(node) else node

    def _is_output(self, node: ast.expr) -> bool:
        match node:
            case ast.Call(ast.Name(name) | ast.Attribute(attr=name) as function):
                return name in self._names or ast.unparse(function).startswith(_STREAMS)
            case (
                ast.Await(call) | ast.BoolOp(values=[*_, call]) | ast.IfExp(body=call, orelse=ast.Constant())
            ):
                return self._is_output(call)
        return False
