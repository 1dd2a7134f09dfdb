"""A design whose context is what its key says. `contexts-41dd21f1.json` has those that a release gave out."""

DESIGN = """
import enum, kvlab
from collections import ChainMap, Counter, OrderedDict, defaultdict, deque, namedtuple
from dataclasses import dataclass
from decimal import Decimal
from fractions import Fraction
from functools import partial, reduce
from types import SimpleNamespace
from uuid import UUID

Dot = namedtuple("Dot", "node count")
Role = enum.Enum("Role", "READER WRITER", module=__name__)
Rights = enum.Flag("Rights", "READ WRITE", module=__name__)

@dataclass
class Seen:
    dots: object

    @dataclass(frozen=True, slots=True)
    class Inner:
        count: int

class Shown:
    def __repr__(self):
        return f"{type(self).__name__}{vars(self)}"

class Term(Shown):
    def __new__(cls, number):
        (term := super().__new__(cls)).number = number
        return term

class Clock(defaultdict):
    def __init__(self, **counts):
        super().__init__(int, counts)

class Tally(defaultdict):
    def __init__(self):
        super().__init__(one)

class Late(Exception): ...

class Cached(Seen):
    def __getstate__(self):
        return [self.dots]

    def __setstate__(self, state):
        (self.dots,) = state

class Reduced(Seen):
    def __reduce__(self):
        return type(self), (self.dots,)

class Rebuilt(Seen):
    def __reduce__(self):
        return rebuild, (type(self), self.dots)

class Keyed(Term):
    def __getnewargs_ex__(self):
        return (), {"number": self.number}

class Price(int):
    def __reduce__(self):
        return int, (7,)

def rebuild(kind, dots):
    return kind(dots)

def zero():
    return 0

def one():
    return 1

def defaults():
    return defaultdict(zero), defaultdict(Clock), defaultdict(partial(Seen, 1))

def cycle(around):
    outer = around(inner := [])
    inner.append(outer)
    return outer

def having(thing, **values):
    vars(thing).update(values)
    return thing

for base in (
    dict, list, set, frozenset, tuple, str, bytes, bytearray, int, float, complex, deque, Counter,
    OrderedDict, ChainMap, SimpleNamespace, Decimal, Fraction,
):
    for name, rules in (("My", {}), ("Stateless", {"__getstate__": lambda self: None})):
        name += base.__name__.title()
        globals()[name] = type(name, (base,), {"__module__": __name__, **rules})

class Echo(kvlab.Node):
    async def get(self, key):
        return [], eval(key)

    async def put(self, key, value, context):
        shown = context["missing"] if isinstance(context, defaultdict) and context.default_factory else None
        self.store[key] = repr((type(context), shown, context))
        return context
"""
