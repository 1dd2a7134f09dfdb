"""Find what limits a cluster under load: the servers that are full, and what their work is for."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Literal

import msgspec

from kvlab.copies import Key
from kvlab.errors import listed
from kvlab.facts.load import LoadFigures, ServerLoad
from kvlab.messages import NodeId
from kvlab.text.script_words import quoted

FULL = 0.95
"""The utilization from which a server counts as full."""
NEARLY_FULL = 0.7
"""The utilization from which a hot key is named, although its server still has room."""
ABANDONED_SHARE = 0.5
HOT_KEY_SHARE = 0.25
"""The shares of the full servers' work from which departed clients, or one key, are named as the cause."""
NAMES_MAX = 3

Cause = Literal["unmeasured", "none", "slow", "key", "abandoned", "kind"]


class Bottleneck(msgspec.Struct, frozen=True):
    """The full servers, and why they are full.

    unmeasured  no server has a service time
    none        no server is full. `servers` has the busiest one, and `busy` is its utilization.
                If it's nearly full of one `key`, that has this `share` of its work
    slow        they have a longer service time than the cluster
    key         `share` of their work is for this `key`
    abandoned   `share` of their work is for requests whose clients have stopped waiting
    kind        nothing stands out. The largest `share` of their work is this `kind` of message or request.
                It's "" if they haven't finished any job
    """

    cause: Cause
    servers: tuple[NodeId, ...] = ()
    measured: int = 0
    """How many servers are up, and have a queue."""
    share: float = 0.0
    key: Key = b""
    kind: str = ""
    service_ms: int = 0
    """Of a slow server."""
    retry_rate: float = 0.0
    busy: float = 0.0


def find_bottleneck(summary: LoadFigures) -> Bottleneck:
    """Return the bottleneck during these samples. Give it a second or more, or chance decides."""
    measured = len(summary.servers)
    if not measured:
        return Bottleneck("unmeasured")
    full = [server for server in summary.servers if server.busy >= FULL]
    if not full:
        return _busiest_of(summary.servers)
    names, work_ms = tuple(server.node for server in full), sum(server.work_ms for server in full)
    if len(full) == 1 and measured > 1 and full[0].service_ms > summary.service_ms:
        return Bottleneck("slow", names, measured, service_ms=full[0].service_ms)
    if not work_ms:
        return Bottleneck("kind", names, measured)
    key, key_ms = _hottest_key(full)
    abandoned = sum(server.abandoned_ms for server in full) / work_ms
    # While other servers have room, a hot key is the news. It also makes the clients of its servers leave.
    if key_ms / work_ms >= HOT_KEY_SHARE and (len(full) < measured or abandoned < ABANDONED_SHARE):
        return Bottleneck("key", names, measured, key_ms / work_ms, key=key)
    if abandoned >= ABANDONED_SHARE:
        return Bottleneck("abandoned", names, measured, abandoned, retry_rate=summary.retry_rate)
    kinds: Counter[str] = Counter()
    for server in full:
        kinds.update(server.kinds)
    kind, kind_ms = kinds.most_common(1)[0]
    return Bottleneck("kind", names, measured, kind_ms / work_ms, kind=kind)


def _busiest_of(servers: Sequence[ServerLoad]) -> Bottleneck:
    """Describe the busiest of these servers, none of which is full."""
    busiest = max(servers, key=lambda server: server.busy)
    found = Bottleneck("none", (busiest.node,), len(servers), busy=busiest.busy)
    key, key_ms = _hottest_key([busiest])
    if busiest.busy >= NEARLY_FULL and key_ms > HOT_KEY_SHARE * busiest.work_ms:
        return msgspec.structs.replace(found, key=key, share=key_ms / busiest.work_ms)
    return found


def _hottest_key(servers: Sequence[ServerLoad]) -> tuple[Key, float]:
    keys: Counter[Key] = Counter()
    for server in servers:
        keys.update(server.keys)
    return keys.most_common(1)[0] if keys else (b"", 0.0)


def describe_bottleneck(found: Bottleneck) -> str:
    """Say in a sentence or two what the bottleneck is."""
    share = f"{found.share:.0%}"
    if found.cause == "unmeasured":
        return "No running server has a service time, so none can be full."
    if found.cause == "none":
        hot_key = f", and {share} of its work is for one key, {quoted(found.key)}" if found.key else ""
        if found.measured == 1:
            return f"{found.servers[0]} isn't full: it's {found.busy:.0%} busy{hot_key}."
        return f"No server is full. The busiest, {found.servers[0]}, is {found.busy:.0%} busy{hot_key}."
    if found.cause == "slow":
        return f"{found.servers[0]} is full: it's slow, and takes {found.service_ms} ms for each message."
    work = f"{_full_servers(found)}, and {share} of {'its' if len(found.servers) == 1 else 'their'} work is"
    if found.cause == "key":
        return f"{work} for one key, {quoted(found.key)}."
    if found.cause == "kind":
        return f"{work} for {found.kind}." if found.kind else f"{_full_servers(found)}."
    retries = f" Retries add {found.retry_rate:,.0f} requests a second." if found.retry_rate >= 1 else ""
    return f"{work} for customers who have left.{retries}"


def _full_servers(found: Bottleneck) -> str:
    count = len(found.servers)
    if count == 1:
        return f"{found.servers[0]} is full"
    if count <= NAMES_MAX:
        return f"{listed(found.servers)} are full"
    if count == found.measured:
        return f"All {count} running servers are full"
    return f"{count} of {found.measured} running servers are full"
