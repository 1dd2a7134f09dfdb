"""The work of an explanation grows with its run, and not with the square. We count, and take no time."""

import sys

import pytest

from kvlab.explain.analysis.classify import violation_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.pipeline import explained, replay_of

pytestmark = pytest.mark.long

ENTRY = "from dataclasses import dataclass\n@dataclass\nclass Entry:\n    key: str\n    value: str"
FORGETS_SECOND_WRITES = """
    def __init__(self):
        self.seen = {}
    async def put(self, key, value):
        await self.each(self.nodes, self.keep, key, value)
    async def get(self, key):
        return self.store.get(key)
    async def keep(self, key, value):
        MORE
        self.store.setdefault(key, value)
"""
SHAPES = {
    "a log of objects": ("self.disk.log.append(Entry(key, value))", "put k# v# via n1"),
    "a row for each key": ("self.disk[key] = [value]", "put k# v# via n1"),
    "a dict in memory": ("self.seen[key] = [value]", "put k# v# via n1"),
    "faults": ("self.now()", "cut from n1 to n2; skew n3 1ms; put k# v# via n3; heal"),
}


@pytest.fixture(autouse=True)
def _small_limits(monkeypatch):
    """So a short run already has values that are too large to copy whole."""
    monkeypatch.setattr("kvlab.explain.recording.value_snapshots.PARTS_MAX", 80)
    monkeypatch.setattr("kvlab.explain.recording.change_detection.RECENT_ROWS", 5)


def lines_run_by(function):
    """Count the lines of Python that a function runs, in any file."""
    count = 0

    def trace(*_):
        nonlocal count
        count += 1
        return trace

    tracer = sys.gettrace()
    sys.settrace(trace)
    try:
        function()
    finally:
        sys.settrace(tracer)
    return count


@pytest.mark.corpus
@pytest.mark.parametrize("shape", SHAPES)
def test_each_forty_more_keys_add_the_same_work(scenario_of, monkeypatch, shape):
    line, each_key = SHAPES[shape]
    parts_copied = []
    copy = sys.modules["kvlab.explain.recording.value_snapshots"]._Copier.copy  # noqa: SLF001
    monkeypatch.setattr(
        "kvlab.explain.recording.value_snapshots._Copier.copy",
        lambda *parts: parts_copied.append(1) or copy(*parts),
    )

    def work(keys):
        lines = [each_key.replace("#", str(number)) for number in range(keys)]
        lines += ["put k0 new via n1", "get k0 via n2", "check linearizable"]
        parts_copied.clear()
        replay = replay_of(scenario_of(FORGETS_SECOND_WRITES.replace("MORE", line), "; ".join(lines), ENTRY))
        recording = replay.record.work, len(parts_copied)
        return *recording, lines_run_by(
            lambda: explained(violation_of(replay.report.failure), replay.record, Findings(replay)).steps[0]
        )

    for of_40, of_80, of_120 in zip(work(40), work(80), work(120), strict=True):
        assert of_120 - of_80 < 1.1 * (of_80 - of_40)  # a square would add 1.67 times as much
