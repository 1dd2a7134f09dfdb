"""What an operation needs, and which answers have counted, as the node that waits for them counts."""

from __future__ import annotations

import msgspec

from kvlab import stages
from kvlab.core.raft import majority
from kvlab.facts.operation_requests import CONFIRMS, FINDS, PASSES_ON, answers_to, requests_of
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.trace.operation import TracedOperation


class Count(msgspec.Struct, frozen=True):
    """The node `at` has `got` these answers, its own among them. It `needs` some `of` all."""

    at: NodeId
    got: tuple[NodeId, ...]
    of: int
    needs: int  # 0: a design names no number
    what: str  # confirmed, answered, voted or logged it


def answers_needed(model: Model, op: TracedOperation | None = None) -> int | None:
    """Return how many nodes must answer this operation, or any write. None: the stage doesn't say."""
    config, stage = model.config, stages.find(model.config.stage)
    reads = op is not None and op.kind == "get"
    if stage.elections:
        return majority(config.nodes)
    if stage.mirrored:
        return 1 if reads or config.choice == "ap" else config.n
    if not (stage.ring or stage.atomic):
        return None
    if op is not None and op.needs:
        return op.needs
    if reads:
        return config.r or 1
    return config.w or config.n


def count_of(model: Model, op: TracedOperation) -> Count | None:
    """Count the replicas that have answered an operation, also after its end. None: it needs no number."""
    needs, requests, reads = answers_needed(model, op), requests_of(op), op.kind == "get"
    if needs is None:
        return None
    at = next((one.node for one in reversed(requests) if one.kind in PASSES_ON), op.via)
    got = dict.fromkeys(one.node for one in answers_to(at, requests, FINDS if reads else CONFIRMS))
    return Count(
        at, tuple(got)[: model.config.n], model.config.n, needs, "answered" if reads else "confirmed"
    )


def votes_for(model: Model, node: TracedNode) -> Count:
    """Count the votes that a node has got in its term."""
    return Count(node.node, node.votes, model.config.nodes, majority(model.config.nodes), "voted")


def copies_of_entry(model: Model, leader: TracedNode, index: int) -> Count:
    """Count the nodes that a leader knows to have this entry of its log."""
    got = (leader.node, *(name for name, last in leader.matched.items() if last >= index))
    return Count(leader.node, got, model.config.nodes, majority(model.config.nodes), "logged it")
