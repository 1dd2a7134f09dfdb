"""Run some functions of a piece, with our solution in place of all others.

A wrong `descends` makes a right `order` return wrong answers. So the grader gives a check that fails a second
try, in which only the functions that it's about are the reader's. The debugger finds the wrong function in
the same way.

A class whose `__init__` the reader writes counts as one function: our methods wouldn't know its fields.
"""

from __future__ import annotations

import sys
from collections.abc import Collection
from functools import cache
from pathlib import Path
from types import ModuleType

from kvlab.course.pieces.fallbacks import unwritten
from kvlab.course.pieces.piece import Piece
from kvlab.usercode.load_file import execute


def functions(chapter: Piece, named: Collection[str] = ()) -> list[str]:
    """Return the functions that these names belong to, such as `Store` for Store.get. No names: all."""
    found = _functions_by_name(chapter.starter)
    return list(dict.fromkeys(found[name] for name in named or found))


@cache
def _functions_by_name(starter: Path) -> dict[str, str]:
    names = list(unwritten(starter))
    owners = {name: name.partition(".")[0] for name in names}
    return {name: owner if f"{owner}.__init__" in names else name for name, owner in owners.items()}


def put_in_solution(chapter: Piece, piece: ModuleType, ours: Collection[str]) -> None:
    """Replace these functions of a loaded piece with our solution's. Those call the rest of the piece."""
    solution = execute(chapter.file("solution.py"), "our_solution")
    del sys.modules[solution.__name__]
    for top in chapter.required_names:
        theirs, right = getattr(piece, top), getattr(solution, top)
        methods = [name.partition(".")[2] for name in ours if name.startswith(f"{top}.")]
        if top in ours:
            for kind in vars(piece).values():
                if isinstance(kind, type) and getattr(kind, top, None) is theirs:
                    setattr(kind, top, staticmethod(right))  # chapter 2: reconcile = staticmethod(reconcile)
            setattr(piece, top, right)
        elif methods:
            setattr(piece, top, type(top, (theirs,), {name: getattr(right, name) for name in methods}))
        setattr(solution, top, getattr(piece, top))
