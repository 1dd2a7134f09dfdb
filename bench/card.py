"""Eight Redis clients pay from one card on real processes, while the leader is killed, frozen and cut off.

    python -m bench.card --seconds 300

A client reads the balance, and pays with `SET ... IFEQ`. The balance only falls, so each dollar has a number,
and each payment says which ones it takes. At the end, the books must balance: no dollar is in two payments
that got an ok, and each one that is gone is in a payment that got an ok or an unknown. The client also adds
each payment to the shop's till with INCRBY, which would show a write that was carried out twice.
"""

from __future__ import annotations

import asyncio
import sys
import time
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import cycle, pairwise
from random import Random
from typing import NamedTuple

import click
import redis
from redis.asyncio import Redis
from redis.asyncio.retry import Retry
from redis.backoff import NoBackoff

from bench.figure import Figure, Invariant, report
from kvlab.config import ClusterConfig
from kvlab.errors import Outcome
from kvlab.world.process.supervisor import ProcessWorld

CLIENTS = 8
DOLLARS = 10**9
SECONDS = 30
FAULTS = ("killed", "frozen", "cut off")


class Payment(NamedTuple):
    before: int
    after: int
    outcome: Outcome


@dataclass
class Books:
    """What the clients have heard."""

    payments: list[Payment] = field(default_factory=list)
    till: Counter[Outcome] = field(default_factory=Counter)
    """The dollars that were added to the till, by outcome."""
    lowest: int = DOLLARS
    stale_reads: int = 0


def spent_twice(payments: Sequence[Payment]) -> int:
    """Return how many dollars a payment with an ok shares with the next one."""
    paid = sorted((payment for payment in payments if payment.outcome is Outcome.OK), reverse=True)
    return sum(max(0, later.before - max(first.after, later.after)) for first, later in pairwise(paid))


def unexplained(payments: Sequence[Payment], balance: int) -> int:
    """Return how many of the gaps between the payments with an ok can't be closed with unknown ones."""
    unknown = defaultdict(list)
    for payment in payments:
        if payment.outcome is Outcome.UNKNOWN:
            unknown[payment.before].append(payment.after)

    def leads(start: int, end: int) -> bool:
        return start == end or (start > end and any(leads(after, end) for after in unknown[start]))

    paid = sorted((payment for payment in payments if payment.outcome is Outcome.OK), reverse=True)
    starts, ends = [DOLLARS, *(one.after for one in paid)], [*(one.before for one in paid), balance]
    return sum(not leads(start, end) for start, end in zip(starts, ends, strict=True))


async def _send(client: Redis, *command: object) -> tuple[Outcome, object]:
    try:
        return Outcome.OK, await client.execute_command(*command)  # type: ignore[no-untyped-call]
    except redis.ResponseError as error:
        return Outcome(str(error).split()[0].lower()), None
    except redis.ConnectionError, redis.TimeoutError:
        return Outcome.UNKNOWN, None


async def _pay(ports: Sequence[int], books: Books, random: Random, until: float) -> None:
    # The library must not send a write again by itself. To the store, that would be a second write.
    nodes = [
        Redis(host="127.0.0.1", port=port, socket_timeout=4, retry=Retry(NoBackoff(), 0)) for port in ports
    ]
    while time.monotonic() < until:
        node, lowest, price = random.choice(nodes), books.lowest, random.randint(1, 99)
        outcome, found = await _send(node, "GET", "card:7")
        if outcome is not Outcome.OK:
            await asyncio.sleep(0.02)
            continue
        assert isinstance(found, bytes), "the card is gone"
        balance = int(found)
        books.stale_reads += balance > lowest
        outcome, done = await _send(node, "SET", "card:7", balance - price, "IFEQ", balance)
        outcome = Outcome.FAILED if outcome is Outcome.OK and not done else outcome
        books.payments.append(Payment(balance, balance - price, outcome))
        books.lowest = min(books.lowest, balance - price if outcome is Outcome.OK else balance)
        if outcome is Outcome.OK:
            outcome, _ = await _send(node, "INCRBY", "till", price)
            books.till[outcome] += price
    for node in nodes:
        await node.aclose()


async def _harm(world: ProcessWorld, random: Random, until: float) -> Counter[str]:
    """Hit the leader with each fault in turn, for a random time: some end before an election does."""
    hits: Counter[str] = Counter()
    faults = cycle(FAULTS)
    while time.monotonic() < until:
        await asyncio.sleep(random.uniform(0.5, 2))
        if (leader := await world.leader()) is None:
            continue
        hits[fault := next(faults)] += 1
        lasts_s = random.uniform(0.5, 5)
        if fault == "killed":
            await world.kill(leader)
            await asyncio.sleep(lasts_s)
            await world.restart(leader)
        elif fault == "frozen":
            await world.pause(leader)
            await asyncio.sleep(lasts_s)
            await world.resume(leader)
        else:
            await world.partition([[leader], [node for node in world.members() if node != leader]])
            await asyncio.sleep(lasts_s)
            await world.heal()
    return hits


async def _number(world: ProcessWorld, key: bytes) -> int:
    result = await world.get(key)
    assert result.outcome is Outcome.OK, result.text
    return int(result.values[0])


async def _run(seconds: float, seed: int) -> list[Figure]:
    books = Books()
    async with ProcessWorld(config := ClusterConfig(stage=10, nodes=3, seed=seed)) as world:
        for key, dollars in ((b"card:7", DOLLARS), (b"till", 0)):
            result = await world.put(key, b"%d" % dollars)
            assert result.outcome is Outcome.OK, result.text
        ports, until = [world.info(node).port for node in world.members()], time.monotonic() + seconds
        paying = asyncio.gather(*[_pay(ports, books, Random(f"{seed}/{i}"), until) for i in range(CLIENTS)])
        hits, _ = await asyncio.gather(_harm(world, Random(seed), until), paying)
        await asyncio.sleep(config.patience_ms / 1000)  # an unknown write may still be on its way
        balance, till = await _number(world, b"card:7"), await _number(world, b"till")
    outcomes = Counter(payment.outcome for payment in books.payments)
    least, most = books.till[Outcome.OK], books.till[Outcome.OK] + books.till[Outcome.UNKNOWN]
    return [
        Invariant("dollars that were spent twice", [spent_twice(books.payments)], "dollars", at_most=0),
        Invariant("gaps in the card's books", [unexplained(books.payments, balance)], "gaps", at_most=0),
        Invariant("error of the till", [max(0, least - till, till - most)], "dollars", at_most=0),
        Invariant("reads that missed a payment", [books.stale_reads], "reads", at_most=0),
        Invariant(f"payments in {seconds:g} s that were ok", [outcomes[Outcome.OK]], "payments", at_least=1),
        Figure("those that failed, or came too late", [outcomes[Outcome.FAILED]], "payments"),
        Figure("those that stayed unknown", [outcomes[Outcome.UNKNOWN]], "payments"),
        *(Invariant(f"the leader was {fault}", [hits[fault]], "times", at_least=1) for fault in FAULTS),
    ]


def measure(seconds: float = SECONDS, seed: int = 1) -> Iterator[Figure]:
    yield from asyncio.run(_run(seconds, seed))


@click.command()
@click.option("--seconds", type=click.IntRange(20), default=SECONDS, show_default=True, help="Pay this long.")
@click.option("--seed", type=int, default=1, show_default=True, help="Choose prices and times.")
def main(seconds: int, seed: int) -> None:
    """Let eight clients pay from one card, and check the books."""
    sys.exit(report(measure(seconds, seed)))


if __name__ == "__main__":
    main()
