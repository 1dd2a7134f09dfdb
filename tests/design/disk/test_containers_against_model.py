"""Random changes of `store`, `disk` and `disk.log`, next to two plain dicts and a list.

The node runs each line that a client writes to it. Between them come kills, a full disk, edits of its file,
and an interrupt at any line of kvlab's own work, as the guard would make one.
"""

import copy
import sys
import tempfile
from contextlib import suppress
from itertools import count
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest
from hypothesis import Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, invariant, rule

import kvlab
from kvlab.errors import NotKept
from kvlab.usercode.loop_guard import Endless
from kvlab.world.sim import MemoryDisk

CLASSES = """
import collections, dataclasses, enum, heapq, typing

@dataclasses.dataclass(frozen=True)
class Ballot:
    round: int = 0
    node: str = "n1"

@dataclasses.dataclass
class Box:
    items: list

class Pair(typing.NamedTuple):
    left: object = None
    right: object = None

class Role(enum.Enum):
    LEADER = enum.auto()
    FOLLOWER = enum.auto()

def plain(thing):
    if isinstance(thing, dict):
        return sorted((repr(plain(key)), plain(value)) for key, value in thing.items())
    if isinstance(thing, Ballot | Box | Pair):
        names = ("round", "node", "items", "left", "right")
        return [(name, plain(getattr(thing, name))) for name in names if hasattr(thing, name)]
    if isinstance(thing, list | tuple):
        return [plain(one) for one in thing]
    return thing.name if isinstance(thing, Role) else thing

def lists_in(thing):
    if isinstance(thing, Box):
        thing = thing.items
    inside = thing if isinstance(thing, list | tuple) else thing.values() if isinstance(thing, dict) else ()
    return [thing] * (type(thing) is list) + [found for one in inside for found in lists_in(one)]
"""

NODE = """
import kvlab

class Mine(kvlab.Node):
    def __init__(self):
        self.held = [[]]

    async def put(self, key, value):
        try:
            exec(value, {**globals(), "my": self, "disk": self.disk, "log": self.disk.log})
        except (LookupError, TypeError, ValueError) as error:
            raise kvlab.Failed(type(error).__name__)

    async def get(self, key):
        # Reading through `dict` and `list` themselves marks nothing, so it can't hide a missing mark.
        disk, log = dict(dict.items(self.disk)), list.copy(self.disk.log)
        return repr(plain([self.store, disk, log]))
"""

EDITS = [
    ("frozen=True)", "frozen=True, slots=True)"),
    ("    round: int = 0\n", "    round: int = 0\n    extra: int = 7\n"),
    ("    LEADER = ", "    CANDIDATE = enum.auto()\n    LEADER = "),
    ("    left: object = None\n", "    first: int = 0\n    left: object = None\n"),
    ("dataclass\nclass Box", "dataclass(slots=True)\nclass Box"),
]


def one_of(*forms, **parts):
    return st.builds(str.format, st.sampled_from(forms), **parts)


