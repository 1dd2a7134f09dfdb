"""Insets: next to the clients, a stage shows its own idea."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Sequence
from itertools import islice
from typing import NamedTuple

from kvlab.copies import Version
from kvlab.facts.large_cluster import is_large
from kvlab.facts.stale_replicas import stand_ins_of
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.format_values import counted, fit
from kvlab.lab.drawing.spans import Line, Span
from kvlab.lab.drawing.theme import ACCENT, BACKGROUND, BAD, BAR, DIM, FAINT, GOOD, TEXT, node_color
from kvlab.lab.picture import design_inset, ring, vector_clocks
from kvlab.lab.picture.raft_logs import PENCIL
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import (
    NOTE,
    Box,
    center,
    center_lines,
    duration,
    first_that_fits,
    time_of_day,
    write,
)
from kvlab.stage import Stage

DAY_MS = 86_400_000


class Inset(NamedTuple):
    widths: tuple[int, ...]  # in columns, the best one first
    draw: Callable[[Canvas, Box, Scene], None]
    beside: Callable[[Size, int], int] | None = None  # a tall one's columns next to so many servers


def _lines(canvas: Canvas, box: Box, lines: Iterable[Line]) -> None:
    center_lines(canvas, box, ((0, line) for line in lines))


def switch(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Draw the choice for the day of a cut. A click on the other one starts a cluster with it."""
    top = box.y + (box.height - 3) // 2
    center(canvas, box, top, [Span("When the network is cut:")])
    for y, (choice, text) in enumerate((("cp", "refuse writes (CP)"), ("ap", "keep writing  (AP)")), top + 1):
        if choice == scene.config.choice:
            center(canvas, box, y, [Span(f" ● {text} ", BACKGROUND, ACCENT, True)])
        else:
            center(canvas, box, y, [Span(f" ○ {text} ", DIM, BAR)], f"!cluster choice={choice}")


def quorum(canvas: Canvas, box: Box, scene: Scene) -> None:
    n, r, w = scene.quorums

    def needs(what: str, count: int) -> Line:
        marks = [Span("● " * count, GOOD), Span("○ " * (n - count), FAINT)]
        return [Span(f"{what:<7} needs "), Span(f"{count} of {n}  ", TEXT, bold=True), *marks]

    lines = [needs("A write", w), needs("A read", r)]
    if (sent_ms := scene.written_ms()) and scene.op is not None and scene.op.kind != "get":
        lines.append([Span("This write's time: "), Span(time_of_day(sent_ms), ACCENT, bold=True)])
        lines.append([Span(_rule_of_time(sent_ms, scene))])
    else:
        lines.append([_key("W"), Span(" and "), _key("R"), Span(" change that.")])
        lines.append([_key("o"), Span(" shows the overlap.")])
    _lines(canvas, box, lines)


def _key(key: str) -> Span:
    return Span(key, ACCENT, bold=True)


