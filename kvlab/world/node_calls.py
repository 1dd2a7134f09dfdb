"""The functions that a world can call at one of its nodes, to ask or tell it something.

    await world.at(node, calls.peek, key)

The arguments and the result travel as the types that the function names.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from itertools import islice
from typing import Any, TypeVar, cast, get_type_hints

import msgspec
from msgspec.structs import replace

from kvlab.copies import Copy, Item, Key, Sibling, Siblings
from kvlab.core.contexts import context_in, context_of
from kvlab.env import Work
from kvlab.errors import OperationError, Outcome, PeerSilent, RingChangeFailed, UserError
from kvlab.messages import Member, NodeId, OpId, RingSpec, Write
from kvlab.services import ring_change
from kvlab.stages.protocols import WithElections, WithHints
from kvlab.world.control_messages import (
    Changed,
    Command,
    ControlCall,
    Counted,
    Response,
    Result,
    Returned,
    Standing,
)
from kvlab.world.event_emitter import values_of
from kvlab.world.host import Host
from kvlab.world.service_queue import Job, QueueReport

D = TypeVar("D", bound=Copy | Sibling)


async def get(host: Host, key: Key, op: OpId, client: str, r: int | None) -> Result:
    """Coordinate a read. `op` is the operation's name. "": the node picks one."""
    return await _operate(host, "get", key, op, client, None, r, lambda: host.get(key, r))


async def put(
    host: Host,
    key: Key,
    op: OpId,
    client: str,
    value: bytes,
    w: int | None,
    expires_ms: int | None,
    context: bytes,
) -> Result:
    """Coordinate a write. `context` is what the client has seen of the key. Empty: the write is blind."""

    def begin() -> Work[object]:
        return host.put(key, Item(value, expires_ms), w, context_of(context))

    return await _operate(host, "put", key, op, client, value, w, begin, context=context)


async def put_if(
    host: Host, key: Key, op: OpId, client: str, value: bytes, only_if: tuple[bytes, ...]
) -> Result:
    """Coordinate a write that happens only if the key has this value, or none."""
    write = Write(key, value, only_if)
    return await _operate(host, "put", key, op, client, value, None, lambda: host.write(write), write)


async def delete(host: Host, key: Key, op: OpId, client: str, w: int | None, context: bytes) -> Result:
    """Coordinate a delete."""
    return await _operate(
        host, "delete", key, op, client, None, w, lambda: host.delete(key, w, context_of(context))
    )


async def _operate(
    host: Host,
    kind: str,
    key: Key,
    op: OpId,
    client: str,
    value: bytes | None,
    needs: int | None,
    begin: Callable[[], Work[object]],
    write: Write | None = None,
    context: bytes | None = None,
) -> Result:
    """Do a client's operation. If it fails, the result says why."""
    started, op, found = host.at_ms(), op or host.new_op(), None
    outcome, error, text = Outcome.OK, "", ""
    try:
        if host.queue is None:
            work = host.held_back(begin())
        else:
            work = host.held_back(host.in_turn(Job(kind, op, key), len(key) + len(value or b""), begin))
        seen = context_of(context) if context is not None and host.watched and host.stage.has_clocks else None
        found = await host.operation(kind, key, value, work, op, client, needs, write, seen)
    except Exception as raised:
        refused = host.refusal(raised)
        outcome, error, text = refused.outcome, refused.error, refused.text
    took_ms = round(host.at_ms() - started, 3)
    values, existed = values_of(found), kind == "delete" and bool(found)
    return Result(op, kind, key, host.me, outcome, values, error, text, took_ms, context_in(found), existed)


async def peek(host: Host, key: Key) -> tuple[bytes, ...]:
    """Return the values that this node itself has for the key."""
    copy = host.node.store.peek(key, host.now_ms())
    return () if copy is None else copy.values


async def replicas(host: Host, key: Key) -> tuple[NodeId, ...]:
    """Return the nodes that store the key, by this node's ring, in preference order."""
    return tuple(host.replicas(key))


async def place_any_key(host: Host) -> None:
    """Find the replicas of one key that this node stores, to see whether its design can."""
    for key in islice(host.node.store.living(host.now_ms()), 1):
        host.replicas(key)


async def count(host: Host) -> Counted:
    store = host.node.store
    store.collect(host.now_ms())
    return Counted(len(store), store.bytes, host.repairs)


