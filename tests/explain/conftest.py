import pytest

from kvlab.script.validate import validated
from tests.explain.small import explain


@pytest.fixture
def design(tmp_path):
    """Write a design with these methods. `before` stands in front of its class."""

    def write(methods, before=""):
        path = tmp_path / "mine.py"
        lines = [line for line in methods.splitlines() if line]
        head = ["import kvlab", *before.splitlines(), "class Mine(kvlab.Node):"]
        path.write_text("\n".join([*head, *lines, ""]), encoding="utf-8")
        return path

    return write


@pytest.fixture
def scenario_of(design):
    def write(methods, lines, before="", cluster=""):
        text = "\n".join([f"cluster stage=mine.py nodes=3 timeout=200ms {cluster}", *lines.split("; ")])
        folder = design(methods, before).parent
        (folder / "a.scenario").write_text(text, encoding="utf-8")
        return validated(text, folder=folder)

    return write


@pytest.fixture
def explained(scenario_of):
    def run(methods, lines, before="", cluster="", **more):
        return explain(scenario_of(methods, lines, before, cluster), **more)

    return run


@pytest.fixture
def found_in(scenario_of):
    def run(methods, lines, before="", **more):
        found = explain(scenario_of(methods, lines, before), **more)
        assert found.no_steps is None
        return found

    return run
