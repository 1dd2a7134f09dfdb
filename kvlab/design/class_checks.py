"""Find the node in a file, and the mistakes in it that would raise no error when it runs."""

from __future__ import annotations

import ast
import inspect
from collections.abc import Mapping
from difflib import get_close_matches
from pathlib import Path
from types import FunctionType, ModuleType
from typing import Any

from kvlab.design.decorators import PARAMETERS, marked
from kvlab.design.disk.object_layout import is_a
from kvlab.design.lint import LintFinding, lint_findings
from kvlab.design.node import Node
from kvlab.errors import listed
from kvlab.promises import GUARANTEES, ONE_LEADER, SIBLINGS, TREES, Fault
from kvlab.stage import TAKE_A_CONTEXT
from kvlab.usercode.load_file import PieceError, signature_of

WRITTEN = {"put": "key value", "get": "key", "delete": "key", "cas": "key old new", "run": ""}
"""The methods that kvlab calls, and their parameters."""

WITH_A_CONTEXT = WRITTEN | {"put": "key value context", "delete": "key context"}
"""The same, in a node that has siblings."""

DECLARED = {
    "promises": [name for name in GUARANTEES if name not in (ONE_LEADER, TREES)],
    "survives": [str(fault) for fault in Fault if fault is not Fault.CHANGE],
}
"""What a node declares, and the words for it."""


def node_in(module: ModuleType) -> type[Node] | None:
    """Return the last Node that the file defines."""
    classes = [one for one in vars(module).values() if is_a(one, type) and issubclass(one, Node)]
    own = [one for one in classes if one.__module__ == module.__name__]
    return own[-1] if own else None


def writes(node: type[Node], method: str) -> bool:
    return getattr(node, method) is not getattr(Node, method)


def takes_a_context(node: type[Node]) -> bool:
    """Return whether `put` needs a third argument. One with a default belongs to the reader."""
    return _takes(node.put, WITH_A_CONTEXT["put"]) and not _takes(node.put, WRITTEN["put"])


def own_names(node: type[Node]) -> dict[str, object]:
    """Return all that the class and its bases in the file define."""
    return {
        name: of for base in node.__mro__[::-1] if base not in Node.__mro__ for name, of in vars(base).items()
    }


def check(node: type[Node], path: Path, text: str) -> list[PieceError]:
    """Raise PieceError at the first certain mistake. Return those that are only guesses."""
    tree = ast.parse(text)
    lines = _lines(tree)
    used = {one.attr for one in ast.walk(tree) if isinstance(one, ast.Attribute)}

    def placed(name: str, what: str, *, certain: bool) -> LintFinding:
        return LintFinding(lines.get(name, lines.get(node.__name__, 0)), what, certain)

    found = [placed(*one, certain=True) for one in (*_methods(node), *_declarations(node))]
    found += [placed(*one, certain=True) for one in _siblings(node)]
    found += [placed(*one, certain=True) for mark in PARAMETERS for one in _marks(node, mark)]
    found += [placed(*one, certain=False) for one in _misspelled(own_names(node), used)]
    found += lint_findings(tree, node)
    for finding in found:
        if finding.certain:
            raise PieceError(path, finding.line, finding.what)
    return [PieceError(path, finding.line, finding.what) for finding in found]


def _misspelled(names: Mapping[str, Any], used: set[str]) -> list[tuple[str, str]]:
    found = [
        (name, f"`{meant}`")
        for name, value in names.items()
        for meant, words in DECLARED.items()
        if name not in (meant, *used) and type(value) in (list, tuple) and value
        if all(is_a(word, str) and word in words for word in value)
    ]
    missing = [name for name in (*WRITTEN, "__init__") if name not in names]
    for name, value in names.items():
        if is_a(value, FunctionType) and name not in (*used, *WRITTEN) and not hasattr(object, name):
            bare = {one.strip("_"): one for one in missing}
            close = get_close_matches(name.strip("_").lower(), bare, n=1, cutoff=0.8)
            found += [(name, f"`{bare[one]}`") for one in close]
    return [(name, f"nothing uses `{name}`. Did you mean {meant}?") for name, meant in found]


def _methods(node: type[Node]) -> list[tuple[str, str]]:
    found = []
    for name, parameters in (WITH_A_CONTEXT if takes_a_context(node) else WRITTEN).items():
        shape = f"`async def {name}({', '.join(['self', *parameters.split()])})`"
        if name in ("put", "get") and not writes(node, name):
            found.append((name, f"expected {shape} in {node.__name__}, but there is none"))
        elif not writes(node, name):
            continue
        elif not (inspect.iscoroutinefunction(method := getattr(node, name)) and _takes(method, parameters)):
            found.append((name, f"expected {shape}"))
    if not _takes(node.__init__, ""):
        found.append(
            ("__init__", "expected `def __init__(self)`. kvlab has set self.me and self.nodes by then")
        )
    if inspect.iscoroutinefunction(node.__init__):
        found.append(("__init__", "expected `def __init__(self)`. To await something, use `async def run`"))
    for name in ("store", "disk"):
        if name in own_names(node):
            found.append((name, f"kvlab gives each node its `{name}`, and saves it. Choose another name"))
    return found


def _siblings(node: type[Node]) -> list[tuple[str, str]]:
    if takes_a_context(node):
        both = "`cas` needs one value for each key, but a `put` with a context can leave several. Keep one"
        return [("cas", both)] if writes(node, "cas") else []
    if isinstance(node.promises, list | tuple) and SIBLINGS in node.promises:
        return [("promises", f"{SIBLINGS} needs to know what a writer has seen. {TAKE_A_CONTEXT}")]
    return []


def _marks(node: type[Node], mark: str) -> list[tuple[str, str]]:
    names, parameter = marked(node, mark), PARAMETERS[mark]
    if len(names) > 1:
        return [(names[0], f"only one method can have @kvlab.{mark}, but {listed(names)} do")]
    for name in names:
        method, is_bound = getattr(node, name), not inspect.isfunction(inspect.getattr_static(node, name))
        if inspect.iscoroutinefunction(method) or not (is_bound or _takes(method, parameter)):
            return [(name, f"expected `def {name}(self, {parameter})` below @kvlab.{mark}, without `async`")]
    return []


def _takes(method: object, parameters: str) -> bool:
    try:
        signature_of(method).bind(None, *parameters.split())  # type: ignore[arg-type]
    except TypeError:
        return False
    return True


def _declarations(node: type[Node]) -> list[tuple[str, str]]:
    found = []
    for name, words in DECLARED.items():
        said = getattr(node, name)
        if not isinstance(said, list | tuple):
            found.append((name, f'expected a list, such as {name} = ["{words[0]}"], not {said!r}'))
            continue
        for word in said:
            if word not in words:
                close = get_close_matches(str(word), words, n=1)
                meant = f"Did you mean {close[0]!r}?" if close else f"Choose from {listed(words, 'or')}"
                found.append((name, f"`{name}` can't have {word!r}. {meant}"))
    return found


def _lines(tree: ast.Module) -> dict[str, int]:
    """Return where each class, and each name in a class, is defined last."""
    lines = {}
    for found in (one for one in ast.walk(tree) if isinstance(one, ast.ClassDef)):
        lines[found.name] = found.lineno
        for statement in found.body:
            if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef):
                lines[statement.name] = statement.lineno
            elif isinstance(statement, ast.Assign | ast.AnnAssign):
                target = statement.targets[0] if isinstance(statement, ast.Assign) else statement.target
                lines[ast.unparse(target)] = statement.lineno
    return lines
