"""Choose the servers that a picture shows when the cluster has too many to show all."""

from __future__ import annotations

from collections.abc import Iterable, Sequence, Sized

from kvlab.errors import listed
from kvlab.facts.server_phrases import in_ranges, number_of
from kvlab.facts.server_status import Server

DRAWN_MAX = 12
"""Servers that can each have their own card, row or column."""


def is_large(servers: Sized) -> bool:
    return len(servers) > DRAWN_MAX


def nodes_for_key(key: bytes, servers: Sequence[Server]) -> list[str]:
    """Return the key's replicas, and then the other servers that have or had a copy or a hint of it.

    If no replicas are named, each server counts as one. Then only those with a copy are returned.
    """
    replicas = [one.name for one in servers if one.replica]
    keepers = [
        one.name
        for one in servers
        if one.values or one.had or any(hint.key == key for hint in (*one.hints, *one.had_hints))
    ]
    return list(dict.fromkeys([*(replicas if len(replicas) < len(servers) else ()), *keepers]))


def in_trouble(servers: Sequence[Server]) -> list[str]:
    """Return the servers that don't run, are slow, or have raised an error. The last to stop comes first."""
    found = [one for one in servers if one.state != "up" or one.slow or one.node.trouble]
    return [one.name for one in sorted(found, key=lambda one: -(one.node.gone_ms or 0.0))]


def choose_servers(servers: Sequence[Server], wanted: Iterable[str], most: int) -> tuple[Server, ...]:
    """Return the first `most` of the wanted servers, in the order of `servers`."""
    names = {one.name for one in servers}
    chosen = set([name for name in dict.fromkeys(wanted) if name in names][:most])
    return tuple(one for one in servers if one.name in chosen)


def format_server_list(nodes: Iterable[str], servers: Sized) -> str:
    """Name these servers with spaces between them. In a large cluster, neighbors become a range."""
    return in_ranges(sorted(nodes, key=number_of)) if is_large(servers) else " ".join(nodes)


def percent(share: float, servers: Sized) -> str:
    """Format one server's share. In a large cluster, whole percents would all look alike."""
    return f"{share:.1%}" if is_large(servers) else f"{share:.0%}"


def listed_or_counted(nodes: Sequence[str]) -> str:
    """Return `n3, n1 and n2`, in this order. Beyond DRAWN_MAX, return `20 servers`."""
    return f"{len(nodes)} servers" if is_large(nodes) else listed(nodes)
