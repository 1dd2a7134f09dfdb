"""What a figure with servers consists of: its cluster, its phones, and what the reader can do with them."""

from __future__ import annotations

from typing import Any

import msgspec


class PhonePlan(msgspec.Struct, frozen=True):
    """What a phone can do."""

    owner: str
    asks: str = "last"
    """Which server it tries before the others: the `first` or the `last`. It prefers replicas."""
    buttons: tuple[str, ...] = ("add",)
    shopping: tuple[str, ...] = ("bread", "eggs", "butter", "milk")
    """The order in which it adds items."""
    pays: int = 0
    """What it pays with the gift card, in dollars."""
    refresh: bool = False
    """Whether it reads the cart again after each write, and after a server's restart."""
    tries: str = ""
    """A server that it uses only while that server's clock is wrong."""


class FigurePlan(msgspec.Struct, frozen=True, kw_only=True):
    """One figure of the book."""

    config: dict[str, Any]
    chapter: str = ""
    task: str = ""
    how: str = ""
    key: str = "cart:42"
    value: str = "milk"
    thing: str = "Ann's cart"
    """What sentences call it."""
    phones: tuple[PhonePlan, ...] = (PhonePlan("Ann"),)
    switch: dict[str, Any] | None = None
    """One rule that the reader can change: `label`, `starts` (on or off), and what `on` and `off` do."""
    button: dict[str, Any] | None = None
    """One more control: its `label` and what it does, an `action`."""
    plays_first: tuple[dict[str, Any], ...] = ()
    """Actions that have already happened when the reader arrives."""
    opening: str = ""
    """The first sentence."""
    steps: tuple[str, ...] = ()
    """What to do, in order: `kill` a server with the cart, `add` something, kill the server with the `note`,
    `start` a server again. The picture shows where to click for the next step."""
    versions: str = ""
    """What carts show of their versions: the `time` when they were written, or their vector `clock`."""
    lacks: bool = False
    """Whether servers show what their copy lacks, although Plum has said ok."""
    beliefs: bool = False
    """Whether servers show which others they have marked as failed."""
    storm: tuple[str, ...] = ()
    """What the button says before each step of raft_overwrite.py. Nothing else can be pressed then."""
    card: int = 0
    """The dollars on the gift card that the phones share. The picture adds up what they pay."""
