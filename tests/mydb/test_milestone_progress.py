"""What a reader sees on the way through a step's milestones, and what kvlab remembers of it."""

import json
from functools import partial

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.mydb import milestone_text
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.progress import checkpoints, starting_file
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Checkpoint, Measurement
from kvlab.course.verdict_text import Layout, verdict_lines
from kvlab.explain.analysis.line_ranking import Earlier, familiarity_of
from kvlab.explain.recording.source_index import index_of
from kvlab.web.milestone_view import milestone_view

OF = mydb(6)
NAMES = [milestone.name for milestone in OF.milestones]
RULES = [milestone.rule for milestone in OF.milestones]
after = partial(solution_text, 6)
SLIP = after(6).replace("count <= context", "count < context")


def at(number):
    return Checkpoint(tuple(NAMES[:number]), after(number))


@pytest.fixture
def check(tmp_path):
    def checked(text, checkpoint, of=OF, **options):
        (piece := tmp_path / of.piece).write_text(text)
        return DesignChecker(
            of, piece, CheckOptions(**{"run_all": False} | options, restricted=False, checkpoint=checkpoint)
        ).verdict()

    return checked


@pytest.fixture
def mine(tmp_path, monkeypatch):
    made = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(made.folder)
    starting_file.begin(made, OF)
    return made


def screen(verdict, **options):
    return [line for line, _ in verdict_lines(verdict, "kvlab check mydb-6", Layout(columns=80, **options))]


def kvlab(line):
    return CliRunner().invoke(main, line.split()).stdout


@pytest.mark.long
def test_new_milestone_shows_its_task_until_the_code_changes(check):
    verdict = check(after(4), at(3))
    top, *rows = screen(verdict)
    assert top.endswith(f"[#####{'.' * (len(NAMES) - 5)}] milestone 6 of {len(NAMES)} is next")
    assert rows[:3] == [f"ok  {RULES[4]}", "", f"Next: {RULES[5]}"]
    assert all(words in " ".join(rows) for words in ("then eggs at n4", "`context`", "So far: A customer"))
    assert "The situation: Ann" in " ".join(rows)
    assert verdict.progress.checkpoint == at(5)
    assert screen(check(f"{after(4)}# a comment\n", at(5))) == [top, *rows]

    verdict = check(SLIP, at(5))
    top, headline, rule, *rows = screen(verdict)
    assert (top.endswith("fails"), headline[:10], rule) == (True, "A customer", f"Rule: {RULES[5]}")
    assert any("count < context" in row for row in rows)
    assert verdict.progress.checkpoint == at(5)


@pytest.mark.long
def test_milestone_that_fails_again_is_the_first_news_and_the_checkpoint_stays(check):
    verdict = check(SLIP, at(12))
    assert screen(verdict)[1] == "This milestone has passed before, and fails now."
    assert screen(verdict, whole=True)[2].startswith(milestone_text.REGRESSED)
    assert milestone_view(verdict, SLIP)["said"].endswith("It has passed before")
    assert verdict.progress.checkpoint == at(12)


@pytest.mark.long
def test_file_from_elsewhere_gets_the_same_report_each_time_and_a_starter_its_task(check):
    first = check(SLIP, Checkpoint())
    assert screen(first) == screen(check(SLIP, first.progress.checkpoint)) == screen(check(SLIP, None))
    assert screen(first)[0].endswith("fails")
    edited = f"{SLIP}MORE = 1\n"
    assert milestone_view(check(edited, first.progress.checkpoint), edited)["milestone"]["changed"] == []
    assert not check(mydb(5).starter_text, Checkpoint(), mydb(5)).progress.is_begun


@pytest.mark.long
def test_broken_earlier_promise_is_no_task(check):
    verdict = check(solution_text(4).replace("TOKENS = 16", "TOKENS = 1"), Checkpoint((), "old"), mydb(4))
    assert (verdict.progress.current.name, verdict.progress.is_begun) == ("keeps_earlier_promises", True)
    assert screen(verdict)[1].startswith("Milestone: ")


@pytest.mark.long
def test_page_marks_the_lines_since_the_checkpoint_and_no_square_fails_before_it_is_begun(check):
    text = after(3).replace("values())[0]", "values())[1]\n")
    begun, new = (milestone_view(check(one, at(3)), one) for one in (text, after(3)))
    assert [text.splitlines()[line - 1][-3:] for line in begun["milestone"]["changed"]] == ["[1]"]
    assert [view["checks"][3]["outcome"] for view in (begun, new)] == ["failed", "to do"]


def test_crash_ends_its_sentence_before_the_situation(check):
    verdict = check(solution_text(1, 1), None, mydb(1))
    assert "KeyError: 'cart:42'. The situation: Ann" in milestone_text.failure_summary(verdict.first)


