"""What a click on a server does, in any picture."""

from __future__ import annotations

SERVER_CLICKS = {"up": "kill", "down": "restart", "paused": "resume"}
"""What a click on a server does, by its state."""


def click_on(node: str, state: str) -> str:
    """Return the action of a click on this server, or "" if there is none."""
    return f"!{SERVER_CLICKS[state]} {node}" if state in SERVER_CLICKS else ""


def clicked_server(action: str) -> str:
    """Return the server that `click_on` has made this action for, or "" for any other action."""
    verb, _, node = action.partition(" ")
    return node if verb in (f"!{one}" for one in SERVER_CLICKS.values()) else ""
