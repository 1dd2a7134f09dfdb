"""Dynamo on one page: the cost of a write with many keys or siblings, and what equal replicas exchange.

Five nodes run in the simulator. A write's cost includes the gossip and the comparisons that run meanwhile.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import kvlab
from bench.figure import Figure, Invariant, Ratio, divided, seconds
from kvlab.config import ClusterConfig
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import Outcome
from kvlab.trace.events import AnyEvent, Sent
from kvlab.world.sim import SimWorld

FEW, MANY = 1000, 10_000
ROUNDS, WRITES = 7, 50
AT_MOST = 2
REST_S = 10
BLIND_WRITES, BLIND_AT_MOST = 200, 5


def measure() -> Iterator[Figure]:
    with ExitStack() as ends:
        few, many = (_filled(keys, ends) for keys in (FEW, MANY))
        firsts = range(MANY, MANY + ROUNDS * WRITES, WRITES)  # each write has a new key
        rounds = [(_write_us(few, first), _write_us(many, first)) for first in firsts]
        of_few, of_many = zip(*rounds, strict=True)
        yield Ratio(f"CPU of a write, {MANY:,} keys / {FEW:,}", divided(of_many, of_few), at_most=AT_MOST)
        yield Figure(f"a write with {MANY:,} keys", of_many, "µs")
        for keys, world in ((FEW, few), (MANY, many)):
            what = f"hashes that equal replicas exchange, {keys:,} keys"
            yield Invariant(what, [_hashes_of_a_comparison(world)], "hashes", at_least=1, at_most=1)
    pairs = [(_blind_writes_s(example("dynamo")), _blind_writes_s(9)) for _ in range(3)]
    of_the_page, of_the_stage = zip(*pairs, strict=True)
    what = f"CPU of {BLIND_WRITES} blind writes of one key, the page / stage 9"
    yield Ratio(what, divided(of_the_page, of_the_stage), at_most=BLIND_AT_MOST)


def _blind_writes_s(stage: Path | int) -> float:
    """Each write adds a sibling, as each `redis-cli SET` does."""
    with kvlab.Cluster(stage, nodes=5) as cluster:

        def write() -> None:
            for number in range(BLIND_WRITES):
                assert cluster.put("cart", f"milk-{number}", via="n1", blind=True).ok
                cluster.wait("5ms")

        return seconds(write)


def _filled(keys: int, ends: ExitStack) -> SimWorld:
    world = SimWorld(ClusterConfig(stage=declared(example("dynamo")), nodes=5))
    world.run(world.start())
    ends.callback(lambda: world.run(world.close()))
    _write(world, range(keys))
    return world


def _write(world: SimWorld, numbers: range) -> None:
    for number in numbers:
        result = world.run(world.put(b"cart:%d" % number, b"milk", via=f"n{1 + number % 5}"))
        assert result.outcome is Outcome.OK, result.text


def _write_us(world: SimWorld, first: int) -> float:
    return seconds(partial(_write, world, range(first, first + WRITES))) / WRITES * 1e6


def _hashes_of_a_comparison(world: SimWorld) -> float:
    """Let the cluster rest, and return the hashes in all answers, divided by the comparisons that began."""
    world.run(world.sleep(REST_S))
    events: list[AnyEvent] = []
    world.watch(events.append)
    world.run(world.sleep(REST_S))
    sent = {event.msg: event for event in events if isinstance(event, Sent)}
    answers = [one for one in sent.values() if one.kind == "hashes_ok" and one.answers in sent]
    at_the_top = [one for one in answers if sent[one.answers].shown == "''"]
    return sum(one.shown.count(":") for one in answers) / len(at_the_top)
