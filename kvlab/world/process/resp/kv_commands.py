"""kvlab's own commands. They show what Redis' commands can't: contexts, siblings, the ring, and how many
replicas answer."""

from __future__ import annotations

import itertools
from typing import cast

from msgspec.structs import replace

from kvlab.config import check_range
from kvlab.config_check import checked, refuse_r_and_w
from kvlab.copies import NOTHING, Context, Item
from kvlab.core.contexts import context_in, context_of
from kvlab.core.ring import Ring
from kvlab.stage import NAME_REPLICAS
from kvlab.stages.protocols import WithElections
from kvlab.world.process.resp.argument_parsing import integer_of
from kvlab.world.process.resp.parser import Request
from kvlab.world.process.resp.replies import OK, ErrorReply, array, bulk, bulks, integer
from kvlab.world.process.resp.session import RedisSession


def options(session: RedisSession, letter: str, words: Request) -> tuple[int | None, Context | None]:
    """Return the number of replicas after R or W, and the context after CONTEXT."""
    replicas = context = None
    takes = [f"{letter} and a number of replicas"]
    if letter == "W" and session.host.stage.contexts:
        takes.append("CONTEXT and what KV.GET returned")
    for option, value in itertools.zip_longest(words[::2], words[1::2]):
        name = option.upper().decode("ascii", "replace")
        if value is None or name not in [take.split()[0] for take in takes] or len(words) > 2 * len(takes):
            raise ErrorReply(f"ERR syntax error: at the end, this command takes {', or '.join(takes)}")
        if name == "CONTEXT":
            context = context_of(value)
        else:
            replicas = _replicas(session, value, letter)
    return replicas, context


def _replicas(session: RedisSession, word: bytes, letter: str) -> int:
    """Return the number after R or W. Raises UserError if this cluster couldn't be started with it."""
    config, stage = session.host.config, session.host.stage
    refuse_r_and_w(stage)
    n = config.n if stage.replicated else 1
    number = integer_of(word)
    check_range(f"{letter}, the replicas that must answer,", number, 1, n, f"{n} of the nodes store each key")
    if stage.replicated:
        checked(replace(config, **{letter.lower(): number}))
    return number


async def kv_get(session: RedisSession, args: Request) -> bytes:
    """Return [context, [value, ...]]. The context is nil before stage 6."""
    replicas, _ = options(session, "R", args[2:])
    copy = await session.get(args[1], replicas)
    session.shown(args[1], copy)
    context = context_in(copy)
    return array([bulk(context) if context else session.nil, bulks([] if copy is None else copy.values)])


async def kv_put(session: RedisSession, args: Request) -> bytes:
    """Return the context for the next write of the key. Before stage 6, return OK."""
    written = await session.put(args[1], Item(args[2]), *options(session, "W", args[3:]))
    return OK if written is None else bulk(context_in(written))


async def kv_del(session: RedisSession, args: Request) -> bytes:
    replicas, context = options(session, "W", args[2:])
    if context == NOTHING:  # it isn't None: this client says that it has seen nothing
        return integer(0)
    return integer(bool(await session.delete(args[1], replicas, context)))


async def kv_where(session: RedisSession, args: Request) -> bytes:
    if session.host.stage.calls and not session.host.stage.places:
        raise ErrorReply(
            f"ERR only your design knows where a key belongs. KEYS shows what a node stores. {NAME_REPLICAS}"
        )
    return bulks(session.host.replicas(args[1]))


async def kv_ring(session: RedisSession, args: Request) -> bytes:
    host = session.host
    if host.stage.calls:
        raise ErrorReply(f"ERR {host.stage.title}, places keys by itself. KV.MEMBERS lists the nodes")
    if not host.stage.ring:
        raise ErrorReply(f"ERR {host.stage.title}, has no ring: every node stores every key. Stage 3 adds it")
    ring = Ring(host.ring)
    nodes: dict[str, bytes] = {
        member.node: session.map(
            {"tokens": integer(host.ring.vnodes * member.weight), "share": bulk(f"{share:.1%}")}
        )
        for member, share in zip(host.ring.members, ring.shares().values(), strict=True)
    }
    return session.map({"epoch": integer(ring.epoch), "nodes": session.map(nodes)})


async def kv_members(session: RedisSession, args: Request) -> bytes:
    """Return the zone and weight of each member, and from stage 7 on its row in the heartbeat table."""
    host = session.host
    members = {m.node: {"zone": bulk(m.zone), "weight": integer(m.weight)} for m in host.ring.members}
    for row in host.table():
        members.setdefault(row.node, {}).update(  # a node that left is in the table but not in the ring
            belief=bulk(host.belief(row.node)),
            generation=integer(row.generation),
            heartbeat=integer(row.heartbeat),
            heard_ms_ago=integer(row.age_ms),
            accusers=bulks(row.accusers),
        )
    return session.map({node: session.map(fields) for node, fields in members.items()})


async def kv_hints(session: RedisSession, args: Request) -> bytes:
    return session.map({owner: integer(count) for owner, count in session.host.hints().items()})


async def kv_state(session: RedisSession, args: Request) -> bytes:
    host = session.host
    store = host.node.store
    state = {
        "node": bulk(host.me),
        "stage": bulk(f"{host.stage.number} {host.stage.name}"),
        "keys": integer(len(store)),
        "tombstones": integer(store.tombstones),
        "bytes": integer(store.bytes),
        "clock_ms": integer(host.now_ms()),
        "epoch": integer(host.ring.epoch),
        "watched": bulk("yes" if host.watched else "no"),
    }
    if host.stage.elections:
        election = cast("WithElections", host.node).election
        state |= {
            "role": bulk(election.role),
            "term": integer(election.term),
            "leader": session.nil if election.leader is None else bulk(election.leader),
            "last_index": integer(election.log.end),
            "committed_index": integer(election.log.committed),
            "snapshot_index": integer(election.log.base.index),
        }
    return session.map(state)
