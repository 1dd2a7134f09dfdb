"""A teacher's own project: its file gets corrected, its folder moves, and the site doesn't have it."""

from __future__ import annotations

import json
import os
import runpy
import shlex
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from kvlab.cli import check, main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.projects import workspace_files
from kvlab.design.examples import example
from kvlab.grade import batch
from kvlab.grade.load_class import gather
from tests.helpers.fake_grading import said

pytestmark = pytest.mark.long

RIGHT = example("one_server").read_text(encoding="utf-8")
QUICK = """
title = "Quick"
piece = "session_store.py"
promises = ["linearizable"]
nodes = 3
answer_ms = 100
letter = "Answer within {answer_ms} ms."
[[checks]]
name = "answers"
rule = "It answers."
trial = "answers"
"""
CORRECTED = QUICK.replace("= 100", "= 40").replace('name = "answers"', 'name = "replies"')
HINT = '[[hints]]\ntitle = "Start"\ntext = "With one server."\n'
LETTER, PIECE, TESTS = (
    Path("projects/quick", name) for name in ("letter.md", "session_store.py", "test_session_store.py")
)


@pytest.fixture(autouse=True)
def mine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(workspace.begin(tmp_path / "kv").folder)


def kvlab(line: str) -> Result:
    return CliRunner().invoke(main, shlex.split(line))


def put(name: str, text: str) -> None:
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(text, encoding="utf-8")


def begin(file: str = "quick.toml") -> None:
    put(file, QUICK)
    assert kvlab(f"reset '{file}'").exit_code == 0
    PIECE.write_text(RIGHT)


@pytest.mark.parametrize("file", ["quick.toml", "from Ms Süd/quick.toml", "../quick.toml"])
def test_update_renews_the_letter_and_the_tests_and_keeps_the_code(file: str) -> None:
    begin(file)
    before = LETTER.read_text()
    put(file, CORRECTED)
    done = kvlab("init --update .")
    assert "renewed: 3" in said(done)
    assert "You have changed" not in said(done)
    assert "within 40 ms" in LETTER.read_text()
    assert "def test_replies" in TESTS.read_text()
    assert (PIECE.read_text(), LETTER.with_name("letter.1.bak").read_text()) == (RIGHT, before)
    assert "renewed: 0" in said(kvlab("init --update ."))


def test_reset_renews_the_letter_only_if_it_differs() -> None:
    begin()
    kvlab("reset quick.toml")
    assert not LETTER.with_name("letter.1.bak").exists()
    put("quick.toml", CORRECTED)
    kvlab("reset quick.toml")
    assert "within 40 ms" in LETTER.read_text()
    assert "within 100 ms" in LETTER.with_name("letter.1.bak").read_text()


def test_letter_of_ours_with_your_notes_in_it_stays() -> None:
    put("projects/too-big/letter.md", "My notes")
    kvlab("reset too-big")
    assert "You have changed" in said(kvlab("init --update ."))
    assert Path("projects/too-big/letter.md").read_text() == "My notes"


def test_file_that_is_named_like_one_of_ours_gets_its_own_letter_and_keeps_it() -> None:
    put("too-big.toml", QUICK)
    kvlab("reset too-big.toml")
    assert "You have changed" not in said(kvlab("init --update ."))
    assert "within 100 ms" in Path("projects/too-big/letter.md").read_text()


def test_update_changes_nothing_while_the_teachers_file_has_a_mistake() -> None:
    begin()
    put("quick.toml", CORRECTED.replace("40", "0"))
    (lesson := Path("chapters/01_hashmap/lesson.md")).unlink()
    assert "quick.toml, line 6" in said(kvlab("init --update ."))
    assert not lesson.exists()


def test_update_goes_on_without_a_teachers_file_that_is_gone() -> None:
    begin()
    Path("quick.toml").unlink()
    assert kvlab("init --update .").exit_code == 0
    assert "within 100 ms" in LETTER.read_text()


