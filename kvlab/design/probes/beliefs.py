"""Ask @kvlab.alive about each peer, and report each change of its mind."""

from __future__ import annotations

from collections.abc import Callable

from kvlab.design.probes.side_effects import unnoticed
from kvlab.messages import NodeId
from kvlab.trace.events import UNKNOWN_BELIEF, Believed
from kvlab.usercode.load_file import PieceFailed
from kvlab.usercode.loop_guard import Endless
from kvlab.world.host import Host

ASK_EVERY_MS = 100
NO_SENDER = NodeId("")


class BeliefProbe:
    """A belief changes with the clock, or with a message."""

    def __init__(self, host: Host, belief: Callable[[NodeId], str], peers: list[NodeId]) -> None:
        self._host, self._belief, self._peers = host, belief, peers
        self._reported: dict[NodeId, str] = {}
        self._is_stuck = False

    async def run(self) -> None:
        while True:
            self.ask()
            await self._host.sleep(ASK_EVERY_MS)

    def ask(self, told_by: NodeId = NO_SENDER) -> None:
        """`told_by`: all that has happened since the last question is a message of that node."""
        beliefs = unnoticed(self._host, self._beliefs)
        for peer, belief in beliefs.items():
            if belief != self._reported.get(peer):
                self._host.note(Believed, peer, belief, told_by)
        self._reported = beliefs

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
