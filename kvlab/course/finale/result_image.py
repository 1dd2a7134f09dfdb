"""The card of a fuzzing run: a picture of the reader's database, to share.

All numbers come from the run. The picture is one SVG with text in it, and needs no other file: it brings its
typeface. It has the colors and faces of the site's figures (docs/live/figures/shapes.js), written out,
because many viewers know no CSS variables.
"""

from __future__ import annotations

import math
from base64 import b64encode
from collections.abc import Iterator, Mapping
from html import escape
from pathlib import Path

import msgspec

from kvlab.config import OwnCode
from kvlab.course.chapters import chapters
from kvlab.course.finale.final_fuzz import Survived
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.course.verdict import DayAttempt
from kvlab.design.examples import example
from kvlab.errors import UserError

WIDTH, HEIGHT = 1200, 630
"""The size that chats show a picture of a link in."""

INK, MUTED, PAPER, GROUND, LINE = "#1d2733", "#51606f", "#ffffff", "#f7f4ee", "#b3bdc8"
GREEN = "#1a7f4b"
SERVERS = ("#0593d3", "#c77803", "#659577", "#5e315f", "#880810", "#0035ac", "#7a6a00", "#4b4f58")
LETTERS = Path(__file__).with_name("inter.woff2")
"""The letters, digits and signs of Inter that a card needs. Its license, the OFL, is in the file."""
FONT = "Inter, 'Segoe UI', Roboto, 'Helvetica Neue', Arial, sans-serif"

BOLD = f'font-weight="700" fill="{INK}"'

BLOWS = {
    "killed": ("server killed", "servers killed"),
    "frozen": ("server frozen", "servers frozen"),
    "cut": ("network cut apart", "networks cut apart"),
    "skewed": ("clock set wrong", "clocks set wrong"),
}
"""What can happen to a cluster, as `fault_name` calls it: one, and several."""

MIDDLE_X, MIDDLE_Y, ACROSS, ALONG = 854, 304, 228, 222
"""The ring of parts: its middle, and how far it reaches."""
PART_W, PART_H = 188, 56
BADGE_W = 164


class Card(msgspec.Struct, frozen=True):
    """What a card shows."""

    survived: int
    """The bad days on which the store kept its promises."""
    struck: Mapping[str, int]
    """What happened to the cluster meanwhile, by `fault_name`."""
    parts: Mapping[str, str]
    """Each part of the store, and whose it is: "mine", "in part" or "kvlab's"."""
    command: str
    """The command that made the card."""
    middle: tuple[str, str] | None = None
    """The two lines inside the ring. Without them, it says how many parts are the reader's."""
    passed_groups: Mapping[str, bool] = {}
    """Each group of the checks of mydb-grows, and whether the file passes it. Pieces have none."""
    fewest: DayAttempt | None = None
    """The smallest cluster that gets through the open challenge, if the file passes mydb-load."""


def design_card(
    survived: Survived,
    text: str,
    nodes: int,
    command: str,
    passed_groups: Mapping[str, bool],
    fewest: DayAttempt | None = None,
) -> Card:
    """Return the card of a file. No run shows which ideas are in it, so the ring has only its servers."""
    ours = "\n".join(example(name).read_text(encoding="utf-8") for name in SOLUTION_NAMES)
    known = {line.strip() for line in ours.splitlines()}
    lines = [line.strip() for line in text.splitlines() if line.strip()]
    own = len([line for line in lines if line not in known])
    whose = f"{own:,} differ from ours" if own > 1 else "1 differs from ours" if own else "all like ours"
    servers = {f"server n{number}": "mine" for number in range(1, nodes + 1)}
    return Card(
        survived.days,
        survived.struck,
        servers,
        command,
        (f"{len(lines):,} lines", whose),
        passed_groups,
        fewest,
    )


def parts_of(stage: int, own: OwnCode) -> dict[str, str]:
    """Return the parts of a store of this stage, and whose each is."""
    from kvlab.course.pieces.fallbacks import part_of, unused  # slow to import, and most runs draw no card

    found = {}
    for number, of in chapters().items():
        if not of.runs_in(stage):
            continue
        # What this stage has no use for doesn't make a part less yours.
        lacking = [name for name in own.replaced.get(number, []) if name not in unused(of, stage)]
        part = part_of(of, lacking) if number in own.files else None
        found[of.module] = "kvlab's" if part is None else "in part" if part else "mine"
    return found


