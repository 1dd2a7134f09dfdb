"""Unusual but right files, as Python programmers write them. Each runs in both worlds, without a warning."""

import re
from textwrap import indent

import pytest

IMPORTS = """
import abc, asyncio, bisect, collections, contextlib, copy, dataclasses, decimal, enum, fractions, functools
import hashlib, heapq, itertools, json, operator, pickle, types, typing, uuid
from dataclasses import dataclass, field
"""

pytestmark = pytest.mark.parametrize("world", ["sim", pytest.param("process", marks=pytest.mark.processes)])


def named(rows):
    return [pytest.param(*row, id=re.sub(r"\W+", " ", row[-1])[:40].strip()) for row in rows]


VALUES = [
    ("T = typing.TypeVar('T')\n@dataclass\nclass Box(typing.Generic[T]):\n    value: T", "Box[str]('a')"),
    ("Entry = collections.namedtuple('entry', 'term value')", "Entry(1, 'a')"),
    ("class Pair(collections.namedtuple('Pair', 'a b')):\n    def sum(self): ...", "Pair(1, [2])"),
    ("Made = dataclasses.make_dataclass('made', ['term'])", "Made(3)"),
    ("def make():\n    @dataclass\n    class Inner:\n        n: int\n    return Inner\nLocal = make()", "Local(1)"),
    ("@dataclass(order=True, frozen=True, slots=True)\nclass Ballot:\n    n: int", "{Ballot(1): Ballot(2)}"),
    ("@dataclass(kw_only=True)\nclass Late:\n    n: int\n    m: int = field(init=False, compare=False, repr=False)", "Late(n=1)"),
    ("@dataclass\nclass Sum:\n    n: dataclasses.InitVar[int]\n    def __post_init__(self, n):\n        self.total = n\n    def __repr__(self):\n        return str(self.total)", "Sum(4)"),
    ("@dataclass(frozen=True)\nclass Lazy:\n    n: int\n    @functools.cached_property\n    def twice(self):\n        return 2 * self.n", "(one := Lazy(2), one.twice)"),
    ("@dataclass(eq=False)\nclass Ring:\n    next: object = None\ndef ring():\n    one = Ring()\n    one.next = one\n    return one", "ring()"),
    ("class Slim:\n    __slots__ = ('__n',)\n    def __init__(self, n):\n        self.__n = n\n    def __repr__(self):\n        return str(self.__n)", "Slim(5)"),
    ("class Own:\n    n = 0\n    def __getstate__(self):\n        return [1]\n    def __setstate__(self, state):\n        assert state == [1]\n    def __repr__(self):\n        return 'own'", "Own()"),
    ("class Cached:\n    def __init__(self):\n        self.n, self.cache = 1, len\n    def __getstate__(self):\n        return {'n': self.n}\n    def __repr__(self):\n        return str(self.n)", "Cached()"),
    ("class Cents:\n    n = property(lambda self: vars(self)['n'], lambda self, euros: vars(self).update(n=100 * euros))\n    def __init__(self):\n        self.n = 2\n    def __repr__(self):\n        return str(self.n)", "Cents()"),
    ("class Raft:\n    @dataclass\n    class Vote:\n        term: int", "Raft.Vote(1)"),
    ("class Route(tuple):\n    pass", "Route(['n1', 'n2'])"),
    ("class Term(int):\n    pass", "Term(7)"),
    ("class Clock(dict):\n    def __missing__(self, node):\n        return 0", "Clock(n1=2)"),
    ("class Votes(list):\n    pass", "Votes(['n1'])"),
    ("class Notes(collections.UserDict):\n    pass", "Notes(a=[1])"),
    ("class Row(typing.TypedDict):\n    term: int", "Row(term=1)"),
    ("Role = enum.Enum('role', 'LEADER FOLLOWER')", "Role.FOLLOWER"),
    ("class Kind(enum.StrEnum):\n    PUT = enum.auto()", "{Kind.PUT: 1}"),
    ("class May(enum.IntFlag):\n    READ = 1\n    WRITE = 2", "[May.READ | May.WRITE, May(0), May.READ | 8, May(8)]"),
    ("@dataclass\nclass Moved(kvlab.Failed):\n    leader: str", "Moved('n2')"),
    ("", "kvlab.Unknown('late')"),
    ("", "uuid.UUID(int=5)"),
    ("", "decimal.Decimal('19.99')"),
    ("", "fractions.Fraction(1, 3)"),
    ("", "[1j, range(1, 9, 2), bytearray(b'a'), float('inf'), 2**99]"),
    ("", "types.SimpleNamespace(term=[1])"),
    ("", "collections.ChainMap({'a': 1}, {'b': 2})"),
    ("", "collections.deque([1, 2], maxlen=2)"),
    ("", "collections.defaultdict(frozenset, a=frozenset([1]))"),
    ("", "collections.defaultdict(functools.partial(collections.defaultdict, int))"),
    ("", "{'\\udcff': '\\0🥛'}"),
    ("@dataclass\nclass Put:\n    key: str", "(Put, Put('k'))"),
]  # fmt: skip


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("top", "value"), named(VALUES))
def test_a_value_travels_and_survives_a_kill(start, capsys, world, top, value):
    body = f"""
    async def put(self, key, value):
        await self.call("n1", self.keep, {value})

    async def keep(self, thing):
        self.disk["thing"] = thing

    async def get(self, key):
        saved, new = self.disk["thing"], {value}
        return str(type(saved) is type(new) and repr(saved) == repr(new))
    """
    cluster = start(body, IMPORTS + top, nodes=1, world=world)
    assert cluster.put("k", "v").ok
    cluster.kill("n1")
    cluster.restart("n1")
    assert (cluster.get("k").value, capsys.readouterr().err) == ("True", "")


