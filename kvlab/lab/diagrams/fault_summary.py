"""Name the faults of the cluster, for a picture that has no cards and cables to show them."""

from __future__ import annotations

from itertools import groupby

from kvlab.lab.drawing.format_values import counted
from kvlab.lab.picture.scene import Scene


def faults_of(scene: Scene) -> str:
    """Return the faults as short sentences, or "" if there is none."""
    said = [
        f"{word}: {' '.join(nodes)}."
        for word, nodes in (
            ("Dead", scene.in_state("down")),
            ("Paused", scene.in_state("paused")),
            ("Slow", [one.name for one in scene.servers if one.slow]),
        )
        if nodes
    ]
    sides = [" ".join(one.name for one in side) for _, side in groupby(scene.servers, lambda one: one.side)]
    if len(sides) > 1:
        said.append(f"Cut: {' | '.join(sides)}.")
    if scene.cut:
        said.append(f"{counted(len(scene.cut), 'cable')} cut.")
    return " ".join(said)
