"""What gossip has told each server about one other server: the server in question."""

from __future__ import annotations

import msgspec

from kvlab.facts.server_phrases import number_of
from kvlab.messages import NodeId, Row
from kvlab.trace.cluster_state import Model, State, TracedNode
from kvlab.trace.heartbeat_tables import Told

DOUBTS = ("suspect", "failed")


class Opinion(msgspec.Struct, frozen=True, kw_only=True):
    """One server's row for the server in question, and what it concludes."""

    name: NodeId
    state: State
    belief: str = "alive"
    row: Row | None = None
    """With its age and accusers of this moment. None: the server doesn't run, or the events don't say."""
    brought_by: NodeId = NodeId("")
    """The server from which it has that heartbeat. "": unknown."""
    changed: Told | None = None
    """The last message that changed the row."""
    missing: tuple[NodeId, ...] = ()
    """The servers that it believes to be alive, and that aren't among the accusers."""
    failed_at_ms: int | None = None
    """The age of the heartbeat when it marked the server as failed."""


class Rumor(msgspec.Struct, frozen=True, kw_only=True):
    """The server in question, and what all others know of it."""

    about: NodeId
    state: State
    sent: Row | None
    """Its own row, in the last message that it sent."""
    opinions: tuple[Opinion, ...]
    cut_ms: dict[tuple[NodeId, NodeId], float | None]
    """For how long no message has got from one server to another. None: they are on two sides of a cut."""

    @property
    def running(self) -> list[Opinion]:
        return [opinion for opinion in self.opinions if opinion.state == "up"]

    def believing(self, belief: str) -> list[NodeId]:
        return [opinion.name for opinion in self.running if opinion.belief == belief]

    def cut_off(self) -> list[NodeId]:
        """Return the running servers that can't hear it directly."""
        return [opinion.name for opinion in self.running if (self.about, opinion.name) in self.cut_ms]

    def out_of_reach(self) -> list[NodeId]:
        """Return the running servers that can't even hear of it through others."""
        senders, left = [self.about], [opinion.name for opinion in self.running]
        while senders:
            sender = senders.pop()
            senders += [name for name in left if (sender, name) not in self.cut_ms]
            left = [name for name in left if (sender, name) in self.cut_ms]
        return left


def rumor_of(model: Model, about: NodeId) -> Rumor:
    """Return what all servers know of this one."""
    others = [other for other in _members(model) if other.node != about]
    node, sent = model.nodes[about], model.tables.sent.get(about)
    if sent is not None and sent.at_ms < node.since_ms and node.state != "starting":  # from an earlier life
        sent = None
    return Rumor(
        about=about,
        state=node.state,
        sent=sent.rows[0] if sent else None,
        opinions=tuple(_opinion(model, other, about) for other in others),
        cut_ms=_cuts(model),
    )


def in_question(model: Model) -> NodeId | None:
    """Return the server that the picture is about, or None if it doesn't show gossip.

    That's the one that `show` has named, or else the one that is most likely in trouble.
    """
    if model.shown.what != "gossip" or not (members := _members(model)):
        return None
    if (named := NodeId(model.shown.about.decode(errors="replace"))) in model.nodes:
        return named
    changed_ms = {node.node: node.since_ms for node in members if node.generation}
    stopped_ms = {node.node: node.gone_ms for node in members if node.gone_ms is not None}
    changed_ms |= stopped_ms
    if not stopped_ms and model.groups:
        return min(model.groups, key=len)[0]
    if not stopped_ms and model.links:
        return max(next(reversed(model.links)), key=number_of)
    return max(changed_ms, key=changed_ms.__getitem__, default=members[len(members) // 2].node)


def _members(model: Model) -> list[TracedNode]:
    return [
        model.nodes[name] for name in sorted(model.nodes, key=number_of) if model.nodes[name].state != "left"
    ]


def _cuts(model: Model) -> dict[tuple[NodeId, NodeId], float | None]:
    cuts: dict[tuple[NodeId, NodeId], float | None] = {
        pair: model.at_ms - link.at_ms for pair, link in model.links.items() if link.loss >= 1
    }
    side = {name: i for i, group in enumerate(model.groups) for name in group}
    return cuts | {(a, b): None for a in side for b in side if side[a] != side[b]}


def _opinion(model: Model, node: TracedNode, about: NodeId) -> Opinion:
    name, belief = node.node, node.beliefs.get(about, "alive")
    # A reader's code may merge tables in another way. Then we go only by what it has sent.
    table = (model.tables.confirmed if model.config.own_code else model.tables.rows).get(name, {})
    known = table.get(about)
    if known is None or node.state != "up":
        return Opinion(name=name, state=node.state, belief=belief)
    # A server accuses as soon as it suspects. Its messages only say so later.
    accusers = {*known.row.accusers, *([name] if belief in DOUBTS else [])}
    living = [name, *(peer for peer in table if peer != about and node.beliefs.get(peer, "alive") == "alive")]
    age_ms = max(0, round(model.at_ms - known.heard_ms))
    return Opinion(
        name=name,
        state=node.state,
        belief=belief,
        row=msgspec.structs.replace(
            known.row, age_ms=age_ms, accusers=tuple(sorted(accusers, key=number_of))
        ),
        brought_by=known.brought.sender if known.brought else NodeId(""),
        changed=known.changed,
        missing=tuple(sorted(set(living) - accusers, key=number_of)),
        failed_at_ms=known.failed_at_ms if belief == "failed" else None,
    )
