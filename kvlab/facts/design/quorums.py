"""Which answers a design's request has waited for, and which servers were in both a write and a read.

A request may call several methods: a write can read first, and a read can write back. So a read's quorum is
that of its first method, and a write's that of its last one. Each fact names the method.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import pairwise

import msgspec

from kvlab.copies import Key
from kvlab.facts.operation_requests import end_of
from kvlab.facts.quorum_counts import Count
from kvlab.facts.quorum_overlap import Group, Overlap, Quorums
from kvlab.facts.stale_replicas import replicas_of
from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation


class Round(msgspec.Struct):
    """One server's calls of one method. A call with a `need` begins anew, and one without adds to it."""

    by: NodeId
    method: str
    need: int | None
    asked: dict[NodeId, None] = {}
    calls: set[int] = set()


def group_of(op: TracedOperation) -> Group:
    """Return which answers have counted so far. A call of several servers comes before a call of one."""
    rounds = _rounds(op)
    groups = [one for one in rounds if len(one.asked) > 1] or rounds or [Round(op.via, "", None)]
    chain = _chain_of(groups[0 if op.kind == "get" else -1], rounds)
    chosen, calls = chain[0], {(link.by, call) for link in chain for call in link.calls}
    answers = [one for one in op.probed if isinstance(one, e.Answered) and (one.node, one.call) in calls]
    counted = {one.peer: one for one in answers if one.how == "counted" and _is_in_time(one, op)}
    late = {one.peer: one for one in answers if one.how != "raised" and one.peer not in counted}
    return Group(
        op,
        chosen.need or 0,
        tuple(counted),
        tuple(late),
        {},
        by=chosen.by,
        method=chosen.method,
        asked=tuple(dict.fromkeys(node for link in chain for node in link.asked)),
        passed_on_by=tuple(link.by for link in chain[1:]),
        raised=tuple(one.peer for one in answers if one.how == "raised"),
        shown={node: one.shown for node, one in counted.items()},
    )


def count_of(op: TracedOperation) -> Count | None:
    """Count the answers that the request has waited for. None: no server has several to count."""
    group = group_of(op)
    if group.passed_on_by or (len(group.asked) < 2 and not group.needs):
        return None
    return Count(group.by, group.counted, len(group.asked), group.needs, "answered")


def overlap_of(model: Model, key: Key) -> Overlap:
    """Return the key's last write, and the last read after it. A number is 0 if the design names none."""
    last_write = last_read = None
    for op in sorted(model.operations.values(), key=lambda op: op.started_ms):
        if op.key == key and op.kind == "get":
            last_read = op
        elif op.key == key:
            last_write, last_read = op, None
    write = group_of(last_write) if last_write else None
    read = _with_values(group_of(last_read), model) if last_read else None
    replicas, groups = replicas_of(model, key), [group for group in (write, read) if group]
    servers = tuple(dict.fromkeys([*replicas, *(node for group in groups for node in _involved(group))]))
    alike = len(groups) == 2 and set(groups[0].asked) == set(groups[1].asked)
    is_whole = not any(_may_use_own_copy(group, replicas) for group in groups)
    n = len(groups[0].asked) if alike and is_whole else 0
    return Overlap(servers, Quorums(n, read.needs if read else 0, write.needs if write else 0), write, read)


def _involved(group: Group) -> Iterable[NodeId]:
    return (*group.asked, group.by) if group.stored_itself or not group.asked else group.asked


def _may_use_own_copy(group: Group, replicas: tuple[NodeId, ...]) -> bool:
    """Then its quorum is larger than its `need`. Without named replicas, any server may have a copy."""
    return group.by not in group.asked and (group.stored_itself or not replicas or group.by in replicas)


def _with_values(read: Group, model: Model) -> Group:
    """Find the clients' values in each answer. One that is shortened may have more, so it gets none."""
    written = dict.fromkeys(op.value for op in model.operations.values() if op.key == read.op.key)
    texts = {value: repr(value.decode(errors="replace")) for value in written if value is not None}
    values = {
        node: tuple(value for value, text in texts.items() if text in shown)
        for node, shown in read.shown.items()
        if "..." not in shown and len(shown) < e.PREVIEW
    }
    return msgspec.structs.replace(read, values=values)


def _rounds(op: TracedOperation) -> list[Round]:
    rounds: dict[tuple[NodeId, str], Round] = {}
    for call in sorted(op.probed, key=lambda event: event.at_ms):
        if not (isinstance(call, e.Asked) and _is_in_time(call, op)):
            continue
        name = call.node, call.method
        if name not in rounds or call.need is not None:
            rounds[name] = Round(call.node, call.method, call.need)
        rounds[name].asked |= dict.fromkeys(call.nodes)
        rounds[name].calls.add(call.call)
    return [*rounds.values()]


def _chain_of(chosen: Round, rounds: list[Round]) -> list[Round]:
    """If the servers pass its call on from one to the next, return all their rounds. Else only this one."""
    chain = [one for one in rounds if one.method == chosen.method]
    is_passed_on = all(later.by in earlier.asked for earlier, later in pairwise(chain))
    return chain if chain and is_passed_on and not any(one.need for one in chain) else [chosen]


def _is_in_time(event: e.Asked | e.Answered, op: TracedOperation) -> bool:
    return not op.outcome or event.at_ms <= end_of(op)
