"""Build the `Picture` of the current state: the servers, their inboxes and the clients."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from kvlab.copies import Context, Siblings
from kvlab.core.clocks import node_of
from kvlab.errors import listed
from kvlab.facts.message_labels import entry_shown, shown, values_shown
from kvlab.facts.quorum_counts import count_of
from kvlab.facts.server_status import Server, servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.game.diagrams.from_facts import sketch_of
from kvlab.game.moves import messages_on
from kvlab.game.narration.moves import write_in_words
from kvlab.game.simulated_cluster import Board
from kvlab.game.view_model import Card, Customer, Errand, Message, Picture, Uplink, Variable
from kvlab.messages import NodeId
from kvlab.script.commands import Deliver, Heal
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.trace.operation import TracedOperation

ENTRIES_SHOWN = 3


def picture_of(board: Board, said: str, before: Picture | None, sent_now: Collection[str] = ()) -> Picture:
    """Mark what differs from the picture `before`, and the messages with the names in `sent_now`."""
    earlier = {} if before is None else {card.name: _face(card) for card in before.servers}
    messages, cards = messages_on(board), []
    for server in servers_of(board.model, copies_of(board.model, board.key)):
        card = _card(board, server)
        inbox = tuple(
            Message(sent.node, words, count, sent.msg in sent_now, board.line_for(Deliver, sent))
            for sent, words, count in messages
            if sent.to == server.name
        )
        cards.append(replace(card, inbox=inbox, changed=bool(earlier) and card != earlier.get(card.name)))
    customers = (Customer(name.capitalize(), tuple(_errands(board, name))) for name in board.errands)
    servers = tuple(cards) if board.has_cards else ()
    return Picture(servers, tuple(customers), said, board.line_watch.ran(), sketch_of(board))


def _face(card: Card) -> Card:
    return replace(card, inbox=(), changed=False)


# -- servers -------------------------------------------------------------------------------------


def _card(board: Board, server: Server) -> Card:
    card = Card(server.name, server.state != "down", _role(board, server), ())
    card = _with_faults(card, board.model, server)
    if board.level.hidden:
        return _with_carts(board, card)
    card = replace(card, values=tuple(map(shown, server.values)), notes=tuple(_notes(board, server)))
    label = board.level.shows.get(board.level.decides, "")
    if label and (words := board.variables().get((server.name, label))) is not None:
        card = replace(card, decides=Variable(label, words))
    has_more = card.up and (card.notes or card.decides)
    return replace(card, empty="empty store") if board.design and has_more else card


def _with_carts(board: Board, card: Card) -> Card:
    """Return a card that hides its carts, or in the end names them. If one changes, its value matters."""
    if board.is_hidden:
        return replace(card, hidden=True)
    held = board.model.holdings(NodeId(card.name))
    carts = tuple(f"{owner.capitalize()}'s cart" for key, owner in board.owners().items() if held.values(key))
    if len(board.keys) == 1 and board.has_writes:
        carts = tuple(map(shown, held.values(board.key)))
    if card.up:
        return replace(card, values=carts, empty="no cart")
    return replace(card, notes=tuple(f"had {cart}" for cart in carts), empty="no cart")


def _role(board: Board, server: Server) -> str:
    if server.state == "down":
        return "dead"
    if server.node.role is not None:
        return {"precandidate": "follower"}.get(server.node.role, server.node.role)
    if board.level.hidden:
        return server.zone
    if len(board.model.nodes) == 1 or board.design:
        return board.level.roles.get(server.name, "")
    return "replica" if server.replica else "no replica"


def _with_faults(card: Card, model: Model, server: Server) -> Card:
    if card.up and server.node.skew_ms:
        card = replace(card, clock=f"clock {server.node.skew_ms / 1000:+g} s")
    if (server.name,) in model.groups:
        return replace(card, trouble="cut off", uplink=Uplink(cut=True, offer=str(Heal())))
    return replace(card, trouble="slow", uplink=Uplink(offer=str(Heal()))) if server.slow else card


def _notes(board: Board, server: Server) -> Iterator[str]:
    if server.state == "down":
        if server.had and board.model.config.durable:
            yield f"its disk has {values_shown(server.had)}"
        return
    if board.level.clocks and isinstance(server.copy, Siblings):
        dots = [f"{node_of(sibling.dot.actor)}:{sibling.dot.count}" for sibling in server.copy.siblings]
        yield f"written as {listed(dots)}"
        if board.level.picture != "clocks":  # that has a clock for each value, and this is all of them merged
            yield f"clock {clock_in_words(server.copy.context)}"
    if server.node.role is not None:
        yield f"term {server.node.term}"
        yield _log(server.node)
    for hint in server.hints:
        yield f"hint for {hint.owner}: {values_shown(hint.values)}"
    for belief, words in (("failed", "marked as failed:"), ("suspect", "suspects")):
        if peers := sorted(peer for peer, believed in server.doubts if believed == belief):
            yield f"{words} {' '.join(peers)}"
    if server.node.label:
        yield server.node.label
    for (node, label), words in board.variables().items():
        if node == server.name and words and label != board.level.shows.get(board.level.decides):
            yield f"{label}: {words}"


def clock_in_words(clock: Context) -> str:
    counts = [*clock.clock, *((dot.actor, dot.count) for dot in clock.dots)]
    return " ".join(f"{node_of(actor)}:{count}" for actor, count in counts)


def _log(node: TracedNode) -> str:
    entries = [entry_shown(entry) for entry in node.log.entries if entry.write is not None]
    return f"log: {', '.join(entries[-ENTRIES_SHOWN:]) or 'no writes'}"


# -- customers -----------------------------------------------------------------------------------


def _errands(board: Board, customer: str) -> Iterator[Errand]:
    begun = board.begun[customer]
    for operation in begun:
        yield _begun(board.model, operation)
    for template, *others in map(board.choices, board.errands[customer][len(begun) :]):
        where = "" if others or template.command.via is None else f" at {template.command.via}"
        yield Errand(f"{template.in_words()}{where}", "later")


def _begun(model: Model, operation: TracedOperation) -> Errand:
    reads, value = operation.kind == "get", write_in_words(operation)
    if not operation.outcome:
        verb = {"get": "reads", "delete": "deletes"}.get(operation.kind, f"writes {value}")
        doing = f"{verb} at {operation.via}"
        count = count_of(model, operation)
        so_far = "waits" if count is None else f"{len(count.got)} of {count.needs} {count.what}"
        return Errand(f"{doing}: {so_far}", "waiting")
    if operation.outcome != "ok":
        return Errand("got an error" if reads else f"got no ok for {value}", "no ok")
    return Errand(f"read {values_shown(operation.values)}" if reads else f"heard ok for {value}", "ok")
