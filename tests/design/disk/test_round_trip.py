"""Values that once were saved with an ok, and then came back changed, or never."""

import re
from base64 import b64decode

import pytest

import kvlab
from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.world.sim import MemoryDisk, SimWorld

TOP = """
import collections, dataclasses, decimal, enum, fractions, functools

class Clock(collections.defaultdict):
    def __init__(self):
        super().__init__(int)

class Votes(set):
    def __init__(self, term, voters=()):
        super().__init__(voters)
        self.term = term

    def __repr__(self):
        return f"{self.term} {sorted(self)}"

class Version(tuple):
    def __new__(cls, *parts):
        return super().__new__(cls, parts)

class Recent(collections.OrderedDict):
    def __init__(self, size=2):
        self.size = size

    def __setitem__(self, key, value):
        super().__setitem__(key, value)
        if len(self) > self.size:
            self.popitem(last=False)

class Named(collections.defaultdict):
    def __init__(self):
        super().__init__(int)
        self.name = "n1"

class Term:
    def __new__(cls, number):
        (term := super().__new__(cls)).number = number
        return term

class Gone:
    only = None

    def __new__(cls):
        cls.only = cls.only or super().__new__(cls)
        return cls.only

class Peer:
    def __init__(self):
        self.name, self.knows = "n1", set()

    def __hash__(self):
        return hash(self.name)

class Nameless(Peer):
    name = ""

@dataclasses.dataclass
class Cached:
    kept: object = None
    lost: int = 0
    cache: int = dataclasses.field(default=0, compare=False)

    def __getstate__(self):
        return {"kept": self.kept}

class Guarded:
    def __init__(self):
        self.n, self.lock = 1, len

    def __getstate__(self):
        return {"n": self.n}

class Share(fractions.Fraction): ...

class Cents(decimal.Decimal):
    def __new__(cls, dollars):
        return super().__new__(cls, int(dollars) * 100)

class Price(int):
    def __reduce__(self):
        return int, (7,)

class Shapeless:
    def __reduce__(self):
        return list, ()

class Native(property): ...

class Refused(OSError):
    def __init__(self):
        super().__init__(2, "gone")

class Open(enum.Enum):
    A = 1

    @classmethod
    def _missing_(cls, value):
        (member := object.__new__(cls))._name_, member._value_ = None, value
        return member

class Route(collections.namedtuple("Route", "to")): ...

@dataclasses.dataclass(frozen=True)
class Mute:
    def __repr__(self):
        raise NotImplementedError

def having(thing, **values):
    for name, value in values.items():
        setattr(thing, name, value)
    return thing

def in_itself(peer, kind=set):
    return having(peer, knows=kind({peer: 1}))

@dataclasses.dataclass(unsafe_hash=True)
class Seat:
    number: int

def collided():
    seats = {first := Seat(1), Seat(2)}
    first.number = 2
    return seats

def made_late():
    global Late
    Late = collections.namedtuple("Late", "n")
    return Late(1)

def nested(depth):
    return functools.reduce(lambda inner, _: (inner,), range(depth), 1)
"""
FIXED = """
import dataclasses

@dataclasses.dataclass(frozen=True)
class Shelf(list): ...

class Seal(frozenset):
    __slots__ = ("n",)
"""
BODY = """
async def put(self, key, value):
    disk = self.disk
    {first}

async def get(self, key):
    disk = self.disk
    return repr(eval(key))

async def delete(self, key):
    {later}
    return True
"""


def body_of(first, later="pass"):
    return BODY.format(first=first, later=later)


def restarted(cluster):
    cluster.kill("n1")
    cluster.restart("n1")
    return cluster


