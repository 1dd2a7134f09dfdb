"""Notice if a piece replaces a function, a class or a method that judges it."""

from __future__ import annotations

import sys
from collections.abc import Mapping
from operator import is_
from pathlib import Path

from kvlab.usercode.load_file import PieceError

MODULES = ("kvlab", "check_", "builtins", "hypothesis.core")


class TamperCheck:
    """What some modules and their classes had in them, before the piece could change it."""

    def __init__(self) -> None:
        self._modules: dict[str, object] = {}
        self._contents: list[tuple[str, Mapping[str, object], dict[str, object]]] = []
        self._bases: dict[str, tuple[type, ...]] = {}

    def note(self, prefixes: tuple[str, ...] = MODULES) -> None:
        """Remember the loaded modules whose names begin like this."""
        for name, module in list(sys.modules.items()):
            if not name.startswith(prefixes):
                continue
            self._modules[name] = module
            self._contents.append((name, vars(module), vars(module).copy()))
            for key, value in list(vars(module).items()):
                if isinstance(value, type) and value.__module__ == name:
                    self._contents.append((f"{name}.{key}", vars(value), vars(value).copy()))
                    self._bases[f"{name}.{key}"] = value.__mro__[1:]

    def check(self, piece: Path) -> None:
        """Raise PieceError if the piece has replaced a part of the checks."""
        if what := self.replaced():
            raise PieceError(piece, 0, f"your piece replaces {what}, which is part of the checks")

    def replaced(self) -> str:
        """Return the full name of a judge that was replaced, or ""."""
        for name, module in self._modules.items():
            if sys.modules.get(name) is not module:
                return name
        for name, now, before in self._contents:
            if now.keys() == before.keys() and all(map(is_, now.values(), before.values())):
                continue  # there are thousands of names, and this compares them in C
            # A new attribute of a class replaces the one that it has inherited.
            added = now.keys() - before.keys()
            bases = map(vars, self._bases.get(name, ()))
            inherited = [(key, base[key]) for base in bases for key in added if key in base]
            for key, value in (*before.items(), *inherited):
                if (callable(value) or isinstance(value, property)) and now.get(key) is not value:
                    return f"{name}.{key}"
        return ""
