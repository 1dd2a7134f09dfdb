"""Find the part of the standard library that the figures and the game import.

A list would go out of date, so this runs them. If they ever need more, the page downloads the whole library
(web/stdlib_fallback.py), and logs an error, which fails the site's tests. Then add that case to `TRY_OUT`.
"""

from __future__ import annotations

import io
import tempfile
import zipfile
from pathlib import Path

from kvlab.web.publish.bundle.pyodide_runner import run_in_pyodide
from kvlab.web.stdlib_fallback import LEFT_OUT

TRY_OUT = """
import pathlib, sys, traceback, zipimport
import pyodide_js
from pyodide.ffi import to_js

pyodide_js.unpackArchive(to_js(pathlib.Path("/build/store.zip").read_bytes()), "zip", extractDir="/kvlab")
sys.path.insert(0, "/kvlab")
from kvlab.web import case_game, figures, game, json_api, stdlib_fallback

for figure in figures.FIGURES:
    json_api.ask(figure, "begin")
try:
    json_api.ask("home", "no_such_method")
except AttributeError:
    traceback.format_exc()

specs = [getattr(module, "__spec__", None) for module in list(sys.modules.values())]
names = [spec.name for spec in specs if spec and isinstance(spec.loader, zipimport.zipimporter)]
pathlib.Path("/build/imported.txt").write_text(" ".join(names))
"""
"""A program that does what a page does, and writes down which modules came from the library."""


def imported_modules(library: bytes, store: bytes, pyodide: Path) -> set[str]:
    """Return the modules of this library that are in use. The library and the store are zip files."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        (folder / "python.zip").write_bytes(library)
        (folder / "store.zip").write_bytes(store)
        run_in_pyodide(TRY_OUT, folder, pyodide, stdLibURL=str(folder / "python.zip"))
        return set((folder / "imported.txt").read_text(encoding="utf-8").split())


def only(modules: set[str], library: bytes) -> bytes:
    """Return the library with only these modules, and a list of the others."""
    data, left_out = io.BytesIO(), []
    with zipfile.ZipFile(io.BytesIO(library)) as whole, zipfile.ZipFile(data, "w") as small:
        for file in whole.namelist():
            module = file.removesuffix(".pyc").removesuffix("/__init__").replace("/", ".")
            if module in modules:
                small.writestr(zipfile.ZipInfo(file), whole.read(file))
            elif file.endswith(".pyc"):
                left_out.append(module)
        small.writestr(zipfile.ZipInfo(LEFT_OUT), "\n".join(left_out))
    return data.getvalue()
