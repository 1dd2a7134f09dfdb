"""Put calls and executions into words: who has begun a call, and which values stand next to a line."""

from __future__ import annotations

import ast
import textwrap
from collections.abc import Iterator, Mapping
from functools import cached_property, partial
from typing import Any

from kvlab.errors import listed
from kvlab.explain.analysis.anomalies import handler_of
from kvlab.explain.analysis.expression_values import operands
from kvlab.explain.counterexample import NamedValue
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.source_index import SourceStatement, StatementKind
from kvlab.explain.recording.steps import (
    CLOCK,
    LABEL,
    Assignment,
    Call,
    CallEnd,
    CallMessage,
    Execution,
    StepKind,
    Transit,
)
from kvlab.explain.recording.value_snapshots import (
    MISSING,
    UNSEEN,
    Field,
    ObjectCopy,
    changed_part,
    is_whole,
)
from kvlab.explain.text.client_names import CUSTOMER
from kvlab.explain.text.times import spoken
from kvlab.explain.text.words import as_python, call_text, fits, hides_a_difference, name_of, short
from kvlab.text.cells import without_controls

VALUE_ROOM, ARGUMENT_ROOM, TEXT_ROOM = 60, 40, 28
"""About how many characters a value gets next to a line, as an argument, and if it's a string."""
AGE_SHOWN_FROM_MS = 20
"""A heading says how old its message is."""
_OUR_ERRORS = ("", "PieceError", "PieceFailed", "Endless")
VALUES_MAX, TURNS_MAX, OPERANDS_NEEDED, MESSAGES_MAX = 6, 6, 3, 2


