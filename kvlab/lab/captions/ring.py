"""Say what the large picture of the ring shows, and how a design's members change."""

from __future__ import annotations

from kvlab.copies import Key
from kvlab.errors import listed
from kvlab.facts.large_cluster import percent
from kvlab.facts.ring import Moves, last_moves, place_of, shares_of, walk_of, with_one_token
from kvlab.facts.server_phrases import names, they
from kvlab.lab.captions.words import fitted
from kvlab.lab.drawing.format_values import counted, printable
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.ring_focus import part_of
from kvlab.messages import RingSpec
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import MembersChanged, RingChanged, Shown


def ring_shown(film: Film, shown: Shown) -> str:
    match part_of(shown):
        case "walk":
            return _walk(film, shown.about or film.key)
        case "shares":
            return _shares(film.model.ring)
    moves = last_moves(film.model)
    return "A new server brings its own tokens to the ring." if moves is None else moved(moves)


def moved(moves: Moves) -> str:
    """Say how many keys a change moves, on the ring and without it."""
    keys = counted(len(moves.keys), "key" if moves.complete else "sampled key")
    verb = "has" if len(moves.moved) == 1 else "have"
    arcs = counted(len(moves.arcs), "arc")
    change = f"joins and takes {arcs}" if moves.joins else f"leaves and gives up {arcs}"
    return (
        f"{moves.node} {change}, so {len(moves.moved)} of {keys} {verb} to move. Without a ring "
        f"(hash % n), it would be {moves.modulo}."
    )


def members_changed(model: Model, what: object) -> str:
    """Describe an event of the restart by which a design's members change. For any other, return ""."""
    members = [member.node for member in model.ring.members]
    if isinstance(what, RingChanged) and model.is_design:  # a data folder has remembered them
        return f"This cluster's servers are {names(members)}."
    change = model.member_change if model.is_part_of_restart(what) else what
    if not isinstance(change, MembersChanged):
        return ""
    node, how = change.node, "with" if change.joins else "without"
    if change.undone:
        again = "The members stay as they were" if change.phase == "done" else "kvlab starts the old members"
        return f"The servers can't start {how} {node}. {again}."
    if change.phase != "done":
        if set(change.stopped) <= {node}:
            return f"kvlab {'starts' if change.joins else 'removes'} {node}. No other server is running."
        return f"kvlab stops all servers, and starts them {how} {node}."
    said = f"{node} {'is a member now' if change.joins else 'is no longer a member'}."
    if dead := [name for name in members if model.nodes[name].state == "down"]:
        said += f" {they(dead, 'is', 'are')} dead."
    restarted = f"kvlab has restarted the servers {how} {node}." if change.stopped and not dead else said
    return f"{restarted} Moving the copies is your design's job."


def _walk(film: Film, key: Key) -> str:
    start = f"The hash of {printable(key, 14)} is {place_of(key):.3f}"
    if film.walked < 1:
        return f"{start}. That's its place on the ring, and from there it walks clockwise."
    stops = walk_of(film.model.ring, key, film.model.config.n)
    if not film.stage.replicated:
        (stop,) = stops
        where = f"past 0, at {stop.place:.3f}" if stop.place < place_of(key) else f"at {stop.place:.3f}"
        return f"{start}. The next token clockwise is {where}, so the key belongs to {stop.node}."
    copies = f"Clockwise, the copies go to {listed([stop.node for stop in stops if stop.copy])}."
    skips = []
    if again := [stop.node for stop in stops if stop.skipped == "server"]:
        skips.append(f"{names(again)} the second time")
    if zones := {stop.node: stop.zone for stop in stops if stop.skipped == "zone"}:
        centers = "center has" if len(set(zones.values())) == 1 else "centers have"
        skips.append(f"{names(zones)}, whose data {centers} a copy")
    if spare := [stop.node for stop in stops if stop.skipped == "reserved"]:
        skips.append(f"{names(spare)}, because {stops[-1].zone} needs a copy")
    if not skips:
        return f"{start}. {copies}"
    skipped = f"{copies} The walk skips {', and '.join(skips)}."
    return fitted(f"{start}. {skipped}", skipped, f"{start}. {copies}", copies)


def _shares(ring: RingSpec) -> str:
    if any(member.weight != 1 for member in ring.members):
        return f"With {counted(ring.vnodes, 'token')} per weight, the shares are {_range(ring)}."
    if ring.vnodes > 1:
        return (
            f"With {ring.vnodes} tokens each, many small arcs add up: the shares are {_range(ring)}. "
            f"With one, they are {_range(with_one_token(ring))}."
        )
    shares = shares_of(ring)
    most, least = max(shares, key=shares.__getitem__), min(shares, key=shares.__getitem__)
    return (
        f"With one token each, chance decides: {most} owns {percent(shares[most], shares)} of the ring, and "
        f"{least} owns {percent(shares[least], shares)}."
    )


def _range(ring: RingSpec) -> str:
    shares = shares_of(ring).values()
    return f"{percent(min(shares), shares)} to {percent(max(shares), shares)}"
