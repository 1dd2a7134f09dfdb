"""The servers in the order of the ring. An arrow leads from each hint to the replica that it's for."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import product

from msgspec.structs import replace

from kvlab.game.diagrams import Hint, Hints
from kvlab.game.view_model import Card
from kvlab.lab.drawing.spans import Span
from kvlab.lab.drawing.theme import BACKGROUND, TEXT
from kvlab.lab.game import server_layout
from kvlab.lab.game.draw_context import Room
from kvlab.lab.game.server_layout import LARGE_ROWS, ServerLayout
from kvlab.lab.game.text_layout import Line, blank, flowed
from kvlab.lab.picture.shapes import NOTE, first_that_fits
from kvlab.lab.picture.stage_insets import ring_order


def board(sketch: Hints, cards: Sequence[Card], room: Room) -> list[Line]:
    order = [*sketch.replicas, *sketch.stand_ins]
    cards = sorted(cards, key=lambda card: [*order, card.name].index(card.name))
    return _with_arrows(sketch, cards, room) or _in_words(sketch, cards, room)


def _with_arrows(sketch: Hints, cards: Sequence[Card], room: Room) -> list[Line]:
    """Keep a row free for each stand-in's arrow while there is room, so a new hint doesn't move the cards."""
    pitch, names = server_layout.pitch_of(len(cards), room), [card.name for card in cards]
    arrows = _arrows(sketch.hints, names, pitch)
    shown = [_without_hints(sketch, card) for card in cards]
    for large, lanes in product((True, False), (max(len(sketch.stand_ins), len(arrows)), len(arrows))):
        shelf = ServerLayout(shown, room, pitch, large=large)
        if shelf.suits and (spare := room.height - 1 - lanes - shelf.needs(tight=False)) >= 0:
            top = [_groups(sketch, pitch), *blank(lanes - len(arrows)), *arrows]
            return room.first_fit([[*top, *shelf.draw(spare, LARGE_ROWS, tight=False)]])
    return []


def _words(hint: Hint) -> str:
    return f"hint for {hint.owner}: {hint.value}"


def _without_hints(sketch: Hints, card: Card) -> Card:
    """Return a card that leaves its hints to the arrows."""
    on_arrows = [_words(hint) for hint in sketch.hints if hint.keeper == card.name]
    role = "stand-in" if card.up and card.name in sketch.stand_ins else card.role
    return replace(card, role=role, notes=tuple(note for note in card.notes if note not in on_arrows))


def _groups(sketch: Hints, pitch: int) -> Line:
    """Return a bracket above the replicas, and one above the stand-ins."""
    line = []
    for group, texts, color in (
        (sketch.replicas, (" replicas, in the order of the ring ", " replicas "), TEXT),
        (sketch.stand_ins, (" stand-ins keep hints ", " stand-ins "), NOTE),
    ):
        if group:
            inner = len(group) * pitch - 3
            line.append(Span(f"┌{first_that_fits(inner, *texts).center(inner, '─')}┐ ", color))
    return [*line[:-1], line[-1]._replace(text=line[-1].text.rstrip())]


def _arrows(hints: Sequence[Hint], names: Sequence[str], pitch: int) -> list[Line]:
    """Return a row for each hint."""
    lines = []
    for hint in sorted(hints, key=lambda hint: -names.index(hint.keeper)):
        to, start = (names.index(name) * pitch + pitch // 2 for name in (hint.owner, hint.keeper))
        left, right = ("▼", "╮") if to < start else ("╭", "▼")
        label = Span(f" {_words(hint)} ", BACKGROUND, NOTE, True)
        across = "─" * (abs(start - to) - len(label.text) - 2)
        pieces = (Span(left + across, NOTE), label, Span(f"─{right}", NOTE))
        lines.append([Span(" " * min(to, start)), *pieces])
    return lines


def _in_words(sketch: Hints, cards: Sequence[Card], room: Room) -> list[Line]:
    living, keepers = [card.name for card in cards if card.up], [hint.keeper for hint in sketch.hints]
    words = flowed(map(list, ring_order(sketch.replicas, sketch.stand_ins, living, keepers)), room.width)
    drawn = server_layout.servers(cards, room.lower(len(words)))
    return [*words, *drawn] if drawn else []
