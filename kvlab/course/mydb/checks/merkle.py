"""Chapter 9: replicas find their differences by themselves, and with few bytes."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import cycle

from kvlab.course.mydb.check_thresholds import FEW_CARTS, GROWTH, MANY_CARTS, NAME_BYTES, REPAIR_KB, REPAIR_S
from kvlab.course.mydb.checks.quorum import TURNS, in_turn
from kvlab.course.mydb.harness import CART, Harness, Run, Sample, rule_forbids
from kvlab.course.projects.harness import CALM
from kvlab.course.projects.traffic import Message, recording
from kvlab.course.verdict import Measurement
from kvlab.explain import violation as v

REPAIR_MS = 1000 * REPAIR_S
IDLE_MS = 4000
CARTS = [f"cart:{number}-".ljust(NAME_BYTES, "x") for number in range(1, MANY_CARTS + 1)]


@rule_forbids(v.WrongCopy)
def repairs_a_missing_cart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, _c, x, y = run.places()
        run.say(f"{a} is dead when Ann adds bread. Then its stand-in dies too, with the hint.")
        run.kill(a)
        run.settle(dead=[a])
        run.put("bread", x)
        run.wait()
        run.kill(x, y)
        run.say(f"{a} comes back without the bread, and its hint is gone. No customer opens that cart.")
        run.restart(a)
        run.expect_stored([a, b], "bread", within_ms=REPAIR_MS)


@rule_forbids(v.WrongCopy)
def repairs_again_and_again(harness: Harness) -> None:
    with harness.cluster() as run:
        run.put("milk", "n1")
        run.wait()
        for turn, value in zip(TURNS, ("bread", "eggs", "butter"), strict=True):
            a, b, c, x, y = in_turn(run, turn)
            run.say(f"{a} misses a write, and gets no hint. No customer reads.")
            _miss(run, a, value, via=x)
            run.expect_stored([a, b, c], value, within_ms=REPAIR_MS)
            run.expect_stored([x, y], within_ms=0)
        run.say(f"{a} misses Ann's milk, and {b} misses Ben's bread. Then the third replica dies.")
        run.settle()
        with run.cut_off(a):
            run.put("milk", c)
        with run.cut_off(b):
            run.put("bread", c, by="ben")
        run.kill(c)
        run.expect_stored([a, b], "milk", "bread", within_ms=REPAIR_MS)
    with harness.cluster() as run:
        _repair_several(run, "n1", [f"cart:{number}" for number in range(1, 251)])


def _repair_several(run: Run, replica: str, carts: Sequence[str]) -> None:
    """With many carts, some share a bucket. The replica must get only its own."""
    servers = dict(zip(carts, run.placement(carts), strict=True))
    own = [cart for cart in carts if replica in servers[cart]][:20]
    foreign = [cart for cart in carts if replica not in servers[cart]]
    _fill(run, foreign)
    run.say(f"{replica} misses {len(own)} new carts. It must get those, and none that it isn't a replica of.")
    with run.cut_off(replica):
        for cart in own:
            run.put("bread", "n2", cart)
        run.restart("n2")

    def is_repaired() -> bool:
        for cart in foreign:
            run.expect_stored([replica], key=cart, within_ms=0)
        return all(run.stored(replica, cart) for cart in own)

    run.until(is_repaired, REPAIR_MS)
    for cart in own:
        run.expect_stored([replica], "bread", key=cart, within_ms=0)


@rule_forbids(v.WrongCopy)
def repairs_after_a_restart(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, _y = run.places()
        run.put("milk", x)
        run.wait()
        run.say(f"{a} misses Ann's bread. Then all servers restart.")
        with run.cut_off(a):
            run.put("bread", x)
            run.restart(*run.nodes)
        run.expect_stored([a, b, c], "bread", within_ms=REPAIR_MS)


@rule_forbids(v.OverBudget)
def is_quiet_when_replicas_agree(harness: Harness) -> None:
    with harness.cluster() as run:
        _fill(run, CARTS[:FEW_CARTS])
        few, early = _idle_kb(run)
        run.do("slow n1 40ms+-30ms")  # it gets keys and siblings in another order than its peers
        for cart in CARTS[FEW_CARTS : 2 * FEW_CARTS]:
            run.put("milk", "n2", cart)
            run.put("eggs", "n3", cart, by="ben")
        _fill(run, CARTS[2 * FEW_CARTS :])
        run.do("heal")
        many, messages = _idle_kb(run)
    bars = (f"{FEW_CARTS} carts", few), (f"{MANY_CARTS} carts", many)
    what = "the traffic in a second, while all replicas agree"
    measurement = Measurement(what, many, round(GROWTH * few, 2), "kB", bars)
    smaller = Sample(run, CARTS[FEW_CARTS - 1], early)
    harness.measured(measurement, "bytes", Sample(run, CARTS[2 * FEW_CARTS - 1], messages, smaller))


@rule_forbids(v.OverBudget)
def repairs_with_few_bytes(harness: Harness) -> None:
    with harness.cluster() as run:
        _fill(run, CARTS)
        idle_kb, _ = _idle_kb(run)
        repairs = [_repair_kb(run, CARTS[100 * turn], turn, idle_kb) for turn in TURNS]
    bars = tuple((f"repair {number}", kb) for number, (kb, _) in enumerate(repairs, 1))
    most_kb, sample = max(repairs, key=lambda repair: repair[0])
    what = f"the traffic to repair one cart among {MANY_CARTS}"
    harness.measured(Measurement(what, most_kb, REPAIR_KB, "kB", bars), "bytes", sample)


def _miss(run: Run, replica: str, value: str, via: str, key: str = CART) -> None:
    """The coordinator restarts before its call times out. So it neither tries again nor leaves a hint."""
    run.settle()
    with run.cut_off(replica):
        run.put(value, via, key)
        run.restart(via)


def _fill(run: Run, carts: Sequence[str]) -> None:
    for cart, via in zip(carts, cycle(run.nodes[1:])):
        run.put("milk", via, cart)
    run.wait(500)


def _kb(messages: Sequence[Message]) -> float:
    return sum(len(message.payload) for message in messages) / 1000


def _idle_kb(run: Run) -> tuple[float, list[Message]]:
    """Return the traffic of all servers in a second."""
    with recording(run.world) as messages:
        run.wait(IDLE_MS)
    return round(_kb(messages) * 1000 / IDLE_MS, 2), messages


def _repair_kb(run: Run, cart: str, place: int, idle_kb: float) -> tuple[float, Sample]:
    """Let one replica miss a write. Return the traffic until it has it, beyond that of an idle cluster."""
    servers = run.places(cart)
    replica = servers[place]
    _miss(run, replica, "bread", servers[-1], cart)
    began_ms = run.world.at_ms()
    with recording(run.world) as messages:
        run.shop.situation = f"{replica} has missed a write of one cart among {MANY_CARTS}"
        run.expect_stored([replica], "bread", key=cart, within_ms=REPAIR_MS)
        run.shop.situation = CALM
        run.wait(100)
    anyway_kb = idle_kb * (run.world.at_ms() - began_ms) / 1000
    return round(max(0, _kb(messages) - anyway_kb), 1), Sample(run, cart, messages)
