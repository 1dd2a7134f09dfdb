"""What a reader sees on the way through a step's milestones, and what kvlab remembers of it."""

import json
from functools import partial

import msgspec
import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.cli.progress.hint import show_hint
from kvlab.cli.progress.milestones import choose_milestone
from kvlab.cli.terminal import keyboard
from kvlab.course import workspace
from kvlab.course.mydb import milestone_text
from kvlab.course.mydb.milestones import next_checkpoint
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from kvlab.course.mydb.tips import tips_for
from kvlab.course.progress import checkpoints, starting_file
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import CheckOutcome, Checkpoint, Measurement
from kvlab.course.verdict_text import Layout, verdict_lines
from kvlab.explain.analysis.line_ranking import Earlier, familiarity_of
from kvlab.explain.recording.source_index import index_of
from kvlab.lab.book.pages.mydb.milestone_blocks import signs
from kvlab.web.milestone_view import milestone_view

OF = mydb(6)
NAMES = [milestone.name for milestone in OF.milestones]
RULES = [milestone.rule for milestone in OF.milestones]
after = partial(solution_text, 6)
SLIP = after(7).replace("count <= context", "count < context")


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
    verdict = check(after(5), at(4))
    top, *rows = screen(verdict)
    assert top.endswith(f"[######{'.' * (len(NAMES) - 6)}] milestone 7 of {len(NAMES)} is next")
    assert (rows[0], rows[2:5]) == (f"ok  {RULES[4]}", [f" 6  {RULES[5]}", "", f"Next: {RULES[6]}"])
    assert all(words in " ".join(rows) for words in ("then eggs at n4", "`context`", "So far: A customer"))
    assert "The situation: Ann" in " ".join(rows)
    assert verdict.progress.checkpoint == replace(at(6), skipped=(NAMES[5],))
    assert screen(check(f"{after(5)}# a comment\n", verdict.progress.checkpoint)) == [top, *rows]

    verdict = check(SLIP, at(6))
    top, headline, rule, *rows = screen(verdict)
    assert (top.endswith("fails"), headline[:10], rule) == (True, "A customer", f"Rule: {RULES[6]}")
    assert any("count < context" in row for row in rows)
    assert verdict.progress.checkpoint == at(6)


@pytest.mark.long
def test_milestone_that_fails_again_keeps_the_readers_place_and_the_checkpoint(check):
    verdict = check(SLIP, at(12))
    top, *rows = screen(verdict)
    place, broken = (
        f"You are still at milestone 13: {RULES[12]}",
        "Milestone 7 has passed before, and fails now",
    )
    assert "[######x+++++." in top
    assert " ".join(rows).startswith(f"{place} {broken}. ")
    assert f"{place} {broken}: {RULES[6]}" in " ".join(screen(verdict, whole=True))
    assert milestone_view(verdict, SLIP)["said"].endswith(
        "It has passed before. You are still at milestone 13"
    )
    assert "".join(sign for sign, _ in signs(verdict)).startswith("✓✓✓✓✓✓✗•••••●○")
    assert verdict.progress.checkpoint == at(12)
    tasks = milestone_text.tasks_beside_report(verdict)
    assert [one for _, one in tasks] == [replace(OF.milestones[6], api=""), OF.milestones[12]]


@pytest.mark.long
def test_tips_for_a_milestone_that_fails_again_are_the_changes_and_those_of_the_readers_place(check):
    slip = after(2).replace("return values,", "return [],")
    assert slip != after(2)
    hints, milestone, changes = tips_for(check(slip, at(2)), slip)
    assert (hints, milestone) == (OF.milestone_hints(NAMES[2]), OF.milestones[2])
    assert [row.split()[:2] for row in changes.diff if row[0] in "+-"] == [["-", "return"], ["+", "return"]]
    assert (changes.milestone, changes.words[:18]) == (NAMES[0], "Milestone 1 passed")
    assert tips_for(check(slip, Checkpoint()), slip) == (OF.milestone_hints(NAMES[0]), OF.milestones[0], None)


