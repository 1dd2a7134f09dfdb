"""Run Node.js and npm. The site's build needs them to fetch and start Pyodide, and to draw the stills."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

NODE_MIN = 26


def node(*arguments: str) -> None:
    """Run Node.js, with its output on stderr. Raises CalledProcessError."""
    subprocess.run([_find("node"), *arguments], stdout=sys.stderr, check=True)


def npm(*arguments: str, folder: Path) -> None:
    """Run npm in this folder, and show only its errors. Raises CalledProcessError."""
    subprocess.run([_find("npm"), *arguments], cwd=folder, stdout=subprocess.DEVNULL, check=True)


def _find(program: str) -> str:
    """Return the path of node or npm. Exit with advice if it's missing, or if Node.js is too old."""
    needs = f"The site's build needs Node.js {NODE_MIN} or newer, with npm"
    advice = "Install it from https://nodejs.org/en/download, and try again."
    if (path := shutil.which(program)) is None:
        sys.exit(f"{needs}, but there is no `{program}` on your PATH. {advice}")
    version = subprocess.check_output([path if program == "node" else _find("node"), "--version"], text=True)
    if int(version.removeprefix("v").partition(".")[0]) < NODE_MIN:
        sys.exit(f"{needs}, but you have {version.strip()}. {advice}")
    return path
