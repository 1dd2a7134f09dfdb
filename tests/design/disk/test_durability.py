"""What is in `store` and `disk` survives a kill, and nothing else does."""

import pickle
from types import SimpleNamespace

import pytest

import kvlab
from kvlab.design.disk.serialize import MODULE, Packer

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
        ("self.store |= {'k': 'v'}", "self.disk |= self.store", "{'k': 'v'} []"),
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


@pytest.mark.long
def test_a_power_failure_takes_all_changes_between_two_awaits_or_none(start):
    body = """
    async def put(self, key, value):
        self.spawn(self.change, key)

    async def change(self, key):
        await self.sleep(1)
        self.disk["before"] = 1
        self.send("n2", self.get, key)
        self.disk["after"] = 1
        await self.sleep(500)

    async def get(self, key):
        return str(sorted(self.disk))
    """
    found = set()
    for ms in range(10, 100, 10):
        cluster = start(body, disk="20ms")
        cluster.run(f"wait 1s\nat 0ms put a 1 via n1\nat {ms}ms blackout n1\nwait 1s\nrestart n1")
        found.add(cluster.get("a", via="n1").value)
    assert found == {"[]", "['after', 'before']"}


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


def test_saved_bytes_can_name_only_what_your_file_defines():
    packer = Packer()
    packer.use(SimpleNamespace(Box=type("Box", (), {"__module__": MODULE}), Imported=Packer, n=1))
    assert packer.named("Box") is packer.module.Box
    for name in ("Imported", "n", "Gone"):
        with pytest.raises(TypeError, match=f"there is no class {name}"):
            packer.named(name)
    for data in (pickle.dumps(len), pickle.dumps(len, 2), b"(S''\nios\nlen\n."):  # an opcode each
        with pytest.raises(TypeError, match="len is neither plain data nor a class of your file"):
            packer.unpack(data)


def test_packed_bytes_do_not_depend_on_what_was_packed_before():
    packer, entry = Packer(), ["milk", (1, "tea")]
    first = packer.pack(entry)
    with pytest.raises(TypeError, match="can't travel or be saved"):
        packer.pack([entry, "x" * 100_000, object()])
    assert packer.pack(entry) == first
    assert packer.pack(entry) == first
    assert packer.unpack(packer.pack([entry, "x" * 100_000])) == [entry, "x" * 100_000]
    assert packer.pack(entry) == first


COUNTED = """
import dataclasses
PACKED = []

@dataclasses.dataclass(frozen={frozen})
class Ballot:
    round: int

    def __reduce__(self):
        PACKED.append(1)
        return Ballot, (self.round,)
"""


@pytest.mark.long
@pytest.mark.parametrize(
    ("frozen", "write", "packs"),
    [
        (True, "self.disk.log.append((self.ballot, key))", 2),  # when it's assigned, and before the ok
        (True, "self.disk['a', key] = self.disk['b', key] = self.kept[key] = Ballot(2)", 4),
        (True, "self.disk.log.append((self.ballot, key)); list(self.disk.log)", 2),
        (False, "self.disk.log.append((self.ballot, key))", 5),  # also the ballot alone, at each save
        (False, "self.disk.log.append(new := Ballot(2)); self.disk['last'] = new", 10),
    ],
)
def test_a_write_packs_no_more_however_many_rows_share_a_ballot(start, frozen, write, packs):
    body = f"""
    def __init__(self):
        self.ballot, self.kept = Ballot(1), {{}}

    async def put(self, key, value):
        PACKED.clear()
        {write}

    async def get(self, key):
        return str(len(PACKED))
    """
    cluster = start(body, COUNTED.format(frozen=frozen), nodes=1)
    for number in range(30):
        cluster.put(str(number), "v")
    assert 0 < int(cluster.get("k").value) <= packs


