"""A command that writes a file keeps what was there before."""

import os
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import check, main, predict_break_measure
from kvlab.course.measuring import Table
from kvlab.course.pieces import loader
from kvlab.text.backups import back_up, backup_note
from tests.helpers.fake_grading import checked


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def kvlab(command, code=0):
    done = CliRunner().invoke(main, command)
    assert done.exit_code == code, done.output
    return done


def texts(pattern):
    return {path.name: path.read_text(encoding="utf-8") for path in Path().glob(pattern)}


def test_device_and_empty_file_stay_and_a_link_keeps_its_place():
    Path("empty").touch()
    assert back_up([Path(os.devnull), Path("empty"), Path("missing")]) == []
    Path("target").write_text("old")
    Path("link").symlink_to("target")
    assert [path.name for path in back_up([Path("link")])] == ["target.1"]
    assert Path("link").is_symlink()


def test_recording_replaces_no_other():
    Path("a.scenario").write_text("cluster stage=1\nput a 1\n")
    Path("talk.kvlab").write_text("Monday's lecture")
    assert "talk.1.kvlab" in kvlab("run a.scenario --world sim --record talk.kvlab").stderr
    assert texts("talk.*.kvlab") == {"talk.1.kvlab": "Monday's lecture"}
    kvlab("replay talk.kvlab --plain")


@pytest.mark.parametrize("option", ["--junit", "--gradescope"])
def test_report_replaces_only_a_report(option, monkeypatch):
    monkeypatch.setattr(check, "check_piece", lambda of, path, *_, **__: checked(of, path))
    Path("store.py").write_text("a = 1")
    Path("mine.py").write_text("my work")
    for _ in range(2):
        kvlab(f"check 1 --piece store.py {option} mine.py --json", code=1)
    assert texts("mine.*.py") == {"mine.1.py": "my work"}


def test_measurement_replaces_no_other_table(monkeypatch):
    table = Table(title="", columns=("a", "b"), rows=((1, 2),), measured="a", theory="b")
    monkeypatch.setattr(predict_break_measure, "measured", lambda *_, **__: table)
    monkeypatch.setattr(predict_break_measure, "as_lines", lambda *_: [])
    Path("grades.csv").write_text("Ann,5")
    for _ in range(2):
        kvlab("measure 1 --csv grades.csv")
    assert texts("*.csv") == {"grades.1.csv": "Ann,5", "grades.csv": "a,b\n1,2\n"}


@pytest.mark.long
def test_answers_replace_no_questions_of_a_teacher():
    kvlab("init --small .")
    folder = loader.chapter(1).place
    for _ in range(2):
        kvlab("predict 1 --answers 1,1,1,1,1", code=1)
    assert texts(f"{folder}/predict.*.scenario") == {}
    Path(folder, "predict.scenario").write_text("my questions")
    kvlab("predict 1 --answers 1,1,1,1,1", code=1)
    assert texts(f"{folder}/predict.*.scenario") == {"predict.1.scenario": "my questions"}


def test_note_names_each_backup_and_is_empty_without_one():
    notes = [backup_note([Path(name) for name in names]) for names in ("", "a", "ab")]
    assert notes == ["", "The earlier file is now a.", "The earlier files are now a and b."]
