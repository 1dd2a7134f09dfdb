"""Convergence: do all replicas of a key have the same values?

Source: Vogels 2009 ("Eventually Consistent"): once writes stop and nothing fails, all replicas agree.
Deviation: we judge one moment, by what each replica itself has. A script waits before it checks.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import pairwise

from kvlab.check.history import Judgement, Verdict, in_words
from kvlab.copies import Key
from kvlab.errors import listed
from kvlab.messages import NodeId

Copies = Mapping[Key, Mapping[NodeId, Sequence[bytes] | None]]
"""What each replica of each key has: () is nothing, and None means that the node couldn't be asked."""
REPLICAS_SHOWN = 5
SHARED_ROOM = 30
"""The characters for the siblings that all replicas have. If those need more, a report only counts them."""


def differences(copies: Copies) -> list[str]:
    """Describe each key whose replicas differ. Ignore nodes that didn't answer, and the order of siblings."""
    found = []
    for key in _differing(copies):
        held = {node: values for node, values in copies[key].items() if values is not None}
        found.append(f"{in_words([key])}: {_what_each_has(held)}")
    return found


def _what_each_has(held: Mapping[NodeId, Sequence[bytes]]) -> str:
    """Say what differing replicas have. Of many replicas or siblings, show the ones that differ."""
    first_with = {frozenset(values): node for node, values in reversed([*held.items()])}
    nodes = [*held]
    if len(nodes) > REPLICAS_SHOWN:
        nodes = [node for node in held if node in first_with.values()][:REPLICAS_SHOWN]
    shared = frozenset.intersection(*first_with)
    if len(in_words(sorted(shared))) <= SHARED_ROOM:
        shared = frozenset()
    each = [f"{node} has {in_words([one for one in held[node] if one not in shared])}" for node in nodes]
    besides = f"besides what all have (values: {len(shared)}), " if shared else ""
    others = f" ({len(nodes)} of {len(held)} replicas shown)" if len(nodes) < len(held) else ""
    return f"{besides}{', '.join(each)}{others}"


def _differing(copies: Copies) -> Iterator[Key]:
    for key, replicas in copies.items():
        if len({frozenset(values) for values in replicas.values() if values is not None}) > 1:
            yield key


def only_lack_copies(copies: Copies) -> bool:
    """Return whether replicas differ, but only because some have nothing."""
    having = {key: {node: held for node, held in of_key.items() if held} for key, of_key in copies.items()}
    return bool(differences(copies)) and not differences(having)


def disputed_replicas(key: Key, named: Mapping[NodeId, Sequence[NodeId]]) -> str:
    """Name two nodes that differ on the key's replicas or their order. Return "" if all agree."""
    for one, other in pairwise(named):
        if named[one] != named[other]:
            first, second = listed(named[one]), listed(named[other])
            return f"{one} says that {in_words([key])} belongs on {first}, but {other} says {second}"
    return ""


def convergence(copies: Copies) -> Judgement:
    """Judge whether all replicas agree. Undecided if those that could be asked agree, but some couldn't."""
    if different := differences(copies):
        more = f". {len(different) - 1} more of {len(copies)} keys differ" if len(different) > 1 else ""
        return Judgement(Verdict.ILLEGAL, f"{different[0]}{more}", key=next(_differing(copies)))
    unseen = {node for replicas in copies.values() for node, values in replicas.items() if values is None}
    if unseen:
        names = ", ".join(sorted(unseen))
        sentence = f"can't ask {names}. Restart or resume it first"
        return Judgement(Verdict.UNDECIDED, sentence)
    return Judgement(Verdict.OK, f"all replicas agree (keys: {len(copies)})")
