"""For generated programs, all that stands next to a line agrees with what Python really had.

The oracle runs the same method without kvlab. It has a probe around each expression, and uses no tracer.
"""

import ast
import sys
import textwrap
from collections import OrderedDict
from copy import deepcopy
from random import Random
from types import SimpleNamespace

import pytest

from kvlab.explain.pipeline import replay_of
from kvlab.explain.text.executions import ExecutionWords
from tests.helpers.seeds import each_seed

METHODS = """
    async def put(self, key, value):
        self.work()
    async def get(self, key):
        return None
    def bump(self, table):
        table["a"] = table.pop("a", 0) + 1
        return 1
    def work(self):
        x = y = self.count = 1
        own = dict(a=1, b=0)
        self.table = dict(a=1, b=1)
        self.order = OrderedDict(a=0, b=1)
        alias = self.order
        self.disk.update(a=1, b=1)
"""
GRAMMAR = {
    "KEY": ["'a'", "'b'"],
    "DICT": ["own", "alias", "self.table", "self.order", "self.disk"],
    "NAME": ["x", "y", "self.count"],
    "TERM": [
        *("NAME", "NAME", "1", "True", "1.0", "0", "0.1", "DICT.get(KEY, 0)", "DICT.get(KEY, 0)"),
        *("DICT.pop(KEY, 1)", "DICT.setdefault(KEY, 2)", "self.bump(DICT)", "(y := TERM)"),
        "sum([one + x for one in DICT.values()])",
    ],
    "VALUE": ["TERM", "TERM", "TERM + TERM", "TERM and TERM", "TERM if TERM else TERM"],
    "TEST": ["VALUE", "TERM < TERM", "KEY in DICT", "(TERM\n  or TERM)"],
    "SIMPLE": [
        *("NAME = VALUE", "NAME += VALUE", "DICT[KEY] = VALUE", "DICT[KEY] = VALUE", "...", "pass"),
        *("self.table = dict(reversed(self.table.items()))", "self.disk['a'] = self.disk.pop('a', 1)"),
        *("KEY in alias and alias.move_to_end(list(alias)[0])", "x = own.pop('a', 1) + own.get('a', 5)"),
    ],
}
BLOCKS = [
    "if TEST:\nBLOCK",
    "if TEST:\nBLOCK\nelif TEST:\nBLOCK\nelse:\nBLOCK",
    "for key in list(DICT):\nBLOCK",
    "for key in list(DICT):\n    if TEST:\n        break\nBLOCK",
    "for key in list(DICT):\n    if TEST:\n        continue\nBLOCK\nelse:\nBLOCK",
    "try:\nBLOCK\nfinally:\nBLOCK",
    "while own.pop(KEY, 0):\n    ...",
    "try:\n    if DICT[KEY]:\n        SIMPLE\nexcept KeyError:\nBLOCK",
    "try:\n    if next(filter(None, [TERM])):\n        SIMPLE\nexcept StopIteration:\nBLOCK",
]


def statements(random, count, depth):
    text = "\n".join(random.choice(BLOCKS) if random.random() < depth / 5 else "SIMPLE" for _ in range(count))
    while symbol := next((symbol for symbol in GRAMMAR if symbol in text), None):
        text = text.replace(symbol, random.choice(GRAMMAR[symbol]), 1)
    while "BLOCK" in text:
        block = statements(random, random.randint(1, 2), depth - 1)
        text = text.replace("BLOCK", textwrap.indent(block, "    "), 1)
    return text


def written(value):
    return repr(dict(value.items()) if isinstance(value, dict) else value)


class Probes(ast.NodeTransformer):
    def visit(self, tree):
        text = ast.unparse(tree) if isinstance(tree, ast.expr) else ""
        self.generic_visit(tree)
        match tree:
            case ast.If() | ast.While():
                tree.test = self.probe(f"oracle.decides(oracle.begins({tree.lineno}))", tree.test)
            case ast.For():
                tree.iter = self.probe(f"oracle.turns(oracle.begins({tree.lineno}))", tree.iter)
            case ast.Assign() | ast.AugAssign() | ast.Expr() | ast.Pass() | ast.Break() | ast.Continue():
                return [*ast.parse(f"oracle.begins({tree.lineno})").body, tree]
            case ast.expr(ctx=ast.Load()) | ast.Call():
                return self.probe(f"oracle.sees({text!r})", tree)
        return tree

    def probe(self, call, last_argument):
        tree = ast.parse(call, mode="eval").body
        tree.args.append(last_argument)
        return tree


class Oracle:
    """Has an entry for each statement that `work` runs."""

    def __init__(self, source):
        self.entries = []
        design = ast.parse(source).body[-1]
        design.bases = []
        Probes().visit(design.body[-1])
        names = {"oracle": self, "OrderedDict": OrderedDict}
        exec(ast.unparse(design), names)
        node = names["Mine"]()
        node.disk = {}
        node.work()

    def begins(self, line, depth=1):
        before = deepcopy(dict(sys._getframe(depth).f_locals))  # noqa: SLF001
        before["disk"] = before["self"].disk
        self.entries.append(SimpleNamespace(line=line, before=before, seen={}, outcome=""))
        return line

    def sees(self, text, value):
        self.entries[-1].seen.setdefault(text, written(value))
        return value

    def decides(self, _, value):
        self.entries[-1].outcome = str(bool(value))
        return value

    def turns(self, line, values):
        seen = self.entries[-1].seen  # Python evaluates the header only once
        for value in values:
            yield value
            self.begins(line, depth=2)
            self.entries[-1].seen = seen
        self.entries[-1].outcome = "the loop ends" if values else "runs 0 times"


def check(words, execution, real, after):
    code, outcome = words.code(execution.statement)[0], words.outcome(execution)
    if outcome == "no change":
        assert written(real.before["disk"]) == written(after["disk"]) or "bump" in code
    else:
        assert real.outcome == ("" if outcome.startswith("raises") else outcome)
    for value in words.values(execution) if outcome != "the loop ends" else ():
        if value.is_operand:
            assert value.text == (real.seen.get(value.name) or written(eval(value.name, real.before)))
        elif value.text == "(deleted)":
            with pytest.raises(KeyError):
                eval(value.name, after)
        else:
            assert value.text == written(eval(value.name or code.split(" = ")[0], after))


@pytest.mark.long
@each_seed(50, fixed=(1, 2, 4))
def test_each_value_and_outcome_is_what_python_had(scenario_of, seed):
    methods = METHODS + textwrap.indent(statements(Random(seed), 60, depth=2) + "\npass", " " * 8)
    scenario = scenario_of(methods, "put k milk; expect get k = milk", "from collections import OrderedDict")
    record = replay_of(scenario).record
    words, real = ExecutionWords(record, {}, room=200), Oracle("\n".join(record.log.source.lines)).entries
    work = next(call for call in record.log.calls if call.function.name == "work")
    executions = [one for one in work.executions if not words.code(one.statement)[0].startswith("except")]
    assert [one.statement.line for one in executions] == [entry.line for entry in real]
    variables = {}
    for execution, entry, following in zip(executions, real, real[1:], strict=False):
        print(*words.code(execution.statement), words.values(execution))  # the last one has failed
        check(words, execution, entry, following.before)
        variables |= execution.assigned | execution.aliased
        assert all(written(value) == written(following.before[name]) for name, value in variables.items())
