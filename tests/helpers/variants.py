"""Variants of the tests' designs. A file NAME.diff stands for NAME.py, and has its edits of a base design:

    What the bug is, unless the edits say so.
    --- ../right/abd.py
    @@
     a line that stays
    -a line that is removed
    +a line that is added

Each @@ begins an edit. It has no line numbers, so its old lines must occur exactly once.

`python -m tests.helpers.variants [NAME]...` writes these variants, or all, and prints their paths.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).parents[2]
BUILT = ROOT / "build" / "variants"


def edited(text: str, edits: Iterable[tuple[str, str]]) -> str:
    """Replace each old text with its new one. Raises ValueError unless it occurs exactly once."""
    for old, new in edits:
        if text.count(old) != 1:
            raise ValueError(f"an edit must match once, but this one matches {text.count(old)} times:\n{old}")
        text = text.replace(old, new)
    return text


def text_of(diff: Path) -> str:
    """Return the source code of a variant."""
    header, *hunks = diff.read_text(encoding="utf-8").split("\n@@\n")
    base = diff.parent / header.splitlines()[-1].removeprefix("--- ")
    try:
        return patched(base.read_text(encoding="utf-8"), hunks)
    except ValueError as error:
        raise ValueError(f"{diff}: {error}") from None


def patched(text: str, hunks: Iterable[str]) -> str:
    """Apply these edits of a diff, each without its line @@."""
    return edited("\n" + text, map(_edit, hunks)).removeprefix("\n")


def _edit(hunk: str) -> tuple[str, str]:
    old = new = "\n"  # so only whole lines match
    for line in hunk.removesuffix("\n").split("\n"):
        sign, code = line[:1], line[1:] + "\n"
        if sign not in ("", " ", "-", "+"):
            raise ValueError(f"a line of an edit must begin with a space, - or +:\n{line}")
        if sign != "+":
            old += code
        if sign != "-":
            new += code
    return old, new


def design_file(path: Path) -> Path:
    """Return the Python file of a design, whatever the suffix of `path`. A variant is written first."""
    diff = path.with_suffix(".diff")
    if not diff.exists():
        return path.with_suffix(".py")
    built, text = BUILT / path.relative_to(ROOT).with_suffix(".py"), text_of(diff)
    if not built.exists() or built.read_text(encoding="utf-8") != text:
        built.parent.mkdir(parents=True, exist_ok=True)
        draft = built.with_suffix(f".{os.getpid()}")  # another test process may be reading the file
        draft.write_text(text, encoding="utf-8")
        draft.replace(built)
    return built


def design_files(folder: Path, pattern: str = "*") -> list[Path]:
    """Return the Python files of the designs and variants that match a pattern without a suffix."""
    paths = [*folder.glob(f"{pattern}.py"), *folder.glob(f"{pattern}.diff")]
    return [design_file(path) for path in sorted(paths)]


def main(names: list[str]) -> None:
    for name in names or ["*"]:
        diffs = sorted(ROOT.glob(f"tests/**/{name}.diff"))
        if not diffs:
            sys.exit(f"There is no {name}.diff under tests/.")
        for diff in diffs:
            print(os.path.relpath(design_file(diff)))


if __name__ == "__main__":
    main(sys.argv[1:])
