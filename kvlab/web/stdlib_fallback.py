"""Download the whole standard library if a figure or the game imports a module that its page doesn't have.

Those pages load only the modules that the site's build saw in use (publish/bundle/stdlib_subset.py). The
build can't try everything, and Python itself imports some modules only in rare cases.
"""

from __future__ import annotations

import importlib
import sys
import zipfile
import zlib
from collections.abc import Callable, Sequence
from importlib.machinery import ModuleSpec, PathFinder
from pathlib import Path
from typing import Any

LEFT_OUT = "left-out.txt"
"""The file in the small library that names the modules which only the whole one has."""

GZIP = 31
"""The `wbits` with which zlib reads gzip. The module gzip isn't in the small library."""


class WholeLibrary:
    """The last finder that `import` asks. It replaces the small library with the whole one."""

    def __init__(self, library: Path, download: Callable[[str], Any]) -> None:
        self._library, self._download = library, download
        with zipfile.ZipFile(library) as small:
            self._left_out = set(small.read(LEFT_OUT).decode().split())

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        if name not in self._left_out:
            return None
        self._library.write_bytes(zlib.decompress(self._download(name).to_bytes(), GZIP))
        self._left_out.clear()
        importlib.invalidate_caches()
        return PathFinder.find_spec(name, path)


def install(download: Callable[[str], Any]) -> None:
    """Call `download` with the first missing module. It returns the packed library, as an ArrayBuffer."""
    [library] = [Path(entry) for entry in sys.path if entry.endswith(".zip")]
    sys.meta_path.append(WholeLibrary(library, download))
