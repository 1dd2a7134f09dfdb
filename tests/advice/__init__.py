"""What a hint, an afterword or a cure recommends, and the runs that show it.

cures.toml, afterwords.toml and hints.toml quote each text whole, cut into claims. So a new or changed
sentence fails a test until you put it next to its run. A claim has `says`, and one or more of:

    right     repairs or designs that do what it says. tests/cases and tests/projects run them
    wrong     those that do what it warns of
    run       a scenario without its first line. It runs on the cure's cluster, or on its one right repair
    test      a test that shows it
    source    where it comes from, if it tells of a real system. Only an afterword needs no more than that

No test can tell whether a run fits its words. Read them together.
"""

from __future__ import annotations

import re
from pathlib import Path

import msgspec
import pytest

FOLDER = Path(__file__).parent


class StagePromise(msgspec.Struct, forbid_unknown_fields=True):
    says: str
    right: list[str] = []
    wrong: list[str] = []
    run: str = ""
    settings: str = ""
    test: str = ""
    source: str = ""

    @property
    def is_run(self) -> bool:
        return bool(self.right or self.wrong or self.run or self.test)


def claims_in(file: str) -> dict[str, list[StagePromise]]:
    return msgspec.toml.decode((FOLDER / file).read_bytes(), type=dict[str, list[StagePromise]])


def unwrapped(*texts: str) -> str:
    return " ".join(" ".join(texts).split())


def each_run(*tables: dict[str, list[StagePromise]]) -> pytest.MarkDecorator:
    runs = [
        pytest.param(name, claim, id=f"{name}: {claim.says[:40]}")
        for table in tables
        for name, claims in table.items()
        for claim in claims
        if claim.run
    ]
    return pytest.mark.parametrize(("name", "claim"), runs)


def assert_quoted(text: str, claims: list[StagePromise]) -> None:
    """The claims add up to the text. Their scenarios can fail, and their tests exist."""
    assert unwrapped(text) == unwrapped(*(claim.says for claim in claims)), "see tests/advice/__init__.py"
    for claim in claims:
        if claim.run:
            assert re.search(r"\b(expect|until|check|takes)\b", claim.run), claim.says
        if claim.test:
            file, test = claim.test.split("::")
            assert f"def {test}(" in (FOLDER.parent / file).read_text(encoding="utf-8"), claim.test
