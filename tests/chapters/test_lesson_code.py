"""A lesson shows only the reader's kind of Python. It's real code, and only a part."""

import inspect
import re

import pytest

import kvlab
from kvlab.core import raft
from kvlab.course.chapters import chapter
from kvlab.course.mydb.step import mydb
from tests.chapters.lessons import FENCE, ROOT

each_chapter = pytest.mark.parametrize("number", range(1, 10))
NOT_FROM_OUR_SOLUTION = (1, 2)
"""These chapters show a server that is still wrong. A test below runs each."""
PRESCRIBED_METHODS = {"__init__", "run", "put", "get", "replicas", "alive"}


def main_text(number):
    return chapter(number).file("lesson.md").read_text(encoding="utf-8")


def snippets(number):
    return [block["text"] for block in FENCE.finditer(main_text(number)) if block["info"] == "python"]


def lines_of(code):
    """Return the lines without their indentation. Three dots stand for lines that are left out."""
    return [line for line in map(str.strip, code.splitlines()) if line and not line.startswith("...")]


def solution_of(number):
    return lines_of(mydb(number).solution_file.read_text(encoding="utf-8"))


@each_chapter
def test_main_text_has_no_code_of_our_database(number):
    included = re.findall(r'--8<-- "([^":]+\.py)', main_text(number))
    assert set(included) <= {"docs/designs/chapter_0.py", "chapters/01_hashmap/write_cost.py"}
    assert re.findall(r"```pycon|(?:from|import) kvlab\.\w+", main_text(number)) == []


def test_chapter_10_includes_only_our_rule_for_commits():
    lines, first = inspect.getsourcelines(raft.committed)
    included = re.findall(r'--8<-- "(.+)"', main_text(10))
    assert included == [f"kvlab/core/raft.py:{first}:{first + len(lines) - 1}"]


@pytest.mark.parametrize("number", range(1, 11))
def test_no_title_of_a_code_block_is_a_path(number):
    assert re.findall(r'title="[^"]*/[^"]*"', main_text(number)) == []


@pytest.mark.parametrize("number", range(3, 10))
def test_lesson_and_task_call_no_method_that_only_our_solution_names(number):
    """Chapter 2 suggests names, where the reader writes their first method for other servers."""
    ours = set(re.findall(r"def (\w+)", "\n".join(solution_of(number)))) - PRESCRIBED_METHODS
    text = main_text(number) + (ROOT / f"chapters/mydb/mydb-{number}.toml").read_text(encoding="utf-8")
    assert ours.intersection(re.findall(r"(?:self\.|def |`(?=\w+`))(\w+)", text)) == set()


@pytest.mark.parametrize("number", [number for number in range(1, 10) if number not in NOT_FROM_OUR_SOLUTION])
def test_snippets_are_lines_of_our_solution_in_their_order(number):
    for snippet in snippets(number):
        rest = iter(solution_of(number))
        assert [line for line in lines_of(snippet) if line not in rest] == []


@each_chapter
def test_snippets_leave_more_than_half_of_the_step_to_the_reader(number):
    added = set(solution_of(number)) - set(lines_of(mydb(number).starter_text))
    shown = added & set(lines_of("".join(snippets(number))))
    assert len(shown) < len(added) / 2


def test_server_of_chapter_1_loses_the_cart_in_a_restart(tmp_path):
    [server] = snippets(1)
    (tmp_path / "cache.py").write_text(f"import kvlab\n{server}", encoding="utf-8")
    with kvlab.Cluster(tmp_path / "cache.py", nodes=1) as cluster:
        assert cluster.put("cart:42", "milk").ok
        assert cluster.get("cart:42").value == "milk"
        cluster.kill("n1")
        cluster.restart("n1")
        assert cluster.get("cart:42").value is None


def test_put_of_chapter_2_reaches_all_servers_on_a_good_day(tmp_path):
    [methods] = snippets(2)
    get = "    async def get(self, key):\n        return self.store.get(key)\n"
    code = f"import kvlab\nclass Copies(kvlab.Node):\n{methods}\n{get}"
    (tmp_path / "copies.py").write_text(code, encoding="utf-8")
    with kvlab.Cluster(tmp_path / "copies.py", nodes=3) as cluster:
        assert cluster.put("cart:42", "milk", via="n1").ok
        assert [cluster.get("cart:42", via=node).value for node in ("n1", "n2", "n3")] == ["milk"] * 3
