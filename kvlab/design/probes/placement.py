"""Ask @kvlab.replicas about a sample of keys. facts/design/placement.py finds the ring in the answers."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from kvlab.copies import Key
from kvlab.design.probes.side_effects import unnoticed
from kvlab.messages import NodeId
from kvlab.trace.events import SAMPLE_KEYS, Placed
from kvlab.usercode.loop_guard import Endless
from kvlab.world.host import Host

KEYS_AT_ONCE = 20
"""After this many, a real node looks at its messages. A method may build its whole ring for each key."""
MEMBERS_MAX, ASKED_IN_A_LARGE_CLUSTER = 12, 3
"""In a cluster with more members, only the first few are asked. All of a hundred would take ten seconds."""


def is_asked(node: NodeId, members: Sequence[NodeId]) -> bool:
    return len(members) <= MEMBERS_MAX or node in members[:ASKED_IN_A_LARGE_CLUSTER]


async def report_placement(host: Host) -> bool:
    """Return False if the method never returns."""
    answers: list[tuple[NodeId, ...]] = []
    step = len(SAMPLE_KEYS) if host.simulated else KEYS_AT_ONCE
    for start in range(0, len(SAMPLE_KEYS), step):
        if start:
            await host.sleep(1)
        try:
            answers += unnoticed(host, partial(_answers, host, SAMPLE_KEYS[start : start + step]))
        except Endless as endless:
            host.fault(endless.error)
            return False
    lists = {answer: number for number, answer in enumerate(dict.fromkeys(answers))}
    host.note(Placed, tuple(lists), tuple(lists[answer] for answer in answers))
    return True


def _answers(host: Host, keys: Sequence[Key]) -> list[tuple[NodeId, ...]]:
    return [host.placed(key) for key in keys]
