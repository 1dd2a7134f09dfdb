"""After an edit of the file, saved objects open with the same meaning, or the start is refused."""

import asyncio
import pickle
import resource
import sys

import pytest
import redis

import kvlab
from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.trace.recording import Recorder
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import MemoryDisk, SimWorld

TOP = "import enum, typing\nfrom dataclasses import dataclass, field\n"
BODY = """
async def put(self, key, value):
    self.disk[key] = eval(value)

async def get(self, key):
    return repr(self.disk[key])
"""
DATACLASS = "@dataclass(frozen=True)\nclass Entry:\n    term: int\n    value: str\n"
SLOTS = DATACLASS.replace("True", "True, slots=True")
TUPLE = "class Entry(typing.NamedTuple):\n    term: int\n    value: str\n"
BY_HAND = """
class Entry:
    def __init__(self, term, value):
        self.term, self.value = term, value

    def __repr__(self):
        return f"{self.term} {self.value}"
"""
PAIR = "class Entry(tuple):\n    pass\n"
NUMBER = "class Entry(int):\n    pass\n"
ERROR = "class Entry(Exception):\n    pass\n"
DEFAULTS = "    term: int = 0\n    value: str = ''\n"
ANY_TUPLE, ANY_DATACLASS = (
    f"class Entry(typing.NamedTuple):\n{DEFAULTS}",
    f"@dataclass\nclass Entry:\n{DEFAULTS}",
)
LIST = "class Entry(list):\n    epoch = 0\n    def __init__(self):\n        self.term = 1\n"
RENAMED = BY_HAND.replace("self.term", "self.epoch")
LONGER = BY_HAND.replace("term, value\n", "term, value\n        self.index = 1\n")
BY_A_METHOD = BY_HAND.replace(
    "value):\n", "value):\n        self.set(term, value)\n    def set(self, term, value):\n"
)
LATER = f"{DATACLASS}    def __post_init__(self):\n        self.seen = set()\n".replace("frozen=True", "")
FORCED = f"{DATACLASS}    def __post_init__(self):\n        object.__setattr__(self, 'seen', 1)\n"
SUPER = LATER.replace("self.seen = set()", "super().__setattr__('seen', 1)")
SETATTR = LATER.replace("self.seen = set()", "setattr(self, 'seen', 1)")
IN_NEW = f"""{BY_HAND}
    def __new__(cls, *_):
        new = object.__new__(cls)
        new.seen = 1
        return new
"""
SETTER = f"""{BY_HAND}
    @property
    def term(self):
        return self.seen

    @term.setter
    def term(self, term):
        self.seen = term
"""
ON_DEMAND = f"{BY_HAND}    def see(self):\n        self.seen = 1\n        return self\n"
ENUM = "class Entry(enum.Flag):\n    A = enum.auto()\n    B = enum.auto()\n"
SAME, ENTRY = "Entry(term=1, value='milk')", "Entry(1, 'milk')"
SWAP = "    term: int\n    value: str\n", "    value: str\n    term: int\n"
BETWEEN = "    value: str\n", "    index: int\n    value: str\n"


