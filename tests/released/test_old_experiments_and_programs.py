"""Experiments and programs that were written for an earlier version still give all their results."""

import runpy
import tarfile
from pathlib import Path

import pytest

from kvlab.course.measuring import as_lines
from tests.helpers.archives import AS_DATA


@pytest.mark.long
def test_old_experiments_keep_their_note_and_their_second_table(tmp_path):
    with tarfile.open(Path(__file__).parent / "experiments-2070343.txz") as archive:
        archive.extractall(tmp_path, **AS_DATA)
    experiments = [runpy.run_path(str(path))["measure"] for path in tmp_path.rglob("measure.py")]
    tables = [measure(True, lambda _: None) for measure in experiments]
    assert any(table.second for table in tables)
    for table in tables:
        shown = " ".join(" ".join(as_lines(table, 200)).split())
        assert table.note
        assert " ".join(table.note.split()[:5]) in shown


@pytest.mark.processes
def test_program_that_uses_all_of_cluster_runs_to_its_end(tmp_path, monkeypatch, capsys):
    for name in ("program", "workspace"):
        with tarfile.open(Path(__file__).parent / f"{name}-61bfbb8.txz") as archive:
            archive.extractall(tmp_path, **AS_DATA)
    monkeypatch.setattr("sys.argv", ["cluster_api.py", str(tmp_path / "kv")])
    runpy.run_path(str(tmp_path / "cluster_api.py"))
    assert capsys.readouterr().out == "all held\n"
