"""A trace has only the lines of its own run."""

import gc
import sys

import kvlab
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.step import mydb
from tests.projects.alone import ALONE


def test_collector_closes_no_dead_method_during_a_trace(tmp_path, monkeypatch):
    could_collect = []

    def note(*_):
        if type(getattr(sys.gettrace(), "__self__", None)).__name__ == "Record":
            could_collect.append(gc.isenabled())

    monkeypatch.setattr(kvlab.Node, "hash", note)
    (piece := tmp_path / "forgets.py").write_text(ALONE.replace("self.store[key] = value", "self.hash(key)"))
    assert next(run_checks(mydb(1), piece)).failure.counterexample.calls
    assert (set(could_collect), gc.isenabled()) == ({False}, True)
