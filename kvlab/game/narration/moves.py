"""Describe what a move did, from the events that it caused."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from textwrap import shorten

from kvlab.copies import Siblings
from kvlab.core.clocks import node_of
from kvlab.errors import listed
from kvlab.facts.message_labels import shown, values_shown
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.moves import Move, words_on
from kvlab.game.narration.changes import RAISED, on_the_cards, together
from kvlab.game.node_variables import with_short_times
from kvlab.game.simulated_cluster import Board
from kvlab.text.cells import without_controls
from kvlab.trace import events as e
from kvlab.trace.operation import TracedOperation

LENGTH_MAX = 150
"""Characters. If there is more to say, parts go that no card shows, the least important first."""

REASON_MAX = 80
"""Characters for the text of an error."""

AT_REST = "Then the network works for ten seconds."
LEFTOVERS = "Then the other messages of that request arrive."


def told(board: Board, move: Move, happened: Sequence[e.AnyEvent], ended: Iterable[TracedOperation]) -> str:
    """`ended` are the errands that have got their answer by this move."""
    opening = _opening(board, move, happened)
    endings = [ending(operation) + _reason(board, operation, happened) for operation in ended]
    started = move.about if KINDS[move.kind].starts_server else ""
    causes = [*_errors(happened), *_passed_on(happened), *_pruned(board, happened)]
    changes = on_the_cards(board, happened, started, move.about if KINDS[move.kind].affects == "role" else "")
    extras = [
        *_seen_in_the_trees(board, move),
        *_confirmed(move, happened),
        *_why_a_read_waits(board, move),
        *_messages(board, happened),
    ]
    has_effects = bool(causes or changes or extras)
    if move.kind == "wait" and not has_effects and not endings:
        if not board.level.customers:
            return "A second passes, and no server changes its mind."
        now = f" It's now T+{board.attempt.world.at_ms():.0f}." if board.design else ""
        return f"A second passes, and nothing happens to the data.{now}"
    if move.message is not None and not (opening or has_effects):
        opening = f'{move.about} gets "{words_on(move.message, board)}", and changes nothing.'
    always = [opening, *causes, *changes]
    while extras and len(" ".join([*always, *extras, *endings])) > LENGTH_MAX:
        extras.pop()
    return " ".join([*always, *extras, *endings]).strip()


def told_at_rest(board: Board, happened: Sequence[e.AnyEvent]) -> str:
    """Say what became of the data while the checker waited for the last messages."""
    return " ".join([AT_REST, *on_the_cards(board, happened)])


def told_of_leftovers(board: Board, happened: Sequence[e.AnyEvent]) -> str:
    """Say what became of the data when the harmless messages arrived by themselves. Usually, that's ""."""
    changes = on_the_cards(board, happened)
    return " ".join([LEFTOVERS, *changes]) if changes else ""


def ending(operation: TracedOperation) -> str:
    who = operation.client.capitalize()
    if operation.kind == "get":
        found = f"reads {values_shown(operation.values)}"
        return f"{who} {found}." if operation.outcome == "ok" else f"{who} gets an error."
    return f"{who} {'hears' if operation.outcome == 'ok' else 'gets no'} ok for {write_in_words(operation)}."


def _reason(board: Board, operation: TracedOperation, happened: Sequence[e.AnyEvent]) -> str:
    """Quote the error of a design, unless a call has just brought one back: that has its own sentence."""
    if not board.design or operation.outcome == "ok" or not operation.text:
        return ""
    if any(
        isinstance(sent, e.Sent) and sent.op == operation.op and sent.kind.endswith(RAISED)
        for sent in happened
    ):
        return ""
    text = shorten(without_controls(operation.text), REASON_MAX, placeholder="...")
    return f' The error says "{text}".'


def write_in_words(operation: TracedOperation) -> str:
    return "the delete" if operation.kind == "delete" else shown(operation.value or b"")


def _opening(board: Board, move: Move, happened: Sequence[e.AnyEvent]) -> str:
    if move.kind == "errand":
        at_once = board.begun[move.about][-1]
        if at_once.kind == "get" and at_once.outcome:
            return f"{move.about.capitalize()} asks {at_once.via}."
        return f"{move.label}."
    if move.message is None:
        return KINDS[move.kind].told.format(move.about)
    words = words_on(move.message, board)
    if opening := KINDS[move.kind].told:
        return opening.format(move.about, message=words)
    reply = _reply(move.message, _reply_to(move.message, happened))
    # A design may change what no card shows. Only changes.py can tell that it hasn't.
    return f'{move.about} gets "{words}".' if board.design and not reply else reply


