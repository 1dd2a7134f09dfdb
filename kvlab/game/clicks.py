"""Map the clickable parts of the picture to moves. A server with several moves opens a menu."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import TypeVar

from msgspec.structs import replace

from kvlab.game.diagrams import AnySketch, Branch, Cable, Heartbeats, Ring, Trees
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.moves import Move
from kvlab.game.view_model import Card, Message, Offer, Picture, Uplink

Part = TypeVar("Part", Message, Cable, Branch, Uplink)


def in_menu(moves: Sequence[Move], menu: str) -> list[Move]:
    """Return the moves of a menu. Its name is a kind of move, or a server."""
    return [move for move in moves if menu in (move.kind, _server_of(move))]


def _server_of(move: Move) -> str:
    return move.about if KINDS[move.kind].about == "server" else ""


class Clicks:
    """`moves` are the legal moves. While the `menu` of a kind is open, servers offer only that kind."""

    def __init__(self, moves: Sequence[Move], menu: str | None) -> None:
        self._moves: dict[str, list[Move]] = {}  # by server
        for move in moves:
            if (server := _server_of(move)) and (menu not in KINDS or move.kind == menu):
                self._moves.setdefault(server, []).append(move)
        self._offers = {server: _offer_of(server, own) for server, own in self._moves.items()}

    def choices(
        self, make: Callable[[Move], None], open_menu: Callable[[str], None]
    ) -> dict[Offer, Callable[[], None]]:
        """Return what a click on each server does."""
        return {
            self._offers[server]: partial(open_menu, server) if others else partial(make, move)
            for server, (move, *others) in self._moves.items()
        }

    def clickable(self, picture: Picture, offers: Sequence[Offer]) -> Picture:
        """Give the servers their offers. Any other part keeps its own only if that is among `offers`."""
        offered = {offer.id for offer in offers}
        return replace(
            picture,
            servers=tuple(self._card(card, offered) for card in picture.servers),
            sketch=self._sketch(picture.sketch, offered),
            clicks=tuple(self._offers.values()),
        )

    def _card(self, card: Card, offered: set[str]) -> Card:
        inbox = tuple(_if_offered(message, offered) for message in card.inbox)
        uplink = _if_offered(card.uplink, offered)
        action = " or ".join(move.kind for move in self._moves.get(card.name, ()))
        return replace(card, inbox=inbox, uplink=uplink, offer=self._offers.get(card.name), action=action)

    def _sketch(self, sketch: AnySketch | None, offered: set[str]) -> AnySketch | None:
        ids = {server: offer.id for server, offer in self._offers.items()}
        match sketch:
            case Ring():
                return replace(sketch, offers=ids)
            case Heartbeats():
                cables = tuple(_if_offered(cable, offered) for cable in sketch.cables)
                return replace(sketch, cables=cables, offers=ids)
            case Trees():
                last = tuple(_if_offered(branch, offered) for branch in sketch.rows[-1])
                return replace(sketch, rows=(*sketch.rows[:-1], last))
        return sketch


def _offer_of(server: str, moves: Sequence[Move]) -> Offer:
    if len(moves) > 1:
        return Offer(f"menu {server}", f"Pick a move for {server}...")
    return Offer(moves[0].line, moves[0].label)


def _if_offered(part: Part, offered: set[str]) -> Part:
    return part if part.offer in offered else replace(part, offer="")