def test_line_is_the_less_familiar_the_later_it_was_written():
    old = "def f():\n    a = 1\n"
    passing = f"{old}    b = 2\n"

    def familiarity(text):
        found = familiarity_of(index_of(text), Earlier(old, passing=passing))
        return [value for statement, value in found.items() if statement.function]

    assert familiarity(f"{passing}    c = 3\n") == [1, 0.75, 0]
    assert familiarity(passing) == [1, 0]


@pytest.mark.long
def test_optional_milestone_costs_no_point_and_a_grader_skips_it(check):
    """Chapter 9 takes long. So this is chapter 6, with one check and one optional milestone."""
    first, second, *_ = OF.milestones
    of = replace(OF, checks=OF.checks[:1], milestones=(first, replace(second, check="")))
    verdicts = (
        check(after(1), None, of),
        check(after(2), None, of),
        check(after(2), None, of, run_optional=False),
    )
    assert [(one.passed, one.score) for one in verdicts] == [(True, 1)] * 3
    assert [one.progress.milestones[-1].outcome for one in verdicts] == ["failed", "passed", "not tried"]
    assert [RULES[1] in " ".join(screen(one)) for one in verdicts] == [True, True, False]
    assert ["passes too" in " ".join(screen(one)) for one in verdicts] == [False, True, False]
    saved = [replace(one, progress=replace(one.progress, checkpoint=at(1))) for one in verdicts[:2]]
    pages = [milestone_view(one, "")["said"] for one in saved]
    assert [said.partition("The optional one ")[2] for said in pages] == ["is left", "passes too"]
    missed = replace(verdicts[0].progress.optional, measurement=Measurement("the search", 90, 60, "keys"))
    assert screen(replace(verdicts[0], progress=replace(verdicts[0].progress, optional=missed)))[-1].split()[
        :2
    ] == ["goal", "60"]
    assert check(after(0), None, of, run_all=True).progress.optional.outcome == "not tried"


@pytest.mark.processes
def test_check_keeps_the_checkpoint_and_reset_forgets_it(mine):
    first = kvlab("check mydb-6")
    assert (f"Next: {RULES[0]}" in first, "To do: Give `put`" in first) == (True, True)
    mine.piece(OF).write_text(after(2))
    *_, last = kvlab("check mydb-6").splitlines()
    assert f"Rule: {RULES[2]}" in kvlab(last.removeprefix("To see why: kvlab "))
    assert checkpoints.load(mine, OF) == at(2)
    assert (mine.folder / checkpoints.CACHE / ".gitignore").read_text() == "*\n"
    kvlab("reset mydb-6")
    assert checkpoints.load(mine, OF) == Checkpoint()


@pytest.mark.processes
def test_cache_that_cannot_be_written_stops_nothing(mine):
    (mine.folder / checkpoints.CACHE).touch()
    assert [CliRunner().invoke(main, [verb, "mydb-6"]).exit_code for verb in ("check", "reset")] == [1, 0]


@pytest.mark.processes
def test_json_lists_the_milestones_in_order_and_the_checks_as_before(mine):
    mine.piece(OF).write_text(after(3))
    found = json.loads(kvlab("check mydb-6 --json"))
    listed = [(one["name"], one["check"]) for one in found["milestones"]]
    assert listed == [(one.name, one.check) for one in OF.milestones]
    outcomes = [one["outcome"] for one in found["milestones"][:6]]
    assert outcomes == ["passed", "passed", "passed", "failed", "not tried", "failed"]
    checks = [(one["name"], one["rule"]) for one in found["checks"]]
    assert checks == [(one.name, one.rule) for one in OF.checks]
    assert "checkpoint" not in found


@pytest.mark.parametrize("stored", [b"", b"[1]", b'{"text": "\xff"}', b'{"text": "x", "format": 2}'])
def test_damaged_or_newer_checkpoint_counts_as_none(stored):
    assert Checkpoint.from_json(stored) == Checkpoint()


def test_tips_that_were_seen_of_a_check_stay_seen_in_its_milestones(mine):
    first, _, of_another_check, _, _, sixth, *_ = OF.milestones
    mine.note(OF.key, "hint", f"{first.check}=1")
    mine.note_hints(OF.key, 2, first)
    assert [mine.hints_seen(OF.key, one) for one in (first, of_another_check, sixth)] == [2, 0, 1]


@pytest.mark.processes
def test_hint_shows_the_inherited_tips_before_it_opens_another(mine):
    mine.note(OF.key, "hint", f"{OF.milestones[0].check}=1")
    first, second = kvlab("hint mydb-6"), kvlab("hint mydb-6")
    assert [("Tip 1 of" in one, "Tip 2 of" in one) for one in (first, second)] == [
        (True, False),
        (False, True),
    ]
