"""The workbench: run the node that a reader has typed into the page, and let the fuzzer try it.

The page calls `save`, and then `begin` and `act` as for any figure, or `fuzz` for one seed after the other,
or `day` for one of the seven bad days of dynamo.py.
"""

from __future__ import annotations

from collections import deque
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from kvlab import stages
from kvlab.design.examples import day_text
from kvlab.design.loader import WARNINGS, declared
from kvlab.errors import KvlabError
from kvlab.explain.analysis.classify import crash_of, violation_of
from kvlab.explain.pipeline import counterexample_of
from kvlab.explain.violation import Crash, Violation
from kvlab.fuzz import report
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.script.commands import StartCluster
from kvlab.script.parse import Scenario, ScriptError
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from kvlab.trace import events as e
from kvlab.usercode.load_file import PieceError
from kvlab.usercode.loop_guard import Guard
from kvlab.web import run_scenario
from kvlab.web.cluster.design_figure import PHONES, DesignFigure
from kvlab.web.cluster.figure_spec import FigurePlan
from kvlab.world.sim import SimWorld

FILE = Path("mine.py")
PLAN = FigurePlan(
    task="These servers run your node. Try to break it.",
    how="Click a server to kill or restart it, or a cable to cut it.",
    config={},
    phones=PHONES,
)
NODES, NODES_TO_PLACE = 3, 5
"""The servers of the picture. A design that names its replicas gets more, so some are none."""
PRINTS_MAX = 200
"""How many of the last printed lines the page shows."""


class Workbench:
    """An answer with a `problem` says why the reader's code can't run, and in which `line`."""

    file, plan = FILE, PLAN

    def __init__(self) -> None:
        self._prints: deque[e.Said] = deque(maxlen=PRINTS_MAX)

    def save(self, text: str) -> dict[str, Any]:
        """Take this text as the design from now on."""
        if not self.file.exists() or self.file.read_bytes() != text.encode():
            self.file.write_bytes(text.encode())
        try:
            declared(self.file)
        except KvlabError as error:
            return problem_of(error)
        return next(({"warning": str(one)} for one in WARNINGS.get(self.file.absolute(), ())), {})

    def begin(self) -> dict[str, Any]:
        try:
            nodes = NODES_TO_PLACE if stages.find(declared(self.file)).places else NODES
            plan = replace(
                self.plan, config={"nodes": nodes} | self.plan.config, on_print=self._prints.append
            )
            self._figure = DesignFigure(plan, self.file.absolute())
        except KvlabError as error:
            return problem_of(error) | self._printed()
        if (fault := self._figure.fault) is not None:
            return {"problem": fault.error, "line": fault.line} | self._printed()
        return self._figure.begin() | self._printed()

    def act(self, **details: Any) -> dict[str, Any]:
        if details.get("at_ms") is not None:  # the cluster starts again, and so do its prints
            self._prints.clear()
        return self._figure.act(**details) | self._printed()

    def _printed(self) -> dict[str, Any]:
        return {"printed": [f"{one.at_ms:6.0f} ms  {one.node}  {one.text}" for one in self._prints]}

    def fuzz(self, seed: int) -> dict[str, Any]:
        """Return how many `runs` passed. If one fails, add its `headline`, `diagram` and `run`.

        If they leave a promise undecided, `inconclusive` says so.
        """
        runs, tally = 0, FuzzStatistics(stages.find(declared(self.file)))
        for judged in find_counterexample(search(hurried(declared(self.file)), [seed])):
            if judged.kind is Kind.OURS:
                return {"runs": runs, "headline": judged.headline}
            if judged.failed:
                replay = f"kvlab fuzz {self.file} --seeds {seed}..{seed}"
                return {"runs": runs, "headline": judged.headline} | failure_of(judged, replay, self.file)
            runs += judged.kind is Kind.HOLDS
            tally.add(judged)
        return {"runs": runs} | ({"inconclusive": tally.inconclusive} if tally.inconclusive else {})

    def day(self, number: int) -> dict[str, Any]:
        """Return the day's `lines`. If it fails, add its `headline`, and if we can, its `run`."""
        lines = day_text(number, str(self.file))
        self._prints.clear()
        try:
            with Guard([self.file.absolute()]):
                failure = self._failure_of_day(validated(lines, f"day {number}"))
        except ScriptError as error:
            first = error.problems[0]
            failure = {"headline": f"`{first.line}` can't run: {first.message}"}
        except KvlabError as error:
            return problem_of(error) | self._printed()
        return {"lines": lines} | failure | self._printed()

    def _failure_of_day(self, scenario: Scenario) -> dict[str, Any]:
        world, faults = SimWorld(config_of(scenario)), list[e.NodeFault]()

        def note(event: e.AnyEvent) -> None:
            if isinstance(event, e.Said) and event.node:
                self._prints.append(event)
            elif isinstance(event, e.NodeFault):
                faults.append(event)

        world.tell_prints()
        world.watch(note, traffic=False)
        failure = run_scenario.play(scenario, world).failure
        violation: Violation
        if world.crash:
            violation = crash_of(faults[0]) if faults else Crash(error=world.crash)
        elif failure is not None:
            violation = violation_of(failure)
        else:
            return {}
        why = counterexample_of(violation, scenario, config_of(scenario))
        found = {
            "line": faults[0].line if faults else 0,
            "headline": f"{why.headline} {why.no_steps or ''}".strip(),
        }
        return found | {"run": _for_the_board(scenario, self.file)} if why.explanation else found


def problem_of(error: KvlabError) -> dict[str, Any]:
    return {"problem": str(error), "line": error.line if isinstance(error, PieceError) else 0}


def _for_the_board(scenario: Scenario, file: Path) -> dict[str, str]:
    """Return the `run` that `Game.open` can play. Only a run with an explanation is certain to replay."""
    commands = StartCluster(file.name, scenario.cluster.given), *scenario.commands[1:]
    return {"file": file.name, "scenario": "".join(f"{command}\n" for command in commands)}


def failure_of(judged: Judged, replay: str, file: Path) -> dict[str, Any]:
    """A crash has a `line`. A failure without steps has no `run`. A node that can't start is a `problem`."""
    found: dict[str, Any] = {"diagram": report.counterexample(judged, replay, diagram=True)}
    scenario = judged.plan.scenario()
    if judged.why:
        found["run"] = _for_the_board(scenario, file)
    elif judged.repeats:
        try:
            with Guard([file.absolute()]):
                run_scenario.play(scenario, SimWorld(judged.plan.config()))
        except KvlabError as error:
            return problem_of(error)
    if judged.no_steps is not None:
        found["headline"] = f"{judged.headline.rstrip('.')}. {judged.no_steps}"
    return found | {"line": next((one.line for one in judged.events if isinstance(one, e.NodeFault)), 0)}
