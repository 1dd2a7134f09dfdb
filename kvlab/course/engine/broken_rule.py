"""Name the rule that a failure breaks.

A check can fail in ways that its own rule doesn't speak of. One about speed also compares what it reads.
"""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.course.engine.harness import CheckFailed
from kvlab.course.mydb.check_thresholds import NOTICE_S
from kvlab.course.mydb.task import Task
from kvlab.course.projects.project import CheckSpec, Project
from kvlab.explain import violation as v
from kvlab.explain.counterexample import Counterexample
from kvlab.promises import GUARANTEES

_OF_ALL_CHAPTERS: dict[type[v.Violation], str] = {
    v.WrongRead: "A read finds the last write, or nothing if there was none.",
    v.NoAnswer: "A request gets an ok if the servers that it needs can be reached.",
    v.WrongCopy: "A server stores each cart that it must keep, up to date, and no others.",
    v.WrongEviction: "A full server evicts the cart that was read or written longest ago.",
    v.WrongReplicas: "All servers always name the same replicas, as many as the task says.",
    v.WrongBelief: f"Within {NOTICE_S} s, each server knows which others are alive and which are dead.",
}
_WITH_A_CHOICE = 2
"""The chapter in which a file may choose to give old values during a cut."""
_MEASURED = (v.OverBudget, v.Leftovers)
"""Only the trial that a check is about measures these."""


def with_its_rule(
    found: Counterexample, project: Project, spec: CheckSpec, failure: CheckFailed
) -> Counterexample:
    """Add what the check is about, and the rule that is broken if we can tell."""
    violation = found.violation  # a replay may have made it more exact than the failure's
    chapter, check = failure.earlier_check or (0, spec.rule)
    is_its_own = isinstance(violation, failure.rule_forbids if isinstance(project, Task) else _MEASURED)
    rule = check if is_its_own else _basic_rule(project, violation)
    if not rule and isinstance(violation, v.NoAnswer) and violation.request != "get":
        # The check's sentence may speak only of reads.
        found = replace(found, headline=f"{found.headline} This check needs an ok.")
    origin = f" (In a check of chapter {chapter}.)" if chapter else ""
    return replace(found, rule=rule and rule + origin, check=check + origin)


def _basic_rule(project: Project, violation: v.Violation) -> str:
    if isinstance(violation, v.BrokenPromise) and (meaning := GUARANTEES.get(violation.promise)):
        return f"{meaning[0].upper()}{meaning[1:]}."
    if not isinstance(project, Task):
        return ""  # a project has its own demands, and only its author knows which one a rule means
    if isinstance(violation, v.WrongRead) and project.has_siblings:
        return "A read finds each write that no later writer had seen, and no other."
    if isinstance(violation, v.WrongRead) and project.chapter == _WITH_A_CHOICE:
        return "A read finds the last write that its server can know of."
    return _OF_ALL_CHAPTERS.get(type(violation), "")
