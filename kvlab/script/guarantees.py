"""Judge a promise of `check`: from the replicas as they are, or from everything that a client has seen."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from kvlab.check.convergence import convergence, disputed_replicas, only_lack_copies
from kvlab.check.durability import expired_is_gone, failed_is_failed, no_lost_writes, no_resurrection
from kvlab.check.election_safety import one_leader
from kvlab.check.history import (
    CheckerFailed,
    Judgement,
    Operation,
    Verdict,
    by_key,
    illegal,
    in_words,
    known_to,
)
from kvlab.check.linearizability import linearizable
from kvlab.check.sessions import monotonic_reads, read_your_writes
from kvlab.check.siblings import all_siblings
from kvlab.copies import Key
from kvlab.errors import KvlabError, Outcome, UserError
from kvlab.messages import NodeId
from kvlab.script.client import Client
from kvlab.stage import NAME_REPLICAS
from kvlab.world import node_calls
from kvlab.world.sim import as_simulator
from kvlab.world.sim.merkle_check import wrong_exchange
from kvlab.world.world import World

AS_SEEN = ("read-your-writes", "monotonic-reads", "linearizable")
"""These promises are about what clients have seen. For all others, they read every key once more."""

OF_THE_NODES = ("convergence", "one-leader", "exact-trees")
"""These promises need no history."""

NOT_OURS = "But a Redis client or an earlier run may have written this key, and a check doesn't see that"


async def judge(client: Client, guarantee: str) -> Judgement:
    """Return the judgement. Raises CheckerFailed if the check itself has a bug."""
    try:
        judgement = await _judge(client, guarantee)
    except KvlabError:
        raise
    except Exception as error:
        raise CheckerFailed(guarantee, client.all_begun(), error) from error
    if guarantee in OF_THE_NODES:
        return judgement
    if judgement.verdict is Verdict.ILLEGAL and _others_may_have_written(client, judgement):
        sentence = f"{judgement.sentence}. {NOT_OURS}"
        judgement = msgspec.structs.replace(judgement, verdict=Verdict.UNDECIDED, sentence=sentence)
    if not client.forgotten:
        return judgement
    count = client.forgotten.total()
    said = f"The {count} oldest operations were removed from the history, so they don't count"
    verdict = judgement.verdict
    if verdict is Verdict.ILLEGAL and any(op.key in client.forgotten for op in judgement.witness):
        verdict = Verdict.UNDECIDED  # a removed operation may explain it
    return msgspec.structs.replace(judgement, verdict=verdict, sentence=f"{judgement.sentence}. {said}")


def _others_may_have_written(client: Client, judgement: Judgement) -> bool:
    """Return whether a write that isn't in the history may explain this failure.

    Real nodes also serve Redis clients, and may have started with data. Unless the lab watches them, they
    don't report writes. Then only a value that isn't ours shows it.
    """
    wrong = judgement.wrong
    if client.world.kind != "process" or wrong is None:
        return False
    ours = {op.value for op in client.all_begun() if op.key == wrong.key}
    return client.writes_of_others[wrong.key] > 0 or not ours.issuperset(wrong.found)


async def _judge(client: Client, guarantee: str) -> Judgement:
    if guarantee == "convergence":
        return await _convergence(client.world)
    if guarantee == "one-leader":
        return one_leader(client.leaders)
    if guarantee == "exact-trees":
        if len(client.world.up()) < min(2, len(client.world.members())):
            return Judgement(Verdict.UNDECIDED, "an exchange needs two running nodes")
        if mistake := await wrong_exchange(as_simulator(client.world)):
            return Judgement(Verdict.ILLEGAL, mistake)
        return Judgement(Verdict.OK, "every exchange finds the keys that differ, and no others")
    before = client.history.copy()  # the reads may push the oldest operations out
    final = {} if guarantee in AS_SEEN else await client.read_all()
    history = list(
        {id(op): op for op in (*before, *client.all_begun())}.values()
    )  # two operations can be equal
    # Keys with a complete history come first, because only they can prove a failure.
    history.sort(key=lambda op: op.key in client.forgotten)
    judgement = _judge_history(client.world, guarantee, history, final)
    has_read = any(op.kind == "get" and op.outcome is Outcome.OK for op in history)
    if judgement.verdict is Verdict.OK and final and not has_read:
        return Judgement(Verdict.UNDECIDED, "no read got an answer, not even at the end")
    return judgement


def _judge_history(
    world: World, guarantee: str, history: list[Operation], final: dict[Key, Operation]
) -> Judgement:
    """`final` is the last read of each key."""
    match guarantee:
        case "no-lost-writes" | "all-siblings":  # during a load, writes may follow the last read of a key
            keys = by_key(history).items()
            known = [op for key, ops in keys if key in final for op in known_to(final[key], ops)]
            return (
                no_lost_writes(known, final) if guarantee == "no-lost-writes" else all_siblings(known, final)
            )
        case "no-resurrection":
            if world.stage.hints and world.config.hints:  # earlier reads may be stale
                history = [op for op in history if op.is_write or op in final.values()]
            return no_resurrection(history)
        case "read-your-writes":
            return read_your_writes(history)
        case "monotonic-reads":
            return monotonic_reads(history)
        case "linearizable":
            several = next((op for op in history if op.kind == "get" and len(op.found) > 1), None)
            if several:  # a register has one value
                return illegal(f"a read found siblings: {in_words(several.found)}", wrong=several)
            return linearizable(history, as_simulator(world).written if world.kind == "sim" else {})
        case "failed-is-failed":
            return failed_is_failed(history)
        case "expired-is-gone":
            return expired_is_gone(history)
    raise UserError(f"there is no check {guarantee!r}")


async def _convergence(world: World) -> Judgement:
    if not world.up():
        return Judgement(Verdict.UNDECIDED, "no node is running. Restart or resume them first")
    stage, found = world.stage, await copies(world)
    if stage.places:
        for key in found:
            if sentence := disputed_replicas(key, await named_replicas(world, key)):
                return Judgement(Verdict.ILLEGAL, sentence, key=key)
    judgement = convergence(found)
    may_name_fewer = stage.calls and not stage.places and stage.replicas_min < len(world.members())
    if may_name_fewer and only_lack_copies(found):
        return msgspec.structs.replace(judgement, sentence=f"{judgement.sentence}. {NAME_REPLICAS}")
    return judgement


async def named_replicas(world: World, key: Key) -> dict[NodeId, tuple[NodeId, ...]]:
    """Return what each running node takes for the key's replicas."""
    return {node: await world.at(node, node_calls.replicas, key) for node in world.up()}


async def copies(world: World) -> dict[Key, dict[NodeId, Sequence[bytes] | None]]:
    """Return each replica's copy of each key. None if the replica isn't running.

    If a design names its replicas, a copy on another node counts too. Or it could name the wrong ones.
    But while a replica is away, such a copy may be a hint that waits for it.
    """
    running = world.up()
    stored = {node: set(await world.keys(node)) for node in running}
    found: dict[Key, dict[NodeId, Sequence[bytes] | None]] = {}
    for key in sorted(set().union(*stored.values())):
        nodes = [*await world.replicas(key)]
        if world.stage.places and set(nodes) <= set(running):
            nodes += [node for node in running if key in stored[node] and node not in nodes]
        found[key] = {node: await world.peek(node, key) if node in running else None for node in nodes}
    return found
