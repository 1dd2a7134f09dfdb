"""Telling: say what a move did, from the events that it caused."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from kvlab.copies import Siblings
from kvlab.core.clocks import node_of
from kvlab.design.packing import text_of
from kvlab.errors import listed
from kvlab.facts.message_words import entry_shown, shown, values_shown
from kvlab.game.board import Board
from kvlab.game.moves import SLOW_S, Kind, Move, words_on
from kvlab.game.variables import with_short_times
from kvlab.trace import events as e
from kvlab.trace.operation import TracedOperation

LENGTH_MAX = 150
"""Characters. If there is more to say, parts go that no card shows, the least important first."""

AT_REST = "Then the network works for ten seconds."
LEFTOVERS = "Then the other messages of that request arrive."

OPENINGS: dict[Kind, str] = {
    "wait": "A second passes.",
    "kill": "{node} is dead, and its memory is gone.",
    "restart": "{node} runs again.",
    "wipe": "{node} starts again, with an empty disk.",
    "cut": "No message gets to {node} now, or from it.",
    "slow": f"Each message from or to {{node}} now takes {SLOW_S} seconds.",
    "heal": "The network works again.",
    "add": "{node} joins the ring, and takes over some keys.",
    "elect": "{node} begins a new term, and asks for votes.",
    "snip": "The cable between {node} is cut.",
    "look": "You ask the trees what is below {node}.",
}
STARTS = ("restart", "wipe")
BELIEFS = {
    "suspect": "suspect{s} {peer}",
    "failed": "mark{s} {peer} as failed",
    "alive": "hear{s} {peer} again",
}


def told(board: Board, move: Move, happened: Sequence[e.AnyEvent], ended: Iterable[TracedOperation]) -> str:
    """`ended` are the errands that have got their answer by this move."""
    opening, endings = _opening(board, move, happened), [ending(operation) for operation in ended]
    started = move.about if move.kind in STARTS else ""
    causes = [*_errors(happened), *_passed_on(happened), *_pruned(board, happened)]
    changes = _on_the_cards(board, happened, started, move.about if move.kind == "elect" else "")
    extras = [
        *_seen_in_the_trees(board, move),
        *_confirmed(move, happened),
        *_why_a_read_waits(board, move),
        *_messages(board, happened),
    ]
    effects = [*causes, *changes, *extras]
    if move.kind == "wait" and not effects and not endings:
        now = f" It's now T+{board.attempt.world.at_ms():.0f}." if board.design else ""
        return f"A second passes, and nothing happens to the data.{now}"
    if move.message is not None and not (opening or effects):
        opening = f'{move.about} gets "{words_on(move.message, board)}", and changes nothing.'
    while (
        len(effects) > len(causes) + len(changes)
        and len(" ".join([opening, *effects, *endings])) > LENGTH_MAX
    ):
        effects.pop()
    return " ".join([opening, *effects, *endings]).strip()


def told_at_rest(board: Board, happened: Sequence[e.AnyEvent]) -> str:
    """Say what became of the data while the checker waited for the last messages."""
    return " ".join([AT_REST, *_on_the_cards(board, happened)])


def told_of_leftovers(board: Board, happened: Sequence[e.AnyEvent]) -> str:
    """Say what became of the data when the harmless messages arrived by themselves. Usually, that's ""."""
    changes = _on_the_cards(board, happened)
    return " ".join([LEFTOVERS, *changes]) if changes else ""


def _on_the_cards(
    board: Board, happened: Sequence[e.AnyEvent], started: str = "", elected: str = ""
) -> list[str]:
    """Say what has changed on the cards. The move itself says what it did to `started` and `elected`."""
    told = [
        *_data(board, _without_loading(happened, started) if board.design else happened),
        *_variables(board, started),
        *_roles(board, told_already=started or elected),
        *_beliefs(happened),
    ]
    board.remember_cards()  # what follows in the same move must not tell them again
    return told


def ending(operation: TracedOperation) -> str:
    who = operation.client.capitalize()
    if operation.kind == "get":
        found = f"reads {values_shown(operation.values)}"
        return f"{who} {found}." if operation.outcome == "ok" else f"{who} gets an error."
    return f"{who} {'hears' if operation.outcome == 'ok' else 'gets no'} ok for {write_in_words(operation)}."


def write_in_words(operation: TracedOperation) -> str:
    return "the delete" if operation.kind == "delete" else shown(operation.value or b"")


def _opening(board: Board, move: Move, happened: Sequence[e.AnyEvent]) -> str:
    if move.kind == "errand":
        at_once = board.begun[move.about][-1]
        if at_once.kind == "get" and at_once.outcome:
            return f"{move.about.capitalize()} asks {at_once.via}."
        return f"{move.label}."
    if move.message is None:
        return OPENINGS[move.kind].format(node=move.about)
    words = words_on(move.message, board)
    if move.kind == "lose":
        return f'{move.about} will never get "{words}".'
    if move.kind == "repeat":
        return f'Now {move.about} has "{words}" twice in its inbox.'
    reply = _reply(move.message, _reply_to(move.message, happened))
    # A design may change what no card shows, so we never say that it changes nothing.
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
        case e.Sent(shown=result) if result not in ("", "None"):
            return f"{reply.node} answers {with_short_times(result)}."
    return ""


