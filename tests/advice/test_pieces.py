"""A chapter's hints lead to its solution. pieces.toml explains its entries."""

import re
import tomllib
from hashlib import sha256

import pytest

from kvlab.course.chapters import chapter, chapters
from tests.advice import FOLDER, unwrapped

PIECES = tomllib.loads((FOLDER / "pieces.toml").read_text(encoding="utf-8"))
ONLY_NAMES = re.compile(r"[\w. ]+")

pytestmark = pytest.mark.parametrize("number", chapters())


def hints_of(number):
    files = map(chapter(number).file, ("hints.md", "nudges.toml"))
    return unwrapped(*(file.read_text(encoding="utf-8") for file in files if file.exists()))


def test_hints_are_those_that_were_compared_with_the_solution(number):
    digest = sha256(hints_of(number).encode()).hexdigest()[:12]
    assert digest == PIECES[str(number)]["read"], "see tests/advice/pieces.toml"


def test_code_of_a_hint_stands_in_the_solution_or_the_starter(number):
    files = chapter(number).file("solution.py"), chapter(number).starter
    ours = "".join(file.read_text(encoding="utf-8") for file in files)
    spelled = PIECES[str(number)].get("spelled", {})
    hinted = {code for code in re.findall(r"`([^`]+)`", hints_of(number)) if not ONLY_NAMES.fullmatch(code)}
    assert set(spelled) <= hinted
    for code in hinted:
        parts = spelled.get(code, code).split("...")
        assert re.search(".*".join(map(re.escape, parts)), ours), code


def test_hints_steer_around_the_wrong_answers(number):
    for words, answer in PIECES[str(number)].get("prevents", {}).items():
        assert words in hints_of(number)
        assert chapter(number).file(f"wrong/{answer}.py").is_file()
