"""A project works like a chapter's exercise: in a workspace, in `check`, and for a class."""

from __future__ import annotations

import csv
import json
import shlex
import shutil
import threading
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.cli.watch import Progress
from kvlab.course import as_test, workspace, workspace_zip
from kvlab.course.catalog import find_exercise
from kvlab.course.progress.file import FORMAT
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.grader_main import check_in_process
from kvlab.course.runner.job import CheckOptions
from kvlab.course.runner.watcher import PieceWatcher
from kvlab.design.examples import example
from kvlab.errors import UserError
from kvlab.grade import one_submission
from kvlab.grade.load_class import gather
from tests.projects.alone import ALONE

RUSH = """
title = "Rush hour"
piece = "rush.py"
promises = ["linearizable"]
nodes = 3
letter = "Keep the carts on {nodes} servers."
checks = [
    {name = "answers", rule = "It answers.", trial = "answers"},
    {name = "shares", rule = "It shares.", trial = "shares", main = true},
    {name = "answers_again", rule = "It answers again.", trial = "answers"},
]
"""
RIGHT = example("one_server").read_text(encoding="utf-8")


def kvlab(line: str) -> Result:
    return CliRunner().invoke(main, shlex.split(line))


def said(done: Result) -> str:
    return " ".join(done.output.split())


def put(name: str, text: str) -> Path:
    (path := Path(name).absolute()).parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, encoding="utf-8")
    return path


@pytest.fixture(autouse=True)
def mine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> workspace.Workspace:
    found = workspace.begin(tmp_path / "my kv")
    monkeypatch.chdir(found.folder)
    put("rush.toml", RUSH)
    return found


# -- a reader ------------------------------------------------------------------------------------


def test_a_project_arrives_with_its_first_command_and_changes_nothing_else(mine: workspace.Workspace) -> None:
    put("chapters/03_ring/ring.py", "# mine\n")
    mine.note(3, "hint", "2")
    before = {path: path.read_bytes() for path in mine.folder.rglob("*") if path.is_file()}
    assert "projects/gift-card/gift_card.py is new" in said(kvlab("hint gift-card"))
    changed = {path.name for path in before if path.read_bytes() != before[path]}
    assert changed == {"kvlab.txt", ".kvlab-edits"}
    assert Path("projects/gift-card/letter.md").read_text().startswith("# The gift card\n")
    assert (
        'check("gift-card", "answers", __file__)' in Path("projects/gift-card/test_gift_card.py").read_text()
    )


@pytest.mark.processes
def test_check_ends_at_the_first_failure_and_saves_a_run_that_fails() -> None:
    put("projects/too-big/too_big.py", ALONE)
    done = kvlab("check")
    assert done.exit_code == 1
    assert "project too-big: Too big for one" in done.output
    assert "check 2 of" in done.output
    assert "--all tries the rest" in done.output
    play = done.output.splitlines()[-1].partition(": kvlab ")[2]
    assert play == "check too-big --play"
    (saved,) = Path("failures").iterdir()
    run = f"run {saved} --world sim"
    assert f"first failure: kvlab {run}" in said(kvlab("check too-big --all"))
    assert "(now, marked)" in kvlab(f"{play} --plain").output
    again = kvlab(run)
    assert again.exit_code == 1, again.output
    assert "fails" in again.output
    assert "too-big (begun)" in said(kvlab("progress"))


@pytest.mark.processes
def test_a_teachers_file_stands_for_a_name(mine: workspace.Workspace) -> None:
    assert "kvlab reset rush.toml" in said(kvlab("check rush.toml"))
    kvlab("reset rush.toml")
    assert "on 3 servers" in Path("projects/rush/letter.md").read_text()
    piece = put("projects/rush/rush.py", ALONE)
    as_test.check("rush.toml", "answers", str(piece))
    with pytest.raises(pytest.fail.Exception, match="It shares"):
        as_test.check("rush.toml", "shares", str(piece))
    found = json.loads(kvlab("check rush.toml --json --seed 7").output)
    assert [one["outcome"] for one in found["checks"]] == ["passed", "failed", "passed"]
    assert (found["score"], found["seed"]) == (1, 7)
    put("projects/rush/rush.py", RIGHT)
    assert "hand in projects/rush/rush.py" in kvlab("check rush.toml").output
    assert ("rush.toml", "build") in mine.done()


