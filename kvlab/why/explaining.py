"""Explain a scenario in which a design fails: run it to find the failure, and again to record its steps."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Mapping, Sequence
from itertools import islice
from pathlib import Path

from msgspec.structs import replace

from kvlab import stages
from kvlab.check.history import Operation, certainly_older
from kvlab.check.writes import latest_acknowledged
from kvlab.config import ClusterConfig
from kvlab.design.node_host import NodeHost
from kvlab.errors import KvlabError, listed
from kvlab.promises import GUARANTEES
from kvlab.script.commands import Expect, WaitUntil
from kvlab.script.conditions import Condition, GetIs, ResultIs
from kvlab.script.parse import Scenario
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.step import Step
from kvlab.why.explanation import COLUMNS, ROWS, Explanation, Moment
from kvlab.why.faults import in_brief
from kvlab.why.hooks import RecordedWorld
from kvlab.why.plot import Plot, Row
from kvlab.why.record import LABEL, LOG, Record
from kvlab.why.values import contains, short
from kvlab.why.words import deed, value_of
from kvlab.world.host import host_class
from kvlab.world.sim import SimWorld
from kvlab.world.sim.loop import StuckError

PEOPLE = ("Ann", "Ben", "Cleo", "Dan", "Eve", "Finn", "Gus", "Hana", "Ivo")
ENDS_WITHIN_MS = 3_600_000
TRIED_MAX = 30
"""How many sentences we try to fit on the page."""
TOGETHER_MS = 10
"""Nodes that do the same within this time share a sentence."""


def explain(
    scenario: Scenario, config: ClusterConfig | None = None, *, passed: bool = False
) -> Explanation | None:
    """Return None unless this is a `kvlab.Node` that starts and fails, with a step to tell.

    With `passed`, explain the last operation even if no line fails.
    """
    config = config or config_of(scenario)
    if not issubclass(host_class(config), NodeHost):
        return None
    stage = replace(stages.find(config.stage), host="node")
    try:
        why = _explained(scenario, replace(config, stage=stage), passed)
    except (KvlabError, StuckError):  # there is no last line to explain, and the caller has seen this error
        return None
    return why if why and why.moments else None


def _explained(scenario: Scenario, config: ClusterConfig, passed: bool) -> Explanation | None:
    plain = SimWorld(config)
    plain.tell_prints()
    report = _played(scenario, plain)
    if report.holds and not plain.bug and not (passed and report.history):
        return None
    wrong = None if plain.bug else _wrong(scenario, report)
    record = Record(plain.stage.file, 0.01 + (wrong.end_ms if wrong else plain.at_ms()))
    _played(scenario, recorded := RecordedWorld(config, record), record)
    if record.shared or bool(recorded.bug) != bool(plain.bug):  # our sentences would be false
        return None
    if plain.bug:
        return _chosen(Plot(record, report.steps, b"", (), None, None), f"{plain.bug}.", report)
    key = wrong.key if wrong else getattr(_condition(scenario, report), "key", None) or _disputed(record)
    missed = _missed(report, key, wrong)
    proof = report.failure.witness if report.failure and report.failure.wrong else ()
    ops = [op for op in dict.fromkeys([*proof, missed]) if op and op != wrong]
    ops = sorted(ops, key=lambda op: op.start_ms) + ([wrong] if wrong else [])
    return _chosen(Plot(record, report.steps, key, ops, wrong, missed), "", report)


def _played(scenario: Scenario, world: SimWorld, record: Record | None = None) -> Report:
    """Run up to the first crash, or to the end of the record. Then the report has only the steps."""
    done: list[Step] = []

    def end_at_a_crash(_: object) -> None:
        if world.bug and not task.cancelling():
            task.cancel()

    async def main() -> Report:
        async with world:
            world.watch(end_at_a_crash, traffic=False)
            return await run_scenario(scenario, world, watch=done.append)

    before = sys.gettrace(), sys.breakpointhook
    sys.breakpointhook = lambda *_, **__: None  # you have seen this run already
    sys.settrace(record.trace if record else None)
    try:
        task = world.loop.create_task(main())
        world.loop.call_at((record.until_ms if record else ENDS_WITHIN_MS) / 1000, task.cancel)
        return world.run(task)
    except asyncio.CancelledError:
        return Report(tuple(done), 0, world.at_ms())
    finally:
        sys.settrace(before[0])
        sys.breakpointhook = before[1]


def _condition(scenario: Scenario, report: Report) -> Condition | None:
    """Return what the line that fails has asked for."""
    lines = [one.command for one in scenario.lines if report.failure and one.number == report.failure.line]
    return next((line.condition for line in lines if isinstance(line, Expect | WaitUntil)), None)


def _wrong(scenario: Scenario, report: Report) -> Operation | None:
    if report.failure and not isinstance(_condition(scenario, report), GetIs | ResultIs):
        return report.failure.wrong
    return report.history[-1] if report.history else None


def _missed(report: Report, key: bytes, wrong: Operation | None) -> Operation | None:
    """Return the write that a checker has named, or else the last one that a client has heard ok for."""
    if report.failure is None or report.failure.wrong or (wrong and wrong.outcome != "ok"):
        return report.failure.missed if report.failure else None
    latest = latest_acknowledged([op for op in report.history if op.key == key and op is not wrong])
    return next((op for op in reversed(latest) if not wrong or value_of(op) != value_of(wrong)), None)


def _disputed(record: Record) -> bytes:
    """Return the first key on which the nodes disagree."""
    stores = [dict.copy(node.store) for node in record.nodes.values()]
    keys = sorted(key for store in stores for key in store if any(store[key] != of.get(key) for of in stores))
    return keys[0].encode(errors="surrogateescape") if keys else b""


def _headline(ops: Sequence[Operation], plot: Plot, report: Report, clients: Mapping[str, str]) -> str:
    said: list[str] = []
    for before, op in zip([None, *ops], ops, strict=False):
        when = "" if before is None else "Meanwhile, "
        if before and before.end_ms < op.start_ms:
            when = "Later, " if len(said) % 2 else "After that, "
        elif before and op.end_ms < before.start_ms:
            when = "Before that, "
        said.append(f"{when}{clients[op.session.split()[0]]} {deed(op, with_key=before is None)}.")
    if (failure := report.failure) is None:
        return " ".join(said)
    if failure.wrong and failure.expected in GUARANTEES:
        return " ".join([*said, f"That breaks {failure.expected}."])
    wrong, missed = plot.wrong, plot.missed
    if wrong and missed and wrong.kind == "get" and missed.before(wrong):
        same_key = [op for op in report.history if op.key == wrong.key]
        if certainly_older(same_key, next(iter(wrong.found), None), missed):
            return " ".join([*said, "That read misses the write."])
    found = failure.found.removeprefix(f"{failure.verdict}: ")
    if failure.expected in GUARANTEES:
        return " ".join([*said, f"The end breaks {failure.expected}: {found}."])
    return " ".join([*said, f"Expected {failure.expected}, but found {found.rstrip('.')}."])


def _chosen(plot: Plot, crash: str, report: Report) -> Explanation:
    """Take each sentence that still fits on the page, but only one for a step."""
    rows: list[Row] = []
    offered = [*islice(plot.rows(), TRIED_MAX)]
    nodes = [op.session.split()[0] for op in plot.ops] + [op.session.split()[0] for op in report.history]
    nodes = [*dict.fromkeys(filter(None, [*nodes, *plot.record.nodes]))]
    clients = {node: PEOPLE[at] if at < len(PEOPLE) else f"client {at + 1}" for at, node in enumerate(nodes)}
    file = Path(plot.record.file).name
    uses = [
        f"{clients[node]} uses {node}" for node in dict.fromkeys(op.session.split()[0] for op in plot.ops)
    ]
    legend = f"{f'{listed(uses)}. ' if uses else ''}Lines are in {file}."
    bare = Explanation(crash or _headline(plot.ops, plot, report, clients), file, (), (), clients, legend)
    bare = replace(bare, ending=_ending(plot))
    for row in offered:
        told = any((row.node, row.order) == (one.node, one.order) and not row.whole for one in rows)
        more = [*rows, row]
        page = replace(bare, moments=_moments(more, clients), others=in_brief(plot.untold(more)))
        if not told and len(page.lines(COLUMNS, 1000)) <= ROWS:
            rows = more
    return replace(bare, moments=_moments(rows, clients, plot), others=in_brief(plot.untold(rows)))


def _moments(rows: Sequence[Row], clients: Mapping[str, str], plot: Plot | None = None) -> tuple[Moment, ...]:
    moments, ahead = [], sorted(rows, key=lambda row: (row.order, row.ms))
    while ahead:
        first = ahead[0]
        alike = [row for row in ahead if row.text == first.text and row.ms < first.ms + TOGETHER_MS]
        alike = [first] if first.client else alike
        ahead = [row for row in ahead if not any(row is one for one in alike)]
        text = first.text.replace("{}", clients[first.client], 1) if first.client else first.text
        text = text if first.whole else f"{first.node} {text}"
        if others := sorted({row.node for row in alike} - {first.node}):
            text += f" {listed(others)} {'do' if others[1:] else 'does'} the same."
        state = plot.state(first.order) if plot else {}
        held = {node: {str(name): short(of, 200) for name, of in own.items()} for node, own in state.items()}
        changed = tuple(str(one.variable) for one in first.changes)
        lines, rank = tuple(dict.fromkeys(first.lines)), min(map(rows.index, alike))
        moments.append(Moment(first.ms, text, first.node, lines, changed, held, rank))
    return tuple(moments)


def _ending(plot: Plot) -> tuple[tuple[str, ...], ...]:
    """Show the key, and whether the nodes differ in their roles and logs."""
    end = len(plot.steps) - (0.6 if plot.last else 0)  # a kill after the last step has the order - 0.5
    state, down = plot.state(end), plot.down(end)
    rows = [("At the end", *(f"{node} (down)" if node in down else node for node in state))]
    for name in (plot.place, LABEL, LOG):
        values = [own.get(name, "") for own in state.values()]
        row = ["-" if value == "" else short(value) for value in values]
        if name == LOG and plot.value:
            has = [contains(own.get(LOG), plot.value) for own in state.values()]
            row = [f"{'has' if one else 'no'} {short(plot.value)}" for one in has]
        if len(set(row)) > 1 or (name == plot.place and name.key):
            rows.append((str(name), *row))
    return tuple(rows) if rows[1:] else ()
