"""Which changes a line allows, and which lines of a file a sheet shows."""

import ast

import pytest

from kvlab.course.mydb.mutation.listing import needed_lines, numbered
from kvlab.course.mydb.mutation.mutants import mutants_by_line, new_lines
from kvlab.course.mydb.solutions import solution_text


def all_mutants(text):
    return [one for line in mutants_by_line(text, range(1000)).values() for one in line]


def changes(line):
    text = f"R, LONG_MS, F = 2, 500, 2.0\nasync def f():\n  for _ in ():\n    {line}\n"
    return {one.new for one in all_mutants(text) if one.line == 4}


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("if ready: x = y", {"if True: x = y", "if False: x = y"}),
        ("x = [a for a in b if a]", {"x = [a for a in b if True]", "x = [a for a in b if False]"}),
        ('x = a["é"] < b  # why', {"x = True", "x = False", 'x = a["é"] > b', 'x = a["é"] <= b'}),
        ("x = a not in b", {"x = True", "x = False", "x = a in b"}),
        ("x = (a or b)==(c)", {"x = True", "x = False", "x = (a or b)!=(c)", "x = (a)==(c)", "x = (b)==(c)"}),
        ("x = a or b", {"x = a", "x = b"}),
        ("x = a | b", {"x = a", "x = b"}),
        ("x = a + 1", {"x = a"}),
        ("x = max(a, b)", {"x = a", "x = b", "x = min(a, b)"}),
        ("x = merged(a, b)", {"x = a", "x = b"}),
        ("x = zip(a, b)", set()),
        ("x = Version(a, b)", set()),
        ("x = send(owed(a, b))", set()),
        ("x = 3", {"x = 1", "x = 2", "x = 4"}),
        ("x = self.R", {"x = 1", "x = 3"}),
        ("x = F", set()),
        ("x = self.now()", {"x = 0"}),
        ("x = f(need=len(a))", {"x = f(need=1)", "x = f(need=2)", "x = f(need=3)"}),
        ("x = f(need=R)", {"x = f(need=1)", "x = f(need=3)"}),
        ("await self.sleep(LONG_MS)", {"await self.sleep(50000)"}),
        ("await self.keep(a)", {"pass"}),
        ("del a[b]", {"pass"}),
        ("a[b] = c", {"pass"}),
        ("continue", {"pass"}),
        ("print(a < b)", set()),
        ("x = f'{a < b}'", set()),
    ],
)
def test_line_has_these_mutants(line, expected):
    assert changes(line) == expected


def test_only_a_part_on_one_line_is_changed():
    text = "self.send(\n    a,\n    need=2,\n)\n"
    assert [(one.line, one.new) for one in all_mutants(text)] == [(3, "need=1,"), (3, "need=3,")]


@pytest.mark.long
def test_each_mutant_is_python_and_differs_in_its_line_alone():
    text = solution_text(9)
    mutants = all_mutants(text)
    assert len(mutants) == len(set(mutants)) > 100
    for one in mutants:
        changed = one.applied_to(text)
        rows = enumerate(zip(text.split("\n"), changed.split("\n"), strict=True), 1)
        assert [number for number, (old, new) in rows if old != new] == [one.line]
        assert ast.parse(changed)


def test_line_is_new_unless_only_its_indent_or_its_comment_is():
    assert new_lines("if a:\n    b()  # why\nc()\n\nd()\nd()\n", "b()\nc()  # old\nd()\n") == {1, 5, 6}
    assert new_lines("a()\nb()\n", "a()\nc(") == {2}
    assert mutants_by_line("a()\nb()\n", {2}).keys() == {2}


FILE = '''\
BASE: int = 1
W = BASE + 1
UNUSED = 5
@dataclass
class Copy:
    value: str
class Db:
    async def put(self):
        """Two are enough."""
        self.ask(W,
            # really
            Copy)
    def ask(self): self.far()
    def far(self):
        pass
    def run(self):
        self.loop()
    def loop(self):
        self.repair()
    @staticmethod
    def repair():
        pass
    def never_ran(self):
        self.repair()
    def added(self):
        pass
'''


def test_listing_has_what_the_questions_need_and_nothing_else():
    ran = {9, 10, 13, 15, 17, 19, 22, 26}
    lines = needed_lines(FILE, ran, new={22, 24, 26}, changed=[22])
    assert lines == (1, 2, 4, 5, 6, 7, 8, 10, 12, 13, 16, 17, 18, 19, 20, 21, 22, 25, 26)
    assert 3 in needed_lines(FILE, ran, new={3}, changed=[3])


UNUSUAL = '''\
from bisect import bisect as find
import sys
if sys.version_info > (3, 10):
    LIMIT = 3
else:
    LIMIT = 4
try:
    SPARE = 1
except Exception:
    pass
if __name__ == "__main__":
    key = 1
class Db(
    Node,
):
    r"""A reason."""
    async def put(self, key):
        R"""Another
        reason."""
        ("and one in parentheses")
        "a text"; self.store[key] = find(LIMIT)
'''


def test_listing_has_a_whole_class_head_and_a_constant_from_an_if_but_no_kind_of_docstring():
    lines = needed_lines(UNUSUAL, ran={1, 2, 3, 4, 7, 8, 11, 13, 17, 21}, new={21}, changed=[21])
    assert lines == (1, 3, 4, 5, 6, 13, 14, 15, 17, 21)


def test_empty_row_stands_before_each_definition_but_the_first():
    rows = [row for _, row in numbered(FILE, (18, 19, 20, 21))]
    assert rows == [
        " 18     def loop(self):",
        " 19         self.repair()",
        "",
        " 20     @staticmethod",
        " 21     def repair():",
    ]
