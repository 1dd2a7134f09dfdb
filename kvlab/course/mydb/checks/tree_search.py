"""Chapter 9's optional milestone: a search through several levels needs few hashes.

Bytes can't show that in a store of this size: a flat list of short hashes is smaller than a few levels of
long ones. So this counts the different hashes and keys in the messages. Among n carts, a flat list of b
buckets needs b + n / b of them, which is at least 2 * sqrt(n).
"""

from __future__ import annotations

import pickletools
import re
from collections.abc import Iterator

from kvlab.course.engine.traffic import recording
from kvlab.course.mydb.check_thresholds import COPY_MS, SEARCH_ITEMS, SEARCHED_CARTS
from kvlab.course.mydb.checks.merkle import REPAIR_MS, miss
from kvlab.course.mydb.harness import LOOK_MS, Harness, Run, Sample, rule_forbids
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v

HASH_MIN = 10_000
"""The smallest number that counts as a hash. Heartbeats, counters and places in a tree are below it."""
KEY_OR_HASH = re.compile(r"cart:\d+|(?=[A-Za-z+/]*[0-9])[0-9A-Za-z+/]{8,64}")
"""A cart's key, or a hash in hex or Base64. Without a digit, it may be a word."""


@rule_forbids(v.OverBudget)
def searches_level_by_level(harness: Harness) -> None:
    with harness.cluster(3) as run:  # each pair shares all carts, so fewer are enough
        run.say(f"Customers save {SEARCHED_CARTS} carts.")
        run.do(f"load {SEARCHED_CARTS}/s for 1s fill=cart: value=milk")
        run.wait(1000 + COPY_MS)
        carts = [f"cart:{SEARCHED_CARTS * quarter // 4}" for quarter in (1, 2, 3)]
        counts = {}
        for cart in carts:
            counts[cart] = _count_in_a_repair(run, cart)
            if counts[cart] > SEARCH_ITEMS:
                break
    what = f"the search for one cart among {SEARCHED_CARTS}"
    most, bars = max(counts.values()), tuple(counts.items())
    harness.measured(Measurement(what, most, SEARCH_ITEMS, "hashes and keys", bars), "bytes", Sample(run))


def _count_in_a_repair(run: Run, cart: str) -> int:
    run.say(f"n1 misses a write of one cart among {SEARCHED_CARTS}.")
    run.get("n2", cart, by="ann")
    miss(run, "n1", "bread", "n2", cart)
    with recording(run.world) as messages:
        run.expect_stored(["n1"], "bread", key=cart, within_ms=REPAIR_MS)
        run.wait(LOOK_MS)
    payloads = {message.payload for message in messages if message.payload}
    return len({item for payload in payloads for item in _hashes_and_keys(payload)})


def _hashes_and_keys(payload: bytes) -> Iterator[int | str]:
    """Read the literals of a pickle. That finds them in any class, and runs none of the reader's code."""
    for opcode, literal, _ in pickletools.genops(payload):
        if isinstance(literal, int) and abs(literal) >= HASH_MIN and opcode.name != "FRAME":
            yield literal
        elif isinstance(literal, str):
            yield from KEY_OR_HASH.findall(literal)
        elif isinstance(literal, bytes):
            yield from KEY_OR_HASH.findall(literal.hex())
