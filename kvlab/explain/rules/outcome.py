"""Rules about how it ended: the crash, the answers that clients got, and what those rest on."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvlab.check.history import Operation
from kvlab.design.disk.serialize import text_of
from kvlab.errors import listed
from kvlab.explain.analysis.causes import causes_of
from kvlab.explain.analysis.contradiction import node_of, value_of
from kvlab.explain.analysis.failure_facts import Findings, Served
from kvlab.explain.analysis.value_search import Presence
from kvlab.explain.recording.steps import NodeStep, StepOrder, StepPhase
from kvlab.explain.statement import Statement, about_step
from kvlab.explain.text.words import answers, cited, name_of, occasion, short, spelled, where
from kvlab.text.script_words import quoted

VARIABLES_MAX = 2
"""How many variables of a waiting line a sentence names."""

Grounds = tuple[str, Sequence[int]]
"""Sentences on what an answer rests on, and the lines that they cite."""
NO_GROUNDS: Grounds = "", ()


def crash(findings: Findings) -> Iterator[Statement]:
    """Tell the step that crashes.

    n1 gets keep('k', 'milk') from n2 and crashes (line 10).
    """
    if findings.crash is None or (step := findings.last_step) is None:
        return
    _, fault = findings.crash
    stack = (fault.line,) if fault.line else ()
    text = f"{step.node} {occasion(step, with_arguments=True)}crashes{where(stack)}."
    yield Statement(step.ms, StepOrder(step.last_index, StepPhase.ANSWER), step.node, text, stack, step)


def answers_to_clients(findings: Findings) -> Iterator[Statement]:
    """Tell how each operation of the headline got its answer, the wrong one first.

    n3 answers Ben: nothing. It looked in its own store (line 9).
    """
    ops = dict.fromkeys([findings.wrong, findings.missed, *reversed(findings.ops)])
    for op in filter(None, ops):
        if statement := about_answer(findings, op):
            yield statement
        elif op is findings.wrong and op.outcome != "ok":
            waits, lines = _whom_it_waits_for(findings, op)
            text = f"{node_of(op)} doesn't answer {findings.people.within_a_sentence(op)}.{waits}"
            yield Statement(op.end_ms, StepOrder(len(findings.steps)), node_of(op), text, lines)


def errors_of_calls(findings: Findings) -> Iterator[Statement]:
    """Tell the errors that the last calls of the headline's operations bring back, or a call with the value.

    n3 gets keep from n1 and raises Failed('full') (line 9).
    """
    errors = []
    for op in reversed(findings.ops):
        if served := findings.served(op):
            errors += [error for step in _after_last_calls(served) for error in step.calls[-1].errors]
    saved = findings.saved(findings.end)
    for message in findings.record.messages:
        is_to_the_value = (
            message.is_error and message.question and findings.carries_the_value(message.question)
        )
        if is_to_the_value and saved[message.step.node] is not Presence.YES:
            errors.append(message)
    for error in dict.fromkeys(errors):
        if findings.is_before_the_end(StepOrder(error.step.index)):
            words = f"{occasion(error.step)}raises {short(error.data)}{where(error.stack)}."
            yield about_step(error.step, words, error.stack)


def stuck_methods(findings: Findings) -> Iterator[Statement]:
    """Tell where the wrong operation still waits, and what that line has read.

    n1 still waits at the end (line 11). It finds 0 in self.turn. It finds False in self.open.
    """
    for step in findings.waiting:
        variables = findings.state(StepOrder(step.last_index))[step.node]
        in_that_line = [
            variable for variable, stack in step.reads.items() if stack[-1:] == step.last_stack[-1:]
        ]
        named = [variable for variable in in_that_line if variable in variables][:VARIABLES_MAX]
        finds = "".join(
            f" It finds {short(variables[variable])} in {name_of(variable)}." for variable in named
        )
        words = f"{occasion(step)}still waits at the end{where(step.last_stack)}.{finds}"
        yield about_step(step, words, step.last_stack)


# -- the words of an answer ------------------------------------------------------------------------


def about_answer(findings: Findings, op: Operation) -> Statement | None:
    """Tell what a client has heard, and what that rests on. None if it has heard nothing before the end."""
    if (served := findings.served(op)) is None:
        return None
    step = served.steps[-1] if served.steps else None
    order = StepOrder(step.last_index if step else served.order.step, StepPhase.ANSWER)
    if not findings.is_before_the_end(StepOrder(step.index) if step else order):
        return None
    client = findings.people.within_a_sentence(op)
    raised_at = (served.ended.line,) if op.outcome != "ok" and served.ended.line else ()
    other_key = "" if op.key == findings.key else f" for {quoted(op.key)}"
    if op.kind == "get" and op.outcome == "ok":
        words = f"answers {client}{other_key}: {spelled(op.found)}"
    else:
        what = f"write of {short(text_of(op.value))}" if op.value else op.kind.replace("get", "read")
        words = f"tells {client} that the {what}{other_key} {_outcome(op)}{where(raised_at)}"
    grounds, lines = _grounds(findings, op, served, order) if step else NO_GROUNDS
    text = f"{node_of(op)} {words}.{grounds}"
    return Statement(op.end_ms, order, node_of(op), text, [*raised_at, *lines], step)


def _outcome(op: Operation) -> str:
    if op.kind == "cas" and not op.is_write:
        return "has found another value"
    return {"ok": "is ok", "failed": "has failed", "unknown": "is unknown"}[op.outcome]


def _grounds(findings: Findings, op: Operation, served: Served, order: StepOrder) -> Grounds:
    steps = _work_for(served)
    if op.outcome != "ok":
        return _what_went_wrong(steps)
    is_too_slow = op is findings.wrong and findings.report.holds
    if is_too_slow and (timeouts := _what_went_wrong(steps))[0]:
        return timeouts
    is_wrong_ok = op is findings.wrong and op.kind == "put" and findings.missed is None
    if (op is findings.missed or is_wrong_ok) and value_of(op):
        waited, lines = _who_was_waited_for(steps)
        return _where_it_is_saved(findings, op, order) + waited, lines
    if op.kind in ("put", "delete"):
        return NO_GROUNDS
    if op is findings.wrong and (grounds := _where_it_was_kept(findings, steps, node_of(op))):
        return grounds
    return _who_was_asked(steps, node_of(op)) or _who_looked(findings, steps, node_of(op)) or NO_GROUNDS


def _work_for(served: Served) -> list[NodeStep]:
    """Return the steps of all nodes that were done for this operation, and on which its answer depends."""
    if not served.steps:
        return []
    first, last = served.steps[0], served.steps[-1]
    steps = {cause.step for cause in causes_of([last.end()])}
    ours = [step for step in steps if step.op == first.op and step.index >= first.index]
    return sorted(ours, key=lambda step: step.index)


def _after_last_calls(served: Served) -> Iterator[NodeStep]:
    """Yield the step in which the operation's last call has ended, and then that of each node it asked."""
    methods = served.steps[-1:]
    while methods:
        step: NodeStep | None = methods.pop(0)
        while step is not None and not step.calls:
            step = step.earlier
        if step is not None:
            yield step
            methods += [
                answer.step for answer in dict.fromkeys([*step.calls[-1].errors, *step.calls[-1].used])
            ]


