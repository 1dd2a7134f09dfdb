"""Cache the cluster's state after a setup that loads many keys.

Undo, the solution and the replay with the fix each need a new cluster, and a thousand writes take most of a
second. So the load runs once, and later clusters restore its snapshot. They lack its events and history.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any, NamedTuple, cast

from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.copies import Dot, Key, Siblings
from kvlab.course.breaking.attempt import Attempt
from kvlab.errors import Outcome
from kvlab.messages import NodeId
from kvlab.script.client import SeenValues
from kvlab.script.commands import Load
from kvlab.script.parse import Line, Scenario
from kvlab.stages.s06_clocks import ClocksNode
from kvlab.trace.events import NodeFault
from kvlab.world.host import Host


class NodeSnapshot(NamedTuple):
    copies: list[tuple[Key, Siblings]]
    actors: int
    last_dots: dict[Key, Dot]


class Snapshot(NamedTuple):
    nodes: dict[NodeId, NodeSnapshot]
    seen: dict[tuple[str, Key], SeenValues]
    at_s: float
    random: tuple[Any, ...]  # the network's


_snapshots: dict[str, Snapshot] = {}


def run_setup(attempt: Attempt, scenario: Scenario) -> None:
    """Run a level's opening. If that begins with a load that has run before, restore its result."""
    cluster, first, *rest = scenario.lines
    is_fill = isinstance(first.command, Load) and first.command.fill is not None
    if not is_fill or not _only_fills_stores(attempt):
        attempt.run(scenario.lines)
        return
    name = _name_of(attempt.world.config, first)
    if name in _snapshots:
        attempt.world.run(_restore(attempt, _snapshots[name]))
    else:
        attempt.run([cluster, first])
        if _has_worked(attempt):
            _snapshots[name] = _take(attempt)
    attempt.run(rest)


def _only_fills_stores(attempt: Attempt) -> bool:
    """Return whether a finished write leaves nothing else behind: no copy in flight, and none on a disk."""
    config, stage = attempt.world.config, attempt.world.stage
    return stage.trees and not stage.calls and config.w == config.n and not config.durable


def _name_of(config: ClusterConfig, load: Line) -> str:
    """Return all that the load's result depends on. It never reads, so a cure may have another R."""
    files = [] if config.own_code is None else config.own_code.files.values()
    return repr((replace(config, r=None), load.command, [Path(file).read_bytes() for file in files]))


def _has_worked(attempt: Attempt) -> bool:
    has_failed = any(isinstance(event, NodeFault) for event in attempt.events)
    return not has_failed and all(write.outcome is Outcome.OK for write in attempt.session.history)


def _take(attempt: Attempt) -> Snapshot:
    world, nodes = attempt.world, {}
    for name in world.up():
        node = cast("ClocksNode", world.host(name).node)
        copies = list(node.store.items(world.now_ms()))
        nodes[name] = NodeSnapshot(copies, node.actors.begun, dict(node.actors.last))
    return Snapshot(nodes, dict(attempt.session.seen), world.loop.now, world.network.random.getstate())


async def _restore(attempt: Attempt, snapshot: Snapshot) -> None:
    world = attempt.world
    await world.sleep(snapshot.at_s - world.loop.now)
    for name, node in snapshot.nodes.items():
        life = world.network.lives[name]
        life.context.copy().run(_restore_node, life.host, node)
    attempt.session.seen.update(snapshot.seen)
    world.network.random.setstate(snapshot.random)


def _restore_node(host: Host, snapshot: NodeSnapshot) -> None:
    """Report only the last copy. Its event has the number of keys."""
    node, now_ms = cast("ClocksNode", host.node), host.now_ms()
    node.actors.begun, node.actors.last = snapshot.actors, dict(snapshot.last_dots)
    for count, (key, copy) in enumerate(snapshot.copies, start=1):
        host.watched = count == len(snapshot.copies)
        node.store.put(key, copy, now_ms)
