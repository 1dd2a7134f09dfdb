"""The table of stages, and what you hear if a stage isn't in it."""

from __future__ import annotations

import ast
import difflib
from itertools import pairwise
from pathlib import Path
from typing import get_args, get_origin

import pytest
from click.testing import CliRunner

from kvlab.cli.describe_stages import diff_command
from kvlab.config import ClusterConfig
from kvlab.errors import UserError
from kvlab.messages import AnyRequest
from kvlab.stages import STAGES, find
from kvlab.world.sim import SimWorld

FILES = sorted((Path(__file__).parents[2] / "kvlab" / "stages").glob("s[01][0-9]_*.py"))
LINES_MAX = 175
NEW_MAX = 95
"""Lines that a stage may have, and that may be new in it below its header. More belong in a component."""
COMPLETE = FILES[:6]
"""These stages are complete files. Each of the others extends the one before."""


def code(path: Path) -> list[str]:
    """The lines below the header."""
    text = path.read_text(encoding="utf-8")
    return text.splitlines()[ast.parse(text).body[0].end_lineno :]


@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_a_stage_is_one_short_file(path: Path) -> None:
    assert len(FILES) == len(STAGES)
    assert len(path.read_text(encoding="utf-8").splitlines()) <= LINES_MAX


@pytest.mark.parametrize(("before", "after"), list(pairwise(COMPLETE)), ids=lambda path: path.stem)
def test_a_stage_adds_few_lines_to_the_one_before(before: Path, after: Path) -> None:
    changes = difflib.unified_diff(code(before), code(after), n=0, lineterm="")
    new = [line for line in changes if line.startswith("+") and not line.startswith("+++")]
    assert 0 < len(new) <= NEW_MAX


@pytest.mark.parametrize("number", [7, 8, 9])
def test_a_later_stage_contains_only_what_it_adds(number: int) -> None:
    before, stage = find(number - 1).load(), find(number).load()
    assert stage.__bases__ == (before,)
    assert len(code(FILES[number - 1])) <= 60


def test_an_unknown_stage_is_refused_with_a_list_of_stages() -> None:
    with pytest.raises(UserError) as caught:
        find(11)
    said = str(caught.value)
    assert said.startswith("there is no stage 11. The stages are 1 hashmap, 2 cap, 3 ring")
    assert all(f"{number} {stage.name}" in said for number, stage in enumerate(STAGES, start=1))


@pytest.mark.parametrize(
    ("older", "newer", "files"),
    [
        (3, 4, ["s03_ring.py", "s04_replication.py"]),
        (8, 9, ["(no file)", "s09_merkle.py"]),
        (5, 7, ["s05_quorum.py", "s06_clocks.py", "(no file)", "s07_gossip.py"]),
        (9, 8, ["s09_merkle.py", "(no file)"]),
    ],
)
def test_diff_shows_the_files_that_change(older: int, newer: int, files: list[str]) -> None:
    shown = CliRunner().invoke(diff_command, [str(older), str(newer)]).output.splitlines()
    assert [line[4:] for line in shown if line.startswith(("--- ", "+++ "))] == files


def answered(number: int) -> set[type]:
    """The types of requests that a node of this stage answers."""
    world = SimWorld(ClusterConfig(stage=number))

    async def main() -> set[type]:
        async with world:
            return set(world.host("n1").node.handlers)

    return world.run(main())


def test_every_request_is_answered_by_a_stage_and_those_after_it() -> None:
    known = {get_origin(kind) or kind for kind in get_args(AnyRequest)}
    assert set().union(*map(answered, range(1, 11))) == known
    for stage in STAGES:
        declared = {kind for kind in known if kind.__name__ in stage.messages}
        assert answered(stage.number) == declared, stage.title
    for number in (7, 8, 9):
        assert answered(number) > answered(number - 1)
