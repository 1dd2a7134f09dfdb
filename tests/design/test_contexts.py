"""A client's context is data. What a design gives out comes back, and what would run code or grow doesn't."""

import json
import pickle
import struct
from base64 import b64encode
from collections import defaultdict
from functools import reduce
from pathlib import Path
from types import SimpleNamespace

import pytest

from kvlab.config import ClusterConfig
from kvlab.copies import Context, Dot
from kvlab.core.contexts import context_in, context_of
from kvlab.design.contexts.encoding import opened, sealed
from kvlab.design.disk import serialize
from kvlab.design.loader import declared
from kvlab.errors import BadContext
from kvlab.usercode.load_file import execute
from kvlab.world.sim import SimWorld
from tests.released import contexts

RELEASED = json.loads(Path(contexts.__file__).with_name("contexts-41dd21f1.json").read_bytes())

WATCHED = """
calls = []

def note(*arguments):
    calls.append(arguments)

class Noting:
    def __init__(self, *arguments):
        note(*arguments)

    lazy, append = property(note, note), note

class NotingWithState(Noting):
    def __getstate__(self): ...

class OwnClock(defaultdict):
    def __reduce__(self):
        return OwnClock, (int, {**self})

noting = Noting.__new__(Noting)
"""


@pytest.fixture(scope="module")
def file(tmp_path_factory):
    (path := tmp_path_factory.mktemp("contexts") / "echo.py").write_text(contexts.DESIGN + WATCHED)
    return path


@pytest.fixture
def packer(file):
    (made := serialize.Packer()).use(execute(file, serialize.MODULE))
    return made


@pytest.fixture(scope="module")
def world(file):
    made = SimWorld(ClusterConfig(stage=declared(file), nodes=2, n=2, durable=True))
    made.run(made.start())
    yield made
    made.run(made.close())


def forged(data):
    """Return a context of the key k with these bytes, and a right checksum."""
    return sealed(None, b"k", SimpleNamespace(pack=lambda _: data))


class Call:
    """Is packed as a call. `more` is what `__reduce__` can add: a state, items, and so on."""

    __module__ = serialize.MODULE

    def __init__(self, function, *arguments, more=()):
        self.reduced = function, arguments, *more

    def __reduce__(self):
        return self.reduced


@pytest.mark.parametrize("key", RELEASED)
def test_context_of_the_last_release_is_the_same_value(packer, key):
    expected = eval(key, vars(packer.module), {"self": SimpleNamespace(disk=Disk())})
    found = opened(context_of(RELEASED[key].encode()), key.encode(), packer)
    if isinstance(found, defaultdict) and found.default_factory:
        found, expected = ((type(one), one["missing"], {**one}) for one in (found, expected))
    assert repr(found) == repr(expected)


class Disk(dict):
    log = property(list)


@pytest.mark.parametrize("key", RELEASED)
def test_context_of_one_node_works_at_another_and_so_does_the_next_one(world, key):
    result = world.run(world.get(key.encode(), via="n1"))
    for via in ("n2", "n1"):
        result = world.run(world.put(key.encode(), b"milk", via=via, context=result.context))
        assert result.outcome == "ok", result.text


@pytest.mark.parametrize(
    "value",
    [
        "Call(note, 1)",
        "Call(Noting, 1)",
        "Call(NotingWithState)",
        "Call(zero)",
        "Call(packing._make, Call(packing._class, 'Seen', None))",
        "Call(packing._class, 'noting.lazy', '')",
        "Call(packing._make, Echo)",
        "Call(packing._make, Role)",
        "Call(packing._member, Clock, 'a')",
        "Call(packing._fill, Role.READER, {'_value_': 2})",
        "Call(packing._fill, zero, {'a': 1})",
        "Call(packing._class, 'Seen', '', more=[(None, {'a': 1})])",
        "Call(packing._member, Role, 'READER', more=[{'_value_': 2}])",
        "Call(rebuild, Noting, 1)",
        "Call(packing._make, Noting, more=[None, iter([1])])",
        "Call(packing._make, Noting, more=[(None, {'lazy': 1})])",
        "note",
        "SimpleNamespace(get=note)",
        "Seen(bytearray)",
        "(note, 1)",
        "(bytearray, 1)",
        "Seen(Noting)",
        "Seen([Noting])",
        "Dot(Noting, 1)",
        "(Noting, SimpleNamespace(get=Noting))",
        "Call(rebuild, (Noting,), 1)",
        "Cached(note)",
        "Dot(note, 1)",
        "MyList([note])",
        "partial(int)",
        "defaultdict(note)",
        "defaultdict(Noting)",
        "defaultdict(lambda: Noting)",
        "defaultdict(partial(note, 1))",
        "defaultdict(partial(defaultdict, note))",
        "defaultdict(partial(dict, get=note))",
        "Call(packing._refill, Clock(), ((note, []), {}))",
        "defaultdict(partial(bytearray, source=10**6))",
        "Call(bytearray, 10**6)",
        "Call(StatelessBytearray, 10**6)",
        "Call(packing._make, MyBytes, 10**6)",
        "Call(packing._refill, MyBytearray(), ((10**6,), {}))",
        "Call(list, range(10))",
        "Call(list, Call(list, [1]))",
        "Call(Fraction, '1e9999')",
        "range(10**6)",
        "range(10**30)",
    ],
)
def test_context_that_is_more_than_data_is_refused_before_any_call(packer, value):
    vars(packer.module).update(Call=Call, packing=serialize)
    context = sealed(eval(value, vars(packer.module)), b"k", packer)
    with pytest.raises(BadContext, match="Nothing was written"):
        opened(context, b"k", packer)
    assert packer.module.calls == []


