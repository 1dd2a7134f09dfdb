"""The tasks are short, and their tips end in all the lines that our step needs."""

import re

import pytest
from msgspec.structs import replace

from kvlab import stages
from kvlab.course.mydb import check_thresholds
from kvlab.course.mydb.declared_promises import lines_to_declare
from kvlab.course.mydb.excerpts import changes, definitions, with_constants
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from kvlab.design.loader import declared
from tests.mydb.edits import STEP_NUMBERS

TASKS = [mydb(chapter) for chapter in STEP_NUMBERS]
each_task = pytest.mark.parametrize("of", TASKS, ids=lambda of: of.name)


@each_task
def test_task_is_a_small_step(of):
    ours = of.solution_file.read_text(encoding="utf-8")
    assert len(ours.splitlines()) - len(of.starter_text.splitlines()) <= 40
    assert 3 <= len(of.checks) <= 8
    assert of.letter.count("\n| `") <= 3, "a letter's table explains at most three new things of kvlab"


@pytest.mark.parametrize(("step", "solution", "replicas"), [(2, 2, 3), (2, 3, 1), (3, 2, 1)])
def test_file_without_replicas_keeps_all_keys_everywhere_only_before_the_ring(step, solution, replicas):
    piece = mydb(solution).solution_file
    stage = replace(declared(piece), replicas_min=1)
    assert mydb(step).stage_to_check(stage, piece).replicas_min == replicas


def test_some_task_states_each_limit():
    letters = "".join(of.path.read_text(encoding="utf-8").partition("[[checks]]")[0] for of in TASKS)
    assert [name for name in vars(check_thresholds) if name.isupper() and f"${name}" not in letters] == []


def test_diff_has_only_the_parts_that_differ_and_each_of_them_whole():
    body = "class E:\n    def same(self): ...\n    def f(self):\n        a\n        b\n        c\n"
    diff = changes(f"A = 1\nB = 2\n{body}        old\n", f"A = 1\nC = 3\n{body}        new\n")
    assert diff.splitlines() == [
        *("-B = 2", "+C = 3", ""),
        *("     def f(self):", "         a", "         b", "         c", "-        old", "+        new"),
    ]


def test_last_tip_says_where_its_other_functions_come_from():
    words = mydb(8).milestone_hints("stays_honest_between_tries")[-1].text.partition("\n")[0]
    assert "`suppress` is from Python's `contextlib`." in words
    assert words.endswith("This code also calls `alive`, which our file already has.")


def test_last_tip_shows_a_changed_helper_with_its_own_helpers_and_with_its_callers():
    tip = mydb(6).milestone_hints("answers_with_a_clock")[-1].text
    diff, others = tip.split("```python")
    assert "+            dots.append((node, count))" in diff
    assert "in clock_b.items()" in diff
    assert re.findall(r"def (\w+)", others) == ["has_seen", "merged", "put", "ask"]
    assert "NOTHING: tuple" in others


def test_last_tip_leaves_out_what_an_earlier_chapters_helper_calls():
    tip = mydb(8).milestone_hints("hears_a_real_replica")[-1].text
    assert re.findall(r"def (\w+)", tip) == ["get", "merged", "ask"]
    assert "also calls `has_seen`, `joined`, `living`, `replicas` and `alive`, which our file" in tip


@pytest.mark.long
@each_task
def test_only_chapter_2_asks_for_a_line_that_declares_promises(of):
    tips = [tip.text for milestone in of.milestones for tip in of.milestone_hints(milestone.name)]
    asked = re.findall(r"(?:promises|survives) = ", " ".join([of.letter, of.after, *tips]))
    assert bool(asked) == (of.number == 2)


@pytest.mark.parametrize("step", [3, 5])
def test_fuzzer_names_the_lines_that_a_chapters_file_lacks(step, tmp_path):
    ours, file = mydb(step).solution_file.read_text(encoding="utf-8"), tmp_path / f"mydb_{step}.py"
    file.write_text(re.sub(r"(promises|survives) = \[[^]]*\]", "pass", ours))
    lines = lines_to_declare(stages.find(declared(file)))
    assert lines[0] == 'promises = ["no-lost-writes", "read-your-writes"]'
    file.write_text(file.read_text().replace("pass", "; ".join(lines), 1))
    assert lines_to_declare(stages.find(declared(file))) == []


def test_chapter_6_explains_a_dot_before_our_lines_use_the_word():
    texts = [tip.text for one in mydb(6).milestones for tip in mydb(6).milestone_hints(one.name)]
    assert "**dot**" in next(text for text in texts if re.search(r"\bdots?\b", text))


def test_each_milestone_that_speaks_of_dots_explains_the_word():
    """A file may pass any milestone at once, and then its student never sees that one's notes."""
    for one in mydb(6).milestones:
        texts = [text for text in (one.api, *one.tips) if re.search(r"\bdots?\b", text)]
        assert not texts or re.search(r"\*\*dots?\*\*", texts[0]), one.name


def test_chapter_8_has_one_line_for_each_check():
    numbers = [line.partition(".")[0] for line in mydb(8).letter.splitlines() if line[:1].isdigit()]
    assert numbers == [str(number) for number in range(1, len(mydb(8).checks) + 1)]


def test_a_slow_read_in_chapter_8_gets_a_tip_about_get():
    *words, lines = (tip.text for tip in mydb(8).milestone_hints(EARLIER))
    assert "`get`" in "".join(words)
    assert "async def get" in lines


def test_function_brings_the_constants_that_it_uses_and_no_others():
    code = "A = 1\nB = A\nC = 3\ndef f(): return B\ndef g(): return C\n"
    assert with_constants(code, ["f"]) == {"A", "B", "f"}


def test_definitions_keep_their_class_and_their_marks():
    code = "A, B = 1, 2\nC = 3\nD = 4\nclass E:\n    def f(self): ...\n    @mark\n    def g(self): ...\n"
    assert (
        definitions(code, ["A", "C", "g"])
        == "A, B = 1, 2\nC = 3\n\nclass E:\n\n    @mark\n    def g(self): ..."
    )
