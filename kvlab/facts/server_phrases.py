"""Name several servers in a sentence."""

from __future__ import annotations

from collections.abc import Iterable

from kvlab.errors import listed

NAMES_MAX = 5
"""More servers than this are counted instead of named."""


def number_of(node: str) -> int:
    """Return what sorts n9 before n10."""
    return int(node[1:])


def names(nodes: Iterable[str]) -> str:
    """Return `no server`, `n1`, `n1 and n2`, or `7 servers`."""
    ordered = sorted(set(nodes), key=lambda name: (len(name), name))
    return listed(ordered or ["no server"]) if len(ordered) <= NAMES_MAX else f"{len(ordered)} servers"


def they(nodes: Iterable[str], one: str, many: str) -> str:
    """Return the servers with the verb that fits their number: `n1 has`, `n1 and n2 have`."""
    nodes = set(nodes)
    return f"{names(nodes)} {many if len(nodes) > 1 else one}"


def them(nodes: Iterable[str]) -> str:
    return "it" if len(set(nodes)) == 1 else "them"


def in_ranges(nodes: Iterable[str]) -> str:
    """Return `n1 n2 n7`. Beyond NAMES_MAX neighbors, name only the first and the last: `n1-n50 n57`."""
    runs: list[list[str]] = []
    for node in nodes:
        if runs and number_of(runs[-1][-1]) + 1 == number_of(node):
            runs[-1].append(node)
        else:
            runs.append([node])
    return " ".join(f"{run[0]}-{run[-1]}" if len(run) > NAMES_MAX else " ".join(run) for run in runs)
