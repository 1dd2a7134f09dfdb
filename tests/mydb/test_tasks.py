"""The tasks are short, and their tips end in all the lines that our step needs."""

import pytest

from kvlab.course.mydb import check_thresholds
from kvlab.course.mydb.task import EARLIER, definitions, task

TASKS = [task(chapter) for chapter in range(1, 11)]
each_task = pytest.mark.parametrize("of", TASKS, ids=lambda of: of.name)


@each_task
def test_task_is_a_small_step(of):
    ours = of.solution_file.read_text(encoding="utf-8")
    assert len(ours.splitlines()) - len(of.starter_text.splitlines()) <= 40
    assert 4 <= len(of.checks) <= 8
    assert 1 <= of.letter.count("\n| `") <= 3


def test_some_task_states_each_limit():
    letters = "".join(of.path.read_text(encoding="utf-8").partition("[[checks]]")[0] for of in TASKS)
    assert [name for name in vars(check_thresholds) if name.isupper() and f"${name}" not in letters] == []


@each_task
def test_last_tips_have_each_line_that_our_step_adds(of):
    ours = of.solution_file.read_text(encoding="utf-8")
    shown = "\n".join(of.tips(name)[-1].text for name in of.check_names)
    added = set(ours.split('"""', 2)[2].splitlines()) - {*of.starter_text.splitlines(), *shown.splitlines()}
    only_for_kvlab_fuzz = ("promises", "survives", '"restart"')
    assert [line for line in added if not line.strip().startswith(("#", *only_for_kvlab_fuzz))] == []
    assert [name for check in of.checks for name in check.lines if not definitions(ours, [name])] == []


def test_chapter_8_has_one_line_for_each_check():
    numbers = [line.partition(".")[0] for line in task(8).letter.splitlines() if line[:1].isdigit()]
    assert numbers == [str(number) for number in range(1, len(task(8).checks) + 1)]


def test_a_slow_read_in_chapter_8_gets_a_tip_about_get():
    *words, lines = (tip.text for tip in task(8).tips(EARLIER))
    assert "`get`" in "".join(words)
    assert "async def get" in lines


def test_definitions_keep_their_class_and_their_marks():
    code = "A, B = 1, 2\nC = 3\nD = 4\nclass E:\n    def f(self): ...\n    @mark\n    def g(self): ...\n"
    assert (
        definitions(code, ["A", "C", "g"])
        == "A, B = 1, 2\nC = 3\n\nclass E:\n\n    @mark\n    def g(self): ..."
    )