INDEX = st.integers(-4, 4)
END = st.just("") | INDEX
KEY = st.sampled_from(["'a'", "'b'", "1", "('a', 1)", "Role.LEADER", "Ballot(round=1)"])
TEXT = st.sampled_from(["'a'", "'b'", "'c'", "'a'", "'b'", "None"])
VALUE = one_of(
    "{n}", "[{n}]", "({n}, [])", "{{'k': [{n}]}}", "Ballot(round={n}, node='n2')", "Box([[{n}]])",
    "Role.FOLLOWER", "Pair(left={n}, right=[])", "my.held[-1]", "({n}, my.held[-1])", "Box(my.held[0])",
    n=INDEX,
)  # fmt: skip
CHANGE = one_of(
    "my.store[{s}] = {t}", "my.store.update({{'c': 'new', {s}: {t}}})", "del my.store[{s}]",
    "my.store.pop({s}, None)", "my.store.setdefault({s}, {t})", "my.store.clear()",
    "disk[{k}] = {v}", "disk[{k}] = {w}", "disk.update({{{k}: {v}, 'b': {w}}})", "disk |= {{{k}: {v}}}",
    "del disk[{k}]", "disk.setdefault({k}, {v})", "disk.clear()", "disk.pop({k}, None)",
    "log.append({v})", "log.extend([{v}, {w}, 3])", "log += [{v}, {w}]", "log.insert({i}, {v})",
    "log[{i}] = {v}", "log[{a}:{b}] = [{v}, {w}]", "log[::2] = [{v}, {w}]", "del log[{i}]",
    "del log[{a}:{b}]", "del log[:{i}]", "del log[::2]", "log[:] = log[{a}:{b}] + [{v}]",
    "log.pop({i})", "log.reverse()", "log.remove({i})", "log.clear()",
    "log.sort(key=lambda one: repr(plain(one)))", "log *= len(log) < 9 and 2",
    "my.held.append(lists_in(disk[{k}])[-1])", "my.held.append(lists_in(log[{i}])[0])", "my.held[1:] = []",
    "my.held[-1].append({i})", "my.held[0].append({i})", "lists_in(disk.get({k}))[0].append({i})",
    "lists_in(log[{a}:{b}])[-1].append({i})", "lists_in([*disk.values()] * (len(disk) == 1))[-1].append({i})",
    k=KEY, s=TEXT, t=TEXT, v=VALUE, w=VALUE, i=INDEX, a=END, b=END,
)  # fmt: skip
REFUSED = one_of(
    "disk.update({{'a': 1, {k}: 2, 'z': len}})", "log[{a}:{b}] = [9, len]", "log += [9, [len]]",
    "log.extend(1 // n for n in (1, None))", k=KEY, a=END, b=END,
)  # fmt: skip

NAMES = {"__name__": __name__}
exec(CLASSES, NAMES)
SAVING = (
    "kvlab.design.disk.containers",
    "kvlab.design.disk.dirty_rows",
    "kvlab.design.disk.aliases",
    "kvlab.design.disk.serialize",
    "kvlab.design.disk.write_barrier",
    "kvlab.design.disk.object_layout",
    "kvlab.design.disk.schema_evolution",
    "kvlab.core.store",
)


class Texts(dict):
    """A dict that takes only texts, and all of an update or nothing."""

    def __setitem__(self, key, value):
        self.update({key: value})

    def setdefault(self, key, value):
        self[key] = self.get(key, value)

    def update(self, new):
        "".join([*new, *new.values()])
        super().update(new)


def changed(model, line):
    """Return the model after this line, and the name of its error."""
    my = copy.deepcopy(model)
    try:
        exec(line, {**NAMES, "my": my, "disk": my.disk, "log": my.log})
    except (LookupError, TypeError, ValueError) as error:
        return model, type(error).__name__
    return my, ""


def shown(model):
    return repr(NAMES["plain"]([model.store, model.disk, model.log]))


def restarted(model):
    """Each value is saved by itself, so no two share a part any more."""
    disk = {key: copy.deepcopy(value) for key, value in model.disk.items()}
    return SimpleNamespace(store=model.store, disk=disk, log=[*map(copy.deepcopy, model.log)], held=[[]])


