"""Say where the answer comes from in each run: a store, a request, a belief, or a message."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kvlab.course.mydb.mutation.reason.effects import (
    Line,
    as_code,
    both,
    call_words,
    capitalized,
    error_name,
    is_empty,
    outcome,
)
from kvlab.course.mydb.mutation.reason.propagation import Comparison, last_fork
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory, with_callees
from kvlab.course.mydb.mutation.story import ERROR, Topic
from kvlab.errors import listed
from kvlab.explain.events.event import siblings_in
from kvlab.explain.recording.requests import Request
from kvlab.explain.recording.source_index import StatementKind
from kvlab.explain.recording.steps import Assignment, Call, CallEnd, CallMessage, Execution, StepKind
from kvlab.explain.recording.value_snapshots import MISSING, changed_part, leaves

CALLS_MAX = 3
"""How many calls of a request to tell."""

Changes = tuple[Assignment | None, Assignment | None]


def way_to_the_answer(runs: Comparison, change: Sequence[str]) -> Iterator[str]:
    """Yield the sentences up to the answer, and put those about the `change` in place. Some may be empty."""
    ending = runs.changed.played.ending
    if ending.topic is Topic.REQUEST:
        yield from _last_request(runs, change)
        return
    yield from change
    match ending.topic:
        case Topic.STORE:
            yield from _stores(runs, ending.subjects)
        case Topic.BELIEF:
            yield from _belief(runs, peer=ending.subjects[0])
        case Topic.TRAFFIC:
            yield from _traffic(runs, value=ending.subjects[0])


def answering_lines(runs: Comparison) -> list[Line]:
    """Return the line that has made the answer in each run, if there is one."""
    found = ((run, _answering_line(runs, run)) for run in (runs.usual, runs.changed))
    return [Line(run, one) for run, one in found if one]


def _answering_line(runs: Comparison, run: RecordedStory) -> Execution | None:
    ending = run.played.ending
    match ending.topic:
        case Topic.STORE:
            change = run.last_change_of_the_cart(_node_to_tell_of(runs, ending.subjects))
            return change.by if change else None
        case Topic.TRAFFIC:
            message = _carrying(run, ending.subjects[0])
            return message.by if message else None
    call = _last_question(run) if ending.topic is Topic.BELIEF else run.call_of(run.requests[-1])
    return _last_line(call) if call else None


def _is_harmless(runs: Comparison) -> bool:
    return runs.changed.played.ending.answer == runs.usual.played.ending.answer


def _fork_before(runs: Comparison, changed: Execution | None, usual: Execution | None) -> str:
    """Say where the runs part before the later of these two lines, or else before the other."""
    lines = [Line(run, one) for run, one in ((runs.usual, usual), (runs.changed, changed)) if one]
    latest = max((line.run.part_of(line.execution.step) for line in lines), default=0)
    lines = [line for line in lines if line.run.part_of(line.execution.step) == latest]
    forks = [last_fork(runs, line) for line in lines if not _is_harmless(runs)]
    return max(forks, key=len, default="")


def _fork_before_changes(runs: Comparison, changes: Changes) -> str:
    changed, usual = (change.by if change else None for change in changes)
    return _fork_before(runs, changed, usual)


# -- what a server stores ------------------------------------------------------------------------


def _node_to_tell_of(runs: Comparison, nodes: Sequence[str]) -> str:
    """Return the first node whose copies differ in the end. If none do, the one that changes last."""
    changed = {node: runs.changed.last_change_of_the_cart(node) for node in nodes}
    latest = max(filter(None, changed.values()), key=lambda change: change.index, default=None)
    differing = (
        one for one in nodes if _copy(changed[one]) != _copy(runs.usual.last_change_of_the_cart(one))
    )
    return next(differing, latest.step.node if latest else nodes[0])


def _stores(runs: Comparison, nodes: Sequence[str]) -> Iterator[str]:
    changed = {node: runs.changed.last_change_of_the_cart(node) for node in nodes}
    usual = {node: runs.usual.last_change_of_the_cart(node) for node in nodes}
    node = _node_to_tell_of(runs, nodes)
    fork, *stored = _store(runs, node, (changed[node], usual[node]))
    write = _last_write(runs, only_if_it_differs=bool(changed[node] or usual[node]))
    is_stored_later = any(
        run.part_of(one.step) > run.part_of(run.requests[-1].steps[0]) for run, one in answering_lines(runs)
    )
    is_never_stored = not (changed[node] or usual[node])
    yield from [write, fork, *stored] if is_stored_later or is_never_stored else [fork, *stored, write]
    if len(nodes) > 1:
        yield both(_holders(changed), _holders(usual))


def _holders(last_changes: dict[str, Assignment | None]) -> str:
    nodes = sorted(node for node, change in last_changes.items() if _copy(change))
    return f"the cart ends up on {listed(nodes or ['no server'])}"


def _last_write(runs: Comparison, *, only_if_it_differs: bool) -> str:
    changed, usual = (run.call_of(run.requests[-1]) for run in (runs.changed, runs.usual))
    if changed is None or usual is None or runs.changed.requests[-1].is_a_read:
        return ""
    if only_if_it_differs and _end(runs.changed, changed) == _end(runs.usual, usual):
        return ""
    when = capitalized(runs.changed.when(changed.step))
    ends = _end(runs.changed, changed), _end(runs.usual, usual)
    return f"{when}, {changed.step.node} runs `put`. {both(*ends)}"


def _copy(change: Assignment | None) -> list[str]:
    return sorted({*siblings_in(change.new)}) if change else []


def _store(runs: Comparison, node: str, changes: Changes) -> Iterator[str]:
    yield _fork_before_changes(runs, changes)
    has = [f"{node} has {listed(_copy(one) or ['nothing'])}" for one in changes]
    how = [_stored(runs.changed, changes[0]), _stored(runs.usual, changes[1])]
    if has[0] != has[1] and how[0] == how[1]:
        yield f"{both(*has)} Either way, {how[0]}."
    else:
        yield both(f"{has[0]}: {how[0]}", f"{has[1]}: {how[1]}")


def _stored(run: RecordedStory, change: Assignment | None) -> str:
    if change is None:
        return "it hasn't stored the cart so far"
    line = f" in line {change.by.statement.line}" if change.by else ""
    does = "deletes the cart" if change.new is MISSING else "stores that"
    words, call = f"it {does}{line} {run.when(change.step)}", change.step.trigger
    if call is None or call.by is None or call.step.node == change.step.node:
        return words
    return f"{words} ({call.step.node} calls `{call.method}` in line {call.by.statement.line})"


# -- what a customer hears -----------------------------------------------------------------------


def _last_request(runs: Comparison, change: Sequence[str]) -> Iterator[str]:
    requests = runs.changed.requests[-1], runs.usual.requests[-1]
    changed, usual = runs.changed.call_of(requests[0]), runs.usual.call_of(requests[1])
    if changed is None or usual is None:  # kvlab has answered in place of the file
        yield from change
        return
    calls = _calls(runs.changed, requests[0]), _calls(runs.usual, requests[1])
    copies = [*_copies_before_a_read(runs, changed, usual)] if requests[0].is_a_read else []
    idle = f"{_method_on(requests[0])} waits for no call"
    called = both(calls[0] or idle, calls[1] or idle) if any(calls) else ""
    ends = _last_line(changed), _last_line(usual)
    refusals = [one if one.statement.kind is StatementKind.RAISE else None for one in ends]
    fork = ""
    if any(refusals):
        fork = _fork_before(runs, *refusals)
    elif calls[0] == calls[1] and not copies:
        fork = _fork_before(runs, *ends)
    first = runs.first
    if calls[0] == calls[1] and first and first.call.root is changed and first.step.ms > changed.step.ms:
        yield from (*copies, called, *change, fork)  # the changed line runs after a wait
    elif all(calls):
        yield from (*change, *copies, called, fork)
    else:  # a run has ended before its calls
        yield from (*change, *copies, fork, called)
    yield both(_end(runs.changed, changed), _end(runs.usual, usual))


def _copies_before_a_read(runs: Comparison, changed: Call, usual: Call) -> Iterator[str]:
    """Tell of a node that both reads hear from, and whose copies differ. Or of the only node."""
    heard = _heard_in(changed) & _heard_in(usual)
    for node in sorted(heard) or [changed.step.node]:
        changes = (
            runs.changed.last_change_of_the_cart(node, changed.step),
            runs.usual.last_change_of_the_cart(node, usual.step),
        )
        is_alone = len(runs.changed.played.stored) == 1
        if is_alone and _copy(changes[0]) == _copy(changes[1]) and not _is_harmless(runs):
            # The read itself may evict the cart.
            changes = runs.changed.last_change_of_the_cart(node), runs.usual.last_change_of_the_cart(node)
        if _copy(changes[0]) != _copy(changes[1]) or is_alone:
            yield from _store(runs, node, changes)
            return


def _heard_in(call: Call) -> set[str]:
    inside = (inner for one in call.executions for inner in with_callees(one))
    return {answer.step.node for one in inside for answer in one.heard}


def _calls(run: RecordedStory, request: Request) -> str:
    """Tell the coordinator's calls that want an answer. Those of one line and method are told together."""
    first = request.steps[0]
    rounds: dict[tuple[int, str], list[CallMessage]] = {}
    for call in run.record.messages:
        step = call.step
        if (
            call.asked
            and call.by
            and step.index >= first.index
            and (step.node, step.op) == (first.node, first.op)
        ):
            rounds.setdefault((call.by.statement.line, call.method), []).append(call)
    told = [f"{call_words(run, calls)}, and {_heard(calls, request)}" for calls in rounds.values()]
    if len(told) > CALLS_MAX:
        told[CALLS_MAX:] = ["makes more calls"]
    return f"{_method_on(request)} {'. It also '.join(told)}" if told else ""