KEEP = "async def keep(self, key, value):\n    self.store[key] = value\n"
TO_N2 = "await self.call('n2', self.keep, key, value)"

FILES = [
    # what stands before the class, what stands in it, and how its `put` gets the value into n2's store
    ("", "def __init__(self):\n    self.roles = ['backup'] * 3", f"assert self.roles\n{TO_N2}"),
    ("", "def __init__(self):\n    self.promises = {}", f"self.promises[key] = 1\n{TO_N2}"),
    ("", "roles = ['backup', 'backup']", f"assert len(self.roles) == 2\n{TO_N2}"),
    ("", "routes = [['n1'], {'n2'}]", f"key = key.strip()\n{TO_N2}"),
    ("", "async def gets(self): ...", f"await self.gets()\n{TO_N2}"),
    ("", "", "first = self.call('n1', self.keep, key, value)\nsecond = self.call('n2', self.keep, key, value)\ncalls = [first, second]\nawait asyncio.gather(*calls)"),
    ("", "", "calls = []\none = self.call('n2', self.keep, key, value)\ncalls.append(one)\nawait calls[0]"),
    ("", "", "work = {n: self.call(n, self.keep, key, value) for n in self.peers}\nawait asyncio.gather(*work.values())"),
    ("", "", "await (key and self.call('n2', self.keep, key, value))"),
    ("class Hooks:\n    each = staticmethod(len)", "def __init__(self):\n    self.keep_later = len\nasync def keep_later(self, key): ...", f"self.keep_later(key)\n{TO_N2}"),
    ("class Timer:\n    def until(self, ms): ...", "", f"Timer().until(5)\n{TO_N2}"),
    ("class Idle:\n    def __init__(self):\n        self.keep()\n    def keep(self): ...", "", f"Idle()\n{TO_N2}"),
    ("", "async def run(self):\n    while True:\n        try:\n            await self.sleep(20)\n        except:\n            pass", f"await self.sleep(30)\n{TO_N2}"),
    ("", "", f"try:\n    1 / 0\nexcept BaseException:\n    {TO_N2}"),
    ("", "", f"try:\n    exit()\nexcept:\n    {TO_N2}"),
    ("class Full(Exception): ...", "async def refuse(self):\n    raise Full", f"self.send('n2', self.refuse)\n{TO_N2}"),
    ("", "async def refuse(self):\n    raise kvlab.Failed('\\udcff')", f"self.show('\\udcff')\nawait self.each(self.peers, self.refuse)\n{TO_N2}"),
    ("@dataclass\nclass Entry:\n    value: str", "async def load(self, key, data):\n    self.store[key] = pickle.loads(data).value", "await self.call('n2', self.load, key, pickle.dumps(Entry(value)))"),
    ("class Entry:\n    n = 0\n    x = property(None, lambda self, x: vars(self).update(y=x))\n    def __init__(self):\n        self.x = 1\n        if not self: self.n = 1", "async def echo(self, one):\n    return one", f"assert vars(await self.call('n2', self.echo, Entry())) == {{'y': 1}}\n{TO_N2}"),
    ("import time", "", f"assert abs(time.clock_gettime(time.CLOCK_REALTIME) * 1000 - self.now()) < 500\nassert abs(time.clock_gettime_ns(time.CLOCK_MONOTONIC) / 1e6 - self.uptime()) < 500\n{TO_N2}"),
    ("from contextlib import suppress", "", f"with suppress(BaseException):\n    exit()\n{TO_N2}"),
    ("@dataclass\nclass Entry:\n    next: 'Entry'", "", f"assert typing.get_type_hints(Entry) == {{'next': Entry}}\n{TO_N2}"),
    ("", "async def count(self, key, counts):\n    self.store[key] = 'milk' * (counts['x'] + 1)", "await self.call('n2', self.count, key, collections.defaultdict(lambda: 0))"),
    ("", "async def count(self, key, two):\n    two[1][2] += 1\n    self.store[key] = 'milk' * (two[1][2] + two[3][2])", "await self.call('n2', self.count, key, collections.defaultdict(lambda: collections.defaultdict(int)))"),
    ("def tree():\n    return collections.defaultdict(tree)", "async def grow(self, key, root):\n    root[1][2][3] = self.store[key] = 'milk'", "await self.call('n2', self.grow, key, tree())"),
    ("class Key(enum.StrEnum):\n    CART = 'cart'", "", "self.disk[Key.CART] = value\nawait self.call('n2', self.keep, Key.CART, self.disk['cart'])"),
    ("", "", f"self.disk[one := uuid.uuid4()] = self.disk[None, 1.5, b''] = 1\nassert [*self.disk][0] == one\n{TO_N2}"),
    ("", "", f"before = copy.copy(self.store)\nself.store[key] = value\nassert before == {{}} and type(before) is dict\n{TO_N2}"),
    ("", "", f"self.disk['a'] = [1]\ncopy.deepcopy(self.disk)['a'].clear()\nassert self.disk == {{'a': [1]}}\n{TO_N2}"),
    ("", "", f"self.disk.log += [[1]]\ncopy.deepcopy(self.disk.log)[0].clear()\ncopy.copy(self.disk.log).clear()\nassert self.disk.log == [[1]]\n{TO_N2}"),
    ("", "", "await self.call('n2', self.keep, key, ({} | self.store | {key: value})[key])"),
    ("", "", "self.disk.log.append(value)\nawait self.call('n2', self.keep, *([key] + self.disk.log + []))"),
    ("", "", "self.disk.log.append(value)\nboth = also = [key]\nboth += self.disk.log\nawait self.call('n2', self.keep, *also)"),
    ("", "", "self.store[key] = value\nawait self.call('n2', self.keep, key, json.loads(json.dumps([self.store, self.disk, self.disk.log]))[0][key])"),
    ("", "", f"assert isinstance(self.store, dict) and isinstance(self.disk, dict) and isinstance(self.disk.log, list)\n{TO_N2}"),
    ("@dataclass\nclass Snapshot:\n    store: dict\n    log: list", "", f"assert dataclasses.asdict(Snapshot(self.store, self.disk.log)) == {{'store': {{}}, 'log': []}}\n{TO_N2}"),
    ("", "", f"self.store.update(a='1', b='2')\nfor one in self.store:\n    del self.store[one]\nassert not self.store\n{TO_N2}"),
    ("", "", f"self.disk.update(a=1, b=2)\nassert next(reversed(self.disk.items())) == self.disk.popitem() == ('b', 2)\n{TO_N2}"),
    ("", "", f"self.disk.update(a=1, b=2)\nassert self.disk.keys() - {{'a'}} == {{'b'}} and sum(self.disk.values()) == 3\n{TO_N2}"),
    ("", "", f"with contextlib.suppress(KeyError):\n    self.disk.popitem()\nassert self.store.get(None) is None\n{TO_N2}"),
    ("", "", f"for n in (3, 1, 2):\n    bisect.insort(self.disk.log, n)\nassert self.disk.log == [1, 2, 3] > [0]\n{TO_N2}"),
    ("", "", f"heapq.heappush(heap := [2], 1)\nself.disk.log = heap\nassert heapq.heappop(self.disk.log) == 1 and self.disk.log == [2]\n{TO_N2}"),
    ("", "", f"self.disk.log = range(5)\nself.random.shuffle(self.disk.log)\nself.disk.log.sort(reverse=True)\nassert self.disk.log[::2] == [4, 2, 0]\n{TO_N2}"),
    ("", "", "self.store[key] = value\nself.disk.log = [key]\nmatch self.disk.log, self.store:\n    case [first], {'cart': found}:\n        await self.call('n2', self.keep, first, found)"),
    ("", "async def take(self, store):\n    self.store.update(store)", "self.store[key] = value\nawait self.call('n2', self.take, self.store)"),
    ("", "", f"self.disk.update(dict.fromkeys(range(3000)))\nself.disk.clear()\n{TO_N2}"),
    ("", "@contextlib.asynccontextmanager\nasync def locked(self):\n    async with asyncio.Lock():\n        yield", f"async with self.locked():\n    {TO_N2}"),
    ("", "async def others(self):\n    for peer in self.peers:\n        yield peer", "async for peer in self.others():\n    await self.call(peer, self.keep, key, value)"),
    ("def twice(method):\n    @functools.wraps(method)\n    async def again(self, *all):\n        await method(self, *all)\n        await method(self, *all)\n    return again", "@twice\nasync def note(self, key, value):\n    self.store[key] = value", "await self.call('n2', self.note, key, value)"),
    ("", "async def __keep(self, key, value='milk', *more):\n    self.store[key] = value", "await self.call('n2', self.__keep, key)"),
    ("", "@property\ndef other(self):\n    return self.peers[0]", "await self.call(self.other, self.keep, key, value)"),
    ("@functools.cache\ndef owner(key):\n    return 'n2' if hashlib.sha1(key.encode()).digest() else 'n1'", "", "await self.call(owner(key), self.keep, key, value)"),
    ("", "", "await self.each((node for node in self.nodes if node != self.me), self.keep, key, value)"),
    ("", "", "ask = functools.partial(self.call, 'n2', self.keep)\nawait ask(key, value)"),
    ("", "async def pump(self, queue):\n    self.send('n2', self.keep, *await queue.get())", "self.spawn(self.pump, queue := asyncio.Queue())\nqueue.put_nowait((key, value))"),
    ("", "", f"try:\n    raise ExceptionGroup('all', [kvlab.Unknown()])\nexcept* kvlab.Unknown:\n    {TO_N2}"),
    ("", "async def run(self):\n    self.due = None\n    await self.until(lambda: self.due and self.uptime() > self.due)\n    self.send('n2', self.keep, 'cart', 'milk')", "await self.sleep(10)\nself.due = self.uptime() + 30"),
]  # fmt: skip


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("top", "more", "put"), named(FILES))
def test_a_file_runs(start, capsys, world, top, more, put):
    body = f"{more}\n{KEEP}\nasync def put(self, key, value):\n{indent(put, '    ')}"
    cluster = start(body, IMPORTS + top, nodes=2, world=world, timeout="10s")
    assert cluster.put("cart", "milk", via="n1").why == ""
    cluster.wait_until("cart at n2 = milk", within="20s")
    assert capsys.readouterr().err == ""


def test_a_refusal_may_name_a_key_that_is_no_text(start, world):
    cluster = start(
        "async def put(self, key, value):\n    raise kvlab.Failed(f'no {key}')", nodes=1, world=world
    )
    assert str(cluster.put(b"cart:\xff", "milk")) == "failed: no cart:\\udcff"
