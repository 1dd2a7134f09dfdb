"""The facts about a design as short sentences. They say what happened, and never why."""

from __future__ import annotations

from kvlab.copies import Key
from kvlab.facts.design.beliefs import Beliefs
from kvlab.facts.design.placement import ExtraCopies, Placement
from kvlab.facts.design.repair import ReplicaRepair
from kvlab.facts.design.versions import SavedVersions
from kvlab.facts.large_cluster import listed_or_counted, percent
from kvlab.facts.message_labels import shown
from kvlab.facts.quorum_overlap import Group, Overlap
from kvlab.facts.server_phrases import names, they
from kvlab.facts.stale_replicas import KeyCopies
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import ITEMS_MAX
from kvlab.trace.events import SAMPLE_KEYS, UNKNOWN_BELIEF

SAMPLE = f"{len(SAMPLE_KEYS):,} sample carts"


def seconds(ms: float) -> str:
    return f"{ms / 1000:.1f} s"


def of_replicas(key: Key, replicas: tuple[NodeId, ...]) -> str:
    return f"Your code puts {shown(key)} on {listed_or_counted(replicas)}." if replicas else ""


def of_placement(placement: Placement, members: list[NodeId]) -> str:
    """Say the most surprising thing about the sample."""
    sample = placement.sample
    if sample.errors:
        return f"On {sample.node}, your method fails for {sample.errors:,} of {SAMPLE}."
    if placement.disagreeing:
        other, count = next(iter(placement.disagreeing.items()))
        return f"{sample.node} and {other} name different replicas for {count:,} of {SAMPLE}."
    if placement.new_copies is not None:
        moved, total = placement.new_copies.total(), sample.copies.total()
        return (
            f"With the new members, {moved / total:.0%} of the copies of {SAMPLE} belong on another server."
        )
    shares = [sample.copies[name] / len(sample.keys) for name in members]
    return f"Of {SAMPLE}, a server gets {percent(min(shares), members)} to {percent(max(shares), members)}."


def of_answers(group: Group) -> str:
    """Return words such as "2 of 3 answered `keep` (2 needed)."."""
    if not group.asked:
        return f"{group.by} waited for no call."
    needed = f" ({group.needs} needed)" if group.needs else ""
    chain = f", which {names(group.passed_on_by)} passed on" if group.passed_on_by else ""
    return f"{len(group.counted)} of {len(group.asked)} answered `{group.method}`{needed}{chain}."


def of_overlap(overlap: Overlap) -> str:
    """Say which servers were in both the write and the read. "": that isn't known."""
    write, read, both = overlap.write, overlap.read, overlap.both
    if write is None or read is None or both is None or not read.asked:
        return ""
    groups = f"The write counted {names(write.took_part)}. The read counted {names(read.counted)}"
    return f"{groups}. {they(both, 'is', 'are') if both else 'No server is'} in both."


def of_versions(key: Key, versions: SavedVersions) -> str:
    if (siblings := versions.siblings) is not None:
        count = len(siblings.values or ())
        having = [name for one in versions.copies if len(one.values or ()) == count for name in one.nodes]
        return f"{they(having, 'keeps', 'keep')} {count} values of {shown(key)} side by side, as siblings."
    having = [name for one in versions.copies if one.values for name in one.nodes]
    unknown = [one for one in versions.copies if one.values is None and one.role != "no replica"]
    if unknown and versions.forgets:
        return f"kvlab remembers only each server's last {ITEMS_MAX} keys. Some copies are unknown."
    if unknown:  # they are starting, or have lost their power
        nodes = [name for one in unknown for name in one.nodes]
        return f"kvlab doesn't know what {they(nodes, 'has', 'have')} of {shown(key)}."
    if not having:
        return f"No server has a value of {shown(key)}."
    if len({one.values for one in versions.copies if one.values}) > 1:
        return f"{names(having)} each have one value of {shown(key)}, but not all the same."
    value = next(one.values[0] for one in versions.copies if one.values)
    return f"{they(having, 'has', 'have')} one value of {shown(key)}: {shown(value)}."


