"""Each question of the grader has an answer that it takes."""

import pytest

from kvlab.course.chapters import chapter
from kvlab.errors import UserError
from kvlab.grade.load_class import gather
from tests.cases.fixtures import REPAIR, SOLUTION, put
from tests.helpers.fake_grading import OUT, answer

PROJECTS = ["too-big", "gift-card"]


@pytest.fixture
def gathered(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    OUT.mkdir()

    def run(named):
        """Return the exercises that the only student has a piece for, and the questions."""
        found = gather([tmp_path / "class"], named, OUT)
        found.answers.ask(found.questions)
        return [key for one in found.submissions for key in one.pieces], list(found.questions.values())

    return run


def test_repair_shows_by_its_code_which_case_it_is_for(gathered):
    put("class/Eli/case1.py", REPAIR)
    assert gathered(["moving-day", "stale-cache"]) == (["stale-cache"], [])


@pytest.mark.long
@pytest.mark.parametrize("typed", ["gift-card", "Gift Card", "gift_card.py", "project gift-card"])
@pytest.mark.parametrize("other", ["too-big", "zombie"])
def test_name_of_a_project_answers_which_one_a_file_is_for(gathered, other, typed):
    put("class/Eli/mine.py", SOLUTION)
    pieces, (question,) = gathered([other, "gift-card"])
    assert (pieces, f"{other} or gift-card" in question) == ([], True)
    answer(typed)
    assert gathered([other, "gift-card"]) == (["gift-card"], [])


@pytest.mark.parametrize("file", ["class/Eli/mine.py", "class/Eli.py"])
def test_design_can_be_ignored_and_another_word_is_refused_with_the_choices(gathered, file):
    put(file, SOLUTION)
    gathered(PROJECTS)
    answer("ignore")
    assert gathered(PROJECTS) == ([], [])
    put(file, REPAIR)
    gathered(PROJECTS)
    answer("both")
    with pytest.raises(UserError, match="Write too-big, gift-card or ignore"):
        gathered(PROJECTS)


@pytest.mark.parametrize("name", ["work.7z", "notes.pdf"])
def test_answer_that_settles_nothing_is_named_with_one_that_does(gathered, name):
    put(f"class/Eli/{name}", "?")
    gathered([3])
    answer("Eli")
    _, (question,) = gathered([3])
    assert "change your answer from `Eli` to `ignore`" in question
    saved = (OUT / "answers.csv").read_text()
    put(OUT / "answers.csv", saved.replace(';"Eli";', ';"ignore";'))
    assert gathered([3]) == ([], [])


def test_ignored_design_that_changes_gets_the_same_question_again(gathered):
    put("class/Eli/mine.py", SOLUTION)
    gathered(PROJECTS)
    answer("ignore")
    put("class/Eli/mine.py", REPAIR)
    assert gathered(PROJECTS)[1] == ["mine.py doesn't say which exercise it's for: too-big or gift-card"]


def test_design_with_the_name_of_another_project_is_not_taken_whatever_else_it_has(gathered):
    put("class/Eli/gift_card_v2.py", chapter(3).starter_text + SOLUTION)
    assert gathered(["too-big"])[0] == []


@pytest.mark.long
def test_design_that_fits_no_case_is_named_while_a_case_has_no_work(tmp_path):
    put(tmp_path / "Eli/stale_cache.py", REPAIR)
    put(tmp_path / "Eli/mine.py", SOLUTION)
    both, one = (gather([tmp_path], ["stale-cache", *more]).submissions[0] for more in (["zombie"], []))
    assert both.notes == ["mine.py isn't graded, because it has little of the starter zombie.py"]
    assert one.notes == []


def test_student_with_only_a_win_is_a_note_because_no_answer_would_keep_it(gathered, tmp_path):
    put("class/Eli/kvlab.txt", "")
    assert gathered([3])[1] == ["no ring.py in this kvlab folder, so the exercise doesn't seem to be begun"]
    put("class/Eli/break.scenario", "cluster stage=3")
    assert gathered([3]) == ([], [])
    assert gather([tmp_path / "class"], [3]).submissions[0].notes == [
        "no ring.py, only break.scenario, kvlab.txt"
    ]
