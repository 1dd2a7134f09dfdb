"""Choose which count the picture shows: that of the operation, or of the last round of a leader."""

from __future__ import annotations

from kvlab.facts.design import quorums as design_quorums
from kvlab.facts.quorum_counts import Count, copies_of_entry, count_of, votes_for
from kvlab.lab.picture.animation import Film
from kvlab.trace.events import Sent


def count_shown(film: Film) -> Count | None:
    op, stage = film.op, film.stage
    if stage.elections:
        return _of_last_round(film)
    if stage.calls:
        return None if op is None else design_quorums.count_of(op)
    if op is None or not stage.replicated or (op.kind == "get" and not stage.quorum):
        return None
    count = count_of(film.model, op)
    asked = (one for one in op.events if isinstance(one, Sent) and not one.answers)
    if count is None or all(one.node != count.at for one in asked):
        return None
    unexplained = op.outcome == "ok" and len(count.got) < count.needs
    return None if unexplained else count  # events were lost, or are of format 1


def _of_last_round(film: Film) -> Count | None:
    """Count the last round on the screen: an election, or the copies of a client's entry."""
    for flight in reversed(film.flights):
        asked, node = flight.raft, film.model.nodes.get(flight.sender)
        if asked is None or node is None or node.term != asked.term or not node.votes:
            continue
        if flight.kind == "AskVote" and not asked.trial:
            return votes_for(film.model, node)
        if flight.kind == "Append" and film.op is not None and flight.op == film.op.op:
            return copies_of_entry(film.model, node, max(entry.index for entry in asked.entries))
    return None
