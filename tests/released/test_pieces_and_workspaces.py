"""Students' pieces keep their points, and their folders open with everything that they have done."""

from __future__ import annotations

import json
import tarfile
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from textual.pilot import Pilot

from kvlab.cli import main
from kvlab.course.pieces import loader
from kvlab.course.progress import user_state
from kvlab.course.released_files import given_files, is_older, released
from kvlab.course.workspace import Workspace
from kvlab.lab.app import LabApp
from tests.helpers.archives import AS_DATA
from tests.helpers.grader import run_grader
from tests.lab.pilot import lab, shows, sim, until
from tests.released.asking import stored

HERE = Path(__file__).parent
WITH_PIECES = ("2070343", "fcd6082", "53ca71a", "61bfbb8", "ac4810b7")
"""The later releases have the solutions of ac4810b7."""
VERSIONS = (*WITH_PIECES, "0df62988", "05cd8c52", "41dd21f1", "bb8ca54e")
DONE = {
    "2070343": {"build": [1, 3, 5, 6, 9], "predict": [1, 3, 5], "break": [1, 3, 5], "measure": []},
    "fcd6082": {"build": [1, 3, 6, 7], "predict": [1], "break": [1], "measure": []},
    "53ca71a": {"build": [1, 4], "predict": [1], "break": [4], "measure": []},
    "61bfbb8": {"build": [1], "predict": [10], "break": [], "measure": []},
    "ac4810b7": {"build": [4], "predict": [], "break": [], "measure": []},
    "0df62988": {"build": [3], "predict": [], "break": [], "measure": []},
    "05cd8c52": {"build": [], "predict": [], "break": [5], "measure": []},
    "41dd21f1": {"build": [], "predict": [], "break": [3, 5, 6, 7, 9], "measure": []},
    "bb8ca54e": {"build": [], "predict": [], "break": [4], "measure": []},
}
HALF_DONE = {"2070343": (4, 10), "fcd6082": (2, 1)}
"""A chapter whose piece isn't complete, and its points. They may only rise: the first one had 8."""
VOTING_CHECKS = (
    "check_a_majority_is_more_than_half",
    "check_a_newer_term_has_no_vote_yet",
    "check_a_node_remembers_its_vote",
    "check_a_node_votes_once_in_a_term",
    "check_a_free_vote_is_given_and_can_be_asked_for_again",
    "check_an_older_term_gets_no_vote",
    "check_a_log_that_is_behind_gets_no_vote",
    "check_the_last_term_counts_before_the_length",
    "check_your_votes_elect_the_next_leader",
)
"""The checks that raft.py in the workspace of 61bfbb8 passed."""


def unpacked(kind: str, version: str, folder: Path) -> Path:
    with tarfile.open(HERE / f"{kind}-{version}.txz") as archive:
        archive.extractall(folder / version, **AS_DATA)
    return folder / version