@pytest.mark.long
def test_tips_for_an_earlier_chapters_milestone_are_its_own_and_are_counted_apart(check, mine, capsys):
    of, slip = (
        mydb(5),
        solution_text(5).replace("start = bisect(", "assert len(self.nodes) == 5; start = bisect("),
    )
    verdict = check(slip, Checkpoint(), of, shrink=False)
    [failing] = [one for _, one in of.earlier if one.rule in verdict.first.failure.why]
    tips = tips_for(verdict, slip)
    expected = [*mydb(3).milestone_hints(failing.name), *of.milestone_hints(EARLIER)]
    assert [hint.text for hint in tips.hints] == [hint.text for hint in expected]

    mine.note_hints(of.key, 2, of.milestone(EARLIER))
    show_hint(mine, of, tips, key="t")
    assert mine.tips_seen(of.key) == {EARLIER: 2, f"chapter_3_{failing.name}": 1}
    assert " ".join(failing.rule.split()[:4]) in capsys.readouterr().out


@pytest.mark.long
def test_finished_file_that_breaks_has_no_place_and_only_its_changes_as_a_tip(check):
    verdict = check(SLIP, at(len(NAMES)))
    assert screen(verdict)[1] == "Milestone 7 has passed before, and fails now."
    assert milestone_view(verdict, SLIP)["said"].endswith("It has passed before")
    hints, milestone, changes = tips_for(verdict, SLIP)
    assert (hints, milestone, "" in changes.diff) == ([], None, True)


@pytest.mark.long
def test_last_milestone_with_a_demand_keeps_its_own_tips_when_it_fails_again(check):
    of, right = mydb(1), solution_text(1)
    slip = solution_text(1, 1)
    verdict = check(slip, Checkpoint(tuple(one.name for one in of.milestones), right), of)
    passed = [replace(one, outcome=CheckOutcome.PASSED) for one in verdict.progress.milestones]
    last_fails = (*passed[:-1], replace(passed[-1], outcome=CheckOutcome.FAILED))
    verdict = replace(verdict, progress=replace(verdict.progress, milestones=last_fails))
    assert tips_for(verdict, slip).milestone == of.milestones[-1]


@pytest.mark.long
@pytest.mark.parametrize(
    ("failing", "words"), [(-3, "milestone"), (-2, "Milestones 1 to"), (-1, "Milestones 1 to")]
)
def test_page_and_terminal_say_that_the_chapters_own_milestones_pass(check, failing, words):
    verdict = check(SLIP, Checkpoint())
    results = [replace(one, outcome=CheckOutcome.PASSED) for one in verdict.progress.milestones]
    results[failing] = replace(results[failing], outcome=CheckOutcome.FAILED)
    verdict = replace(verdict, progress=replace(verdict.progress, milestones=tuple(results)))
    said = milestone_view(verdict, SLIP)["said"]
    assert said.startswith(words)
    assert said.endswith(f"milestone {len(NAMES) + failing + 1} of {len(NAMES)} fails")
    assert (f"Milestones 1 to {len(NAMES) + failing} pass." in screen(verdict)) == (words != "milestone")


def checkpoint_after(before, reached, text="x = 2", began_as="x = 0", of=OF):
    return next_checkpoint(before, of.milestones, reached, text, began_as)


def until(number, **fields):
    return Checkpoint(tuple(NAMES[:number]), "x = 1", **fields)


@pytest.mark.parametrize(
    ("before", "reached", "text", "skipped"),
    [
        (until(3), 4, "x = 2", []),
        (until(3), 7, "x = 2", NAMES[4:7]),
        (until(3, skipped=(NAMES[2],)), 4, "x = 2", []),
        (until(0), 2, "x = 1  # only a comment", NAMES[:2]),
        (Checkpoint(), 2, "x = 0", NAMES[:2]),  # the starter
        (Checkpoint(), 7, "x = 2", []),  # a file from elsewhere
        (until(len(NAMES) - 4), len(NAMES), "x = 2", [NAMES[-3]]),  # the last two ask for nothing new
        (until(len(NAMES) - 2, skipped=(NAMES[-3],)), len(NAMES), "x = 2", [NAMES[-3]]),
    ],
)
def test_milestones_that_pass_before_they_were_the_task_are_skipped(before, reached, text, skipped):
    after = checkpoint_after(before, reached, text)
    assert (after.passed, after.text, after.skipped) == (tuple(NAMES[:reached]), text, tuple(skipped))


def test_optional_milestone_is_never_listed_as_skipped():
    of = mydb(9)
    before = Checkpoint(tuple(one.name for one in of.milestones[:-2]), "x = 1")
    assert checkpoint_after(before, len(of.milestones), of=of).skipped == ()


