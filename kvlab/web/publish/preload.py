"""Tell browsers at the top of each page which files its figures need.

Otherwise, a browser learns of each file from the one before it. On a slow line, a figure would ignore clicks
for eight seconds.
"""

from __future__ import annotations

import json
import posixpath
import re
from pathlib import Path

FIGURE = re.compile(r'data-figure="(\w+)"')
IMPORT = re.compile(r'(?:from|^import) "(\.[\w./-]+\.js)"', re.MULTILINE)
ENTRY = re.compile(r'<script src="([^"]*)page\.js" type="module">')


def preload(site: Path) -> None:
    """Add the links to each page with figures."""
    live = site / "live"
    for page in site.rglob("*.html"):
        text = page.read_text(encoding="utf-8")
        names, entry = FIGURE.findall(text), ENTRY.search(text)
        if not names or not entry:
            continue
        recording = f"figures/recordings/{names[0]}.json"
        element = json.loads((live / recording).read_text(encoding="utf-8"))["element"]
        scripts = ["page.js", f"figures/{element}.js"]
        for script in scripts:  # it grows by what they import
            paths = IMPORT.findall((live / script).read_text(encoding="utf-8"))
            imported = [posixpath.normpath(f"{script}/../{path}") for path in paths]
            scripts += [other for other in imported if other not in scripts]
        links = [f'<link rel="modulepreload" href="{entry[1]}{script}">' for script in scripts]
        links.append(f'<link rel="preload" as="fetch" crossorigin href="{entry[1]}{recording}">')
        page.write_text(text.replace("</head>", "\n".join([*links, "</head>"]), 1), encoding="utf-8")