@pytest.mark.long
@pytest.mark.parametrize(
    ("first", "later"),
    [
        ("self.x = vars(self.disk.setdefault('a', Box()))", "self.x['n'] = 1"),
        ("self.x = weakref.ref(self.disk.setdefault('a', Box()))", "self.x().n = 1"),
        ("self.x = self.disk['a'] = Frozen()", "object.__setattr__(self.x, 'n', 1)"),
        ("self.x = self.disk['a'] = Text(); self.x.n = 0", "self.x.n = 1"),
        ("self.x = Box(); self.disk['a'] = Error(self.x)", "self.x.n = 1"),
        ("self.x = Box(); self.disk['a'] = collections.defaultdict(self.x)", "self.x.n = 1"),
        ("self.x = Box(); self.disk['a'] = functools.partial(list, self.x)", "self.x.n = 1"),
        ("self.x = Box(); self.disk['a'] = functools.partial(dict, a=self.x)", "self.x.n = 1"),
        ("self.x = Box(); self.disk['a'] = collections.deque([self.x])", "self.x.n = 1"),
        ("self.x = Box(); self.disk['a'] = {'k': self.x}", "self.x.n = 1"),
        ("self.x = Box(); self.disk.log += [self.x, self.x, self.x]", "self.x.n = 1"),
        ("self.x = self.disk['a'] = Route(); self.x.n = 0", "self.x.n = 1"),
        ("self.x = self.disk['a'] = UUID()", "self.x.n = 1"),
        ("self.disk['a'] = Box()", "self.disk.get('a').n = 1"),
        ("self.disk['a'] = self.store", "self.store['n'] = 'n=1'"),
        ("self.disk['a'] = Box(); self.x = self.disk.values()", "[*self.x][0].n = 1"),
        ("self.disk['a'] = Box()", "(self.disk | {})['a'].n = 1"),
        ("self.disk['a'] = Box()", "{**self.disk}['a'].n = 1"),
        ("self.disk.log.append(Box())", "([0] + self.disk.log)[1].n = 1"),
        ("self.disk.log.append(Box())", "(2 * self.disk.log)[1].n = 1"),
        ("self.disk.log.append(Box())", "next(reversed(self.disk.log)).n = 1"),
        ("self.x = iter(self.disk.log); self.disk.log.append(Box())", "next(self.x).n = 1"),
        ("self.disk.log.append('z')", "heapq.heappush(self.disk.log, 'n=1')"),
    ],
)
def test_a_change_is_saved_however_the_code_has_reached_the_value(start, first, later):
    top = """
    import collections, dataclasses, functools, heapq, weakref

    @dataclasses.dataclass
    class Box:
        n: int = 0
        def __call__(self): ...

    @dataclasses.dataclass(frozen=True)
    class Frozen:
        n: int = 0

    class Text(str):
        def __repr__(self):
            return f"n={self.n}"

    class Route(tuple):
        __repr__ = Text.__repr__

    class UUID(Box): ...

    class Error(Exception): ...
    """
    body = f"""
    async def put(self, key, value):
        if value == "first":
            {first}
        elif value == "later":
            {later}

    async def get(self, key):
        return f"{{self.disk}} {{self.disk.log}}"
    """
    cluster = start(body, top, nodes=1)
    for value in ("first", "between", "between", "later"):
        assert cluster.put("k", value).ok
    cluster.kill("n1")
    cluster.restart("n1")
    assert "n=1" in cluster.get("k").value


@pytest.mark.parametrize(
    ("first", "later"),
    [
        ("self.disk['a'] = [Ballot(1), 'text', 7, None]", "pass"),
        ("self.disk['a'] = [Ballot(1), Role.A, Role, HALF]", "pass"),
        ("self.disk['a'] = [Ballot(1), NESTED]", "pass"),
        ("self.disk['a'] = [Ballot(1), (twice := []), twice]", "pass"),
        ("self.disk['a'] = (Ballot(1), NESTED)", "self.disk['a']"),
        ("self.disk['a'] = []; await self.sleep(1); self.disk['a'] = Ballot(1)", "self.disk['a']"),
        ("self.disk.log += [SHARED] * 3; await self.sleep(1); self.disk.log[:] = [1, 2, 3]", "pass"),
        ("self.disk.update(a=[Ballot(1), LIST], b=[LIST])", "pass"),
    ],
)
def test_what_cannot_have_changed_is_not_packed_again(start, first, later):
    top = """
import enum, fractions
Role, HALF, NESTED = enum.Enum("Role", "A"), fractions.Fraction(1, 2), ((1, 2), 3)
SHARED, LIST = [Ballot(1)], []
"""
    body = f"""
    async def put(self, key, value):
        PACKED.clear()
        if value == "first":
            {first}
        elif value == "later":
            {later}

    async def get(self, key):
        return str(len(PACKED))
    """
    cluster = start(body, COUNTED.format(frozen=True) + top, nodes=1)
    for value in ("first", "between", "later"):
        assert cluster.put("k", value).ok
    assert cluster.get("k").value == "0"


def test_a_no_waits_for_the_disk_too(start):
    """Otherwise, a client could hear of a value that a power failure then takes away."""
    body = "async def cas(self, key, old, new):\n    return self.store.get(key) == old"
    cluster = start(body, nodes=1, disk="20ms")
    said = cluster.run(
        "at 0ms put k a as ann\nat 1ms put k b as ben if missing\nat 10ms blackout n1\nwait 1s"
    )
    assert not [line for line in said if "failed" in line or "another value" in line]


@pytest.mark.long
def test_a_value_that_decays_is_what_the_node_reads(start):
    cluster = start("pass", nodes=1)
    cluster.run("put cart milk\nrot cart at n1")
    assert cluster.get("cart").value == "milj"
