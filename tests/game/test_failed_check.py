"""A case's failed check in the debugger."""

from itertools import groupby

import pytest
from msgspec.structs import replace

from kvlab.course.catalog import our_cases
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.verdict import Check, CheckOutcome, Failure
from kvlab.debugger.recorded_run import FOR_THE_DEBUGGER, run_of_scenario
from kvlab.explain.pipeline import unexplained
from kvlab.explain.violation import Leftovers
from kvlab.game.own_code.repair_snapshot import starter_of
from kvlab.script.parse import parse
from tests.cases.repairs import RIGHT, WRONG
from tests.game.debugging import copies, events_of, wrong_replies
from tests.game.repairing import table as table
from tests.helpers.seeds import FIRST, each_seed

pytestmark = pytest.mark.long

LATE_ANSWER = """put cart:42 milk via n1
hold all from n1 to n2 for 10ms as late
at 0ms get cart:42 via n2
at 20ms put cart:42 bread via n3
at 190ms release late
expect get cart:42 via n2 = bread
"""
BY_HAND = """put cart:42 milk via n1
inbox read_ok
begin get cart:42 via n2 as ben
begin put cart:42 bread via n1 as ann
deliver read_ok from n1 to n2
begin get cart:42 via n2 as ben
check linearizable
"""


def watched(game, lines, violation=None):
    """Without a `violation`, it's that of the line that fails on the starter."""
    scenario = f"cluster stage=elsewhere.py nodes=3 chance=named\n{lines}"
    if violation is None:
        found = run_of_scenario(parse(scenario), starter_of(game.level), effort=FOR_THE_DEBUGGER).found
    else:
        found = unexplained(violation, game.piece)
    failure = Failure(scenario=scenario, counterexample=replace(found, scenario=scenario))
    game.play.watch_failure(Check("late", "No cache stays old.", CheckOutcome.FAILED, failure=failure))
    return events_of(game.play)


def first_failure(game, seed=1):
    return next(check for check in run_checks(game.of, game.piece, seed) if not check.passed)


def test_real_check_ends_as_a_failure(table):
    game = table()
    game.play.watch_failure(check := first_failure(game))
    *_, last = events_of(game.play)
    assert (last.outcome, last.debugging.verdict) == ("loss", check.failure.counterexample.headline)


def test_lines_of_an_opponent_play_with_their_own_names(table):
    views = watched(table(), BY_HAND)
    assert views[-1].outcome == "loss"
    assert views[-1].debugging.frame.said.startswith("Ben gets 'milk'")


def test_fault_shows_on_its_server_from_its_own_step_on(table):
    faults = "".join(f"{one}\nwait 9ms\n" for one in ("pause n2", "kill n3", "resume n2", "restart n3"))
    cut = "partition n3 | others\nget cart:1 via n3\nheal\n"
    views = watched(table(), faults + cut + LATE_ANSWER)
    troubles = [[one.trouble for one in view.debugging.frame.servers[1:]] for view in views]
    expected = [["paused", ""], ["paused", "dead"], ["", "dead"], ["", ""], ["", "cut off"], ["", ""]]
    assert [one for one, _ in groupby(troubles)] == expected


def test_fault_that_was_skipped_is_not_told(table):
    views = watched(table(), f"at 0ms restart n2\nwait 1ms\n{LATE_ANSWER}")
    assert (views[-1].outcome, any("restarts" in view.debugging.frame.said for view in views)) == (
        "loss",
        False,
    )


def test_servers_show_the_key_on_which_the_replicas_differ(table):
    lines = "put cart:1 eggs via n1\nat 0ms put cart:7 milk via n1\nat 0ms put cart:7 bread via n2\n"
    *_, last = watched(table(case="never-agree"), f"{lines}put cart:9 eggs via n1\ncheck convergence\n")
    assert {*copies(last)} == {"milk", "bread"}
    assert (last.outcome, wrong_replies(last)) == ("loss", [])


def test_check_that_measures_the_servers_blames_no_customer(table):
    lines = "put cart:11 eggs via n1\nput cart:1 milk via n1\nput cart:1 milk via n1\n"
    *_, last = watched(table(), lines, Leftovers(key="cart:11", node="n1", count=1))
    assert (last.outcome, "cart:11" in last.debugging.verdict, wrong_replies(last)) == ("loss", True, [])
    assert copies(last)[0] == "eggs"


def test_run_that_passes_this_time_marks_nothing(table):
    *_, last = watched(table(RIGHT["stale-cache"]["counts the forgets"]), LATE_ANSWER)
    assert last.debugging.verdict.startswith("This time, the run went another way.")
    assert (last.outcome, wrong_replies(last)) == ("", [])


def test_endless_loop_without_lines_is_not_run_again(table):
    game = table()
    failure = Failure(scenario=f"cluster stage=stale_cache.py\n{LATE_ANSWER}")
    game.play.watch_failure(Check("late", "", CheckOutcome.ENDLESS, failure=failure))
    assert "no run to watch" in game.choose().notice


@pytest.mark.parametrize("case", our_cases() if FIRST else ["two-disks"])
@each_seed(1)
def test_each_wrong_repair_ends_as_a_failure(table, case, seed):
    for name, edits in list(WRONG[case].items())[: None if FIRST else 1]:
        game = table(edits, case)
        if (check := first_failure(game, seed)).has_a_run:
            game.play.watch_failure(check)
            view = game.play.view()
            assert view.outcome == "loss", (name, view.notice)
            assert view.debugging.verdict == check.failure.counterexample.headline
