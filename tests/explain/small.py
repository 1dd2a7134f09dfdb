"""The smallest wrong design, and a run that breaks it. Its lines begin at line 3."""

from kvlab.explain.analysis.classify import crash_of, violation_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.pipeline import counterexample_of, replay_of
from kvlab.explain.recording.replay import run_world
from kvlab.explain.text.report import report_rows
from kvlab.explain.text.words import name_of, short
from kvlab.script.run import config_of
from kvlab.world.sim import SimWorld

COPIES = """
    async def put(self, key, value):
        await self.majority(self.keep, key, value)
    async def get(self, key):
        return self.store.get(key)
    async def keep(self, key, value):
        self.store[key] = value
"""
STALE = "partition n3 | n1 n2; put k milk via n1; get k via n3; check linearizable"


def explain(scenario, **more):
    """Return the counterexample of a scenario that fails."""
    world = SimWorld(config := config_of(scenario))
    failure = run_world(scenario, world).report.failure
    violation = crash_of(world.fault) if world.fault else violation_of(failure)
    return counterexample_of(violation, scenario, config, **more)


def story(found):
    return [event.text for event in found.events]


def at_the_end(scenario, node):
    """Return a node's variables at the failure, as an explanation would write them."""
    findings = Findings(replay_of(scenario))
    return {name_of(variable): short(value) for variable, value in findings.state(findings.end)[node].items()}


def shown(found):
    """Return the lines that have room in a report, by their code."""
    text = "\n".join(row.text for row in report_rows(found))
    calls = [call for call in found.calls if not call.is_extra]
    return {line.code[0]: line for call in calls for line in call.lines if line.code[0] in text}


def values(line):
    return {value.name: value.text for value in line.values}
