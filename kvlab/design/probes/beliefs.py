"""Ask @kvlab.alive about each peer, and report each change of its mind.

To wake an idle process costs more than the question. So a real node is mostly asked while it's awake anyway.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from kvlab.design.probes.side_effects import unnoticed
from kvlab.messages import NodeId
from kvlab.trace.events import UNKNOWN_BELIEF, Believed
from kvlab.usercode.load_file import PieceFailed
from kvlab.usercode.loop_guard import Endless
from kvlab.world.host import Host

SIMULATED_MS = 100
"""The time between two questions in the simulator."""
AWAKE_MS, ASLEEP_MS = 250, 1000
"""The same for a real node that gets messages or wakes up by itself, and for one that doesn't."""
PEERS_MAX = 12
"""With this many peers, questions around each message would take far longer than the design's own work."""
NO_SENDER = NodeId("")


class BeliefProbe:
    """A belief changes with the clock, or with a message."""

    def __init__(self, host: Host, belief: Callable[[NodeId], str], peers: list[NodeId]) -> None:
        self._host, self._belief, self._peers = host, belief, peers
        self._reported: dict[NodeId, str] = {}
        self._due_ms, self._is_stuck = 0.0, False
        self._timer: asyncio.TimerHandle | None = None
        self._has_few_peers = len(peers) < PEERS_MAX
        self.follows_messages = host.simulated and self._has_few_peers
        """Whether to ask before and after each message. A real node does while it doubts a peer."""

    async def run(self) -> None:
        while self._host.simulated:
            self.ask()
            await self._host.sleep(SIMULATED_MS if self._has_few_peers else AWAKE_MS)
        self._ask_and_set_timer()

    def ask_if_due(self) -> None:
        if not self._host.simulated and self._host.at_ms() >= self._due_ms:
            self._ask_and_set_timer()

    def _ask_and_set_timer(self) -> None:
        """Each question puts the timer off, so it wakes only a node that does nothing else."""
        if self._timer is not None:
            self._timer.cancel()
        self._timer = asyncio.get_running_loop().call_later(ASLEEP_MS / 1000, self._ask_and_set_timer)
        self.ask()

    def ask(self, told_by: NodeId = NO_SENDER) -> None:
        """`told_by`: all that has happened since the last question is a message of that node."""
        self._due_ms = self._host.at_ms() + AWAKE_MS
        if (beliefs := unnoticed(self._host, self._beliefs)) == self._reported:
            return
        for peer, belief in beliefs.items():
            if belief != self._reported.get(peer):
                self._host.note(Believed, peer, belief, told_by)
        self._reported = beliefs
        if not self._host.simulated:
            self.follows_messages = "failed" in beliefs.values()

    def _beliefs(self) -> dict[NodeId, str]:
        return {peer: self._about(peer) for peer in self._peers}

    def _about(self, peer: NodeId) -> str:
        if self._is_stuck:
            return UNKNOWN_BELIEF
        try:
            return self._belief(peer)
        except PieceFailed:
            return UNKNOWN_BELIEF
        except Endless as endless:
            self._is_stuck = True
            self._host.fault(endless.error)
            return UNKNOWN_BELIEF
