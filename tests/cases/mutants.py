"""Small changes of a right repair, in the methods that it has changed or added."""

import ast
import copy

OTHER_OPERATORS = {
    ast.Gt: (ast.GtE, ast.Lt), ast.GtE: (ast.Gt,), ast.Lt: (ast.LtE, ast.Gt), ast.LtE: (ast.Lt,),
    ast.Eq: (ast.NotEq, ast.GtE), ast.NotEq: (ast.Eq,), ast.In: (ast.NotIn,), ast.NotIn: (ast.In,),
    ast.Is: (ast.IsNot,), ast.IsNot: (ast.Is,),
}  # fmt: skip
OTHER_NAMES = {
    "peers": "nodes", "nodes": "peers", "now": "uptime", "uptime": "now", "alive": "peers",
    "Unknown": "Failed", "max": "min", "owners": "asked", "asked": "owners",
}  # fmt: skip


def mutants(repair, starter):
    """Return the text of each mutant, by a name that says what has changed."""
    tree, found = ast.parse(repair), {}
    known = {ast.dump(method) for method in _methods(ast.parse(starter))}
    changed = [method for method in _methods(tree) if ast.dump(method) not in known]
    for node in [node for method in changed for node in ast.walk(method)]:
        for other in _others(node):
            name = f"line {node.lineno}: {_first_line(node)} -> {_first_line(other)}"
            found[name] = ast.unparse(copy.deepcopy(tree, {id(node): other}))
    return found


def _methods(tree):
    return [node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)]


def _first_line(node):
    return ast.unparse(node).partition("\n")[0]


def _others(node):
    """Yield what a student might have written in this node's place."""
    match node:
        case ast.Compare(ops=[operator]):
            yield from (_with(node, ops=[other()]) for other in OTHER_OPERATORS[type(operator)])
        case ast.BoolOp(values=values):
            yield from (_with(node, values=[one for one in values if one is not left]) for left in values)
        case ast.If() | ast.IfExp():
            yield from (_with(node, test=ast.Constant(always)) for always in (True, False))
        case ast.For(iter=things):
            yield from (
                _with(node, iter=_parsed(f"list({ast.unparse(things)})[{part}]")) for part in (":1", "1:")
            )
        case ast.BinOp(left=left):
            yield left
        case ast.Constant(value=number) if type(number) is int:
            yield from map(ast.Constant, (number - 1, number + 1))
        case ast.Attribute(attr=name) if name in OTHER_NAMES:
            yield _with(node, attr=OTHER_NAMES[name])
        case ast.Name(id=name, ctx=ast.Load()) if name in OTHER_NAMES:
            yield _with(node, id=OTHER_NAMES[name])
        case ast.Call(keywords=[_, *_]):
            yield _with(node, keywords=[])
        case ast.Expr(ast.Await(ast.Call(ast.Attribute(attr="call") as method) as call)):
            yield ast.Expr(_with(call, func=_with(method, attr="send")))
        case ast.Expr(ast.Call() | ast.Await()) | ast.Assign() | ast.AugAssign() | ast.Delete() | ast.Raise():
            yield ast.Pass()


def _with(node, **fields):
    other = copy.copy(node)
    vars(other).update(fields)
    return other


def _parsed(text):
    return ast.parse(text, mode="eval").body
