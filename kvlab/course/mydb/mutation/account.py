"""Tell a mutant's run in a few sentences, as a report tells a failure."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from kvlab.course import restrictions
from kvlab.course.mydb.harness import CART
from kvlab.course.mydb.mutation.mutants import Mutant
from kvlab.explain.no_steps import ANOTHER_WAY, NoSteps
from kvlab.explain.pipeline import replay_of, story_of_replay
from kvlab.explain.recording.replay import Replay
from kvlab.script.commands import StartCluster
from kvlab.script.parse import parse

NEAR = 10
"""How many lines from the change an effect may be. One further away would only distract."""


def account_of(scenario_text: str, file: Path) -> tuple[str, ...]:
    """Return the sentences, or one that says why there are none. This runs the file twice."""
    scenario = parse(scenario_text, "the question")
    try:
        with restrictions.around(file):
            config = StartCluster(str(file), scenario.cluster.given).config()
            replay = replay_of(scenario, config, follow=CART.encode())
        if isinstance(replay, Replay):
            return tuple(event.text for event in story_of_replay(replay))
    except Exception as error:  # the answer is certain, and must not get lost
        replay = NoSteps.after(error)
    return (f"The steps of this run are missing: {(replay or ANOTHER_WAY).reason}",)


def effects_of(mutant: Mutant, text: str, before: set[int], after: set[int]) -> Iterator[str]:
    """Name the nearest line that only runs `before` the change, and the nearest that only runs `after` it."""
    rows = text.split("\n")
    for lines, words in ((before - after, "never runs"), (after - before, "runs too")):
        if near := [line for line in sorted(lines) if line and 0 < abs(line - mutant.line) <= NEAR]:
            line = min(near, key=lambda line: abs(line - mutant.line))
            yield f"With the change, line {line} {words}: `{rows[line - 1].strip()}`."