@pytest.mark.parametrize("value", ["Noting", "(Noting, 1)", "[{Noting: Seen}, {Role}, Dot('n1', 1)]"])
def test_class_of_the_design_may_be_an_item_as_in_0_7_0(packer, value):
    context = eval(value, vars(packer.module))
    assert opened(sealed(context, b"k", packer), b"k", packer) == context
    assert packer.module.calls == []


def test_dict_with_a_class_cannot_become_the_attributes_of_its_own_item(packer):
    attributes = {"get": packer.module.Noting}
    attributes["item"] = Call(SimpleNamespace, more=[attributes])
    with pytest.raises(BadContext, match="the class `Noting` can only be in a tuple, list, set or dict"):
        opened(sealed(attributes, b"k", packer), b"k", packer)


NESTING = """
    async def get(self, key):
        context = None
        for _ in range(int(key)):
            context = Level(context)
        return [], context

    async def put(self, key, value, context):
        self.disk[key] = await self.call("n2", self.echo, context)

    async def echo(self, context):
        return context
"""
LEVEL = """
class Level(list):
    def __init__(self, inner):
        self.inner = inner
"""


@pytest.mark.long
def test_context_with_the_documented_depth_can_be_returned_sent_and_saved(start):
    cluster, key = start(NESTING, LEVEL), str(serialize.DEPTH_CERTAIN)
    assert cluster.get(key, via="n1").ok
    assert cluster.put(key, "milk", via="n1").ok


@pytest.mark.long
def test_context_that_python_cannot_pack_is_told_its_limit(simulate):
    world, _ = simulate(NESTING, LEVEL)
    result = world.run(world.get(b"100000", via="n1"))
    assert "its context is nested too deeply to be sent. Use at most 100 levels" in result.text


def test_defaultdict_with_its_own_rule_for_pickle_keeps_its_default(packer):
    found = opened(sealed(packer.module.OwnClock(int, n1=2), b"k", packer), b"k", packer)
    assert (found["n1"], found["n2"]) == (2, 0)


def frame(length):
    return pickle.FRAME + struct.pack("<Q", length)


@pytest.mark.parametrize(
    "data",
    [
        pickle.NONE + pickle.LONG_BINPUT + struct.pack("<I", 10**6),  # the memo would get that long
        pickle.NONE + pickle.TUPLE1 * 6000,  # with some more, `hash` overflows the stack of C
        pickle.NONE * 2,
        pickle.NONE + pickle.MARK + pickle.NONE,
        frame(2) + pickle.NONE + pickle.BININT1 + b"a" + pickle.POP,
        frame(11) + frame(2) + pickle.NONE,
    ],
    ids=range(6),
)
def test_bytes_that_no_node_writes_are_refused(packer, data):
    with pytest.raises(BadContext):
        opened(forged(data + pickle.STOP), b"k", packer)


def test_each_use_of_a_shared_part_counts_toward_the_size(packer, monkeypatch):
    monkeypatch.setattr("kvlab.design.contexts.validate.PARTS_MAX", 100)
    assert opened(sealed([0] * 99, b"k", packer), b"k", packer) == [0] * 99
    doubled = reduce(lambda inner, _: (inner, inner), range(7), 1)
    (copies_itself := [0] * 20).extend(Call(tuple, copies_itself) for _ in range(5))
    too_large = [packer.pack(one) for one in ([0] * 100, doubled, ["x" * 5000] * 10, copies_itself)]
    too_large.append(packer.pack(doubled)[:-1] + pickle.POP + pickle.NONE + pickle.STOP)
    too_large.append(pickle.NONE + pickle.MEMOIZE * 1000 + pickle.STOP)
    for data in too_large:
        with pytest.raises(BadContext, match="more than 100 parts"):
            opened(forged(data), b"k", packer)


def test_write_with_a_refused_context_fails_and_is_no_bug_of_the_design(world, packer):
    context = context_in(sealed(Call(packer.module.note), b"k", packer))
    result = world.run(world.put(b"k", b"milk", context=context))
    assert (result.outcome, result.error, world.bug) == ("failed", "BadContext", "")
    assert "`note`" in result.text


def test_context_of_a_stage_from_the_last_release_is_the_same_history():
    assert context_of(b"kpGSpm4xLjAuMQKQ") == Context((("n1.0.1", 2),))
    assert context_of(b"kpCRkqZuMS4wLjEC") == Context((), (Dot("n1.0.1", 2),))


@pytest.mark.parametrize(
    "data", [b"\x93\x90\x90" + b"\x91" * 100_000, b"\x92\xdd\x01\0\0\0"], ids=["deep", "long"]
)
def test_context_of_a_stage_that_is_too_deep_or_lies_about_its_length_is_refused(data):
    with pytest.raises(BadContext):
        context_of(b64encode(data))