@pytest.mark.long
@pytest.mark.parametrize(
    ("first", "question", "expected"),
    [
        ("disk.setdefault('a', Clock())['n1'] += 1", "disk['a']['n1'], disk['a']['n2']", "(1, 0)"),
        ("disk['a'] = Votes('t1', ['n1'])", "disk['a']", "t1 ['n1']"),
        ("disk['a'] = Version(1, 2)", "disk['a']", "(1, 2)"),
        ("disk[Version(1, 2)] = 3", "disk", "{(1, 2): 3}"),
        ("disk['a'] = Recent(3); disk['a'].update(a=1, b=2, c=3)", "''.join(disk['a'])", "'abc'"),
        ("disk['a'] = having(Named(), name='n2')", "disk['a'].name", "'n2'"),
        ("disk['a'] = Term(4)", "disk['a'].number", "4"),
        ("disk['a'] = Gone()", "disk['a'] is Gone()", "True"),
        ("disk['a'] = having(Route('n2'), hops=2)", "disk['a'].to, disk['a'].hops", "('n2', 2)"),
        ("disk['a'] = {Peer(), float('nan')}, {Peer(): 1}, disk.log", "[*map(len, disk['a'])]", "[2, 1, 0]"),
        ("disk['a'] = Cached(1, cache=5)", "disk['a']", "Cached(kept=1, lost=0, cache=0)"),
        ("new = Cached(Term(1)); del new.lost, new.cache; disk['a'] = new", "disk['a'].kept.number", "1"),
        ("disk['a'] = Guarded()", "disk['a'].n", "1"),
        ("disk['a'] = Price(7)", "disk['a']", "7"),
        ("disk['a'] = Share(1, 3)", "disk['a']", "Share(1, 3)"),
        ("disk['a'] = Clock(), Guarded(), float('nan')", "disk['a'][2]", "nan"),
        ("disk['a'] = collections.defaultdict(lambda: [1])", "disk['a'][0]", "[1]"),
        ("disk['a'] = functools.partial(int, 4), range(3), Clock()", "disk['a'][0]()", "4"),
        ("disk[10**5000] = disk[nested(250)] = disk[Mute()] = 1", "[*disk.values()]", "[1, 1, 1]"),
    ],
)  # fmt: skip
def test_a_value_comes_back_as_it_was(start, first, question, expected):
    cluster = start(body_of(first), TOP, nodes=1)
    assert cluster.put("k", "v").ok
    assert restarted(cluster).get(question).value == expected


@pytest.mark.long
@pytest.mark.parametrize(
    ("value", "why"),
    [
        ("in_itself(Peer())", "a restart couldn't load it (AttributeError"),
        ("in_itself(Nameless())", "a restart would change the Nameless in it"),
        ("in_itself(Nameless(), dict)", "a restart would change the Nameless in it"),
        ("collided()", "a restart would change the set in it"),
        ("collections.defaultdict(lambda: value)", "<lambda> can't travel or be saved"),
        ("collections.defaultdict(lambda: nested(1))", "<lambda> can't travel or be saved"),
        ("[Cached(lost=1)]", "a restart would change the Cached in it"),
        ("{Term(Cached(lost=1))}", "a restart would change the Cached in it"),
        ("{'k': Price(8)}", "a restart would change the Price in it"),
        ("Shapeless()", "a restart would change the Shapeless in it"),
        ("having(Share(1, 3), of='n1')", "a restart would change the Share in it"),
        ("having(collections.Counter(), of='n1')", "a restart would change the Counter in it"),
        ("Cents(2)", "a restart would change the Cents in it"),
        ("Refused()", "a restart would change the Refused in it"),
        ("Open(2)", "a restart couldn't load it (TypeError: Open has no member"),
        ("collections.defaultdict(lambda: Clock())", "a restart couldn't load it (TypeError"),
        ("collections.defaultdict(lambda: Votes('t1', ['n1']))", "a restart would change the Votes in it"),
        ("Native()", "cannot pickle 'Native' object"),
        ("made_late()", "Late can't be saved, because a restart wouldn't find it"),
    ],
)
@pytest.mark.parametrize("form", ["disk['a'] = {}", "disk.log.append({})"])
def test_a_value_that_would_not_come_back_is_refused_at_its_line(start, design, form, value, why):
    body = body_of(first := form.format(value))
    line = design(body, TOP).read_text().splitlines().index(f"        {first}") + 1
    cluster = start(body, TOP, nodes=1)
    with pytest.raises(kvlab.UserError, match=rf"mine\.py, line {line}: .*{re.escape(why)}"):
        cluster.put("k", "v")
    assert restarted(cluster).get("disk, disk.log").value == "({}, [])"


@pytest.mark.long
def test_a_change_in_place_that_would_not_come_back_gets_no_ok(start):
    cluster = start(body_of("disk.setdefault('a', Peer()).knows.add(eval(value))"), TOP, nodes=1)
    assert cluster.put("k", "1").ok
    with pytest.raises(kvlab.UserError, match=r"`disk\['a'\]` was changed, and now it can't be saved"):
        cluster.put("k", "disk['a']")
    cluster.restart("n1")
    assert cluster.get("disk['a'].knows").value == "{1}"


