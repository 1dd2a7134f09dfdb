"""Follow each request from its client to its node.

Events don't name a client's operation, and times can't tell two equal ones apart: a paused node gets several
at once. So a replay numbers the requests, and passes each number along in a context variable.
"""

from __future__ import annotations

from contextvars import ContextVar
from itertools import count

from kvlab.check.history import Operation
from kvlab.messages import NodeId, OpId
from kvlab.script.client import NOTHING, SeenValues
from kvlab.script.commands import Delete, Get, Put
from kvlab.script.session import ScriptSession
from kvlab.world.control_messages import Result
from kvlab.world.event_emitter import NO_OP
from kvlab.world.world import World

request_id: ContextVar[int] = ContextVar("request_id", default=-1)


class SessionWithIds(ScriptSession):
    def __init__(self, world: World) -> None:
        super().__init__(world)
        self._next_ids = count()
        self.ids: list[int] = []
        """The id of each operation in the `history`."""

    async def run(
        self,
        command: Put | Get | Delete,
        via: NodeId | None = None,
        seen: SeenValues = NOTHING,
        op: OpId = NO_OP,
    ) -> Result:
        request_id.set(next(self._next_ids))
        return await super().run(command, via, seen, op)

    def _remember(self, operation: Operation) -> None:
        self.ids.append(request_id.get())
        super()._remember(operation)
