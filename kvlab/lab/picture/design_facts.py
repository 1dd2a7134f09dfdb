"""The facts about a design that one frame needs. Those of another picture aren't worked out."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.facts.design.beliefs import Beliefs, beliefs_of
from kvlab.facts.design.placement import ExtraCopies, Placement, extra_copies, placement_of
from kvlab.facts.design.repair import ReplicaRepair, repair_of
from kvlab.facts.design.versions import SavedVersions, saved_versions
from kvlab.facts.gossip import in_question
from kvlab.facts.stale_replicas import KeyCopies
from kvlab.lab.picture.animation import Film
from kvlab.messages import NodeId


class DesignFacts(NamedTuple):
    replicas: tuple[NodeId, ...]  # of the key on the screen. (): no server has named them
    extra: ExtraCopies
    beliefs: Beliefs | None
    in_question: NodeId | None
    placement: Placement | None
    versions: SavedVersions | None
    repair: ReplicaRepair | None


def design_facts(film: Film, copies: KeyCopies) -> DesignFacts | None:
    if not film.stage.calls:
        return None
    model, subject = film.model, film.shown.what
    return DesignFacts(
        copies.replicas,
        extra_copies(copies, watches=film.stage.watches),
        beliefs_of(model) if any(node.beliefs for node in model.nodes.values()) else None,
        in_question(model),
        placement_of(model, film.op.via if film.op else None),
        saved_versions(model, copies) if subject == "clocks" else None,
        repair_of(model, film.key) if subject == "trees" else None,
    )
