"""Let the reader click products through a cache that has room for three. Chapter 1."""

from __future__ import annotations

from typing import Any

from kvlab.copies import Item
from kvlab.core.store import Store, footprint

PRICES = {"milk": b"$1.29", "bread": b"$2.49", "eggs": b"$3.19", "butter": b"$2.99"}
ROOM = 3
MEMORY_US, DATABASE_US = 0.17, 361.51
"""What chapters/01_hashmap/write_cost.py measured. The lesson calls the first one a second."""
MISS_MINUTES = int(DATABASE_US / MEMORY_US / 60)
"""How many minutes the database takes if memory takes a second."""
LAST = 10
"""Reads that the hit rate is about."""

ITEMS = {product.encode(): Item(price) for product, price in PRICES.items()}
BUDGET_BYTES = ROOM * max(footprint(key, item) for key, item in ITEMS.items())


def begin() -> dict[str, Any]:
    """Return what each read does, in every state of the cache: its keys, the next to evict first."""
    reads: dict[str, dict[str, Any]] = {}
    todo: list[tuple[str, ...]] = [()]
    while todo:
        state = todo.pop()
        if " ".join(state) not in reads:
            reads[" ".join(state)] = {product: _read(state, product) for product in PRICES}
            todo += [tuple(read["then"].split()) for read in reads[" ".join(state)].values()]
    return {
        "element": "cache",
        "chapter": "01_hashmap",
        "task": "Your cache has room for three products. What does a fourth one cost you?",
        "how": "A click reads a product's price. Click all three in turn, again and again. "
        "Then sell butter too.",
        "products": list(PRICES),
        "room": ROOM,
        "last": LAST,
        "times": {"hit": "1 second", "miss": f"{MISS_MINUTES} minutes"},
        "seconds": {"hit": 1, "miss": round(DATABASE_US / MEMORY_US)},
        "reads": reads,
        "said": "Let's slow time down until memory takes one second. Then the database takes "
        f"{MISS_MINUTES} minutes. Click a product.",
        "butter": "Plum sells butter now: four products, and room for three. Click them all in turn.",
        "rates": [_rate(hits) for hits in range(LAST + 1)],
    }


def _read(state: tuple[str, ...], product: str) -> dict[str, Any]:
    """Read a product through a cache in this state, as a program at Plum does."""
    evicted: list[str] = []
    store: Store[Item] = Store(
        BUDGET_BYTES, lambda key, _, why: evicted.append(key.decode()) if why == "evicted" else None
    )
    for now_ms, name in enumerate((*state, product)):
        key = name.encode()
        found = store.get(key, now_ms) is not None
        if not found:
            store.put(key, ITEMS[key], now_ms)
    are, were = ("are", "weren't") if product == "eggs" else ("is", "wasn't")
    if found:
        said = f"{product.capitalize()} {are} in the cache. That took one second."
    else:
        said = f"{product.capitalize()} {were} in the cache. The database took {MISS_MINUTES} minutes."
        if evicted:
            said += f" To make room, the cache forgot what was used longest ago: {evicted[0]}."
    then = " ".join(key.decode() for key in store.keys(len(state) + 1))
    return {"hit": found, "evicted": evicted[0] if evicted else "", "then": then, "said": said}


def _rate(hits: int) -> str:
    """Say what the last ten reads were like."""
    if hits >= LAST - 1:
        many = "All" if hits == LAST else "Nearly all"
        return f"{many} of your last {LAST} reads found their product in the cache. Now sell butter too."
    if hits == 0:
        said = f"None of your last {LAST} reads found its product."
        return f"{said} The cache always forgets the one that you need next."
    return f"{hits} of your last {LAST} reads found their product in the cache."
