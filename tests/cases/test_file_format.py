"""The files of a teacher's case: their format, their text, and the page that explains them."""

from pathlib import Path

import pytest

from kvlab.course.exercise_interface import Break
from kvlab.errors import UserError
from kvlab.game.controller import GameController
from kvlab.game.level import (
    Allowed,
    Cure,
    Defense,
    Dial,
    Extra,
    Level,
    May,
    Requirement,
    Round,
    Wins,
    level_of,
)
from kvlab.game.move_history import MOVES_MAX
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.compose import Focus, compose
from tests.cases.fixtures import LEVEL, STARTER, WITH_LEVEL, kvlab, teachers
from tests.cases.fixtures import mine as mine

TABLES = (Level, May, Allowed, Cure, Break, Wins, Defense, Dial, Requirement, Round, Extra)


def test_files_that_name_no_format_have_the_first():
    of = teachers(WITH_LEVEL)
    level = level_of(of)
    named = teachers(f"format = 1\n{WITH_LEVEL}", level=f"format = 1\n{LEVEL}")
    assert (named, level_of(named)) == (of, level)


@pytest.mark.long
@pytest.mark.parametrize("file", ["project", "level"])
@pytest.mark.parametrize(
    ("number", "why"), [("9", "from a newer kvlab"), ("0", "expected [1-4]"), ('"1"', "expected [1-4]")]
)
def test_another_format_is_named_before_the_settings_that_we_dont_know(file, number, why):
    texts = {"project": WITH_LEVEL, "level": LEVEL}
    texts[file] = f"wishes = 2\nformat = {number}\n{texts[file]}"
    with pytest.raises(UserError, match=f"line 2: format: .*{why}"):
        level_of(teachers(**texts))


@pytest.mark.long
def test_control_character_in_a_file_is_shown_as_text():
    red = r'"\u001b[31mSeats\u009b"'
    level = LEVEL.replace('"Seats"', red).replace('"a"', red) + 'shows = { sign = "sign" }'
    starter = STARTER.replace("Node):", 'Node):\n    sign = "\x1b[2J"')
    of = teachers(WITH_LEVEL.replace('"Seats"', red), starter, level)
    plain = kvlab("break ../teacher/seats.toml --play --plain", "h\nc\nq\n").output
    canvas = compose(GameController(level_of(of)).view(), (160, 50), Theme(), Focus()).canvas
    for text in (of.task_markdown(), plain, "".join(map("".join, canvas.chars))):
        assert r"\x1b[31mSeats\x9b" in text
        assert not {"\x1b", "\x9b"} & set(text)


def test_manual_explains_each_setting_of_a_level_and_the_limit_of_moves():
    page = (Path(__file__).parents[2] / "docs" / "own-level.md").read_text(encoding="utf-8")
    settings = {name for table in TABLES for name in table.__struct_fields__}
    missing = {name for name in settings if f"`{name}`" not in page and f"`[{name}]`" not in page}
    assert missing == {"folder", "piece", "starter"}  # kvlab fills them in
    assert f"{MOVES_MAX} moves" in page
