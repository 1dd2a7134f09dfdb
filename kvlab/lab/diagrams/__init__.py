"""Diagrams of single algorithms: the ring, quorums, vector clocks, gossip and Merkle trees.

The command `show` chooses it. Like the servers' picture, each one sees only the scene.
"""

from __future__ import annotations

from collections.abc import Callable

from kvlab.facts.large_cluster import is_large
from kvlab.lab.diagrams import belief_grid, gossip, merkle_trees, quorum, ring, vector_clocks
from kvlab.lab.diagrams.design import beliefs, repair, versions
from kvlab.lab.diagrams.design import ring as design_ring
from kvlab.lab.drawing.canvas import Canvas
from kvlab.lab.picture import paint
from kvlab.lab.picture.design_facts import DesignFacts
from kvlab.lab.picture.scene import Scene
from kvlab.trace.events import Subject

PICTURES: dict[Subject, Callable[[Canvas, Scene], None]] = {
    "ring": ring.draw,
    "quorum": quorum.draw,
    "clocks": vector_clocks.draw,
    "gossip": gossip.draw,
    "trees": merkle_trees.draw,
}
OF_A_DESIGN: dict[Subject, Callable[[Canvas, Scene, DesignFacts], None]] = {
    "ring": design_ring.draw,
    "clocks": versions.draw,
    "gossip": beliefs.draw,
    "trees": repair.draw,
}


def draw(canvas: Canvas, scene: Scene, pointed: str = "", *, large: bool = False) -> None:
    """Draw what the scene is about. `pointed` is for the servers' picture, and `large` for the back row."""
    if scene.shown.what == "gossip" and is_large(scene.servers):
        belief_grid.draw(canvas, scene)
    elif scene.design is not None and scene.shown.what in OF_A_DESIGN:
        OF_A_DESIGN[scene.shown.what](canvas, scene, scene.design)
    elif scene.shown.what == "quorum" and large:
        quorum.draw(canvas, scene, large=True)
    elif scene.shown.what in PICTURES:
        PICTURES[scene.shown.what](canvas, scene)
    else:
        paint.draw(canvas, scene, pointed, large=large)
