"""What kvlab finds in your file, and what it says if the file doesn't load."""

import sys
import time
from pathlib import Path

import pytest

import kvlab
from kvlab.design import examples
from kvlab.design.loader import declared
from kvlab.promises import Fault
from kvlab.usercode.load_file import PieceError, execute

OLD_PYTHON = "Python 3.14" if sys.version_info < (3, 15) else "Python"


@pytest.mark.parametrize(
    ("text", "line", "ending"),
    [
        ("\nimport my_helpers", 2, "you only need the standard library and what the starter imports"),
        ("raise ModuleNotFoundError('gone')", 1, "loading this file raises ModuleNotFoundError: gone"),
        ("raise KeyError", 1, "loading this file raises KeyError"),
        ("if True:\n    one = = 1", 2, "Python can't read this: invalid syntax\n    one = = 1"),
        ("lazy import = 1", 1, f"{OLD_PYTHON} can't read this: invalid syntax\n    lazy import = 1"),
        ("\nreturn 1", 2, "\n    return 1"),
        ('one = """a', 1, 'was never closed, and this one closes it\n    one = """a'),
        ("from kvlab.usercode.load_file import PieceError as E\nraise E('a.py', 7, 'its own')",
         7, "7: its own"),
    ],
)  # fmt: skip
def test_a_file_that_does_not_load_says_why_and_leaves_no_module(tmp_path, text, line, ending):
    (path := tmp_path / "piece.py").write_text(text)
    with pytest.raises(PieceError) as caught:
        execute(path, "piece")
    assert caught.value.line == line
    assert str(caught.value).endswith(ending)
    assert "piece" not in sys.modules


def test_a_broken_edit_leaves_the_module_that_has_loaded(tmp_path):
    (path := tmp_path / "piece.py").write_text("one = 1")
    loaded = execute(path, "piece")
    path.write_text("1 / 0")
    with pytest.raises(PieceError):
        execute(path, "piece")
    assert sys.modules["piece"] is loaded


def test_an_edit_is_loaded_also_if_the_times_of_its_file_cannot_show_it(tmp_path, monkeypatch):
    (path := tmp_path / "piece.py").write_text("one = 1")
    stat, real = path.stat(), Path.stat
    monkeypatch.setattr(Path, "stat", lambda self, **how: stat if self == path else real(self, **how))
    monkeypatch.setattr(time, "time", lambda: stat.st_ctime + 1)
    assert execute(path, "piece").one == 1
    path.write_text("one = 2")
    assert execute(path, "piece").one == 2


def test_a_syntax_error_without_its_text_names_only_the_line(tmp_path):
    (path := tmp_path / "piece.py").write_text("")

    def refusing(*_):
        raise SyntaxError("too deep")

    with pytest.raises(PieceError, match=r"^piece.py: Python can't read this: too deep$") as caught:
        execute(path, "piece", compiler=refusing)
    assert caught.value.line == 0


def test_the_last_node_of_a_file_runs_also_if_another_class_follows(design):
    path = design("survives = ['loss', 'restart']")
    path.write_text(f"{path.read_text()}\nclass Helper:\n    pass\n")
    stage = declared(path)
    assert stage.path == "Mine"
    assert {promise.under for promise in stage.promises} == {(Fault.LOSS, Fault.RESTART)}


def test_a_restart_says_that_an_edit_has_removed_the_node(design):
    with kvlab.Cluster(path := design("pass"), nodes=1) as cluster:
        cluster.kill("n1")
        path.write_text("import kvlab\n")
        with pytest.raises(kvlab.UserError, match=r"no longer has a class with `kvlab\.Node` as its base"):
            cluster.restart("n1")


def test_a_stage_names_the_class_that_its_file_lacks(tmp_path):
    text = (Path(__file__).parents[1] / "stages/eleventh.py").read_text(encoding="utf-8")
    (path := tmp_path / "stage.py").write_text(text, encoding="utf-8")
    name = declared(path).path
    path.write_text(f"{text}\ndel {name}\n", encoding="utf-8")
    with pytest.raises(kvlab.UserError, match=f"expected a class {name}, but there is none"):
        kvlab.Cluster(path, nodes=3)


def test_an_installed_package_has_the_examples_inside(tmp_path, monkeypatch):
    (tmp_path / "kvlab/docs").mkdir(parents=True)
    monkeypatch.setattr(examples, "__file__", str(tmp_path / "kvlab/design/examples.py"))
    assert examples.example("abd") == tmp_path / "kvlab/docs/designs/abd.py"


def test_a_node_that_your_own_unit_test_makes_has_no_caller():
    assert kvlab.Node().caller is None