def require_card(path: Path) -> None:
    """Find out before a long run whether it can end with a card. Raises UserError or OSError."""
    if path.suffix.lower() != ".svg":
        raise UserError(f"the card is an SVG picture. Give it a name that ends in .svg, not {path.name}")
    new = not path.exists()
    path.open("a", encoding="utf-8").close()
    if new:
        path.unlink()


def drawn(card: Card) -> str:
    """Return the card as an SVG file."""
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" '
            f'height="{HEIGHT}" font-family="{FONT}" fill="{INK}">',
            f"<title>My database survived {_days(card.survived)}</title>",
            "<style>@font-face { font-family: Inter; font-weight: 400 800; "
            f"src: url(data:font/woff2;base64,{b64encode(LETTERS.read_bytes()).decode()}) }}</style>",
            f'<rect width="{WIDTH}" height="{HEIGHT}" fill="{GROUND}"/>',
            *_story(card),
            *_badges(card.passed_groups),
            *_ring(card.parts),
            *_middle(card),
            *_fewest_servers(card.fewest),
            "</svg>\n",
        ]
    )


def _days(count: int) -> str:
    return f"{count:,} bad day{'s' * (count != 1)}"


def _text(x: float, y: float, text: str, size: int, weight: int = 400, **more: str) -> str:
    rest = "".join(f' {name.replace("_", "-")}="{value}"' for name, value in more.items())
    return f'<text x="{x:g}" y="{y:g}" font-size="{size}" font-weight="{weight}"{rest}>{text}</text>'


