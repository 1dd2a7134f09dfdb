"""Turn a Python file into tokens that the usual disguises of a copy don't change.

The tokens are the nodes of the syntax tree, so layout and comments aren't in them. Each name that a student
can choose becomes the same token, and so does each constant. Annotations are left out. Neighboring
assignments and calls are sorted, so their order doesn't matter.
"""

import ast
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain, groupby

from kvlab.grade.plagiarism.debug_output import remove_debug_output
from kvlab.grade.plagiarism.normalize import normalized
from kvlab.grade.plagiarism.own_names import BUILTINS, NODE_ATTRIBUTES, rename_attributes, rename_variables
from kvlab.grade.similarity import UNREADABLE, parsed
from kvlab.text.textfile import text_of

_FIXED_ATTRIBUTES = NODE_ATTRIBUTES.union(*map(dir, (dict, list, set, str, bytes)))
_LEFT_OUT = ("annotation", "returns", "type_params", "ctx")
_SIMPLE = (ast.Assign, ast.AnnAssign, ast.AugAssign, ast.Expr)


@dataclass(frozen=True, eq=False, slots=True)
class Token:
    """One place in a file. Two tokens of the same kind in one line are still two."""

    kind: str
    line: int


def token_sequences(text: bytes) -> list[list[Token]]:
    """Return a sequence for each function, and for each statement outside one. So their order doesn't matter.

    If the text isn't Python, return its words.
    """
    try:
        tree = parsed(text)
        remove_debug_output(tree)
        rename_variables(tree)  # before the imports go, which bind names too
        rename_attributes(normalized(tree))
        return [list(_tokens(part, part.lineno)) for part in _parts(tree.body)]
    except UNREADABLE:
        lines = enumerate(source_lines(text), start=1)
        return [[Token(word, number) for number, line in lines for word in line.split()]]


def source_lines(text: bytes) -> list[str]:
    """Return the lines as Python numbers them. `splitlines` would also break at a form feed."""
    return text_of(text).removesuffix("\n").split("\n")


def _parts(body: list[ast.stmt]) -> Iterator[ast.stmt]:
    for statement in body:
        if isinstance(statement, ast.ClassDef):
            yield from _parts(statement.body)
        else:
            yield statement


def _tokens(node: ast.AST, line: int) -> Iterator[Token]:
    """Walk a tree in preorder. A node without a line, such as `+`, gets that of its parent."""
    line = getattr(node, "lineno", line)
    yield Token(_kind(node), line)
    for is_simple, children in groupby(_children(node), key=lambda child: isinstance(child, _SIMPLE)):
        sequences = [list(_tokens(child, line)) for child in children]
        if is_simple:
            sequences.sort(key=lambda tokens: [token.kind for token in tokens])
        yield from chain.from_iterable(sequences)


def _children(node: ast.AST) -> Iterator[ast.AST]:
    for field, value in ast.iter_fields(node):
        for child in value if isinstance(value, list) else [value]:
            if isinstance(child, ast.AST) and field not in _LEFT_OUT:
                yield child


def _kind(node: ast.AST) -> str:
    match node:
        case ast.Name(id=name) if name in BUILTINS:
            return name
        case ast.Attribute(attr=name) if name in _FIXED_ATTRIBUTES:
            return f".{name}"
        case ast.AnnAssign():
            return "Assign"
    return type(node).__name__
