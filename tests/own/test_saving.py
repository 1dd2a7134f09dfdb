"""What is in `store` and `disk` survives a kill, and nothing else does."""

from types import SimpleNamespace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

import kvlab
from kvlab.own.packing import MODULE, Packer
from kvlab.own.saving import NodeDisk

TOP = "import dataclasses\n\n@dataclasses.dataclass\nclass Box:\n    n: int = 0\n"
TOP += """
@dataclasses.dataclass(slots=True)
class Slim:
    n: list

@dataclasses.dataclass(slots=True)
class Slimmer(Slim):
    pass

class Odd(Exception):
    def __init__(self, a, b):
        super().__init__(a + b)
"""


@pytest.mark.parametrize(
    ("first", "later", "expected"),
    [
        ("self.disk['a'] = 1", "pass", "{'a': 1} []"),
        ("self.disk['vote', 3] = 'n1'; self.disk[7] = None", "del self.disk[7]", "{('vote', 3): 'n1'} []"),
        ("self.disk['a'] = []", "self.disk['a'].append(1)", "{'a': [1]} []"),
        ("pass", "self.disk.setdefault('a', {}).setdefault('b', []).append(1)", "{'a': {'b': [1]}} []"),
        ("self.x = self.disk['a'] = []", "self.x.append(1)", "{'a': [1]} []"),
        ("self.disk['a'] = (0, [[]]); self.x = self.disk['a'][1][0]", "self.x += [1]", "{'a': (0, [[1]])}"),
        ("self.disk['a'] = Box(); self.x = self.disk['a']", "self.x.n = 1", "{'a': Box(n=1)} []"),
        ("self.disk['a'] = Box([]); self.x = self.disk['a'].n", "self.x += [1]", "{'a': Box(n=[1])} []"),
        ("self.x = self.disk.setdefault('a', Slimmer([])).n", "self.x += [1]", "{'a': Slimmer(n=[1])} []"),
        ("self.disk['a'] = Odd(1, 2)", "pass", "{'a': Odd(3)} []"),
        ("self.store['k'] = 'v'", "self.disk['a'] = self.store, self.disk.log", "{'a': ({'k': 'v'}, [])}"),
        ("self.x = self.disk['a'] = []; self.disk['a'] = 2", "self.x.append(1)", "{'a': 2} []"),
        ("self.x = self.disk['a'] = []", "del self.disk['a']", "{} []"),
        ("self.disk.log += [1, 2, 3]", "del self.disk.log[0]; self.disk.log.append(4)", "{} [2, 3, 4]"),
        ("self.disk.log = [1, {}]", "self.disk.log[-1]['a'] = 2", "{} [1, {'a': 2}]"),
        ("self.disk.log = self.disk.log + [1, 2]", "self.disk.log = self.disk.log[:1]", "{} [1]"),
    ],
)  # fmt: skip
def test_each_way_to_change_the_disk_is_saved(start, first, later, expected):
    body = f"""
    async def put(self, key, value):
        if value == "first":
            {first}
        elif value == "later":
            {later}

    async def get(self, key):
        return f"{{self.disk}} {{self.disk.log}}"
    """
    cluster = start(body, TOP, nodes=1)
    for value in ("first", "between", "later"):
        assert cluster.put("k", value).ok
    cluster.blackout()
    cluster.restart("n1")
    assert cluster.get("k").value.startswith(expected)


def test_a_restart_forgets_attributes_and_globals_and_nodes_share_neither(start):
    body = """
    seen = []

    async def get(self, key):
        self.seen.append(key)
        SEEN.append(key)
        return "".join(self.seen + SEEN)
    """
    cluster = start(body, "SEEN = []")
    assert [cluster.get(key, via=via).value for key, via in zip("abc", ("n1", "n1", "n2"), strict=True)] == [
        "aa", "abab", "cc",
    ]  # fmt: skip
    cluster.kill("n1")
    cluster.restart("n1")
    assert cluster.get("d", via="n1").value == "dd"


def test_a_peer_hears_of_a_change_only_when_it_would_survive_a_power_failure(start):
    body = """
    async def put(self, key, value):
        self.store[key] = value
        self.send("n2", self.keep, key, value)

    async def keep(self, key, value):
        self.store[key] = value
    """
    cluster = start(body, disk="20ms")
    cluster.run("at 0ms put a 1 via n1\nat 60ms put b 2 via n1\nat 70ms blackout n1\nwait 1s\nrestart n1")
    assert [[cluster.stored(key, at=node) for key in "ab"] for node in ("n1", "n2")] == [[["1"], []]] * 2


def test_a_file_that_no_longer_fits_its_disk_says_what_to_do(start, design):
    put = "async def put(self, key, value):\n    self.disk[key] = Box()"
    cluster = start(put, TOP, nodes=1)
    cluster.put("k", "v")
    cluster.kill("n1")
    design(put, TOP.replace("Box", "Crate"))
    with pytest.raises(
        kvlab.UserError, match=r"`disk\['k'\]`: there is no class Box any more. The disk is unch"
    ):
        cluster.restart("n1")


class Memory:
    """The part of an Env that a disk uses."""

    def __init__(self):
        self.tables, self.writes = {}, 0

    def kept(self, table):
        return dict(self.tables.get(table, {}))

    def keep(self, table, key, data):
        self.writes += 1
        rows = self.tables.setdefault(table, {})
        rows.pop(key) if data is None else rows.update({key: data})


INDEX = st.integers(-6, 6)
PLACE = INDEX | st.builds(slice, st.none() | INDEX, st.none() | INDEX)
CHANGE = st.one_of(
    st.tuples(st.just("extend"), st.lists(INDEX, max_size=4)),
    st.tuples(st.just("insert"), INDEX, INDEX),
    st.tuples(st.sampled_from(["__delitem__", "__getitem__"]), PLACE),
    st.tuples(st.just("__setitem__"), PLACE, st.lists(INDEX, max_size=2)),
)


def outcome(target, method, *arguments):
    try:
        return getattr(target, method)(*arguments)
    except IndexError:
        return IndexError


@settings(max_examples=100, derandomize=True, deadline=None)
@given(st.lists(CHANGE, max_size=12))
def test_the_log_is_a_list_also_after_a_restart(changes):
    memory, expected = Memory(), []
    for change in changes:
        assert outcome(NodeDisk(memory, Packer()).log, *change) == outcome(expected, *change)
        assert NodeDisk(memory, Packer()).log == expected


def test_a_change_at_either_end_of_the_log_writes_only_its_own_rows():
    log = NodeDisk(memory := Memory(), Packer()).log
    log.extend(range(100))
    del log[:2], log[-1]
    assert memory.writes == 103


def test_a_list_that_the_code_no_longer_has_is_not_packed_again(start):
    top = "PACKED = []\n\nclass Box:\n    def __getstate__(self):\n        PACKED.append(1)\n"
    body = """
    async def put(self, key, value):
        self.disk[key] = [Box()]

    async def get(self, key):
        return str(len(PACKED))
    """
    cluster = start(body, top, nodes=1)
    for key in "abcde":
        cluster.put(key, "v")
    assert cluster.get("k").value == "10"  # each when it was assigned, and before the ok


def test_saved_bytes_can_name_only_a_class_that_your_file_defines():
    packer = Packer()
    packer.module = SimpleNamespace(
        Box=type("Box", (), {"__module__": MODULE}), Imported=SimpleNamespace, n=1
    )
    assert packer.class_named("Box") is packer.module.Box
    for name in ("Imported", "n", "Gone"):
        with pytest.raises(TypeError, match=f"there is no class {name}"):
            packer.class_named(name)
