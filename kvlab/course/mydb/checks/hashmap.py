"""Chapter 1: one server, which evicts the least recently used cart."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.course.engine.harness import GROCERIES
from kvlab.course.mydb.check_thresholds import CARTS_MAX
from kvlab.course.mydb.harness import EMPTY, ODD, Harness, Run, rule_forbids, side_condition
from kvlab.explain import violation as v
from kvlab.script.noderef import NodeName
from kvlab.text.script_words import quoted

SERVER = "n1"
ALIKE = ("cart:12", "cart:1", "cart:1, cart:12", "Cart:1", "cart", "1")
"""Keys that notes in one long string would mix up."""


@rule_forbids(v.WrongRead)
def opens_a_saved_cart(harness: Harness) -> None:
    with harness.cluster() as run:
        _save_and_open(run, *harness.carts(1))


@rule_forbids(v.WrongRead)
def finds_none_for_an_unknown_cart(harness: Harness) -> None:
    other, unknown = harness.carts(2)
    with harness.cluster() as run:
        run.say("Ann opens a cart that was never saved.")
        run.expect_read(SERVER)
    with harness.cluster() as run:
        with side_condition():
            _save_and_open(run, other)
        run.say("A customer opens a cart that was never saved.")
        run.expect_read(SERVER, key=unknown)


def _save_and_open(run: Run, other: str) -> None:
    run.say("Ann saves her cart, and opens it again.")
    run.put("milk", SERVER)
    run.expect_read(SERVER, "milk")
    run.say("Ben saves another cart, and Ann changes hers.")
    run.put("eggs", SERVER, other, by="ben")
    run.put("bread", SERVER)
    run.expect_read(SERVER, "bread")
    run.expect_read(SERVER, "eggs", key=other)
    run.say("Ann takes everything out. Her cart is an empty string now.")
    run.put(EMPTY, SERVER)
    run.expect_read(SERVER, EMPTY)
    run.say("Ben's cart can be any text.")
    run.put(ODD, SERVER, other, by="ben")
    run.expect_read(SERVER, ODD, key=other)


@rule_forbids(v.WrongCopy)
def survives_a_restart(harness: Harness) -> None:
    with harness.cluster() as run:
        run.say("Ann puts milk in her cart. Then you restart the server.")
        run.put("milk", SERVER)
        run.restart(SERVER)
        run.expect_read(SERVER, "milk")
        run.expect_stored([SERVER], "milk")
        run.say("She changes her cart, and you restart the server again.")
        run.put("bread", SERVER)
        run.restart(SERVER)
        run.expect_read(SERVER, "bread")


@rule_forbids(v.WrongKeyCount)
def makes_room(harness: Harness) -> None:
    with harness.cluster() as run:
        _overfill(run, harness.carts(CARTS_MAX + 3))


def _overfill(run: Run, carts: Sequence[str]) -> None:
    run.say(f"Customers save more and more carts, and change each one. {CARTS_MAX} fit.")
    for count, cart in enumerate(carts, 1):
        for value in ("milk", "bread"):
            run.put(value, SERVER, cart)
            run.expect_stored([SERVER], value, key=cart, within_ms=0)
            run.do(f"expect keys at {SERVER} = {min(count, CARTS_MAX)}")


@rule_forbids(v.WrongEviction)
def evicts_the_oldest_write(harness: Harness) -> None:
    _compare(harness, "A fourth cart comes.", "put b, put a, put c, put d, put e")
    _compare(harness, "A customer changes the oldest cart.", "put a, put b, put c, put a, put d")
    _compare(harness, "A customer saves the oldest cart as it is.", "put a, put b, put c, repeat a, put d")


@rule_forbids(v.WrongEviction)
def counts_a_read_as_a_use(harness: Harness) -> None:
    _compare(harness, "A customer reads the oldest cart.", "put a, put b, put c, get a, put d")
    _compare(harness, "One cart was read often, but long ago.", f"put a, {'get a, ' * 7}put b, put c, put d")
    _compare(
        harness, "An empty cart counts too.", "empty a, empty b, put c, get a, put d, put a, put e", ALIKE
    )


@rule_forbids(v.WrongEviction)
def ignores_a_read_of_nothing(harness: Harness) -> None:
    _compare(harness, "A customer asks for a missing cart.", "put a, get e, put b, put c, put d, put f")
    _compare(harness, "An evicted cart comes back.", "put a, put b, put c, put d, get a, put a, put e, put f")


@rule_forbids(v.Leftovers, v.WrongRead)
def forgets_an_evicted_cart(harness: Harness) -> None:
    carts = harness.carts(CARTS_MAX + 3)
    with harness.cluster() as run:
        _overfill(run, carts)
        run.expect_read(SERVER, key=next(cart for cart in carts if not run.stored(SERVER, cart)))
        disk = run.shop.disk_bytes(NodeName(SERVER))
        if left := [cart for cart in carts if not run.stored(SERVER, cart) and cart.encode() in disk]:
            raise run.wrong(v.Leftovers(key=left[0], node=SERVER, count=len(left)))


def remembers_the_order(harness: Harness) -> None:
    story = "The server restarts, and then new carts come."
    _compare(harness, story, "put a, put b, put c, get a, restart, put d, put e, put f")
    _compare(harness, story, "put c, put b, put a, put b, get c, restart, get a, restart, put d, put e")


def _compare(harness: Harness, story: str, steps: str, keys: Sequence[str] = ()) -> None:
    """Make these requests, and compare the server with a model after each."""
    carts = dict(zip("abcdef", keys or sorted(harness.carts(6)), strict=True))
    model: dict[str, str] = {}  # the least recently used cart comes first
    with harness.cluster() as run:
        run.say(story)
        for number, step in enumerate(steps.split(", ")):
            match step.split():
                case ["put", letter]:
                    _put(run, model, carts[letter], GROCERIES[number % len(GROCERIES)])
                case ["empty", letter]:
                    _put(run, model, carts[letter], EMPTY)
                case ["repeat", letter]:
                    _put(run, model, carts[letter], model[carts[letter]])
                case ["get", letter]:
                    _get(run, model, carts[letter])
                case _:
                    run.restart(SERVER)


def _put(run: Run, model: dict[str, str], cart: str, value: str) -> None:
    run.put(value, SERVER, cart)
    model.pop(cart, None)
    model[cart] = value
    if len(model) > CARTS_MAX:
        oldest = next(iter(model))
        if run.stored(SERVER, oldest):
            gone = tuple(key for key in model if not run.stored(SERVER, key))
            raise run.wrong(
                v.WrongEviction(key=oldest, node=SERVER, evicted=gone),
                f"{quoted(oldest)} at {SERVER} = missing",
            )
        del model[oldest]
    for key, kept in model.items():
        run.expect_stored([SERVER], kept, key=key, within_ms=0)


def _get(run: Run, model: dict[str, str], cart: str) -> None:
    run.wait(2)  # a design may order its carts by the clock
    if cart in model:
        model[cart] = model.pop(cart)
        run.expect_read(SERVER, model[cart], key=cart)
    else:
        run.expect_read(SERVER, key=cart)
