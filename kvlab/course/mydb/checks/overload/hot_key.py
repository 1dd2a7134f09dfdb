"""One key gets most reads. It's an offer, so it may be a little old. A cart may not."""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import (
    OFFER_AGE_MS,
    OFFER_RATE,
    OFFER_SERVED_PERCENT,
    QUICK_MS,
    SKEW_S,
    SLOWEST_MS,
)
from kvlab.course.mydb.harness import CART, LOOK_MS, Harness, Run, rule_forbids, side_condition
from kvlab.course.mydb.load_run import JUDGED_MS, OFFER, ONSET_MS, offer_load, offer_readers, shoppers
from kvlab.errors import Outcome
from kvlab.explain import violation as v
from kvlab.script.commands import At

SERVERS = 8
"""Most of them aren't replicas of the offer, and so have room."""
CART_RATE = 100
OTHER_OFFER, NEW_OFFER = "offer:2", "offer:3"
NO_OFFER = "list:offer:1"
TOO_OLD_MS = OFFER_AGE_MS + QUICK_MS
"""A cache may count an entry's age from the end of its read."""


@rule_forbids(v.TooFewServed)
def serves_a_hot_key(harness: Harness) -> None:
    with harness.cluster(SERVERS) as run:
        with side_condition():
            run.put("butter", "n1", OFFER)
        run.say(f"Each second, {SERVERS} servers get {OFFER_RATE} reads of {OFFER}, besides the carts.")
        *_, carts, offers = offer_load(
            run,
            At(0, shoppers(CART_RATE, ONSET_MS)),
            At(0, offer_readers(OFFER_RATE, ONSET_MS)),
            At(ONSET_MS, shoppers(CART_RATE, JUDGED_MS)),
            At(ONSET_MS, offer_readers(OFFER_RATE, JUDGED_MS)),
        )
        offers.expect_served("reads of the offer", OFFER_SERVED_PERCENT)
        carts.expect_served("requests for carts", OFFER_SERVED_PERCENT)


@rule_forbids(v.WrongRead)
def refreshes_an_offer(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, _c, x, _y = run.places(OFFER)
        run.say(f"Two offers are written at {b}, and read at {x} for the first time.")
        with side_condition():
            for key, value in ((OFFER, "butter"), (OTHER_OFFER, "milk")):
                run.put(value, b, key)
                run.expect_read(x, value, key=key)
        run.say(f"Both offers change at {b}. Customers at {x} keep reading them, for over {OFFER_AGE_MS} ms.")
        _change_offers(run, b, "bread", "eggs", read_via=x)
        run.say(f"The clock of {x} is set back. The offers change again, and over {OFFER_AGE_MS} ms pass.")
        run.do(f"skew {x} -{SKEW_S}s")
        _change_offers(run, b, "milk", "butter", read_via=x)
        run.say(f"A customer at {x} finds no such offer. Then it's written, and over {OFFER_AGE_MS} ms pass.")
        run.get(x, NEW_OFFER)
        run.put("eggs", b, NEW_OFFER)
        run.wait(TOO_OLD_MS)
        run.expect_read(x, "eggs", key=NEW_OFFER)
        run.say(f"{x} reads that offer, and restarts. Then it changes, and over {OFFER_AGE_MS} ms pass.")
        run.restart(x)
        run.put("milk", b, NEW_OFFER)
        run.wait(TOO_OLD_MS)
        run.expect_read_or_error(x, "milk", key=NEW_OFFER)
        run.say(f"{a} is cut off, and misses a change. Later, it may refuse a read, but give no old offer.")
        run.get(a, OFFER)
        with run.cut_off(a):
            run.put("bread", b, OFFER)
            run.wait(TOO_OLD_MS)
            run.expect_read_or_error(a, "bread", key=OFFER)


def _change_offers(run: Run, via: str, value: str, other_value: str, read_via: str) -> None:
    """Write both offers. Keep reading them, until their old values have become too old."""
    run.put(value, via, OFFER)
    run.put(other_value, via, OTHER_OFFER)
    too_old_ms = run.world.at_ms() + TOO_OLD_MS
    while run.world.at_ms() < too_old_ms:
        run.get(read_via, OFFER)
        run.get(read_via, OTHER_OFFER)
        run.wait(LOOK_MS)
    run.expect_read(read_via, value, key=OFFER)
    run.expect_read(read_via, other_value, key=OTHER_OFFER)


@rule_forbids(v.WrongRead, v.WrongOutcome)
def keeps_the_siblings_of_an_offer(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, _c, x, _y = run.places(OFFER)
        run.say(f"Ann and Ben both write the offer. Much later, two customers read it at {x}.")
        run.put("milk", a, OFFER, by="ann")
        run.put("eggs", b, OFFER, by="ben")
        run.wait(TOO_OLD_MS)
        run.expect_read(x, "eggs", "milk", key=OFFER, by="ann")
        run.expect_read(x, "eggs", "milk", key=OFFER, by="cleo")
        run.say(f"Cleo has read both at {x}, right after Ann. She replaces them with bread.")
        run.put("bread", x, OFFER, by="cleo")
        run.wait(TOO_OLD_MS)
        run.expect_read(a, "bread", key=OFFER)
        run.say(f"Ben has never seen the bread, and adds butter at {x}. A read there may miss only that.")
        run.put("butter", x, OFFER, by="ben")
        run.wait()
        if run.get(x, OFFER) != ("bread",):
            run.expect_read(x, "bread", "butter", key=OFFER)
        run.say(f"{a} is cut off, so its write of the offer can't get two copies.")
        run.do(f"partition {a} | others")
        if run.try_put("milk", a, OFFER).outcome is Outcome.OK:
            raise run.wrong(lonely_write(OFFER, a, "milk"), "result != ok")


def lonely_write(key: str, node: str, value: str) -> v.WrongOutcome:
    """Return the violation of a server that is cut off, and has acknowledged this write."""
    return v.WrongOutcome(key=key, node=node, value=value, outcome="ok", stored_on=(node,), copies_needed=2)


@rule_forbids(v.WrongRead)
def keeps_carts_fresh(harness: Harness) -> None:
    with harness.cluster() as run:
        a, b, c, x, y = run.places()
        run.say(f"Ben reads the cart at {x}, very often. Ann changes it at {y}, and Ben reads it again.")
        run.expect_read(x, by="ben")
        for value in ("milk", "bread"):
            run.put(value, y)
            for _ in range(30):  # a cache may take only keys that are popular
                run.expect_read(x, value, by="ben")
        run.say(f"Only a key that begins with offer: is an offer. Ben reads another one twice at {x}.")
        for value in ("milk", "bread"):
            run.put(value, y, NO_OFFER)
            run.expect_read(x, value, key=NO_OFFER, by="ben")
        run.say(f"A slow read at {x} has found bread. Before it ends, Ann saves eggs, and Ben reads at {x}.")
        run.do(*(f"slow {x} {replica} {SLOWEST_MS}ms" for replica in (a, b, c)))
        run.do(f"begin get {CART} via {x} as cleo")
        run.wait(SLOWEST_MS + 10)
        run.put("eggs", y)
        run.expect_read(x, "eggs", by="ben")
