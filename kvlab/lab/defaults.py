"""The settings that a cluster has in the lab, unless you choose others."""

from __future__ import annotations

from typing import Any

from kvlab.config import ClusterConfig, OwnCode, usual_for
from kvlab.config_check import checked
from kvlab.stage import Stage

DEFAULTS: dict[str, Any] = {"timeout_ms": 1500, "vnodes": 8}
"""With these, you can see a node wait for an answer, and the ring's arcs are wide enough to draw."""

DEFAULT_KEY = b"cart:42"
"""The key that the lab follows until a client uses another."""


def default_config(stage: int | Stage, own_code: OwnCode | None = None) -> ClusterConfig:
    """Return the lab's cluster of this stage. Raises UserError if there is no such stage."""
    return checked(ClusterConfig(stage=stage, own_code=own_code, **DEFAULTS | usual_for(stage)))
