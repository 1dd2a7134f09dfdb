"""A plugin for pytest: which tests `make test` runs, in which order all run, and on how many workers."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from xdist.scheduler import LoadFileScheduling

from tests.helpers.durations import Durations, part_of, recorded

DURATIONS = pytest.StashKey[Durations]()


def _durations(config: pytest.Config, file: Path) -> dict[str, float]:
    """Return the recorded seconds of each part of this file. A new file has none."""
    return config.stash[DURATIONS].get(file.as_posix().removeprefix(f"{config.rootpath.as_posix()}/"), {})


def _is_all_rest(config: pytest.Config, file: Path) -> bool:
    """Return whether this file had no test for `make test`, which then saves the time to collect it."""
    return _durations(config, file).keys() == {"rest"}


def _part(item: pytest.Item) -> str:
    if _is_all_rest(item.config, item.path):
        return "rest"  # also a test that is newer than the record, or no part would run it
    return part_of({mark.name for mark in item.iter_markers()})


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", choices=["first", "rest"], help="only the tests of `make test`, or the others")


def pytest_configure(config: pytest.Config) -> None:
    config.stash[DURATIONS] = recorded(config)


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    return True if config.option.part == "first" and _is_all_rest(config, collection_path) else None


@pytest.hookimpl(tryfirst=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """Start few workers for few tests: each takes seconds to import and collect them."""
    if len(config.args) == 1 and Path(config.args[0].partition("::")[0]).is_file():
        return 0
    if config.option.keyword:
        return 2
    if config.option.part == "first":
        return min(os.cpu_count() or 1, 4)  # these tests hardly ever wait
    return 4  # on two cores: much of the time is spent waiting for processes


class ByFileOrChapter(LoadFileScheduling):
    """Give each file to one worker. But each chapter of test_starters_and_solutions.py can go to another."""

    def _split_scope(self, nodeid: str) -> str:
        file, _, test = nodeid.partition("::")
        return (
            f"{file}[{test.partition('[')[2]}"
            if file.endswith("chapters/test_starters_and_solutions.py")
            else file
        )


def pytest_xdist_make_scheduler(config: pytest.Config, log) -> ByFileOrChapter | None:
    return ByFileOrChapter(config, log) if config.getvalue("dist") == "loadfile" else None


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Keep the tests of the chosen part. Long files start first, so no worker is left alone with one."""
    part = config.option.part
    if part:
        config.hook.pytest_deselected(items=[item for item in items if _part(item) != part])
        items[:] = [item for item in items if _part(item) == part]

    def seconds(item: pytest.Item) -> float:
        parts = _durations(config, item.path)
        return parts.get(part, 0) if part else sum(parts.values())

    items.sort(key=seconds, reverse=True)
