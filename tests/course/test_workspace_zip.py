"""A zip of a workspace goes on in a new folder, or is refused before anything is written."""

from __future__ import annotations

import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.pieces import loader
from kvlab.course.workspace_zip import unpack
from kvlab.design.examples import example
from kvlab.grade.load_class import gather
from kvlab.text.textfile import TEXT_BYTES_MAX

RING = loader.chapter(3)
TOO_LARGE = "#" * (TEXT_BYTES_MAX + 1)


def make_zip(path: Path, files: dict[str, str]) -> Path:
    with zipfile.ZipFile(path, "w") as packed:
        for name, text in files.items():
            packed.writestr(name, text)
    return path


def init(packed: Path, folder: Path) -> Result:
    return CliRunner().invoke(main, ["init", "--from", str(packed), str(folder)])


@pytest.mark.long
def test_init_from_a_zip_adds_your_work_to_a_new_workspace(tmp_path: Path) -> None:
    files = {
        "kvlab.txt": "1 build\n2 build\n3 predict 4/5\n",
        "chapters/03_ring/ring.py": "mine = 1\n",
        "chapters/03_ring/break.scenario": "cluster stage=3\n",
    }
    done = init(make_zip(tmp_path / "work.zip", files), tmp_path / "kv")
    assert done.exit_code == 0
    assert "Chapters that pass: 1, 2." in done.output
    assert "Next: Build (Chapter 3, step 3 of 4): kvlab watch 3" in done.output
    mine = workspace.find(tmp_path / "kv")
    assert mine.done() == {(1, "build"): "", (2, "build"): "", (3, "predict"): "4/5"}
    assert {name: (mine.folder / name).read_text() for name in files} == files
    assert (mine.chapter_folder(RING) / "lesson.md").exists()
    starter = loader.chapter(4).starter
    assert mine.piece(loader.chapter(4)).read_bytes() == starter.read_bytes()


@pytest.mark.long
def test_zip_of_a_whole_workspace_brings_your_own_files_and_leaves_new_lessons(tmp_path: Path) -> None:
    """Programs that zip a folder put its name before each path, and macOS adds files of its own."""
    files = {
        "kv/kvlab.txt": "",
        "kv/notes/ring.txt": "Ask about weights.",
        "kv/chapters/03_ring/lesson.md": "an old lesson",
        "kv/chapters/03_ring/my.scenario": "cluster stage=3\n",
        "__MACOSX/kv/._kvlab.txt": "",
    }
    mine = unpack(make_zip(tmp_path / "work.zip", files), tmp_path / "new")
    assert (mine.folder / "notes/ring.txt").read_text() == "Ask about weights."
    assert (mine.chapter_folder(RING) / "my.scenario").exists()
    assert (mine.chapter_folder(RING) / "lesson.md").read_text() != "an old lesson"
    assert not (mine.folder / "__MACOSX").exists()


@pytest.mark.parametrize(
    ("files", "said"),
    [
        ({"thesis.txt": "x"}, "isn't a kvlab workspace: it has no kvlab.txt"),
        ({"kvlab.txt": "", "../outside.py": "x"}, "has a file outside of its folder: ../outside.py"),
        ({"kvlab.txt": "", "/etc/outside": "x"}, "has a file outside of its folder: /etc/outside"),
        ({"kvlab.txt": "", "a\\..\\..\\outside": "x"}, "has a file outside of its folder"),
        ({"kvlab.txt": "", "C:/outside": "x"}, "has a file outside of its folder"),
        ({"kvlab.txt": "one build\n"}, "kvlab.txt, line 1: expected a chapter"),
    ],
)
def test_zip_that_is_not_a_workspace_is_refused_and_writes_nothing(
    files: dict[str, str], said: str, tmp_path: Path
) -> None:
    done = init(make_zip(tmp_path / "work.zip", files), tmp_path / "kv")
    assert done.exit_code == 2
    assert said in done.output
    assert [path.name for path in tmp_path.iterdir()] == ["work.zip"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "why"),
    [
        ("mydb/mydb-1/mydb_1.py", "it's larger than"),
        ("mydb/mydb-1/letter.md", "it's larger than"),
        ("chapters/03_ring/ring.py", "it's larger than"),
        ("chapters/03_ring/lesson.md/notes", ""),
    ],
)
def test_zip_with_a_file_that_cannot_be_imported_writes_nothing(name: str, why: str, tmp_path: Path) -> None:
    done = init(make_zip(tmp_path / "work.zip", {"kvlab.txt": "", name: TOO_LARGE}), tmp_path / "kv")
    said = " ".join(done.output.split())
    assert f"can't import {name.removesuffix('/notes')} from work.zip: {why}" in said
    assert (done.exit_code, "Nothing was written" in said) == (2, True)
    assert [path.name for path in tmp_path.iterdir()] == ["work.zip"]


@pytest.mark.long
def test_large_file_that_kvlab_never_reads_is_imported(tmp_path: Path) -> None:
    packed = make_zip(tmp_path / "work.zip", {"kvlab.txt": "", "notes.txt": TOO_LARGE})
    assert (unpack(packed, tmp_path / "kv").folder / "notes.txt").stat().st_size == len(TOO_LARGE)


def test_file_that_is_not_a_zip_is_refused(tmp_path: Path) -> None:
    (tmp_path / "ring.py").write_text("mine = 1\n")
    assert (
        "ring.py isn't a zip file that kvlab can read" in init(tmp_path / "ring.py", tmp_path / "kv").output
    )
    assert "can't read" in init(tmp_path / "nowhere.zip", tmp_path / "kv").output
    packed = make_zip(tmp_path / "work.zip", {"kvlab.txt": "1 build\n" * 9})
    packed.write_bytes(packed.read_bytes().replace(b"1 build\n2", b"X").replace(b"1 build", b"2 build", 1))
    assert "isn't a zip file" in init(packed, tmp_path / "kv").output
    assert not (tmp_path / "kv").exists()


@pytest.mark.long
def test_zip_that_unpacks_to_too_much_is_refused(tmp_path: Path) -> None:
    with zipfile.ZipFile(tmp_path / "work.zip", "w", zipfile.ZIP_DEFLATED) as packed:
        packed.writestr("kvlab.txt", "")
        packed.writestr("zeros", b"\0" * 100_000_001)
    assert "has more than 100 MB in it" in init(tmp_path / "work.zip", tmp_path / "kv").output


def test_nothing_is_overwritten(tmp_path: Path) -> None:
    packed = make_zip(tmp_path / "work.zip", {"kvlab.txt": "", "thesis.txt": "theirs"})
    (tmp_path / "kv").mkdir()
    (tmp_path / "kv" / "thesis.txt").write_text("mine")
    assert "isn't empty" in init(packed, tmp_path / "kv").output
    assert (tmp_path / "kv" / "thesis.txt").read_text() == "mine"


@pytest.mark.long
def test_workbench_design_and_earlier_version_in_a_download_are_not_graded_unasked(tmp_path: Path) -> None:
    files = {
        "kvlab.txt": "",
        "chapters/03_ring/ring.py": "mine = 1\n",
        "chapters/03_ring/ring.1.bak": loader.chapter(3).file("solution.py").read_text(),
        "workbench/abd.py": example("abd").read_text() + "ROOM = 3\n",
    }
    handed_in = [Path(make_zip(tmp_path / "ann.zip", files))]
    [ann] = gather(handed_in, [3]).submissions
    assert (list(ann.versions[3]), ann.questions) == ([b"mine = 1\n"], {})
    [ann] = gather(handed_in, ["too-big"]).submissions
    assert (ann.versions, len(ann.questions)) == ({}, 1)
