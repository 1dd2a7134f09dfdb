"""Write our files for the chapters 1 to 9 and the finale from one source, so they can't drift apart."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvlab.design.examples import growth_folder

_LINE = re.compile(r"(?P<first>\d+)(?:-(?P<last>\d+))? *\|(?P<text>.*)")


def step_text(number: int) -> str:
    """Return the file as it is after this chapter. 10 is the finale."""
    _, _, source = (growth_folder() / "source.txt").read_text(encoding="utf-8").partition("\n\n")
    lines = []
    for line in source.splitlines():
        if (found := _LINE.fullmatch(line)) is None:
            raise ValueError(f"a line of source.txt needs a margin, such as `2-7 |`: {line}")
        if int(found["first"]) <= number <= int(found["last"] or found["first"]):
            lines.append(found["text"])
    return "\n".join(lines) + "\n"


def step_file(number: int) -> Iterator[str]:
    yield step_text(number).rstrip()
