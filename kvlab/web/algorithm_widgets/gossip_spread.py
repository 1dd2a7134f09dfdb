"""Spread a rumor among 10 to 10,000 servers. Chapter 7.

The servers are the store's own heartbeat tables. The rumor is a heartbeat of n1 that the others don't know.
"""

from __future__ import annotations

from random import Random
from typing import Any

from kvlab.core.detectors import TimeoutDetector
from kvlab.core.membership import Membership
from kvlab.messages import NodeId, Row

SIZES = (10, 100, 1_000, 10_000)
SEED = 2
FIRST = NodeId("n1")
DIGITS = "0123456789abcdefghijklmnopqrstuvwxyz"


def begin() -> dict[str, Any]:
    """Return for each number of servers in which round each server heard the rumor."""
    return {
        "element": "rumor",
        "chapter": "07_gossip",
        "task": "One server knows something new. In how many rounds do all know it?",
        "how": "In each round, every server calls one other at random. If one of them knows the rumor, "
        "now both do.",
        "runs": [_run(servers) for servers in SIZES],
    }


def _run(servers: int) -> dict[str, Any]:
    heard, calls = spread(servers, SEED)
    rounds = max(heard)
    said = [f"One of {servers:,} servers knows something new. Guess: how many rounds until all know it?"]
    for now in range(1, rounds):
        said.append(f"Round {now}: {sum(one <= now for one in heard):,} of {servers:,} servers know.")
    end = f"All {servers:,} servers know after {rounds} rounds."
    said.append(end if servers == SIZES[-1] else f"{end} What if there are ten times as many?")
    return {
        "servers": servers,
        "rounds": rounds,
        "heard": "".join(DIGITS[one] for one in heard),
        "calls": calls if servers == SIZES[0] else [],  # the picture has room for these
        "said": said,
    }


def spread(servers: int, seed: int) -> tuple[list[int], list[list[tuple[int, int]]]]:
    """Return for each server the round in which it heard n1's heartbeat, and for each round its calls.

    Each one exchanges tables with one other per round. Only the rows about n1 are sent: with all rows, ten
    thousand servers would need a hundred million.
    """
    random = Random(seed)
    tables = [_table(NodeId(f"n{i + 1}")) for i in range(servers)]
    tables[0].tick(0)
    heard, calls = [0] + [-1] * (servers - 1), list[list[tuple[int, int]]]()
    for now in range(1, len(DIGITS)):
        rumor = {i: _row(tables[i]) for i in range(servers) if heard[i] >= 0}  # as the round begins
        calls.append([])
        for caller in range(servers):
            called = random.randrange(servers - 1)
            called += called >= caller
            calls[-1].append((caller, called))
            for teller, listener in ((caller, called), (called, caller)):
                if teller in rumor and listener not in rumor:
                    tables[listener].merge([rumor[teller]], 0)
                    if heard[listener] < 0 and tables[listener].others() == [FIRST]:
                        heard[listener] = now
        if -1 not in heard:
            return heard, calls
    raise AssertionError(f"{servers} servers don't all know after {len(DIGITS)} rounds")


def _table(node: NodeId) -> Membership:
    return Membership(
        node, 0, 0, period_ms=200, detector=lambda heard_ms: TimeoutDetector(heard_ms, 1e9, 1e9), now_ms=0
    )


def _row(table: Membership) -> Row:
    """Return what this table has about n1."""
    return next(row for row in table.table(0) if row.node == FIRST)
