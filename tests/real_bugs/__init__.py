import sys
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.script.parse import Scenario, parse_line
from kvlab.script.run import config_of, run_scenario
from kvlab.usercode.settrace_cleanup import stop_tracing
from kvlab.world.sim import START_MS, SimWorld
from kvlab.world.sim.loop import life
from tests.helpers.variants import design_files
from tests.real_bugs.wrong_acts import WRONG_ACTS

HERE = Path(__file__).parent
WRONG = [path for path in design_files(HERE, "*/*") if path.parent.name != "right"]
"""The designs with a bug. Each folder is a group."""


def right_twin(wrong: Path) -> Path:
    """Return the design without the bug. It has the same name, or else the name's first word."""
    same = HERE / "right" / wrong.name
    return same if same.exists() else same.with_stem(wrong.stem.split("_")[0])


def without_the_bug(scenario: str, wrong: Path) -> str:
    """Return the text of a scenario with the right twin in place of this wrong design."""
    cluster, rest = scenario.split("\n", 1)
    return f"{replace(parse_line(cluster), stage=str(right_twin(wrong)))}\n{rest}"


class WrongAct(NamedTuple):
    node: str
    ms: float
    line: int


def faulty_lines(wrong: Path) -> dict[int, str]:
    """Return the number of each line of the bug, with the condition under which it does harm."""
    return {
        number: condition
        for number, line in enumerate(wrong.read_text(encoding="utf-8").splitlines(), 1)
        for beginning, condition in WRONG_ACTS[wrong.stem].items()
        if line.strip().startswith(beginning)
    }


def wrong_acts(wrong: Path, scenario: Scenario):
    """Run the scenario. Return each time that a line of the bug did harm, and the run's report."""
    conditions = faulty_lines(wrong)
    world, nodes, acts = SimWorld(config_of(scenario)), {}, []

    def trace(frame, event, _):
        if frame.f_code.co_filename != world.stage.file or life.get() is None:
            return None
        if frame.f_code.co_name == "__init__":
            nodes[life.get().node] = frame.f_locals["self"]
        if event == "line" and frame.f_lineno in conditions and not frame.f_code.co_name.startswith("<"):
            more = {"nodes": nodes.values(), "ms": world.at_ms(), "START_MS": START_MS}
            if eval(conditions[frame.f_lineno], frame.f_globals | frame.f_locals | more):
                acts.append(WrongAct(life.get().node, world.at_ms(), frame.f_lineno))
        if event == "return":
            stop_tracing(frame)
            return None
        return trace

    async def main():
        async with world:
            return await run_scenario(scenario, world)

    tracer = sys.gettrace()
    sys.settrace(trace)
    try:
        return acts, world.run(main())
    finally:
        sys.settrace(tracer)
