"""Describe each change that a move made to a server's visible state, or failed to make."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from kvlab.design.disk.serialize import text_of
from kvlab.errors import listed
from kvlab.facts.message_labels import entry_shown, shown, values_shown
from kvlab.game.simulated_cluster import Board
from kvlab.trace import events as e

RAISED = "_no"
"""The end of the type of a design's answer that is an exception."""

BELIEFS = {
    "suspect": "suspect{s} {peer}",
    "failed": "mark{s} {peer} as failed",
    "alive": "hear{s} {peer} again",
    "brief doubt": "suspect{s} {peer} for a moment",
}


def on_the_cards(
    board: Board, happened: Sequence[e.AnyEvent], started: str = "", elected: str = ""
) -> list[str]:
    """Say what has changed on the cards. The move itself says what it did to `started` and `elected`."""
    told = [
        *_data(board, _without_loading(happened, started) if board.design else happened),
        *_variables(board, started),
        *_errors_of_calls(board, happened),
        *_without_effect(board, happened),
        *_roles(board, told_already=started or elected),
        *_beliefs(happened),
    ]
    board.remember_cards()  # what follows in the same move must not tell them again
    return told


def together(doings: Iterable[tuple[str, str]]) -> Iterator[str]:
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
    if board.is_hidden:
        return iter(())
    doings = []
    for event in happened:
        match event:
            case e.Repaired() if not board.has_cards:
                doings.append(
                    (event.peer, f"get{{s}} the newer {shown(event.key)}, because the trees differ")
                )
            case e.Stored() if event.key == board.key and board.attempt.world.stage.elections:
                doings.append((event.node, f"store{{s}} {shown(event.value)}"))
            case e.Stored() if event.key == board.key:
                values = values_shown((event.value, *event.siblings)) + (
                    " as siblings" if event.siblings else ""
                )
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
    return together(doings)


def _variables(board: Board, started: str) -> Iterator[str]:
    """Say which variables on the cards have changed, but not at the server that has just `started`."""
    nodes: dict[tuple[str, str], list[str]] = {}
    for (node, label), words in board.variables().items():
        usual = words if label in board.level.shows.values() else ""  # a repair's own may be new
        if node != started and board.variables_before.get((node, label), usual) != words:
            nodes.setdefault((label, words), []).append(node)
    for (label, words), names in nodes.items():
        yield f'At {listed(names)}, "{label}" is now {words or "empty"}.'


def _errors_of_calls(board: Board, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    """Say which calls for a customer come back with an exception."""
    errors = [reply for reply in _replies(board, happened) if reply.kind.endswith(RAISED)]
    return together(
        (error.node, f"answer{{s}} {board.attempt.sent(error.answers).kind} with the error {error.shown}")
        for error in errors
    )


def _without_effect(board: Board, happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    """Say where a write's message has run to its end, and left the node as it was."""
    arrived = {event.msg for event in happened if isinstance(event, e.Delivered)}
    asking = {event.node for event in happened if isinstance(event, e.Sent) and not event.answers}
    writes = {op.op for op in board.model.operations.values() if op.kind != "get"}
    replies = [one for one in _replies(board, happened) if one.answers in arrived and one.op in writes]
    data, doings = board.inspector.all_data() if replies else {}, []
    for reply in replies:
        is_unchanged = reply.node in data and data[reply.node] == board.data_before.get(reply.node)
        if reply.shown or reply.node in asking or not is_unchanged:
            continue
        if reply.answers in board.roles:  # the move has named the message
            yield f"At {reply.node}, no variable changes."
        else:
            doings.append(
                (reply.node, f"run{{s}} {board.attempt.sent(reply.answers).kind}, but no variable changes")
            )
    yield from together(doings)


def _replies(board: Board, happened: Sequence[e.AnyEvent]) -> list[e.Sent]:
    """Return what the methods of a design have answered for a customer, or to a message of the inbox."""
    sent = [event for event in happened if isinstance(event, e.Sent)] if board.design else []
    replies = [one for one in sent if one.answers and one.kind != "Refused"]
    return [one for one in replies if one.op in board.model.operations or one.answers in board.roles]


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
    return together(doings)


def _beliefs(happened: Sequence[e.AnyEvent]) -> Iterator[str]:
    """Say how servers have changed their minds."""
    changes: dict[tuple[str, str], list[str]] = {}
    for event in happened:
        if isinstance(event, e.Believed):
            changes.setdefault((event.node, event.peer), []).append(event.belief)
    peers: dict[tuple[str, str], list[str]] = {}
    for (node, peer), beliefs in sorted(changes.items()):
        belief = "brief doubt" if beliefs == ["suspect", "alive"] else beliefs[-1]
        if belief in BELIEFS:
            peers.setdefault((node, belief), []).append(peer)
    return together(
        (node, BELIEFS[belief].replace("{peer}", listed(names))) for (node, belief), names in peers.items()
    )
