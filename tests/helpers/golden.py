"""A plugin for pytest: compare a test's output with a file, or with --update-golden write that file."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

import pytest

UPDATE = "If the change is intended, run `make generated-golden`, and read the diff."


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--update-golden", action="store_true", help="Write golden files instead of comparing.")


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line("markers", "golden: uses the fixture `golden`, which sets this mark")


def pytest_itemcollected(item: pytest.Item) -> None:
    if "golden" in getattr(item, "fixturenames", ()):
        item.add_marker("golden")


@pytest.fixture
def golden(request: pytest.FixtureRequest) -> Callable[..., None]:
    """Return `golden(path, text)`, which asserts that the file has this text.

    With `part`, a pattern, the text is only the one match in the file, such as an example in a page.
    """

    def compare(path: Path, text: str, part: str = r"(?s)\A.*") -> None:
        stored = path.read_text(encoding="utf-8") if path.exists() else ""
        found = [match[0] for match in re.finditer(part, stored)]
        assert len(found) == 1, f"{path} must match this pattern once: {part}"
        if not request.config.getoption("--update-golden"):
            assert text == found[0], f"{path} differs. {UPDATE}"
        elif text != found[0]:
            path.write_text(re.sub(part, lambda _: text, stored), encoding="utf-8")

    return compare
