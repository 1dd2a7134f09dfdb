"""What a design must do: its promises, its checks, and the limits that they apply.

docs/own-project.md explains each setting.
"""

from __future__ import annotations

from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from kvlab.promises import SAME, SIBLINGS, Fault

WAIT_STEPS = 25
"""The steps that an `await` or a message counts for."""
STRETCHES = 50
"""Code may use one in this many of a check's steps at a stretch. So an endless loop ends within a second."""

Ms = Annotated[int, Meta(ge=1, le=10_000)]
Seconds = Annotated[int, Meta(ge=0, le=30)]
Percent = Annotated[int, Meta(ge=1, le=100)]
Count = Annotated[int, Meta(ge=0)]
Promise = Literal[
    "linearizable", "convergence", "read-your-writes", "monotonic-reads", "no-lost-writes", "no-resurrection",
    "all-siblings",
]  # fmt: skip


class CheckSpec(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The declaration of one check. It's worth one point."""

    name: str
    rule: Annotated[str, Meta(min_length=1)]
    main: bool = False
    """It's a part of the main promise. If it fails, a file gets less than half of the points."""
    faults: tuple[Fault, ...] = ()
    seeds: Annotated[int, Meta(ge=1, le=100)] = 1
    """How many seeds the fuzzer tries, or how often a scenario gets other keys and values."""


class Requirements(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """All that the code of a check may know about the task."""

    promises: tuple[Promise, ...]
    checks: tuple[CheckSpec, ...]
    cas: bool = False
    always_open: bool = False
    """Every running server must answer. Otherwise, only those that are connected to a majority."""
    nodes: Annotated[int, Meta(ge=3, le=9)] = 5
    replicas: Annotated[int, Meta(ge=1, le=9)] | None = None
    """The fewest servers that a design may name for a key. None: all with `convergence`, or else one."""
    timeout_ms: Ms = 200
    ok_percent: Percent = 95
    answer_ms: Ms = 100
    recover_s: Seconds = 3
    agree_s: Seconds = 5
    loss_percent: Annotated[int, Meta(ge=0, le=100)] = 30
    skew_s: Annotated[int, Meta(ge=1, le=3600)] = 60
    hop_ms: Ms = 20
    free_s: Annotated[int, Meta(ge=1, le=600)] = 60
    notes_bytes: Count = 200
    data_percent: Percent | None = None
    idle_messages: Count | None = None
    messages: Count | None = None
    best_ms: Ms | None = None
    worst_ms: Ms | None = None
    steps: Annotated[int, Meta(ge=1000, le=10**9)] = 50_000_000

    @property
    def has_siblings(self) -> bool:
        """Return whether concurrent writes must all be kept, so that a key can have several values."""
        return SIBLINGS in self.promises

    @property
    def replicas_min(self) -> int:
        """Return the fewest servers that a design may name as the replicas of a key."""
        return self.replicas or (self.nodes if SAME in self.promises else 1)