class Saving(RuleBasedStateMachine):
    def __init__(self):
        super().__init__()
        self.folder = tempfile.TemporaryDirectory()
        self.file = Path(self.folder.name, "mine.py")
        self.file.write_text(CLASSES + NODE)
        self.cluster = kvlab.Cluster(self.file, nodes=2)
        self.model = SimpleNamespace(store=Texts(), disk={}, log=[], held=[[]])

    def teardown(self):
        self.kill()
        self.node_and_picture_have_what_the_model_has()
        self.cluster.close()
        self.folder.cleanup()

    @rule(lines=st.lists(CHANGE, min_size=1, max_size=4))
    def change(self, lines):
        for line in lines:
            self.model, error = changed(self.model, line)
            assert self.cluster.put("k", line).why == error

    @rule(line=REFUSED)
    def refused_change(self, line):
        assert self.cluster.put("k", line).why == "TypeError"

    @rule()
    def kill(self):
        self.cluster.kill("n1")
        self.cluster.restart("n1")
        self.model = restarted(self.model)

    @rule(edit=st.sampled_from(EDITS))
    def edit(self, edit):
        if edit[1] not in (text := self.file.read_text()):
            self.file.write_text(text.replace(*edit))
        self.kill()

    @rule(line=CHANGE, at=st.integers(0, 25) | st.integers(0, 300), kill=st.booleans())
    def interrupted_change(self, line, at, kill):
        self.interrupt(line, at)
        if kill:
            self.kill()

    def interrupt(self, line, at):
        """Interrupt a change at this line of kvlab's work. Return False if it has fewer lines."""
        lines = iter(range(at, -1, -1))

        def interrupt(frame, event, _):
            if frame.f_globals["__name__"] not in SAVING:
                return None
            inside = frame
            while inside is not None and inside.f_code.co_filename != str(self.file):
                inside = inside.f_back
            if event == "line" and inside is not None and next(lines, None) == 0:
                raise Endless(str(self.file), 1)
            return interrupt

        before = sys.gettrace()
        sys.settrace(interrupt)
        try:
            with suppress(kvlab.UserError):  # sending makes it save within the node's own call
                self.cluster.put("k", f"{line}\nmy.send('n2', my.get, 'k')")
        finally:
            sys.settrace(before)
        self.settle_on([changed(self.model, line)[0], self.model])
        return next(lines, None) is None

    @rule(line=CHANGE, kill=st.booleans())
    def full_disk(self, line, kill):
        after = changed(self.model, line)[0]
        with patch.object(MemoryDisk, "keep_all", side_effect=NotKept("full")) as write:
            answer = self.cluster.put("k", line)
            if shown(after) != shown(self.model):
                assert write.called
            if write.called:
                assert (answer.outcome, answer.why) == ("unknown", "full")
                assert self.cluster.put("k", "log.append('never')").why == "full"
                assert self.cluster.get("k").why == "full"
            if kill:
                self.kill()
        self.model = self.model if kill else after

    def settle_on(self, models):
        """A change has happened completely or not at all. What the node holds may be either: forget it."""
        now = self.cluster.get("k").value
        assert now in map(shown, models)
        if shown(models[0]) == shown(models[1]):
            self.kill()
        else:
            self.model = next(model for model in models if shown(model) == now)

    @invariant()
    def node_and_picture_have_what_the_model_has(self):
        assert self.cluster.get("k").value == shown(self.model)
        for key in "abc":
            assert "".join(self.cluster.stored(key, at="n1")) == self.model.store.get(key, "")


TestSaving = pytest.mark.long(Saving.TestCase)
TestSaving.settings = settings(max_examples=20, stateful_step_count=25, phases=set(Phase) - {Phase.explain})


FILLED = [
    "my.store.clear(); my.store.update({'a': '1', 'b': '2'})",
    "disk.clear(); disk.update(a=[1], b=2)",
    "log.clear(); log.extend([[0], 1, 2, 3])",
]


@pytest.fixture
def saving():
    machine = Saving()
    yield machine
    machine.teardown()


@pytest.mark.corpus
@pytest.mark.parametrize(
    "line",
    [
        "del log[:2]", "del log[1:3]", "log[1:2] = [8, 9]", "log.append(9)",
        "disk.update(a=2, c=3)", "disk.clear()", "disk.pop('a')",
        "my.store.update({'a': '3', 'c': '4'})", "my.store.clear()", "my.store.pop('a')",
    ],
)  # fmt: skip
@pytest.mark.long
def test_a_change_happens_completely_or_not_at_all_at_whichever_line_it_is_interrupted(saving, line):
    for at in count():
        saving.change(FILLED)
        interrupted = saving.interrupt(line, at)
        saving.kill()
        saving.node_and_picture_have_what_the_model_has()
        if not interrupted:
            break
    assert at > 10


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    "line",
    [
        "log[1] = 9", "log[0] = 9", "log[:1] = [8, 9]", "log[1:3] = [9]", "log[3:1] = [9]",
        "log[::2] = [8, 9]", "del log[1]", "del log[0]; log[0] = 9", "del log[1:3]", "del log[::2]",
        "log.insert(1, 9)", "log.reverse()", "log.remove(2)", "log.pop(1)", "log *= 2",
        "log[:1][0].append(9)", "disk |= {'c': 3}", "disk.setdefault('b', 9)", "disk.pop('z', None)",
        "disk.pop('z')", "del disk['b']", "del my.store['a']", "my.store.setdefault('c', '3')",
    ],
)  # fmt: skip
def test_each_change_does_what_it_does_to_a_plain_list_or_dict_and_survives_a_kill(saving, line):
    saving.change([*FILLED, line])
    saving.node_and_picture_have_what_the_model_has()
    saving.kill()
    saving.node_and_picture_have_what_the_model_has()
