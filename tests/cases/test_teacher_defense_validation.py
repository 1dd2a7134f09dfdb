"""A teacher's level with a defense."""

from pathlib import Path

import pytest

from kvlab.errors import UserError
from kvlab.game.controller import GameController
from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.requirement_check import findings_on
from kvlab.game.level import level_of, read_level
from kvlab.game.own_code.case_controller import RepairController
from kvlab.game.validate_case import proofread_level
from tests.cases.fixtures import LEVEL, SOLUTION, WITH_LEVEL, teachers
from tests.cases.fixtures import mine as mine
from tests.game import builtin_levels

DEFENSE = """
[defense]
rule = "It deletes here, or everywhere."

[[defense.dials]]
name = "delete"
options = { here = "", everywhere = "stage=fixed.py" }

[[defense.wishes]]
text = "No ghost"
harm = "ghost"

[[defense.rounds]]
goal = "The boss wants no ghost."
text = "Well done."
"""


EXTRA = """Well done."

[[defense.rounds.extras]]
power = "nothing new"
text = "No ghost"
harm = "ghost"
why = "It can't."""


def with_defense(old="", new="", *, fixed=SOLUTION):
    assert old in DEFENSE
    of = teachers(WITH_LEVEL, level=LEVEL + DEFENSE.replace(old, new))
    if fixed:
        of.starter_file.with_name("fixed.py").write_text(fixed)
    return of


@pytest.mark.long
def test_check_names_the_settings_that_meet_the_goal():
    said, is_fit = proofread_level(with_defense())
    assert said.endswith(
        "In round 1 of its defense, kvlab finds no attack with delete = everywhere. "
        "Copy fixed.py into the handout's seats.files, or students get no defense."
    )
    assert is_fit


@pytest.mark.long
def test_defense_that_no_one_can_win_fails_the_check():
    said, is_fit = proofread_level(with_defense("stage=fixed.py", "timeout=1s"))
    assert 'can\'t be won. With delete = here, kvlab breaks "No ghost". With delete = everywhere' in said
    assert not is_fit


@pytest.mark.long
def test_check_warns_of_a_requirement_that_nothing_breaks():
    harmless = 'harm = "x"\nwins = { refused = ["ann"], broken = "No ok." }'
    said, _ = proofread_level(with_defense('harm = "ghost"', harmless))
    assert 'No setting breaks "No ghost".' in said
    assert "begins with delete = here, which wins already" in said


@pytest.mark.long
def test_check_warns_of_an_extra_power_that_beats_nothing():
    said, is_fit = proofread_level(with_defense("Well done.", EXTRA))
    assert ("With nothing new, kvlab doesn't beat delete = everywhere." in said, is_fit) == (True, True)
    assert "beat delete = here" not in said


@pytest.mark.long
def test_design_that_crashes_gets_no_green_mark():
    never = 'harm = "x"\nwins = { reads = { ann = "caviar" }, broken = "Caviar."}'
    crashing = SOLUTION.replace("self.store.pop(key, None)", "1 / 0")
    level = level_of(with_defense('harm = "ghost"', never, fixed=crashing))
    [finding] = findings_on(Configuration(level, ("everywhere",)))
    assert (finding.mark.state, "ZeroDivisionError" in finding.error) == ("open", True)


@pytest.mark.long
def test_check_says_where_the_search_stops(monkeypatch):
    monkeypatch.setattr("kvlab.game.defense.requirement_check.STATES_MAX", 1)
    assert 'can\'t try all moves of "No ghost" with delete = here; d' in proofread_level(with_defense())[0]


@pytest.mark.long
@pytest.mark.parametrize("fixed", ["", SOLUTION.replace("self.store.pop(key, None)", "1 / 0")])
def test_option_whose_file_is_missing_or_crashes_fails_the_check(fixed):
    said, is_fit = proofread_level(with_defense(fixed=fixed))
    assert ("its defense fails with delete = everywhere" in said, is_fit) == (True, False)


