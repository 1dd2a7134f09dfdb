"""A design returns siblings and a context, and gets that context back."""

import pytest

import kvlab
from kvlab.copies import NOTHING, Actor, Context
from kvlab.design.contexts.encoding import opened, sealed
from kvlab.design.disk.serialize import Packer
from kvlab.design.loader import declared
from kvlab.errors import BadContext
from kvlab.facts.stale_replicas import copies_of
from kvlab.lab.captions.replica_comparison import verdict
from kvlab.trace.cluster_state import Model
from kvlab.usercode.load_file import PieceError

CARTS = """
async def get(self, key):
    return self.store.get(key, ()), set(self.store.get(key, ()))

async def put(self, key, value, context):
    self.store[key] = (*(old for old in self.store.get(key, ()) if old not in (context or ())), value)
    return {value}

async def delete(self, key, context):
    self.store[key] = tuple(old for old in self.store[key] if context and old not in context)
    return True
"""


def test_write_replaces_what_its_client_has_read_or_written_and_nothing_else(start):
    cluster = start(CARTS)
    cluster.run("put k milk as ann\nput k bread as ann\nput k eggs as ben\nexpect get k = bread eggs")
    cluster.run("expect siblings k = 2\nexpect k at n1 = eggs bread\nput k tea as ben blind")
    cluster.run("get k as ann\nput k all as ann\nexpect get k = all\ncheck all-siblings")


def test_check_notices_a_sibling_that_is_lost(start):
    cluster = start(CARTS.replace("not in (context or ())", "is None"))
    cluster.run("put k milk as ann\nput k eggs as ben")
    with pytest.raises(kvlab.ExpectationFailed, match="put milk was acknowledged and never replaced"):
        cluster.check("all-siblings")


@pytest.mark.long
def test_put_that_returns_nothing_leaves_the_client_its_old_context(start):
    cluster = start(CARTS.replace("return {value}", "pass"))
    cluster.run("put k milk\nget k\nput k bread\nput k eggs\nexpect get k = bread eggs\ncheck all-siblings")


def test_delete_gets_the_context_or_none(start):
    cluster = start(CARTS)
    cluster.run("put k milk as ann\nput k eggs as ben\ndel k as ann\nexpect k at n1 = eggs")
    cluster.run("del k as cleo\nexpect get k = missing\ncheck all-siblings")


def test_siblings_in_the_store_are_the_same_tuple_after_a_restart(start):
    cluster = start(
        f"{CARTS}\ndef __init__(self):\n    assert self.store in ({{}}, {{'k': ('milk', 'milk')}})"
    )
    cluster.run("put k milk as ann\nput k milk as ben\nkill n1\nrestart n1\nput k eggs as cleo")
    assert cluster.get("k").values == ["milk", "eggs"]


def test_context_with_a_default_is_still_the_reader_s(start):
    cluster = start("async def put(self, key, value, context='mine'):\n    self.store[key] = context")
    assert cluster.put("k", "milk").ok
    assert cluster.get("k").value == "mine"
    with pytest.raises(kvlab.UserError, match="For siblings, write `async def put"):
        cluster.put("k", "milk", blind=True)


@pytest.mark.parametrize(
    ("body", "said"),
    [
        ("promises = ['all-siblings']", "all-siblings needs to know what a writer has seen. For siblings"),
        (f"{CARTS}\nasync def cas(self, key, old, new): ...", "`cas` needs one value for each key"),
        (CARTS.replace("delete(self, key, context)", "delete(self, key)"), r"delete\(self, key, context\)"),
    ],
)
def test_half_of_it_is_refused(design, body, said):
    with pytest.raises(PieceError, match=said):
        declared(design(body))


@pytest.mark.parametrize(
    ("body", "said"),
    [
        ("async def get(self, key):\n    return ['milk'], {}", "must return a str, or None. For siblings"),
        (
            f"{CARTS}\nasync def get(self, key):\n    return 'milk'",
            "must return a list of values and a context",
        ),
        (f"{CARTS}\nasync def get(self, key):\n    return 'milk', {{}}", "a list of values and a context"),
        (f"{CARTS}\nasync def get(self, key):\n    return [1], {{}}", "1 in its list. Each value must be"),
        (f"{CARTS}\nasync def get(self, key):\n    return [None], {{}}", "None in its list. If the key has"),
        (f"{CARTS}\nasync def get(self, key):\n    return [], iter([])", "its context: "),
        (f"{CARTS}\nasync def get(self, key):\n    self.store[key] = ['milk']", "Siblings go into a tuple"),
        (f"{CARTS}\nasync def get(self, key):\n    self.store[key] = (1, 'milk')", "each a str, not 1"),
        ("async def get(self, key):\n    self.store[key] = ('milk',)", "not ('milk',). Use self.disk"),
    ],
)
def test_wrong_shape_is_a_bug_that_names_the_right_one(simulate, body, said):
    world, _ = simulate(body)
    world.run(world.get(b"k"))
    assert said in world.bug


def test_context_opens_only_unchanged_and_for_its_own_key():
    packer, own = Packer(), {"n1": (1, frozenset("a"))}
    context = sealed(own, b"cart", packer)
    assert (opened(context, b"cart", packer), opened(NOTHING, b"cart", packer)) == (own, None)
    changed = Context(((Actor(context.clock[0][0][:-4]), 1),))
    for wrong, key in ((context, b"card"), (changed, b"cart"), (Context(((Actor("n1"), 1),)), b"cart")):
        with pytest.raises(BadContext, match="Nothing was written"):
            opened(wrong, key, packer)


def test_lab_shows_siblings_in_any_order_as_equal_and_no_clock_of_ours(simulate):
    world, told = simulate(CARTS, traffic=True)
    for via, values in (("n1", (b"milk", b"eggs")), ("n2", (b"eggs", b"milk"))):
        for value in values:
            world.run(world.put(b"k", value, via=via))
    model = Model(world.config)
    for event in told:
        model.apply(event)
    copies = copies_of(model, b"k")
    assert [(one.standing, one.old, one.copy) for one in copies.stored] == 2 * [("current", False, None)]
    assert verdict(model, copies) == [("The siblings milk and eggs are in the store of n1 and n2.", False)]


def test_siblings_are_no_way_around_linearizable(start):
    cluster = start(CARTS)
    cluster.run("put k milk as ann\nget k\ncheck linearizable\nput k eggs as ben\nget k")
    with pytest.raises(kvlab.ExpectationFailed, match="illegal: a read found siblings: milk and eggs"):
        cluster.check("linearizable")
