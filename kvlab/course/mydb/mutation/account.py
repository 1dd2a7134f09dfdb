"""Tell a mutant's run in a few sentences, as a report tells a failure."""

from __future__ import annotations

from pathlib import Path

from kvlab.course.mydb.harness import CART
from kvlab.course.runner import restrictions
from kvlab.explain.no_steps import NoSteps
from kvlab.explain.pipeline import replay_of, story_of_replay
from kvlab.script.commands import StartCluster
from kvlab.script.parse import parse


def account_of(scenario_text: str, file: Path) -> tuple[str, ...]:
    """Return the sentences, or one that says why there are none. This runs the file twice."""
    scenario = parse(scenario_text, "the question")
    with restrictions.around(file):
        config = StartCluster(str(file), scenario.cluster.given).config()
        replay = replay_of(scenario, config, follow=CART.encode())
    if replay is None or isinstance(replay, NoSteps):
        return (f"kvlab can't tell this run: {replay.reason if replay else 'its servers did not start.'}",)
    return tuple(event.text for event in story_of_replay(replay))
