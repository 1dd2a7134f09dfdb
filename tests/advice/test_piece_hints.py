"""The code in a chapter's hints is that of its solution or its starter."""

import re
import tomllib

import pytest

from kvlab.course.chapters import chapter, chapters
from tests.advice import FOLDER, unwrapped

PIECES = tomllib.loads((FOLDER / "pieces.toml").read_text(encoding="utf-8"))
ONLY_NAMES = re.compile(r"[\w. ]+")

pytestmark = pytest.mark.parametrize("number", chapters())


def hints_of(number):
    files = map(chapter(number).file, ("hints.md", "nudges.toml"))
    return unwrapped(*(file.read_text(encoding="utf-8") for file in files if file.exists()))


def test_code_of_a_hint_stands_in_the_solution_or_the_starter(number):
    files = chapter(number).file("solution.py"), chapter(number).starter
    ours = "".join(file.read_text(encoding="utf-8") for file in files)
    spelled = PIECES.get(str(number), {})
    hinted = {code for code in re.findall(r"`([^`]+)`", hints_of(number)) if not ONLY_NAMES.fullmatch(code)}
    assert set(spelled) <= hinted
    for code in hinted:
        parts = spelled.get(code, code).split("...")
        assert re.search(".*".join(map(re.escape, parts)), ours), code
