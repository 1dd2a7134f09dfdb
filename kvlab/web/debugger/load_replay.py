"""Run a check's scenario with a load again, and return a frame of the load figure for each of its samples.

The run has the check's seed and step budget, so it goes as it did there. No line is traced.
"""

from __future__ import annotations

from pathlib import Path

import msgspec

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.run_checks import cluster_of
from kvlab.explain.text.violations import headline_for
from kvlab.facts.load import LoadFigures, summarize
from kvlab.script.commands import StartCluster
from kvlab.script.parse import parse
from kvlab.script.run import run_scenario
from kvlab.trace.events import SAMPLE_MS, AnyEvent, LoadSampled, NodeFault
from kvlab.web.load_figure import LoadFrame


class LoadReplay(msgspec.Struct, frozen=True, kw_only=True):
    """Each frame covers only its own `frame_ms`."""

    frames: list[LoadFrame]
    frame_ms: int = SAMPLE_MS
    patience_ms: int | None
    problem: str
    """What has ended the run early, such as a crash."""


def has_load(scenario: str) -> bool:
    return bool(scenario and parse(scenario).timed_loads)


def replay(exercise: DesignExercise, file: Path, text: str) -> LoadReplay:
    """Run the scenario in `text` on this file, up to the end of its loads. Raises PieceError."""
    scenario = parse(text)
    config = StartCluster(cluster_of(exercise, file, seed=1).stage, scenario.cluster.given).config()
    samples: list[LoadSampled] = []
    faults: list[NodeFault] = []
    problem = ""

    def collect(event: AnyEvent) -> None:
        if type(event) is NodeFault:
            faults.append(event)
        elif type(event) is LoadSampled and not faults:
            samples.append(event)

    try:
        with CheckRun(exercise, config).new_cluster() as cluster:
            cluster.world.watch(collect, traffic=False)
            cluster.world.run(run_scenario(scenario.up_to_last_timeline(), cluster.world))
            cluster.raise_if_failed()
    except CheckFailed as failure:
        problem = headline_for(failure.violation)
    # The last sample ends with the last customer. If it's very short, its rates are chance.
    samples = [sample for sample in samples if sample.at_ms - sample.since_ms >= SAMPLE_MS / 2]
    frames = [_frame_of(sample, samples[0].since_ms, is_over=sample is samples[-1]) for sample in samples]
    return LoadReplay(frames=frames, patience_ms=scenario.timed_loads[0].patience, problem=problem)


def _frame_of(sample: LoadSampled, began_ms: float, *, is_over: bool) -> LoadFrame:
    summary, seconds = summarize([sample]), round((sample.at_ms - began_ms) / 1000, 2)
    return LoadFrame.of(summary, seconds=seconds, is_over=is_over, said=_sentence_of(summary))


def _sentence_of(summary: LoadFigures) -> str:
    """Only count. One sample is too short to name a bottleneck."""
    longest = max(summary.servers, key=lambda server: server.queued, default=None)
    said = "All queues are empty."
    if longest and longest.queued:
        said = f"{longest.node} has the longest queue: {longest.queued} waiting."
    if summary.counts.retried:
        said += f" Besides the new requests, {summary.retry_rate:.0f} retries a second arrive."
    return said
