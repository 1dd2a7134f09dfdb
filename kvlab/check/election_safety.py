"""Election safety, in Raft's terms: at most one node wins each term."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from kvlab.check.history import Judgement, Verdict
from kvlab.errors import listed


def one_leader(leaders: Mapping[int, Sequence[str]]) -> Judgement:
    """Judge the nodes that have led each term."""
    for term, nodes in leaders.items():
        if len(nodes) > 1:
            return Judgement(Verdict.ILLEGAL, f"{listed(nodes)} have each led term {term}")
    return Judgement(Verdict.OK, "no term had two leaders")
