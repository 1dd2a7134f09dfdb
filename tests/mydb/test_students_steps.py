"""Chapter 6 comes in small steps, also for students whose files look nothing like ours."""

from difflib import ndiff

import pytest

from kvlab.course.engine.run_checks import PartRunner, run_checks
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.explain.counterexample import NoteKind
from tests.mydb.stuck import first_failure, replaced
from tests.mydb.student_files import STUDENTS, steps_of

LINES_MAX = 15
OWN = "class Own:\n    def __init__(self, short):\n        self.short = short\n\n"
each_student = pytest.mark.parametrize("student", sorted(path.stem for path in STUDENTS.glob("*.txt")))


def lines_written(before, after):
    """Count the lines that are new or changed, without the empty ones."""
    rows = ndiff(before.splitlines(), after.splitlines())
    return len([row for row in rows if row.startswith("+ ") and row[2:].strip()])


@each_student
def test_student_writes_at_most_15_lines_for_a_milestone(student):
    written = {milestone: lines_written(before, after) for milestone, before, after in steps_of(student)}
    print(student, written)
    assert max(written.values()) <= LINES_MAX


@pytest.mark.parametrize("student", ["list_of_names", "set_of_names"])
@pytest.mark.parametrize("name", ["answers_with_a_clock", "keeps_an_answer_small"])
def test_student_with_names_and_no_clock_has_the_function_of_the_tip(student, name):
    tip = mydb(6).milestone(name).tips[-1]
    files = {milestone: after for milestone, _, after in steps_of(student)}
    assert tip.partition("```python")[2].partition("```")[0] in files[name]


@pytest.mark.parametrize("name", [tuple, list])
def test_functions_of_the_tips_take_a_name_as_a_tuple_or_a_list(name):
    tips = {}
    for milestone in ("answers_with_a_clock", "keeps_an_answer_small"):
        exec(mydb(6).milestone(milestone).tips[-1].partition("```python")[2].partition("```")[0], tips)
    dots = {("n1", 1), ("n1", 2), ("n1", 4)}
    packed = tips["pack"]([*map(name, dots)])
    assert (packed, tips["unpack"](packed)) == (({"n1": 2}, {("n1", 4)}), dots)


@pytest.mark.long
def test_report_that_counts_writes_has_no_note_about_bytes(tmp_path):
    of, files = mydb(6), {milestone: before for milestone, before, _ in steps_of("dead_names")}
    (piece := tmp_path / of.piece).write_text(files["answers_with_a_clock"], encoding="utf-8")
    found = DesignChecker(of, piece, CheckOptions(run_all=False, restricted=False)).verdict()
    report = found.first.failure.counterexample
    assert report.headline.startswith("The answer has no vector clock")
    assert report.calls
    assert NoteKind.TRAFFIC not in [note.kind for note in report.notes]


@pytest.mark.long
@pytest.mark.parametrize("name", ["stores_both_writes", "keeps_both_writes"])
def test_lines_of_the_last_tip_fit_a_file_that_has_only_what_the_milestones_asked_for(name, tmp_path):
    """The student has solved the milestones before without our lines, and now pastes these."""
    before = {milestone: before for milestone, before, _ in steps_of("rows_and_lists")}[name]
    diff = mydb(6).milestone_hints(name)[-1].text.split("```")[1].splitlines()[1:]
    rows = [row[1:] for row in diff if not row.startswith("-")]
    constants = [row for row in rows if not row.startswith(" ")]
    methods = [row for row in rows if row.startswith(" ")]  # at the class's end, they replace the old ones
    names = [milestone.name for milestone in mydb(6).milestones]
    assert (
        first_failure(6, "\n".join([*constants, before, *methods]), tmp_path) == names[names.index(name) + 1]
    )


def test_task_and_tips_name_put_where_its_context_must_cover_an_older_write():
    """The student with a list returns only the new write from `put`, and first fails because of that here."""
    name = "keeps_a_replaced_value_away"
    _, words, lines = (tip.text for tip in mydb(6).milestone_hints(name))
    assert all("`put` returns" in text for text in (mydb(6).milestone(name).api, words))
    assert "def put" in lines.split("```")[1]


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "released"),
    [
        ("stores_both_writes", "keeps_both_writes"),
        ("answers_with_a_clock", "keeps_an_answer_small"),
        ("keeps_an_answer_small", "keeps_one_cart_small"),
        ("repairs_a_replaced_value", EARLIER),
    ],
)
def test_file_that_fails_a_split_milestone_also_fails_the_released_one(name, released, tmp_path):
    """Both are in one check, so the file's grade is as it was."""
    of, files = mydb(6), {milestone: before for milestone, before, _ in steps_of("list_of_names")}
    (piece := tmp_path / of.piece).write_text(files[name], encoding="utf-8")
    runner, parts = PartRunner(of, piece, seed=1), of.check_parts([of.milestone(name).check])
    for milestone in (name, released):
        assert not all(runner.run(part).passed for part in parts if part.milestone == milestone)


@pytest.mark.long
@pytest.mark.parametrize(
    ("written_for", "edits", "failure"),
    [
        ("answers_with_a_clock", {"dead, short(dead)": "dead"}, "counts). It leaves out: 60 writes"),
        ("answers_with_a_clock", {"clock.get(server, 0) + 1": "1"}, "'n5': 1}. It leaves out: 55 writes"),
        ("answers_with_a_clock", {"return clock,": "return {n: clock[n] + 1 for n in clock},"}, "too much"),
        ("answers_with_a_clock", {"short(dead)": "Own(short(dead))", "N, R, W =": OWN + "N, R, W ="}, None),
        (
            "keeps_an_answer_small",
            {"return clock,": "return [*clock.items()],", "small[0]": "dict(small[0])"},
            None,
        ),
    ],
    ids=["none", "too low", "too high", "in an object", "small in another form"],
)
def test_answer_needs_a_right_clock_unless_it_is_small(written_for, edits, failure, tmp_path):
    of, files = mydb(6), {milestone: after for milestone, _, after in steps_of("dead_names")}
    (piece := tmp_path / of.piece).write_text(replaced(files[written_for], edits), encoding="utf-8")
    (part,) = [part for part in of.check_parts() if part.milestone == "answers_with_a_clock"]
    result = PartRunner(of, piece, seed=1).run(part)
    assert result.passed if failure is None else failure in result.failure.got


@pytest.mark.long
@pytest.mark.corpus
@each_student
def test_each_edit_gets_the_student_to_a_later_milestone(student, tmp_path):
    steps = list(steps_of(student))
    names = [milestone for milestone, _, _ in steps]
    assert [first_failure(6, before, tmp_path) for _, before, _ in steps] == names
    assert names == [milestone.name for milestone in mydb(6).milestones if milestone.name in names]


@pytest.mark.long
@pytest.mark.corpus
@each_student
def test_student_begins_with_a_right_chapter_5_and_ends_with_a_right_chapter_6(student, tmp_path):
    (_, first, _), *_, (_, _, last) = steps_of(student)
    for of, text in ((mydb(5), first), (mydb(6), last)):
        (piece := tmp_path / of.piece).write_text(text, encoding="utf-8")
        assert [check.name for check in run_checks(of, piece) if not check.passed] == []
