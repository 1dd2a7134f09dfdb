"""A reader who makes their class by hand, or runs its file with Python, hears what to do instead."""

import asyncio
import runpy
import sys
import traceback
from importlib.util import module_from_spec, spec_from_file_location
from types import SimpleNamespace

import pytest

import kvlab
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.design.examples import example

STARTER = example("chapter_0").read_text(encoding="utf-8")


@pytest.fixture
def save(tmp_path):
    def saved(name, text=STARTER):
        (file := tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text, encoding="utf-8")
        return file

    return saved


@pytest.fixture
def imported(monkeypatch):
    def load(file):
        spec = spec_from_file_location(file.stem, file)
        monkeypatch.setitem(sys.modules, file.stem, module := module_from_spec(spec))
        spec.loader.exec_module(module)
        return module

    return load


@pytest.fixture
def python(capsys):
    """Run a file as `python FILE` does, and return what it has printed."""

    def run(file):
        runpy.run_path(str(file), run_name="__main__")
        return "".join(capsys.readouterr())

    return run


@pytest.mark.parametrize(
    "line",
    [
        "self.store[key] = value", "self.store[key]", "del self.store[key]", "key in self.store",
        "len(self.store)", "iter(self.store)", "self.disk.get(key)", "self.disk.log.append(key)", "self.me",
        "self.nodes", "self.peers", "self.random", "self.now()", "await self.call('n1', self.get, key)",
    ],
)  # fmt: skip
def test_node_that_was_made_by_hand_points_to_a_cluster(save, imported, line):
    node = imported(save("shop.py", STARTER.replace("pass", line, 1))).Dynamo()
    with pytest.raises(AttributeError) as raised:
        asyncio.run(node.put("cart", "milk"))
    assert traceback.format_exception(raised.value)[-1] == (
        "AttributeError: `Dynamo()` makes a node outside a cluster, so it has no store, disk, peers or "
        "clock. To try your class, start it with kvlab.Cluster('shop.py')\n"
    )


@pytest.mark.parametrize(
    ("tests", "is_named"), [("kvlab.Cluster('mydb_5.py')", True), ("check('mydb-5')", False), (None, False)]
)
def test_error_names_the_tests_only_if_they_have_an_example(save, imported, tests, is_named):
    if tests:
        save("mydb/mydb-5/test_mydb_5.py", tests)
    with pytest.raises(AttributeError) as raised:
        imported(save("mydb/mydb-5/mydb_5.py")).Dynamo().store.get("cart")
    assert str(raised.value).endswith("mydb/mydb-5/test_mydb_5.py") == is_named


def test_node_that_was_made_by_hand_still_runs_methods_that_need_no_cluster():
    class Ring(kvlab.Node):
        def __init__(self, tokens=1):
            self.carts, self.tokens = self.store, tokens

        def owner(self, key):
            return self.nodes[self.hash(key) % len(self.nodes)]

    node = Ring(tokens=2)
    assert (node.caller, hasattr(node, "me"), hasattr(Ring, "me")) == (None, False, False)
    node.nodes = ["n7"]
    assert (node.owner("cart"), node.tokens) == ("n7", 2)


@pytest.mark.parametrize("chapter", range(1, 10))
def test_python_on_a_new_starter_says_what_to_type(save, python, chapter):
    text = example(SOLUTION_NAMES[chapter - 1]).read_text(encoding="utf-8")
    assert python(save(f"mydb/mydb-{chapter}/mydb_{chapter}.py", text)) == (
        f"mydb_{chapter}.py only defines a class. To run it on a cluster, type:\n"
        f"    kvlab watch mydb-{chapter}\n"
    )


@pytest.mark.parametrize("name", ["mydb/mydb-5/my shop.py", "backup/mydb-5/mydb_5.py"])
def test_python_on_another_design_names_the_lab_once(save, python, name):
    file = save(name, f"{STARTER}\nif False:\n    import typing\nclass Second(Dynamo): ...\n")
    (_, command) = python(file).splitlines()
    assert command.replace("'", "") == f"    kvlab lab {file}"


@pytest.mark.parametrize(
    "program",
    ["if __name__ == '__main__':\n    print('mine')", "print('mine')", "for _ in [1]: print('mine')"],
)
def test_file_with_its_own_program_prints_only_what_that_prints(save, python, program):
    assert python(save("mydb/mydb-1/mydb_1.py", f"{STARTER}\n{program}\n")) == "mine\n"


def test_program_whose_file_is_gone_still_defines_its_class(tmp_path, monkeypatch, capsys):
    monkeypatch.setitem(sys.modules, "__main__", SimpleNamespace(__file__=str(tmp_path / "gone.py")))
    type("Dynamo", (kvlab.Node,), {"__module__": "__main__"})
    assert capsys.readouterr() == ("", "")


def test_importing_a_design_prints_nothing(save, imported, capsys):
    imported(save("mine.py"))
    assert capsys.readouterr() == ("", "")
