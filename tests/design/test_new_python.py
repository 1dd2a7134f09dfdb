"""What Python 3.14 and 3.15 have added is ordinary code: in a check, a message, the disk and a report."""

# ruff: noqa: E501

import subprocess
import sys
from textwrap import indent

import pytest

import kvlab
from kvlab.course.catalog import find_exercise
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb import hint_search
from kvlab.course.pieces import loader
from kvlab.debugger.inspector import Inspector
from kvlab.debugger.recorded_run import FOR_THE_DEBUGGER, run_of_scenario
from kvlab.design.stdlib_shims import stable_hash
from kvlab.explain.events.run_index import Stop
from kvlab.explain.events.selection import Recording
from kvlab.script.parse import parse
from kvlab.usercode.load_file import PieceError, execute

NEEDS_3_15 = pytest.mark.skipif(sys.version_info < (3, 15), reason="this is new in Python 3.15")
IMPORTS = "import collections, dataclasses, functools, heapq, typing\n"
GONE = "GONE = sentinel('GONE')"

# What stands before the class, the lines that set `new`, and how a report shows that value.
OF_3_14 = {
    "dataclass": ("@dataclasses.dataclass\nclass Row:\n    next: Later | None", "new = Row(None)", "Row(next=None)"),
    "named tuple": ("class Row(typing.NamedTuple):\n    n: Optional[int]", "new = Row(7)", "(7,)"),
    "annotations that raise": ("def one(n: 'Row' | None = 1) -> typing.Nope:\n    return n", "new: Nope = [one()]", "[1]"),
    "t-string": ("", "new = t'{key!r:>{2 + 3}} has {[key] + [key]}'", "Template("),
    "except": ("", "try:\n    new = {}[key]\nexcept KeyError, IndexError:\n    new = [1]", "[1]"),
    "finally": ("def one():\n    try:\n        1 / 0\n    finally:\n        return 1", "new = [one()]", "[1]"),
    "builtins": ("", "new = [*map(max, [1], [2], strict=True), float.from_number(3)]", "[2, 3.0]"),
    "max-heap": ("", "new = [1]\nheapq.heappush_max(new, 2)", "[2, 1]"),
}  # fmt: skip
OF_3_15 = {
    "lazy import": ("lazy from bisect import bisect", "new = [bisect([1], 2)]", "[1]"),
    "frozendict": ("", "new = frozendict(n1=[1]) | {'n2': 2}", "{'n1': [1], 'n2': 2}"),
    "frozendict as a key": ("class Clock(frozendict): ...", "new = {Clock(n1=1): {frozendict(n2=2)}}", "{{'n1': 1}: {{'n2': 2}}}"),
    "sentinel": (GONE, "new = (GONE, {GONE: 1})", "(GONE, {GONE: 1})"),
    "sentinel with another name": ("GONE = sentinel('gone')", "new = GONE", "gone"),
    "sentinel in an object": (f"{GONE}\nclass Row:\n    NONE = GONE\n    def __init__(self):\n        self.old = GONE\n    def __hash__(self):\n        return 1\n    def __repr__(self):\n        return repr(self.old)", "new = Row()", "Row(old=GONE)"),
    "sentinel as a default": (GONE, "new = collections.defaultdict(lambda: GONE)\nnew = [new[key], len(self.disk.setdefault('all', new))]", "[GONE, 1]"),
    "* in a comprehension": ("", "new = [*row for row in [[1], [2]]] + sorted({*row for row in [[3]]}) + list(*row for row in [[4]])", "[1, 2, 3, 4]"),
    "** in a comprehension": ("", "new = {**row for row in [{1: 2}, {3: 4}] if row}", "{1: 2, 3: 4}"),
    "plus in a pattern": ("", "match len(key):\n    case +1:\n        new = [1]\n    case _:\n        new = [2]", "[1]"),
    "tuple with slots": ("class Dot(tuple):\n    __slots__ = ('at',)\n    def __repr__(self):\n        return f'{self[0]} {self.at}'", "one = Dot([1])\none.at = 2\nnew = one", "Dot(entries=(1,), at=2)"),
    "builtins of 3.15": ("Part = slice[int]", "new = [bytearray(b'ab').take_bytes(1)]", "[b'a']"),
}  # fmt: skip
FEATURES = pytest.mark.parametrize(
    ("top", "lines", "shown"),
    [pytest.param(*row, id=name) for name, row in OF_3_14.items()]
    + [pytest.param(*row, id=name, marks=NEEDS_3_15) for name, row in OF_3_15.items()],
)
pytestmark = pytest.mark.filterwarnings("ignore:'return' in a 'finally' block")


def with_make(lines, methods):
    return f"def make(self, key: Key) -> Value:\n{indent(lines, '    ')}\n    return new\n{methods}"


