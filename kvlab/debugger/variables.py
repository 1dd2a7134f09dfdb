"""List what a server has at one place of the run: what has just changed first, and then all the rest."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any

from kvlab.debugger.line_values import locals_after
from kvlab.debugger.sequence_diagram import time_text
from kvlab.debugger.view_model import ServerVariables, VariableGroup
from kvlab.explain.analysis.failure_facts import Variables
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import Place
from kvlab.explain.recording import value_snapshots
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.steps import LOG, Assignment, Variable
from kvlab.explain.recording.value_snapshots import MISSING, UNSEEN, Field, are_same, changed_part, leaves
from kvlab.explain.text.words import full_text, name_of, short
from kvlab.text.cells import without_controls
from kvlab.trace.events import NodeLeft

BRIEF_ROOM, BRIEF_ROWS = 70, 8
"""Next to the code: about how many characters a value gets, and how many rows a group."""
LONG_ROW = 400
"""Characters from which on a value comes last in its group, so it hides no others."""
TITLES = {"self": "Attributes", "store": "self.store", "disk": "self.disk", "log": "self.disk.log"}
PARTIAL = "kvlab has recorded only a part of this run, so these values may be out of date."


class VariableLists:
    def __init__(self, record: Record, key: str, state: NodeState) -> None:
        self._record, self._key, self._state = record, key, state
        self._changes_of: dict[str, list[int]] = defaultdict(list)  # indexes into those of the record
        for index, change in enumerate(self._record.changes):
            is_our_empty_log = change.variable == LOG and change.old is MISSING and not change.new
            if change.variable.place in TITLES and not is_our_empty_log:
                self._changes_of[change.step.node].append(index)
        self._texts: dict[tuple[int, bool], tuple[Any, str]] = {}  # by id. The value keeps that id in use

    def of(self, node: str, place: Place, *, in_full: bool) -> ServerVariables:
        variables = self._state.at(place.moment).get(node, {})
        title = f"{node} at {time_text(place.moment.position.ms)}"
        if stop := self._state.down(place.moment).get(node):
            title += f": {'removed' if isinstance(stop, NodeLeft) else 'dead'}, with what it has saved"
        groups = [*self._groups(node, place, variables, in_full)]
        if self._record.is_partial:
            groups.insert(0, VariableGroup("Note", (PARTIAL,)))
        return ServerVariables(node, title, (*groups,))

    def _groups(
        self, node: str, place: Place, variables: Variables, in_full: bool
    ) -> Iterator[VariableGroup]:
        def group(title: str, values: Mapping[Any, Any]) -> VariableGroup:
            shown = islice(values.items(), None if in_full else BRIEF_ROWS)
            rows = [f"{_name(name, in_full)} = {self._text(value, in_full)}" for name, value in shown]
            if title not in (TITLES["store"], TITLES["disk"]):  # there, the order means something
                rows.sort(key=lambda row: len(row) > LONG_ROW)
            more = [f"and {len(values) - len(rows):,} more"] if len(rows) < len(values) else []
            return VariableGroup(title, (*rows, *more) or ("(empty)",))

        yield from self._changes(node, place, in_full)
        execution = place.execution
        if execution is not None and execution.node == node and (values := locals_after(execution)):
            yield group(f"Variables of {execution.call.function.name}", values)
        by_place: dict[str, Variables] = {name: {} for name in TITLES}
        for variable, value in variables.items():
            if variable.place in TITLES:
                by_place[variable.place][variable] = value
        rows = by_place["store"] | by_place["disk"]
        about = {row: value for row, value in rows.items() if self._is_about_the_key(row)}
        if about and len(about) < len(rows):
            yield group(f"Saved about {short(self._key)}", about)
        for name in ("store", "disk", "self") if len(rows) <= BRIEF_ROWS else ("self", "store", "disk"):
            yield group(TITLES[name], by_place[name])
        if variables.get(LOG):
            yield group(TITLES["log"], by_place["log"])

    def _changes(self, node: str, place: Place, in_full: bool) -> Iterator[VariableGroup]:
        """Yield what has changed while the line ran, or else in the node's last step with a change."""
        changes, indexes = self._record.changes, self._changes_of[node]
        if not (end := bisect_left(indexes, place.moment.changes)):
            return
        last, start = changes[indexes[end - 1]], end
        title = f"Last change, at {time_text(last.step.ms)}"
        if place.execution is not None:
            start = bisect_left(indexes, self._state.changes_before(place.execution), hi=end)
        if place.execution is not None and start < end:
            title = f"Changed while line {place.execution.statement.line} ran"
        else:
            while start > 0 and changes[indexes[start - 1]].step is last.step:
                start -= 1
        firsts: dict[Variable, Assignment] = {}
        lasts: dict[Variable, Assignment] = {}
        for change in (changes[index] for index in indexes[start:end]):
            firsts.setdefault(change.variable, change)
            lasts[change.variable] = change
        if last.step.is_start and place.execution not in (change.by for change in lasts.values()):
            return  # a start sets everything, so it's no news
        rows: list[str] = []
        for change in islice(lasts.values(), None if in_full else BRIEF_ROWS):
            rows += self._change_rows(firsts[change.variable].old, change, in_full)
        if not in_full and len(lasts) > BRIEF_ROWS:
            rows.append(f"and {len(lasts) - BRIEF_ROWS:,} more")
        yield VariableGroup(title, tuple(rows), is_change=True)

    def _change_rows(self, old: Any, change: Assignment, in_full: bool) -> Iterator[str]:
        """Of a dict, name only the entries that differ."""
        name, new = _name(change.variable, in_full), change.new
        line = f" (line {change.by.statement.line})" if change.by else ""
        if not change.variable.is_saved:
            path, old, new = changed_part(old, new)
            name += "".join(
                f".{one.name}" if type(one) is Field else f"[{self._text(one, in_full)}]" for one in path
            )
        entries = [(name, old, new)]
        if isinstance(old, dict) and isinstance(new, dict) and UNSEEN not in old and UNSEEN not in new:
            keys = [
                key for key in {**old, **new} if not are_same(old.get(key, MISSING), new.get(key, MISSING))
            ]
            if 0 < len(keys) <= BRIEF_ROWS:
                entries = [
                    (f"{name}[{self._text(key, in_full)}]", old.get(key, MISSING), new.get(key, MISSING))
                    for key in keys
                ]
        for name, old, new in entries:
            yield (
                f"{name} is deleted{line}" if new is MISSING else f"{name} = {self._text(new, in_full)}{line}"
            )
            if old is not MISSING:
                yield f"  was {self._text(old, in_full)}"

    def _is_about_the_key(self, row: Variable) -> bool:
        return row.key == self._key or (isinstance(row.key, tuple) and self._key in row.key)

    def _text(self, value: Any, in_full: bool) -> str:
        if (known := self._texts.get((id(value), in_full))) is None:
            text = (
                full_text(value) + self._gap(value) if in_full else without_controls(short(value, BRIEF_ROOM))
            )
            known = self._texts[id(value), in_full] = value, text
        return known[1]

    def _gap(self, value: Any) -> str:
        if value is UNSEEN:
            return " (kvlab doesn't know this value)"
        if not any(leaf is UNSEEN for leaf in leaves(value)):
            return ""
        parts, levels = value_snapshots.PARTS_MAX * self._record.effort.parts, value_snapshots.DEPTH_MAX
        return f" (... is left out: kvlab copies at most {parts:,} parts and {levels} levels of a value)"


def _name(variable: Variable | str, in_full: bool) -> str:
    if isinstance(variable, str):
        return variable
    if in_full and variable.place in ("store", "disk"):
        return f"{variable.place}[{full_text(variable.key)}]"
    return without_controls(name_of(variable))
