"""The shop's picture of a live run: a frame with what each server stores, and what each phone shows."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec
from msgspec.structs import replace

from kvlab.copies import Key
from kvlab.messages import NodeId
from kvlab.monitor.sentences import UNCHECKED, is_wrong, mark_of, sign_of
from kvlab.text.cells import without_controls
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation
from kvlab.web.cluster.scene_schema import DrawnPhone, DrawnServer

SHOPPING = {"Ann": ("milk", "bread", "butter", "eggs"), "Ben": ("eggs", "butter", "bread", "milk")}
"""What each customer adds to a cart, in this order."""
PRODUCTS = frozenset(SHOPPING["Ann"])
LETTERS_MAX = 8
"""What fits on a card of a value that is no cart."""
ITEMS_MAX = 4
"""What fits on a phone."""


class Offer(msgspec.Struct, frozen=True):
    """What a phone's button says, and the value that it writes."""

    label: str
    value: str


class Shop(msgspec.Struct, frozen=True, kw_only=True):
    """What docs/live/exercises/debugger/live-shop.js draws."""

    key: str
    servers: dict[NodeId, DrawnServer]
    phones: dict[str, DrawnPhone]
    offers: dict[str, Offer]
    cut_off: list[str]
    cut_cables: list[tuple[str, str]]  # in both directions
    tally: str
    optional_actions: list[str]
    """Which of `delete`, `add` and `retire` this cluster can do."""


class Phone(msgspec.Struct, frozen=True):
    """What a customer knows about one key."""

    owner: str
    values: tuple[bytes, ...] = ()  # that it has last read or written
    state: str = "idle"
    status: str = ""

    def after_ok(self, status: str, values: tuple[bytes, ...]) -> Phone:
        return Phone(self.owner, values, "saved", f"✓ {status}")

    def after_read(self, values: tuple[bytes, ...], read: TracedOperation | None) -> Phone:
        if read is not None and read.is_right:
            return self.after_ok("read" if values else "nothing found", values)
        if read is None or (anomaly := read.anomaly) is None:
            return Phone(self.owner, values, "idle", UNCHECKED)
        state = "failed" if is_wrong(anomaly) else "unknown"
        return Phone(self.owner, values, state, f"{sign_of(anomaly)} {mark_of(anomaly)}")

    def after_error(self, *, may_be_written: bool) -> Phone:
        if may_be_written:
            return replace(self, state="unknown", status="? not sure")
        return replace(self, state="failed", status="✗ refused")

    def offer(self) -> Offer:
        """Add the next product to all carts that the phone has seen. Any other value is replaced."""
        shopping, cart = SHOPPING[self.owner], self._items()
        missing = [product for product in shopping if product not in cart]
        if not missing or not PRODUCTS.issuperset(cart):
            return Offer("New cart", shopping[0])
        return Offer(f"Add {missing[0]}", " ".join([*cart, missing[0]]))

    def drawn(self) -> DrawnPhone:
        """The page knows which server the phone talks to, and has the buttons."""
        items = self._items()
        if len(items) > ITEMS_MAX:
            items[ITEMS_MAX - 1 :] = ["“…”"]
        return DrawnPhone(
            title=self.owner,
            items=" ".join(items),
            state=self.state,
            status=self.status,
            via=None,
            buttons=[],
        )

    def _items(self) -> list[str]:
        return list(dict.fromkeys(item for value in self.values for item in _items_of(value)))


def drawn_server(model: Model, name: NodeId, key: Key) -> DrawnServer:
    """A dead server shows what is on its disk."""
    node, holdings = model.nodes[name], model.holdings(name)
    is_up, values = node.state == "up", holdings.values(key)
    return DrawnServer(
        is_up,
        has=[" ".join(_items_of(value)) for value in values],
        label=node.label if is_up and node.label else msgspec.UNSET,
        unknown=not values and not holdings.complete,
    )


def _items_of(value: bytes) -> Sequence[str]:
    """Return the products of a cart. Any other value is one item, in the quotes that the drawing knows."""
    text = value.decode(errors="replace")
    words = text.split(" ")
    if len(PRODUCTS.intersection(words)) == len(words):
        return words
    text = without_controls(text).replace("”", '"')
    return [f"“{text}”" if len(text) <= LETTERS_MAX else f"“{text[: LETTERS_MAX - 1]}…”"]
