"""A chapter's measure.py that was written for an earlier version still gives all its results."""

import runpy
import tarfile
from pathlib import Path

from kvlab.course.measuring import as_lines
from tests.helpers.archives import AS_DATA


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
