"""The words and numbers next to the large ring."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence, Sized
from itertools import zip_longest
from typing import NamedTuple

from kvlab.facts.large_cluster import is_large, percent
from kvlab.facts.ring import Moves, Stop, shares_of, token_before, with_one_token, zones_used
from kvlab.lab.diagrams.fault_summary import faults_of
from kvlab.lab.diagrams.ring_walk import Walking
from kvlab.lab.drawing import large_font
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, fit, printable, wrapped
from kvlab.lab.drawing.spans import Line, Span, length, server_span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, DIM, GOOD, TEXT, node_color
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, first_that_fits, in_a_row, write
from kvlab.messages import NodeId, RingSpec
from kvlab.trace.cluster_state import ITEMS_MAX

STOPS_MAX = 8
"""A longer walk lists only the tokens that get a copy."""
NAMED_MAX = 6
"""How many keys that move are listed by name."""
FEW_KEYS = 10
KEY_COLUMNS = 14
VALUE_MIN = 4
"""With fewer columns than this, a value is left out."""
NAME_COLUMNS = 4
PERCENT_COLUMNS = 5
EXTREMES = 4
"""How many of the largest shares get a bar in a large cluster, and how many of the smallest."""
FULL, HALF = BARS = ("█", "▌")


class Block(NamedTuple):
    """Lines that belong together. If the panel is too low, blocks get small, the highest `rank` first."""

    lines: Sequence[Line]
    small: Sequence[Line] = ()
    rank: int = 0  # 0: it never gets small
    large: bool = False  # it has large letters, which ASCII can't draw
    hidden: bool = False  # the film isn't that far. It keeps its rows, so nothing jumps


GAP = Block([[]], rank=2)


def draw(canvas: Canvas, box: Box, scene: Scene, blocks: Iterable[Block]) -> None:
    """Draw the blocks below each other, and what is wrong with the cluster below them."""
    faults = text_lines(faults_of(scene), box.width, BAD) if faults_of(scene) else []
    kept = [*blocks, *([GAP, Block(faults)] if faults else [])]
    if canvas.theme.ascii:
        kept = [Block(one.small, hidden=one.hidden) if one.large else one for one in kept]
    for rank in sorted({one.rank for one in kept if one.rank}, reverse=True):
        if sum(len(one.lines) for one in kept) > box.height:
            kept = [one._replace(lines=one.small) if one.rank == rank else one for one in kept]
    lines = [[] if one.hidden else line for one in kept for line in one.lines]
    for y, line in enumerate(lines, start=box.y + max(0, box.height - len(lines)) // 2):
        write(canvas, box.x, y, line)


# -- the walk ------------------------------------------------------------------------------------


def of_walk(scene: Scene, walk: Walking, width: int) -> Iterator[Block]:
    key = printable(walk.key, KEY_COLUMNS)
    if scene.stage.replicated:
        yield from _to_replicas(scene, walk, key, width)
        return
    (stop,), waits = walk.stops, not walk.reached
    scale = first_that_fits(width - len(f" 1  Hash {key}"), ", from 0 to 1:", ":")
    yield Block([_step(1, Span("Hash ", TEXT), Span(key, ACCENT, bold=True), Span(scale, TEXT))])
    yield _large([Span(f"{walk.way.start:.3f}", ACCENT, bold=True)], width, rank=3)
    place, node = token_before(scene.ring, walk.key)
    after = [Span("    That's after ", TEXT), server_span(node), Span(f"'s {place:.3f}.", TEXT)]
    if length(after) <= width:
        yield Block([after, *_wrap(place, walk.way.start, width)], rank=4, hidden=not walk.landed)
    yield GAP
    clockwise = first_that_fits(width - 4, "Go clockwise to the next token", "Go to the next token")
    yield Block([_step(2, Span(clockwise, TEXT))], hidden=not walk.landed)
    token = [Span("    It's ", TEXT), server_span(stop.node), Span(f"'s, at {stop.place:.3f}.", TEXT)]
    yield Block([*_wrap(walk.way.start, stop.place, width), token], hidden=waits)
    yield GAP
    yield Block([_step(3, Span("So the key belongs to", TEXT))], hidden=waits)
    yield _large([server_span(stop.node)], width, rank=1)._replace(hidden=waits)
    has = what_it_has(scene, stop.node, width - 12)
    yield Block([[Span("    "), server_span(stop.node), Span(" ", TEXT), *has]], hidden=waits)


def _wrap(start: float, end: float, width: int) -> list[Line]:
    """Say why a smaller number comes after a larger one, if the way between these places crosses 0."""
    said = first_that_fits(width - 4, "The ring wraps from 1 to 0.", "It wraps from 1 to 0.")
    return [[Span(f"    {said}", TEXT)]] if end < start else []


def _rule(ring: RingSpec, copies: int) -> str:
    """Say which servers a walk takes."""
    walk, zones = f"Walk clockwise to {counted(copies, 'server')}", zones_used(ring, copies)
    if zones == 1:
        return f"{walk}, and take none of them twice."
    if zones == copies:
        return f"{walk}, each in a different data center."
    return f"{walk}, with at least one in each data center."


def _to_replicas(scene: Scene, walk: Walking, key: str, width: int) -> Iterator[Block]:
    zoned, n = any(one.zone for one in scene.servers), len([stop for stop in walk.stops if stop.copy])
    yield Block(text_lines(_rule(scene.ring, n), width, TEXT), rank=1)
    yield GAP
    yield Block([[Span(f"◆ {key}", ACCENT, bold=True), Span(f" hash {walk.way.start:.3f}", TEXT)]])
    listed = walk.stops if len(walk.stops) <= STOPS_MAX else [stop for stop in walk.stops if stop.copy]
    for stop in listed:
        yield Block([[Span("↓", ACCENT)]], rank=4, hidden=stop not in walk.reached)
        yield Block([_stop(scene, walk, stop, width, zoned=zoned)], hidden=stop not in walk.reached)
    if skipped := len(walk.stops) - len(listed):
        said = f"It skips {counted(skipped, 'token')}."
        yield Block([[Span(said, TEXT)]], hidden=walk.reached != walk.stops)
    yield GAP
    names = [span for stop in walk.stops if stop.copy for span in (Span(" "), server_span(stop.node))][1:]
    yield _large(names, width, rank=3, indent=0)._replace(small=(), hidden=walk.reached != walk.stops)


def _stop(scene: Scene, walk: Walking, stop: Stop, width: int, *, zoned: bool) -> Line:
    """Say what happens at one token."""
    where = f" in {stop.zone}" if zoned else ""
    line = [Span("● ", TEXT), server_span(stop.node), Span(f"{where}: ", TEXT)]
    room = width - length(line)
    if stop.copy:
        copy = Span(f"✓ copy {stop.copy} ", GOOD, bold=True)
        has = what_it_has(scene, stop.node, max(VALUE_MIN, room - len(f"{copy.text}has ")))
        return [*line, copy, *(has if length(has) <= room - len(copy.text) else [])]
    if stop.skipped == "zone":
        why = first_that_fits(room, f"skip, {stop.zone} has a copy", f"skip, has {stop.zone}", "skip")
    elif stop.skipped == "reserved":
        lacking = walk.stops[-1].zone
        why = first_that_fits(room, f"skip, {lacking} needs a copy", f"skip, needs {lacking}", "skip")
    else:
        why = first_that_fits(room, f"skip, {stop.node} has a copy", f"skip, has {stop.node}", "skip")
    return [*line, Span(why, ACCENT, bold=True)]


def what_it_has(scene: Scene, node: NodeId, width: int) -> Line:
    """Say what this server really has under the key."""
    server = next((one for one in scene.servers if one.name == node), None)
    if server is None or not server.known:
        return [Span("has ?", TEXT)]
    if server.state == "down":
        return [Span("is dead", BAD, bold=True)]
    return [Span("has ", TEXT), *(in_a_row(server.values, width) or [Span("nothing", TEXT)])]


def _step(number: int, *words: Span) -> Line:
    return [Span(f" {number} ", BACKGROUND, TEXT, bold=True), Span(" "), *words]


# -- the keys that move --------------------------------------------------------------------------


def of_no_change(width: int) -> Iterator[Block]:
    yield Block(text_lines("Which of the keys have to move if a server joins?", width, TEXT))


def of_moves(scene: Scene, moves: Moves, width: int) -> Iterator[Block]:
    arcs = "the bright arc" if len(moves.arcs) == 1 else "the bright arcs"
    does = f"joins, and takes {arcs}." if moves.joins else f"leaves, and gives up {arcs}."
    yield Block(text_lines(f"{moves.node} {does} Only the keys there move.", width, TEXT))
    listed = moves.moved if len(moves.moved) <= NAMED_MAX else moves.moved[: NAMED_MAX - 1]
    names = [printable(move.key, KEY_COLUMNS) for move in listed]
    widest = max(map(len, names), default=0)
    lines: list[Line] = [
        [
            Span(f"◆ {name:<{widest}}  ", ACCENT),
            server_span(move.source),
            Span(" → ", TEXT),
            server_span(move.to),
        ]
        for name, move in zip(names, listed, strict=True)
    ]
    if more := len(moves.moved) - len(listed):
        lines.append([Span(f"◆ and {more} more", ACCENT)])
    yield Block(lines, rank=3)
    yield GAP
    yield Block([[Span(f"Of {counted(len(moves.keys), 'key')}, how many move?", TEXT, bold=True)]])
    half = width // 2
    yield Block([[Span("on the ring".ljust(half), ACCENT), Span("with hash % n", BAD)]])
    counts = [Span(str(len(moves.moved)), ACCENT, bold=True), Span(str(moves.modulo), BAD, bold=True)]
    yield _columns([_large([count], half - 1, rank=1, indent=0) for count in counts], half)
    if len(moves.keys) < FEW_KEYS:
        yield Block(text_lines("For more keys, start a load in tab 5.", width, TEXT), rank=3)
    elif not moves.complete:
        yield Block(text_lines(f"That's a sample: {ITEMS_MAX} keys of each server at most.", width, TEXT))


# -- the shares ----------------------------------------------------------------------------------


def of_shares(scene: Scene, width: int) -> Iterator[Block]:
    """Yield a bar for each server's share. With many tokens, those with one stand next to them."""
    ring = scene.ring
    specs = [ring] if ring.vnodes == 1 else [with_one_token(ring), ring]
    equal = all(member.weight == 1 for member in ring.members)
    fair = f" Fair is {percent(1 / len(ring.members), ring.members)}." if equal else ""
    title = first_that_fits(
        width, f"Each server's share of the ring.{fair}", f"Share of the ring.{fair}", f"Shares.{fair}"
    )
    yield Block([[Span(title, TEXT)]], rank=1)
    yield GAP
    column = (width - NAME_COLUMNS) // len(specs)
    largest = max(share for spec in specs for share in shares_of(spec).values())
    heads = [_head(spec, column - 1, equal=equal) for spec in specs]
    yield Block([[Span(" " * NAME_COLUMNS), *(Span(head.ljust(column), TEXT, bold=True) for head in heads)]])
    listed = extremes([member.node for member in ring.members], [*map(shares_of, specs)])
    for node in listed:
        line = [server_span(node), Span(" " * (NAME_COLUMNS - len(node)))]
        for spec in specs:
            line += share_bar(node, shares_of(spec)[node], largest, column, ring.members)
        thicker = [span if span.text.startswith(BARS) else Span(" " * len(span.text)) for span in line]
        yield Block([[]], rank=4)
        yield Block([line])
        yield Block([thicker], rank=5)
    yield from in_between(len(ring.members) - len(listed), width)


