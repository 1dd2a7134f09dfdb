"""`kvlab progress` lists all that you work on, and never sends you to something that is done."""

import json

import pytest

from kvlab.course.progress import current_exercise
from kvlab.course.progress.file import EXERCISES
from tests.cases.fixtures import CACHE, SOLUTION, WITH_LEVEL, kvlab, put, teachers
from tests.cases.fixtures import mine as mine
from tests.helpers.fake_grading import said


def passes(mine, of):
    mine.piece(of).write_text(SOLUTION)
    mine.note_checked(of, mine.version(of), True)


@pytest.mark.long
@pytest.mark.parametrize("folder", [".", "cases/stale-cache"])
def test_case_is_next_until_it_passes(mine, monkeypatch, folder):
    monkeypatch.chdir(folder)
    mine.piece(CACHE).write_text(SOLUTION)
    assert "Next: Repair (Chapter 1, step 4 of 4): kvlab watch stale-cache" in said(kvlab("progress"))
    passes(mine, CACHE)
    assert "Next: Learn (Chapter 2, step 1 of 4)" in said(kvlab("progress"))
    assert current_exercise.chosen(mine, None) == CACHE  # `kvlab check` can still try another seed


@pytest.mark.long
def test_no_chapter_is_next_when_all_pass(mine):
    for of in mine.course().values():
        passes(mine, of)
    assert "You have skipped Learn (Chapter 1, step 1 of 4)" in said(kvlab("progress"))
    for number in mine.course():
        for step in EXERCISES[1:]:
            mine.note(number, step)
    assert "27 of 27 steps are done" in kvlab("progress").output


@pytest.mark.long
def test_teachers_case_is_listed_and_done_only_while_it_is_unchanged(mine):
    of = teachers(WITH_LEVEL)
    mine.reset(of)
    mine.note(of.key, "break")
    assert "From your teacher: seats (broken)." in said(kvlab("progress"))
    passes(mine, of)
    assert "seats (done)" in said(kvlab("progress"))
    assert json.loads(kvlab("progress --json").output)["cases"]["seats.toml"] == {
        "break": True,
        "build": True,
    }
    mine.piece(of).write_text(f"{SOLUTION}N = 1\n")
    assert "seats (changed)" in said(kvlab("progress"))


@pytest.mark.long
def test_mistake_in_a_teachers_file_doesnt_hide_your_progress(mine):
    mine.reset(of := teachers())
    passes(mine, of)
    put("../teacher/seats.toml", "title =")
    result = kvlab("progress")
    assert (result.exit_code, "seats.toml isn't valid TOML" in said(result)) == (0, True)
