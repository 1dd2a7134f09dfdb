"""The cap for a failed main check: students hear of it, and teachers can turn it off."""

import json
import zipfile

import msgspec
import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.course.catalog import find_exercise
from kvlab.course.mydb.step import mydb
from kvlab.course.verdict import Check, CheckOutcome, Failure
from kvlab.course.verdict_text import about_cap
from kvlab.grade import batch, one_submission
from kvlab.web.publish import reference
from kvlab.web.publish.mydb_tasks import task_for_page
from kvlab.web.verdict_view import first_failure_lines
from tests.helpers.fake_grading import OUT, grade, points

__all__ = ["grade"]  # a fixture

UNLESS = "unless your teacher has turned that rule off"
AT_MOST = f"at most 3 of 8 points, {UNLESS}"
FILE = {"ann/mydb_5.py": "import kvlab\nclass Db(kvlab.Node):\n    async def put(self, k, v): ...\n"}
OUTCOMES = {"+": CheckOutcome.PASSED, "x": CheckOutcome.FAILED, "-": CheckOutcome.NOT_TRIED}


def verdict(signs="+x++++++", key="mydb-5"):
    """Return a verdict in which the second check is the main one."""
    checks = tuple(
        Check(str(at), f"Rule {at}.", OUTCOMES[sign], failure=Failure(got="no") if sign == "x" else None)
        for at, sign in enumerate(signs)
    )
    return find_exercise(key).verdict_type(key, "Quorums", "mydb_5.py", 1, checks, idea=("1",), points=8)


def in_one_line(text):
    return " ".join(text.split())


@pytest.fixture
def runs(grade, monkeypatch):
    """Let each file pass all checks but the main one. Return a list that grows with each run."""
    runs = []
    monkeypatch.setattr(batch, "check_piece", lambda *_, **__: runs.append(1) or verdict())
    return runs


# -- before you hand in --------------------------------------------------------------------------


@pytest.mark.parametrize(("key", "most"), [("mydb-5", "3 of 8"), ("too-big", "5 of 11")])
def test_task_names_the_cap_and_its_checks(key, most):
    of = find_exercise(key)
    assert f"at most {most} points, {UNLESS}" in of.task_markdown()
    assert [f"* {check.rule}" in of.task_markdown() for check in of.checks] == [
        check.main for check in of.checks
    ]


def test_case_names_the_cap_but_no_rule_that_gives_its_attack_away():
    case = find_exercise("zombie")
    assert f"at most 2 of 5 points, {UNLESS}" in case.task_markdown()
    assert case.checks[1].rule not in case.task_markdown()


def test_task_without_a_main_check_names_no_cap():
    of = find_exercise("too-big")
    plain = replace(of, checks=tuple(replace(check, main=False) for check in of.checks))
    assert UNLESS not in plain.task_markdown()


@pytest.mark.long
def test_site_names_the_cap_in_the_whole_task_and_in_no_milestone():
    page = task_for_page(mydb(5))
    assert AT_MOST in page["task"]
    assert not any("points" in milestone["notes"] for milestone in page["milestones"])
    assert UNLESS in "".join(reference.letter("too-big"))


def test_site_names_the_cap_below_the_failure_of_a_piece():
    lines = first_failure_lines(verdict(key=5), 60)
    assert f"3 points, {UNLESS}" in in_one_line(" ".join(line for line, _ in lines))


@pytest.mark.parametrize(
    ("found", "words"),
    [
        (verdict(), f"3 points, {UNLESS}. Start with: Rule 1."),
        (verdict("+x------"), ""),  # the points aren't counted
        (replace(verdict(), has_cap=False), ""),
        (verdict("++x-----"), ""),
        (verdict("x-------"), ""),
        (verdict("+x-"), ""),  # --only
        (verdict("++x+++++"), ""),
        (verdict("+x++xxxx"), ""),
        (replace(verdict(), like_starter=True), ""),
    ],
)
def test_verdict_names_the_cap_if_it_can_cost_points(found, words):
    assert words in about_cap(found) if words else about_cap(found) == ""


@pytest.mark.processes
def test_check_names_the_cap_only_if_it_counts_the_points(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    wrong = mydb(5).solution_file.read_text(encoding="utf-8").replace("max(answers", "min(answers")
    (tmp_path / "mine.py").write_text(wrong, encoding="utf-8")
    first, whole = (
        CliRunner().invoke(main, ["check", "mydb-5", "--piece", "mine.py", *flags])
        for flags in ([], ["--all"])
    )
    assert [in_one_line(done.output).count("as homework") for done in (first, whole)] == [0, 1]


# -- in a class ----------------------------------------------------------------------------------


@pytest.mark.long
def test_teacher_turns_the_cap_off_and_on_without_a_new_run(grade, runs):
    for options, score in (((), 3), (("--no-cap",), 7), ((), 3)):
        grade(FILE, "", "--chapter", "mydb-5", "--out", str(OUT), *options)
        text = in_one_line((OUT / "feedback/ann.txt").read_text(encoding="utf-8"))
        results = json.loads((OUT / "feedback/ann.gradescope.json").read_bytes())
        assert points() == {"ann": str(score)}
        assert sum(test["score"] for test in results["tests"]) == score
        assert f"You get {score} of 8 points" in text
        assert ("main idea" in text, "main idea" in str(results)) == (score == 3, score == 3)
        assert "unless" not in text
    assert len(runs) == 1


def test_without_the_cap_a_file_still_has_to_beat_its_starter():
    assert replace(verdict(), like_starter=True, has_cap=False).score == 0


@pytest.mark.processes(sometimes=True)  # git, in a clone
@pytest.mark.parametrize(("options", "score"), [((), 3), (("--no-cap",), 7)])
def test_autograder_has_the_cap_that_the_teacher_chose(runs, tmp_path, options, score):
    CliRunner().invoke(main, ["grade", "--autograder", "gradescope", "--chapter", "mydb-5", *options])
    with zipfile.ZipFile("autograder.zip") as packed:
        settings = msgspec.json.decode(packed.read("settings.json"), type=one_submission.Settings)
    (folder := tmp_path / "submission").mkdir()
    (folder / "mydb_5.py").write_text(FILE["ann/mydb_5.py"])
    assert one_submission.grade(folder, settings).total == score
