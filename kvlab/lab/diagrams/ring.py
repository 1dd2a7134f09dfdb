"""The ring, large: its tokens, its keys, and the walk from a key to its servers.

The circle is on the left. ring_panel.py writes what it means on the right.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from kvlab.facts.ring import Arc, Moves, place_of, token_before, tokens_of
from kvlab.lab.diagrams import ring_marks, ring_panel
from kvlab.lab.diagrams.ring_marks import FOLLOWED, LANES, NAMED_MAX, TOKEN, Token
from kvlab.lab.diagrams.ring_walk import Walking, walking
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import counted, printable
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, TEXT, node_color
from kvlab.lab.picture.ring_circle import WHOLE, Circle, has_too_many_arcs
from kvlab.lab.picture.scene import Scene
from kvlab.lab.picture.shapes import Box, Labels, write
from kvlab.messages import RingSpec

MARGIN = 5
"""Columns on each side of the circle, for the names of the tokens."""
PANEL_SHARE = 0.45
"""The least part of the width that the words get."""
PANEL_MAX = 50
KEY = Span("•", TEXT)


def draw(canvas: Canvas, scene: Scene) -> None:
    focus = scene.ring_focus
    if focus is None or not scene.servers:
        return
    around, panel = layout(canvas)
    if focus.part == "walk":
        walk = walking(scene, focus)
        _walk(canvas, around, scene, walk)
        ring_panel.draw(canvas, panel, scene, ring_panel.of_walk(scene, walk, panel.width))
    elif focus.part == "shares":
        _shares(canvas, around, scene)
        ring_panel.draw(canvas, panel, scene, ring_panel.of_shares(scene, panel.width))
    elif focus.moves is None:
        _before_a_change(canvas, around, scene)
        ring_panel.draw(canvas, panel, scene, ring_panel.of_no_change(panel.width))
    else:
        _moves(canvas, around, scene, focus.moves)
        ring_panel.draw(canvas, panel, scene, ring_panel.of_moves(scene, focus.moves, panel.width))


def layout(canvas: Canvas) -> tuple[Box, Box]:
    """Return the boxes of the circle and of the panel."""
    columns = canvas.width - int(PANEL_SHARE * canvas.width) - 2 * MARGIN
    rows = max(2, min(canvas.height - 2, columns // 2))
    left = 2 * (rows + MARGIN) + 1
    panel = min(PANEL_MAX, canvas.width - left)
    spare = (canvas.width - left - panel) // 3
    around = Box(spare + MARGIN - 1, (canvas.height - rows) // 2, 2 * rows, rows)
    return around, Box(left + 2 * spare, 0, panel - 1, canvas.height)


# -- the three parts -----------------------------------------------------------------------------


def _walk(canvas: Canvas, around: Box, scene: Scene, walk: Walking) -> None:
    """Draw the key, and its way so far."""
    ring = Circle(around)
    lit = (walk.so_far,) if scene.stage.replicated else WHOLE
    labels = _band(canvas, ring, scene, scene.ring, lit)
    passed = [(stop.place, stop.node) for stop in walk.reached]
    if walk.landed and not scene.stage.replicated:  # the panel names it
        passed.append(token_before(scene.ring, walk.key))
    chosen = [(stop.place, stop.node) for stop in walk.reached if stop.copy]
    _tokens(labels, ring, scene, _named(scene.ring, passed), chosen)
    if walk.landed:
        labels.write([(*ring.within(walk.way.start, LANES[0]), [FOLLOWED])])
        ring_marks.arrows(labels, ring, walk.so_far)
        name = printable(walk.key, around.width // 3)
        ring_marks.inside(labels, ring, walk.way.start, [Span(f" {name} ", ACCENT, bold=True)])
    others = _stored(scene, but=walk.key)
    words = [[Span(TOKEN, TEXT, bold=True), Span(" a token", TEXT)], [KEY, Span(" a key", TEXT)]]
    key_is_high = ring.at(walk.way.start, 0)[1] < around.y + around.height // 2
    ring_marks.middle(labels, ring, words if others else words[:1], lower=2 if key_is_high else -2)
    _keys(labels, ring, others, LANES[1:])


def _shares(canvas: Canvas, around: Box, scene: Scene) -> None:
    ring, spec = Circle(around), scene.ring
    labels = _band(canvas, ring, scene, spec, WHOLE)
    _tokens(labels, ring, scene, _named(spec, []), [])
    per = "per server" if all(member.weight == 1 for member in spec.members) else "per weight"
    lines = [[Span(counted(spec.vnodes, "token"), TEXT, bold=True)], [Span(per, TEXT)]]
    lines += [[Span("too many to draw")]] if has_too_many_arcs(spec) else []
    ring_marks.middle(labels, ring, lines)


def _before_a_change(canvas: Canvas, around: Box, scene: Scene) -> None:
    ring = Circle(around)
    labels = _band(canvas, ring, scene, scene.ring, WHOLE)
    _tokens(labels, ring, scene, _named(scene.ring, []), [])
    if stored := _stored(scene):
        ring_marks.middle(labels, ring, [[KEY, Span(" a key", TEXT)]])
        _keys(labels, ring, stored, LANES)


def _moves(canvas: Canvas, around: Box, scene: Scene, moves: Moves) -> None:
    """Light the arcs that change hands, and the keys on them."""
    ring = Circle(around)
    labels = _band(canvas, ring, scene, moves.ring, moves.arcs)
    own = [token for token in tokens_of(moves.ring) if token[1] == moves.node]
    _tokens(labels, ring, scene, _named(moves.ring, []), own)
    moved = {move.key for move in moves.moved}
    staying = [key for key in moves.keys if key not in moved]
    go = "1 key moves" if len(moved) == 1 else f"{len(moved)} keys move"
    stay = "1 key stays" if len(staying) == 1 else f"{len(staying)} keys stay"
    ring_marks.middle(
        labels, ring, [[FOLLOWED, Span(f" {go}", ACCENT, bold=True)], [KEY, Span(f" {stay}", TEXT)]]
    )
    marks = [(place_of(move.key), FOLLOWED) for move in moves.moved]
    _keys(labels, ring, [*marks, *((place_of(key), KEY) for key in staying)], LANES)


# -- marks ---------------------------------------------------------------------------------------


def _band(canvas: Canvas, ring: Circle, scene: Scene, spec: RingSpec, lit: tuple[Arc, ...]) -> Labels:
    return ring_marks.band(canvas, ring, spec, frozenset(scene.in_state("down")), lit)


def _named(spec: RingSpec, important: list[Token]) -> list[Token]:
    """Return the tokens that get a mark and a name."""
    tokens = tokens_of(spec)
    return tokens if len(tokens) <= NAMED_MAX else important[:NAMED_MAX]


def _tokens(
    labels: Labels, ring: Circle, scene: Scene, tokens: Sequence[Token], chosen: Sequence[Token]
) -> None:
    """Mark each token on the ring, and write its server's name outside."""
    dead = scene.in_state("down")
    for place, node in tokens:
        ring_marks.token(labels, ring, (place, node), dead=node in dead, chosen=(place, node) in chosen)


def _stored(scene: Scene, but: bytes | None = None) -> list[tuple[float, Span]]:
    """Return a dot for each key, in the color of the server that has it. A key with copies gets none."""
    if scene.stage.replicated:
        return []
    return [
        (place_of(key), Span(KEY.text, node_color(server.name)))
        for server in scene.servers
        for key, _ in server.items
        if key != but
    ]


def _keys(labels: Labels, ring: Circle, marks: Iterable[tuple[float, Span]], lanes: Sequence[float]) -> None:
    """Draw each key at its place. If another is there, it moves inward, and at last it's left out."""
    # A set, because `labels` would compare each of hundreds of dots with all the others.
    taken = {(x, box.y) for box in labels.taken for x in range(box.x, box.right)}
    for place, mark in marks:
        cells = (ring.within(place, lane) for lane in lanes)
        if (cell := next((cell for cell in cells if cell not in taken), None)) is not None:
            taken.add(cell)
            write(labels.canvas, *cell, [mark])