def _method_on(request: Request) -> str:
    return f"`{request.steps[0].method}` on {request.steps[0].node}"


def _heard(calls: Sequence[CallMessage], request: Request) -> str:
    answers = {
        answer.step.node: answer
        for call in calls
        for answer in (call.by.heard if call.by else ())
        if answer.question is call
    }
    senders: dict[str, list[str]] = {}
    for node, answer in sorted(answers.items()):
        senders.setdefault(_answer_words(answer, request), []).append(node)
    told = [f"{what} from {listed(nodes)}" for what, nodes in senders.items()]
    return f"when it stops waiting, it has {', and '.join(told) or 'no answer'}"


def _answer_words(answer: CallMessage, request: Request) -> str:
    if answer.is_error:
        return "an error"
    if answer.data is None and not request.is_a_read:
        return "an answer"
    return "an empty answer" if is_empty(answer.data) else as_code(answer.data)


def _last_line(call: Call) -> Execution:
    """Return the line that has ended a call. For an error, that's the line where it began."""
    if call.end is not CallEnd.RAISED:
        return call.executions[-1]
    raising = [one for one in call.executions if one.raised is not MISSING] or call.executions
    last = raising[-1]
    inner = [one for one in last.callees[-1:] if one.end is CallEnd.RAISED and one.executions]
    began = _last_line(inner[0]) if inner else last
    return began if error_name(began) == error_name(last) else last