@pytest.mark.long
def test_watch_fits_a_failure_into_a_small_window() -> None:
    of, piece = find_exercise("too-big"), put("projects/too-big/too_big.py", ALONE)
    now = Progress(
        of, DesignChecker(of, piece, CheckOptions(run_all=False)).verdict(), None, replay="kvlab run it"
    )
    assert now.verdict.first is not None
    assert now.verdict.first.failure is not None
    found = now.verdict.first.failure.counterexample
    assert found is not None
    for rows in (12, 20):
        screen = [line for line, _ in now.screen(piece, columns=80, rows=rows)]
        assert len(screen) < rows
        assert found.headline in screen
        assert screen[-3].endswith("kvlab check too-big --play")
    assert list(now.keys) == ["enter", "p", "h", "a", "q"]


@pytest.mark.processes
def test_a_new_save_ends_the_checks_of_the_old_file(mine: workspace.Workspace) -> None:
    piece = put("projects/too-big/too_big.py", ALONE.replace("self.store[key] = value", "sum(iter(int, 1))"))
    with PieceWatcher(mine, find_exercise("too-big")) as watcher:
        assert watcher.check(report=lambda _: piece.write_text(ALONE) and None) is None


@pytest.mark.long
@pytest.mark.parametrize(
    ("line", "answer"),
    [
        ("solution gift-card --give-up", "kvlab comes with none"),
        ("predict gift-card", "kvlab lab projects/gift-card/gift_card.py"),
        ("break gift_card", "kvlab fuzz projects/gift-card/gift_card.py"),
        ("measure gift-card", "kvlab check gift-card --all"),
        ("check gift-card --only answer", "Do you mean answers?"),
        ("check giftcard", "always-open, too-big or gift-card"),
        ("check gone.toml", "gone.toml"),
        ("hint rush.toml", "has no tips"),
    ],
)
def test_what_a_project_lacks_gets_an_honest_answer(line: str, answer: str) -> None:
    done = kvlab(line)
    assert done.exit_code == 2
    assert answer in said(done)


def test_hints_are_noted_in_a_file_with_a_number(mine: workspace.Workspace) -> None:
    assert "Tip 1 of" in kvlab("hint too-big").output
    assert "Tip 2 of" in kvlab("hint too-big").output
    text = Path("kvlab.txt").read_text()
    assert text.splitlines()[1:] == ["format 2", "too-big hint 2"]
    newer = put("kvlab.txt", text.replace("format 2", f"format {FORMAT + 1}")).read_bytes()
    with pytest.raises(UserError, match="newer kvlab"):
        mine.note(1, "measure")
    assert Path("kvlab.txt").read_bytes() == newer


@pytest.mark.long
def test_a_zip_brings_the_design_along(mine: workspace.Workspace, tmp_path: Path) -> None:
    put("projects/too-big/too_big.py", ALONE)
    made = Path(shutil.make_archive(str(tmp_path / "work"), "zip", mine.folder))
    assert workspace_zip.unpack(made, tmp_path / "new").piece(find_exercise("too-big")).read_text() == ALONE


@pytest.mark.long
def test_two_windows_lose_no_note(mine: workspace.Workspace) -> None:
    def window(first: int) -> None:
        for number in range(first, first + 40):
            mine.note(number, "measure")

    windows = [threading.Thread(target=window, args=(first,)) for first in (100, 200, 300)]
    for one in windows:
        one.start()
    for one in windows:
        one.join()
    assert len(mine.noted()) == 120


@pytest.mark.processes
@pytest.mark.parametrize(
    ("line", "refusal"),
    [
        ("from kvlab.core import raft", "is inside kvlab"),
        ("import io; io.open('notes', 'w')", "can't write files"),
        ("kvlab.Node.show = lambda self, label: None", "part of the checks"),
        ("from kvlab import Failed; from kvlab.errors import Unknown", ""),
    ],
)
def test_a_design_is_fenced_like_any_piece(line: str, refusal: str) -> None:
    # The line with a lambda would change this process.
    check = check_piece if "lambda" in line else check_in_process
    piece = put("rush.py", f"{RIGHT}\n{line}\n")
    verdict = check(find_exercise("rush.toml"), piece, CheckOptions(only=["answers"]))
    assert refusal in verdict.problem.got if refusal else verdict.passed