def _reply_to(request: e.Sent, happened: Sequence[e.AnyEvent]) -> e.Sent | None:
    return next((sent for sent in happened if isinstance(sent, e.Sent) and sent.answers == request.msg), None)


def _reply(request: e.Sent, reply: e.Sent | None) -> str:
    """Say what a server answers, unless its card shows that."""
    match reply:
        case e.Sent(kind="Fetched" | "FoundHint"):
            return f"{reply.node} answers that it has {values_shown(reply.values or ())}."
        case e.Sent(kind="Voted", raft=e.RaftMessage(yes=yes)):
            return f"{reply.node} {'votes' if yes else 'refuses to vote'} for {reply.to}."
        case e.Sent(raft=e.RaftMessage(yes=True)):
            return ""  # it logs the entries first: see _confirmed
        case e.Sent(raft=e.RaftMessage(term=term)) if request.raft and term > request.raft.term:
            return f"{reply.node} refuses it, because it knows a later term."
        case e.Sent(kind="Appended"):
            return f"{reply.node} lacks the entries before it, and asks {reply.to} for them."
        case e.Sent(shown=result) if result not in ("", "None") and not reply.kind.endswith(RAISED):
            return f"{reply.node} answers {with_short_times(result)}."
    return ""


def _errors(happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    faults = (event for event in happened if isinstance(event, e.NodeFault))
    return together((fault.node, f"raise{{s}} an error in line {fault.line}") for fault in faults)


def _confirmed(move: Move, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    reply = None if move.message is None else _reply_to(move.message, happened)
    if reply is not None and reply.kind != "Voted" and reply.raft is not None and reply.raft.yes:
        yield f"{reply.node} confirms it."


def _passed_on(happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    for event in happened:
        if isinstance(event, e.Sent) and event.kind == "Forward":
            yield f"{event.node} passes it to the replica {event.to}."


def _why_a_read_waits(board: Board, move: Move) -> Iterator[str]:
    """With a leader, a read has no message of its own in an inbox."""
    if move.kind != "errand" or not board.attempt.world.stage.elections:
        return
    operation = board.begun[move.about][-1]
    if operation.kind == "get" and not operation.outcome:
        yield "A read waits until a leader has a majority that has logged its term."


def _pruned(board: Board, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    """Name the actors that a writer had seen, and that the clock of its write lacks."""
    seen = next((event.seen for event in happened if isinstance(event, e.OpStarted)), None)
    copy = next((event.copy for event in happened if isinstance(event, e.Stored)), None)
    if board.level.clocks and seen is not None and isinstance(copy, Siblings):
        kept = dict(copy.context.clock)
        if gone := [node_of(actor) for actor, _ in seen.clock if actor not in kept]:
            yield f"The new clock forgets {listed(gone)}, because it's full."


def _seen_in_the_trees(board: Board, move: Move) -> Iterator[str]:
    """Count the pairs that differ. To find them is the player's part."""
    if move.kind != "look":
        return
    row = board.forest().rows(may_look=False)[-1]
    differing = sum(len(set(branch.hashes)) > 1 for branch in row)
    if not differing:
        yield "Its hashes were equal, so everything below it is equal too."
    elif row[0].key:
        yield f"That's one bucket, and it has {listed([branch.key for branch in row])}."
    else:
        yield f"Of these {len(row)} pairs, {differing} differ{'s' if differing == 1 else ''}."
        if not all(any(branch.hashes) for branch in row):
            yield "Where there is no hash, there are no carts."


def _messages(board: Board, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    cut = {event.to for event in happened if isinstance(event, e.MessageDropped) and _is_cut(event)}
    if cut:
        yield f"The cut stops a message to {listed(sorted(cut))}."
    sent_now = {event.msg for event in happened if isinstance(event, e.Sent)}
    waiting = {sent.msg: sent.to for sent in board.waiting()}
    if receivers := sorted({to for msg, to in waiting.items() if msg in sent_now}):
        yield f"{'A message waits' if len(receivers) == 1 else 'Messages wait'} at {listed(receivers)}."
    flying = [sent for sent in board.model.in_flight.values() if sent.op and sent.msg not in waiting]
    if slow := sorted({sent.to for sent in flying if sent.msg in sent_now}):
        yield f"A slow message is on its way to {listed(slow)}."


def _is_cut(dropped: e.MessageDropped) -> bool:
    return dropped.why == "partition" and bool(dropped.op)