async def keys(host: Host) -> tuple[Key, ...]:
    """Return the keys that this node itself stores."""
    return tuple(host.node.store.living(host.now_ms()))


async def ring(host: Host) -> RingSpec:
    """Return the ring that this node uses."""
    return host.ring


async def belief(host: Host, peer: NodeId) -> str:
    """Return what this node believes about a peer: alive, suspect, failed or left."""
    return host.belief(peer)


async def hints(host: Host) -> dict[NodeId, int]:
    """Return how many hints this node keeps, by owner."""
    return host.hints()


async def standing(host: Host) -> Standing:
    election = cast("WithElections", host.node).election
    return Standing(election.role, election.term, election.leader, len(election.log))


async def elect(host: Host) -> None:
    """Let this node ask for votes now. Don't wait for them."""
    host.later(cast("WithElections", host.node).election.stand())


async def join(host: Host, member: Member) -> Changed:
    """Let this node join the ring."""
    moved = await ring_change.join(host.transfer(), member)
    return Changed(host.ring, moved)


async def leave(host: Host, node: NodeId, dead: tuple[NodeId, ...]) -> Changed:
    """Let a node leave the ring. The members in `dead` are down, so they aren't asked."""
    handoff = cast("WithHints", host.node).handoff if host.stage.hints and node == host.me else None
    try:
        if handoff is not None:
            await handoff.retire()  # a node that leaves first delivers the hints it keeps
        moved = await ring_change.leave(host.transfer(), node, dead)
    except OperationError as error:
        if handoff is not None:
            handoff.stay()
        if isinstance(error, PeerSilent):  # the owner of a hint
            raise RingChangeFailed(ring_change.explain(error, dead)) from error
        raise
    return Changed(host.ring, moved)


async def watch(host: Host, on: bool) -> None:
    """Start or stop reporting events."""
    host.watched = on


async def skew(host: Host, skew_ms: int) -> None:
    """From now on, the node's clock is wrong by this much."""
    host.skew_ms = skew_ms


async def set_service_time(host: Host, service_ms: int) -> None:
    """From now on, each message and request keeps the node busy for this long."""
    host.set_service_time(service_ms)


async def queue_report(host: Host) -> QueueReport | None:
    """Return what the node's queue has done since the last report. None if it has no queue."""
    return None if host.queue is None else host.queue.report()


async def rot(host: Host, key: Key) -> None:
    """Flip a bit of the stored value, as a bad disk does, without telling the node. Raises UserError."""
    copy = host.node.store.peek(key, host.now_ms())
    if copy is None or not copy.alive:
        raise UserError(f"{host.me} has no value of {key.decode(errors='backslashreplace')} that could decay")
    rotten = _decayed(copy)
    host.node.store.restore(key, rotten)
    host.changed(key, rotten, "put")


def _decayed(copy: D) -> D:
    """Flip one bit of a copy's value. If it has siblings, take the first one."""
    if isinstance(copy, Siblings):
        first = next(sibling for sibling in copy.siblings if sibling.value is not None)
        return replace(copy, siblings=tuple([_decayed(s) if s is first else s for s in copy.siblings]))
    value = copy.value or b""
    return replace(copy, value=value[:-1] + bytes([value[-1] ^ 1]) if value else b"\0")


# -- how calls travel ------------------------------------------------------------------------------


def call(function: Callable[..., object], *arguments: object) -> ControlCall:
    return ControlCall(function.__name__, msgspec.msgpack.encode(arguments))


async def answer(host: Host, command: Command) -> Response:
    """Do what the world asks this node to do. If something goes wrong, the response says what."""
    assert isinstance(command, ControlCall), "the world's transport handles the others"
    function = globals()[command.function]
    try:
        result = await function(host, *_types(function)[0].decode(command.arguments))
        return Returned(msgspec.msgpack.encode(result))
    except Exception as error:
        return host.refusal(error)


def result_of(function: Callable[..., object], returned: Returned) -> Any:
    return _types(function)[1].decode(returned.result)


@cache
def _types(function: Callable[..., object]) -> tuple[msgspec.msgpack.Decoder[Any], ...]:
    """Return what decodes this function's arguments, and what decodes its result."""
    _, *arguments, result = get_type_hints(function).values()
    return msgspec.msgpack.Decoder(tuple[tuple(arguments)]), msgspec.msgpack.Decoder(result)  # type: ignore[misc]
