"""Fall back to kvlab's code for each function that is still as in the starter.

So you can watch a cluster run with the part that you have written. The checks don't do this: they ask you for
what is missing.
"""

from __future__ import annotations

import ast
import importlib
from collections.abc import Iterator
from pathlib import Path
from types import ModuleType
from typing import Any

from kvlab.course.pieces.adapters.by_stage import left_out
from kvlab.course.pieces.adapters.delegation import stand_in
from kvlab.course.pieces.piece import Piece
from kvlab.stages import find
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import statements


def unwritten(path: Path) -> Iterator[str]:
    """Yield the functions of this piece that still raise NotImplementedError, such as Membership.judge."""
    text = read_text(path)
    for top in statements(text) if "NotImplementedError" in text else ():
        for node in top.body if isinstance(top, ast.ClassDef) else [top]:
            if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
                raised = [ast.unparse(inner) for inner in ast.walk(node) if isinstance(inner, ast.Raise)]
                if any("NotImplementedError" in error for error in raised):
                    yield f"{top.name}.{node.name}" if isinstance(top, ast.ClassDef) else node.name


def complete(chapter: Piece, module: ModuleType) -> list[str]:
    """Put kvlab's own functions into the reader's module, in place of those that they haven't written.

    Return the functions that are kvlab's now. Some classes only work as a whole, so kvlab has all of it then.
    """
    missing: dict[str, list[str]] = {}
    for name in unwritten(Path(module.__file__ or "")):
        missing.setdefault(name.partition(".")[0], []).append(name)
    homes = [importlib.import_module(place.partition(":")[0]) for place in chapter.puts.values()]
    replaced = []
    for top, names in missing.items():
        theirs: Any = getattr(module, top)
        every = [name for name in unwritten(chapter.starter) if name.partition(".")[0] == top]
        ours = {name: stand_in(theirs, name.partition(".")[2]) for name in names}
        if all(ours.values()) and set(names) < set(every):
            for name, method in ours.items():
                setattr(theirs, name.partition(".")[2], method)
            replaced += names
        elif nodes := [kind for kind in vars(module).values() if getattr(kind, top, None) is theirs]:
            for kind in nodes:  # `reconcile = staticmethod(reconcile)`. kvlab's is in the class above
                delattr(kind, top)
            replaced += names
        elif home := next((home for home in homes if hasattr(home, top)), None):
            vars(module)[top] = getattr(home, top)
            replaced += every
    return replaced


def unused(chapter: Piece, stage: int) -> list[str]:
    """Return the functions of a piece that this stage never calls, because it has its own."""
    own = left_out(find(stage), chapter.number)
    return [name for name in unwritten(chapter.starter) if name.partition(".")[0] in own] if own else []


def part_of(chapter: Piece, kvlabs: list[str]) -> str | None:
    """Say which functions of a piece run if kvlab's stand in for these. "" means all, None none."""
    yours = [name for name in unwritten(chapter.starter) if name not in kvlabs]
    if not kvlabs:
        return ""
    if not yours:
        return None
    word, names = ("only", yours) if len(yours) <= len(kvlabs) else ("without", kvlabs)
    return f" ({word} {' '.join(name.rpartition('.')[2] for name in names)})"