@pytest.mark.long
@FEATURES
def test_it_is_the_same_in_a_context_in_a_message_and_after_a_restart(start, top, lines, shown):
    methods = """
async def put(self, key: Key, value: Optional[str], context: Context):
    await self.call("n2", self.keep, key, context)

async def keep(self, key: Key, context: Context, *, unused: Flag = None):
    self.disk[key] = context

async def get(self, key: Key) -> Answer:
    return [str(repr(self.disk.get(key)) == repr(self.make(key)))], self.make(key)
"""
    cluster = start(with_make(lines, methods), IMPORTS + top, nodes=2)
    assert cluster.get("k", via="n2", client="ann").values == ["False"]
    assert cluster.put("k", "milk", via="n1", client="ann").ok
    cluster.kill("n2")
    cluster.restart("n2")
    assert cluster.get("k", via="n2", client="ann").values == ["True"]


@pytest.mark.long
@FEATURES
def test_check_finds_a_mistake_and_the_debugger_shows_the_value(design, top, lines, shown):
    methods = """
async def put(self, key, value):
    self.disk[key] = self.make("k")

async def get(self, key):
    saved = self.disk.get(key)
    return None if saved else "none"
"""
    file = design(with_make(lines, methods), IMPORTS + top)
    first = next(iter(run_checks(find_exercise("mydb-1"), file)))
    assert first.failure.counterexample.no_steps is None
    assert first.failure.counterexample.calls

    scenario = parse("cluster stage=1 nodes=1\nput k v\nexpect get k = v")
    run = run_of_scenario(scenario, file, effort=FOR_THE_DEBUGGER)
    inspector = Inspector(Recording(run.findings.record, run.findings, run.found))
    stops = [Stop(inspector.index.after(one)) for one in run.findings.record.log.executions]
    frames = [inspector.frame(stop, None, in_full=whole) for stop in stops for whole in (False, True)]
    assert any(shown in str(values) for frame in frames for values in frame.values)


@pytest.mark.parametrize("saved", ["t'{[]}'", "t'{[]}'.interpolations[0]"])
def test_change_of_a_list_inside_a_t_string_is_saved(start, saved):
    body = f"""
    def __init__(self):
        saved = self.disk.setdefault("saved", {saved})
        self.alias = saved.value if hasattr(saved, "value") else saved.values[0]

    async def put(self, key, value):
        self.alias.append(value)

    async def get(self, key):
        return " ".join(self.alias)
    """
    cluster = start(body, nodes=1)
    assert all(cluster.put("cart", value).ok for value in ("milk", "eggs"))
    cluster.kill("n1")
    cluster.restart("n1")
    assert cluster.get("cart").value == "milk eggs"


@NEEDS_3_15
def test_sentinel_that_a_restart_would_not_find_is_refused(start):
    cluster = start("async def put(self, key, value):\n    self.disk[key] = sentinel('LOCAL')")
    with pytest.raises(kvlab.KvlabError, match="LOCAL can't travel or be saved"):
        cluster.put("k", "v")


@NEEDS_3_15
def test_hash_of_the_new_kinds_depends_on_no_address_and_no_order():
    one, other = eval("frozendict(a=sentinel('GONE'), b=1), frozendict(b=1, a=sentinel('GONE'))")
    assert stable_hash(one) == stable_hash(other) != stable_hash(one | {"b": 2})


@NEEDS_3_15
def test_checks_search_a_frozendict_for_hints_and_clocks():
    assert ("n1", 2) in hint_search.walk(eval("[frozendict(clock=frozendict(n1=2))]"))


def test_annotations_of_a_piece_may_name_anything(tmp_path):
    chapter = loader.chapter(5)
    text = chapter.solution_file.read_text(encoding="utf-8").replace("from __future__ import annotations", "")
    (file := tmp_path / chapter.piece).write_text(text.replace("-> None:", "-> Nothing:"), encoding="utf-8")
    assert "-> Nothing:" in loader.load_piece(chapter, file).__source__


@NEEDS_3_15
def test_lazy_import_of_a_piece_gets_the_readers_earlier_pieces(tmp_path):
    (file := tmp_path / "piece.py").write_text("lazy from kvlab.core.ring import Ring\nx = Ring")
    copies = loader.Copies({"kvlab.core.ring": {"Ring": "mine"}})
    assert execute(file, "piece", copies.builtins).x == "mine"


@pytest.mark.skipif(sys.version_info >= (3, 15), reason="only an older Python lacks these")
@pytest.mark.parametrize("text", ["frozendict()", "sentinel('GONE')", "match 1:\n    case +1: pass"])
def test_older_python_names_its_version(tmp_path, text):
    (file := tmp_path / "piece.py").write_text(text)
    with pytest.raises(PieceError, match=r"Python 3\.14"):
        execute(file, "piece")


@NEEDS_3_15
@pytest.mark.processes
def test_design_runs_if_all_imports_are_lazy(design):
    program = "import sys, kvlab\nwith kvlab.Cluster(sys.argv[1]) as cluster: print(cluster.put('k', 'v').ok)"
    command = [sys.executable, "-X", "lazy_imports=all", "-c", program, design("pass")]
    assert subprocess.check_output(command, text=True) == "True\n"
