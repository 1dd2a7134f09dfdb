"""Keep the addresses of earlier releases working: their pages, anchors, pictures, designs and wheels.

docs/moved.toml says where each one leads today.
"""

from __future__ import annotations

import posixpath
import re
import shutil
import tomllib
import zipfile
from html import escape
from pathlib import Path

import click

from kvlab import __version__
from kvlab.design.examples import OLD_NAMES, example
from kvlab.grade.autograder import pack_wheel

MOVED = Path(__file__).parents[3] / "docs" / "moved.toml"

OLD_VERSIONS = (
    "0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0", "0.11.0",
)  # fmt: skip
"""The versions whose wheel was on the site. To update, readers type the same `pip` line again."""

OLD_PICTURES = (
    "card.png", "home.svg", "lab.svg", "lab-gossip.svg", "lab-ring.svg", "lab-trees.svg", "my-store.svg",
    "one_page.svg", "own_server.svg", "two_of_three.svg", "two_primaries.svg", "your_store.svg",
)  # fmt: skip
"""The pictures that releases had at the site's root."""
MERGED_PICTURES = dict.fromkeys(("lab-gossip.svg", "lab-ring.svg", "lab-trees.svg"), "lab-mydb.svg")
"""Those of them that are a part of another picture today. Releases also had them in IMAGES."""
IMAGES = "assets/images"

SIGNPOST = """<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>This page has moved</title>
<meta name="color-scheme" content="light dark"><link rel="icon" href="{root}/assets/images/favicon.png">
<script type="module" src="{root}/live/moved.js"></script></head><body><article data-moved="{to}">
<h1>This page has moved</h1><p><a href="{to}">Go on to the new page</a></p></article></body></html>
"""


def keep_pages(site: Path) -> None:
    """Put each old anchor back into its page. For a page that is gone, write a link to the new one."""
    table = tomllib.loads(MOVED.read_text(encoding="utf-8"))
    moved = {f"{page}#{old}": new for page, anchors in table.items() for old, new in anchors.items()}
    for page, anchors in table.items():
        path = site / page.strip("/") / "index.html"
        if (new_page := anchors.pop("", None)) is not None:
            path.parent.mkdir(parents=True, exist_ok=True)
            signpost = SIGNPOST.format(root=posixpath.relpath("/", page), to=_link(site, page, new_page))
            path.write_text(signpost, encoding="utf-8")
        text = path.read_text(encoding="utf-8")
        for old, new in anchors.items():
            link = _link(site, page, _latest(moved, page, new))
            if f' id="{old}"' not in text:
                text = _with_anchor(text, old, link)
        path.write_text(text, encoding="utf-8")


def _latest(moved: dict[str, str], page: str, to: str) -> str:
    """Follow the rows of a section that has moved several times. Return its place, seen from `page`."""
    place = page + to if to.startswith("#") else to
    for _ in moved:  # not `while`: rows may form a circle
        to = moved.get(place, place)
        place = place.partition("#")[0] + to if to.startswith("#") else to
    return place.removeprefix(page) if place.startswith(f"{page}#") else place


def _link(site: Path, page: str, to: str) -> str:
    """Return a relative link, because the site may lie in any folder. Refuse one that leads nowhere."""
    other, mark, anchor = to.partition("#")
    path = site / (other or page).strip("/") / "index.html"
    if not path.exists() or (anchor and f' id="{anchor}"' not in path.read_text(encoding="utf-8")):
        raise click.ClickException(f'{MOVED}, ["{page}"]: the site has no {to}. Write where that is now')
    return f"{posixpath.relpath(other, page)}/{mark}{anchor}" if other else to


def _with_anchor(text: str, old: str, link: str) -> str:
    """Put an anchor into the heading that replaced it. If that's on another page, moved.js goes there."""
    here = link.startswith("#")
    heading = rf'<\w+[^<>]* id="{re.escape(link[1:])}"[^<>]*>' if here else "<h1[^<>]*>"
    leads_on = "" if here else f' data-moved="{escape(link)}"'
    return re.sub(heading, lambda found: f'{found[0]}<span id="{old}"{leads_on}></span>', text, count=1)


def keep_pictures(site: Path) -> None:
    """Copy each picture to its old address. A static host can't redirect an image."""
    for old, new in MERGED_PICTURES.items():
        shutil.copyfile(site / IMAGES / new, site / IMAGES / old)
    for name in OLD_PICTURES:
        shutil.copyfile(site / IMAGES / name, site / name)


def keep_designs(site: Path) -> None:
    """Copy each renamed design to its old address. The workbench also fetches it there."""
    for name in OLD_NAMES:
        shutil.copyfile(example(name), site / "designs" / f"{name}.py")


def keep_wheels(site: Path) -> None:
    """Publish today's wheel at the old addresses, too.

    A copy won't do: uv refuses a wheel whose name and metadata have different versions. So only the
    metadata gets the old number, and `kvlab --version` says which code it is.
    """
    with zipfile.ZipFile(site / f"kvlab-{__version__}-py3-none-any.whl") as wheel:
        today = {name: wheel.read(name) for name in wheel.namelist() if not name.endswith("-info/RECORD")}
    for version in OLD_VERSIONS:
        info = f"kvlab-{version}.dist-info"
        files = {name.replace(f"kvlab-{__version__}.dist-info", info): data for name, data in today.items()}
        about = f"{info}/METADATA"
        files[about] = re.sub(rb"(?m)^Version: .*", f"Version: {version}".encode(), files[about], count=1)
        pack_wheel(site, version, files)
