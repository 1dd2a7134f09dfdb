"""Find the call in a piece that lacks its `await`. Python notes the line that has made each coroutine."""

from __future__ import annotations

import ast
import gc
import inspect
import re
import sys
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from types import CoroutineType
from typing import Any

from kvlab.course.pieces.adapters import delegation

SCHEDULERS = ("later", "create_task", "ensure_future", "gather", "wait_for")
"""These take a coroutine without `await`. A check can end before they have started it."""


@contextmanager
def tracking_coroutines() -> Iterator[list[warnings.WarningMessage]]:
    """Collect Python's warnings, and let each new coroutine remember its line."""
    depth = sys.get_coroutine_origin_tracking_depth()
    sys.set_coroutine_origin_tracking_depth(2)  # one may be the wrapper of an inherited method
    try:
        with warnings.catch_warnings(record=True) as noted:
            warnings.simplefilter("always")
            yield noted
    finally:
        sys.set_coroutine_origin_tracking_depth(depth)


def unawaited_call(piece: Path, text: str, noted: Sequence[warnings.WarningMessage]) -> ast.Call | None:
    """Return the first call whose coroutine never ran. Call this inside of `tracking_coroutines`."""
    if "async" not in text:
        return None
    for line, name in sorted(_never_started(piece, noted)):
        nodes = list(ast.walk(ast.parse(text)))
        calls = [node for node in nodes if isinstance(node, ast.Call) and node.func.end_lineno == line]
        # `timestamp` is kvlab's `next_timestamp`, and an argument such as `send` can be any function.
        named = [call for call in calls if f"_{name}".endswith(f"_{_name(call)}")]
        for call in named or calls[:1]:
            if _name(call) not in SCHEDULERS and call not in _handed_over(nodes):
                return call
    return None


def advice(call: ast.Call, starter: str) -> str:
    """Say what this call lacks."""
    code = f"{ast.unparse(call.func)}({'...' if call.args or call.keywords else ''})"
    said = f"Line {call.lineno}: `{code}` never runs. Calling an async function does nothing by itself."
    if later := re.search(rf"self\.env\.later\([\w.]*\b{re.escape(_name(call))}\(.*\)\)", starter):
        return f"{said} Hand it over: `{later[0]}`."  # the starter says that it runs in the background
    return f"{said} Write `await` before it."


def _never_started(piece: Path, noted: Sequence[warnings.WarningMessage]) -> set[tuple[int, str]]:
    """Return the line and the function of each such coroutine. Python only warns of those that it frees."""
    found = set()
    objects: list[Any] = [*gc.get_objects(), *(warning.source for warning in noted)]
    for coroutine in objects:
        if type(coroutine) is not CoroutineType or not coroutine.cr_origin:
            continue
        file, line, _caller = coroutine.cr_origin[0]
        if file == delegation.__file__:
            file, line, _caller = coroutine.cr_origin[-1]
        if (
            Path(file).resolve() == piece.resolve()
            and inspect.getcoroutinestate(coroutine) == inspect.CORO_CREATED
        ):
            found.add((line, coroutine.__name__))
            coroutine.close()  # or the next failure would be blamed on it too
    return found


def _handed_over(nodes: Sequence[ast.AST]) -> list[ast.AST]:
    """Return the expressions that are awaited or scheduled, at once or through a variable."""
    found: list[ast.AST] = []
    for node in nodes:
        if isinstance(node, ast.Await):
            found.append(node.value)
        elif isinstance(node, ast.Call) and _name(node) in SCHEDULERS:
            found += node.args
        elif isinstance(node, ast.ListComp | ast.GeneratorExp):  # we can't tell where a list of them goes
            found.append(node.elt)
    names = {node.id for node in found if isinstance(node, ast.Name)}
    assignments = [node for node in nodes if isinstance(node, ast.Assign)]
    return found + [node.value for node in assignments if ast.unparse(node.targets[0]) in names]


def _name(call: ast.Call) -> str:
    return ast.unparse(call.func).rpartition(".")[2]