def _story(card: Card) -> Iterator[str]:
    """Draw the left half: how many bad days there were, and what happened."""
    number, _, days = _days(card.survived).partition(" ")
    yield _text(56, 86, "My database survived", 38, 700, letter_spacing="-1")
    yield _text(48, 218, number, 140 if len(number) < 7 else 104, 800, letter_spacing="-6")
    yield _text(56, 292, f"{days}.", 52, 800, letter_spacing="-1.5")
    happened = [(what, count) for what in BLOWS if (count := card.struck.get(what))]
    for row, (what, count) in enumerate(happened):
        y = 350 + row * 38 if card.passed_groups else 362 + row * 44
        yield _face(56, y - 20, what)
        yield _text(114, y, f"<tspan {BOLD}>{count:,}</tspan> {BLOWS[what][count != 1]}", 24, fill=MUTED)
    size = min(17, 920 // len(card.command)) if card.fewest else 17  # so it ends before the panel
    yield _text(56, 582, escape(card.command), size, fill=MUTED, font_family="Menlo, Consolas, monospace")


def _badges(groups: Mapping[str, bool]) -> Iterator[str]:
    """Draw a badge for each group of checks. One that the file doesn't pass is dashed."""
    for index, (name, is_survived) in enumerate(groups.items()):
        x, y = 56 + index * (BADGE_W + 12), 492
        if is_survived:
            look, said, ink = f'fill="{PAPER}" stroke="{INK}" stroke-width="2.5"', "survived", INK
            sign = f'<path d="M{x + 14} {y + 28}l6 7 11-15" stroke="{GREEN}"'
        else:
            look, said, ink = f'fill="{GROUND}" stroke="{LINE}" stroke-dasharray="6 5"', "not yet", MUTED
            sign = f'<circle cx="{x + 22}" cy="{y + 28}" r="7" stroke="{LINE}"'
        yield f'<rect x="{x}" y="{y}" width="{BADGE_W}" height="{PART_H}" rx="12" {look}/>'
        yield f'{sign} fill="none" stroke-width="3.5" stroke-linecap="round" stroke-linejoin="round"/>'
        below = f'<tspan x="{x + 42}" dy="20" font-size="15" font-weight="400" fill="{MUTED}"> {said}</tspan>'
        yield _text(x + 42, y + 24, name + below, 18, 700, fill=ink)


def _fewest_servers(fewest: DayAttempt | None) -> Iterator[str]:
    """Draw the result of the open challenge below the ring."""
    if fewest is None:
        return
    width, y = 456, 536
    yield f'<rect x="{MIDDLE_X - width // 2}" y="{y}" width="{width}" height="70" rx="12" fill="{INK}"/>'
    servers = f'<tspan fill="#7ff0c0">{fewest.servers} servers</tspan>'
    yield _text(MIDDLE_X, y + 32, f"Black Friday takes {servers}", 25, 800, fill=PAPER, text_anchor="middle")
    costs = f"p99 of {fewest.p99_ms:,.0f} ms, {fewest.messages_per_request:g} messages for each request"
    yield _text(MIDDLE_X, y + 56, costs, 16, fill=LINE, text_anchor="middle")


def _face(x: float, y: float, state: str = "") -> str:
    """Draw a server's face. It shows what happened to the server."""
    eyes = {
        "killed": '<path d="M10.5 8.5l7 7m0-7l-7 7M24.5 8.5l7 7m0-7l-7 7" stroke="#ff9a7f"/>',
        "frozen": '<path d="M9.5 12h9M23.5 12h9" stroke="#83e4ff"/>',
        "cut": '<circle cx="14" cy="12" r="4" fill="#7ff0c0"/><path d="M24 12h9" stroke="#ff9a7f"/>',
        "skewed": '<path d="M14 7v5h4M28 7v5h-4" stroke="#ffdf6b"/>',
        "kvlab's": '<path d="M10 12h8M24 12h8" stroke="#ffffff"/>',
    }
    awake = '<circle cx="14" cy="12" r="4" fill="#7ff0c0"/><circle cx="28" cy="12" r="4" fill="#7ff0c0"/>'
    screen = {"killed": "#5b2a20", "kvlab's": LINE}.get(state, INK)
    return (
        f'<g transform="translate({x:g} {y:g})" fill="none" stroke-width="2.6" stroke-linecap="round" '
        f'stroke-linejoin="round"><rect width="42" height="24" rx="8" fill="{screen}"/>'
        f"{eyes.get(state, awake)}</g>"
    )


def _ring(parts: Mapping[str, str]) -> Iterator[str]:
    """Draw the right half: the parts of the store, as servers in a ring."""
    count = len(parts)
    turns = [2 * math.pi * index / count for index in range(count)]
    places = [(MIDDLE_X + ACROSS * math.sin(turn), MIDDLE_Y - ALONG * math.cos(turn)) for turn in turns]
    reach = (1, 2) if count > 6 else (1,)  # in a small ring, the longer cables would cross the text
    cables = {frozenset((one, (one + far) % count)) for one in range(count) for far in reach}
    for a, b in sorted(sorted(cable) for cable in cables if len(cable) == 2):
        (x1, y1), (x2, y2) = places[a], places[b]
        yield f'<path d="M{x1:.0f} {y1:.0f}L{x2:.0f} {y2:.0f}" stroke="{LINE}" stroke-width="2"/>'
    for index, ((name, whose), (x, y)) in enumerate(zip(parts.items(), places, strict=True)):
        yield _part(round(x - PART_W / 2), round(y - PART_H / 2), name, whose, SERVERS[index])


def _middle(card: Card) -> Iterator[str]:
    count, mine = len(card.parts), sum(whose == "mine" for whose in card.parts.values())
    if count > 1:
        said, below = card.middle or (
            f"all {count}" if mine == count else f"{mine} of {count}",
            "parts are mine",
        )
        yield _text(MIDDLE_X, MIDDLE_Y + 4, said, 48, 800, text_anchor="middle", letter_spacing="-1.5")
        yield _text(MIDDLE_X, MIDDLE_Y + 34, below, 20, fill=MUTED, text_anchor="middle")


def _part(x: int, y: int, name: str, whose: str, color: str) -> str:
    """Draw a part of the store as a server. One that isn't the reader's sleeps."""
    mine = whose != "kvlab's"
    border = f'stroke="{INK}" stroke-width="2.5"' if mine else f'stroke="{LINE}" stroke-dasharray="6 5"'
    frame = f'<rect x="{x}" y="{y}" width="{PART_W}" height="{PART_H}" rx="12" {border}'
    below = y + (48 if whose == "in part" else 40)
    line = f'<path d="M{x + 62} {below}h36" stroke="{color}" stroke-width="3"/>' if mine else ""
    label = _text(x + 62, y + (27 if whose == "in part" else 34), name, 18, 700, fill=INK if mine else MUTED)
    part = _text(x + 62, y + 44, whose, 13, fill=MUTED) if whose == "in part" else ""
    return f'{frame} fill="{PAPER if mine else GROUND}"/>{_face(x + 11, y + 16, whose)}{label}{part}{line}'
