"""Events name the line of the stage's file where they happened. The lab's code tab marks it."""

from __future__ import annotations

import ast
from contextlib import suppress
from pathlib import Path

import pytest

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.errors import OperationError
from kvlab.trace.events import AnyEvent, OpEnded, Removed, Sent, Stored
from kvlab.world.world import World
from tests.helpers.worlds import run_in


def told_by(stage: int, *, kind: str = "sim", dead: int = 0) -> list[AnyEvent]:
    """Put, get and delete a key through n1, with this many dead nodes. Return the events."""
    told: list[AnyEvent] = []

    async def body(world: World) -> None:
        for node in world.members()[1 : 1 + dead]:
            await world.kill(node)
        for doing in (
            world.put(b"k", b"v", via="n1"),
            world.get(b"k", via="n1"),
            world.delete(b"k", via="n1"),
        ):
            with suppress(OperationError):
                await doing

    config = ClusterConfig(stage=stage, nodes=3, timeout_ms=200)
    run_in(kind, checked(config), body, told)
    return told


def method_at(stage: int, file: str, line: int) -> str:
    """Return the innermost method around this line. "" is the stage's own file."""
    folder = Path(stages.__file__).parent
    own = stages.find(stage).path.split(":")[0].rpartition(".")[2]
    tree = ast.parse((folder / (file or f"{own}.py")).read_text(encoding="utf-8"))
    methods = [
        node
        for node in ast.walk(tree)
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
        and node.lineno <= line <= (node.end_lineno or 0)
    ]
    return max(methods, key=lambda node: node.lineno).name if methods else ""


def places(told: list[AnyEvent], stage: int) -> set[tuple[str, str]]:
    """Return (type of event, method) for each event that belongs to an operation and has a line."""
    found = set()
    for event in told:
        if isinstance(event, Sent | Stored | Removed | OpEnded) and event.op and event.line:
            name = event.kind if isinstance(event, Sent) else type(event).__name__
            found.add((name, method_at(stage, event.file, event.line)))
    return found


STORED = {("Stored", "on_keep"), ("Removed", "on_keep")}
MIRRORED = {("Keep", "write"), ("Stored", "write"), ("Removed", "write")}
METHODS = {
    1: {("Stored", "put"), ("Removed", "delete")},
    2: MIRRORED,
    3: {("Stored", "on_keep"), ("Removed", "on_drop")},
    4: {("Keep", "put"), ("Drop", "delete"), ("Stored", "on_keep"), ("Removed", "on_drop")},
    5: STORED | {("Keep", "write"), ("Fetch", "collect")},
    **dict.fromkeys((6, 7, 8, 9), STORED | {("Keep", "write"), ("Fetch", "read")}),
}


@pytest.mark.long
@pytest.mark.parametrize("stage", list(METHODS))
def test_sent_and_stored_events_name_the_method_that_was_running(stage: int) -> None:
    assert places(told_by(stage), stage) == METHODS[stage]


def test_a_read_that_needs_other_nodes_asks_them_in_get() -> None:
    """With three nodes in stage 4, each has every key. Only a larger cluster has nodes that don't."""
    told: list[AnyEvent] = []

    async def body(world: World) -> None:
        replicas = await world.replicas(b"k")
        stranger = next(node for node in world.members() if node not in replicas)
        await world.get(b"k", via=stranger)

    run_in("sim", checked(ClusterConfig(stage=4, nodes=5)), body, told)
    assert places(told, 4) == {("Fetch", "get")}


def test_an_error_names_the_line_that_raised_it() -> None:
    told = told_by(5, dead=2)
    ended = {event.kind: event for event in told if isinstance(event, OpEnded)}
    lines = Path(stages.find(5).load().__init__.__code__.co_filename).read_text(encoding="utf-8").splitlines()
    assert "raise acks.missing" in lines[ended["put"].line - 1]
    assert "raise answers.tally.missing" in lines[ended["get"].line - 1]


@pytest.mark.processes
def test_processes_report_the_same_lines_as_the_simulator() -> None:
    assert places(told_by(5, kind="process"), 5) == places(told_by(5), 5)


def test_events_without_an_operation_have_no_line() -> None:
    told: list[AnyEvent] = []

    async def body(world: World) -> None:
        await world.sleep(1.0)  # meanwhile, the nodes gossip

    run_in("sim", checked(ClusterConfig(stage=7, nodes=3)), body, told)
    background = [event for event in told if isinstance(event, Sent)]
    assert background
    assert not any(event.line for event in background)