@pytest.mark.parametrize(
    ("value", "change", "question"),
    [("Shelf()", "append(1)", "[*disk['a']][0]"), ("Seal()", "n = 1", "disk['a'].n")],
)
def test_a_change_of_what_only_looks_fixed_is_saved(start, value, change, question):
    body = body_of(f"disk['a'] = {value}", later=f"self.disk['a'].{change}")
    cluster = start(body.replace("eval(key)", question), FIXED, nodes=1)
    assert cluster.put("k", "v").ok
    assert cluster.delete("k").ok
    assert restarted(cluster).get("k").value == "1"


@pytest.mark.long
def test_a_subclass_of_a_collection_arrives_whole_in_a_message_too(start):
    body = """
    async def get(self, key):
        return repr(await self.call("n2", self.echo, Votes("t1", ["n1"]), Version(1, 2)))

    async def echo(self, *arguments):
        return arguments
    """
    assert start(body, TOP).get("k").value == "(t1 ['n1'], (1, 2))"


# The bytes that kvlab 0.5.0 wrote for each value.
FORMAT_3 = {
    "clock": "gAWVYgAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwFQ2xvY2uUjBlhIHN1YmNsYXNzIG9mIGRlZmF1bH"
    "RkaWN0lIaUUpSMCGJ1aWx0aW5zlIwDaW50lJOUhZRSlIwCbjGUSwFzLg==",
    "votes": "gAWVYwAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwFVm90ZXOUjB1hIHN1YmNsYXNzIG9mIHNldCB3aX"
    "RoIGB0ZXJtYJSGlFKUXZSMAm4xlGGFlFKUfZSMBHRlcm2UjAJ0MZRzYi4=",
    "version": "gAWVSQAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwHVmVyc2lvbpSME2Egc3ViY2xhc3Mgb2YgdHVwbG"
    "WUhpRSlEsBSwKGlIWUgZQu",
    "recent": "gAWVZwAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwGUmVjZW50lIwlYSBzdWJjbGFzcyBvZiBPcmRlcm"
    "VkRGljdCB3aXRoIGBzaXplYJSGlFKUKVKUjAFhlEsBc32UjARzaXpllEsCc2Iu",
    "term": "gAWVTwAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwEVGVybZSMAJSGlFKUKYGUaACMBV9maWxslJOUaA"
    "d9lIwGbnVtYmVylEsEc12UhpSGUjAu",
    "gone": "gAWVPwAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwER29uZZSMAJSGlFKUKYGUaACMBV9maWxslJOUaA"
    "d9lIZSMC4=",
    "cached": "gAWVcwAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwGQ2FjaGVklIw4YSBjbGFzcyB0aGF0IHBpY2tsZX"
    "MgaXRzZWxmIHdpdGggYGNhY2hlYCwgYGtlcHRgLCBgbG9zdGCUhpRSlCmBlH2UjARrZXB0lEsBc2Iu",
    "named": "gAWVZgAAAAAAAACMDGt2bGFiX3BhY2tlZJSMBl9uYW1lZJSTlIwFTmFtZWSUjCVhIHN1YmNsYXNzIG9mIGRlZmF1bH"
    "RkaWN0IHdpdGggYG5hbWVglIaUUpSMCGJ1aWx0aW5zlIwDaW50lJOUhZRSlC4=",
}


@pytest.mark.parametrize(
    ("value", "question", "expected"),
    [
        ("clock", "disk['a']['n1'], disk['a']['n2']", "(1, 0)"),
        ("votes", "disk['a']", "t1 ['n1']"),
        ("version", "disk['a']", "(1, 2)"),
        ("recent", "disk['a'].size, [*disk['a']]", "(2, ['a'])"),
        ("term", "disk['a'].number", "4"),
        ("gone", "disk['a'] is Gone()", "True"),
        ("cached", "disk['a'].kept", "1"),
        ("named", "disk['a'].name", "n1 can't start"),
    ],
)
def test_what_format_3_saved_opens_whole_if_its_bytes_have_it_all(design, value, question, expected):
    stage = declared(design(body_of("pass"), TOP))
    world = SimWorld(ClusterConfig(stage=stage, nodes=1, n=1, durable=True))
    world.disks["n1"] = disk = MemoryDisk()
    disk.keep("own", b"'a'", b64decode(FORMAT_3[value]))

    async def read():
        async with world:
            assert b"_named" not in disk.row("own", b"'a'")
            return (await world.get(question.encode())).values[0].decode()

    try:
        found = world.run(read())
    except kvlab.UserError as error:
        found = str(error).partition(",")[0]
    assert found == expected