def extremes(servers: Sequence[NodeId], columns: Sequence[Mapping[NodeId, float]]) -> Sequence[NodeId]:
    """Return the servers that get a bar. In a large cluster, those with the largest and smallest shares."""
    if not is_large(servers):
        return servers
    ends = EXTREMES // len(columns)
    ranks = [sorted(servers, key=shares.__getitem__) for shares in columns]
    chosen = {node for ranked in ranks for node in (*ranked[:ends], *ranked[-ends:])}
    return [node for node in reversed(ranks[-1]) if node in chosen]


def in_between(left_out: int, width: int) -> Iterator[Block]:
    if left_out:
        yield Block(text_lines(f"The other {left_out} lie in between.", width, DIM))


def _head(spec: RingSpec, width: int, *, equal: bool) -> str:
    tokens = counted(spec.vnodes, "token")
    return first_that_fits(width, f"{tokens} each" if equal else f"{tokens} per weight", tokens)


def share_bar(node: NodeId, share: float, largest: float, width: int, servers: Sized) -> list[Span]:
    room = width - PERCENT_COLUMNS - (2 if is_large(servers) else 1)
    halves = max(1, round(2 * share / largest * room))
    bar = FULL * (halves // 2) + HALF * (halves % 2)
    return [Span(bar, node_color(node)), Span(f" {percent(share, servers)}".ljust(width - len(bar)), TEXT)]


# -- text ----------------------------------------------------------------------------------------


def text_lines(text: str, width: int, color: str) -> list[Line]:
    return [[Span(fit(line, width), color)] for line in wrapped(text, width)]


def _large(line: Line, width: int, *, rank: int, indent: int = 4) -> Block:
    """Return these words in large letters, or as they are if they don't fit."""
    small = [[Span(" " * indent, DIM), *line]]
    drawn = [large_font.large(span.text, width - indent) for span in line]
    if not all(drawn) or sum(len(rows[0]) for rows in drawn) > width - indent:
        return Block(small)
    rows = [
        [
            Span(" " * indent),
            *(Span(rows[y], span.fg, offer=span.offer) for rows, span in zip(drawn, line, strict=True)),
        ]
        for y in range(large_font.ROWS)
    ]
    return Block(rows, small, rank, large=True)


def _columns(blocks: Sequence[Block], width: int) -> Block:
    """Return these blocks side by side, each in a column of this width."""

    def joined(columns: Iterable[Sequence[Line]]) -> list[Line]:
        rows = zip_longest(*columns, fillvalue=())
        return [[span for one in row for span in (*one, Span(" " * (width - length(one))))] for row in rows]

    small = joined(one.small or one.lines for one in blocks)
    if not all(one.large for one in blocks):
        return Block(small)
    return Block(joined(one.lines for one in blocks), small, blocks[0].rank, large=True)
