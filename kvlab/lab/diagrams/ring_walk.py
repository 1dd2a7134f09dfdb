"""The film of a walk: first the key gets its hash, then it lands, and then it goes from token to token."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.copies import Key
from kvlab.facts.ring import Arc, Stop, place_of, walk_of
from kvlab.lab.picture.ring_focus import RingFocus
from kvlab.lab.picture.scene import Scene

LANDS, SETS_OFF, ARRIVES = 0.15, 0.3, 0.95
"""Moments of the film, from 0 to 1."""


class Walking(NamedTuple):
    """A walk in one frame."""

    key: Key
    stops: tuple[Stop, ...]
    way: Arc  # from the key to its last stop
    landed: bool  # the key is on the ring
    so_far: Arc
    reached: tuple[Stop, ...]


def walking(scene: Scene, focus: RingFocus) -> Walking:
    """Return how far the walk is. Each stop takes the same time, however near it is."""
    start, stops = place_of(focus.key), walk_of(scene.ring, focus.key, scene.config.n)
    distances = [0.0, *((stop.place - start) % 1 for stop in stops)]
    share = min(1.0, max(0.0, (focus.walked - SETS_OFF) / (ARRIVES - SETS_OFF)))
    reached, rest = int(share * len(stops)), share * len(stops) % 1
    gone = distances[reached]
    if reached < len(stops):
        gone += rest * (distances[reached + 1] - gone)
    way, so_far = Arc(start, distances[-1]), Arc(start, gone)
    return Walking(focus.key, stops, way, focus.walked >= LANDS, so_far, stops[:reached])
