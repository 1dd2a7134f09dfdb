"""Ask which node an action is for, or which step of a demo. Pure: it takes keys, and returns a name."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.errors import UserError
from kvlab.lab.actions import Action
from kvlab.messages import NodeId


class NumberPrompt:
    """Asks for the number of one of these nodes, digit by digit."""

    def __init__(self, action: Action, names: Sequence[NodeId]) -> None:
        self.action, self.names = action, names
        self.numbers = " ".join(name.removeprefix("n") for name in names)
        self.typed = ""

    @property
    def prompt(self) -> str:
        """The question, its possible answers, and what was typed so far."""
        return f"{self.action.label} {self.action.asks}? {self.numbers}   (Esc or q: none) {self.typed}"

    @staticmethod
    def takes(key: str) -> bool:
        """Return whether this key is part of an answer."""
        return key.isdecimal() or key in ("enter", "backspace")

    def press(self, key: str) -> NodeId | None:
        """Take a digit, enter or backspace. Returns the node as soon as it's clear which one is meant.

        Enter ends a number that could go on, such as 1 if there's also n10. Raises UserError if none fits.
        """
        if key == "backspace":
            self.typed = self.typed[:-1]
            return None
        self.typed += key if key != "enter" else ""
        name = NodeId(self.action.name_of(self.typed))
        longer = any(other.startswith(name) and other != name for other in self.names)
        if name in self.names and (key == "enter" or not longer):
            return name
        if name not in self.names and not longer:
            raise UserError(f"{self.action.label} {name}: that's not possible. Choose one of {self.numbers}")
        return None
