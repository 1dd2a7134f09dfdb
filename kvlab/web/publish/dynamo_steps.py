"""Write the steps of "All of Dynamo on one page" from one source, so they can't drift apart."""

from __future__ import annotations

import re
from collections.abc import Iterator

from kvlab.design.examples import growth_folder

_LINE = re.compile(r"(?P<first>\d)(?:-(?P<last>\d))? *\|(?P<text>.*)")
_BETWEEN_PARTS = re.compile(r"\n\n+(?= {0,4}\S)")
"""Empty lines, but not those inside a method."""


def step_text(number: int) -> str:
    """Return the file as it is after this step."""
    _, _, source = (growth_folder() / "source.txt").read_text(encoding="utf-8").partition("\n\n")
    lines = []
    for line in source.splitlines():
        if (found := _LINE.fullmatch(line)) is None:
            raise ValueError(f"a line of source.txt needs a margin, such as `2-7 |`: {line}")
        if int(found["first"]) <= number <= int(found["last"] or found["first"]):
            lines.append(found["text"])
    return "\n".join(lines) + "\n"


def new_parts(number: int) -> Iterator[str]:
    """Yield what this step adds or changes, in whole functions. So a reader can copy them."""
    before = _parts(step_text(number - 1))
    for part in _parts(step_text(number)):
        if part not in before:
            yield part
        elif part.startswith("class "):
            yield part.partition("\n")[0]


def _parts(text: str) -> list[str]:
    """Return what stands between empty lines, without the file's docstring and the headings."""
    code = text.split('"""', 2)[2].strip()
    return [part for part in _BETWEEN_PARTS.split(code) if not part.lstrip().startswith("# --")]


def step_file(number: int) -> Iterator[str]:
    yield step_text(number).rstrip()
