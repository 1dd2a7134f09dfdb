"""Chapter 6: a write replaces the values that its writer had seen, and no others."""

from __future__ import annotations

from contextlib import nullcontext
from heapq import nlargest
from random import Random

from kvlab.course.mydb.check_thresholds import COPY_MS, CUSTOMERS, FEW_WRITES, GROWTH, MANY_WRITES, SKEW_S
from kvlab.course.mydb.harness import CART, EMPTY, HOPS_MS, Harness, Run, Sample, rule_forbids, to_do
from kvlab.course.mydb.sibling_model import NAMES, Customers
from kvlab.course.projects.traffic import Message, recording
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v

WRITES = 8
"""In each run of random customers. A longer one is hard to follow in a report."""


def require_contexts(harness: Harness) -> None:
    if not harness.stage.contexts:
        raise to_do(
            "Give `put` a third parameter, with no default: `async def put(self, key, value, context)`"
        )


def replaces_what_was_seen(harness: Harness) -> None:
    require_contexts(harness)
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say("Ann changes her cart again and again. She has seen each of her own writes.")
        run.expect_read(y)
        for value, via in (("milk", a), ("bread", a), ("eggs", x), (EMPTY, c), ("milk", b), ("milk", y)):
            run.put(value, via)
            run.expect_read(y, value)
        run.say("Ben opens the cart, and then changes it at a server with a slow clock.")
        run.do(f"skew {c} -{SKEW_S}s")
        run.expect_read(b, "milk", by="ben")
        run.put("butter", c, by="ben")
        run.expect_read(y, "butter")
        run.expect_stored([a, b, c], "butter")
        run.say("He changes it at a server with a fast clock, and then at one with the right time.")
        run.do(f"skew {x} +{SKEW_S}s")
        run.put("eggs", x, by="ben")
        run.put("bread", a, by="ben")
        run.expect_read(y, "bread")