@pytest.mark.parametrize("reached", [4, 7])
def test_checkpoint_from_before_a_new_milestone_keeps_its_place_and_its_code(reached):
    before = Checkpoint((*NAMES[:2], *NAMES[3:7]), "x = 1")
    assert checkpoint_after(before, reached) == until(7)


def test_unchanged_file_that_a_newer_check_fails_has_no_changes_to_blame():
    assert checkpoint_after(until(7), 4, "x = 1") == until(4, has_later_work=True)


@pytest.mark.long
def test_jump_lists_its_milestones_until_the_code_changes_and_a_full_screen_only_the_first(check):
    start = NAMES.index("takes_turns_at_one_server")
    verdict = check(after(start + 1), at(start))
    skipped = range(start + 1, verdict.progress.reached)
    rows = screen(verdict)
    assert rows[1 : 3 + len(skipped)] == [
        f"ok  {RULES[start]}",
        f"Your file already passes these {len(skipped)} milestones too:",
        *(f"{index + 1:>2}  {RULES[index]}" for index in skipped),
    ]
    assert screen(verdict, folded=True, rows=len(rows)) == rows
    short = screen(verdict, folded=True, rows=len(rows) - 1)
    assert (len(short), short[len(skipped) + 1]) == (len(rows) - 1, "    and 2 more. Press m to see them.")
    assert f"and {len(skipped) - 2} more" in screen(verdict, folded=True, rows=1)[5]
    page = milestone_view(verdict, after(start + 1))["milestone"]
    assert (page["solved"], [one["rule"] for one in page["skipped"]["rules"]]) == (
        RULES[start],
        [RULES[index] for index in skipped],
    )
    assert check(f"{after(start + 1)}MORE = 1\n", verdict.progress.checkpoint).progress.skipped == ()


@pytest.mark.long
def test_pass_lists_the_milestones_that_were_skipped_at_the_end(check):
    of = mydb(1)
    before = Checkpoint(tuple(one.name for one in of.milestones[:-2]), "x = 1")
    rows = screen(check(solution_text(1), before, of))
    assert rows[2:4] == [
        "On the way, your file has also passed this milestone:",
        f" 9  {of.milestones[-1].rule}",
    ]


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
    text = after(4).replace("values())[0]", "values())[1]\n")
    begun, new = (milestone_view(check(one, at(4)), one) for one in (text, after(4)))
    assert [text.splitlines()[line - 1][-3:] for line in begun["milestone"]["changed"]] == ["[1]"]
    assert [view["checks"][4]["outcome"] for view in (begun, new)] == ["failed", "to do"]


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
    assert pages == [f"all 1 milestones pass. The optional one {end}" for end in ("is left", "passes too")]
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
    assert checkpoints.load(mine, OF) == replace(at(2), skipped=(NAMES[1],))
    assert (mine.folder / checkpoints.CACHE / ".gitignore").read_text() == "*\n"
    kvlab("reset mydb-6")
    assert checkpoints.load(mine, OF) == Checkpoint()


@pytest.mark.processes
def test_cache_that_cannot_be_written_stops_nothing(mine):
    (mine.folder / checkpoints.CACHE).touch()
    assert [CliRunner().invoke(main, [verb, "mydb-6"]).exit_code for verb in ("check", "reset")] == [1, 0]


@pytest.mark.processes
def test_json_lists_the_milestones_in_order_and_the_checks_as_before(mine):
    mine.piece(OF).write_text(after(4))
    found = json.loads(kvlab("check mydb-6 --json"))
    listed = [(one["name"], one["check"]) for one in found["milestones"]]
    assert listed == [(one.name, one.check) for one in OF.milestones]
    outcomes = [one["outcome"] for one in found["milestones"][:7]]
    assert outcomes == ["passed", "passed", "passed", "passed", "failed", "not tried", "failed"]
    checks = [(one["name"], one["rule"]) for one in found["checks"]]
    assert checks == [(one.name, one.rule) for one in OF.checks]
    assert "checkpoint" not in found


@pytest.mark.parametrize("stored", [b"", b"[1]", b'{"text": "\xff"}', b'{"text": "x", "format": 3}'])
def test_damaged_or_newer_checkpoint_counts_as_none(stored):
    assert Checkpoint.from_json(stored) == Checkpoint()


def test_checkpoint_of_format_1_opens_whole():
    stored = b'{"passed": ["a"], "text": "x", "has_later_work": true, "format": 1}'
    assert Checkpoint.from_json(stored) == Checkpoint(("a",), "x", has_later_work=True)


