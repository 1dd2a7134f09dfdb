"""List the files of a built site in its service worker, which stores them for readers without a network."""

from __future__ import annotations

import hashlib
import json
import re
from pathlib import Path

import click

from kvlab.web.publish.redirects import IMAGES, MERGED_PICTURES, OLD_PICTURES

NOT_LISTED = (
    *("404.html", "assets/javascripts/lunr/", "service-worker.js", "sitemap"),
    *OLD_PICTURES,
    *(f"{IMAGES}/{name}" for name in MERGED_PICTURES),
)
"""Files that an offline reader doesn't need."""

PACKED = ".bin"
"""How the names of the engine's packed files end."""

BUTTON = re.compile(r'(<div\b[^<>]*?)(?: data-bytes="\d+")?(?= data-offline\b)')
"""The place of the button "Keep the book on this device"."""


def needed_files(site: Path) -> dict[str, Path]:
    """Return each file that readers may need, by its path in the site."""
    files = {path.relative_to(site).as_posix(): path for path in sorted(site.rglob("*")) if path.is_file()}
    return {
        name: path
        for name, path in files.items()
        if not name.startswith(NOT_LISTED) and not name.endswith((".map", ".whl"))
    }


def digests(site: Path) -> dict[str, str]:
    """Return a digest of each file that readers may need, by its path in the site."""
    files = needed_files(site)
    return {name: hashlib.sha256(path.read_bytes()).hexdigest()[:12] for name, path in files.items()}


def size_of_copy(site: Path) -> int:
    return sum(path.stat().st_size for path in needed_files(site).values())


def write_size(site: Path) -> None:
    """Tell each button how large the copy is, so it needn't download the list."""
    texts = {page: page.read_text(encoding="utf-8") for page in site.rglob("*.html")}
    with_button = {page: text for page, text in texts.items() if BUTTON.search(text)}
    written = None
    while (size := size_of_copy(site)) != written:  # the number itself makes the pages longer
        for page, text in with_button.items():
            page.write_text(BUTTON.sub(rf'\1 data-bytes="{size}"', text), encoding="utf-8")
        written = size


def list_files(site: Path) -> dict[str, str]:
    """Write the list into the service worker, and return it."""
    worker = site / "service-worker.js"
    before, empty, after = worker.read_text(encoding="utf-8").partition("const FILES = {};")
    if not empty:
        raise click.ClickException(f"{worker} has no empty list of files: build the site again first")
    write_size(site)
    files = digests(site)
    listed = {name: {"digest": files[name], "size": (site / name).stat().st_size} for name in files}
    worker.write_text(f"{before}const FILES = {json.dumps(listed)};{after}", encoding="utf-8")
    return files
