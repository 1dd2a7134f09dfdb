"""Prompts: the questions in the row below the picture. Pure: they take keys, and return an answer.

A key has Textual's name, such as `enter`. A key that types something also has its character.
"""

from __future__ import annotations

from typing import Protocol

TEXT_SHOWN = 24
"""Characters of a text that its prompt shows: the last ones."""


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
    """Asks for a text. Enter alone takes the suggestion."""

    def __init__(self, question: str, suggestion: str) -> None:
        self.question, self.suggestion = question, suggestion
        self.typed = ""

    @property
    def prompt(self) -> str:
        keys = "Enter" if self.typed else f"Enter: {_end_of(self.suggestion)}"
        return f"{self.question}? {_end_of(self.typed)}_   ({keys}, Esc: none)"

    def takes(self, key: str, character: str = "") -> bool:
        return key in ("enter", "backspace") or (character != "" and character.isprintable())

    def press(self, key: str, character: str = "") -> str | None:
        """Return what was typed, which is "" for the suggestion."""
        if key == "enter":
            return self.typed
        self.typed = self.typed[:-1] if key == "backspace" else self.typed + character
        return None


class YesPrompt:
    """Asks for a yes. Only `y` is one, so an Enter too many never is."""

    def __init__(self, question: str) -> None:
        self.prompt = question

    def takes(self, key: str, character: str = "") -> bool:
        return key in ("y", "n")

    def press(self, key: str, character: str = "") -> str | None:
        return key


def _end_of(text: str) -> str:
    return text if len(text) <= TEXT_SHOWN else f"…{text[1 - TEXT_SHOWN :]}"