def keeps_concurrent_writes(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say("Ann adds milk, and Ben adds bread at another server. Neither has seen the other's write.")
        run.put("milk", a)
        run.put("bread", b, by="ben")
        run.expect_read(x, "milk", "bread", by="ann")
        run.expect_stored([a, b, c], "milk", "bread")
        run.say("Ann has seen both carts, and puts them together.")
        run.put("milk, bread", c)
        run.expect_read(x, "milk, bread", by="ben")
    with harness.cluster() as run:
        run.say("Both see milk. Ann writes twice, and then Ben once, at another server.")
        run.put("milk", a)
        run.expect_read(b, "milk", by="ben")
        run.put("bread", a)
        run.put("milk", a)
        run.put("eggs", b, by="ben")
        run.expect_read(x, "milk", "eggs")
    with harness.cluster() as run:
        run.say("Both open the cart before it exists, and then each writes it.")
        run.expect_read(x, by="ann")
        run.expect_read(c, by="ben")
        run.put("milk", x)
        run.put("bread", c, by="ben")
        run.expect_read(a, "milk", "bread")
    for value, name in (("milk", "ann"), ("milk", "ben"), (EMPTY, "ann")):
        with harness.cluster() as run:
            run.say(
                f"Ann and Ben each write {value or 'an empty cart'}. Only {name.capitalize()}'s is replaced."
            )
            run.put(value, a)
            run.put(value, b, by="ben")
            run.put("bread", a, by=name)
            run.expect_read(x, value, "bread")


@rule_forbids(v.WrongRead)
def tells_writers_at_one_server_apart(harness: Harness) -> None:
    for place in (0, -1):
        with harness.cluster() as run:
            via = run.places()[place]
            run.say(f"Ann and Ben take turns at {via}, and neither reads. Each replaces only their own cart.")
            run.put("milk", via)
            run.put("bread", via, by="ben")
            run.expect_read(via, "milk", "bread")
            run.put("butter", via, by="ben")
            run.expect_read(via, "milk", "butter")
            run.put("eggs", via)
            run.expect_read(via, "eggs", "butter")
            run.say(f"Both write at {via} at the same moment.")
            run.put_at_once(via, via)
            run.wait(COPY_MS)
            run.expect_read(via, "milk", "eggs")
    with harness.cluster() as run:
        run.say(f"{CUSTOMERS} customers write at {via}, and none of them reads.")
        customers = Customers(run)
        for name in NAMES[:CUSTOMERS]:
            customers.put(name, f"milk for {name.capitalize()}", via)
        customers.get(None, via)
    with harness.cluster() as run:
        run.say(f"Ann writes milk at {via}. Then Ben writes there {MANY_WRITES} times, and never sees it.")
        run.put("milk", via)
        for _ in range(MANY_WRITES):
            run.put("bread", via, by="ben")
        run.expect_read(via, "milk", "bread")


def merges_different_copies(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.say(f"{a} misses Ann's milk, and {b} misses Ben's bread. Then a read hears from these two.")
        with run.cut_off(a):
            run.put("milk", x)
        with run.cut_off(b):
            run.put("bread", x, by="ben")
        run.kill(c)
        run.expect_read(x, "milk", "bread", by="ann")
        run.expect_stored([a, b], "milk", "bread")
        run.put("eggs", a)
        run.expect_read(x, "eggs")
    with harness.cluster() as run:
        run.say(f"Ann writes milk, bread and eggs, and {a} misses the bread. Her context must keep the milk.")
        run.put("milk", x)
        run.wait()
        with run.cut_off(a):
            run.put("bread", b)
        run.put("eggs", c)
        run.expect_stored([a], "eggs")
    with harness.cluster() as run:
        run.say("Ann's milk is on its way, while Ben writes, reads and writes. He has never seen the milk.")
        run.do(f"hold all from {x} for {HOPS_MS}ms as late", f"begin put {CART} milk via {x} as ann")
        run.wait()
        run.put("bread", x, by="ben")
        seen = run.get(a, by="ben")  # a design may have sent the milk along with the bread
        run.put("eggs", a, by="ben")
        run.do("release late")
        run.wait(2 * HOPS_MS)
        run.expect_read(b, *sorted({"milk", "eggs"} - set(seen)))
    with harness.cluster() as run:
        run.put("milk", x)
        run.expect_read(x, "milk", by="ben")
        run.say(f"Ann saves her milk again, and {a} misses that. Then {c} dies, and a read must repair {a}.")
        with run.cut_off(a):
            run.put("milk", x)
        run.kill(c)
        run.expect_read(x, "milk")
        run.wait(COPY_MS)
        expect_the_new_milk(run, a)
    for number in range(6):
        _shop_at_random(harness, Random(number), servers=(1, 2, 5)[number % 3], has_cuts=number >= 3)


def expect_the_new_milk(run: Run, replica: str) -> None:
    """Two writes of milk look the same in `store`. A customer who has seen only one tells them apart."""
    run.say(f"Ben has seen only the first milk, and writes eggs. So {replica} must keep the second milk.")
    run.put("eggs", replica, by="ben")
    run.expect_stored([replica], "milk", "eggs", within_ms=HOPS_MS)


def _shop_at_random(harness: Harness, chance: Random, servers: int, *, has_cuts: bool) -> None:
    """`chance` doesn't follow the seed, so the verdict doesn't."""
    with harness.cluster() as run:
        places, customers = run.places(), Customers(run)
        used = places[-servers:]
        missed = " A replica misses some writes." if has_cuts else ""
        run.say(f"Three customers change one cart, and don't always read it first.{missed}")
        for _ in range(WRITES):
            via, behind = chance.choice(used), chance.choice(places[:3])
            with run.cut_off(behind) if has_cuts and behind != via else nullcontext():
                customers.shop(chance, NAMES[:3], via)
            customers.get(None, chance.choice(places))
        customers.get("ann", via)
        customers.put("ann", "butter", via)
        customers.get(None, via)


def counts_on_after_a_restart(harness: Harness) -> None:
    for place in (0, -1):
        with harness.cluster() as run:
            via = run.places()[place]
            run.say(f"Ann writes twice at {via}. All servers restart, and Ben writes there without a read.")
            run.put("milk", via)
            run.put("bread", via)
            run.restart(*run.nodes)
            run.settle()
            run.put("eggs", via, by="ben")
            run.expect_read(via, "bread", "eggs")
            run.say(f"{via} restarts once more. Ann still replaces her bread, and only that.")
            run.restart(via)
            run.settle()
            run.put("butter", via)
            run.expect_read(via, "butter", "eggs")


@rule_forbids(v.OverBudget)
def keeps_clocks_small(harness: Harness) -> None:
    require_contexts(harness)
    _compare_sizes(harness, "Ann changes her cart again and again, and Ben changes another one.", reads=False)
    _compare_sizes(harness, "Ann opens her cart and changes it, again and again.", reads=True)


def _compare_sizes(harness: Harness, story: str, *, reads: bool) -> None:
    with harness.cluster() as run:
        run.say(story)
        early = _largest_message(run, FEW_WRITES, reads=reads)
        late = _largest_message(run, MANY_WRITES - FEW_WRITES, reads=reads)
        run.expect_read("n1", "bread")
    few, many = (sum(len(message.payload) for message in largest) for largest in (early, late))
    bars = (f"{FEW_WRITES} writes", few), (f"{MANY_WRITES} writes", many)
    measurement = Measurement("the largest message about one cart", many, int(GROWTH * few), "bytes", bars)
    harness.measured(measurement, "bytes", Sample(run, CART, late))


def _largest_message(run: Run, writes: int, *, reads: bool) -> list[Message]:
    """Write so often. Then return the largest message of a read and one more write, if they send any."""
    for number in range(writes):
        via = run.nodes[number % len(run.nodes)]
        if reads:
            run.get(via, by="ann")
        run.put(f"milk-{run.world.at_ms():06.0f}", via)
        if not reads:
            run.put("eggs", via, "cart:7", by="ben")
    run.wait()
    via = run.places()[-1]
    with recording(run.world) as messages:
        ops = run.try_get(via, by="ann").op, run.put("bread", via).op
    return nlargest(1, (message for message in messages if message.op in ops), lambda one: len(one.payload))
