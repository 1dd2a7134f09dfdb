"""For generated values, each text agrees with the value, and has `...` wherever a part is left out."""

import glob
import re
from collections import Counter, OrderedDict, defaultdict, deque, namedtuple
from fnmatch import fnmatchcase
from random import Random

import pytest

from kvlab.design.disk.serialize import MODULE
from kvlab.explain.recording import value_snapshots
from kvlab.explain.recording.value_snapshots import are_same, copied, copy_of, is_same, is_whole
from kvlab.explain.text.words import as_python, full_text, short
from kvlab.world.sim import START_MS
from tests.helpers.seeds import each_seed

Dot = namedtuple("Dot", "node count", module=MODULE)
LEAVES = [None, True, 1, 1.0, 0.1 + 0.2, 1192320000.033, 2**200, "milk", "it's " * 20, b"\0"]


class Version:
    __module__ = MODULE

    def __init__(self, value, stamp):
        self.stamp, self.value = stamp, value


def generated(random, depth=2):
    if depth == 0 or random.random() < 0.2:
        return random.choice(LEAVES)
    numbers = random.sample(range(20), random.choice((0, 1, 2, 2, 12)))
    parts = [generated(random, depth - 1) for _ in numbers]
    items = {f"k{number}": part for number, part in zip(numbers, parts, strict=True)}
    moved = OrderedDict(items)
    for key in [*items][:1]:
        moved.move_to_end(key)
    dicts = [items, moved, defaultdict(list, items), Counter(numbers)]
    others = [{*numbers}, frozenset(Dot("n1", number) for number in numbers), Version(parts, 4)]
    return random.choice([parts, tuple(parts), deque(parts, 15), *dicts, *others])


def entries(value, with_types=False):
    """Write all of a value as a report should. This looks at the original."""

    def of(part):
        return entries(part, with_types)

    match value:
        case Version():
            text = f"Version(stamp={of(value.stamp)}, value={of(value.value)})"
        case dict():
            text = "{" + ", ".join(f"{of(key)}: {of(part)}" for key, part in value.items()) + "}"
        case set() | frozenset() if value:
            text = "{" + ", ".join(map(of, sorted(value))) + "}"
        case tuple():
            text = "(" + ", ".join(map(of, value)) + (",)" if len(value) == 1 else ")")
        case list() | deque():
            text = "[" + ", ".join(map(of, value)) + "]"
        case _:
            text = repr(value)
    settings = [getattr(value, name, None) for name in ("maxlen", "default_factory")]
    return f"{type(value).__name__}{settings}{text}" if with_types else text


def agrees(text, whole):
    text = re.sub(r"""\.\.\.['"] \([\d,]+ (characters|bytes)\)""", "...", text)
    return fnmatchcase(whole, glob.escape(text).replace("...", "?*"))


@pytest.mark.long
@each_seed(30)
def test_a_short_text_is_the_value_with_each_gap_marked(seed, monkeypatch):
    random = Random(seed)
    for _ in range(150):
        monkeypatch.setattr(value_snapshots, "PARTS_MAX", random.choice((20, 1000)))
        value, about = generated(random), frozenset(random.sample(["k3", "k7", "milk", "none"], 2))
        assert agrees(short(copied(value), random.randrange(8, 80), about), entries(value))


@pytest.mark.long
@each_seed(30)
def test_python_makes_the_same_value_from_its_full_text(seed, monkeypatch):
    random = Random(seed)
    for _ in range(100):
        monkeypatch.setattr(value_snapshots, "PARTS_MAX", random.choice((20, 1000)))
        copy = copied(value := generated(random))
        if is_whole(copy):
            assert as_python(copy) == full_text(copy)
            assert entries(eval(full_text(copy)), with_types=True) == entries(value, with_types=True)
        else:
            assert as_python(copy) is None
            assert "..." in full_text(copy)


@each_seed(30)
def test_a_timestamp_is_written_to_the_microsecond(seed):
    random = Random(seed)
    for _ in range(100):
        time = START_MS + round(random.uniform(-5000, 5000), random.randrange(4))
        assert eval(short(time), {"T": START_MS}) == eval(as_python(time)) == time


@pytest.mark.long
def test_values_that_are_equal_but_look_different_are_not_the_same():
    def values():
        parts = [1, True, 1.0, (1, 2), Dot(1, 2), {1}, {True}, {1: 0}, {True: 0}]
        parts += [{"a": 1, "b": 1}, {"b": 1, "a": 1}, OrderedDict(a=1, b=1)]
        return [*parts, *([part] for part in parts), *(Version(part, 4) for part in parts)]

    for at, copy in enumerate(map(copy_of, values())):
        assert [place for place, one in enumerate(values()) if is_same(copy, one)] == [at]
        assert [place for place, one in enumerate(values()) if are_same(copy.value, copied(one))] == [at]
