"""The workbench: let the fuzzer try the node that a reader has typed into the page.

The page calls `save`, and then `fuzz` for one seed after the other, or `day` for one of the seven bad days of
dynamo.py. Its button Run belongs to the debugger (debugger/api.py).
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from kvlab import stages
from kvlab.design.examples import day_text
from kvlab.design.loader import WARNINGS, declared
from kvlab.errors import KvlabError
from kvlab.explain.analysis.classify import crash_of, violation_of
from kvlab.explain.events.selection import Recording
from kvlab.explain.pipeline import collecting_recordings, counterexample_of, unexplained
from kvlab.explain.violation import Crash, Violation
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.script.parse import Scenario, ScriptError
from kvlab.script.run import config_of
from kvlab.script.validate import validated
from kvlab.usercode.loop_guard import Guard
from kvlab.web import run_scenario
from kvlab.web.debugger.api import problem_of
from kvlab.web.debugger.failure_summary import summary_of
from kvlab.web.debugger.schema import RunView
from kvlab.web.debugger.session_store import view_of_failure
from kvlab.world.sim import SimWorld


class Workbench:
    """An answer with a `problem` says why the reader's code can't run, and in which `line`."""

    file = Path("mine.py")

    def save(self, text: str) -> dict[str, Any]:
        """Take this text as the design from now on."""
        if not self.file.exists() or self.file.read_bytes() != text.encode():
            self.file.write_bytes(text.encode())
        try:
            declared(self.file)
        except KvlabError as error:
            return problem_of(error)
        return next(({"warning": str(one)} for one in WARNINGS.get(self.file.absolute(), ())), {})

    def fuzz(self, seed: int) -> dict[str, Any]:
        """Return how many `runs` passed. If one fails, add that `run`.

        If they leave a promise undecided, `inconclusive` says so.
        """
        runs, tally = 0, FuzzStatistics(stages.find(declared(self.file)))
        with collecting_recordings() as recordings:
            for judged in find_counterexample(search(hurried(declared(self.file)), [seed])):
                if judged.kind is Kind.OURS:
                    return {"problem": judged.headline, "line": 0}
                if judged.failed:
                    return {"runs": runs, "run": view_of_fuzzing(judged, self.file, recordings)}
                runs += judged.kind is Kind.HOLDS
                tally.add(judged)
        return {"runs": runs} | ({"inconclusive": tally.inconclusive} if tally.inconclusive else {})

    def day(self, number: int) -> dict[str, Any]:
        """Return the day's `lines`. Add its `run` if it fails, or else what it has `printed`."""
        lines = day_text(number, str(self.file))
        try:
            with Guard([self.file.absolute()]):
                return {"lines": lines} | _outcome_of(validated(lines, f"day {number}"))
        except ScriptError as error:
            first = error.problems[0]
            headline = f"`{first.line}` can't run: {first.message}"
            return {"lines": lines, "run": RunView(headline=headline, has_failed=True)}
        except KvlabError as error:
            return problem_of(error)


def _outcome_of(scenario: Scenario) -> dict[str, Any]:
    world = SimWorld(config_of(scenario))
    world.tell_prints()
    failure = run_scenario.play(scenario, world).failure
    violation: Violation
    if world.crash:
        violation = crash_of(world.fault) if world.fault else Crash(error=world.crash)
    elif failure is not None:
        violation = violation_of(failure)
    else:
        return {"printed": world.print_log.prints()}
    with collecting_recordings() as recordings:
        found = counterexample_of(violation, scenario, config_of(scenario))
    if found.no_steps:
        found = replace(found, printed=world.print_log.prints())
    return {"run": view_of_failure(found, recordings, summary_of(found))}


def view_of_fuzzing(judged: Judged, file: Path, recordings: Sequence[Recording]) -> RunView:
    """Return the view of a run in which the fuzzer has made a design fail."""
    found = judged.counterexample
    if found is None:
        found = replace(unexplained(judged.violation, file), headline=judged.headline, printed=judged.printed)
    return view_of_failure(found, recordings, summary_of(found))
