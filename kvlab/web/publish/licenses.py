"""Fill the page with the licenses of all that the site ships, from the packages' own files."""

from __future__ import annotations

import re
import zipfile
from collections.abc import Iterator
from html import escape
from importlib import metadata
from pathlib import Path

from kvlab.web.publish.bundle.pack import CACHE, PYODIDE, PYTHON, ROOT

LICENSE = re.compile(r"(\.dist-info/(licenses/)?|\.icons/material/)(LICENSE|AUTHORS|NOTICE)[^/]*$")

WITHOUT_FILE = {
    f"Pyodide {PYODIDE}": ("hypothesis", "Mozilla Public License Version 2.0"),
    f"Python {PYTHON}": ("typing_extensions", "A. HISTORY OF THE SOFTWARE"),
}
"""Packages that bring no file, another one with the same license, and where that begins in its text."""

PLACE = "<!-- make site puts the licenses here -->"
"""Where docs/licenses.md wants them. It's a page of the theme, so it has the colors that the reader chose."""


def texts(live: Path) -> Iterator[tuple[str, str]]:
    """Find each package's name and license."""
    yield "kvlab", (ROOT / "LICENSE").read_text(encoding="utf-8")
    for path in sorted((live / "vendor").glob("*.LICENSE")):
        yield path.stem, path.read_text(encoding="utf-8")
    theme = metadata.distribution("mkdocs-material")
    for file in theme.files or ():
        if LICENSE.search(file.as_posix()):
            yield f"Material for MkDocs {theme.version}", file.read_text(encoding="utf-8")
    for path in sorted(CACHE.glob("wheels-*/*.whl"), key=lambda path: path.name):
        with zipfile.ZipFile(path) as wheel:
            for name in filter(LICENSE.search, wheel.namelist()):
                yield " ".join(path.name.split("-")[:2]), wheel.read(name).decode()


def write_page(site: Path) -> list[str]:
    """Fill the page. Return the packages on it."""
    found: dict[str, list[str]] = {}
    for name, text in texts(site / "live"):
        if text not in found.setdefault(name, []):
            found[name].append(text)
    for name, (other, begins) in WITHOUT_FILE.items():
        text = next(text for package, [text, *_] in found.items() if package.startswith(other))
        found[name] = [text[text.index(begins) :]]
    parts = []
    for name in sorted(found, key=str.lower):
        text = escape("\n\n".join(found[name]))
        parts.append(f"<details class=license><summary>{escape(name)}</summary><pre>{text}</pre></details>\n")
    page = site / "licenses" / "index.html"
    before, after = page.read_text(encoding="utf-8").split(PLACE)
    page.write_text("".join([before, *parts, after]), encoding="utf-8")
    return list(found)
