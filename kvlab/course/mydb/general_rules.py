"""The rules that hold in all steps of mydb, for a failure that breaks no check's own rule."""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import NOTICE_S
from kvlab.explain import violation as v

_RULES: dict[type[v.Violation], str] = {
    v.WrongRead: "A read finds the last write, or nothing if there was none.",
    v.NoAnswer: "A request gets an ok if the servers that it needs can be reached.",
    v.WrongCopy: "A server stores each cart that it must keep, up to date, and no others.",
    v.WrongEviction: "A full server evicts the cart that was read or written longest ago.",
    v.WrongReplicas: "All servers always name the same replicas, as many as the task says.",
    v.WrongBelief: f"Within {NOTICE_S} s, each server knows which others are alive and which are dead.",
}
_WITH_A_CHOICE = 2
"""The chapter in which a file may choose to give old values during a cut."""


def general_rule(violation: v.Violation, chapter: int, *, has_siblings: bool) -> str:
    """Return the rule that this violation breaks, as a sentence for chapter number `chapter`, or "".

    `has_siblings` says that a read must return all concurrent writes, and not only the last one.
    """
    if isinstance(violation, v.WrongRead) and has_siblings:
        return "A read finds each write that no later writer had seen, and no other."
    if isinstance(violation, v.WrongRead) and chapter == _WITH_A_CHOICE:
        return "A read finds the last write that its server can know of."
    return _RULES.get(type(violation), "")
