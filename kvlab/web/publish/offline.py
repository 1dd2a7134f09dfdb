"""List the files of a built site in its service worker, which stores them for readers without a network."""

from __future__ import annotations

import hashlib
import json
from pathlib import Path

import click

NOT_LISTED = ("404.html", "assets/javascripts/lunr/", "service-worker.js", "sitemap")
"""Files that an offline reader doesn't need."""

PACKED = ".bin"
"""How the names of the engine's packed files end. The page that uses them stores them."""


def digests(site: Path) -> dict[str, str]:
    """Return a digest of each file that readers may need, by its path in the site."""
    files = {path.relative_to(site).as_posix(): path for path in sorted(site.rglob("*")) if path.is_file()}
    return {
        name: hashlib.sha256(path.read_bytes()).hexdigest()[:12]
        for name, path in files.items()
        if not name.startswith(NOT_LISTED) and not name.endswith((".map", ".whl", PACKED))
    }


def list_files(site: Path) -> dict[str, str]:
    """Write the list into the service worker, and return it."""
    worker = site / "service-worker.js"
    before, empty, after = worker.read_text(encoding="utf-8").partition("const FILES = {};")
    if not empty:
        raise click.ClickException(f"{worker} has no empty list of files: build the site again first")
    files = digests(site)
    worker.write_text(f"{before}const FILES = {json.dumps(files, indent=2)};{after}", encoding="utf-8")
    return files
