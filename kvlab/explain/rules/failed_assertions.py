"""Rules for an `expect` line that looks into one node: at a copy, at its number of keys, or at a belief."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby

from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.recording.steps import Assignment, StepKind, StepOrder, StepPhase, Variable
from kvlab.explain.recording.value_snapshots import MISSING, entry_for, is_whole
from kvlab.explain.statement import CHANGES_MAX, Statement, about_changes, about_step
from kvlab.explain.text.words import name_of, occasion, short, where
from kvlab.script.conditions import HeldIs, KeysAre, Sees


def stored_there(findings: Findings) -> Iterator[Statement]:
    """Tell how that node got the copy that it has, and maybe which other keys came and went.

    n2 gets keep from n1 and sets store['k'] = 'milk' (line 18).
    """
    condition = findings.condition
    if not isinstance(condition, HeldIs | KeysAre):
        return
    changes = _last_changes(findings, str(condition.node))
    rows = [change for change in changes if change.variable.place == "store"]
    if of_the_key := [row for row in rows if row.variable == findings.place]:
        yield about_changes(findings, of_the_key[:1])
    if findings.follows_all_keys:
        come_or_go = (row for row in rows if row.old is MISSING or row.new is MISSING)
        for _, of_a_step in groupby(come_or_go, key=lambda row: row.step):
            yield about_changes(findings, [*of_a_step][:CHANGES_MAX])


def last_news(findings: Findings) -> Iterator[Statement]:
    """Tell where a node with a wrong belief has last changed what it has about that peer.

    n1 gets hear from n2 and sets self.heard['n3'] = 800 (line 13). That stays so until the end.
    """
    if not isinstance(sees := findings.condition, Sees):
        return
    node, peer = str(sees.node), str(sees.other)
    last: dict[Variable, Assignment] = {}
    for change in findings.changes:
        if change.step.node == node and entry_for(peer, change.old) != entry_for(peer, change.new):
            last[change.variable] = change
    followed = [
        change
        for change in last.values()
        if is_whole(change.new) and (node, change.variable) not in findings.record.unfollowed
    ]
    for step in sorted({change.step for change in followed}, key=lambda step: -step.index):
        changes = [change for change in followed if change.step is step]
        deeds = ", then ".join(_deed(change, peer) + where(change.stack) for change in changes)
        words = f"{'starts and ' if step.is_start else occasion(step)}{deeds}. That stays so until the end."
        yield about_step(step, words, *(change.stack for change in changes), changes=changes)


def last_message(findings: Findings) -> Iterator[Statement]:
    """Tell from when on that node hears nothing from the peer itself.

    n1 gets its last message from n3.
    """
    if not isinstance(sees := findings.condition, Sees):
        return
    node, peer = str(sees.node), str(sees.other)
    theirs = [
        one for one in findings.record.transits.values() if (one.sent.node, one.sent.to) == (peer, node)
    ]
    last_ms = max((ms for transit in theirs for ms in transit.arrivals_ms), default=0.0)
    before = [step for step in findings.steps if step.ms <= last_ms]
    order = StepOrder(len(before) - 1, StepPhase.MESSAGE)
    words = f"its last message from {peer}" if last_ms else f"no message from {peer} from here on"
    yield Statement(last_ms, order, node, f"{node} gets {words}.")


def _deed(change: Assignment, peer: str) -> str:
    name, entry = name_of(change.variable), entry_for(peer, change.new)
    if entry is MISSING:
        return f"drops {peer!r} from {name}"
    return (
        f"sets {name}[{peer!r}] = {short(entry)}"
        if isinstance(change.new, dict)
        else f"adds {peer!r} to {name}"
    )


def _last_changes(findings: Findings, node: str) -> Iterator[Assignment]:
    """A restart and a rot have their own rules."""
    for change in reversed(findings.changes):
        if change.step.node == node and change.step.kind in (StepKind.CALLED, StepKind.BACKGROUND):
            yield change