def _what_went_wrong(steps: Sequence[NodeStep]) -> Grounds:
    """Tell the last call that has got no answer, and the last with an error, in the order of their ends."""
    calls = [call for step in steps for call in step.calls]
    last = [call for call in calls if call.silent][-1:] + [call for call in calls if call.errors][-1:]
    text, lines = "", list[int]()
    for question, _, errors, silent in (call for call in calls if call in last):
        got = [f"no answer from {listed(silent, 'or')}"] if silent else []
        got += [f"the error {short(error.data)} from {error.step.node}" for error in errors[-1:]]
        text += "".join(f" {question.method} got {one}{where(question.stack)}." for one in got)
        lines += cited(question.stack)
    return text, lines


def _whom_it_waits_for(findings: Findings, op: Operation) -> Grounds:
    """Only a call that the method's last step has made for one node is certainly what it waits for."""
    for step in findings.begun_for(op)[-1:]:
        for call in step.sent[-1:]:
            is_awaited = step.waits and call.stack == step.last_stack and findings.is_alive(step)
            if is_awaited and len(call.asked) == 1 and not call.answers and not call.refused_by:
                words = f" It still waits for {call.asked[0]} to answer {call.method}{where(call.stack)}."
                return words, cited(call.stack)
    return NO_GROUNDS


def _where_it_was_kept(findings: Findings, steps: Sequence[NodeStep], node: str) -> Grounds | None:
    if (kept := findings.kept) is None:
        return None
    for step in reversed(steps):
        if step.node == kept.step.node and step is not kept.step and (stack := step.reads.get(kept.variable)):
            who = "It" if step.node == node else step.node
            return f" {who} looked in {name_of(kept.variable)}{where(stack)}.", cited(stack)
    return None


def _where_it_is_saved(findings: Findings, write: Operation, order: StepOrder) -> str:
    saved = findings.saved(order)
    holders = [node for node, presence in saved.items() if presence is Presence.YES]
    if holders and findings.is_repeated(findings.value, write.end_ms):
        return ""  # a node may have the value from another write
    if Presence.UNKNOWN not in saved.values():
        return f" It's saved on {listed(holders)}."
    return f" It's saved at least on {listed(holders)}." if holders else ""


def _who_was_waited_for(steps: Sequence[NodeStep]) -> Grounds:
    for step in reversed(steps):
        for call in step.calls:
            if len(call.used) > 1:
                nodes, stack = sorted(answer.step.node for answer in call.used), call.question.stack
                return f" {step.node} has waited for {listed(nodes)}{where(stack)}.", cited(stack)
    return NO_GROUNDS


def _who_was_asked(steps: Sequence[NodeStep], node: str) -> Grounds | None:
    for step in steps:
        for call in step.calls:
            if len(call.used) > 1 and any(answer.data is not None for answer in call.used):
                who, stack = "It" if step.node == node else step.node, call.question.stack
                return f" {who} got {answers(call.used)}{where(stack)}.", cited(stack)
    return None


def _who_looked(findings: Findings, steps: Sequence[NodeStep], node: str) -> Grounds | None:
    for step in reversed(steps):
        if stack := step.reads.get(findings.place):
            looked = "It looked in its own" if step.node == node else f"{step.node} looked in its"
            return f" {looked} store{where(stack)}.", cited(stack)
    return None
