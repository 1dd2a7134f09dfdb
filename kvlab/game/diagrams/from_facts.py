"""Compute a level's diagram from `kvlab.facts`, which the tours and the site's figures also use."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import combinations, pairwise, product

from kvlab.core.clocks import node_of
from kvlab.errors import UserError, listed
from kvlab.facts import version_clocks
from kvlab.facts.gossip import rumor_of
from kvlab.facts.message_labels import shown, values_shown
from kvlab.facts.quorum_overlap import overlap_of
from kvlab.facts.ring import place_of, tokens_of, walk_of
from kvlab.facts.server_status import cut_cables
from kvlab.facts.stale_replicas import copies_of, kept_hints, replicas_of, stand_ins_of
from kvlab.game import diagrams
from kvlab.game.diagrams import AnySketch, Token
from kvlab.game.level import Idea
from kvlab.game.moves import snip_line
from kvlab.game.narration.moves import write_in_words
from kvlab.game.simulated_cluster import Board
from kvlab.messages import Member, NodeId, RingSpec
from kvlab.stage import Feature
from kvlab.stages import Stage
from kvlab.trace.operation import TracedOperation

PLACE_DIGITS = 3


def sketch_of(board: Board) -> AnySketch | None:
    """Raises UserError if the level's own stage lacks that idea. A cure's stage may."""
    if board.level.picture is None:
        return None
    feature, sketch = SKETCHES[board.level.picture]
    stage = board.attempt.world.stage
    if stage.has(feature) and not stage.calls:  # we can't look into a design's clocks
        return sketch(board)
    if board.is_the_cure:
        return None
    raise UserError(f"the level's picture is {board.level.picture}, but its stage doesn't have that")


# -- the ring ------------------------------------------------------------------------------------


def _ring(board: Board) -> diagrams.Ring:
    model, may = board.model, board.level.may
    spec, outside = model.ring, [NodeId(node) for node in may.add.nodes if node not in model.nodes]
    can_add = bool(outside) and len(may.add.nodes) - len(outside) < may.add.times
    spare = _tokens(RingSpec(spec.epoch, tuple(map(Member, outside)), spec.vnodes)) if can_add else ()
    zones: dict[str, str] = {member.node: member.zone for member in spec.members}
    zones = zones if len(set(zones.values())) > 1 else {}
    tokens, carts = _tokens(spec), tuple(_carts(board))
    marks = [(place, f"{node} in {zones[node]}" if zones else node) for place, node in tokens]
    marks += [(place, f"{node} (if you add it)") for place, node in spare]
    marks += [(cart.place, f"{cart.owner}'s cart") for cart in carts]
    words = [f"Clockwise from 0, the ring has: {', '.join(mark for _, mark in sorted(marks))}."]
    words += [cart.story for cart in carts if cart.story]
    dead = tuple(name for name, node in model.nodes.items() if node.state == "down")
    return diagrams.Ring(
        in_words=tuple(words), spec=spec, tokens=tokens, spare=spare, zones=zones, dead=dead, carts=carts
    )


def _tokens(spec: RingSpec) -> tuple[Token, ...]:
    return tuple(Token(round(place, PLACE_DIGITS), node) for place, node in tokens_of(spec))


def _carts(board: Board) -> Iterator[diagrams.Cart]:
    model = board.model
    for key, customer in board.owners().items():
        stops = () if board.is_hidden else walk_of(model.ring, key, model.config.n)
        walk = tuple(Token(round(stop.place, PLACE_DIGITS), stop.node) for stop in stops)
        replicas = tuple(stop.node for stop in stops if stop.copy)
        place = round(place_of(key), PLACE_DIGITS)
        owner = customer.capitalize()
        story = f"{owner}'s cart belongs to {listed(replicas)}." if replicas else ""
        if skipped := list(dict.fromkeys(stop.node for stop in stops if stop.skipped == "zone")):
            story += f" The walk skips {listed(skipped)}, because a data center gets only one copy."
        yield diagrams.Cart(shown(key), owner, place, walk, replicas, story)


# -- quorums -------------------------------------------------------------------------------------


def _overlap(board: Board) -> diagrams.Overlap:
    errands = board.errands_so_far()
    found = overlap_of(board.model, board.key, among=errands)
    caption = _caption([group.op for group in (found.write, found.read) if group], errands)
    confirmed = found.write.counted if found.write else ()
    answered = found.read.counted if found.read else ()
    n, r, w = found.quorums
    words = [f"N = {n}, W = {w}, R = {r}."]
    words += [caption] if caption else []
    words += [f"Counted for the write: {listed(confirmed)}."] if confirmed else []
    words += [f"Counted for the read: {listed(answered)}."] if answered else []
    if found.both is not None:
        words.append(f"In both groups: {listed(found.both) if found.both else 'no replica'}.")
    return diagrams.Overlap(
        in_words=tuple(words),
        replicas=tuple(sorted(found.replicas)),
        quorums=found.quorums,
        confirmed=confirmed,
        answered=answered,
        both=found.both,
        caption=caption,
    )


def _caption(marked: Sequence[TracedOperation], errands: Sequence[TracedOperation]) -> str:
    """Name the errands that have marks, if there are others."""
    if len(marked) in (0, len(errands)):
        return ""
    names = []
    for errand in marked:
        what = {"get": "read", "delete": "delete"}.get(errand.kind) or f"write of {write_in_words(errand)}"
        alike = [
            one
            for one in errands
            if (one.client, one.kind, one.value) == (errand.client, errand.kind, errand.value)
        ]
        names.append(f"{errand.client.capitalize()}'s {'last ' if len(alike) > 1 else ''}{what}")
    return f"The marks are for {listed(names)}."


# -- vector clocks -------------------------------------------------------------------------------


def _clocks(board: Board) -> diagrams.Clocks:
    copies = [one.copy for one in copies_of(board.model, board.key).stored]
    found = version_clocks.versions_of(board.model, board.key, copies)
    clocked = version_clocks.side_by_side(found)
    actors, columns = version_clocks.actors_of(clocked), []
    for one in clocked:
        counts = tuple(version_clocks.count_text(one, actor) for actor in actors)
        ahead = tuple(one in found.stay and version_clocks.leads(one, actor, clocked) for actor in actors)
        value = "deleted" if one.value is None else shown(one.value)
        columns.append(diagrams.Version(value, counts, ahead, one in found.stay))
    names, (verdict, _) = tuple(map(node_of, actors)), version_clocks.verdict_on(found)
    words = []
    for column in columns:
        clock = " ".join(f"{name}:{count}" for name, count in zip(names, column.counts, strict=True))
        words.append(f"{column.value} has the clock {clock}.")
    signs = tuple(tuple(version_clocks.sign(a, b, actor) for actor in actors) for a, b in pairwise(clocked))
    return diagrams.Clocks(
        in_words=(*words, f"{verdict.capitalize()}.") if verdict else tuple(words),
        facts=found,
        names=names,
        versions=tuple(columns),
        signs=signs,
        verdict=verdict,
    )


# -- gossip --------------------------------------------------------------------------------------


def _heartbeats(board: Board) -> diagrams.Heartbeats:
    model, beats, words = board.model, [], []
    for about in model.nodes:
        heard = []
        for opinion in rumor_of(model, about).opinions:
            heartbeat, age_ms = (opinion.row.heartbeat, opinion.row.age_ms) if opinion.row else (None, None)
            beats.append(
                diagrams.Beat(opinion.name, about, heartbeat, age_ms, opinion.brought_by, opinion.belief)
            )
            if age_ms is not None:
                heard.append(f"{age_ms // 100 / 10} s at {opinion.name}")
        words.append(f"The age of {about}'s last heartbeat: {', '.join(heard)}.")
    if dead := tuple(name for name, node in model.nodes.items() if node.state == "down"):
        words.append(f"Dead: {listed(dead)}.")
    across = (ends for sides in combinations(model.groups, 2) for ends in product(*sides))
    cut = cut_cables(model) | set(map(frozenset, across))
    cables = tuple(
        diagrams.Cable(ends, frozenset(ends) in cut, snip_line(*ends))
        for ends in combinations(model.nodes, 2)
    )
    if cut:
        words.append(f"Cut cables: {', '.join('-'.join(cable.ends) for cable in cables if cable.cut)}.")
    return diagrams.Heartbeats(
        in_words=tuple(words),
        nodes=tuple(model.nodes),
        beats=tuple(beats),
        cables=cables,
        suspect_ms=model.config.suspect_ms,
        fail_ms=model.config.fail_ms,
        dead=dead,
    )


# -- hints ---------------------------------------------------------------------------------------


def _hints(board: Board) -> diagrams.Hints:
    model, key = board.model, board.key
    replicas = replicas_of(model, key)
    stand_ins = stand_ins_of(model.ring, key, replicas) if model.config.hints else ()
    hints = tuple(
        diagrams.Hint(hint.keeper, hint.owner, values_shown(hint.values))
        for hint in kept_hints(model)
        if hint.key == key
    )
    others = f", and then the stand-ins {listed(stand_ins)}" if stand_ins else ""
    order = f"In the order of the ring: the replicas {listed(replicas)}{others}."
    return diagrams.Hints(in_words=(order,), replicas=replicas, stand_ins=stand_ins, hints=hints)


# -- Merkle trees --------------------------------------------------------------------------------


def _trees(board: Board) -> diagrams.Trees:
    forest, can_open = board.forest(), bool(board.level.may.look)
    nodes, rows = tuple(forest.trees), tuple(forest.rows(may_look=can_open))
    words = []
    for branch in (*rows[0], *(branch for branch in rows[-1] if branch.key)):
        hashes = [f"{node} has {one or 'none'}" for node, one in zip(nodes, branch.hashes, strict=True)]
        words.append(f"The hash of {branch.key or 'the top'}: {', '.join(hashes)}.")
    keys = max((board.model.nodes[NodeId(node)].keys for node in nodes), default=0)
    return diagrams.Trees(in_words=tuple(words), nodes=nodes, rows=rows, keys=keys, can_open=can_open)


SKETCHES: dict[Idea, tuple[Feature, Callable[[Board], AnySketch]]] = {
    "ring": (Stage.ring, _ring),
    "overlap": (Stage.quorum, _overlap),
    "clocks": (Stage.contexts, _clocks),
    "heartbeats": (Stage.gossip, _heartbeats),
    "hints": (Stage.hints, _hints),
    "trees": (Stage.trees, _trees),
}
"""What a stage needs for each picture, and what sketches it."""
