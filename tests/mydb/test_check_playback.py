"""The checks of the reader's own database in the debugger, and their measurements."""

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine.measurement_text import measurement_lines
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.verdict import Check, CheckOutcome, Failure, Measurement, MydbVerdict, RingKey
from kvlab.course.verdict_text import Layout, failure_lines, verdict_lines
from kvlab.debugger.recorded_run import check_to_play
from kvlab.errors import KvlabError
from kvlab.game.own_code.check_playback import CheckController
from tests.game.debugging import events_of, wrong_replies
from tests.mydb.edits import edited


def views_of(of, file, check):
    return events_of(CheckController(of, file.read_text(encoding="utf-8"), check))


def bad_day(of, file):
    (check,) = run_checks(of, file, only=[of.bad_day])
    return check


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("chapter", range(1, 10))
def test_bad_day_fails_on_the_file_before_and_ends_well_on_ours(chapter):
    of = find_exercise(f"mydb-{chapter}")
    before, ours = of.starter_file, of.solution_file
    *_, last = views_of(of, before, check := bad_day(of, before))
    assert (last.outcome, last.debugging.verdict) == ("loss", check.failure.counterexample.headline)
    views = views_of(of, ours, check := bad_day(of, ours))
    assert (views[-1].outcome, views[-1].debugging.verdict) == ("win", "Your code survives this day.")
    assert not any(map(wrong_replies, views))
    assert any(view.debugging.frame.line for view in views)
    told = "\n".join(view.debugging.frame.said for view in views)
    for line in check.scenario.splitlines():
        assert not line.startswith("say ") or line.removeprefix("say ").strip('"') in told


@pytest.mark.long
def test_error_is_printed_once(tmp_path):
    check = bad_day(
        find_exercise("mydb-1"), edited(1, {"store[key] = value": "store[key] = 1 / 0"}, tmp_path)
    )
    assert str([*failure_lines(check, "", 1)]).count("division by zero") == 1


@pytest.mark.long
def test_file_that_has_changed_since_its_pass_is_not_called_a_survivor():
    of = find_exercise("mydb-1")
    check = bad_day(of, of.solution_file)
    for text in (of.starter_text, "def (", of.starter_text.replace("pass", "1 / 0")):
        with pytest.raises(KvlabError):
            CheckController(of, text, check)


def verdict_of(*checks):
    return MydbVerdict("mydb-3", "The ring", "mydb_3.py", 1, checks)


def test_good_end_plays_only_if_all_checks_pass():
    day = Check("day", "", CheckOutcome.PASSED, scenario="cluster")
    assert check_to_play(verdict_of(Check("first", "", CheckOutcome.PASSED), day)) is day
    assert check_to_play(verdict_of(day, Check("last", "", CheckOutcome.FAILED, failure=Failure()))) is None


def test_bar_passes_the_goal_exactly_if_its_number_does():
    shares = Measurement("a share", 30.1, 30, "%", (("n1", 30.1), ("n2", 30), ("n3", 15), ("n4", 0)))
    assert measurement_lines(shares, 31)[-5:] == [
        ("      n1    30.1%  ##########|#", "red"),
        ("      n2      30%  ##########|", "green"),
        ("      n3      15%  #####     |", "green"),
        ("      n4       0%            |", "green"),
        ("      goal    30%  ----------|", ""),
    ]


@pytest.mark.parametrize("columns", [36, 80])
def test_ring_marks_the_quarter_that_moves(columns):
    keys = tuple(RingKey(at / 100, "n1", "n6" if at < 25 else "n1") for at in reversed(range(100)))
    lines = [line for line, _ in measurement_lines(Measurement("moves", 25, 30, "%", ring=keys), columns)]
    ring = [line[6:25] for line in lines[lines.index("") + 1 :][:9]]
    assert (ring[2].split(), ring[6].split()) == (["111", "***"], ["111", "111"])
    assert "25 of 100 carts move." in str(lines)
    assert max(map(len, lines)) <= columns


@pytest.mark.parametrize("folded", [False, True])
@pytest.mark.parametrize("failure", [None, Failure(got="many")])
def test_only_a_check_that_passes_shows_a_number_that_meets_its_goal(failure, folded):
    outcome = CheckOutcome.FAILED if failure else CheckOutcome.PASSED
    check = Check("few", "Few.", outcome, failure=failure, measurement=Measurement("traffic", 0, 0, "kB"))
    assert str(verdict_lines(verdict_of(check), "", Layout(folded=folded))).count("Traffic: 0 kB.") == (
        0 if failure else 1
    )