class ExecutionWords:
    """`clients` are by operation. `about` has the texts whose entries to show of a long dict."""

    def __init__(
        self,
        record: Record,
        clients: Mapping[str, str],
        about: frozenset[str] = frozenset(),
        room: int = VALUE_ROOM,
        text_room: int = TEXT_ROOM,
    ) -> None:
        self._record, self._clients, self._about = record, clients, about
        self._room, self._text_room = room, text_room

    def code(self, statement: SourceStatement) -> tuple[str, ...]:
        lines = self._record.log.source.lines[statement.line - 1 : statement.last_line]
        text = textwrap.dedent("\n".join(lines).expandtabs(4))
        return tuple(without_controls(text).split("\n"))

    def heading(self, call: Call, *, has_waited: bool = False) -> str:
        """Say who has begun the outermost call: "n1 calls n2: keep('cart:42', 'milk')".

        If it `has_waited`, say that it goes on.
        """
        step = call.step
        if step.is_start:
            return f"{step.node} {'restarts' if step.kind is StepKind.RESTART else 'starts'}"
        called = call_text(call, partial(self._short, room=ARGUMENT_ROOM))
        if not call.has_its_start:
            called = f"{step.method}(...)"
        if step.kind is StepKind.ASKED:
            return f"kvlab asks {step.node}: {called}"
        if step.kind is StepKind.BACKGROUND:
            return f"{step.node}, in the background: {called}"
        if step.trigger is None:
            client = self._clients.get(step.op) or CUSTOMER
            if has_waited:
                name = CUSTOMER.lower() if client == CUSTOMER else client
                return f"{step.node} goes on for {name}: {called}"
            return f"{client} asks {step.node}: {called}"
        sender = step.trigger.step.node
        if has_waited:
            return f"{step.node} goes on for {sender}: {called}"
        again = " (a duplicate)" if step.is_repeat else ""
        if (
            (late_ms := step.ms - step.trigger.step.ms) >= AGE_SHOWN_FROM_MS
            and call.has_its_start
            and not step.earlier
        ):
            return f"{step.node} gets a call that {sender} sent {spoken(late_ms)} ago{again}: {called}"
        return f"{sender} calls {'itself' if sender == step.node else step.node}{again}: {called}"

    def outcome(self, execution: Execution) -> str:
        """Say how an execution has ended, if its values don't."""
        kind = execution.statement.kind
        if execution.raised is not MISSING:
            handler = handler_of(execution)
            caught = f", caught in line {handler.line}" if handler else ""
            error = getattr(execution.raised, "kind", "")
            return f"raises {'an error' if error in _OUR_ERRORS else error}{caught}"
        if kind is StatementKind.CONDITION and execution.enters is not None:
            return str(execution.enters)
        if kind is StatementKind.FOR and execution.enters is False:
            return "the loop ends" if execution.is_later_turn else "runs 0 times"
        if not execution.sent and self._record.still_waits(execution):
            return "still waits at the end"
        if _has_no_effect(execution):
            return "no change"
        receivers = [*dict.fromkeys(filter(None, map(self._receivers, execution.sent)))]
        return ", ".join(receivers[:MESSAGES_MAX]) + (", ..." if len(receivers) > MESSAGES_MAX else "")

    def values(self, execution: Execution) -> tuple[NamedValue, ...]:
        """Return what an execution has produced, and then what it has used."""
        values = dict(self._results(execution))
        first = execution.loop_start or execution
        if execution.loop_start and execution.enters is False:
            values |= dict(self._turns(first, execution))
        values = dict(sorted(values.items(), key=lambda pair: pair[0] != ""))  # the line's own result first
        results, outcome = [*values], self.outcome(execution)
        known = operands(first) if first is not execution or not execution.is_later_turn else {}
        needs_all_digits = hides_a_difference(known.values())
        if _runs_no_turn(execution):  # the small values say which part of a large one is empty
            known = dict(sorted(known.items(), key=lambda pair: len(self._short(pair[1]))))
        for name, value in sorted(known.items(), key=lambda pair: self._is_obvious(first, *pair)):
            text = (needs_all_digits and as_python(value)) or self._short(value)
            repeats = text == values.get("") or any(result.startswith(name) for result in results)
            is_a_silent_call = name.endswith(")") and (value is None or text == outcome)
            is_needless = self._is_obvious(first, name, value) and bool(values)
            if not repeats and not is_a_silent_call and not is_needless:
                values.setdefault(without_controls(name), text)
        return tuple(NamedValue(name, text, name not in results) for name, text in values.items())[
            :VALUES_MAX
        ]

    def is_cut_short(self, execution: Execution) -> bool:
        """Return whether an execution certainly never ends, although its outcome doesn't say so."""
        is_followed = execution.call.function not in self._record.log.skipped
        is_said = not execution.sent and self._record.still_waits(execution)
        return execution.end_index is None and is_followed and not is_said

    def values_needed(self, execution: Execution) -> int:
        """A truth value or an error means little without the operands that led to it."""
        returns_a_truth = execution is execution.call.executions[-1] and type(execution.call.result) is bool
        decides = execution.statement.kind is StatementKind.CONDITION or returns_a_truth
        decides |= _runs_no_turn(execution)
        if not decides and execution.raised is MISSING:
            return 1
        telling = [pair for pair in operands(execution).items() if not self._is_obvious(execution, *pair)]
        return max(1, min(OPERANDS_NEEDED, len(telling))) + len([*self._results(execution)][:1])

    def _is_obvious(self, execution: Execution, name: str, value: object) -> bool:
        """Return whether the heading of its call shows this value already."""
        return name == "self.me" or (type(value) is str and value in execution.call.root.arguments.values())

    def _results(self, execution: Execution) -> Iterator[tuple[str, str]]:
        statement, call = execution.statement, execution.call
        is_last = call.end is CallEnd.RETURNED and execution is call.executions[-1]
        if is_last and _has_one_result(statement) and statement.kind is StatementKind.RETURN:
            yield "", self._short(call.result)
        for change in execution.changes:
            if change.variable not in (CLOCK, LABEL):
                name, text = self._changed(change)
                yield "" if _names_its_row(execution) else name, text
        for name, value in execution.assigned.items():
            field = _assigned_field(statement, name)
            if type(value) is ObjectCopy and field in value.fields:
                yield f"{name}.{field}", self._short(value.fields[field])
            elif name != "_":
                yield "" if _assigns_only(statement, name) else name, self._short(value)

    def _turns(self, first: Execution, last: Execution) -> Iterator[tuple[str, str]]:
        """Yield all values that a loop has given to its first variable."""
        turns = last.call.executions[first.place : last.place]
        for name in last.statement.binds[:1]:
            values = [
                one.assigned[name]
                for one in turns
                if one.statement is last.statement and name in one.assigned
            ]
            more = ", ..." if len(values) > TURNS_MAX else ""
            yield (
                name,
                ", then ".join(self._short(value, ARGUMENT_ROOM) for value in values[:TURNS_MAX]) + more,
            )

    def _changed(self, change: Assignment) -> tuple[str, str]:
        """Name the one entry or attribute that has changed, if it's only one."""
        name, old, new = name_of(change.variable), change.old, change.new
        if not change.variable.is_saved:
            path, old, new = changed_part(old, new)
            name += "".join(f".{part.name}" if type(part) is Field else f"[{short(part)}]" for part in path)
        if new is MISSING:
            return name, "(deleted)"
        was = f" (was {self._short(old, ARGUMENT_ROOM)})" if change.variable.place == "store" else ""
        return name, self._short(new) + ("" if old is MISSING else was)

    def _receivers(self, message: CallMessage) -> str:
        transits = self._transits.get(message, [])
        nodes = {
            *message.asked,
            *(one.sent.to for one in transits),
            *(one.node for one in message.handled_by),
        }
        lost = {transit.sent.to for transit in transits if transit.lost and not transit.arrivals_ms}
        named = [f"{node} (lost)" if node in lost else node for node in sorted(nodes)]
        return f"to {listed(named)}" if named else ""

    @cached_property
    def _transits(self) -> dict[CallMessage, list[Transit]]:
        transits: dict[CallMessage, list[Transit]] = {}
        for transit in self._record.transits.values():
            transits.setdefault(transit.message, []).append(transit)
        return transits

    def _short(self, value: Any, room: int = 0) -> str:
        room = self._text_room if type(value) is str else room or self._room
        if type(value) is list and len(value) > 1 and value[0] is not UNSEEN and not fits(value, room):
            return _beginning_of(value, room)
        return short(value, room, self._about)


