"""Whatever its class, a value is the same after a restart, or its assignment is refused with its line.

Hypothesis writes the classes, and a value of them. `picture` judges, and knows nothing of how kvlab packs.
"""

import tempfile
from dataclasses import dataclass
from pathlib import Path
from textwrap import indent

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

import kvlab

TOP = """
import dataclasses, kvlab
from collections import ChainMap, Counter, OrderedDict, defaultdict, deque, namedtuple
from decimal import Decimal
from fractions import Fraction
from types import SimpleNamespace

Pair = namedtuple("Pair", "left right")

def picture(thing, depth=5):
    '''Return all that is in a value, as a text. A cycle is unrolled.'''
    if isinstance(thing, type):
        return thing.__name__
    if not depth:
        return "..."
    def of(parts):
        return [picture(part, depth - 1) for part in parts]
    found = [type(thing).__name__]
    for base in (str, int, float, bytes, Decimal, Fraction):
        if isinstance(thing, base):
            found.append(base.__str__(thing) if base in (Decimal, Fraction) else base.__repr__(thing))
    for base in (list, tuple, deque, bytearray):
        if isinstance(thing, base):
            found += of(base.__iter__(thing))
    for base in (set, frozenset):
        if isinstance(thing, base):
            found += sorted(of(base.__iter__(thing)))
            found += [all(base.__contains__(thing, member) for member in base.__iter__(thing))]
    if isinstance(thing, dict):
        keys = [*(OrderedDict if isinstance(thing, OrderedDict) else dict).keys(thing)]
        found += of(keys) + of(dict.get(thing, key, "lost") for key in keys)
    for name in ("label", "link", "seen", "default_factory", "maxlen", "args", "errno", "maps"):
        try:
            found += [name, *of([object.__getattribute__(thing, name)])]
        except AttributeError:
            pass
    return "(" + " ".join(map(str, found)) + ")"

def linked(thing, around):
    object.__setattr__(thing, "link", around(thing))
    return thing
"""

NODE = """
class Mine(kvlab.Node):
    async def put(self, key, value):
        if key == "change":
            self.held.seen.add(2)
            return
        new = {value}
        self.held = new
        {place} = [new]

    async def get(self, key):
        return picture({place}[0])
"""

FIXED = {
    "tuple": "[part, 2]", "frozenset": "[1, 'b']", "str": "'text'", "int": "7", "float": "'nan'",
    "bytes": "b'ab'", "Pair": "part, 2", "Decimal": "'1.10'", "Fraction": "1, 3",
}  # fmt: skip
CHANGEABLE = {
    "object": "", "list": "[part, 2]", "set": "[1, 'b']", "dict": "z=part, a=2", "OrderedDict": "z=part, a=2",
    "defaultdict": "int, z=part", "Counter": "'aab'", "deque": "[part, 2], 3", "bytearray": "b'ab'",
    "ChainMap": "{1: part}", "SimpleNamespace": "", "Exception": "part, 2", "OSError": "2, 'gone'",
}  # fmt: skip
"""Each base, and the arguments that fill it. For the first kind, they go to `__new__`."""
WITHOUT_SLOTS = {"tuple", "int", "bytes", "Pair"}
MAY_BE_REFUSED = {"Decimal", "Fraction", "OSError"}

HASH = "def __hash__(self):\n    return hash(self.label)"
EQUAL = "def __eq__(self, other):\n    return picture(self) == picture(other)"
HABITS = {
    "nothing": "",
    "hash": HASH,
    "adds": "def append(self, part):\n    raise KeyError\nextend = add = append",
    "hides": "def __iter__(self):\n    return iter(())\nitems = __iter__",
    "answers": "def __getattr__(self, name):\n    return getattr(self.label, name)",
    "forgets": f"def __getstate__(self):\n    return None\n{EQUAL}",
    "reduces": f"def __reduce__(self):\n    return type(self), (self.label, 0)\n{EQUAL}",
}


@dataclass
class Class:
    base: str
    habit: str
    slots: bool
    new: bool
    decorated: str
    """The arguments of `dataclass`, or nothing for a class that is written by hand."""

    def text(self, name):
        fill = (FIXED | CHANGEABLE)[self.base]
        slots = self.slots and self.base not in WITHOUT_SLOTS
        parts = []
        if self.base in FIXED or self.new:
            arguments = fill if self.base in FIXED else ""
            parts += [f"def __new__(cls, label, part):\n    return {self.base}.__new__(cls, {arguments})"]
        start = "object.__setattr__(self, 'seen', {1})"
        if self.base in CHANGEABLE:
            start += f"\n    {self.base}.__init__(self, {fill})"
        if slots:
            parts += ["__slots__ = ('label', 'link', 'seen')"]
        decorated = self.decorated
        if self.base in ("ChainMap", "Fraction"):  # they assign attributes of their own
            decorated = decorated.replace("frozen=True", "")
        if decorated:
            parts += [
                "label: str\nlink: object",
                f"def __post_init__(self):\n    part = self.link\n    {start}",
            ]
        else:
            parts += [
                f"def __init__(self, label, part):\n    {start}\n    self.label, self.link = label, part"
            ]
        top = f"@dataclasses.dataclass({decorated})\n" if decorated else ""
        body = indent("\n".join([*parts, HABITS[self.habit]]), "    ")
        return f"{top}class {name}({self.base}):\n{body}\n"

    def may_be_refused(self):
        return self.base in MAY_BE_REFUSED or self.habit in ("forgets", "reduces")


CLASS = st.builds(
    Class,
    base=st.sampled_from([*CHANGEABLE, *FIXED, "object", "object"]),
    habit=st.sampled_from([*HABITS, "nothing", "hash"]),
    slots=st.booleans(),
    new=st.booleans(),
    decorated=st.sampled_from(["", "", "eq=False", "eq=False, frozen=True"]),
)
INNER = st.sampled_from(["1", "[1]", "B('b', 1)", "{'k': B('b', [])}", "(B('b', None), B('c', 2.5))"])
AROUND = st.sampled_from(["", "it", "[it]", "(1, it)", "B('b', it)", "{it}", "{it: 1}", "frozenset([it])"])
PLACE = st.sampled_from(["self.disk['a']", "self.disk.log"])


@pytest.mark.long
@settings(max_examples=150, derandomize=True, phases=set(Phase) - {Phase.explain})
@given(outer=CLASS, inner=CLASS, part=INNER, around=AROUND, place=PLACE)
def test_a_value_is_the_same_after_a_restart_or_is_refused_at_its_line(outer, inner, part, around, place):
    value = f"A('a', {part})"
    in_a_set = around in ("{it}", "{it: 1}", "frozenset([it])")
    if around and (outer.habit == "hash" or not in_a_set):
        value = f"linked({value}, lambda it: {around})"
    text = TOP + outer.text("A") + inner.text("B") + NODE.format(value=value, place=place)
    line = text.splitlines().index(f"        {place} = [new]") + 1
    with tempfile.TemporaryDirectory() as folder:
        (file := Path(folder, "mine.py")).write_text(text)
        with kvlab.Cluster(file, nodes=1) as cluster:
            if refusal := refusal_of(cluster):
                assert f"mine.py, line {line}: " in refusal
                assert outer.may_be_refused() or inner.may_be_refused() or in_a_set
                return
            assert cluster.put("change", "v").ok
            before = cluster.get("k").value
            cluster.kill("n1")
            cluster.restart("n1")
            assert cluster.get("k").value == before


def refusal_of(cluster):
    try:
        assert cluster.put("k", "v").ok
    except kvlab.UserError as error:
        return str(error)
    return ""
