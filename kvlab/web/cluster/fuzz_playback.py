"""The first faults of a run of the fuzzer, as a film on the cluster (scenario_playback.py).

A run has many keys and about a hundred requests. The film replays its beginning, and shows one key: each
kill, restart or cut, and the next request that ends after it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.fuzz.plan import Plan
from kvlab.script.commands import Add, At, Command, Cut, Delete, Get, Heal, Kill, Partition, Put, Restart
from kvlab.script.parse import Line, Scenario
from kvlab.script.step_result import Step
from kvlab.web.cluster import simulation
from kvlab.web.cluster.fuzz_sentences import sentence_of
from kvlab.web.cluster.scenario_playback import ScenarioFilm, later, mark
from kvlab.web.cluster.scene_schema import DrawnScene, Sentence
from kvlab.web.run_scenario import play

FAULTS_SHOWN = 4
AFTER_MS = 1000
"""How long the replay goes on after its last fault, for one more request."""

DRAWN_FAULTS = Kill | Restart | Partition | Cut | Heal
REQUESTS = Put | Get | Delete


def film_of(plan: Plan) -> dict[str, Any] | None:
    """Return the film of a run that has passed. None: it has no fault or no request to draw."""
    timeline = sorted([*plan.operations, *plan.fault_lines], key=lambda at: at.ms)
    faults = [at for at in timeline if isinstance(at.command, DRAWN_FAULTS)][:FAULTS_SHOWN]
    if not any(isinstance(at.command, Kill | Partition | Cut) for at in faults):
        return None
    beginning = [at for at in timeline if at.ms <= faults[-1].ms + AFTER_MS]
    if (key := _busiest_key([at for at in beginning if at.ms >= faults[0].ms])) is None:
        return None
    joins = [at for at in beginning if isinstance(at.command, Add)]  # the picture needs room for them
    with _running_the_pieces(plan.config()):
        film = ScenarioFilm(_scenario([plan.cluster, Get(key), *joins]))
    (first,) = film.opening
    scenes, awaits_a_request = [first], False

    def watch(step: Step) -> None:
        nonlocal awaits_a_request
        command = later(step.command)
        is_fault = any(command is at.command for at in faults)
        if not is_fault and not (isinstance(command, REQUESTS) and command.key == key):
            return
        if step.skipped or (is_fault and step.error):
            return
        scene = film.opening[film.cut(mark(command), sentence_of(step))]
        if is_fault:
            scenes.append(_since(scene, scene.to_ms))
        elif awaits_a_request:
            scenes.append(_since(scene, max(scene.from_ms, step.at_ms - simulation.TRAVEL_MS)))
        elif len(scenes) == 1:  # the film begins with the cluster before its first fault
            scenes[0] = replace(_since(scene, scene.to_ms), act=first.act)
        awaits_a_request = is_fault

    play(_scenario([plan.cluster, *plan.losses, *beginning]), film.shop.world, watch=watch)
    film.opening = scenes
    return film.begin()


def _busiest_key(lines: Sequence[At]) -> bytes | None:
    keys = Counter(at.command.key for at in lines if isinstance(at.command, REQUESTS))
    return max(keys, key=keys.__getitem__, default=None)


def _scenario(commands: Sequence[Command]) -> Scenario:
    return Scenario("fuzz", tuple(Line(number, str(one), one) for number, one in enumerate(commands, 1)))


def _since(scene: DrawnScene, at_ms: float) -> DrawnScene:
    """Leave out what began before this moment: the scene's sentence isn't about that."""
    *_, then = (frame for frame in scene.frames if frame.t <= at_ms)
    return replace(
        scene,
        from_ms=at_ms,
        frames=[replace(then, t=at_ms), *(frame for frame in scene.frames if frame.t > at_ms)],
        flights=[flight for flight in scene.flights if flight.sent >= at_ms],
        receipts=[receipt for receipt in scene.receipts if receipt.begins >= at_ms],
        said=[Sentence(at_ms, scene.said[0].text)],
    )


@contextmanager
def _running_the_pieces(config: ClusterConfig) -> Iterator[None]:
    """Let a figure that begins now run the reader's pieces, if this cluster does."""
    before = dict(simulation.own_code)
    if config.own_code is not None:
        simulation.own_code[config.number] = config.own_code
    try:
        yield
    finally:
        simulation.own_code.clear()
        simulation.own_code.update(before)
