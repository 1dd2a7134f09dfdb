"""The optional steps of mydb can be done in any order. Each begins with the reader's newest finished file."""

import pytest

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.finale import newest_step, optional_steps_left
from kvlab.course.progress import starting_file
from kvlab.course.progress.file import FROM, PROGRESS, done_in
from kvlab.course.progress.newest_file import steps_in

NINE, GROWS, LOAD = map(find_exercise, ["mydb-9", "mydb-grows", "mydb-load"])
both_orders = pytest.mark.parametrize(
    ("first", "second"), [(GROWS, LOAD), (LOAD, GROWS)], ids=lambda step: step.key
)

pytestmark = pytest.mark.long


def text_of(mine, step):
    return mine.piece(step).read_text()


def edit(mine, step):
    starting_file.begin(mine, step)
    mine.piece(step).write_text(f"{text_of(mine, step)}\n{step.module} = True\n")


def finish(mine, step):
    edit(mine, step)
    mine.note_checked(step, mine.version(step), passed=True)


@pytest.fixture
def empty(tmp_path):
    return workspace.begin(tmp_path / "kv")


@pytest.fixture
def mine(empty):
    finish(empty, NINE)
    return empty


@both_orders
def test_second_step_continues_the_first_and_is_then_the_newest(mine, first, second):
    finish(mine, first)
    assert starting_file.origin(mine, first) == f"{first.piece} begins as a copy of your mydb_9.py."
    assert starting_file.earlier_text(mine, first) == text_of(mine, NINE)
    assert [step.name for step in optional_steps_left(mine.noted())] == [second.key]
    starting_file.begin(mine, second)
    assert text_of(mine, second) == starting_file.earlier_text(mine, second) == text_of(mine, first)
    assert starting_file.origin(mine, second) == f"{second.piece} begins as a copy of your {first.piece}."
    assert f"{second.key} from yours of={first.key} file=" in (mine.folder / PROGRESS).read_text()
    assert newest_step(mine.noted()) == first.key
    finish(mine, second)
    assert newest_step(mine.noted()) == second.key
    assert not optional_steps_left(mine.noted())


@both_orders
def test_two_steps_that_were_edited_side_by_side_keep_their_work(mine, first, second):
    edit(mine, first)
    edit(mine, second)
    assert first.module not in text_of(mine, second)
    finish(mine, first)
    assert not starting_file.begin(mine, second)
    assert starting_file.earlier_text(mine, second) == text_of(mine, NINE)
    finish(mine, second)
    assert newest_step(mine.noted()) == LOAD.key


@both_orders
def test_unedited_copy_is_renewed_when_the_other_step_passes(mine, first, second):
    starting_file.begin(mine, second)
    finish(mine, first)
    assert starting_file.begin(mine, second)
    assert text_of(mine, second) == text_of(mine, first)
    assert not starting_file.begin(mine, second)


@both_orders
def test_starting_over_never_copies_a_file_that_has_the_step_in_it(mine, first, second):
    finish(mine, first)
    finish(mine, second)
    starting_file.reset(mine, first)
    assert text_of(mine, first) == text_of(mine, NINE)
    assert newest_step(mine.noted()) == second.key


def test_our_grown_file_is_no_beginning_for_growing(empty):
    finish(empty, LOAD)
    assert starting_file.origin(empty, LOAD).endswith(
        "our mydb_grows.py, because you hadn't written a mydb_9.py."
    )
    assert starting_file.earlier_text(empty, LOAD) == LOAD.starter_text
    starting_file.begin(empty, GROWS)
    assert text_of(empty, GROWS) == GROWS.starter_text


def test_deleted_file_of_the_other_step_is_passed_over(mine):
    finish(mine, GROWS)
    mine.piece(GROWS).unlink()
    starting_file.begin(mine, LOAD)
    assert text_of(mine, LOAD) == text_of(mine, NINE)


def test_two_files_that_continue_each_other_after_a_merge_have_a_newest_one():
    lines = "mydb-grows from yours of=mydb-load\nmydb-load from yours of=mydb-grows\n"
    assert newest_step(done_in(f"{lines}mydb-grows build\nmydb-load build\n")) == LOAD.key


def test_format_comes_before_the_first_line_that_an_older_kvlab_cannot_read(mine):
    finish(mine, GROWS)
    assert "format 6" in (mine.folder / PROGRESS).read_text()
    finish(mine, LOAD)
    assert "format 7" in (mine.folder / PROGRESS).read_text().partition("mydb-load")[0]


def test_two_steps_that_continue_each_other_after_a_merge_are_listed_once():
    noted = {(LOAD.key, FROM): f"yours of={GROWS.key}", (GROWS.key, FROM): f"yours of={LOAD.key}"}
    assert steps_in(LOAD.key, noted) == [LOAD.key, GROWS.key]
