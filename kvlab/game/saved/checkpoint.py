"""Serialize an unfinished game.

Only the player's choices are stored. The results are computed again, so they are still true after an update.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

from kvlab.errors import UserError

FORMAT = 1

Count = Annotated[int, msgspec.Meta(ge=0)]


class DefenseState(msgspec.Struct, frozen=True):
    round: Count
    chosen: str
    tried: tuple[str, ...]
    """The `name` of each choice."""
    extras_seen: Count
    challenged: str = ""
    """The choice that the last of those has attacked."""


class Versioned(msgspec.Struct, frozen=True):
    format: int


class Checkpoint(Versioned, frozen=True):
    moves: tuple[str, ...]
    hints_seen: Count
    defense: DefenseState | None
    is_choosing_settings: bool = msgspec.field(name="is_at_the_desk")

    def text(self) -> str:
        return msgspec.json.encode(self).decode()

    @classmethod
    def read(cls, text: str) -> Checkpoint:
        """Raises UserError."""
        try:
            if msgspec.json.decode(text, type=Versioned).format > FORMAT:
                raise UserError("a newer kvlab has stored it")
            return msgspec.json.decode(text, type=cls)
        except (msgspec.DecodeError, UnicodeError, RecursionError) as error:
            raise UserError("what was stored is damaged") from error
