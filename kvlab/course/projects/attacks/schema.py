"""The schema of one attack, which a project's file calls a cast."""

from __future__ import annotations

from typing import Annotated

import msgspec
from msgspec import Meta

from kvlab.course.projects.toml_errors import Text
from kvlab.promises import Fault


class AttackSpec(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A few customers in a short scenario, in which the opponent plays against the design."""

    check: str
    """The name of the check that it's a part of."""
    about: Text
    """What happens, as a failure tells it."""
    scenario: Text
    setup: str = ""
    """Lines before the opponent may move."""
    ending: str = ""
    """Lines after the last reads."""
    faults: tuple[Fault, ...] = ()
    games: Annotated[int, Meta(ge=1, le=1000)] = 30
    """The most games that the opponent plays in each turn."""
    turns: tuple[str, ...] = ()
    """Servers that take each other's places in turn."""
    seed: Annotated[int, Meta(ge=0)] | None = None
    """Of its clusters, if it needs certain random numbers. None: that of all other runs."""
