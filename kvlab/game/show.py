"""Show: moves that the player only watches."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kvlab.game.view import Code, Offer, Phase, Picture


class Show(NamedTuple):
    """Pictures to watch one after the other, and the words above the last one."""

    phase: Phase
    banner: str
    pictures: Sequence[Picture]
    last_banner: str
    last_text: str = ""
    code: Code | None = None  # of a cure
    goal: str = ""
    rule: str = ""
    """They stand in for the level's."""
    leave: Offer = Offer("resume", "Back to your game")
    begins_at_the_end: bool = False
    """The player has seen the same moves before. Undo leads back through them."""
