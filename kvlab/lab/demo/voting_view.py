"""The picture while the class votes: only the servers, with what they store and what is wrong with them.

The usual picture would spoil the question. Its clients and messages are those of the step before, and its
insets and diagrams state the rule that the class is to guess.
"""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.facts.large_cluster import is_large
from kvlab.facts.server_status import servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.drawing.format_values import fit, printable
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import ACCENT, DIM, TEXT
from kvlab.lab.picture import network_links, paint, server_cards
from kvlab.lab.picture.layout import Layout, layout_of
from kvlab.lab.picture.scene import Scene, with_few_cards
from kvlab.lab.picture.shapes import DASHED, Box, center, first_that_fits, frame
from kvlab.lab.tabs.servers_panels import network
from kvlab.lab.tabs.view_model import View

VOTE_ROWS = 13
"""Rows that the picture can use."""


def draw_vote(canvas: Canvas, view: View, scene: Scene, key: Key) -> None:
    """Draw what each server has under this key now."""
    scene = _at_rest(scene, view, key)
    if not scene.servers:
        return
    rows = min(canvas.height, VOTE_ROWS)
    canvas = canvas.part(0, (canvas.height - rows) // 2, height=rows)
    _title(canvas, view, key)
    if is_large(scene.servers):
        scene = with_few_cards(scene)
        paint.draw_hidden(canvas, rows - 1, scene)
        canvas = canvas.part(0, 0, height=rows - 1)
    layout = _layout(scene, canvas)
    for zone, box in layout.zones:
        frame(canvas, box, DIM, DASHED)
        canvas.put(box.x + 1, box.y, first_that_fits(box.width - 2, f" zone {zone} ", zone), TEXT, bold=True)
    for server in scene.servers:
        server_cards.draw(canvas, layout.cards[server.name], server, scene, view.pointed, large=True)
        server_cards.draw_tag(canvas, layout.cards[server.name], server, scene)
    network_links.draw_walls(canvas, layout, view.pointed, [one.name for one in scene.hidden])


def _at_rest(scene: Scene, view: View, key: Key) -> Scene:
    """Return the scene without what has just happened, and without a verdict on which copy is old."""
    servers = {
        one.name: replace(one, old=False) for one in servers_of(view.model, copies_of(view.model, key))
    }
    in_order = tuple(servers[one.name] for one in scene.servers if one.name in servers)
    return replace(scene, key=key, servers=in_order, op=None, busy=False, marks={}, gone=(), erased={})


def _title(canvas: Canvas, view: View, key: Key) -> None:
    """Name the key, and the faults of the network. No client and no cable is there to show them."""
    title = f"{printable(key, 20)} until now"
    faults = "".join(f"   {line}" for line in network(view))
    line = [Span(title, TEXT, bold=True), Span(fit(faults, canvas.width - len(title)), ACCENT)]
    center(canvas, Box(0, 0, canvas.width, 1), 0, line)


def _layout(scene: Scene, canvas: Canvas) -> Layout:
    """Return the usual row of servers, with all rows below the title."""
    usual = layout_of(scene, canvas.size, (), None, large=True)
    edge, rows = 1 if usual.zones else 0, canvas.height - 1
    return replace(
        usual,
        cards={name: box._replace(y=1 + edge, height=rows - 2 * edge) for name, box in usual.cards.items()},
        zones=[(zone, box._replace(y=1, height=rows)) for zone, box in usual.zones],
        lanes=[],
    )
