"""The checks of the reader's own database in the debugger, and their measurements."""

import pytest

from kvlab.course.exercise_interface import exercise
from kvlab.course.projects.measurement_text import measurement_lines
from kvlab.course.projects.run_checks import run_checks
from kvlab.course.verdict import Check, CheckOutcome, Failure, Measurement, PieceVerdict, RingKey
from kvlab.course.verdict_text import failure_lines, verdict_lines
from kvlab.errors import KvlabError
from kvlab.game.own_code.check_playback import CheckController
from kvlab.game.own_code.recorded_run import check_to_play
from tests.game.debugging import events_of, text_of
from tests.game.repairing import wrong_errands
from tests.mydb.edits import edited


def views_of(of, file, check):
    return events_of(CheckController(of, file.read_text(encoding="utf-8"), check))


def bad_day(of, file):
    (check,) = run_checks(of.project, file, only=[of.project.bad_day])
    return check


def failure_of(chapter, edits, folder, only=None):
    of, file = exercise(f"mydb-{chapter}"), edited(chapter, edits, folder)
    check = next(check for check in run_checks(of.project, file, only=only) if not check.passed)
    return check, views_of(of, file, check)


def told(views):
    return "\n".join(view.picture.said for view in views)


@pytest.mark.long
@pytest.mark.parametrize("chapter", range(1, 10))
def test_bad_day_fails_on_the_file_before_and_ends_well_on_ours(chapter):
    of = exercise(f"mydb-{chapter}")
    before, ours = of.project.starter_file, of.project.solution_file
    *_, last = views_of(of, before, check := bad_day(of, before))
    assert (last.outcome, last.debugging.verdict) == ("loss", check.failure.counterexample.headline)
    views = views_of(of, ours, check := bad_day(of, ours))
    assert (views[-1].outcome, views[-1].debugging.verdict) == ("win", "Your code survives this day.")
    assert not any(map(wrong_errands, views))
    assert any(view.picture.ran for view in views)
    assert "disk[" not in told(views)  # only a failure needs its causes
    for line in check.scenario.splitlines():
        assert not line.startswith("say ") or line.removeprefix("say ").strip('"') in told(views)


@pytest.mark.long
def test_customer_waits_while_the_copy_is_made_and_a_dead_card_keeps_its_disk():
    of = exercise("mydb-4")
    views = views_of(of, of.project.starter_file, bad_day(of, of.project.starter_file))
    stored = next(view.picture for view in views if any(card.values for card in view.picture.servers))
    killed = next(view.picture for view in views if "is dead" in view.picture.said)
    (owner,) = [card for card in stored.servers if card.values]
    assert (owner.values, owner.role, stored.ran.node) == (("milk",), "replica", owner.name)
    assert [one.customers[0].errands[0].state for one in (stored, killed)] == ["waiting", "ok"]
    assert [card.notes for card in views[-1].picture.servers if not card.up] == [("its disk has milk",)]


@pytest.mark.long
def test_single_server_shows_all_keys_and_the_eviction(tmp_path):
    check, views = failure_of(1, {"order.pop(0)": "order.pop(1)"}, tmp_path)
    assert "deletes store[" in told(views)
    assert views[-1].picture.servers[0].notes[0].count("cart:") == 3
    found = check.failure.counterexample
    assert (views[-1].debugging.verdict, found.headline in told(views)) == (found.headline, False)
    assert told(views).count(found.story) == 1


@pytest.mark.long
def test_wrong_belief_shows_what_each_server_has_about_that_peer(tmp_path):
    check, views = failure_of(7, {"beat > self": "beat >= self"}, tmp_path, ["notices_a_death"])
    dead, *running = sorted(views[-1].picture.servers, key=lambda card: card.up)
    assert f"sets self.heard['{dead.name}']" in told(views)
    assert "sets self.heard =" not in told(views)
    assert all(f"heard[{dead.name}]: " in str(card.notes) for card in running)
    assert check.failure.counterexample.violation.node in views[-1].debugging.verdict
    lines = [text_of(view, view.picture.ran.line) for view in views if view.picture.ran]
    assert any("self.heard" in line for line in lines)


@pytest.mark.long
def test_restarts_of_one_moment_share_a_row_and_are_named_on_any_page(tmp_path):
    check, _ = failure_of(
        9, {"for key in self.store": "for key in []"}, tmp_path, ["repairs_after_a_restart"]
    )
    why = check.failure.explanation
    (row,) = [moment.text for moment in why.moments if "restarts" in moment.text]
    assert all(f"n{number}" in row for number in range(1, 6))
    assert "restarts" not in why.others
    assert "restarts (n1 n2 n3 n4 n5 at" in " ".join(" ".join(why.lines(rows=1)).split())


@pytest.mark.long
def test_table_has_the_disk_and_no_attribute_that_never_changes(tmp_path):
    edits = {", need=need": "", "self.ring =": "self.fixed = 1\n        self.ring ="}
    names = [row[0] for row in failure_of(5, edits, tmp_path)[0].failure.explanation.ending]
    assert "disk['cart:42']" in names
    assert "self.fixed" not in names


@pytest.mark.long
def test_error_is_printed_once(tmp_path):
    check = bad_day(exercise("mydb-1"), edited(1, {"store[key] = value": "store[key] = 1 / 0"}, tmp_path))
    assert str([*failure_lines(check, "", 1)]).count("division by zero") == 1


@pytest.mark.long
def test_slow_answer_names_the_call_that_timed_out(tmp_path):
    _, views = failure_of(5, {", need=need": ""}, tmp_path)
    assert "got no answer from" in views[-1].picture.said


@pytest.mark.long
def test_file_that_has_changed_since_its_pass_is_not_called_a_survivor():
    of = exercise("mydb-1")
    check = bad_day(of, of.project.solution_file)
    for text in (of.project.starter_text, "def (", of.project.starter_text.replace("pass", "1 / 0")):
        with pytest.raises(KvlabError):
            CheckController(of, text, check)


def verdict_of(*checks):
    return PieceVerdict("mydb-3", "The ring", "mydb_3.py", 1, checks)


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
    assert str(verdict_lines(verdict_of(check), "", folded=folded)).count("Traffic: 0 kB.") == (
        0 if failure else 1
    )
