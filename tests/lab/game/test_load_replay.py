"""A check's run under load plays in the load tab's charts, with the numbers of its report."""

import re

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course.mydb.check_thresholds import RETRY_RUSH_RATE
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb, mydb_step
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from kvlab.errors import UserError
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.load_replay.drawing import draw
from kvlab.lab.load_replay.recording import is_under_load, record_load, traceable

pytestmark = pytest.mark.processes(sometimes=True)

STEP = mydb_step(LOAD)
CHAPTER_9, SOLUTION = mydb(9).solution_file, STEP.solution_file


def checked(file, name):
    return check_piece(STEP, file, CheckOptions(only=[name])).checks[0]


def recorded(check, file=CHAPTER_9):
    return record_load(check, STEP.piece, file.read_text(encoding="utf-8"))


def screen(run, place, size=(80, 24)):
    canvas = Canvas(size, Theme(color=False))
    draw(canvas, run, place, [("Esc", "back")], None)
    return "\n".join(canvas.text())


@pytest.fixture(scope="module")
def collapse(check_once):
    return check_once(STEP, CHAPTER_9, CheckOptions(only=(STEP.bad_day,), run_all=False)).checks[0]


@pytest.fixture(scope="module")
def rush():
    """Its queues differ. In the collapse, all have reached their limit."""
    return checked(CHAPTER_9, "sheds_load")


@pytest.mark.parametrize("size", [(80, 24), (120, 40)], ids=str)
def test_result_has_the_judged_time_and_the_queues_of_the_report(rush, size):
    run, found = recorded(rush), rush.failure.counterexample
    shown = screen(run, len(run.samples), size)
    assert found.headline in " ".join(shown.split())
    assert "judged: " in shown
    for server in found.load.servers:
        assert f"100%{server.queued:>6,}" in shown
    assert "by method" in " ".join(shown.split())
    assert re.search(r"n\d's work goes to", shown)


def test_replay_begins_while_all_is_well(collapse):
    shown = screen(recorded(collapse), 0)
    assert "0.00 to 0.25 s" in shown
    assert "No server is full" in shown
    assert "✗" not in shown


def test_marks_add_up_loads_that_overlap():
    run = recorded(checked(CHAPTER_9, "serves_the_offer"))
    assert [mark.label for mark in run.marks] == ["900/s", "judged"]


def test_bad_day_ends_well_on_our_solution():
    check = checked(SOLUTION, STEP.bad_day)
    assert is_under_load(check)
    run = recorded(check, SOLUTION)
    assert "This check passes." in screen(run, len(run.samples))


def test_other_code_or_another_run_is_refused(collapse):
    with pytest.raises(UserError, match="You have changed"):
        recorded(collapse, SOLUTION)
    with pytest.raises(UserError, match="went another way"):
        recorded(replace(collapse, digest=""), SOLUTION)


def test_open_debugger_never_traces_a_load(collapse):
    with pytest.raises(UserError, match="leave the debugger"):
        traceable(collapse)


def test_crash_during_a_load_has_its_line(tmp_path):
    file = tmp_path / STEP.piece
    text = SOLUTION.read_text(encoding="utf-8")
    file.write_text(text.replace('kvlab.Failed("too busy', 'kvlab.Faild("too busy'), encoding="utf-8")
    check = checked(file, STEP.bad_day)
    assert "Faild" in check.failure.code
    assert not is_under_load(check)


@pytest.mark.usefixtures("shared_verdicts")
def test_check_offers_the_replay_and_plain_prints_a_table(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    command = ["check", LOAD, "--piece", str(CHAPTER_9), "--only", STEP.bad_day]
    offered = CliRunner().invoke(main, command).output
    assert "Watch this run:" in offered
    assert "Step through" not in offered
    table = CliRunner().invoke(main, [*command, "--play", "--plain"]).output
    assert "offered  retries  served" in table
    assert re.search(rf"n\d +\d+% +\d+  {RETRY_RUSH_RATE}/s", table)
