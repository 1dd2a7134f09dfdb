"""Focus: which steps of a long run are about the failure's key. The plain run has shown that already.

Gossip and other routine can take most of a run. Once a record has cost much, it follows only these steps
line by line. Of the others, it notes only what they have changed in the end.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from kvlab.env import Change
from kvlab.explain.recording.steps import NodeStep, StepKind
from kvlab.trace import events

LAST_MS = 2500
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
        self,
        key: bytes,
        told: Iterable[events.AnyEvent],
        saves: Iterable[Save],
        end_ms: float,
        *,
        is_strict: bool = False,
        last_ms: float = LAST_MS,
        only_node: str = "",
        skipped_ops: int = 0,
        has_restarts: bool = True,
    ) -> None:
        """`is_strict`: follow no other steps, even while the record is still small.

        `only_node`: no other node matters. `skipped_ops`: nor do the first so many operations on the key.
        `has_restarts`: whether it matters what a node does when it starts again.
        """
        self._only_node, self._skipped_ops = only_node, skipped_ops
        self.is_strict, self._has_restarts = is_strict, has_restarts
        self._key = key
        self._ops: set[str] = set()
        for event in told:
            self.note(event)
        self._saving = {(save.node, save.ms) for save in saves if key and save.names(key)}
        self._last_from_ms = end_ms - last_ms

    def note(self, event: events.AnyEvent) -> None:
        if type(event) is events.OpStarted and event.key == self._key:
            self._skipped_ops -= 1
            if self._skipped_ops < 0:
                self._ops.add(event.op)

    def is_central(self, step: NodeStep) -> bool:
        """Return whether this step works for a client of the key, or answers a question of the check."""
        return not step.op if step.kind is StepKind.ASKED else step.op in self._ops

    def has(self, step: NodeStep) -> bool:
        """Return whether this step is central, or its node saves the key just then."""
        if self._only_node not in ("", step.node):
            return False
        saves_the_key = (step.node, step.ms) in self._saving
        is_start = step.is_start and (self._has_restarts or step.kind is not StepKind.RESTART)
        return self.is_central(step) or saves_the_key or is_start or step.ms >= self._last_from_ms