def of_beliefs(beliefs: Beliefs, peer: NodeId) -> str:
    """Say which servers believe the peer dead, and how that compares with the truth."""
    dead, alive, unknown = (beliefs.believing(peer, one) for one in ("failed", "alive", UNKNOWN_BELIEF))
    node = beliefs.nodes[peer]
    state = {"up": "running", "down": "dead"}.get(node.state, node.state)
    if not dead and not alive:
        return f"{peer} is {state}. No server has said what it believes about {peer}."
    if not dead:
        joint = "and" if node.state == "up" else "but"
        return f"{peer} is {state}, {joint} {they(alive, 'thinks', 'think')} it's alive."
    joint = "but" if node.state == "up" else "and"
    said = f"{peer} is {state}, {joint} {they(dead, 'thinks', 'think')} it's dead."
    if alive:
        return f"{said} {they(alive, 'thinks', 'think')} it's alive."
    if node.gone_ms is None or unknown:
        return said
    waits = [beliefs.nodes[name].believed_ms[peer] - node.gone_ms for name in dead]
    if min(waits) < 0 or any(beliefs.nodes[name].since_ms > node.gone_ms for name in dead):
        return said  # one had doubts before, or wasn't there to notice
    return f"{said} The last of them noticed after {seconds(max(waits))}."


def of_extra_copies(extra: ExtraCopies) -> str:
    if not extra.nodes:
        return ""
    if extra.stand_in:
        return f"{they(extra.nodes, 'stands in for a replica', 'stand in for replicas')}."
    return f"{they(extra.nodes, 'has a copy, but is not a replica', 'have copies, but are not replicas')}."


def of_removal(node: NodeId, values: tuple[bytes, ...], copies: KeyCopies) -> str:
    """Describe a server that has deleted these values by itself, and whether the replicas have them."""
    said = f"{node} deletes its copy of {shown(copies.key)}"
    replicas = [one for one in copies.stored if one.place]
    if node in copies.replicas or not replicas or not values or not all(one.known for one in replicas):
        return f"{said}."
    if lacking := [one.node for one in replicas if not set(values) <= set(one.values)]:
        return f"{said}, while {they(lacking, 'has', 'have')} something else, or nothing."
    return f"{said}. All replicas have it."


def of_differences(found: ReplicaRepair) -> str:
    keys = f"{found.compared} key{'s' * (found.compared != 1)}"
    among = keys if found.complete else f"the {keys} that kvlab remembers"
    if found.complete and found.compared == 1:
        return f"The replicas of the only key {'differ' if found.differences else 'agree'}."
    if found.differences:
        return f"The replicas differ in {len(found.differences)} of {among}."
    if not found.complete and found.differing_pairs is not None:
        return _of_pairs(found.differing_pairs)
    if not found.compared:
        return "No server has a key to compare." if found.complete else "kvlab can compare no key."
    return f"The replicas agree on {among}." + ("" if found.complete else " Others may differ.")


def _of_pairs(pairs: tuple[tuple[NodeId, NodeId], ...]) -> str:
    if not pairs:
        return "The running replicas agree on all their keys."
    everywhere = set.intersection(*map(set, pairs))
    if len(everywhere) == 1:
        others = [node for pair in pairs for node in pair if node not in everywhere]
        return f"{names(everywhere)} differs from {names(others)}."
    return f"{names(pairs[0])} differ." if len(pairs) == 1 else f"{len(pairs)} pairs of replicas differ."


def of_repair(found: ReplicaRepair) -> str:
    """Say what the servers have changed by themselves, and what they have sent until then."""
    if (repair := found.repair) is None or not repair.stored:
        return ""
    stored = (
        f"With no request, {repair.stored:,} {'copy was' if repair.stored == 1 else 'copies were'} stored"
    )
    if not repair.pairs:
        return f"{stored}."
    messages, size = found.cost.total
    cables = "the cable" if len(repair.pairs) == 1 else "the cables"
    return f"{stored}. Sent on {cables} in use: {messages:,} message{'s' * (messages != 1)}, {size:,} bytes."
