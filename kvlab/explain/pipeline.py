"""Explain a scenario in which a design fails.

Invariant: this raises nothing but a Ctrl-C. The failure is certain before we begin, and must not get lost.
"""

from __future__ import annotations

from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.design.node_host import NodeHost
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.explanation import NONE_FOUND, Explanation, NoSteps
from kvlab.explain.recording.replay import Replay, Reported, replayed
from kvlab.explain.text.fit_to_page import page_of
from kvlab.script.parse import Scenario
from kvlab.script.run import config_of
from kvlab.world.host import host_class


def explain(
    scenario: Scenario,
    config: ClusterConfig | None = None,
    *,
    reported: Reported | None = None,
    passed: bool = False,
    starter: str = "",
) -> Explanation | NoSteps | None:
    """Return the steps, or why there are none. Return None unless a `kvlab.Node` starts and fails.

    If you have `reported` a failure, you get the steps of that one, or none.
    With `passed`, explain the last operation even if no line fails.
    With the text of a `starter`, also show the variables that the design adds to it.
    """
    try:
        replay = replay_of(scenario, config, reported=reported, passed=passed)
        if not isinstance(replay, Replay):
            return replay
        why = page_of(Findings(replay, starter))
    except Exception as error:
        return NoSteps.after(error)
    return why if why.moments else NONE_FOUND


def replay_of(
    scenario: Scenario,
    config: ClusterConfig | None = None,
    *,
    reported: Reported | None = None,
    passed: bool = False,
    follow: bytes | None = None,
) -> Replay | NoSteps | None:
    """Do the first part of `explain`: record the run. With a key to `follow`, also one that passes."""
    config = config or config_of(scenario)
    if not issubclass(host_class(config), NodeHost):
        return None
    stage = replace(stages.find(config.stage), host="node")  # a project's host would count the steps
    return replayed(scenario, replace(config, stage=stage), reported, passed, follow)