def _beginning_of(entries: list[Any], room: int) -> str:
    """Of a long list in a variable, the first entries say more than the last ones."""
    texts = [short(entry, room) for entry in entries[:room]]
    while len(texts) > 1 and len(", ".join(texts)) > room - len(", ..."):
        texts.pop()
    return f"[{', '.join(texts)}{', ...' if len(texts) < len(entries) else ''}]"


def _runs_no_turn(execution: Execution) -> bool:
    is_a_loop = execution.statement.kind is StatementKind.FOR
    return is_a_loop and execution.enters is False and not execution.is_later_turn


def _assigned_row(statement: SourceStatement) -> ast.expr | None:
    """Return the key, if this statement is `self.store[KEY] = ...` or `self.disk[KEY] = ...`."""
    match statement.parts:
        case [ast.Assign([ast.Subscript(ast.Attribute(ast.Name("self"), "store" | "disk"), key)])]:
            return key
    return None


def _sets_a_default(statement: SourceStatement) -> bool:
    """Return whether it's `self.store.setdefault(...)` or `self.disk.setdefault(...)`."""
    match statement.parts:
        case [ast.Expr(ast.Call(ast.Attribute(ast.Attribute(ast.Name("self"), "store" | "disk"), method)))]:
            return method == "setdefault"
    return False


def _names_its_row(execution: Execution) -> bool:
    """Return whether the line itself says what it has changed, with a key that its heading shows."""
    if _assigned_row(execution.statement) is None or len(execution.changes) != 1:
        return False
    change = execution.changes[0]
    key, is_set = change.variable.key, change.variable.is_saved and change.new is not MISSING
    return is_set and type(key) is str and key in execution.call.root.arguments.values()


def _has_no_effect(execution: Execution) -> bool:
    """A change can escape us only in a value that is too large to copy."""
    writes_a_row = _assigned_row(execution.statement) is not None or _sets_a_default(execution.statement)
    if not writes_a_row or execution.changes or execution.end_index is None:
        return False
    if "self" in execution.used:  # then it isn't the node
        return False
    values = [*operands(execution).values(), *(call.result for call in execution.callees)]
    return all(map(is_whole, values))


def _has_one_result(statement: SourceStatement) -> bool:
    return any(isinstance(part, ast.Return) and part.value is not None for part in statement.parts)


def _assigned_field(statement: SourceStatement, name: str) -> str:
    """Return FIELD, if this statement is `name.FIELD = ...`."""
    match statement.parts:
        case [ast.Assign(targets=[ast.Attribute(ast.Name(id=owner), field)])] if owner == name:
            return field
    return ""


def _assigns_only(statement: SourceStatement, name: str) -> bool:
    match statement.parts:
        case [ast.Assign(targets=[ast.Name(id=target)])]:
            return target == name
    return False