def _together(doings: Iterable[tuple[str, str]]) -> Iterator[str]:
    """Make one sentence for all servers that did the same. `{s}` in the words is the ending of the verb."""
    nodes: dict[str, set[str]] = {}
    for node, words in doings:
        nodes.setdefault(words, set()).add(node)
    for words, names in nodes.items():
        yield f"{listed(sorted(names))} {words.replace('{s}', 's' if len(names) == 1 else '', 1)}."


def _without_loading(happened: Sequence[e.AnyEvent], started: str) -> list[e.AnyEvent]:
    """Leave out what a design stores at its start, before it has heard anything: that comes from its disk."""
    news, is_loading = [], True
    for event in happened:
        if isinstance(event, e.Delivered) and event.node == started:
            is_loading = False
        if not (is_loading and event.node == started):
            news.append(event)
    return news


def _source(board: Board, stored: e.Stored, happened: Sequence[e.AnyEvent]) -> str:
    """Say which servers of a design have sent this value without a customer, and past the inbox."""
    if stored.op or not board.design:
        return ""
    earlier = happened[: happened.index(stored)]
    arrived = [board.attempt.sent(event.msg) for event in earlier if isinstance(event, e.Delivered)]
    unasked = [sent for sent in arrived if sent.to == stored.node and sent.kind not in board.level.inbox]
    senders = sorted({sent.node for sent in unasked if repr(text_of(stored.value)) in sent.shown})
    if not senders:
        return ""
    return f", which {listed(senders)} {'has' if len(senders) == 1 else 'have'} sent"


def _data(board: Board, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    doings = []
    for event in () if board.is_hidden else happened:
        match event:
            case e.Repaired() if not board.has_cards:
                doings.append(
                    (event.peer, f"get{{s}} the newer {shown(event.key)}, because the trees differ")
                )
            case e.Stored() if event.key == board.key and board.attempt.world.stage.elections:
                doings.append((event.node, f"store{{s}} {shown(event.value)}"))
            case e.Stored() if event.key == board.key:
                values = values_shown((event.value, *event.siblings))
                by_a_read = any(
                    op.op == event.op and op.kind == "get" for op in board.model.operations.values()
                )
                reason = ", because the read passes that on" if by_a_read else _source(board, event, happened)
                doings.append((event.node, f"store{{s}} {values}{reason}"))
            case e.Removed() if event.key == board.key:
                doings.append((event.node, "drop{s} the key"))
            case e.Hinted(what="kept"):
                doings.append((event.node, f"keep{{s}} {values_shown(event.values)} for {event.owner}"))
            case e.Hinted(values=()):
                doings.append((event.node, f"drop{{s}} the hint for {event.owner}"))
            case e.Logged() if event.entry.write is not None:
                doings.append((event.node, f"log{{s}} {entry_shown(event.entry)}"))
            case e.LogCut():
                doings.append((event.node, "erase{s} the end of the log"))
    return _together(doings)


def _variables(board: Board, started: str) -> Iterator[str]:
    """Say which variables on the cards have changed, but not at the server that has just `started`."""
    nodes: dict[tuple[str, str], list[str]] = {}
    for (node, label), words in board.variables().items():
        if node != started and board.variables_before.get((node, label), words) != words:
            nodes.setdefault((label, words), []).append(node)
    for (label, words), names in nodes.items():
        yield f'At {listed(names)}, "{label}" is now {words or "empty"}.'


def _errors(happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    faults = (event for event in happened if isinstance(event, e.NodeFault))
    return _together((fault.node, f"raise{{s}} an error in line {fault.line}") for fault in faults)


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


def _roles(board: Board, told_already: str) -> Iterator[str]:
    doings = []
    for name, node in board.model.nodes.items():
        if (node.role, node.term) == board.roles_before.get(name) or node.state != "up":
            continue
        if node.role == "leader":
            doings.append((name, f"lead{{s}} term {node.term}"))
        elif node.role is not None and name != told_already:
            doing = "ask{s} for votes" if node.role == "candidate" else "follow{s}"
            doings.append((name, f"{doing} in term {node.term}"))
    return _together(doings)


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


def _beliefs(happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    """Say how servers have changed their minds."""
    last = {(event.node, event.peer): event.belief for event in happened if isinstance(event, e.Believed)}
    peers: dict[tuple[str, str], list[str]] = {}
    for (node, peer), belief in sorted(last.items()):
        if belief in BELIEFS:
            peers.setdefault((node, belief), []).append(peer)
    return _together(
        (node, BELIEFS[belief].replace("{peer}", listed(names))) for (node, belief), names in peers.items()
    )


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
