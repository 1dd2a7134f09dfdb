"""Each step is a list of small milestones, and we have a file for each one."""

import ast
import re
from difflib import ndiff

import pytest

from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from tests.helpers.seeds import FIRST
from tests.mydb.edits import STEP_NUMBERS
from tests.mydb.stuck import first_failure, scripted

LINES_MAX = 12
PLACES = [(step, number) for step in STEP_NUMBERS for number in range(1, len(mydb(step).milestones) + 1)]


def each(places):
    return pytest.mark.parametrize(("step", "number"), places, ids=[f"step{s}.{n}" for s, n in places])


def added(step, number):
    before, after = (solution_text(step, done).splitlines() for done in (number - 1, number))
    return [row[2:] for row in ndiff(before, after) if row.startswith("+ ") and row[2:].strip()]


def needs_code(step, number):
    return not mydb(step).milestones[number - 1].lines


def is_finished(step, number):
    """test_checks.py has the finished files, so only the sweep runs them here."""
    return all(one.lines for one in mydb(step).milestones[number:])


@pytest.mark.parametrize("step", STEP_NUMBERS, ids="step{}.".format)
def test_margins_of_the_source_count_the_milestones_of_the_task(step):
    for number, milestone in enumerate(mydb(step).milestones, start=1):
        if milestone in scripted(step):
            has_changed = solution_text(step, number) != solution_text(step, number - 1)
            assert has_changed == needs_code(step, number), (
                f"{milestone.name} is milestone {step}.{number}. It needs either `lines` in its task, or a "
                "change at that margin in docs/designs/dynamo/source.txt, and not both. Did you insert or "
                "remove a milestone? Then renumber the margins of the later ones."
            )


@pytest.mark.long
@pytest.mark.corpus(chapter="step")
@each(PLACES)
def test_milestone_is_small(step, number):
    milestone = mydb(step).milestones[number - 1]
    assert len(added(step, number)) <= LINES_MAX
    assert max(map(len, solution_text(step, number).splitlines())) <= 80
    if milestone in scripted(step):
        assert len(f"Next: {milestone.rule}") <= 80
        assert 1 <= len(milestone.example.splitlines()) <= 4
        assert max(map(len, milestone.example.splitlines())) <= 72
        assert len(milestone.api) <= 400
    else:
        assert not milestone.example


@pytest.mark.long
@pytest.mark.corpus(chapter="step")
@each(PLACES)
def test_last_tip_has_the_lines_of_its_milestone_and_no_others(step, number):
    milestone = mydb(step).milestones[number - 1]
    tip = mydb(step).milestone_hints(milestone.name)[-1].text
    if needs_code(step, number):
        code = [line for line in added(step, number) if not line.startswith(("    # ", "# "))]
        assert {line for line in re.findall(r"(?m)^\+(.+)", tip) if not line.startswith("    # ")} == {*code}
    else:
        assert all(re.search(rf"\b{name}\b", tip) for name in milestone.lines)
        code = ast.parse("\n".join(re.findall(r"(?s)```python(.*?)```", tip)))
        constants = [one for one in ast.walk(code) if isinstance(one, ast.Name) and one.id.isupper()]
        assert {one.id for one in constants} == {one.id for one in constants if type(one.ctx) is ast.Store}


@pytest.mark.parametrize("step", STEP_NUMBERS, ids="step{}.".format)
def test_no_sentence_of_an_example_goes_on_in_the_next_row(step):
    """An example keeps its line breaks on each screen. A row ends in a period, or in a result after a gap."""
    rows = [row for milestone in mydb(step).milestones for row in milestone.example.splitlines()]
    assert [row for row in rows if not row.endswith((".", "?", ":")) and "  " not in row] == []


def functions_of(text):
    nodes = ast.walk(ast.parse(text))
    return {node.name: node for node in nodes if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)}


@pytest.mark.long
@pytest.mark.corpus(chapter="step")
@each(PLACES)
def test_last_tip_shows_each_function_whole_and_each_helper_of_this_step_that_it_calls(step, number):
    tip = mydb(step).milestone_hints(mydb(step).milestones[number - 1].name)[-1].text
    code = re.sub(r"(?m)^-.*", "", tip.partition("```")[2])
    text, shown = solution_text(step, number), set(re.findall(r"def (\w+)", code))
    ours = functions_of(text)
    for name in shown:
        assert all(line in code for line in ast.get_source_segment(text, ours[name]).splitlines())
    new = ours.keys() - functions_of(solution_text(step - 1)).keys()
    called = new.intersection(re.findall(r"(\w+)\(", code))
    assert {name for name in called if not ours[name].decorator_list} <= shown


@pytest.mark.long
@pytest.mark.corpus(chapter="step")
@each(PLACES)
def test_words_assume_none_of_our_names(step, number):
    milestone = mydb(step).milestones[number - 1]
    ours = set(functions_of(solution_text(step)))
    named = re.findall(r"`(?:await )?(?:self\.)?(\w+)[`(]", " ".join([milestone.rule, *milestone.tips]))
    assert ours.intersection(named) <= {"__init__", "put", "get", "delete", "run"}


@pytest.mark.parametrize("step", STEP_NUMBERS, ids="step{}.".format)
def test_notes_have_no_call_that_a_student_could_paste(step):
    """A finished call has several arguments, and either the student's own data in it, or is in our file."""
    notes = " ".join(milestone.api for milestone in mydb(step).milestones)
    calls = [code for code in re.findall(r"`([^`]+)`", notes) if re.search(r"\w\((?!self, ).*,", code)]
    has_data = re.compile(r"\b(key|value|peers|need=\d)\b").search
    assert [call for call in calls if has_data(call) or call in solution_text(step)] == []


@pytest.mark.parametrize("step", STEP_NUMBERS, ids="step{}.".format)
def test_each_check_has_milestones_and_only_the_last_one_may_be_optional(step):
    of = mydb(step)
    checks, names = [one.check for one in of.milestones], [one.name for one in of.milestones]
    assert set(checks) - {""} == set(of.check_names), "each `check` of a milestone must name a [[checks]]"
    assert all(checks[:-1])
    assert len(set(names)) == len(names)
    # A count of tips under a check's name is from 0.9.0, and holds for all of its milestones.
    shared = [name for name in names if checks.count(name) > 1 and name != EARLIER]
    assert not shared, (
        "this older milestone has the name of its check, which now has a second one. Rename it in the task, "
        "in its function, in WRONG, and in kvlab/course/mydb/mutation/situations.py"
    )


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus(chapter="step")
@each([place for place in PLACES if needs_code(*place) and (FIRST or not is_finished(*place))])
def test_our_file_passes_up_to_the_next_milestone_that_needs_code(step, number, tmp_path):
    of = mydb(step)
    later = [one.name for one in of.milestones[number:] if not one.lines]
    assert first_failure(step, solution_text(step, number), tmp_path) == next(iter(later), None)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("step", STEP_NUMBERS, ids="step{}.".format)
def test_file_of_the_step_before_stops_at_the_first_milestone_that_needs_code(step, tmp_path):
    first = next(one.name for one in mydb(step).milestones if not one.lines)
    assert first_failure(step, solution_text(step, 0), tmp_path) == first
