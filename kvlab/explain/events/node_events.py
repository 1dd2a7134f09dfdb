"""Turn a selection into events, each with its words and its place in the run."""

from __future__ import annotations

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator, Sequence
from itertools import groupby

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.errors import ValueDiffers, listed
from kvlab.explain.events.event import NO_COPY, Copy, Event, EventKind, Fate, Receiver, copy_text
from kvlab.explain.events.node_state import NodeState
from kvlab.explain.events.run_index import Phase, RunIndex, Stop
from kvlab.explain.events.selection import Selection
from kvlab.explain.recording.requests import Request
from kvlab.explain.recording.steps import (
    LABEL,
    Assignment,
    CallMessage,
    Execution,
    NodeStep,
    StepKind,
    Transit,
)
from kvlab.explain.recording.value_snapshots import MISSING
from kvlab.explain.text import times
from kvlab.explain.text.client_names import CUSTOMER
from kvlab.explain.text.executions import AGE_SHOWN_FROM_MS
from kvlab.explain.text.violations import key_text
from kvlab.explain.text.words import ROOM, arguments, short, spelled
from kvlab.text.cells import without_controls
from kvlab.trace.events import OpEnded

AT_ONCE_MS = 50
"""What comes later than this isn't told as a part of the same moment."""
TOLD_MAX = 2
"""Of more requests in a row that the diagram leaves out, it only gives the number."""
_TO_THE_DEAD = ("receiver down", "no connection")
"""Why a message is lost that no node waits for any more."""
VERBS = {"get": "reads", "put": "writes", "delete": "deletes"}