@pytest.mark.long
@pytest.mark.parametrize(
    ("before", "value", "after", "expected"),
    [
        (DATACLASS, ENTRY, SLOTS, SAME),
        (SLOTS, ENTRY, DATACLASS, SAME),
        (SLOTS, ENTRY, SLOTS.replace(*SWAP), "Entry(value='milk', term=1)"),
        (TUPLE, ENTRY, TUPLE.replace(*SWAP), "Entry(value='milk', term=1)"),
        (TUPLE, ENTRY, f"{TUPLE}    index: int = 0", "Entry(term=1, value='milk', index=0)"),
        (SLOTS, ENTRY, f"{SLOTS}    n: list = field(default_factory=list)", "value='milk', n=[])"),
        (SLOTS, ENTRY, f"{SLOTS}    index: int = 7", "Entry(term=1, value='milk', index=7)"),
        (BY_HAND, ENTRY, f"{DATACLASS}    index: int = 7", "Entry(term=1, value='milk', index=7)"),
        (SLOTS, ENTRY, SLOTS.replace(*BETWEEN), "the new field `index` of Entry has no default"),
        (TUPLE, ENTRY, TUPLE.replace(*BETWEEN), "the new field `index` of Entry has no default"),
        (DATACLASS, ENTRY, DATACLASS.replace("value: str", "text: str = ''"), "has no field `value` any"),
        (TUPLE, ENTRY, TUPLE.replace("value: str", "text: str = ''"), "Entry has no field `value` any more"),
        (TUPLE, ENTRY, DATACLASS, "Entry is no longer a named tuple"),
        (PAIR, "Entry([1, 'milk'])", ANY_TUPLE, "Entry is no longer a subclass of tuple"),
        (PAIR, "Entry([1, 'milk'])", PAIR.replace("tuple", "list"), "is no longer a subclass of tuple"),
        (PAIR, "Entry([1, 'milk'])", PAIR.replace("pass", "size = len"), "(1, 'milk')"),
        (NUMBER, "Entry(7)", ANY_DATACLASS, "Entry is no longer a subclass of int"),
        (ERROR, "Entry(7)", ANY_DATACLASS, "Entry is no longer an exception"),
        (ENUM, "Entry.B", ANY_DATACLASS, "Entry is no longer an enum"),
        (DATACLASS, ENTRY, PAIR, "Entry is a subclass of tuple now"),
        (LIST, "Entry()", LIST.replace("term", "epoch"), "is no longer a subclass of list with `term`"),
        (BY_HAND, ENTRY, f"{RENAMED}    epoch = 0", "Entry has no field `term` any more"),
        (BY_HAND, ENTRY, LONGER, "the new field `index` of Entry has no default"),
        (BY_HAND, ENTRY, f"{LONGER}    index = 0", "1 milk"),
        (BY_HAND, ENTRY, BY_HAND.replace("term, value\n", "term, value\n        value.n = 1\n"), "1 milk"),
        (DATACLASS, ENTRY, BY_HAND, "1 milk"),
        (BY_HAND, ENTRY, BY_A_METHOD, "1 milk"),
        (BY_A_METHOD, ENTRY, BY_HAND, "1 milk"),
        (BY_A_METHOD, ENTRY, RENAMED, "Entry has no field `term` any more"),
        (BY_A_METHOD, ENTRY, ANY_DATACLASS.replace("term", "epoch"), "has no field `term` any more"),
        (BY_A_METHOD, f"(e := {ENTRY}, setattr(e, 'seen', 1))[0]", BY_HAND, "1 milk"),
        (BY_HAND, ENTRY, f"{BY_HAND}    __slots__ = ('term', '__dict__')", "1 milk"),
        (BY_HAND, ENTRY, f"{LONGER}    __slots__ = ('term', 'value', 'index')", "has no default"),
        *(
            (text, ENTRY, text.replace("seen", "acks"), "Entry has no field `seen` any more")
            for text in (LATER, FORCED, SUPER, SETATTR, IN_NEW, SETTER)
        ),
        (ON_DEMAND, f"{ENTRY}.see()", ON_DEMAND.replace("seen", "acks"), "has no field `seen` any more"),
        (ON_DEMAND, ENTRY, ON_DEMAND.replace("seen", "acks"), "1 milk"),
        (DATACLASS, ENTRY, LATER, "the new field `seen` of Entry has no default"),
        (DATACLASS, ENTRY, FORCED, "the new field `seen` of Entry has no default"),
        (DATACLASS, ENTRY, f"{LATER}    seen = ()", SAME),
        (BY_HAND, ENTRY, IN_NEW, "the new field `seen` of Entry has no default"),
        (BY_HAND, ENTRY, SETTER, "the new field `seen` of Entry has no default"),
        (BY_A_METHOD, ENTRY, BY_A_METHOD.replace("= term, value", "= self.n = term, value"), "field `n` of"),
        (ENUM, "Entry.B", ENUM.replace("    A", "    NEW = enum.auto()\n    A"), "<Entry.B: 4>"),
        (ENUM, "Entry.A | Entry.B", ENUM.replace("    A", "    NEW = enum.auto()\n    A"), "<Entry.A|B: 6>"),
        (ENUM, "Entry.B", ENUM.replace("B", "C"), "Entry has no member `B` any more"),
    ],
)  # fmt: skip
def test_an_edit_keeps_the_meaning_or_is_refused_until_it_is_undone(
    start, design, before, value, after, expected
):
    cluster = start(BODY, TOP + before, nodes=1)
    assert cluster.put("k", value).ok
    original = cluster.get("k").value
    found = []
    for text in (after, before):
        if cluster.up:
            cluster.kill("n1")
        design(BODY, TOP + text)
        try:
            cluster.restart("n1")
            found.append(cluster.get("k").value)
        except kvlab.UserError as error:
            found.append(str(error))
    assert expected in found[0]
    assert found[1] == original


