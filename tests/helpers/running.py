"""A plugin for pytest: which tests `make test` runs, in which order all run, and on how many workers."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from xdist.scheduler import LoadFileScheduling

TESTS = Path(__file__).parents[1]

LONG = (
    "projects/test_sample_solutions.py", "explain/test_against_events.py", "fuzz/test_adversary.py",
    "fuzz/test_finds_design_bugs.py", "cases/test_repairs.py", "fuzz/test_hard_workloads.py",
    "explain/test_real_bugs.py", "projects/test_check_messages.py", "lab/book/test_cases.py",
    "fuzz/test_finds_stage_bugs.py", "course/test_student_workflow.py", "cli/test_tty_and_pipe_output.py",
    "pitfalls/test_pitfalls.py", "chapters/test_starters_and_solutions.py", "chapters/test_demos.py",
    "cli/test_scorecard.py", "process/test_up_command.py", "chapters/test_exercises.py", "lab/test_serve.py",
    "lab/demo/test_demo.py", "course/test_all_pieces_together.py", "released/test_pieces_and_workspaces.py",
    "released/test_scenarios_and_recordings.py", "process/test_node_lifecycle.py", "lab/test_terminal.py",
    "lab/book/test_screen.py", "web/test_exercises.py", "lab/picture/test_picture.py",
    "world/test_contract.py", "stages/test_stages.py", "lab/test_lab.py", "course/test_code_restrictions.py",
    "grade/test_autograder.py", "cli/test_module_shadowing.py", "web/test_cluster.py",
)  # fmt: skip
"""The files that take longest. They start first, so no worker is left alone with one at the end."""


def _part(item: pytest.Item) -> str:
    marks = {mark.name for mark in item.iter_markers()}
    return "rest" if marks & {"processes", "long"} and "smoke" not in marks else "first"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--part", choices=["first", "rest"], help="only the tests of `make test`, or the others")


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
    places = {TESTS / name: place for place, name in enumerate(LONG)}
    items.sort(key=lambda item: places.get(item.path, len(LONG)))
    if part := config.option.part:
        config.hook.pytest_deselected(items=[item for item in items if _part(item) != part])
        items[:] = [item for item in items if _part(item) == part]