def _rule_of_time(sent_ms: float, scene: Scene) -> str:
    """Say which time wins. The cards show no date, so across midnight the earlier time looks later."""
    stored = [one.copy.timestamp_ms for one in scene.servers if isinstance(one.copy, Version)]
    days = (sent_ms // DAY_MS) - (max(stored, default=sent_ms) // DAY_MS)
    if days < 0:
        return "That's an earlier day: it loses."
    return "That's a later day: it wins." if days else "The later time wins."


def rumor(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Draw how many servers know that another one is dead."""
    up, config = [one for one in scene.servers if one.state == "up"], scene.config
    lines: list[Line] = [
        [Span("Gossip", TEXT, bold=True), Span(f": every {duration(config.gossip_ms)}, each server")]
    ]
    lines.append([Span(f"swaps heartbeats with {counted(config.fanout, 'other')}.")])
    signs = {"failed": Span("●", BAD), "suspect": Span("?", ACCENT, bold=True)}
    doubted = dict.fromkeys([*scene.in_state("down"), *(peer for one in up for peer, _ in one.doubts)])
    for peer in islice(doubted, box.height):
        beliefs = [one.node.beliefs.get(peer, "alive") for one in up if one.name != peer]
        marks = [] if is_large(scene.servers) else [signs.get(one, Span("○", FAINT)) for one in beliefs]
        count = Span(f" {beliefs.count('failed')} of {len(beliefs)}", TEXT, bold=True)
        lines.append([Span(f"Sure that {peer} is dead: "), *marks, count])
    _lines(canvas, box, lines if len(lines) <= box.height else lines[2:])


def stand_ins(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Draw the servers in the order of the ring, from the key on. That order picks the stand-in."""
    others = stand_ins_of(scene.ring, scene.key, scene.replicas)
    living = [one.name for one in scene.servers if one.state != "down"]
    keepers = [one.name for one in scene.servers if any(note.key == scene.key for note in one.hints)]
    top = box.y + (box.height - 3) // 2
    for y, line in enumerate(ring_order(scene.replicas, others, living, keepers), start=top):
        write(canvas, box.x, y, line)
    if box.height > 3 and any(one.hints for one in scene.servers):
        write(canvas, box.x, top + 3, [Span("hint", BACKGROUND, NOTE), Span(": a copy to deliver later")])


def ring_order(
    replicas: Sequence[str], others: Sequence[str], living: Collection[str], keepers: Collection[str]
) -> list[Line]:
    """Return a title, the replicas and the stand-ins. The `keepers` have a hint."""

    def chip(name: str) -> Span:
        if name not in living:
            return Span(f" {name}✗", BAD)
        if name in keepers:
            return Span(f" {name} ", BACKGROUND, NOTE, True)
        return Span(f" {name} ", node_color(name), bold=True)

    def first(names: Sequence[str], most: int) -> list[Span]:
        if len(names) <= most:
            return [*map(chip, names)]
        return [*map(chip, names[: most - 1]), Span(f" +{len(names) - most + 1}", DIM)]

    return [
        [Span("In the order of the ring:", DIM)],
        [Span("replicas  ", TEXT), *first(replicas, 6)],
        [Span("stand-ins ", TEXT), *first(others, 5)],
    ]


def comparing(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Say how often the replicas compare their trees. Those have a picture of their own."""
    if not scene.config.antientropy:
        _lines(canvas, box, [[Span("Trees are off")]])
        return
    often = [Span(f"Replicas compare trees every {duration(scene.config.antientropy_ms)}")]
    _lines(canvas, box, [often, [_key("o"), Span(" shows the trees")]])


def bank(canvas: Canvas, box: Box, scene: Scene) -> None:
    """Draw what was paid from the card, and in stage 10 how to read a log."""
    card, lines = scene.gift_card, list[Line]()
    if card.paid and card.key == scene.key:
        long = ", ".join(f"{name} paid ${paid}" for name, paid in card.paid.items())
        short = " + ".join(f"{name} ${paid}" for name, paid in card.paid.items())
        lines.append([Span(first_that_fits(box.width, long) or fit(short, box.width), TEXT)])
        color = BAD if card.spent > card.loaded else GOOD
        lines.append([Span(f" ${card.spent} of ${card.loaded} spent ", BACKGROUND, color, True)])
    if scene.stage.elections:
        lines.append([Span(f"{PENCIL}pencil", TEXT), Span(" may be erased")])
        lines.append([Span(" ink ", BACKGROUND, TEXT, True), Span("   is committed ")])
    _lines(canvas, box, lines)


BANK = Inset((32, 24), bank)
INSETS = {
    Stage.elections: Inset((24,), bank),
    Stage.trees: Inset((36,), comparing),
    Stage.hints: Inset((34,), stand_ins),
    Stage.gossip: Inset((36,), rumor),
    Stage.contexts: Inset((), vector_clocks.draw, vector_clocks.columns_beside),
    Stage.quorum: Inset((32,), quorum),
    Stage.ring: Inset((), ring.draw, ring.columns_beside),
    Stage.mirrored: Inset((26,), switch),
}
"""A stage shows the first of these features that it has: the one that the course brings last."""


def inset_of(scene: Scene) -> Inset | None:
    if scene.stage.calls:
        has_facts = scene.stage.places or scene.stage.watches
        return Inset(design_inset.WIDTHS, design_inset.draw) if has_facts else None
    usual = next((inset for feature, inset in INSETS.items() if scene.stage.has(feature)), None)
    card = scene.gift_card
    if usual is None or card.key != scene.key:
        return usual
    overdrawn = card.spent > card.loaded
    return BANK if overdrawn or usual.draw is comparing else usual  # trees say nothing about a card
