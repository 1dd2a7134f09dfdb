"""The picture of gossip: one server's heartbeat, and the row that each other server has for it.

heartbeat_marks.py  the words and the bar of a row
server_cards.py     a card for each server, and the cables that brought its row
compact_list.py     a line for each server, if the cards don't fit
"""

from __future__ import annotations

from kvlab.lab.diagrams.gossip import compact_list, server_cards
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.picture.scene import Scene


def draw(canvas: Canvas, scene: Scene) -> None:
    if scene.rumor is None:  # no server has begun to start
        return
    layout = server_cards.layout_of(canvas, scene.rumor)
    if layout is None:
        compact_list.draw(canvas, scene, scene.rumor)
    else:
        server_cards.draw(canvas, scene, scene.rumor, layout)
