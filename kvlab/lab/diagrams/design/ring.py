"""A design's ring, if its keys lie on one, next to the replicas of one key and the servers' shares."""

from __future__ import annotations

from collections.abc import Iterator

from kvlab.facts.design import sentences
from kvlab.facts.design.placement import Placement, Sample, place_of
from kvlab.facts.large_cluster import format_server_list
from kvlab.facts.ring import Arc
from kvlab.facts.server_phrases import number_of
from kvlab.lab.diagrams import ring as our_ring
from kvlab.lab.diagrams import ring_marks, ring_panel
from kvlab.lab.diagrams.ring_marks import FOLLOWED, LANES
from kvlab.lab.diagrams.ring_panel import GAP, Block, share_bar, text_lines, what_it_has
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.drawing.spans import Span, server_span
from kvlab.lab.drawing.theme import ACCENT, BAD, DIM, GOOD, TEXT
from kvlab.lab.picture.design_facts import DesignFacts
from kvlab.lab.picture.ring_circle import WHOLE, Circle, has_too_many_arcs
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, center_lines, first_that_fits
from kvlab.messages import NodeId

PANEL_COLUMNS = 60
"""Without a circle next to it."""
NAME_COLUMNS, KEYS_COLUMNS = 4, 7
WAY_MIN = 0.1
"""A shorter way would leave nearly all of the ring dark."""
MOVED_ARC = 0.002
"""How much of the ring lights up for a key that moves."""


def draw(canvas: Canvas, scene: Scene, facts: DesignFacts) -> None:
    placement = facts.placement
    if placement is None:
        waiting = [Span(f"No server has named the replicas of the {sentences.SAMPLE} yet.")]
        center_lines(canvas, Box(0, 0, *canvas.size), [(0, waiting)])
        return
    replicas = placement.replicas(scene.key, facts.replicas)
    if placement.sample.is_ring:
        around, panel = our_ring.layout(canvas)
        _circle(canvas, Circle(around), scene, replicas, placement)
    else:
        width = min(PANEL_COLUMNS, canvas.width - 2)
        panel = Box((canvas.width - width) // 2, 0, width, canvas.height)
    blocks = [
        *_replicas(scene, replicas, placement.sample, panel.width),
        *_shares(scene, placement, panel.width),
    ]
    ring_panel.draw(canvas, panel, scene, [*blocks, *_remarks(scene, placement, panel.width)])


def _circle(
    canvas: Canvas, ring: Circle, scene: Scene, replicas: tuple[NodeId, ...], placement: Placement
) -> None:
    """Light the keys that a change of the members moves, or else the way from the key to its replicas."""
    sample, start, dead = placement.sample, place_of(scene.key), frozenset(scene.in_state("down"))
    stops = sample.way(start, replicas)
    way = Arc(start, (stops[-1].place - start) % 1) if stops else None
    shows_moves = bool(placement.moved) and scene.op is None
    lit: tuple[Arc, ...] = WHOLE
    if shows_moves:
        lit = tuple(Arc(place - MOVED_ARC, MOVED_ARC) for place in placement.moved)
    elif way is not None and way.length > WAY_MIN:
        lit = (way,)
    labels = ring_marks.band(canvas, ring, sample, dead, lit)
    for stop in stops:
        ring_marks.token(labels, ring, (stop.place, stop.owner), dead=stop.owner in dead, chosen=True)
    labels.write([(*ring.within(start, LANES[0]), [FOLLOWED])])
    if way is not None and len(stops) > 1:
        ring_marks.arrows(labels, ring, way)
    name = printable(scene.key, ring.box.width // 3)
    ring_marks.inside(labels, ring, start, [Span(f" {name} ", ACCENT, bold=True)])
    words = ["bright: carts", "that move"] if shows_moves else ["color: a cart's", "first replica"]
    if has_too_many_arcs(sample) and not shows_moves:
        words = ["gray: too many", "arcs to draw"]
    key_is_high = ring.at(start, 0)[1] < ring.box.y + ring.box.height // 2
    ring_marks.middle(labels, ring, [[Span(text)] for text in words], lower=2 if key_is_high else -2)


def _replicas(scene: Scene, replicas: tuple[NodeId, ...], sample: Sample, width: int) -> Iterator[Block]:
    if not replicas:
        return
    key = Span(f"◆ {printable(scene.key, ring_panel.KEY_COLUMNS)}", ACCENT, bold=True)
    title = [key, Span(f" hash {place_of(scene.key):.3f}" if sample.is_ring else "", TEXT)]
    lines = [
        [
            server_span(node),
            Span(f" replica {number} ", GOOD, bold=True),
            *what_it_has(scene, node, width - len(f"{node} replica {number} has ")),
        ]
        for number, node in enumerate(replicas, start=1)
    ]
    in_a_row = [key, *(span for node in replicas for span in (Span(" "), server_span(node)))]
    yield Block([title, *lines], [in_a_row], rank=1)
    yield GAP


def _shares(scene: Scene, placement: Placement, width: int) -> Iterator[Block]:
    """Yield a bar for each server, and how many keys it really stores."""
    sample, column = placement.sample, width - NAME_COLUMNS - KEYS_COLUMNS
    title = first_that_fits(
        width - KEYS_COLUMNS - 2, f"Share of {sentences.SAMPLE}", f"Of {sentences.SAMPLE}"
    )
    head = (title or "Share").ljust(width - KEYS_COLUMNS) + "stores".rjust(KEYS_COLUMNS)
    yield Block([[Span(head, TEXT, bold=True)]])
    servers = {one.name: one for one in sorted(scene.servers, key=lambda one: number_of(one.name))}
    shares = {name: _share(sample, name) for name in servers}
    largest, listed = max(shares.values()) or 1.0, ring_panel.extremes([*servers], [shares])
    for server in map(servers.__getitem__, listed):
        name = [server_span(server.name), Span(" " * (NAME_COLUMNS - len(server.name)))]
        bar = [Span("0%".ljust(column), TEXT)]
        if share := shares[server.name]:
            bar = share_bar(server.name, share, largest, column, servers)
        keys = Span("dead", BAD) if server.state == "down" else Span(f"{server.node.keys:,}", TEXT)
        yield Block([[]], rank=4)
        yield Block([[*name, *bar, keys._replace(text=keys.text.rjust(KEYS_COLUMNS))]])
    yield from ring_panel.in_between(len(servers) - len(listed), width)


def _share(sample: Sample, node: NodeId) -> float:
    return sample.copies[node] / len(sample.keys)


def _remarks(scene: Scene, placement: Placement, width: int) -> Iterator[Block]:
    sample = placement.sample
    yield GAP
    if sample.errors:
        marked = " They are red on the ring." if sample.is_ring else ""
        yield Block(text_lines(f"Your method fails for {sample.errors:,} carts.{marked}", width, BAD))
    if placement.disagreeing:
        others = format_server_list(placement.disagreeing, scene.servers)
        yield Block(
            text_lines(f"These are {sample.node}'s answers. Other ones come from {others}.", width, BAD)
        )
    if placement.new_copies is not None:
        moved = f"{placement.new_copies.total():,} of {sample.copies.total():,} sample copies must move."
        yield Block(text_lines(moved, width, ACCENT))
    if (each := sample.copies.total() / max(1, len(sample.keys) - sample.errors)) > 1:
        yield Block(text_lines(f"Each cart counts for {each:.2g} servers.", width, DIM), rank=3)