def _end(run: RecordedStory, call: Call) -> str:
    name, last = call.function.name, _last_line(call)
    if call.end is CallEnd.RUNNING:
        return f"`{name}` still waits in line {last.statement.line} when the customer's time is up"
    if call.end is CallEnd.RAISED:
        return f"`{name}` ends with the `{error_name(last)}` from line {last.statement.line}"
    if name == "put":
        return "`put` returns without an error"
    answer = run.played.ending.answer
    if name == "get" and answer != ERROR:
        return f"`get` returns {answer}"
    return f"`{name}` returns {as_code(call.result)}"


# -- what a server believes ----------------------------------------------------------------------


def _belief(runs: Comparison, peer: str) -> Iterator[str]:
    changed, usual = _last_question(runs.changed), _last_question(runs.usual)
    if changed is None or usual is None:
        return
    news = _last_news(changed, peer), _last_news(usual, peer)
    yield _fork_before_changes(runs, news)
    ends = (
        outcome(Line(run, call.executions[-1])) or f"`{call.function.name}` returns {as_code(call.result)}"
        for run, call in ((runs.changed, changed), (runs.usual, usual))
    )
    yield f"In the end, we ask {changed.step.node} about {peer}. {both(*ends)}"


def _last_question(run: RecordedStory) -> Call | None:
    calls = (one for one in reversed(run.record.log.calls) if one.caller is None and one.executions)
    return next((one for one in calls if one.step.kind is StepKind.ASKED), None)


def _last_news(question: Call, peer: str) -> Assignment | None:
    """Return the last change about this peer, of the variables that the question reads."""
    inside = (inner for one in question.executions for inner in with_callees(one))
    read = {change for one in inside for change in one.reads.values() if change}
    changes = (change for last in read for change in last.with_earlier())
    news = (change for change in changes if peer in changed_part(change.old, change.new)[0])
    return max(news, key=lambda change: change.index, default=None)


# -- what the servers send -----------------------------------------------------------------------


def _traffic(runs: Comparison, value: str) -> Iterator[str]:
    changed, usual = _carrying(runs.changed, value), _carrying(runs.usual, value)
    yield _fork_before(runs, *(one.by if one else None for one in (changed, usual)))
    yield both(_sent(runs.changed, changed, value), _sent(runs.usual, usual, value))


def _carrying(run: RecordedStory, value: str) -> CallMessage | None:
    """Return the first message with this value that arrives in the last part of the story."""
    begin_ms = run.played.begins_ms[-1]
    for transit in run.record.transits.values():
        if any(ms >= begin_ms for ms in transit.arrivals_ms):
            texts = (leaf for leaf in leaves(transit.message.data) if isinstance(leaf, str))
            if any(value in text for text in texts):
                return transit.message
    return None


def _sent(run: RecordedStory, message: CallMessage | None, value: str) -> str:
    if run.played.ending.answer == "no":
        return f"no message of the last wait has {value} in it"
    if message is None:  # a record doesn't look into all kinds of values
        return f"a message of the last wait has {value} in it"
    line = f" in line {message.by.statement.line}" if message.by else ""
    how = "the answer to" if message.question else "a call of"
    return f"{message.step.node} sends {value} again in the last wait, in {how} `{message.method}`{line}"
