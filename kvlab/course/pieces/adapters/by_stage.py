"""Choose what a node of each stage gets from the reader's piece, and in which wrapping."""

from __future__ import annotations

from typing import Any

from kvlab.course.pieces.adapters.delegation import in_a_node
from kvlab.course.pieces.adapters.quorum import AnswersWhole, TallyWhole
from kvlab.course.pieces.adapters.store import VersionStore
from kvlab.messages import RingSpec
from kvlab.stages import Stage


def in_stage(stage: Stage, chapter: int, theirs: Any) -> Any:
    """Wrap what the reader wrote in this chapter, so a node of this stage can use it. None: it can't."""
    if chapter == 1 and stage.versioned:
        return lambda observer: VersionStore(theirs(), observer)
    if chapter == 3 and isinstance(theirs, type):
        return _with_spec(theirs)
    if chapter == 5 and (whole := {"Tally": TallyWhole, "Answers": AnswersWhole}.get(theirs.__name__)):
        return None if hasattr(theirs, "only_newest") else _with_whole(theirs, whole)
    return in_a_node(theirs)


def left_out(stage: Stage, chapter: int) -> tuple[str, ...]:
    """Return the classes of this chapter's piece that have no place in this stage."""
    return ("QuorumNode",) if chapter == 5 and stage.contexts else ()  # its put and get know no contexts


def _with_whole(theirs: Any, whole: Any) -> Any:
    """Return a class whose objects are kvlab's, each with one of the reader's. Stages write Answers[C]()."""

    def make(_: type, *args: Any) -> Any:
        return whole(theirs(*args), *args)

    return type(theirs.__name__, (), {"__new__": make, "__class_getitem__": lambda made, _: made})


def _with_spec(theirs: Any) -> Any:
    """Add to chapter 3's ring what later stages read. The starter has it, but chapter 3 doesn't need it."""

    def begin(ring: Any, spec: RingSpec) -> None:
        ring.spec, ring.epoch = spec, spec.epoch
        ring.members = {member.node: member for member in spec.members}
        theirs.__init__(ring, spec)

    return type(theirs.__name__, (theirs,), {"__init__": begin})
