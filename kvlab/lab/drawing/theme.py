"""Theme: colors and glyphs, and how to do without them.

Color is never the only sign: a node also has its number, and a state has a glyph and a word. So you lose
nothing with NO_COLOR, or in a terminal that only knows ASCII. There, the arcs of the ring are drawn as
numbers.

The colors work on a dark background and for color-blind readers: their contrast is at least 4.5, and their
distance in CIELAB at least 25. Twelve nodes share eight colors, so the numbers tell them apart.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from functools import lru_cache

import msgspec
from rich.style import Style

from kvlab.trace.cluster_state import State

BACKGROUND = "#101216"
BAR = "#1d232b"
MARK = "#3d3521"
"""The background of the chosen row."""
TEXT = "#d8dbe0"
DIM = "#8b929c"
FAINT = "#4c535d"
ACCENT = "#ffb454"
GOOD = "#7fd88f"
BAD = "#ff7b72"
DEAD = "#848a93"

PALETTE = ("#83e4ff", "#feea5b", "#c1ffb0", "#af7883", "#bf6a19", "#8275e6", "#a1a667", "#4d99c3")
"""The colors of nodes. The site's dark pages use the same."""

_PAIRS = (
    "●* ○o ‖= ✗X →> ←< ■# □. ▶> ◀< ✓+ ◉@ ─- ▲^ ·- …~ │| █# ░: ┈. ╎: ┬+ ┌+ ┐+ ┴+ ├+ "
    "┼+ ┤+ ▏| "
    "▁. ▂. ▃- ▄- ▅= ▆= ▇# ₀0 ₁1 ₂2 ₃3 ₄4 ₅5 ₆6 ₇7 ₈8 ₉9 "
    "╭. ╮. ╰' ╯' └+ ┘+ ╌. ┄. ┆: ━= ┃# ┏# ┓# ┗# ┛# ╏! ▼v •. ♛W ✎~ ≠# ◆@ ↓v ↑^ ▌| “\" ”\""
)
ASCII = {pair[0]: pair[1] for pair in _PAIRS.split()} | {chr(0x2800 + dots): "." for dots in range(256)}
"""What a terminal without Unicode shows instead of a character."""
ASCII_KEYS = {"→": "right", "←": "left"}


@lru_cache(maxsize=1024)
def _style(color: bool, fg: str, bg: str, bold: bool, click: str) -> Style:
    meta = {"@click": f"app.act({click!r})"} if click else None
    if color:
        return Style(color=fg, bgcolor=bg, bold=bold or None, meta=meta)
    faint, reverse = fg in (DIM, FAINT, DEAD), bg not in (BACKGROUND, BAR)
    return Style(dim=faint or None, reverse=reverse or None, bold=bold or None, meta=meta)


class Theme(msgspec.Struct, frozen=True):
    """`color=False` is for NO_COLOR, `ascii` for terminals without Unicode."""

    color: bool = True
    ascii: bool = False

    @property
    def blocks(self) -> bool:
        """Whether arcs are drawn as colored half-blocks. If not, they are numbers."""
        return self.color and not self.ascii

    def style(self, fg: str = TEXT, bg: str = BACKGROUND, *, bold: bool = False, click: str = "") -> Style:
        """Return a style. Without color, gray text is faint, and a background becomes reverse video.

        `click` names the action that a click on the text does.
        """
        return _style(self.color, fg, bg, bold, click)

    def key(self, key: str) -> str:
        """Return the name of a key on the keyboard."""
        return ASCII_KEYS.get(key, key) if self.ascii else key


def node_color(node: str, state: State = "up") -> str:
    """Return the color of a node. It depends only on its number. A node that is down is gray."""
    if state in ("down", "left"):
        return DEAD
    return PALETTE[(int(node[1:]) - 1) % len(PALETTE)]


@lru_cache(maxsize=32)
def faded(color: str) -> str:
    """Return the color as it looks when it steps back."""
    mixed = zip(bytes.fromhex(color[1:]), bytes.fromhex(BACKGROUND[1:]), strict=True)
    return "#" + bytes((2 * own + 3 * ground) // 5 for own, ground in mixed).hex()


def theme_for(*, ascii: bool) -> Theme:
    """Return a theme that this terminal can show. Respects NO_COLOR, and a locale without Unicode."""
    encoding = (getattr(sys.__stdout__, "encoding", None) or "").lower()
    plain = not encoding.startswith("utf") or user_locale(os.environ) in ("C", "POSIX")
    return Theme(color=not os.environ.get("NO_COLOR"), ascii=ascii or plain)


def user_locale(environ: Mapping[str, str]) -> str:
    """Return the locale for characters that the user set, or "" if there is none.

    In the C locale, Python sets LC_CTYPE to UTF-8 by itself (PEP 538). The user didn't ask for that.
    """
    ctype = environ.get("LC_CTYPE", "")
    if ctype in ("C.UTF-8", "C.utf8", "UTF-8") and environ.get("LANG") in ("C", "POSIX"):
        ctype = ""
    return environ.get("LC_ALL") or ctype or environ.get("LANG", "")