@pytest.mark.processes
def test_a_slow_machine_gives_no_grade() -> None:
    piece = put("rush.py", ALONE.replace("self.store[key] = value", "sum(iter(int, 1))"))
    verdict = check_piece(find_exercise("rush.toml"), piece, CheckOptions(limit_s=1))
    assert not verdict.is_grade


# -- a class -------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_project_counts_only_if_it_is_named() -> None:
    put("class/Ann Lee/gift-card (1).py", ALONE)
    put("class/Ann Lee/ring.py", "def joined(): ...\n")
    put("class/Bo Roe/gift_card.py", find_exercise("gift-card").starter_text)
    put("class/Bo Roe/raft.py", ALONE)
    put("class/Bo Roe/too_big.py", RIGHT)

    def pieces(*named: str) -> list[dict[object, bytes]]:
        return [dict(one.pieces) for one in gather([Path("class")], named).submissions]

    assert [list(one) for one in pieces()] == [[3], []]
    assert pieces("gift-card") == [{"gift-card": ALONE.encode()}] * 2
    assert list(pieces("too-big", "always-open")[0]) == []


@pytest.mark.processes
def test_a_class_gets_its_points_and_its_designs_side_by_side() -> None:
    for name, text in {"Ann Lee": RIGHT, "Bo Roe": RIGHT, "Cy Poe": ALONE, "Di Moe": "import"}.items():
        put(f"class/{name}_rush.py", text)
    put("list.csv", "name,id\nAnn Lee,1\nBo Roe,2\nCy Poe,3\nDi Moe,4\n")
    put("reports/project-rush/corrections.csv", "student,chapter,points,reason\nDi Moe,rush,2,Ill\n")
    done = kvlab("grade class list.csv --project rush.toml --seed 4711")
    assert done.exit_code == 0, done.output
    assert "a match means nothing: rush.py: 4 of 4" in said(done)
    rows = list(csv.reader(Path("reports/project-rush/grades.csv").read_text().splitlines()))
    assert [row[-1] for row in rows] == ["Project rush", "3", "3", "1", "2"]
    page = Path("reports/project-rush/class.html").read_text()
    assert (page.count("<td>kept"), page.count("<td>broken")) == (2, 0)
    assert "2 more couldn't be measured" in page
    assert not any(name in page for name in ("Lee", "Roe", "Poe", "4711"))
    assert "4711" not in Path("reports/project-rush/feedback/Cy Poe.txt").read_text()
    assert Path("reports/project-rush/graded/Cy Poe/rush.py").read_text() == ALONE


@pytest.mark.processes
def test_no_report_has_the_seed_in_the_fuzzers_last_value() -> None:
    put(
        "rush.toml",
        RUSH.split("checks")[0]
        + 'checks = [{name = "a", rule = "A.", trial = "random", faults = ["death"]}]',
    )
    put("class/Ann Lee/rush.py", RIGHT)
    kvlab("grade class --project rush.toml --seed 4711")
    report = Path("reports/project-rush/feedback/Ann Lee.txt").read_text()
    assert "-> " in report, "it has lines with their values"
    assert "471" not in report
    assert "Step by step" not in report, "it's told once"
    results = json.loads(Path("reports/project-rush/feedback/Ann Lee.gradescope.json").read_text())
    assert "471" not in str(results["tests"])
    assert Path("reports/project-rush/class.html").is_file()


@pytest.mark.processes
def test_an_autograder_brings_the_teachers_file(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("kvlab.grade.autograder.write_wheel", lambda to: put(f"{to}/k.whl", ""))
    assert kvlab("grade --autograder gradescope --project rush.toml").exit_code == 0
    with zipfile.ZipFile("autograder.zip") as made:
        made.extractall("source")
    Path("rush.toml").unlink()
    put("submission/mine.py", RIGHT)
    one_submission.main("source/settings.json", "submission", "results.json")
    assert [one["score"] for one in json.loads(Path("results.json").read_text())["tests"]] == [1, 1, 1]
