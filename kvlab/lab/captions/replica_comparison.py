"""Say how the copies of one key compare: which replicas are behind, and which writes are concurrent."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kvlab import stages
from kvlab.copies import Dot, Siblings, Version
from kvlab.core import clocks
from kvlab.errors import listed
from kvlab.facts.large_cluster import listed_or_counted
from kvlab.facts.stale_replicas import KeyCopies, StoredCopy, merged
from kvlab.lab.drawing.format_values import printable
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import ITEMS_MAX, Model


class Remark(NamedTuple):
    """One sentence of the verdict. It `warns` if the copies disagree, or may."""

    text: str
    warns: bool = False


def write_of(dot: Dot) -> str:
    """Return the name of a write: n1:3 is the third write that n1 numbered."""
    return f"{clocks.node_of(dot.actor)}:{dot.count}"


def verdict(model: Model, copies: KeyCopies) -> list[Remark]:
    """Compare the copies on the replicas that run."""
    compared = [one for one in copies.stored if one.standing in ("current", "behind", "differs", "missing")]
    unknown = _about_unknown(model, copies)
    if unknown and all(one.nothing for one in compared):
        return unknown
    if stages.find(model.config.stage).calls:
        extra = [one for one in copies.stored if one.standing == "extra"]
        return [_in_stores([*compared, *extra]), *unknown]
    behind: dict[str, list[NodeId]] = {}
    for one in compared:
        if why := _behind(model, one, copies):
            behind.setdefault(why, []).append(one.node)
    said = [Remark(f"{listed_or_counted(of)} {_be(of)} behind: {why}.", True) for why, of in behind.items()]
    return (said or [_none_behind(compared, copies)]) + _about_siblings(compared) + unknown


def on_a_dead_node(model: Model, copy: StoredCopy) -> str:
    """Say what became of the copy of a node that is down. The words come after the node's name."""
    if not model.config.durable:
        return "is dead, and its memory is gone"
    return f"is dead. Its disk has {' and '.join(map(_value, copy.values))}" if copy.values else "is dead"


def _in_stores(compared: list[StoredCopy]) -> Remark:
    """Only the design knows which value is newer. It may not even say which nodes should have the key."""
    having = [one for one in compared if one.values]
    if not having:
        return Remark("No node that runs has reported this key in its store.")
    if len({frozenset(one.values) for one in having}) > 1:
        return Remark("The stores have different values.", True)
    values = [_value(value) for value in having[0].values]
    what = f"The siblings {listed(values)} are" if len(values) > 1 else f"{values[0]} is"
    text = f"{what} in the store of {listed_or_counted([one.node for one in having])}."
    lacking = [one.node for one in compared if one.place and not one.values]
    if lacking:
        return Remark(f"{text} The key also belongs on {listed_or_counted(lacking)}.", True)
    return Remark(text)


def _none_behind(compared: list[StoredCopy], copies: KeyCopies) -> Remark:
    if all(one.nothing for one in compared):
        if all(one.known and one.nothing for one in copies.stored):
            return Remark("No node stores this key.")
        return Remark("No replica that runs has reported a copy.", True)
    if any(one.standing != "current" for one in compared):
        advice = " Chapter 5 adds timestamps." if copies.replicas else ""
        return Remark(f"The copies differ, and nothing on them says which is newer.{advice}", True)
    if len({one.values for one in compared}) > 1:
        return Remark("The copies have the same writes, but a value has expired on only some of them.", True)
    if _unknown(copies):  # there may be more copies, so don't count them
        nodes = [one.node for one in compared]
        return Remark(
            f"{listed_or_counted(nodes)} {'has a copy' if len(nodes) == 1 else 'have equal copies'}."
        )
    few = {1: "Only one replica that runs has reported a copy.", 2: "Both copies are equal."}
    return Remark(few.get(len(compared), f"All {len(compared)} copies are equal."))


def _behind(model: Model, one: StoredCopy, copies: KeyCopies) -> str:
    """Say why this copy is older than the newest one, or "" if it isn't, or if nothing on it says so."""
    if one.standing not in ("behind", "missing"):
        return ""
    if copies.ahead is not None:
        mine, most = (model.nodes[name].log.committed for name in (one.node, copies.ahead))
        return f"at entry {mine} of the log, while {copies.ahead} has committed entry {most}"
    copy, current = one.copy, copies.version
    match copy, current:
        case None, Version() | Siblings():
            return "no copy yet"
        case Version(), Version():
            by_ms = current.timestamp_ms - copy.timestamp_ms
            older = f"{round(by_ms, 3):g} ms" if by_ms < 1000 else f"{by_ms / 1000:.1f} s"
            if by_ms:
                return f"its timestamp is {older} older, so {_value(current.value)} replaces it"
            if current.value is None:
                return "the timestamps are equal, and then a delete wins"
            return (
                f"the timestamps are equal and its value is smaller, so {_value(current.value)} replaces it"
            )
        case Siblings(), Siblings():
            has, wanted = ({sibling.dot for sibling in each.siblings} for each in (copy, current))
            groups = ((has - wanted, "replaced"), (wanted - has, "missing"))
            names = [([write_of(dot) for dot in sorted(dots)], what) for dots, what in groups if dots]
            return " and ".join(f"{listed(writes)} {_be(writes)} {what}" for writes, what in names)
    return ""


def _unknown(copies: KeyCopies) -> list[NodeId]:
    return [one.node for one in copies.stored if one.standing == "unknown"]


def _about_unknown(model: Model, copies: KeyCopies) -> list[Remark]:
    """Name the running nodes that may have a copy: one that they haven't reported, or that we forgot."""
    if not (nodes := _unknown(copies)):
        return []
    text = f"The lab doesn't know what {listed_or_counted(nodes)} {'has' if len(nodes) == 1 else 'have'}."
    if any(model.nodes[name].keys + model.nodes[name].tombstones > ITEMS_MAX for name in nodes):
        text += f" It remembers at most {ITEMS_MAX} keys of each node."
    return [Remark(text, True)]


def _about_siblings(stored: Sequence[StoredCopy]) -> list[Remark]:
    """Say whether the values are concurrent, or whether one write replaced others."""
    current = merged([one.copy for one in stored])
    if not isinstance(current, Siblings):
        return []
    writes = [f"{write_of(one.dot)} ({_value(one.value)})" for one in current.siblings]
    if len(writes) > 1:
        writers, every = ("Neither writer", "both") if len(writes) == 2 else ("No writer", "all")
        text = (
            f"CONCURRENT: {listed(writes)}. {writers} had seen the other value. A read returns {every}, and "
            f"the write after it replaces {every}."
        )
        return [Remark(text, True)]
    kept = {one.dot for one in current.siblings}
    dots = {one.dot for each in stored if isinstance(each.copy, Siblings) for one in each.copy.siblings}
    return [Remark(f"{writes[0]} replaces what its writer had seen.")] if dots - kept else []


def _be(names: Sequence[str]) -> str:
    return "is" if len(names) == 1 else "are"


def _value(value: bytes | None) -> str:
    return "a delete" if value is None else printable(value, 20)
