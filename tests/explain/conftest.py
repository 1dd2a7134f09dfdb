import pytest

from kvlab.explain.analysis.classify import crash_of, violation_of
from kvlab.explain.pipeline import counterexample_of, explain
from kvlab.explain.recording.replay import run_world
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from kvlab.world.sim import SimWorld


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
        scenario = scenario_of(methods, lines, before)
        world = SimWorld(config := config_of(scenario))
        failure = run_world(scenario, world).report.failure
        violation = crash_of(world.fault) if world.fault else violation_of(failure)
        found = counterexample_of(violation, scenario, config, **more)
        assert found.no_steps is None
        return found

    return run
