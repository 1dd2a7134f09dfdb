"""Our designs still answer to the names that they had up to 0.9.0."""

from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from kvlab.cli import main
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.lab.tabs.source_lines import source_of
from kvlab.world.process.folder_reader import design_of

DESIGNS = Path(__file__).parents[2] / "docs" / "designs"


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("dynamo_empty", "chapter_0"),
        ("dynamo_cache", "chapter_1"),
        ("dynamo_copies", "chapter_2"),
        ("dynamo_0", "dictionary"),
        ("dynamo_1", "chapter_3"),
        ("dynamo_7", "chapter_9"),
    ],
)
def test_old_name_finds_the_same_design(old, new):
    assert example(old) == DESIGNS / f"{new}.py"


def test_new_writes_the_file_and_its_days(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(main, ["new", "mine.py", "--from", "dynamo_3"])
    assert done.output.endswith("  kvlab run mine-days/4.scenario --world sim\n")
    assert Path("mine.py").read_bytes() == (DESIGNS / "chapter_5.py").read_bytes()


def test_old_path_runs_the_design_under_the_name_that_its_data_folder_has():
    stage = declared(DESIGNS / "dynamo_3.py")
    assert (Path(stage.file).name, design_of(stage)) == ("chapter_5.py", "dynamo_3.py")


def test_recording_with_an_old_path_shows_its_code():
    recorded = replace(declared(DESIGNS / "chapter_5.py"), file=str(DESIGNS / "dynamo_3.py"))
    assert source_of(recorded) is not None


def test_missing_file_of_yours_with_such_a_name_is_never_ours(tmp_path):
    with pytest.raises(UserError, match="there is no file"):
        declared(tmp_path / "dynamo_3.py")


@pytest.mark.processes
def test_check_takes_an_old_path():
    words = ["check", "mydb-1", "--piece", str(DESIGNS / "dynamo_cache.py")]
    done = CliRunner().invoke(main, words)
    assert done.exit_code == 0, done.output
