"""Do one run of an attack. Each read in its scenario must find the last acknowledged write, or fail."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.check.durability import stale_reads
from kvlab.course.engine.harness import CheckedCluster
from kvlab.course.projects.attacks.final_reads import old_read, read_at_every_server
from kvlab.course.projects.attacks.message_faults import Arrival, Message, Move, Seen, with_moves
from kvlab.course.projects.attacks.scenario import Lines
from kvlab.messages import Frame, kind
from kvlab.promises import LINEAR
from kvlab.script.commands import Check, Command, Get

LOOK_MS = 20
"""How often to look whether all customers have their answers."""


def play(shop: CheckedCluster, lines: Lines, moves: Sequence[Move]) -> Seen:
    """Raises CheckFailed."""
    _follow(shop, lines.setup)
    before = len(shop.session.history)
    seen = _play_scenario(shop, lines.scenario, moves)
    shop.wait(LOOK_MS)
    while shop.session.is_waiting:  # each customer gives up in the end
        shop.wait(LOOK_MS)
    history = shop.session.history
    # No `expect` can stand for a read that was begun. But an old read is never linearizable.
    if LINEAR in shop.requirements.promises or any(read in history[before:] for read in stale_reads(history)):
        shop.do(Check(LINEAR))
    read_at_every_server(shop)
    _follow(shop, lines.ending)
    return seen


def _play_scenario(shop: CheckedCluster, scenario: Sequence[Command], moves: Sequence[Move]) -> Seen:
    seen, world = Seen([], []), shop.world

    def note(sender: str, receiver: str, frame: Frame) -> None:
        line, after_ms = len(seen.began_ms) - 1, int(world.at_ms() - seen.began_ms[-1])
        if line < len(scenario) and receiver in world.up():
            seen.arrivals.append(Arrival(line, after_ms, Message(kind(frame.body), sender, receiver)))

    world.network.on_arrival = note
    for commands in with_moves(scenario, moves):
        seen.began_ms.append(world.at_ms())
        for command in commands:
            _follow(shop, [command])
            if isinstance(command, Get) and (failure := old_read(shop)):
                raise failure
    world.network.on_arrival = None
    return seen


def _follow(shop: CheckedCluster, commands: Sequence[Command]) -> None:
    for command in commands:
        shop.do(command)
        shop.raise_if_failed(shop.last_step.failure)