@pytest.fixture(params=VERSIONS)
def mine(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Workspace:
    folder = unpacked("workspace", request.param, tmp_path) / "kv"
    monkeypatch.chdir(folder)
    return Workspace(folder)


def kvlab(*arguments: str) -> Result:
    return CliRunner().invoke(main, arguments)


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("number", range(1, 11))
def test_solved_piece_has_all_points(number: int, tmp_path: Path) -> None:
    chapter = loader.chapter(number)
    found = [unpacked("pieces", version, tmp_path) / chapter.piece for version in WITH_PIECES]
    found = [path for path in found if path.exists()]  # chapter 10 came with 61bfbb8
    solution = chapter.file("solution.py").read_bytes()  # another test grades this one
    files = list({text: str(path) for path in found if (text := path.read_bytes()) != solution}.values())
    answer = run_grader(number, files)
    assert not answer.stderr
    for verdict in answer.verdicts:
        assert verdict.problem is None
        assert [check for check in verdict.checks if not check.passed] == []


def done(mine: Workspace) -> dict[str, list[int]]:
    chapters = json.loads(kvlab("progress", "--json").output)["chapters"]
    return {
        exercise: [int(number) for number, exercises in chapters.items() if exercises[exercise]]
        for exercise in next(iter(chapters.values()))
    }


@pytest.mark.processes
@pytest.mark.parametrize("mine", HALF_DONE, indirect=True)
def test_workspace_opens_and_can_be_renewed(mine: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CI", "true")  # a piece has the same points at home and on GitHub
    version = mine.folder.parent.name
    assert done(mine) == DONE[version]
    number, points = HALF_DONE[version]
    piece = mine.piece(loader.chapter(number))
    before = {path: path.read_bytes() for path in (piece, mine.folder / "kvlab.txt")}
    unwritten = mine.piece(loader.chapter(8))

    said = kvlab("init", "--update", ".").output
    assert "Your code and your progress are as they were" in said
    assert "earlier version of their chapter, and keep their points: " in said
    assert piece.name in said
    assert {path: path.read_bytes() for path in before} == before
    assert unwritten.read_bytes() == loader.chapter(8).starter.read_bytes()
    assert mine.update().renewed == [], "everything is new by now"
    assert done(mine) == DONE[version]

    checked = kvlab("check", str(number)).output
    assert f"{points} of {loader.chapter(number).points} checks pass" in checked
    assert f"`kvlab reset {number}` gives you today's starter" in checked


@pytest.mark.long
def test_update_keeps_the_work_and_renews_all_else(mine: Workspace) -> None:
    version = mine.folder.parent.name
    assert done(mine) == DONE[version]
    kept = [mine.folder / "kvlab.txt", *mine.folder.rglob("*.bak")]
    kept += [mine.piece(loader.chapter(number)) for number in DONE[version]["build"]]
    before = [stored(path) for path in kept]
    assert kvlab("init", "--update", ".").exit_code == 0
    assert [stored(path) for path in kept] == before
    assert done(mine) == DONE[version]
    for chapter in loader.chapters().values():
        lesson = mine.chapter_folder(chapter) / "lesson.md"
        assert lesson.read_text(encoding="utf-8") == dict(given_files(chapter))["lesson.md"]
        scenario = mine.chapter_folder(chapter) / "break.scenario"
        if chapter.number not in DONE[version]["break"]:
            assert scenario.read_bytes() == chapter.file("break.scenario").read_bytes()


@pytest.mark.processes
@pytest.mark.parametrize("mine", ["61bfbb8"], indirect=True)
def test_half_done_piece_of_the_bank_keeps_its_checks_and_its_hint(mine: Workspace) -> None:
    piece = mine.piece(loader.chapter(10))
    before = piece.read_bytes()
    assert kvlab("init", "--update", ".").exit_code == 0
    assert piece.read_bytes() == before
    assert "10 hint 1" in (mine.folder / "kvlab.txt").read_text(encoding="utf-8").splitlines()
    checked = kvlab("check", "10", "--json")
    assert checked.exit_code == 1
    passed = {check["name"] for check in json.loads(checked.stdout)["checks"] if check["outcome"] == "passed"}
    renamed = released(loader.chapter(10)).checks
    assert {renamed.get(name, name) for name in VOTING_CHECKS} <= passed


@pytest.mark.processes(sometimes=True)  # the check of the piece may not have begun when the page shows
@pytest.mark.parametrize("mine", ["61bfbb8"], indirect=True)
def test_book_opens_where_it_was_left_and_keeps_the_guess(
    mine: Workspace, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(mine.folder.parent / "state"))

    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "raft.py")

    lab(look, lambda stage: sim(stage, 3), with_book=True)
    mark = user_state.bookmark()
    assert (mark.chapter, mark.side, mark.guesses) == (10, "exercise", {10: ("ok", "unknown")})
    assert 10 in user_state.opened()


@pytest.mark.long
def test_book_keeps_its_place_in_a_lesson(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(unpacked("bookmark", "0df62988", tmp_path) / "state"))

    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await until(pilot, app, lambda: app.driver.model.config.stage == 3, "the cluster of chapter 3")

    lab(look, lambda stage: sim(stage, 3), with_book=True)
    mark = user_state.bookmark()
    assert (mark.chapter, mark.places, mark.guesses) == (3, {3: 24}, {3: ("ok", "unknown")})
    assert 3 in user_state.opened()


@pytest.mark.long
def test_download_of_the_site_goes_on_in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder, download = tmp_path / "kv", HERE / "workspace-0df62988.zip"
    assert kvlab("init", "--from", str(download), str(folder)).exit_code == 0
    monkeypatch.chdir(folder)
    assert done(Workspace(folder)) == {"build": [3], "predict": [3], "break": [], "measure": []}
    with zipfile.ZipFile(download) as archive:
        for name in ("chapters/03_ring/ring.py", "projects/too-big/too_big.py"):
            assert (folder / name).read_bytes() == archive.read(name)


@pytest.mark.long
def test_zipped_workspace_goes_on_in_a_new_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = tmp_path / "kv"
    said = kvlab("init", "--from", str(HERE / "workspace-53ca71a.zip"), str(folder)).output
    assert "Chapters that pass: 1, 4" in said
    monkeypatch.chdir(folder)
    assert done(Workspace(folder)) == DONE["53ca71a"]
    with zipfile.ZipFile(HERE / "workspace-53ca71a.zip") as archive:
        for name in ("01_hashmap/store.py", "04_replication/placement.py", "04_replication/break.scenario"):
            assert (folder / "chapters" / name).read_bytes() == archive.read(f"kv/chapters/{name}")


@pytest.mark.long
def test_lesson_with_notes_stays(mine: Workspace) -> None:
    lesson = mine.chapter_folder(loader.chapter(3)) / "lesson.md"
    lesson.write_text(noted := lesson.read_text(encoding="utf-8") + "Ask Ann!\n", encoding="utf-8")
    assert (
        "To get the new ones, rename yours: chapters/03_ring/lesson.md"
        in kvlab("init", "--update", ".").output
    )
    assert lesson.read_text(encoding="utf-8") == noted


@pytest.mark.processes
@pytest.mark.parametrize("mine", [one for one in VERSIONS if 1 in DONE[one]["build"]], indirect=True)
def test_check_is_found_by_its_old_name(mine: Workspace) -> None:
    assert "all 1 checks pass" in kvlab("check", "1", "--only", "check_peek_leaves_no_trace").output
    gone = kvlab("check", "2", "--only", "check_doubt_is_told_at_once")
    assert gone.exit_code == 2
    assert "Its checks:\n    check_the_later_timestamp_wins\n" in gone.output
    typo = kvlab("check", "1", "--only", "peek_changes_everything").output
    assert "Do you mean check_peek_changes_nothing?" in typo


@pytest.mark.parametrize("number", loader.chapters())
def test_piece_that_began_with_the_starter_of_today_is_not_called_old(number: int) -> None:
    chapter = loader.chapter(number)
    assert not is_older(chapter, chapter.starter.read_text(encoding="utf-8"))
    assert not is_older(chapter, chapter.file("solution.py").read_text(encoding="utf-8"))
