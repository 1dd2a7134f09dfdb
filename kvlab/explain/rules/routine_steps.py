"""Rules that tell a run whether it fails or not. A page has no room for them, but a timeline may."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.explain.analysis.describe_faults import lines_run
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import StepKind
from kvlab.explain.rules.outcome import about_answer
from kvlab.explain.statement import CHANGES_MAX, Statement, about_changes
from kvlab.script.commands import Heal, Partition, Resume, Say


def narration(findings: Findings) -> Iterator[Statement]:
    """Repeat each `say` line, the last one first.

    Ann puts milk in her cart. Then you restart the server.
    """
    lines = lines_run(findings.report.steps)
    for index in reversed(findings.event_of_line):
        if isinstance(command := lines[index].command, Say):
            yield _about_line(findings, index, command.text)


def other_lines(findings: Findings) -> Iterator[Statement]:
    """Tell where a partition or a pause ends, and where a partition begins that hits no message.

    The network works again.
    """
    lines = lines_run(findings.report.steps)
    for index in reversed(findings.event_of_line):
        match lines[index].command:
            case Partition() as cut if all(fault.line != index for fault in findings.faults):
                yield _about_line(findings, index, f"The network is cut: {str(cut).partition(' ')[2]}.")
            case Heal():
                yield _about_line(findings, index, "The network works again.")
            case Resume(node):
                yield _about_line(findings, index, f"{node} goes on.")


def _about_line(findings: Findings, index: int, text: str) -> Statement:
    order, event = findings.record.events[findings.event_of_line[index]]
    return Statement(event.at_ms, order, "", text, scenario_line=index)


def answers(findings: Findings) -> Iterator[Statement]:
    """Tell what the clients hear, the last answer first. Leave out a read that ends like the one before it.

    n1 tells Ann that the write of 'milk' is ok.
    """
    ops = [op for op in findings.report.history if findings.is_followed(op.key)]
    results = [(op.kind, op.key, op.outcome, op.found) for op in ops]
    for at, op in reversed([*enumerate(ops)]):
        is_repeat = op.kind == "get" and 0 < at < len(ops) - 1 and results[at] == results[at - 1]
        if not is_repeat and (statement := about_answer(findings, op)):
            yield statement


def copies(findings: Findings) -> Iterator[Statement]:
    """Tell each change of a store, the last one first.

    n2 gets keep from n1 and sets store['k'] = 'milk' (line 18).
    """
    for step in reversed(findings.steps):
        rows = [change for change in findings.changes_of[step] if change.variable.place == "store"]
        rows = [row for row in rows if row.variable == findings.place or findings.follows_all_keys]
        if rows and step.kind in (StepKind.CALLED, StepKind.BACKGROUND):
            yield about_changes(findings, rows[:CHANGES_MAX])
