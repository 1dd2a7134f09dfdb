"""Plot: the rules that choose what to tell. They take turns in the order of `rows`, until the page is full.

We walk back from the wrong answer through all that it has read and heard: its *causes*. And we follow the
value that it has missed: where it arrives, where it's turned away, and where it's dropped.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain, islice
from typing import Any

from kvlab.check.history import Operation
from kvlab.errors import listed
from kvlab.own.packing import text_of
from kvlab.script.step import Step as Done
from kvlab.trace import events
from kvlab.why import faults, words
from kvlab.why.record import CLOCK, LABEL, Change, Effect, Message, Record, Step, Variable
from kvlab.why.values import MISSING, contains, short, smaller
from kvlab.why.words import occasion, spelled, value_of, where


@dataclass
class Row:
    """A sentence without its subject, which is `node`. `client` is the node whose client stands for {}."""

    ms: float
    order: float
    node: str
    text: str
    lines: list[int] = field(default_factory=list)
    changes: Sequence[Change] = ()
    client: str = ""
    whole: bool = False  # the text has its subject


def causes(starts: Iterable[Effect]) -> dict[Effect, int]:
    """Return all that these may depend on, nearest first, and through how many variables."""
    found: dict[Effect, int] = {}
    ahead = deque((effect, 0) for effect in starts)
    while ahead:
        effect, distance = ahead.popleft()
        if effect not in found:
            found[effect], step = distance, effect.step
            for cause in step.inputs[: effect.seen]:
                goes_on = cause.step is step.earlier and (step.heard or step.op or step.trigger)
                if isinstance(cause, Message) or goes_on or cause.step is step:
                    ahead.appendleft((cause, distance))
                else:
                    ahead.append((cause, distance + 1))
    return found


def net(step: Step) -> list[Change]:
    """Return one change for each variable of a step. It has the last line, or the one that cut a list."""
    merged: dict[Variable, Change] = {}
    for one in step.changes:
        first = merged.get(one.variable, one)
        cut = isinstance(first.old, list) and goes_back(first)
        if not cut:  # they are in the order of their lines
            merged.pop(one.variable, None)
        merged[one.variable] = replace(one, stack=(first if cut else one).stack, old=first.old)
    return [one for one in merged.values() if one.old != one.new]


def goes_back(change: Change) -> bool:
    old, new = change.old, change.new
    if isinstance(old, list) and isinstance(new, list):
        return new[: len(old)] != old
    return smaller(new, old) or ((new is None or new is MISSING) and old is not None and old is not MISSING)


def is_timer(change: Change) -> bool:
    parts = change.new.values() if isinstance(change.new, dict) else [change.new]
    return change.variable == CLOCK or any(isinstance(part, float) for part in parts)


class Plot:
    def __init__(
        self,
        record: Record,
        done: Sequence[Done],
        key: bytes,
        ops: Sequence[Operation],
        wrong: Operation | None,
        missed: Operation | None,
    ) -> None:
        """`ops`: those of the headline. Without a `wrong` one, the run ends in a crash or in its `key`."""
        self.record, self.done, self.ops, self.wrong, self.missed = record, done, ops, wrong, missed
        self.place = Variable("store", text_of(key))
        self.found = value_of(wrong) if wrong and not wrong.is_write else None
        if wrong and wrong.kind == "cas" and wrong.found:
            self.found = text_of(wrong.found[0])
        self.value = value_of(missed) or self.found or value_of(wrong)
        self.crash = next(self._events(events.NodeFault), None)
        last = self._steps_of(wrong)[-1:] if wrong else []
        if self.crash:
            last = [one for one in record.steps[: int(self.crash[0] + 1)] if one.node == self.crash[1].node][
                -1:
            ]
        self.last = last[0] if last else None
        self.steps = record.steps[: self.last.ends + 1] if self.last else record.steps
        self.end_ms = wrong.end_ms if wrong else self.last.ms if self.last else record.until_ms
        self.changes = {step: net(step) for step in self.steps if step.changes}
        self.all = [change for changes in self.changes.values() for change in changes]
        self.drops = [one for one in self.all if self._has(one, one.old) and not self._has(one, one.new)]
        self.drops = [one for one in self.drops if one.variable.saved and one.step.method != "__init__"]
        applied = [one.step for one in self.all if one.variable == self.place and one.new == self.value]
        self.drops = [  # a log may forget an entry once the store has it
            one
            for one in self.drops
            if one.variable == self.place
            or not any(step.node == one.step.node and step.order < one.step.order for step in applied)
        ]
        stored = {one.step.node: one for one in self.all if one.variable == self.place}
        ends: list[Effect] = [self.last.end()] if self.last else [*stored.values()]
        acknowledged = [step.end() for step in self._steps_of(missed)[-1:]] if missed else []
        self.waiting = self._waiting() if wrong and wrong.outcome != "ok" else []
        near = causes([*ends, *self.drops, *acknowledged, *(step.end() for step in self.waiting)])
        self.near: dict[tuple[Step, Variable | None], int] = {}
        for effect, distance in near.items():
            self.near.setdefault((effect.step, None), distance)
            if isinstance(effect, Change):
                self.near.setdefault((effect.step, effect.variable), distance)
        answers = [
            one for one in near if isinstance(one, Message) and not one.raised and not one.step.earlier
        ]
        self.near_answers = [
            one for one in answers if one.question and one.question.step.node != one.step.node
        ]
        self.faults = list(faults.told(done, [*record.flights.values()], self.end_ms, self.value))

    def rows(self) -> Iterator[Row]:
        """Yield sentences, the most important first."""
        lists = self._labels(), self._by_faults(), self._faults(), self._going_back(), self._arrivals()
        labels, by_faults, told_faults, going_back, arrivals = lists
        first = [
            (self._answers(), 2),
            (self._waits(), 2),
            (self._drops(), 2),
            (self._turned_away(), 1),
            (arrivals, 2),
        ]
        first += [(by_faults, 3), (labels, 2), (going_back, 2), (told_faults, 4), (self._prints(), 3)]
        for rows, count in first:
            yield from islice(rows, count)
        for rows, _ in first:
            yield from islice(rows, 2)
        yield from chain(told_faults, islice(self._rare(), 2))

    def state(self, order: float) -> dict[str, dict[Variable, object]]:
        """Return the variables of all nodes after this step."""
        held: dict[str, dict[Variable, object]] = {node: {} for node in self.record.nodes}
        for change in self.all:
            if change.step.order <= order and change.variable != CLOCK:
                held[change.step.node][change.variable] = change.new
        down = self.down(order)
        return {
            node: {
                name: of for name, of in own.items() if of is not MISSING and (name.saved or node not in down)
            }
            for node, own in held.items()
        }

    def down(self, order: float) -> list[str]:
        last = {e.node: e for at, e in self._events(events.NodeKilled | events.NodeStarting) if at <= order}
        return [node for node, event in last.items() if isinstance(event, events.NodeKilled)]

    # -- the rules -------------------------------------------------------------------------------

    def _answers(self) -> Iterator[Row]:
        """Tell the crash, and how each operation of the headline got its answer."""
        if self.crash and self.last:
            line = self.crash[1].line
            text = f"{occasion(self.last, data=True)}crashes{where([line] if line else [])}."
            yield Row(self.last.ms, self.last.ends + 0.4, self.last.node, text, [line] if line else [])
        for op in dict.fromkeys(filter(None, (self.wrong, self.missed, *reversed(self.ops)))):
            node = op.session.split()[0]
            if not (steps := self._steps_of(op)):
                if op is self.wrong:
                    yield Row(op.end_ms, len(self.steps), node, "doesn't answer {}.", client=node)
                continue
            last = steps[-1]
            if last.order >= len(self.steps):
                continue
            text, stacks = self._source(op, steps)
            if op.kind == "get" and op.outcome == "ok":
                said = f"answers {{}}: {spelled(value_of(op))}"
            else:
                what = f"write of {short(text_of(op.value))}" if op.value else op.kind.replace("get", "read")
                end = {"ok": "is ok", "failed": "has failed", "unknown": "is unknown"}[op.outcome]
                end = end if op.is_write or op.kind == "get" else "has found another value"
                said = f"tells {{}} that the {what} {end}"
                if op.outcome != "ok":
                    line = self._ended(op)[-1].line
                    said, stacks = said + where([line] if line else []), [[line] if line else [], *stacks]
            lines = [line for stack in stacks for line in words.cited(stack)]
            yield Row(op.end_ms, last.ends + 0.4, node, f"{said}.{text}", lines, client=node)

    def _source(self, op: Operation, steps: Sequence[Step]) -> tuple[str, list[Sequence[int]]]:
        """Say what an answer rests on: the answers of other nodes, or a look into a store."""
        during = {one.step for one in causes([steps[-1].end()]) if one.step.order >= steps[0].order}
        ours = sorted((one for one in during if one.op == steps[0].op), key=lambda step: step.order)
        if op.outcome != "ok":
            for question in [question for step in ours for question in step.silent][-1:]:
                silent = listed([node for node in question.asked if node not in question.answers], "or")
                return f" {question.method} got no answer from {silent}{where(question.stack)}.", [
                    question.stack
                ]
            return "", []
        if op is self.missed and value_of(op):
            holders = [node for node in self.record.nodes if self._holds(node, steps[-1].ends)]
            said = f" It's saved on {listed(holders)}."
            for step in [step for step in ours if step.heard[1:]][-1:]:
                stack = (step.heard[0].question or step.heard[0]).stack
                waited = listed(sorted(one.step.node for one in step.heard))
                return f"{said} {step.node} has waited for {waited}{where(stack)}.", [stack]
            return said, []
        if op.kind in ("put", "delete"):
            return "", []
        for step in ours:
            if len(step.heard) > 1 and any(one.data is not None for one in step.heard):
                asked = step.heard[0].question or step.heard[0]
                got = f" {'It' if step.node == steps[0].node else step.node} got {words.answers(step.heard)}"
                return f"{got}{where(asked.stack)}.", [asked.stack]
        for step in [step for step in ours if self.place in step.read][-1:]:
            stack = step.read[self.place]
            looked = "It looked in its own" if step.node == steps[0].node else f"{step.node} looked in its"
            return f" {looked} store{where(stack)}.", [stack]
        return "", []

    def _waiting(self) -> list[Step]:
        """Return the last step of each method that was called for the last operation, and hasn't returned."""
        ours = [step for step in self.steps if self.last and step.op == self.last.op and step.trigger]
        continued = {step.earlier for step in ours}
        return [step for step in ours if step.waits and step not in continued][-2:]

    def _waits(self) -> Iterator[Row]:
        """Tell where the last operation is stuck, and what that line has read."""
        for step in self.waiting:
            state = self.state(step.ends)[step.node]
            read = [
                name for name, stack in step.read.items() if step.last[-1:] == stack[-1:] and name in state
            ]
            finds = "".join(f" It finds {short(state[name])} in {name}." for name in read[:2])
            text = f"{occasion(step.so_far()[0])}still waits at the end{where(step.last)}.{finds}"
            yield Row(step.ms, step.order, step.node, text, words.cited(step.last))

    def _drops(self) -> Iterator[Row]:
        """Tell where the value disappears from a disk."""
        for step in dict.fromkeys(one.step for one in self.drops):
            gone = [one for one in self.drops if one.step is step]
            back = [one for one in self.changes[step] if one.variable.saved and goes_back(one)]
            yield self._row(step, [*gone[:2], *back[:1]])

    def _turned_away(self) -> Iterator[Row]:
        """Tell where a node that lacks the value gets it in a message, and keeps nothing."""
        keeps = {node: self._holds(node, len(self.steps)) for node in self.record.nodes}
        for message in self.record.messages:
            for step in message.handled if contains(message.data, self.value) else ():
                idle = step.order < len(self.steps) and not any(one.variable.saved for one in step.changes)
                read = [(name, stack) for name, stack in step.read.items() if name.saved]
                passes_on = any(one.question is None for one in step.sent)
                if idle and read and not passes_on and not keeps[step.node] and not message.question:
                    state = self.state(step.order)[step.node]
                    name, stack = max(reversed(read), key=lambda one: type(state.get(one[0], 0)) is not int)
                    there = state.get(name, MISSING)
                    larger = any(
                        type(one) is type(there) is tuple and smaller(one, there) for one in message.data
                    )
                    has = f"the larger {short(there)}" if larger else short(there)
                    text = (
                        f"{occasion(step, data=True)}saves nothing. It finds {has} in {name}{where(stack)}."
                    )
                    text += f" The message is from line {message.stack[-1]}." if message.stack else ""
                    lines = [*words.cited(stack), *message.stack[-1:]]
                    yield Row(step.ms, step.order, step.node, text, lines)

    def _arrivals(self) -> Iterator[Row]:
        """Tell how the wrong value, and then the missed one, get into a store."""
        come = [one for one in self.all if one.variable == self.place and one.step.method != "__init__"]
        wrong = [one for one in come if (one.step, self.place) in self.near]
        wrong = [one for one in wrong if one.new == (MISSING if self.found is None else self.found)][-1:]
        missed = [one for one in come if one.new == self.value]
        first = [one for one in self.all if one.variable.saved and self._has(one, one.new)][:1]
        for one in dict.fromkeys([*wrong, *missed[:1], *first, *missed[1:]]):
            yield self._row(one.step, [one])

    def _by_faults(self) -> Iterator[Row]:
        """Tell what the faults did to the causes: a restart, a wrong clock, a late or repeated message."""
        steps = [step for step in self.steps if (step, None) in self.near or step.method == "__init__"]
        rules = self._restart, self._clock
        kinds: list[Iterator[Row]] = [filter(None, map(rule, reversed(steps))) for rule in rules]
        odd = [step for step in steps if step.again or (self._is_late(step) and step in self.changes)]
        odd.sort(key=lambda step: (not step.again, self.near[step, None]))
        kinds += [self._comebacks(), filter(None, map(self._cause, odd))]
        while rows := [row for kind in kinds for row in islice(kind, 1)]:
            yield from rows

    def _restart(self, step: Step) -> Row | None:
        if step.method != "__init__" or step is next(one for one in self.steps if one.node == step.node):
            return None
        lost = [one for one in self.changes.get(step, ()) if one.old is not MISSING and one.variable != LABEL]
        lost = [one for one in lost if (step, one.variable) in self.near or self._has(one, one.old)]
        lost.sort(
            key=lambda one: (
                not self._has(one, one.old),
                is_timer(one),
                self.near.get((step, one.variable), 0),
            )
        )
        sets = [one for one in self.changes.get(step, ()) if one.variable.saved and one.stack]
        lost = list(dict.fromkeys([*sets[:1], *lost]))[:3]
        commands = [one.command for one in self.done if one.at_ms == step.ms]
        ours = [one for one in commands if str(getattr(one, "node", "")) == step.node]
        how = " with an empty disk" if any(getattr(one, "empty", False) for one in ours) else ""
        how = " from its backup" if any(getattr(one, "backup", False) for one in ours) else how
        said = [
            f" {one.variable} was {short(one.old)}, and is now {short(one.new)}{where(one.stack)}."
            for one in lost
        ]
        lines = [line for one in lost for line in words.cited(one.stack)]
        return Row(step.ms, step.order, step.node, f"restarts{how}.{''.join(said)}", lines, lost)

    def _comebacks(self) -> Iterator[Row]:
        """Tell the first answer that a node gives after a restart or a pause, if it's among the causes."""
        for order, back in reversed([*self._events(events.NodeStarting | events.NodeResumed)]):
            later = [
                one for one in self.near_answers if one.step.node == back.node and one.step.order > order
            ]
            for answer in sorted(later, key=lambda one: one.step.order)[:1] if back.at_ms else ():
                step = answer.step
                text = f"{occasion(step)}answers {short(answer.data)}{where(answer.stack)}."
                yield self._cause(step) or Row(
                    step.ms, step.order, step.node, text, words.cited(answer.stack)
                )

    def _clock(self, step: Step) -> Row | None:
        for change in [one for one in step.changes if one.variable == CLOCK and one.new]:
            readers = [one for one in self.steps if change in one.inputs and (one, None) in self.near]
            for reader in sorted(readers, key=lambda one: self.near[one, None])[:1]:
                stack, how = reader.read[CLOCK], "ahead" if change.new > 0 else "behind"
                text = (
                    f"now has a clock that is {abs(change.new)} ms {how}. It reads it at {reader.ms:.0f} ms"
                )
                return Row(step.ms, step.order, step.node, f"{text}{where(stack)}.", words.cited(stack))
        return None

    def _labels(self) -> Iterator[Row]:
        """Tell the last roles that nodes took, with the variable that the step has changed before."""
        for change in reversed([one for one in self.all if one.variable == LABEL and one.new]):
            step = change.step
            if (step, None) in self.near:
                own = [one.variable for one in step.changes if one in step.inputs[: change.seen]]
                row = self._row(
                    step, [*[one for one in self.changes[step] if one.variable in own][:1], change]
                )
                late = self.missed and self.value and step.ms > self.missed.end_ms
                if late and not self._holds(step.node, step.order):
                    row.text += f" Its disk has no {short(self.value)}."
                yield row

    def _going_back(self) -> Iterator[Row]:
        """Tell where something saved gets smaller or is cleared, unless the same step raises another."""
        back = [one for one in self.all if one.variable.saved and goes_back(one) and one not in self.drops]
        back = [
            one for one in back if (one.step, one.variable) in self.near and one.step.method != "__init__"
        ]
        told = set()
        for one in sorted(back, key=lambda one: self.near[one.step, one.variable]):
            raises = any(
                other.variable.saved and smaller(other.old, other.new) for other in self.changes[one.step]
            )
            if not raises and one.stack not in told:
                told.add(one.stack)
                yield self._row(one.step, [one])

    def _faults(self) -> Iterator[Row]:
        """Tell first those that hit the value, and then the later ones."""

        def weight(fault: faults.Told) -> tuple[bool, float]:
            return any(contains(flight.message.data, self.value) for flight in fault.hit), fault.ms

        for fault in sorted(self.faults, key=weight, reverse=True):
            begins = (
                at for at, e in self._events(events.ScriptLine) if (e.at_ms, e.line) == (fault.ms, fault.line)
            )
            order = next(begins, sum(step.ms < fault.ms for step in self.steps) - 0.25)
            if order < len(self.steps):
                yield Row(fault.ms, order, fault.node, fault.text, whole=True)

    def _prints(self) -> Iterator[Row]:
        for order, said in reversed([*self._events(events.Said)]):
            if said.node and order < len(self.steps):
                yield Row(said.at_ms, order - 0.25, said.node, f"prints {short(said.text, 70)}.")

    def _rare(self) -> Iterator[Row]:
        """Fill the page with the nearest causes, but leave out the routine: a line that ran many times."""
        often = Counter((one.step.node, one.stack) for one in self.all)
        rare = [one for one in self.all if self.near.get((one.step, one.variable), 9) <= 3]
        rare = [one for one in rare if often[one.step.node, one.stack] <= 5 and one.step.method != "__init__"]
        rare.sort(key=lambda one: (not one.variable.saved, self.near[one.step, one.variable]))
        return filter(None, (self._cause(one.step) for one in rare))

    # -- what the rules share ----------------------------------------------------------------------

    def _cause(self, step: Step) -> Row | None:
        used = [one for one in self.changes.get(step, ()) if (step, one.variable) in self.near]
        used = [one for one in used if not is_timer(one)]
        used.sort(key=lambda one: (not one.variable.saved, self.near[step, one.variable]))
        return self._row(step, used[:2]) if used else None

    def _row(self, step: Step, changes: Sequence[Change]) -> Row:
        changes = [one for one in self.changes[step] if one in changes]
        lines = [line for one in changes for line in words.cited(one.stack)]
        text = f"{occasion(step)}{words.deeds(changes, self.value)}."
        for new in [one.new for one in changes if one.variable == self.place and one.new is not MISSING]:
            earlier = [one for one in self.all if one.step.node == step.node and one.step.order < step.order]
            for old in [one for one in earlier if (one.variable, one.new) == (self.place, new)][:1]:
                text += f" It had stored that before, at {old.step.ms:.0f} ms."
        return Row(step.ms, step.order, step.node, text, lines, changes)

    def _is_late(self, step: Step) -> bool:
        return bool(step.trigger and not step.earlier and words.age(step.trigger, step))

    def _has(self, change: Change, data: object) -> bool:
        """Return whether this is the value that we follow, in its own place or anywhere outside the store."""
        return (change.variable == self.place or change.variable.place != "store") and contains(
            data, self.value
        )

    def _holds(self, node: str, order: float) -> bool:
        return any(name.saved and contains(of, self.value) for name, of in self.state(order)[node].items())

    def _ended(self, op: Operation) -> list[events.OpEnded]:
        found = tuple(value[: events.PREVIEW] for value in op.found)
        return [
            end
            for _, end in self._events(events.OpEnded)
            if (end.node, end.key, end.kind) == (op.session.split()[0], op.key, op.verb)
            and abs(end.at_ms - op.end_ms) < 0.01
            and end.at_ms - end.took_ms > op.start_ms - 0.01
            and (op.kind != "get" or end.values == found)
            and self._asked_for(end.op) == (op.value and op.value[: events.PREVIEW])
        ]

    def _asked_for(self, name: str) -> bytes | None:
        return next((begin.value for _, begin in self._events(events.OpStarted) if begin.op == name), None)

    def _steps_of(self, op: Operation) -> list[Step]:
        """Return the steps of the method that the client has called. None if it hasn't answered."""
        for end in self._ended(op)[-1:]:
            begun = (one for one in self.record.steps if (one.node, one.op) == (end.node, end.op))
            if first := next(begun, None):
                steps = [first]
                for step in begun:
                    steps += [step] if step.earlier is steps[-1] else []
                return steps
        return []

    def _events(self, kind: Any) -> Iterator[tuple[float, Any]]:
        return ((order, event) for order, event in self.record.events if isinstance(event, kind))
