"""Name the rule that a failure breaks.

A check can fail in ways that its own rule doesn't speak of. One about speed also compares what it reads.
"""

from __future__ import annotations

from kvlab.course.mydb.check_thresholds import NOTICE_S
from kvlab.course.mydb.task import Task
from kvlab.course.projects.harness import CheckFailed
from kvlab.course.projects.project import CheckSpec, Project
from kvlab.explain import violation as v
from kvlab.promises import GUARANTEES

_OF_ALL_CHAPTERS: dict[type[v.Violation], str] = {
    v.WrongRead: "A read finds the last write, or nothing if there was none.",
    v.NoAnswer: "Enough servers can be reached here, so this request must get an ok.",
    v.WrongCopy: "A server stores each cart that it must keep, up to date, and no others.",
    v.WrongReplicas: "All servers always name the same replicas, as many as the task says.",
    v.WrongBelief: f"Within {NOTICE_S} s, each server knows which others are alive and which are dead.",
}
_WITH_SIBLINGS = "A read finds each write that no later writer had seen, and no other."
_MEASURED = (v.OverBudget, v.Leftovers)
"""Only the trial that a check is about measures these."""


def broken_rule(project: Project, spec: CheckSpec, complaint: CheckFailed, violation: v.Violation) -> str:
    """Return "" if we can't tell. `violation` is the complaint's, as exact as a replay has made it."""
    if isinstance(violation, complaint.rule_forbids if isinstance(project, Task) else _MEASURED):
        chapter, rule = complaint.earlier_check or (0, spec.rule)
        return f"{rule} (From chapter {chapter}.)" if chapter else rule
    if isinstance(violation, v.BrokenPromise) and (meaning := GUARANTEES.get(violation.promise)):
        return f"{meaning[0].upper()}{meaning[1:]}."
    if not isinstance(project, Task):
        return ""  # a project has its own demands, and only its author knows which one a rule means
    if isinstance(violation, v.WrongRead) and project.has_siblings:
        return _WITH_SIBLINGS
    return _OF_ALL_CHAPTERS.get(type(violation), "")
