"""The board and a failed check show what a repair adds, and what doesn't happen."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from kvlab.course.catalog import our_cases
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.verdict_text import failure_lines
from kvlab.game.level import level_of
from kvlab.game.move_history import Game
from tests.cases.repairs import FORGET, GENERATION, NEW_CACHE, repaired

MARKS = [
    (NEW_CACHE, f"{NEW_CACHE}        self.dirty = False\n"),
    (FORGET, f"{FORGET}        self.dirty = key\n"),
]


def written(folder, case, edits):
    path = folder / our_cases()[case].piece
    path.write_text(repaired(case, edits), encoding="utf-8")
    return path


def pictures(folder, case, edits, moves):
    """Return the start, and the picture after each of the solution's first moves."""
    level, path = level_of(our_cases()[case]), written(folder, case, edits)
    with closing(Game(replace(level, folder=str(folder)))) as game:
        for line in level.solution[:moves]:
            game.make(game.find(line))
    return [position.picture for position in game.positions], path.read_text().splitlines()


@pytest.mark.long
def test_cards_show_an_added_attribute_and_the_code_points_at_its_line(tmp_path):
    edits = [(FORGET, f"        self.seen = getattr(self, 'seen', 0) + 1\n{FORGET}")]
    seen, code = pictures(tmp_path, "stale-cache", edits, moves=3)
    assert [card.notes for card in seen[3].servers] == [("seen: 2",), ("seen: 2",), ("seen: 1",)]
    assert 'At n2, "seen" is now 2.' in seen[3].said
    assert "self.seen =" in code[seen[3].ran.line - 1]


@pytest.mark.long
def test_an_attribute_that_comes_later_is_news(tmp_path):
    edits = [
        (
            FORGET,
            f"{FORGET}        if self.store.get(key) == 'bread': self.late = {{key: 1}}\n",
        )
    ]
    seen, _ = pictures(tmp_path, "stale-cache", edits, moves=2)
    assert "At n1, \"late\" is now {'cart:42': 1}." in seen[2].said


@pytest.mark.long
def test_cards_show_an_added_row_of_the_disk(tmp_path):
    seen, _ = pictures(
        tmp_path, "still-down", [(GENERATION, f"{GENERATION}        self.disk['starts'] = 1\n")], 0
    )
    assert "disk['starts']: 1" in seen[0].servers[0].notes


@pytest.mark.long
def test_the_code_points_at_the_line_that_fills_the_cache(tmp_path):
    seen, code = pictures(tmp_path, "stale-cache", [], moves=5)
    assert code[seen[5].ran.line - 1].strip() == "self.cache[key] = value"


@pytest.mark.long
def test_a_repair_may_remove_or_break_what_the_level_shows(tmp_path):
    edits = [
        ("        self.generation = None\n", ""),
        (GENERATION, "        count = 0\n"),
        ("(self.generation, count)", "(1, count)"),
    ]
    seen, _ = pictures(tmp_path, "still-down", edits, moves=0)
    assert [card.decides for card in seen[0].servers] == [None, None, None]
    seen, _ = pictures(
        tmp_path, "two-owners", [("if n not in self.down]", "]"), ("- DOWN_MS", "/ 0")], moves=0
    )
    assert seen[0].servers[0].notes == ("down: raises ZeroDivisionError",)


@pytest.mark.long
def test_the_board_says_that_no_variable_changes_only_if_none_does(tmp_path):
    def said(edits):
        return pictures(tmp_path, "stale-cache", edits, moves=3)[0][3].said

    assert "At n2, no variable changes." in said([])
    assert "no variable" not in said([(FORGET, f"{FORGET}        self.disk.log.append(key)\n")])
    assert "no variable" not in said(
        [(FORGET, f"{FORGET}        SEEN.append(key)\n"), ("import kvlab", "import kvlab\nSEEN = []")]
    )
    assert (
        "n2 and n3 run keep, but no variable changes."
        in pictures(tmp_path, "dropped-write", [], 2)[0][2].said
    )


@pytest.mark.long
def test_the_board_tells_the_error_that_a_call_brings_back(tmp_path):
    refuses = "        if self.me == 'n2' and key in self.asked:\n            raise kvlab.Failed('busy')\n"
    edits = [
        (NEW_CACHE, f"{NEW_CACHE}        self.asked = set()\n"),
        ("        value = await", "        self.asked.add(key)\n        value = await"),
        (FORGET, refuses),
    ]
    said = pictures(tmp_path, "stale-cache", edits, moves=3)[0][3].said
    assert "n2 answers forget with the error Failed('busy')." in said
    assert said.endswith("Ann gets no ok for bread.")


def test_the_board_quotes_an_error_that_no_call_explains(tmp_path):
    edits = [("        value = await", "        raise kvlab.Failed('not today')\n        value = await")]
    said = pictures(tmp_path, "stale-cache", edits, moves=1)[0][1].said
    assert said.endswith('Ben gets an error. The error says "not today".')


def failure(folder, case, edits, **more):
    (check,) = run_checks(our_cases()[case], written(folder, case, edits), only=["survives_the_attack"])
    return [text for text, _ in failure_lines(check, "", 1, 80, **more)]


@pytest.mark.long
def test_all_of_a_failed_check_shows_an_added_attribute_that_decides_nothing(tmp_path):
    assert any("self.dirty = key" in line for line in failure(tmp_path, "stale-cache", MARKS, rows=None))


@pytest.mark.long
def test_a_refused_write_comes_before_a_rule_about_reads(tmp_path):
    refused = " ".join(failure(tmp_path, "two-owners", [("need=2", "need=3")]))
    assert refused.index("tried to write") < refused.index("This check needs an ok. Check: A read finds")
    assert "needs an ok" not in " ".join(failure(tmp_path, "two-owners", []))