@pytest.mark.parametrize("file", ["quick.toml", "given/quick.toml", "../quick.toml"])
def test_tests_run_from_any_folder_after_the_workspace_has_moved(
    file: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    begin(file)
    (tmp_path / "far").mkdir()
    monkeypatch.chdir(tmp_path / "far")
    moved = (tmp_path / "kv").rename(tmp_path / "far" / "moved")
    runpy.run_path(str(moved / TESTS))["test_answers"]()
    (moved / PIECE).write_text(
        find_exercise("too-big").starter_text.replace("raise NotImplementedError", "pass")
    )
    with pytest.raises(pytest.fail.Exception, match="It answers") as failed:
        runpy.run_path(str(moved / TESTS))["test_answers"]()
    assert Path(str(failed.value).partition("kvlab check ")[2].split()[0]).is_file()


def test_update_repairs_tests_that_name_the_place_where_the_workspace_was() -> None:
    begin()
    today = TESTS.read_text()
    TESTS.write_text(today.replace('"quick.toml"', json.dumps("/gone/kv/quick.toml")))
    TESTS.with_name("quick.toml").unlink()
    Path(workspace_files.SOURCES).unlink()
    assert "new files: 1, renewed: 1" in said(kvlab("init --update ."))
    assert TESTS.read_text() == today


def test_update_remembers_the_file_that_the_tests_of_an_earlier_version_name(tmp_path: Path) -> None:
    put("../given/quick.toml", QUICK)
    put(str(TESTS), f'check({json.dumps(str(tmp_path / "given/quick.toml"))}, "answers", __file__)')
    kvlab("init --update .")
    put("../given/quick.toml", CORRECTED)
    kvlab("init --update .")
    assert "within 40 ms" in LETTER.read_text()
    assert "given" not in TESTS.read_text()


@pytest.mark.parametrize(
    ("project", "text", "has_hints", "is_on_the_site"),
    [
        ("quick.toml", QUICK, False, False),
        ("quick.toml", QUICK + HINT, True, False),
        ("too-big", "", True, True),
    ],
    ids=["without hints", "with a hint", "ours"],
)
def test_feedback_offers_only_what_the_project_has(
    project: str, text: str, has_hints: bool, is_on_the_site: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(batch, "check_piece", lambda of, piece, _: of.empty_verdict(piece, 1))
    put("quick.toml", text)
    put("class/Nora Vale/mine.py", RIGHT)
    put("class/Omar Tarn/essay.pdf", "")
    kvlab(f"grade class --project {project} --out out")
    feedback = Path("out/feedback/Nora Vale.txt").read_text()
    assert f"kvlab check {project}" in feedback
    assert ("kvlab hint" in feedback, "site" in feedback) == (has_hints, is_on_the_site)
    assert ("kvlab hint" in said(kvlab(f"solution {project}"))) == has_hints
    assert f"such as {find_exercise(project).piece}" in Path("out/feedback/Omar Tarn.txt").read_text()


@pytest.mark.parametrize(
    "file", ["Nora Vale/session_store.py", "Nora Vale_session_store.py", "session_store - Nora Vale.py",
             "Nora Vale/session_store_final.py"],
)  # fmt: skip
def test_piece_with_one_of_ours_in_its_name_is_itself(file: str) -> None:
    put("quick.toml", QUICK)
    put(f"class/{file}", RIGHT)
    put("class/Omar Tarn/session_store.py", RIGHT)
    found = gather([Path("class")], ["quick.toml"]).submissions
    assert [(one.name, list(one.pieces), one.notes) for one in found] == [
        (name, ["quick.toml"], []) for name in ("Nora Vale", "Omar Tarn")
    ]


def handed_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Be a student who has got only the project's folder, and has solved it."""
    begin("../secret course/quick.toml")
    theirs = workspace.begin(tmp_path / "home" / "student").folder
    shutil.copytree(PIECE.parent, theirs / PIECE.parent)
    shutil.rmtree("../secret course")
    monkeypatch.chdir(theirs)


def test_folder_of_a_project_names_no_place_on_the_teachers_machine_and_works_without_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    handed_out(tmp_path, monkeypatch)
    assert [path.name for path in PIECE.parent.iterdir() if "secret course" in path.read_text()] == []
    runpy.run_path(str(TESTS))["test_answers"]()
    assert "new files: 0, renewed: 0" in said(kvlab("init --update ."))
    put("quick.toml", CORRECTED)
    assert "renewed: 3" in said(kvlab("init --update ."))


@pytest.fixture
def checked(monkeypatch: pytest.MonkeyPatch):
    """Return a function that says which file `kvlab check` takes with these words, and for which checks."""
    asked = []

    def check_piece(of, piece, _options, **_):
        asked.append((piece.name, of.check_names[0]))
        return of.empty_verdict(piece, 1)

    def run(words: str = "") -> tuple[str, str]:
        done = kvlab(f"check {words}")
        assert done.exit_code == 1, done.output
        return asked.pop()

    monkeypatch.setattr(check, "check_piece", check_piece)
    return run


@pytest.mark.parametrize("words", ["quick", "quick.toml", "Quick", "", f"quick --piece ../{PIECE}"])
def test_project_is_found_by_its_name_and_as_the_last_one_saved(words, checked, tmp_path, monkeypatch):
    handed_out(tmp_path, monkeypatch)
    monkeypatch.chdir("chapters")
    assert checked(words) == ("session_store.py", "answers")


def test_all_commands_know_the_projects_name(tmp_path, monkeypatch):
    handed_out(tmp_path, monkeypatch)
    for command in ("hint", "solution", "predict", "break", "measure"):
        assert "project quick has no " in said(kvlab(f"{command} quick"))
    assert "session_store.py is the starter again" in said(kvlab("reset quick"))


def test_name_stands_for_the_file_that_the_project_came_from_while_that_is_there(checked):
    begin("../given/quick.toml")
    put("../given/quick.toml", CORRECTED)
    assert checked("quick") == ("session_store.py", "replies")
    kvlab("reset projects/quick/quick.toml")
    assert checked("quick") == ("session_store.py", "answers")


@pytest.mark.parametrize(
    ("folder", "piece"),
    [
        ("projects/quick", "session_store.py"),
        ("projects/too-big", "too_big.py"),
        ("chapters/03_ring", "ring.py"),
    ],
)
def test_folder_that_you_are_in_says_what_to_check(folder, piece, checked, monkeypatch):
    begin()
    put("chapters/01_hashmap/store.py", "saved = 'last'")
    for key in (3, "too-big"):
        workspace.find().add(find_exercise(key))
    monkeypatch.chdir(folder)
    assert checked()[0] == piece


def test_folder_of_a_chapter_that_passes_leads_on(checked, monkeypatch):
    workspace.find().note(1, "build")
    monkeypatch.chdir("chapters/01_hashmap")
    assert checked()[0] == "cap.py"


def test_mistake_in_a_teachers_file_does_not_stop_work_on_a_chapter(checked):
    begin()
    os.utime(PIECE, (0, 0))
    put("quick.toml", "title =")
    put("chapters/03_ring/ring.py", "saved = 'last'")
    assert checked()[0] == "ring.py"


def test_file_that_was_never_given_out_does_not_replace_a_project_of_ours() -> None:
    put("too-big.toml", QUICK)
    assert "new files: 0, renewed: 0" in said(kvlab("init --update ."))