@pytest.mark.long
@pytest.mark.parametrize(("fixed", "offers"), [(SOLUTION, ["cure", "retry"]), ("", ["retry"])])
def test_student_only_defends_with_all_files(fixed, offers):
    play = GameController(level_of(with_defense(fixed=fixed)))
    play.follow(play.level.solution)
    assert [offer.id for offer in play.view().offers] == offers


MANY = ", ".join(f'{number} = "seed={number}"' for number in range(37))
DIAL = DEFENSE[DEFENSE.index("[[defense.dials]]") : DEFENSE.index("[[defense.wishes]]")]


@pytest.mark.long
@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ('here = "", ', "", "delete needs two options"),
        ('here = ""', MANY, "at most 36 combinations"),
        ('here = ""', 'here = "nodes=many"', "options: in `nodes=many`"),
        ("stage=fixed.py", "fixed.py", "write `stage=fixed.py`"),
        (DIAL, DIAL * 2, "the same name"),
        (DIAL, "dials = []\n", "at least one"),
        ('harm = "ghost"', "", "`harm` is missing"),
        ('harm = "ghost"', 'harm = "x"\ninbx = []', "Did you mean `inbox`"),
        ('harm = "ghost"', 'harm = "x"\nbreaks = { guarantee = "fun" }', "breaks: expected a guarantee"),
        ('harm = "ghost"', 'harm = "x"\nwins = { refused = ["cat"] }', "wins: there is no customer cat"),
        ("Well done.", f'{EXTRA}"\nwins.lost = ["cat"]\nwins.broken = "x', "there is no customer cat"),
        ('harm = "ghost"', 'harm = "x"\nwins = { lost = ["ann"] }', "`lost` needs `reads`"),
        ('text = "Well', 'wants = ["Ghosts"]\ntext = "Well', 'no wish has the text "Ghosts"'),
    ],
)
def test_mistake_in_a_defense_is_named_when_it_is_read(old, new, why):
    with pytest.raises(UserError, match=rf"level.toml, line \d+: .*{why}"):
        level_of(with_defense(old, new))


def test_manual_quotes_the_defense_of_chapter_5():
    page = (Path(__file__).parents[2] / "docs" / "own-level.md").read_text(encoding="utf-8")
    quoted = page[page.index("[defense]\n") :].partition('"\n```')[0]
    assert quoted in Path(builtin_levels.level("5").folder, "level.toml").read_text(encoding="utf-8")


def test_mistake_in_a_requirement_is_named_with_its_own_line():
    line = (LEVEL + DEFENSE).splitlines().index('harm = "ghost"') + 1
    with pytest.raises(UserError, match=f"line {line}: harn"):
        level_of(with_defense("harm", "harn"))


@pytest.mark.long
def test_search_goes_on_in_a_game_that_also_has_the_students_file():
    of = with_defense()
    play = RepairController(GameController(level_of(of)), of.starter_file)
    for offer in (*play.starter.level.solution, "cure", "try delete = everywhere"):
        play.choose(offer)
        while play.view().phase == "searching":
            play.work()
    assert play.view().fault_models[0].words.endswith("; no other fault")
    assert play.view().banner == "With delete = everywhere, kvlab found no attack. Your boss is happy."
    assert play.view().whose == "the design that you chose"


@pytest.mark.parametrize(("name", "power"), [("5", "a wrong clock"), ("2", "a reader behind the cut")])
def test_mistake_in_a_later_extra_power_is_named_with_its_own_line(name, power, tmp_path):
    lines = Path(builtin_levels.level(name).folder, "level.toml").read_text(encoding="utf-8").splitlines()
    at = lines.index(f'power = "{power}"')
    lines[at] = 'powr = "x"'
    (tmp_path / "level.toml").write_text("\n".join(lines), encoding="utf-8")
    with pytest.raises(UserError, match=f"line {at + 1}: powr"):
        read_level(tmp_path / "level.toml")
