"""Say where the answer comes from in each run: a store, a request, a belief, or a message."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import takewhile

from kvlab.course.mydb.mutation.reason.effects import (
    Line,
    both,
    call_words,
    capitalized,
    error_name,
    operand_words,
    outcome,
)
from kvlab.course.mydb.mutation.reason.propagation import Comparison, last_fork
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory, with_callees
from kvlab.course.mydb.mutation.reason.values import as_code, by_items, is_empty, items_in
from kvlab.course.mydb.mutation.story import ERROR, Topic
from kvlab.errors import listed
from kvlab.explain.events.event import siblings_in
from kvlab.explain.recording.requests import Request
from kvlab.explain.recording.source_index import StatementKind
from kvlab.explain.recording.steps import Assignment, Call, CallEnd, CallMessage, Execution, StepKind
from kvlab.explain.recording.value_snapshots import MISSING, changed_part, leaves

CALLS_MAX = 3
"""How many calls of a request to tell."""
HEARD = "when it stops waiting, it has"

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
    """Say where the runs part before the later of these two lines, or else before the other.

    A condition says more than an argument of a call.
    """
    lines = [Line(run, one) for run, one in ((runs.usual, usual), (runs.changed, changed)) if one]
    latest = max((line.run.part_of(line.execution.step) for line in lines), default=0)
    lines = [line for line in lines if line.run.part_of(line.execution.step) == latest]
    forks = [last_fork(runs, line) for line in lines if not _is_harmless(runs)]
    return max(forks, key=lambda fork: ("the condition is" in fork, len(fork)), default="")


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
    refusals = _refusals(runs)
    if refusals.count(None) == 1:  # a function that raises hides its condition from the lines that store
        fork = _fork_before(runs, *refusals) or fork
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
    heard = [answer for run in (runs.changed, runs.usual) for answer in _answers(_rounds(run))]
    words = _answer_words(heard, requests[0])
    calls = _calls(runs.changed, words), _calls(runs.usual, words)
    copies = [*_copies_before_a_read(runs, changed, usual)] if requests[0].is_a_read else []
    called = _both_calls(_method_on(requests[0]), *calls)
    ends = _last_line(changed), _last_line(usual)
    refusals = _refusals(runs)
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
    # A right file doesn't depend on the order of the answers, so only tell that of a harmful change.
    source = "" if _is_harmless(runs) else _source_of_the_result(runs.changed)
    yield both(_end(runs.changed, changed) + source, _end(runs.usual, usual))


def _refusals(runs: Comparison) -> list[Execution | None]:
    """Return the `raise` that has ended the last request, or None: with the change, and without it."""
    calls = (run.call_of(run.requests[-1]) for run in (runs.changed, runs.usual))
    ends = (_last_line(call) if call else None for call in calls)
    return [one if one and one.statement.kind is StatementKind.RAISE else None for one in ends]


def _copies_before_a_read(runs: Comparison, changed: Call, usual: Call) -> Iterator[str]:
    """Tell of a node that both reads hear from, and whose copies differ. Or of the only node.

    If the change is harmless, tell of one that has what the customer gets.
    """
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
        has_the_answer = listed(_copy(changes[0]) or ["nothing"]) == runs.changed.played.ending.answer
        if _copy(changes[0]) != _copy(changes[1]) or is_alone or (has_the_answer and _is_harmless(runs)):
            yield from _store(runs, node, changes)
            return


def _heard_in(call: Call) -> set[str]:
    inside = (inner for one in call.executions for inner in with_callees(one))
    return {answer.step.node for one in inside for answer in one.heard}


def _rounds(run: RecordedStory) -> list[list[CallMessage]]:
    """Return the calls of the last request that want an answer. Those of one line and method are a round."""
    first = run.requests[-1].steps[0]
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
    return [*rounds.values()]


def _answers(rounds: Sequence[Sequence[CallMessage]]) -> list[CallMessage]:
    """Return those that the coordinator has waited for."""
    calls = (call for calls in rounds for call in calls)
    return [one for call in calls if call.by for one in call.by.heard if one.question is call]


def _calls(run: RecordedStory, words: dict[CallMessage, str]) -> list[str]:
    """Tell each round in two clauses: where its calls go, and the answers. `words` has those of each."""
    clauses: list[str] = []
    for place, calls in enumerate(_rounds(run)):
        if place == CALLS_MAX:
            return [*clauses, "it makes more calls"]
        clauses.append(f"{'it also ' * bool(place)}{call_words(run, calls)}")
        clauses.append(f"{HEARD} {_heard(run, _answers([calls]), words)}")
    return clauses


def _both_calls(method: str, changed: list[str], usual: list[str]) -> str:
    """Tell the clauses with which both runs begin only once."""
    if not changed and not usual:
        return ""
    ones, others = (
        [f"{method} {next(iter(told), 'waits for no server')}", *told[1:]] for told in (changed, usual)
    )
    shared = len([*takewhile(lambda pair: pair[0] == pair[1], zip(ones, others, strict=False))])
    start, *rests = (_joined(told) for told in (ones[:shared], ones[shared:], others[shared:]))
    sentences = [both(start, start)] if start else []
    if any(rests):
        sentences.append(both(*(rest or "it waits for no other call" for rest in rests)))
    return " ".join(sentences)


def _joined(clauses: Sequence[str]) -> str:
    later = (f", and {one}" if one.startswith(HEARD) else f". {capitalized(one)}" for one in clauses[1:])
    return "".join([*clauses[:1], *later])


def _method_on(request: Request) -> str:
    return f"`{request.steps[0].method}` on {request.steps[0].node}"


def _heard(run: RecordedStory, answers: Sequence[CallMessage], words: dict[CallMessage, str]) -> str:
    """Tell the answers. If they differ, tell them in the order in which they have arrived."""
    if len({words[one] for one in answers}) == 1:
        return f"{words[answers[0]]} from {listed(sorted({one.step.node for one in answers}))}"
    told = [f"{words[one]} from {one.step.node}" for one in sorted(answers, key=run.arrival_ms)]
    if not _have_an_order(run, answers):
        return ", and ".join(told) or "no answer"
    return f"{len(told)} answers: first {', then '.join(told[:-1])}, and last {told[-1]}"


def _have_an_order(run: RecordedStory, answers: Sequence[CallMessage]) -> bool:
    return len({*map(run.arrival_ms, answers)} - {math.inf}) == len(answers) > 1


def _answer_words(answers: Sequence[CallMessage], request: Request) -> dict[CallMessage, str]:
    words = {}
    for answer, items in zip(answers, by_items([one.data for one in answers]), strict=True):
        if answer.is_error:
            words[answer] = "an error"
        elif items:
            words[answer] = listed(items_in(answer.data))
        elif answer.data is None and not request.is_a_read:
            words[answer] = "an answer"
        else:
            words[answer] = "an empty answer" if is_empty(answer.data) else as_code(answer.data)
    return words


def _source_of_the_result(run: RecordedStory) -> str:
    """Say if only the first or only the last answer has the items that a read returns."""
    answers = sorted(_answers(_rounds(run)), key=run.arrival_ms)
    items = [listed(items_in(one.data) or ["nothing"]) for one in answers]
    result = run.played.ending.answer
    if not _have_an_order(run, answers) or items.count(result) != 1 or result in items[1:-1]:
        return ""
    return f", as in the {'first' if result == items[0] else 'last'} answer that it has waited for"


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
    places = {(one.by.node, one.by.statement.line) for one in news if one and one.by}
    if runs.first is None or (runs.first.node, runs.first.statement.line) not in places:
        yield _fork_before_changes(runs, news)  # otherwise, the changed line itself has recorded that news
    lines = Line(runs.changed, _deciding_line(changed)), Line(runs.usual, _deciding_line(usual))
    cited = [run.cite(one) for run, one in lines]
    ends = [_decision(line, call) for line, call in zip(lines, (changed, usual), strict=True)]
    asked = f"In the end, we ask {changed.step.node} about {peer}"
    if cited[0] == cited[1]:
        yield f"{asked}, and it runs {cited[0]}. {both(*ends)}"
    else:
        yield f"{asked}. {both(f'it runs {cited[0]}, and {ends[0]}', f'it runs {cited[1]}, and {ends[1]}')}"


def _deciding_line(call: Call) -> Execution:
    """Return the last line of a call that decides on values we can name, also in a function that it calls."""
    for one in reversed(call.executions):
        if one is call.executions[-1] or one.statement.kind is StatementKind.CONDITION:
            inner = [each for each in one.callees if type(each.result) is bool and each.executions]
            if inner:
                return _deciding_line(inner[-1])
            if operand_words(one):
                return one
    return call.executions[-1]


def _decision(line: Line, question: Call) -> str:
    said, result = outcome(line), f"`{question.function.name}` returns {as_code(question.result)}"
    is_the_return = line.execution is question.executions[-1] and line.execution.enters is None
    return said if said and is_the_return else ", and ".join(filter(None, [said, result]))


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
        return f"no message that we watch has {value} in it"
    if message is None:  # a record doesn't look into all kinds of values
        return f"a message that we watch has {value} in it"
    line = f" in line {message.by.statement.line}" if message.by else ""
    how = "the answer to" if message.question else "a call of"
    return f"{message.step.node} sends {value} again while we watch, in {how} `{message.method}`{line}"
