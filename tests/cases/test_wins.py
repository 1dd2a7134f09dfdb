"""A saved win is judged wherever it's handed in."""

import json
from pathlib import Path

import pytest

from kvlab.course.exercises import exercise, our_cases
from kvlab.game.level import level_of
from kvlab.game.play import solved
from tests.cases.seats import CACHE, REPAIR, WITH_LEVEL, kvlab, put, teachers
from tests.cases.seats import mine as mine
from tests.helpers.classes import said

FILE = "cases/stale-cache/break.scenario"
READ = "begin get cart:42 via n2 as ben\n"


def win(key):
    return solved(level_of(exercise(key))).scenario()


@pytest.mark.parametrize("case", our_cases())
def test_break_judges_a_win_on_the_starter_and_runs_no_other_code(case, mine):
    mine.piece(exercise(case)).write_text("open('ran', 'w').close()")
    put(f"cases/{case}/break.scenario", win(case))
    result = kvlab(f"break {case}")
    assert (result.exit_code, "is broken" in result.output) == (0, True), result.output
    assert (case, "break") in mine.noted()
    assert not list(Path().rglob("ran"))


@pytest.mark.parametrize(
    ("old", "new", "code", "why"),
    [
        (f"\n\n{READ}", f"\n\n{READ}deliver read_ok from n1 to n2\n{READ}", 1, "keeps its promise"),
        (f"to n2\n{READ}", "to n2\n", 1, "ends before the game is over"),
        ("deliver forget from n1 to n3", "kill n1", 2, "the level doesn't offer this move"),
        ("nodes=3", "nodes=4", 2, "nodes=3"),
        ("stale_cache.py", "zombie.py", 2, "stage=stale_cache.py"),
        ("milk via", "eggs via", 2, "put cart:42 milk via n1"),
        ("\n", "  # mine\r\n\r\n", 0, "is broken"),
    ],
    ids=["lost", "unfinished", "no move", "cluster", "another case", "setup", "comments"],
)
def test_only_a_game_of_the_level_wins(old, new, code, why, mine):
    result = kvlab(f"break stale-cache {put('a.scenario', win('stale-cache').replace(old, new))}")
    assert (result.exit_code, why in said(result)) == (code, True), result.output
    assert bool(mine.noted()) == (code == 0)


def test_run_fails_until_your_file_is_repaired(mine):
    put(FILE, win("stale-cache"))
    broken = kvlab(f"run {FILE} --world sim")
    assert (broken.exit_code, "no-lost-writes" in broken.output) == (1, True)
    assert not json.loads(kvlab(f"run {FILE} --world sim --json").stdout.splitlines()[-1])["holds"]
    mine.piece(CACHE).write_text(REPAIR)
    held = kvlab(f"run {FILE} --world sim")
    assert (held.exit_code, "doesn't break no-lost-writes" in said(held)) == (0, True)


def test_run_doesnt_blame_the_win_if_your_repair_sends_other_messages(mine):
    mine.piece(CACHE).write_text(REPAIR.replace("in self.nodes:", "in reversed(self.nodes):"))
    result = kvlab(f"run {put(FILE, win('stale-cache'))} --world sim")
    assert (result.exit_code, "Fix 1 line" in result.output) == (2, False)
    assert "`kvlab check stale-cache`" in said(result)


def test_run_judges_the_win_of_a_teachers_case():
    teachers(WITH_LEVEL)
    kvlab("reset ../teacher/seats.toml")
    kvlab("break seats --play --plain", "1\n1\nq\n")
    assert kvlab("run projects/seats/break.scenario --world sim").exit_code == 1
    assert kvlab("break seats").exit_code == 0


def test_run_names_the_promise_that_a_chapters_win_breaks_and_keeps_its_exit_code():
    result = kvlab(f"run {put('a.scenario', win(5))} --world sim")
    assert (result.exit_code, "breaks linearizable" in said(result)) == (0, True)


def test_run_leaves_the_verdict_to_a_scenario_that_expects_something():
    put(FILE, win("stale-cache") + "expect get cart:42 via n2 = milk\n")
    assert kvlab(f"run {FILE} --world sim").exit_code == 0
