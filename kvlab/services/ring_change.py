"""Drive a ring change: let a node join or leave.

services/transfer.py has the protocol and its source. A node drives its own joining and leaving. If it is
down, any other node can drive its removal.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kvlab.core.ring import joined, left
from kvlab.errors import Busy, OperationError, PeerRefused, PeerSilent, RingChangeFailed, RingMoved
from kvlab.messages import (
    Abort,
    ChangeId,
    Freeze,
    Give,
    Install,
    Installed,
    Member,
    NodeId,
    Prepare,
    R,
    Request,
    RingSpec,
)
from kvlab.services.transfer import Transfer

POLL_MS = 20.0
ATTEMPTS = 100
"""How often to start again if another change comes first. The waits in between add up to about 10 s."""


async def join(transfer: Transfer[Any], member: Member) -> int:
    """Become a member. Return how many copies of keys arrived. Raises RingChangeFailed.

    If it died while it joined, the others may have added it already. Then there is nothing to do.
    """
    return await _until_first(transfer, lambda ring: joined(ring, member), ())


async def leave(transfer: Transfer[Any], node: NodeId, dead: tuple[NodeId, ...] = ()) -> int:
    """Remove a node from the ring. Return how many copies moved to others. Raises RingChangeFailed.

    A node removes itself. If it's among the `dead`, another node removes it, and the other replicas send its
    keys. If it isn't a member, there is nothing to do.
    """
    ring = transfer.ring
    if left(ring, node) == ring:
        return 0
    if len(ring.members) <= transfer.n or len(ring.members) == 1:
        raise RingChangeFailed(
            f"{node} can't leave: {len(ring.members)} nodes store n={transfer.n} copies of every key, and "
            "one node fewer couldn't. Add a node first"
        )
    if node in dead and transfer.n == 1:
        raise RingChangeFailed(
            f"{node} is dead and has the only copy of its keys. Removing it would lose them. Restart it "
            "first, then remove it (from stage 4 on, keys have other copies)"
        )
    return await _until_first(transfer, lambda ring: left(ring, node), dead)


async def _until_first(
    transfer: Transfer[Any], plan: Callable[[RingSpec], RingSpec], dead: tuple[NodeId, ...]
) -> int:
    """Drive the change. If another one comes first, learn its ring and start again."""
    for _ in range(ATTEMPTS):
        ring = plan(transfer.ring)
        if ring == transfer.ring:
            return 0
        try:
            return await drive(transfer, ring, dead)
        except RingMoved as moved:
            transfer.learn(moved.ring)
        except OperationError as error:
            busy = isinstance(error, Busy) or (isinstance(error, PeerRefused) and error.error == "Busy")
            if not busy and transfer.ring.epoch < ring.epoch:  # otherwise, our ring was outdated
                raise RingChangeFailed(explain(error, dead)) from error
            await transfer.env.sleep(transfer.env.random.uniform(50, 150))
    raise RingChangeFailed("other ring changes kept coming first. Nothing was changed, so try again later")


async def drive(transfer: Transfer[Any], ring: RingSpec, dead: tuple[NodeId, ...]) -> int:
    """Drive one change. Return how many copies moved. After any error, the change is aborted."""
    if transfer.driving is not None:
        raise Busy(f"{transfer.env.me} is already driving another ring change")
    me = transfer.env.me
    change = ChangeId(f"{me}-{transfer.env.random.getrandbits(32):08x}")
    others = sorted({m.node for m in (*transfer.ring.members, *ring.members)} - {me, *dead})
    members = sorted([*others, me])
    asked: list[NodeId] = []
    transfer.driving = change
    try:
        # In order of name: if two nodes drive a change, both ask the same member first, and one of them wins.
        for member in members:
            asked.append(member)
            await transfer.insist(member, Prepare(change, ring, me, dead))
        moved = await _all_given(transfer, members, change)
        for member in members:
            await transfer.insist(member, Freeze(change))
        await _install(transfer, others, change, ring)
    except OperationError:
        transfer.driving = None
        for member in asked:
            transfer.env.later(_try(transfer, member, Abort(change)))
        raise
    transfer.driving = None
    return moved


async def _all_given(transfer: Transfer[Any], members: list[NodeId], change: ChangeId) -> int:
    """Let every source send its copies. Return how many there were, once all have arrived."""
    while True:
        reports = [await transfer.insist(member, Give(change)) for member in members]
        if all(giving.done for giving in reports):
            return sum(giving.copies for giving in reports)
        await transfer.env.sleep(POLL_MS)


async def _install(transfer: Transfer[Any], others: list[NodeId], change: ChangeId, ring: RingSpec) -> None:
    """Send the new ring to the others, and use it here too as soon as one of them does.

    Raises RingChangeFailed if all of them went back to the old ring, and RingMoved if they use yet another
    one by now. Until we know, we can't abort: a silent node may use the new ring, and there would be two.
    """
    refused: list[NodeId] = []
    while transfer.ring.epoch < ring.epoch:
        refused.clear()
        async for member, answer in transfer.env.each(
            others, lambda member: transfer.insist(member, Install(change, ring))
        ):
            if isinstance(answer, Installed):
                transfer.learn(ring)
            elif isinstance(answer, RingMoved):
                transfer.learn(answer.ring)
            elif not isinstance(answer, PeerSilent):
                refused.append(member)
        if len(refused) == len(others):
            raise RingChangeFailed(
                f"the others didn't hear from {transfer.env.me} for too long, so they aborted the change. "
                "Heal the network, or lower the load. Then try again"
            )
    if transfer.ring != ring:
        raise RingMoved(transfer.ring)
    for member in refused:  # it restarted and doesn't know the change, so it would keep using the old ring
        transfer.env.later(_try(transfer, member, Install(change, ring, settles=True)))


async def _try(transfer: Transfer[Any], member: NodeId, request: Request[R]) -> None:
    try:
        await transfer.insist(member, request)
    except OperationError:
        return  # once the member is back, it asks whether the change is still being driven, and settles it


def explain(error: OperationError, dead: tuple[NodeId, ...]) -> str:
    """Say what to do about a node that didn't answer. `dead`: a dead node is being removed."""
    if not isinstance(error, PeerSilent):
        return str(error)
    peer = error.peer
    if dead:  # to remove the silent node instead would need the dead one
        todo = f"restart it (`restart {peer} empty` if its data is gone)"
    else:
        todo = f"restart it, or remove {peer} if it won't come back"
    return (
        f"{error}. A ring change needs every member: if two halves disagreed about the owner of a key, "
        f"they would lose writes. If {peer} is only busy, lower the load. If it's cut off, heal the network. "
        f"If it's dead, {todo}. Then try again"
    )
