"""Find the modules of kvlab that Python loads when it imports some others."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Mapping


def files_loaded_by(modules: Iterable[str], sources: Mapping[str, bytes]) -> set[str]:
    """Return the paths among `sources` that importing these modules loads.

    Only imports at the top level of a file count: not those in a function, or under `if TYPE_CHECKING`.
    """
    unseen = {_module_name(path): path for path in sources}
    loaded, waiting = set(), list(modules)
    while waiting:
        name = waiting.pop()
        if path := unseen.pop(name, None):
            loaded.add(path)
            waiting += [name.rpartition(".")[0], *_top_level_imports(sources[path])]
    return loaded


def _module_name(path: str) -> str:
    return path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")


def _top_level_imports(source: bytes) -> Iterator[str]:
    """Yield each imported name that may be a module."""
    for statement in ast.parse(source).body:
        if isinstance(statement, ast.Import):
            yield from (alias.name for alias in statement.names)
        elif isinstance(statement, ast.ImportFrom) and statement.module:
            yield statement.module
            yield from (f"{statement.module}.{alias.name}" for alias in statement.names)
