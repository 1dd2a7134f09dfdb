"""The page's API to the database: one function, with JSON on both sides.

    ask("stand_ins", "begin")                                        the cluster as the reader finds it
    ask("stand_ins", "act", '{"action": {"do": "kill", "node": "n1"}}')    what happened next

A figure is any object in `figures.py`. The page may call all its public methods. `begin` starts it again.
"""

from __future__ import annotations

from typing import Any

import msgspec

from kvlab.web import figures

_figures: dict[str, Any] = {}
_make = figures.make


def run_pieces(stage: int, texts: str) -> None:
    """From now on, run these pieces of the reader in all figures of this stage. Raises PieceError.

    `texts`: a JSON object with the text of each piece, by chapter. Only a worker with the part `source` can
    do that (pack.py).
    """
    from kvlab.web import own_code

    global _make
    _make = own_code.figures_with(stage, msgspec.json.decode(texts, type=dict[int, str])).make
    _figures.clear()


def _made(name: str) -> Any:
    if name == "workbench":
        from kvlab.web.workbench import Workbench  # it needs the part `source`, too

        return Workbench()
    if name.partition("/")[0] == "finale":  # such as finale/mydb-grows
        from kvlab.web.finale import Finale

        return Finale(*name.split("/")[1:])
    if name == "syntax":
        from kvlab.web.syntax_check import Syntax

        return Syntax()
    if name == "debugger":
        from kvlab.web.debugger.api import Debugger

        return Debugger()
    if name == "game":
        from kvlab.web.game import Game  # only now: a figure shouldn't wait for its imports

        return Game()
    return _make(name)


def ask(name: str, method: str, details: str = "{}") -> str:
    """Call a method of a figure with these arguments, a JSON object, and return its result as JSON."""
    if method == "begin" or name not in _figures:
        _figures[name] = _made(name)
    result = getattr(_figures[name], method)(**msgspec.json.decode(details))
    return msgspec.json.encode(result).decode()
