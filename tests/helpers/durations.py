"""A plugin for pytest: `--record-durations` writes how long each file's tests take, for running.py."""

from __future__ import annotations

import json
import os
from collections import Counter, defaultdict
from pathlib import Path

import pytest

from tests.helpers import corpus

Durations = dict[str, dict[str, float]]
"""Seconds by file, and then by part. A file has only the parts in which it has tests."""


def _file(config: pytest.Config) -> Path:
    return config.rootpath / "tests" / "durations.json"


def recorded(config: pytest.Config) -> Durations:
    return json.loads(_file(config).read_text(encoding="utf-8")) if _file(config).exists() else {}


def part_of(marks: set[str]) -> str:
    """Return "first" for a test of `make test`, and "rest" for one of `make test-rest`."""
    return "rest" if marks & {"processes", "long"} and "smoke" not in marks else "first"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--record-durations", action="store_true", help="update tests/durations.json")


def pytest_configure(config: pytest.Config) -> None:
    if not config.option.record_durations or hasattr(config, "workerinput"):
        return
    option = config.option
    if option.part or option.keyword or option.markexpr or any("::" in word for word in config.args):
        raise pytest.UsageError("--record-durations needs whole files: leave out --part, -k, -m and `::`.")
    if os.environ.get(corpus.VARIABLE):
        raise pytest.UsageError(f"--record-durations needs whole files: unset {corpus.VARIABLE}.")
    config.pluginmanager.register(Recorder(config))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item):
    """Note the test's part in its report, which is all that a worker sends."""
    report = yield
    report.part = part_of({mark.name for mark in item.iter_markers()})
    return report


class Recorder:
    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._seconds: dict[str, Counter[str]] = defaultdict(Counter)

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        part = getattr(report, "part", "rest")  # the report of a crashed worker has none
        self._seconds[report.nodeid.partition("::")[0]][part] += report.duration

    def pytest_sessionfinish(self, exitstatus: int) -> None:
        """Replace the rows of the files that ran. After a failure, some of their tests may not have run."""
        if exitstatus != pytest.ExitCode.OK:
            return
        rows = [
            f"{json.dumps(file)}: {json.dumps({part: round(parts[part], 1) for part in sorted(parts)})}"
            for file, parts in sorted((recorded(self._config) | self._seconds).items())
            if (self._config.rootpath / file).exists()
        ]
        _file(self._config).write_text("{\n" + ",\n".join(rows) + "\n}\n", encoding="utf-8")
