"""Prompts: the questions in the row below the picture. Pure: they take keys, and return an answer.

A key has Textual's name, such as `enter`. A key that types something also has its character.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Protocol

from kvlab.errors import UserError
from kvlab.facts.large_cluster import format_server_list, is_large
from kvlab.lab.drawing.format_values import fit

NUMBERS_COLUMNS = 30
"""The room for the nodes of a large cluster. What you type must still fit behind them."""


class Prompt(Protocol):
    """A question that takes keys until it has its answer."""

    @property
    def prompt(self) -> str:
        """The question, and what was typed so far."""

    def takes(self, key: str, character: str = "") -> bool:
        """Return whether this key is part of an answer."""

    def press(self, key: str, character: str = "") -> str | None:
        """Take a key. Return the answer, once it's complete. Raises UserError if it's impossible."""


class TextPrompt:
    """Asks for a text. It takes no keys: you type into the window's input. "" takes the suggestion."""

    def __init__(self, question: str, suggestion: str) -> None:
        self.prompt, self.suggestion = f"{question}?", suggestion

    def takes(self, key: str, character: str = "") -> bool:
        return False

    def press(self, key: str, character: str = "") -> str | None:
        return None


class YesPrompt:
    """Asks for a yes. Only `y` is one, so an Enter too many never is."""

    def __init__(self, question: str) -> None:
        self.prompt = question

    def takes(self, key: str, character: str = "") -> bool:
        return key in ("y", "n")

    def press(self, key: str, character: str = "") -> str | None:
        return key


class NumberPrompt:
    """Asks for one of these names by its number, digit by digit: a node, or a step of a demo."""

    def __init__(self, verb: str, names: Sequence[str], asks: str = "which node") -> None:
        self.verb, self.names, self.asks = verb, names, asks
        self.numbers = " ".join(name.removeprefix("n") for name in names)
        if is_large(names) and asks == "which node":
            self.numbers = fit(format_server_list(names, names).replace("n", ""), NUMBERS_COLUMNS)
        self.typed = ""

    @property
    def prompt(self) -> str:
        return f"{self.verb} {self.asks}? {self.numbers}   (Esc or q: none) {self.typed}"

    def takes(self, key: str, character: str = "") -> bool:
        return key.isdecimal() or key in ("enter", "backspace")

    def press(self, key: str, character: str = "") -> str | None:
        """Return the name as soon as it's clear which one is meant.

        Enter ends a number that could go on, such as 1 if there's also n10.
        """
        if key == "backspace":
            self.typed = self.typed[:-1]
            return None
        self.typed += key if key != "enter" else ""
        name = f"n{self.typed}" if self.asks == "which node" else self.typed
        longer = any(other.startswith(name) and other != name for other in self.names)
        if name in self.names and (key == "enter" or not longer):
            return name
        if name not in self.names and not longer:
            raise UserError(f"{self.verb} {name}: that's not possible. Choose one of {self.numbers}")
        return None

    def click(self, name: str) -> str | None:
        """Take a click on a server."""
        if name not in self.names:
            raise UserError(f"{self.verb} {name}: that's not possible. Choose one of {self.numbers}")
        return name


class CountPrompt:
    """Asks for a number of up to three digits. Enter ends it, or takes the suggestion."""

    def __init__(self, question: str, suggestion: int) -> None:
        self._question, self._suggestion, self._typed = question, str(suggestion), ""

    @property
    def prompt(self) -> str:
        if self._typed:
            return f"{self._question} {self._typed}   (Enter, or Esc)"
        return f"{self._question} (Enter: {self._suggestion}, Esc: none)"

    def takes(self, key: str, character: str = "") -> bool:
        return key.isdecimal() or key in ("enter", "backspace")

    def press(self, key: str, character: str = "") -> str | None:
        if key == "enter":
            return self._typed or self._suggestion
        self._typed = self._typed[:-1] if key == "backspace" else (self._typed + key)[:3]
        return None


class SidesPrompt:
    """Asks for the two sides of a cut. A node's number moves it to the other side, and Enter ends."""

    def __init__(self, names: Sequence[str]) -> None:
        self.names = names
        self._left: list[str] = []
        self._number = NumberPrompt("move", names)

    @property
    def sides(self) -> str:
        """The sides as `partition` takes them."""
        left = [name for name in self.names if name in self._left]
        right = [name for name in self.names if name not in self._left]
        return " ".join((*left, "|", *right))

    @property
    def _has_two_sides(self) -> bool:
        return 0 < len(self._left) < len(self.names)

    @property
    def prompt(self) -> str:
        if self._number.typed:
            keys = f"{self._number.typed}: a digit, or Enter"
        else:
            keys = "Enter cuts" if self._has_two_sides else "a number moves a node"
        sides = self.sides
        if is_large(self.names):
            left, right = (format_server_list(side.split(), self.names) for side in sides.split("|"))
            sides = f"{fit(left, NUMBERS_COLUMNS // 2)} | {fit(right, NUMBERS_COLUMNS // 2)}".strip()
        return f"cut {sides}   ({keys}, Esc: none)"

    def takes(self, key: str, character: str = "") -> bool:
        return self._number.takes(key)

    def press(self, key: str, character: str = "") -> str | None:
        if self._number.typed or key.isdecimal():
            if name := self._number.press(key):
                self._move(name)
        elif key == "backspace":
            del self._left[-1:]
        elif self._has_two_sides:
            return self.sides
        return None

    def click(self, name: str) -> str | None:
        self._move(name)
        return None

    def _move(self, name: str) -> None:
        self._number.typed = ""
        if name in self._left:
            self._left.remove(name)
        else:
            self._left.append(name)
