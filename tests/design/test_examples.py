"""The designs that come with the book, `kvlab new`, and the page that describes a node."""

import doctest
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

import kvlab
from kvlab.cli import main
from kvlab.course.projects.project import find
from kvlab.course.projects.registry import PROJECTS
from kvlab.design.class_checks import DECLARED
from kvlab.design.examples import EXAMPLES, example
from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried, search
from kvlab.promises import Fault

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs/node.md").read_text(encoding="utf-8")
RUNS = re.findall(r'```python title="mine.py"\n(.*?)```\n\n```pycon\n(.*?)```', PAGE, re.DOTALL)


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(("node", "session"), RUNS, ids=[re.findall(r"class (\w+)", n)[-1] for n, _ in RUNS])
def test_example_on_the_page_prints_what_the_page_shows(node, session):
    Path("mine.py").write_text(node, encoding="utf-8")
    told = []
    examples = doctest.DocTestParser().get_doctest(session, {"kvlab": kvlab}, "node.md", None, 0)
    assert doctest.DocTestRunner(verbose=False).run(examples, out=told.append).attempted
    assert "".join(told) == ""


def test_page_names_all_that_a_node_has_and_runs_all_its_examples():
    names = {name for name in (*vars(kvlab.Node), *kvlab.Node.__annotations__) if not name.startswith("_")}
    assert not [name for name in names if not re.search(rf"(self\.|def |`){name}\b", PAGE)]
    words = [*DECLARED["promises"], *DECLARED["survives"], *EXAMPLES]
    assert not [word for word in words if f"`{word}`" not in PAGE]
    assert len(RUNS) == PAGE.count("```python")


@pytest.mark.parametrize("name", EXAMPLES)
def test_new_writes_a_node_that_runs(name):
    done = CliRunner().invoke(main, ["new", "my design.py", "--from", name])
    assert "`kvlab lab 'my design.py'`" in done.output
    assert Path("my design.py").read_bytes() == example(name).read_bytes()
    with kvlab.Cluster("my design.py", nodes=3) as cluster:
        assert cluster.put("cart", "milk", via="n2").ok
        assert cluster.get("cart", via="n3").value == "milk"


@pytest.mark.parametrize("name", PROJECTS)
def test_new_writes_a_project_for_a_teacher(name):
    done = CliRunner().invoke(main, ["new", "huge.toml", "--from", name])
    assert "`kvlab reset huge.toml" in " ".join(done.output.split())
    assert find("huge.toml").checks == find(name).checks


@pytest.mark.parametrize(
    ("file", "said"),
    [
        ("mine.py", "exists already"),
        ("mine", "ends with .py"),
        ("huge.toml", "always-open, too-big or gift-card"),
        ("huge.py --from too-big", "ends with .toml"),
        ("kvlab.py", "in place of kvlab"),
        ("far/mine.py", "there is no folder far"),
    ],
)
def test_new_refuses_and_changes_no_file(file, said):
    Path("mine.py").write_text("my work", encoding="utf-8")
    done = CliRunner().invoke(main, ["new", *file.split()])
    assert (done.exit_code, said in " ".join(done.output.split())) == (2, True), done.output
    assert [path.read_text(encoding="utf-8") for path in Path().iterdir()] == ["my work"]


@pytest.mark.corpus
@pytest.mark.parametrize("name", ["abd", "chain"])
@pytest.mark.long
def test_right_example_survives_a_seed(name):
    assert not [run.headline for run in search(hurried(declared(example(name))), [1]) if run.failed]


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "faults"), [("majority", None), ("one_server", [Fault.DELAY, Fault.DUPLICATION])]
)
def test_fuzzer_breaks_what_the_lesson_says(name, faults):
    runs = search(hurried(declared(example(name))), range(1, 21), faults=faults)
    assert next(run for run in runs if run.failed).violated == "linearizable"


def test_a_design_runs_with_its_ending_in_capitals():
    Path("MINE.PY").write_bytes(example("abd").read_bytes())
    with kvlab.Cluster("MINE.PY", nodes=3) as cluster:
        assert cluster.put("cart", "milk").ok
