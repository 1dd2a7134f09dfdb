"""Read and write as a client does: through one node, which coordinates."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from kvlab.copies import Key
from kvlab.env import Work
from kvlab.errors import (
    NodeDown,
    OperationError,
    Outcome,
)
from kvlab.messages import NodeId, OpId, Refused
from kvlab.world import node_calls
from kvlab.world.base import RESTARTING, BaseWorld
from kvlab.world.control_messages import Result

NO_NAME = OpId("")


class Operations(BaseWorld):
    """The operations of a `World`. Bad luck is a Result, never an exception."""

    async def put(
        self,
        key: Key,
        value: bytes,
        *,
        via: str | None = None,
        w: int | None = None,
        context: bytes = b"",
        expires_ms: int | None = None,
        op: OpId = NO_NAME,
        client: str = "",
        within_ms: int | None = None,
    ) -> Result:
        """Write through `via`, by default the first node that is up. If that fails, the Result says so.

        `context` comes from the Result with which the client last saw the key. Without one, the write is
        blind. `op` names the operation in its messages. "": the node picks a name. `client` is for events.
        """
        return await self._operate(
            node_calls.put, key, via, op, client, value, w, expires_ms, context, within_ms=within_ms
        )

    async def put_if(
        self,
        key: Key,
        value: bytes,
        only_if: tuple[bytes, ...],
        *,
        via: str | None = None,
        op: OpId = NO_NAME,
        client: str = "",
        within_ms: int | None = None,
    ) -> Result:
        """Write only if the key has this one value. (): only if it has none."""
        result = await self._operate(
            node_calls.put_if, key, via, op, client, value, only_if, within_ms=within_ms
        )
        return msgspec.structs.replace(result, kind="put")

    async def get(
        self, key: Key, *, via: str | None = None, r: int | None = None, op: OpId = NO_NAME, client: str = ""
    ) -> Result:
        """Read through a coordinator."""
        return await self._operate(node_calls.get, key, via, op, client, r)

    async def delete(
        self,
        key: Key,
        *,
        via: str | None = None,
        w: int | None = None,
        context: bytes = b"",
        op: OpId = NO_NAME,
        client: str = "",
    ) -> Result:
        """Delete through a coordinator. Without a context, it deletes what the coordinator finds."""
        return await self._operate(node_calls.delete, key, via, op, client, w, context)

    def _coordinator(self) -> NodeId:
        """Return the first node that is up. While all restart, a request fails as it would for a client."""
        return self.members()[0] if self.is_changing_members and not self.up() else self._any_up()

    async def _operate(
        self,
        operation: Callable[..., Work[Result]],
        key: Key,
        via: str | None,
        op: OpId,
        *arguments: object,
        within_ms: int | None = None,
    ) -> Result:
        """Let `via` coordinate the operation. If it can't answer any more, make the Result here."""
        node = self.info(via).node if via is not None else self._coordinator()
        started = self.at_ms()
        try:
            if self.is_changing_members and node not in self.up():
                raise NodeDown(f"{node} is not running: {RESTARTING}")
            response = await self.call(node, node_calls.call(operation, key, op, *arguments), within_ms)
        except OperationError as error:
            outcome, name, text = error.outcome, type(error).__name__, str(error)
        else:
            if not isinstance(response, Refused):
                result: Result = node_calls.result_of(operation, response)
                return result
            outcome, name, text = Outcome.UNKNOWN, response.error, response.text  # a bug in the node
        took = round(self.at_ms() - started, 3)
        return Result(op, operation.__name__, key, node, outcome, (), name, text, took)
