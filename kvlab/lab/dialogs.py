"""Dialogs: what a key asks before it knows its lines for the cluster.

A dialog yields a prompt, gets its answer, and in the end returns lines of the scenario language. It looks at
the cluster again after an answer, because that goes on while you type.
"""

from __future__ import annotations

from collections.abc import Callable, Generator
from typing import TypeAlias

from kvlab.copies import Key
from kvlab.lab.drawing.format_values import printable
from kvlab.lab.prompts import NumberPrompt, Prompt, SidesPrompt, TextPrompt, YesPrompt
from kvlab.lab.tabs.view_model import View

Dialog: TypeAlias = Generator[Prompt, str, str]
See: TypeAlias = Callable[[], View]
"""Returns the view as it is now."""

KEY_SHOWN = 16
"""Characters of a key that a question shows."""


class OpenDialog:
    """A dialog that waits for the answer to its `question`."""

    def __init__(self, dialog: Dialog, name: str = "") -> None:
        self._dialog, self.question = dialog, next(dialog)
        self.name = name  # of the action that asks

    def answer(self, answer: str | None) -> str | None:
        """Take the answer to the question, if it's complete. After the last one, return the result."""
        if answer is not None:
            try:
                self.question = self._dialog.send(answer)
            except StopIteration as end:
                return str(end.value)
        return None


def write_any_key(see: See) -> Dialog:
    key = yield from _which_key("write", see().key)
    suggestion = see().customers.next_value(see().model, key)
    value = yield TextPrompt(f"value of {printable(key, KEY_SHOWN)}", suggestion)
    return see().customers.put_line(see().model, key, value or suggestion)


def read_any_key(see: See) -> Dialog:
    key = yield from _which_key("read", see().key)
    return see().customers.get_line(see().model, key)


def _which_key(verb: str, on_screen: Key) -> Generator[Prompt, str, Key]:
    typed = yield TextPrompt(f"{verb} which key", printable(on_screen))
    return typed.encode() or on_screen


def choose_sides(see: See) -> Dialog:
    sides = yield SidesPrompt([node.node for node in see().nodes])
    return f"partition {sides}"


def cut_one_way(see: See) -> Dialog:
    names = [node.node for node in see().nodes]
    sender = yield NumberPrompt("cut from", names)
    receiver = yield NumberPrompt(f"cut from {sender} to", [name for name in names if name != sender])
    return f"cut from {sender} to {receiver}"


def wipe_disk(see: See) -> Dialog:
    """Restart a server without its data. If that data was to outlast the lab, ask first."""
    node = yield NumberPrompt("wipe", see().in_state("up", "paused", "down"))
    if see().has_data_dir and (yield YesPrompt(f"Delete the file of {node} in --data-dir? (y/n)")) != "y":
        return ""
    kill = "" if node in see().in_state("down") else f"kill {node}\n"
    return f"{kill}restart {node} empty"
