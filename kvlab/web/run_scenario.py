"""Run a scenario in the page, as `kvlab run FILE --world sim` does in a terminal."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import kvlab
from kvlab.errors import UserError
from kvlab.script.commands import Predict, Say
from kvlab.script.parse import Scenario, ScriptError
from kvlab.script.run import Report, run_scenario
from kvlab.script.step_result import Step
from kvlab.script.unused_faults import warning
from kvlab.script.validate import validated
from kvlab.web.cluster.scenario_playback import ScenarioFilm, mark
from kvlab.world.sim import SimWorld
from kvlab.world.world import World

STEPS_MAX = 600_000
"""The longest run, in steps of the simulator. A browser needs about half a minute for that."""

PACKAGE = Path(kvlab.__file__).parent


def text(path: str) -> str:
    """Return the scenario of this path, such as `chapters/05_quorum/weak.scenario`."""
    for root in (PACKAGE, PACKAGE.parent):
        if (root / path).is_file():
            return (root / path).read_text(encoding="utf-8")
    raise UserError(f"this page doesn't have {path}")


def run(text: str, name: str) -> dict[str, Any]:
    """Run this text. Return a row for each command, and how it ended."""
    rows: list[dict[str, Any]] = []
    try:
        scenario = validated(text, name, trusted=False)  # it may come from a link
        film = ScenarioFilm(scenario)
        film.shop.default_client = "Ann"

        def watch(step: Step) -> None:
            if not isinstance(step.command, Say | Predict):  # what they say was shown already
                scene = film.cut(mark(step.command), f"{with_names(step)}: {step.text or 'done'}")
                rows.append(row(step) | {"scene": scene})

        def say(said: str) -> None:
            rows.append({"said": said, "scene": film.cut("", said)})

        report = play(scenario, film.shop.world, watch=watch, say=say)
    except ScriptError as error:
        problems = [{"line": one.number, "text": one.line, "why": one.message} for one in error.problems]
        return {"rows": rows, "problems": problems}
    except UserError as error:
        return {"rows": rows, "problems": [{"line": 0, "text": "", "why": str(error)}]}
    shown = {"rows": rows, "film": film.begin()}
    if report.failure is None:
        but = f" {warning(report.idle, scenario)}" if report.idle else ""
        return shown | {"end": f"Everything is as expected.{but}"}
    failure = report.failure
    end = f"Line {failure.line} fails. Expected: {failure.expected}. Found: {failure.found}."
    if failure.likely:
        end += f" {failure.likely}."
    return shown | {"end": end, "proof": [str(operation) for operation in failure.witness]}


def play(scenario: Scenario, world: SimWorld, **watchers: Any) -> Report:
    """Run a scenario, with these arguments of `run_scenario`. Raises UserError if it's too long."""

    async def main(world: World) -> Report:
        async with world:
            return await run_scenario(scenario, world, **watchers)

    running = world.submit(main)
    while not running.done() and world.steps < STEPS_MAX:
        world.step()
    if not running.done():
        raise UserError("This run is too long for a page. Run it in a terminal.")
    return running.result()


def with_names(step: Step) -> str:
    """Return a step's command with the names that the picture has: `n2` in place of `cart:42#out`."""
    names = dict(step.nodes)
    return " ".join(names.get(word, word) for word in str(step.command).split(" "))


def row(step: Step) -> dict[str, Any]:
    """Return what a step did, as the page shows it."""
    return {
        "line": step.line,
        "at": f"{step.at_ms / 1000:.2f}s",
        "command": with_names(step),
        "text": step.text,
        "state": "wrong" if step.failure else str(step.outcome or ""),
    }
