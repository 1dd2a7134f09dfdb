"""Report whom a client's request asks, and which answers count."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import count
from typing import Any

import msgspec

from kvlab.design.rpc import Calls, Invoke, Invoked, Question
from kvlab.errors import OperationError
from kvlab.messages import NodeId
from kvlab.trace.events import Answered, Asked
from kvlab.world.host import Host


class Heard(msgspec.Struct, frozen=True):
    """A call or an answer that has reached this node."""

    sender: NodeId
    method: str
    is_result: bool
    at_ms: float


class ProbedCalls(Calls):
    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.last_heard: Heard | None = None
        self._numbers = count(1)

    def _question(
        self, request: Invoke, timeout_ms: float | None, peers: Sequence[NodeId], need: int | None
    ) -> Question:
        ask = super()._question(request, timeout_ms, peers, need)
        if not self.host.op:
            return ask
        number = next(self._numbers)
        self.host.note(Asked, number, request.called, tuple(peers), need)
        return _Tally(self.host, ask, number, len(peers), need).ask

    async def _ask(self, request: Invoke, limit_ms: int | None, peer: NodeId) -> Invoked:
        reply = await super()._ask(request, limit_ms, peer)
        self._hear(peer, request, is_result=True)
        return reply

    def _invoked(self, sender: NodeId, request: Invoke) -> Any:
        self._hear(sender, request, is_result=False)
        return super()._invoked(sender, request)

    def _hear(self, sender: NodeId, request: Invoke, *, is_result: bool) -> None:
        if sender != self.host.me:
            self.last_heard = Heard(sender, request.called, is_result, self.host.at_ms())


class _Tally:
    """Counts the answers to one call as `Calls.many` does. It also sees those that come too late."""

    def __init__(self, host: Host, ask: Question, number: int, peers: int, need: int | None) -> None:
        self._host, self._ask, self._number = host, ask, number
        self._lacking = peers if need is None else need
        self._may_fail = peers if need is None else peers - need

    async def ask(self, peer: NodeId) -> Invoked:
        try:
            reply = await self._ask(peer)
        except OperationError:
            self._may_fail -= 1
            raise
        is_awaited = self._lacking > 0 and self._may_fail >= 0
        if reply.raised:
            self._may_fail -= 1
            self._host.note(Answered, self._number, peer, "raised", reply.shown)
        else:
            self._lacking -= 1
            self._host.note(Answered, self._number, peer, "counted" if is_awaited else "late", reply.shown)
        return reply
