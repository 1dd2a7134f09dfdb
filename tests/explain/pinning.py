"""Compare an explanation with its file in golden/."""

import os
from pathlib import Path

GOLDEN = Path(__file__).parent / "golden"


def assert_pinned(name, why):
    text, path = "".join(f"{line}\n" for line in why.lines()), GOLDEN / f"{name}.txt"
    if os.environ.get("GOLDEN") == "write":
        path.write_text(text, encoding="utf-8")
    assert text == path.read_text(encoding="utf-8")