class NodeEvents:
    def __init__(self, selection: Selection, index: RunIndex, state: NodeState) -> None:
        self._shown, self._index, self._state, self._clients = selection, index, state, selection.clients
        self._names_keys = len({selection.key, *(request.key for request in selection.requests)}) > 1
        self._history: dict[tuple[str, str], list[Assignment]] = defaultdict(list)
        for change in selection.record.changes:
            if change.variable.place == "store" and change.variable.key in selection.keys:
                self._history[change.step.node, change.variable.key].append(change)
        self.steps: set[NodeStep] = set()
        """Those in which the events so far have happened."""

    def __iter__(self) -> Iterator[Event]:
        for request in self._shown.requests:
            yield from self._of_a_request(request)
        yield from self._other_requests()
        yield from self._replicas()
        for message in self._shown.messages:
            yield self._sending(message)
            yield from self._arrivals(message)
        yield from self._other_messages()
        yield from self._troubled_answers()
        yield from map(self._change, self._shown.changes)
        for execution in self._shown.marked:
            if not self.steps.intersection(execution.call.root.step.with_later()) or _is_a_loop(execution):
                yield self._work(execution.step, Stop(self._index.after(execution)))

    @property
    def lacks_lines(self) -> bool:
        """Whether the record has missed the start of a call that the diagram shows."""
        firsts = (step for step in self.steps if step.kind is StepKind.CALLED and step.earlier is None)
        skipped = {function.name for function in self._shown.record.log.skipped}
        return any(step.method in skipped and step.index not in self._index.by_step for step in firsts)

    # -- clients -----------------------------------------------------------------------------------

    def _asking(self, request: Request, *, with_key: bool) -> str:
        started = request.started
        words = [self._clients.get(started.op) or CUSTOMER, VERBS.get(started.kind, "writes")]
        if started.value is not None:
            words += [spelled([started.value]), "to" if with_key else ""]
        words.append(key_text(request.key) if with_key else "")
        if request.op is not None and request.is_late:
            return f"{words[0]}'s {name_of_request(request.op, with_key=with_key)} arrives"
        if started.write is not None and (old := started.write.only_if) is not None:
            words.append(f"if it's {spelled(old) if old else 'missing'}")
        return " ".join(filter(None, words))

    def _other_requests(self) -> Iterator[Event]:
        """Say in words what the list leaves out. Only on a single node does a read change much."""
        shown, is_alone = {*self._shown.requests}, len(self._shown.record.watches) == 1
        for is_shown, group in groupby(self._shown.all_requests, lambda request: request in shown):
            others = [] if is_shown else [*group]
            for requests in [others] if len(others) > TOLD_MAX else [[one] for one in others]:
                stop = Stop(self._index.at(requests[0].start))
                matters = is_alone or not all(one.is_a_read for one in requests)
                yield Event(EventKind.GAP, stop, self._in_brief(requests), is_in_the_story=matters)

    def _in_brief(self, requests: Sequence[Request]) -> str:
        if len(requests) > 1:
            has_the_key = not self._shown.key or any(one.key == self._shown.key for one in requests)
            return f"{len(requests):,} {'other requests' if has_the_key else 'requests for other keys'}"
        (request,) = requests
        asking = self._asking(request, with_key=self._names_keys or request.key != self._shown.key)
        outcome = answer_of(request)
        return f"{asking} at {request.started.node}{outcome}"

    def _replicas(self) -> Iterator[Event]:
        """Name the key's replicas whenever they change, unless a write shows them by its copies."""
        known = {*self._shown.record.watches}
        for request in self._shown.requests:
            node, replicas = request.started.node, request.started.replicas
            if request.key != self._shown.key or not replicas or {*replicas} == known:
                continue
            known = {*replicas}
            if known != {
                one.step.node for one in self._shown.changes if self._shown.request_of(one.step) is request
            }:
                label = f"For {node}, {key_text(request.key)} belongs on {listed(replicas)}"
                yield Event(
                    EventKind.GAP,
                    Stop(self._index.at(request.start).shifted(-1)),
                    label,
                    is_in_the_story=True,
                )

    def _of_a_request(self, request: Request) -> Iterator[Event]:
        started, ended, steps = request.started, request.ended, request.steps
        client = self._clients.get(started.op) or CUSTOMER
        label = self._asking(request, with_key=self._names_keys)
        first = self._first_line(steps[0]) if steps else None
        stop = Stop(self._index.at(request.start)._replace(execution=first), Phase.ENTRY)
        found = self._looked_at(steps[0], request.key, stop) if steps and request.is_a_read else []
        self.steps.update(step for step in steps if step.index <= self._shown.last_step)
        yield Event(
            EventKind.REQUEST, stop, label, started.node, copies=found, group=request, request=request
        )
        if ended is None or request.end is None or request.end.order.step > self._shown.last_step:
            return
        label = f"{client} {'no longer waits for the answer' if request.is_abandoned else result_of(ended)}"
        last = first.call.executions[-1] if first else None
        last = last if last and last.end_step is steps[-1] and last.raised is MISSING else None
        stop = Stop(self._index.at(request.end)._replace(execution=last))
        yield Event(
            EventKind.REPLY, stop, label, ended.node, is_wrong=request is self._shown.wrong, request=request
        )

    # -- messages ----------------------------------------------------------------------------------

    def _sending(self, message: CallMessage) -> Event:
        step, transits = message.step, self._shown.transits.get(message, [])
        receivers = [Receiver(transit.sent.to, self._fate(transit)) for transit in transits]
        receivers += [Receiver(step.node) for handler in message.handled_by if handler.node == step.node]
        if message.by is not None:
            stop = Stop(self._index.before(message.by), Phase.START)
        else:
            stop = Stop(self._index.at(self._state.position_of(step)))
        self.steps.add(step)
        label = message.method + (arguments(message.data, ROOM) if type(message.data) is tuple else "")
        return Event(
            EventKind.MESSAGE,
            stop,
            label,
            step.node,
            receivers,
            group=self._shown.broadcasts.get(message, message),
            request=self._shown.request_of(step),
        )

    def _other_messages(self) -> Iterator[Event]:
        for calls in filter(None, self._shown.left_out.values()):
            methods = listed(dict.fromkeys(call.method for call in calls))
            stop = Stop(self._index.at(self._state.position_of(calls[0].step)))
            yield Event(EventKind.GAP, stop, f"More messages of this request: {methods}")

    def _fate(self, transit: Transit) -> Fate:
        wrong = self._shown.wrong
        end_ms = wrong.end.ms if wrong and wrong.end else self._shown.record.until_ms
        if transit.arrivals_ms and transit.arrivals_ms[0] <= end_ms:
            is_late = transit.arrivals_ms[0] - transit.sent.at_ms >= AGE_SHOWN_FROM_MS
            return Fate.LATE if is_late else Fate.ARRIVES
        return Fate.LOST if transit.lost and transit.lost.at_ms <= end_ms else Fate.IN_FLIGHT

    def _arrivals(self, message: CallMessage) -> Iterator[Event]:
        key = self._key_of(message.step)
        for step in message.handled_by:
            if step.index > self._shown.last_step:
                continue
            self.steps.update(one for one in step.with_later() if one.index <= self._shown.last_step)
            stop = Stop(self._index.before_step(step)._replace(execution=self._first_line(step)), Phase.ENTRY)
            event = self._arrival(step, message, stop)
            event.copies = self._looked_at(step, key, stop)
            is_marked = any(execution.call.root.step is step for execution in self._shown.marked)
            event.is_optional = not (step.is_repeat or is_marked or _age_ms(step) >= AGE_SHOWN_FROM_MS)
            yield event

    def _arrival(self, step: NodeStep, message: CallMessage, stop: Stop) -> Event:
        label = f"{message.method} arrives{' again' if step.is_repeat else ''}"
        if (age_ms := _age_ms(step)) >= AGE_SHOWN_FROM_MS:
            label += f", after {times.spoken(age_ms)}"
        receivers = [Receiver(step.node)]
        group = step if step.is_repeat else self._shown.broadcasts.get(message, message)
        return Event(EventKind.MESSAGE, stop, label, message.step.node, receivers, group=group)

    def _troubled_answers(self) -> Iterator[Event]:
        """An answer that arrives in time needs no row, if the box of its node's copy says the same."""
        shown = {*self._shown.messages}
        for answer in self._shown.record.messages:
            question = answer.question
            if question is None or question not in shown or answer.step.index > self._shown.last_step:
                continue
            transit = next(iter(self._shown.transits.get(answer, ())), None)
            fate = self._fate(transit) if transit else Fate.ARRIVES
            is_news = answer.is_error or self._is_marked(answer) or self._differs_from_the_copy(answer)
            if is_news or (transit and self._is_missed(transit)):
                verb = "raises" if answer.is_error else "returns"
                place = self._index.at(self._state.position_of(answer.step))
                stop, receivers = (
                    Stop(place._replace(execution=answer.by)),
                    [Receiver(question.step.node, fate)],
                )
                label = f"{answer.method} {verb} {short(answer.data)}"
                yield Event(
                    EventKind.ANSWER,
                    stop,
                    label,
                    answer.step.node,
                    receivers,
                    is_in_the_story=self._is_a_hidden_error(answer),
                )
                yield from self._late_arrival(answer, question) if fate is Fate.LATE else ()

    def _is_a_hidden_error(self, answer: CallMessage) -> bool:
        """Return whether this is an error in a request of the headline. Its client hears only the outcome."""
        return answer.is_error and self._shown.request_of(answer.step) in self._shown.in_the_headline

    def _differs_from_the_copy(self, answer: CallMessage) -> bool:
        """Return whether a node answers a read with other values than the box of its copy shows."""
        request, step = self._shown.request_of(answer.step), answer.step
        if request is None or not request.is_a_read or step.assigns_a_row:
            return False
        if not (self._shown.shows_all or request in self._shown.in_the_headline):
            return False
        has_a_box = step.earlier is None and self._looks_at_saved_data(step)
        stored = self._copy_before(step, request.key)
        return has_a_box and self._shown.values_in(answer.data) != self._shown.values_in(stored)

    def _late_arrival(self, answer: CallMessage, question: CallMessage) -> Iterator[Event]:
        """Only the answer that ends a wait has a step at which it arrives. An earlier one gets no row."""
        caller = question.by
        is_last = caller and caller.heard and answer is max(caller.heard, key=self._arrival_ms)
        step = caller.end_step if caller and is_last else None
        if caller is not None and step is not None and step.index <= self._shown.last_step:
            stop = Stop(self._index.before_step(step)._replace(execution=caller), Phase.START)
            label = f"the answer of {answer.method} arrives"
            yield Event(EventKind.ANSWER, stop, label, answer.step.node, [Receiver(step.node)])

    def _arrival_ms(self, answer: CallMessage) -> float:
        arrivals = (ms for transit in self._shown.transits.get(answer, ()) for ms in transit.arrivals_ms)
        return min(arrivals, default=answer.step.ms)

    def _is_marked(self, answer: CallMessage) -> bool:
        """Return whether a marked line has made this answer for the wrong read. A box can't show that."""
        wrong = self._shown.wrong
        is_for_it = wrong is not None and wrong.is_a_read and self._shown.request_of(answer.step) is wrong
        return is_for_it and answer.by in self._shown.marked

    def _is_missed(self, transit: Transit) -> bool:
        """Return whether a living node has lost an answer, or a client or a copy has moved on without it."""
        if transit.lost is not None and self._fate(transit) is Fate.LOST:
            return transit.lost.why not in _TO_THE_DEAD
        sent_ms, arrival_ms = transit.sent.at_ms, min([*transit.arrivals_ms, self._shown.record.until_ms])
        if arrival_ms - sent_ms < AGE_SHOWN_FROM_MS:
            return False
        moments = [request.end.ms for request in self._shown.requests if request.end]
        moments += [change.step.ms for change in self._shown.changes]
        return any(sent_ms < ms < arrival_ms for ms in moments)

    # -- what a node does by itself ----------------------------------------------------------------

    def _change(self, change: Assignment) -> Event:
        step, by = change.step, change.by
        if by is not None and by.end_step is step:
            stop = Stop(self._index.after(by))
        else:
            stop = Stop(self._index.at(self._state.position_of(step)))
        if step.trigger is not None and step.earlier is None:
            event = self._arrival(step, step.trigger, stop)
        else:
            event = self._work(step, stop)
        if change.variable == LABEL:
            name, text = "shows", without_controls(change.new)
        elif change.variable.place == "store":
            name, text = change.variable.key, copy_text(change.new)
        else:
            name, text = change.variable.key, self._shown.entry_text(change.new) or NO_COPY
        event.copies = [Copy(step.node, name, text, stop, change)]
        return event

    def _work(self, step: NodeStep, stop: Stop) -> Event:
        self.steps.add(step)
        execution = stop.place.execution
        method = execution.call.function.name if execution else step.method
        if step.is_start:
            label = f"{step.node} starts"
        elif step.kind is StepKind.ROT:
            label = f"{step.node} has a bad disk"
        elif step.kind is StepKind.ASKED:
            label = f"kvlab asks {step.node}: {method}"
        elif step.kind is StepKind.BACKGROUND:
            label = f"{step.node}, in the background: {method}"
        else:
            label = f"{step.node} runs {method}"
        return Event(EventKind.WORK, stop, label, step.node, group=step, is_a_start=step.is_start)

    def _looked_at(self, step: NodeStep, key: str, stop: Stop) -> list[Copy]:
        """Return the copy that a node has when this step begins, if the step uses what the node has saved."""
        if not key or not self._looks_at_saved_data(step):
            return []
        return [Copy(step.node, key, copy_text(self._copy_before(step, key)), stop)]

    def _looks_at_saved_data(self, step: NodeStep) -> bool:
        if self._shown.record.is_partial and self._first_line(step) is None:
            return False
        return step.assigns_a_row or any(variable.is_saved for variable in step.reads)

    def _copy_before(self, step: NodeStep, key: str) -> object:
        """Return what the node has in `store` when this step begins, or MISSING."""
        history = self._history[step.node, key]
        count = bisect_left(history, step.index, key=lambda change: change.step.index)
        while count < len(history) and history[count].step is step and history[count].by is None:
            count += 1  # a partial record has noticed these only now
        return history[count - 1].new if count else MISSING

    def _key_of(self, step: NodeStep) -> str:
        request = self._shown.request_of(step)
        return request.key if request else self._shown.key

    def _first_line(self, step: NodeStep) -> Execution | None:
        executions = self._index.by_step.get(step.index, ())
        return next((one for one in executions if one.call.step is step and one.call.has_its_start), None)


