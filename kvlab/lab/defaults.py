"""The settings that a cluster has in the lab, unless you choose others."""

from __future__ import annotations

from typing import Any

from kvlab import stages
from kvlab.config import ClusterConfig, OwnCode, usual_for
from kvlab.config_check import checked
from kvlab.course.mydb.registry import step_of_file
from kvlab.stage import Stage

DEFAULTS: dict[str, Any] = {"timeout_ms": 1500, "vnodes": 8}
"""With these, you can see a node wait for an answer. And n1, which clients ask, is no replica of Ann's cart,
so you see each copy travel."""

DEFAULT_KEY = b"cart:42"
"""The key that the lab follows until a client uses another."""


def defaults_for(stage: int | Stage) -> dict[str, Any]:
    """Return the lab's settings for this stage. Raises UserError if there is no such stage."""
    row, chosen = stages.find(stage), DEFAULTS | usual_for(stage)
    if row.ring and not row.replicated:  # its tour is why a server has as many tokens as everywhere else
        del chosen["vnodes"]
    if row.calls and (file := step_of_file(row.file)):
        chosen["nodes"] = file.nodes
    return chosen


def default_config(stage: int | Stage, own_code: OwnCode | None = None) -> ClusterConfig:
    """Return the lab's cluster of this stage. Raises UserError if there is no such stage."""
    return checked(ClusterConfig(stage=stage, own_code=own_code, **defaults_for(stage)))
