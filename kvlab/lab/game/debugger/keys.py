"""Say what a key does in the debugger."""

from __future__ import annotations

from kvlab.game.own_code.debugger_controller import Command
from kvlab.game.own_code.playback import RESUME
from kvlab.game.view_model import Debugging

IN_THE_CODE: dict[str, str] = {
    "up": Command.PREVIOUS_LINE,
    "k": Command.PREVIOUS_LINE,
    "down": Command.NEXT_LINE,
    "j": Command.NEXT_LINE,
    "left": Command.PREVIOUS_EVENT,
    "right": Command.NEXT_EVENT,
    "enter": Command.NEXT_EVENT,  # it leads on, as everywhere in the book
    "i": Command.FOLLOW,
    "b": Command.TO_CALLER,
    "backspace": Command.TO_CALLER,
    "n": Command.SUSPECT,
    "d": Command.DIAGRAM,
    "m": Command.METHODS,
    "v": Command.VARIABLES,
    "g": RESUME,
}
IN_THE_DIAGRAM = IN_THE_CODE | dict.fromkeys(("up", "k"), Command.PREVIOUS_EVENT)
IN_THE_DIAGRAM |= dict.fromkeys(("down", "j"), Command.NEXT_EVENT)
IN_THE_VARIABLES: dict[str, str] = {"left": Command.PREVIOUS_SERVER, "right": Command.NEXT_SERVER}
IN_THE_VARIABLES |= dict.fromkeys(("escape", "v", "b", "backspace"), Command.CLOSE)
IN_A_MENU: dict[str, str] = dict.fromkeys(("escape", "m", "b", "backspace", "left"), Command.CLOSE)
FAR = 10**9
SCROLLS = {"pageup": -10, "pagedown": 10, "home": -FAR, "end": FAR}
"""By how many rows these keys scroll the code or the diagram."""
LIST_SCROLLS = SCROLLS | {"up": -1, "k": -1, "down": 1, "j": 1}
"""The same for the variables, and for the cursor of a menu."""


def command_for(key: str, debugging: Debugging, chosen: str) -> str:
    """Return the id that a key chooses, or "". `chosen` is the entry at the cursor of a menu."""
    if debugging.menu is not None:
        return chosen if key == "enter" else IN_A_MENU.get(key, "")
    if debugging.shows_variables:
        return IN_THE_VARIABLES.get(key, "")
    return (IN_THE_DIAGRAM if debugging.shows_diagram else IN_THE_CODE).get(key, "")


def is_at_the_end(debugging: Debugging) -> bool:
    return any(offer.id == Command.NEXT_EVENT and not offer.enabled for offer in debugging.commands)


def rows_for(key: str, debugging: Debugging) -> int:
    """Return by how many rows a key scrolls."""
    is_a_list = debugging.menu is not None or debugging.shows_variables
    return (LIST_SCROLLS if is_a_list else SCROLLS).get(key, 0)