def name_of_request(op: Operation, *, with_key: bool = False) -> str:
    key = key_text(text_of(op.key))
    if op.value is None:
        return f"{'read' if op.kind == 'get' else 'delete'}{f' of {key}' if with_key else ''}"
    return f"write of {spelled([op.value])}{f' to {key}' if with_key else ''}"


def answer_of(request: Request) -> str:
    """Return how the sentence about a request goes on: ", and hears ok after 200 ms"."""
    if request.is_late:
        return ""
    if request.op is not None and request.is_abandoned:
        return error_of(request.op)
    return (
        f", and {result_of(request.ended)}{_after(request.ended.at_ms - request.start.ms)}"
        if request.ended
        else ""
    )


def error_of(op: Operation) -> str:
    return "" if op.outcome == "ok" else f", and hears {op.outcome}{_after(op.end_ms - op.start_ms)}"


def _after(took_ms: float) -> str:
    return f" after {times.spoken(took_ms)}" if took_ms >= AT_ONCE_MS else ""


def result_of(ended: OpEnded) -> str:
    if ended.error == ValueDiffers.__name__:
        return "hears no"
    has_read = ended.kind == "get" and ended.outcome == "ok"
    return f"gets {spelled(ended.values)}" if has_read else f"hears {ended.outcome}"


def _age_ms(step: NodeStep) -> float:
    return step.ms - step.trigger.step.ms if step.trigger else 0


def _is_a_loop(execution: Execution) -> bool:
    """A background loop is one call, with many turns. That one of them is shown says nothing of another."""
    return execution.step.kind is StepKind.BACKGROUND and not execution.step.sent