def save_checkpoint(mine, checkpoint):
    (mine.folder / checkpoints.CACHE).mkdir(exist_ok=True)
    (mine.folder / checkpoints.CACHE / "mydb-6.json").write_bytes(msgspec.json.encode(checkpoint))


def test_milestones_lists_and_opens_those_that_were_reached(mine):
    save_checkpoint(mine, until(2))
    assert kvlab("milestones mydb-6").splitlines()[2:6] == [
        f"  1  {RULES[0]}",
        f"  2  {RULES[1]}",
        f"> 3  {RULES[2]}",
        "",
    ]
    first, third = kvlab("milestones mydb-6 1"), kvlab("milestones mydb-6 3")
    assert (first.splitlines()[0], third.splitlines()[0]) == (
        f"Milestone 1: {RULES[0]}",
        f"Milestone 3: {RULES[2]}",
    )
    assert ["as it was then" in " ".join(one.split()) for one in (first, third)] == [True, False]
    assert [one["name"] for one in json.loads(kvlab("milestones mydb-6 --json"))] == NAMES[:3]
    assert [one["number"] for one in json.loads(kvlab("milestones mydb-6 2 --json"))] == [2]
    mine.note(OF.key, "build")
    assert len(json.loads(kvlab("milestones mydb-6 --json"))) == len(NAMES)


@pytest.mark.parametrize(
    ("line", "words"),
    [("mydb-6 2", "haven't reached"), ("mydb-6 99", "last milestone"), ("too-big", "has no milestones")],
)
def test_milestones_says_why_it_shows_none(mine, line, words):
    done = CliRunner().invoke(main, ["milestones", *line.split()])
    assert (done.exit_code, words in done.output) == (2, True)


@pytest.mark.parametrize(
    ("keys", "words"),
    [
        (["1", "3", "\x7f", "", "2", "\n"], "Milestone 12: "),
        (["1", "4", "\n"], "no milestone 14"),
        (["1", "q"], ""),
    ],
)
def test_watch_opens_the_milestone_whose_number_you_type(mine, monkeypatch, capsys, keys, words):
    save_checkpoint(mine, until(12))
    monkeypatch.setattr(keyboard, "pressed", lambda _: keys.pop(0))
    choose_milestone(mine, OF)
    after_the_prompt = capsys.readouterr().out.partition("press Enter: ")[2].partition("\n\n")[2]
    assert words in after_the_prompt if words else after_the_prompt == ""


@pytest.mark.processes
def test_hint_never_tells_you_to_undo_a_later_milestone(mine):
    save_checkpoint(mine, at(2))
    mine.piece(OF).write_text(after(2).replace("return values,", "return [],"))
    said = kvlab("hint mydb-6")
    assert all(
        words in said for words in ("return [],", f"Tips for milestone 3: {RULES[2][:20]}", "Tip 1 of")
    )
    assert ("Keep your timestamps" in said, mine.tips_seen(OF.key)) == (False, {NAMES[2]: 1})


def test_tips_that_were_seen_of_a_check_stay_seen_in_its_milestones(mine):
    first, _, of_another_check, _, _, _, later, *_ = OF.milestones
    mine.note(OF.key, "hint", f"{first.check}=1")
    mine.note_hints(OF.key, 2, first)
    assert [mine.hints_seen(OF.key, one) for one in (first, of_another_check, later)] == [2, 0, 1]


@pytest.mark.parametrize("released", ["keeps_one_cart_small", "keeps_an_answer_small"])
def test_milestone_that_was_split_twice_has_the_tips_of_either_release(mine, released):
    mine.note(OF.key, "hint", f"{released}=2")
    assert mine.hints_seen(OF.key, OF.milestone("answers_with_a_clock")) == 2


def test_both_halves_of_a_split_milestone_have_its_tips(mine):
    mine.note(OF.key, "hint", "keeps_both_writes=2")
    halves = OF.milestone("stores_both_writes"), OF.milestone("keeps_both_writes")
    assert [mine.hints_seen(OF.key, half) for half in halves] == [2, 2]


@pytest.mark.processes
def test_hint_shows_the_inherited_tips_before_it_opens_another(mine):
    mine.note(OF.key, "hint", f"{OF.milestones[0].check}=1")
    first, second = kvlab("hint mydb-6"), kvlab("hint mydb-6")
    assert [("Tip 1 of" in one, "Tip 2 of" in one) for one in (first, second)] == [
        (True, False),
        (False, True),
    ]
