"""Plot: the rules that choose what to tell. They take turns, until the page is full."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain, islice

from kvlab.check.history import Operation
from kvlab.design.packing import text_of
from kvlab.errors import listed
from kvlab.trace import events
from kvlab.why import faults, words
from kvlab.why.findings import Findings, causes, goes_back, is_timer
from kvlab.why.record import CLOCK, LABEL, Change, Message, Step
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


class Plot(Findings):
    def rows(self) -> Iterator[Row]:
        """Yield sentences, the most important first. Each rule has two turns."""
        told_faults = self._faults()
        turns = [
            (self._answers(), 2),
            (self._prints(), 3),
            (self._waits(), 2),
            (self._drops(), 2),
            (self._turned_away(), 1),
            (self._arrivals(), 2),
            (self._by_faults(), 3),
            (self._labels(), 2),
            (self._going_back(), 2),
            (told_faults, 4),
        ]
        for rows, count in turns:
            yield from islice(rows, count)
        for rows, _ in turns:
            yield from islice(rows, 2)
        yield from chain(told_faults, islice(self._rare(), 2))

    def untold(self, rows: Sequence[Row]) -> Iterator[faults.Told]:
        """Yield the faults that none of these rows tells."""
        told, orders = {(row.ms, row.text) for row in rows}, {row.order for row in rows}
        yield from (fault for fault in self.faults if (fault.ms, fault.text) not in told)
        for step in (step for step in self.steps if step.order not in orders):
            if self._is_restart(step):
                yield faults.Told(step.ms, step.node, "", kind="restarts")
            elif any(one.variable == CLOCK and one.new for one in step.changes):
                yield faults.Told(step.ms, step.node, "", kind="wrong clocks")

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

    def _waits(self) -> Iterator[Row]:
        """Tell where the last operation is stuck, and what that line has read."""
        for step in self.waiting:
            state = self.state(step.ends)[step.node]
            read = [
                name for name, stack in step.read.items() if step.last[-1:] == stack[-1:] and name in state
            ]
            finds = "".join(f" It finds {short(state[name])} in {name}." for name in read[:2])
            text = f"{occasion(step)}still waits at the end{where(step.last)}.{finds}"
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
                if idle and read and not passes_on and not keeps[step.node]:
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
        odd = [step for step in steps if step.again or self._is_late(step)]
        odd.sort(key=lambda step: (not step.again, self.near[step, None]))
        kinds += [self._comebacks(), filter(None, map(self._cause, odd))]
        while rows := [row for kind in kinds for row in islice(kind, 1)]:
            yield from rows

    def _restart(self, step: Step) -> Row | None:
        if not self._is_restart(step):
            return None
        lost = [one for one in self.changes.get(step, ()) if one.old is not MISSING]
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
        said = [f" {one.variable} {words.was_and_is(one)}{where(one.stack)}." for one in lost]
        lines = [line for one in lost for line in words.cited(one.stack)]
        return Row(step.ms, step.order, step.node, f"restarts{how}.{''.join(said)}", lines, lost)

    def _comebacks(self) -> Iterator[Row]:
        """Tell the first answer that a node gives after a restart or a pause, if it's among the causes."""
        answers = [one for one in self.causes if isinstance(one, Message) and not one.raised]
        answers = [one for one in answers if one.question and one.question.step.node != one.step.node]
        for order, back in reversed([*self._events(events.NodeStarting | events.NodeResumed)]):
            later = [
                one
                for one in answers
                if not one.step.earlier and one.step.node == back.node and one.step.order > order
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
        text = f"{occasion(step, seen=changes[0].seen)}{words.deeds(changes, self.value)}."
        for new in [one.new for one in changes if one.variable == self.place and one.new is not MISSING]:
            earlier = [one for one in self.all if one.step.node == step.node and one.step.order < step.order]
            for old in [one for one in earlier if (one.variable, one.new) == (self.place, new)][:1]:
                text += f" It had stored that before, at {old.step.ms:.0f} ms."
        return Row(step.ms, step.order, step.node, text, lines, changes)

    def _is_restart(self, step: Step) -> bool:
        return step.method == "__init__" and step is not next(s for s in self.steps if s.node == step.node)

    def _is_late(self, step: Step) -> bool:
        return bool(step.trigger and not step.earlier and words.age(step.trigger, step))
