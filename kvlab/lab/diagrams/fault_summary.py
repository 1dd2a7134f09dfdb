"""Name the faults of the cluster, for a picture that has no cards and cables to show them."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby

from kvlab.facts.large_cluster import format_server_list, is_large
from kvlab.lab.cable_faults import cable_faults
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.picture.scene import Scene

NAMED_MAX = 3
"""One-way faults to name. More are only counted."""
NAMES_COLUMNS = 20


def faults_of(scene: Scene) -> str:
    """Return the faults as short sentences, or "" if there is none."""
    said = [
        f"{word}: {_named(nodes, scene)}."
        for word, nodes in (
            ("Dead", scene.in_state("down")),
            ("Paused", scene.in_state("paused")),
            ("Slow", [one.name for one in scene.servers if one.slow]),
        )
        if nodes
    ]
    by_side = groupby(scene.servers, lambda one: one.side)
    sides = [_named([one.name for one in side], scene) for _, side in by_side]
    if len(sides) > 1:
        said.append(f"Cut: {' | '.join(sides)}.")
    return " ".join((*said, *(f"{phrase}." for phrase in faulty_cables(scene))))


def _named(nodes: Sequence[str], scene: Scene) -> str:
    """Name these servers. In a large cluster, count them if that would get long."""
    named = format_server_list(nodes, scene.servers)
    return counted(len(nodes), "server") if is_large(scene.servers) and len(named) > NAMES_COLUMNS else named


def faulty_cables(scene: Scene) -> list[str]:
    """Return a phrase for each kind of faulty cable. The cables of a slow server are its own fault."""
    slow = {one.name for one in scene.servers if one.slow}
    faults = cable_faults(scene.links)
    cut = [one for one in faults if one.is_cut]
    others = [one for one in faults if not one.is_cut and (one.link.loss or not one.pair & slow)]
    phrases = []
    for word, found in (("cut", cut), ("slow or faulty", others)):
        if both := [one for one in found if one.both_ways]:
            phrases.append(f"{counted(len(both), 'cable')} {word}")
        if one_way := [one.arrow for one in found if not one.both_ways]:
            which = " ".join(one_way) if len(one_way) <= NAMED_MAX else counted(len(one_way), "cable")
            phrases.append(f"{which} {word} one way")
    return phrases