def test_two_keys_that_an_edit_makes_the_same_are_refused(start, design):
    cluster = start("async def put(self, key, value):\n    self.disk[Entry[key]] = 1", TOP + ENUM, nodes=1)
    assert all(cluster.put(key, "v").ok for key in "AB")
    cluster.kill("n1")
    design("pass", TOP + ENUM.replace("B = enum.auto()", "B = A"))
    with pytest.raises(kvlab.UserError, match="two saved keys are now the same"):
        cluster.restart("n1")


def test_a_disk_and_a_recording_name_no_file_of_kvlab(design, tmp_path):
    config = ClusterConfig(stage=declared(design(BODY, TOP + DATACLASS)), nodes=1, n=1, durable=True)
    world = SimWorld(config)

    async def write():
        async with world:
            await world.put(b"k", ENTRY.encode())

    world.run(write())
    with Recorder(tmp_path / "run.jsonl", config, "sim"):
        pass
    saved, recorded = world.disks["n1"].row("own", b"'k'"), (tmp_path / "run.jsonl").read_bytes()
    assert b"Entry" in saved
    assert b'"host":"node"' in recorded
    assert b"kvlab." not in saved + recorded


def in_format_2(state):
    """Return an Entry as it was saved before fields had their names."""
    made = b"ckvlab.own.packing\nyours\n(VEntry\ntR)\x81"
    return b"\x80\x05" + made + pickle.dumps(state, 2)[2:-1] + b"b."


@pytest.mark.parametrize(
    ("state", "top", "expected"),
    [
        ({"term": 1, "value": "milk"}, SLOTS, SAME),
        ([1, "milk"], SLOTS, SAME),
        ((None, {"term": 1, "value": "milk"}), SLOTS, SAME),
        ([1, "milk"], SLOTS.replace(*BETWEEN), "your file no longer fits"),
    ],
)
def test_an_object_of_format_2_gets_its_names_at_the_first_start(design, state, top, expected):
    world = SimWorld(ClusterConfig(stage=declared(design(BODY, TOP + top)), nodes=1, n=1, durable=True))
    world.disks["n1"] = disk = MemoryDisk()
    disk.keep("own", b"'k'", in_format_2(state))

    async def read():
        async with world:
            assert b"yours" not in disk.row("own", b"'k'")
            return (await world.get(b"k")).values[0].decode()

    try:
        found = world.run(read())
    except kvlab.UserError as error:
        found = str(error)
    assert expected in found


@pytest.mark.processes
def test_a_refused_start_changes_no_file(design, tmp_path):
    def use(top, folder):
        async def main():
            config = ClusterConfig(stage=declared(design(BODY, TOP + top)), nodes=1, n=1)
            async with ProcessWorld(config, data_dir=folder) as world:
                await world.put(b"k", ENTRY.encode())
                await world.kill("n1")
                return files(folder)  # of a killed cluster: its log isn't in its file yet

        return asyncio.run(main())

    def files(folder):
        return {path.name: path.read_bytes() for path in folder.iterdir()}

    (killed := tmp_path / "killed").mkdir()
    for name, data in (before := use(DATACLASS, tmp_path / "data")).items():
        (killed / name).write_bytes(data)
    with pytest.raises(kvlab.UserError, match="The disk is unchanged"):
        use(DATACLASS.replace(*BETWEEN), killed)
    assert files(killed) == before


@pytest.mark.processes
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux can limit another process")
def test_a_full_disk_refuses_requests_until_there_is_room(start):
    body = """
    async def put(self, key, value):
        await self.call("n2", self.keep, key, value)

    async def keep(self, key, value):
        self.store[key] = value
    """
    cluster = start(body, world="process", nodes=2, timeout="2s")
    with redis.Redis(port=cluster.ports["n2"]) as client:
        pid = client.info()["process_id"]
        room = resource.prlimit(pid, resource.RLIMIT_FSIZE, (4096, resource.RLIM_INFINITY))
        with pytest.raises(redis.ResponseError, match=r"UNKNOWN can't write .* Free some space"):
            client.set("cart", "milk")
    assert "Free some space" in cluster.put("cart", "eggs", via="n1").why
    resource.prlimit(pid, resource.RLIMIT_FSIZE, room)
    assert cluster.put("cart", "bread", via="n1").ok
    cluster.kill("n2")
    cluster.restart("n2")
    assert cluster.stored("cart", at="n2") == ["bread"]
