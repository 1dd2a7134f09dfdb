"""Focus: which steps of a long run are about the failure's key. The plain run has shown that already.

Gossip and other routine can take most of a run. Once a record has cost much, it follows only these steps
line by line. Of the others, it notes only what they have changed in the end.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from kvlab.env import Change
from kvlab.explain.recording.steps import NodeStep
from kvlab.trace import events

LAST_MS = 1000
"""All steps in this last part of a run count, because the failure may have no key."""


class Save(NamedTuple):
    """What a node has written to its disk, and when."""

    node: str
    ms: float
    changes: Sequence[Change]

    def names(self, key: bytes) -> bool:
        return any(key in name or key in (data or b"") for _, name, data in self.changes)


class Focus:
    def __init__(
        self, key: bytes, told: Iterable[events.AnyEvent], saves: Iterable[Save], end_ms: float
    ) -> None:
        self._ops = {event.op for event in told if type(event) is events.OpStarted and event.key == key}
        self._saving = {(save.node, save.ms) for save in saves if key and save.names(key)}
        self._last_from_ms = end_ms - LAST_MS

    def has(self, step: NodeStep) -> bool:
        """Return whether this step works for a client of the key, or its node saves the key just then."""
        is_about_the_key = step.op in self._ops or (step.node, step.ms) in self._saving
        return is_about_the_key or step.is_start or step.ms >= self._last_from_ms
