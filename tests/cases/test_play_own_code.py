"""The commands that put the reader's code on the board."""

import pytest

from kvlab.course.catalog import find_exercise
from tests.cases.fixtures import CACHE, REPAIR, kvlab, put
from tests.cases.fixtures import mine as mine
from tests.helpers.fake_grading import said
from tests.lab.game.playing import digits

pytestmark = pytest.mark.long

ONE = find_exercise(1)


def typed(*lines):
    return "".join(f"{line}\n" for line in lines)


def test_after_a_repair_a_win_leads_to_it(mine):
    assert "1. Now repair it" in kvlab("break stale-cache --play --plain", typed(*digits(CACHE.key))).output
    mine.piece(CACHE).write_text(REPAIR)
    output = kvlab("break stale-cache --play --plain", typed(*digits(CACHE.key), 1, 2)).output
    assert "Now repair it" not in output
    assert "1. Try your attack on your repair\n  2. Back to your code" in output
    assert "With your repair, your attack fails." in output


def test_mine_begins_with_your_repair_and_saves_no_win(mine):
    mine.piece(CACHE).write_text(f"{CACHE.starter_text}# mine\n")
    result = kvlab("break stale-cache --play --plain --mine", typed(*digits(CACHE.key), "c"))
    assert "Code: the original" not in result.output
    assert " 42+# mine" in result.output
    assert (result.exit_code, "against your own code. That isn't saved." in said(result)) == (0, True)
    assert not (mine.chapter_folder(CACHE) / "break.scenario").exists()
    assert not mine.done()


def test_chapters_servers_run_your_piece_and_the_cure_runs_ours(mine):
    text = ONE.file("solution.py").read_text()
    mine.piece(ONE).write_text(text)
    output = kvlab("break 1 --play --plain --mine", typed(*digits(1), 1)).output
    assert output.index("Code: your store.") < output.index("isn't saved") < output.index("Code: kvlab's.")
    assert not mine.done()
    broken = put("other.py", f"{text}\nStore.put = lambda self, key, item, now_ms: 1 / 0\n")
    assert "Your code has an error." in kvlab(f"break 1 --play --plain --piece {broken}", typed(1)).output


@pytest.mark.processes
def test_check_leads_to_the_board_and_plays_there(mine):
    check = "check stale-cache --only survives_the_attack"
    assert f"Step through this run: kvlab {check} --play" in said(kvlab(check))
    result = kvlab(f"{check} --play --plain", typed("g"))
    debugger, _, game = result.output.partition("Your choice: g")
    assert (result.exit_code, "(now, marked)" in debugger, "Goal:" in game) == (1, True, True)
    assert "You haven't won" not in result.output
    kvlab("break stale-cache --play --plain", typed(*digits(CACHE.key)))
    mine.piece(CACHE).write_text(REPAIR)
    assert f"Try your attack on your repair: kvlab {check} --play" in said(kvlab(check))
    result = kvlab(f"{check} --play --plain", typed(2))
    assert (result.exit_code, "With your repair, your attack fails." in result.output) == (0, True)


@pytest.mark.parametrize(
    ("line", "why"),
    [
        ("break 1 --mine", "--mine is for the game. Add --play"),
        ("break stale-cache --play --piece gone.py", "there is no file gone.py"),
        ("check 1 --play", "only mydb, projects and cases play on a board"),
        ("check stale-cache --plain", "Add --play"),
        ("check stale-cache --play --json", "--json is for a program"),
    ],
)
def test_option_that_cant_work_is_refused(mine, line, why):
    result = kvlab(line)
    assert (result.exit_code != 0, why in said(result)) == (True, True), result.output
