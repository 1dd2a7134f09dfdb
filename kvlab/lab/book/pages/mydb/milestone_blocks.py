"""Lay out the milestones of a step: a row of signs, a list, and the task of one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from rich.text import Text

from kvlab.course.exercise_interface import Milestone
from kvlab.course.mydb import milestone_text
from kvlab.course.verdict import Verdict
from kvlab.lab.book import markdown
from kvlab.lab.book.blocks import Block, Fold, Group, Prose, said
from kvlab.lab.book.links import Unfold

PASSED, FAILED, NEXT, LATER = ("✓", "green"), ("✗", "red"), ("●", "bold"), ("○", "dim")
PASSED_BEFORE = "•", "dim"
SPACED_MAX = 24
"""The most signs that fit into 80 columns with gaps, next to their words."""


def signs(verdict: Verdict) -> list[tuple[str, str]]:
    """Return one for each milestone that has points. Those after the failing one weren't tried this time."""
    current = NEXT if milestone_text.shows_task(verdict) else FAILED
    count = len(milestone_text.required(verdict))
    reached, place = verdict.progress.reached, verdict.progress.place
    kept = [*[PASSED_BEFORE] * (place - reached - 1), NEXT] if place > reached else []
    return [*[PASSED] * reached, current, *kept, *[LATER] * count][:count]


def sign_row(marks: Sequence[tuple[str, str]], words: tuple[str, str]) -> Block:
    gap = Text(" " if len(marks) <= SPACED_MAX else "")
    return Prose(Text.assemble(gap.join(Text.assemble(mark) for mark in marks), "   ", words))


def rule_list(verdict: Verdict) -> Block:
    rows = zip(signs(verdict), milestone_text.required(verdict), strict=True)
    return Group(
        [Group([said(one.rule, color)], f"{sign} ", "  ") for (sign, color), one in rows], tight=True
    )


def skipped_list(verdict: Verdict) -> Iterator[Block]:
    """Yield a heading and a row for each milestone that has just passed before it was the reader's task."""
    if skipped := milestone_text.skipped_milestones(verdict):
        yield said(milestone_text.skipped_heading(verdict))
    for number, milestone in skipped.items():
        yield Group([said(milestone.rule, "green")], f"{number:>2} ", "   ")


def reached_folds(milestones: Sequence[Milestone], place: int, folder: Path) -> Block:
    """Return a fold with the task of each milestone up to the reader's, which has the index `place`."""
    folds = []
    for index, milestone in enumerate(milestones[: place + 1]):
        _, *details = task(milestone, "", folder)
        if milestone.api and index < place:
            details.append(said(milestone_text.EARLIER_NOTES, "dim"))
        title = f"{index + 1}. {milestone.rule.replace('`', '')}"
        folds.append(Fold(title, Unfold(index), details or [said("It asks for nothing new.")]))
    return Group(folds, tight=True)


def task(milestone: Milestone, label: str, folder: Path) -> Iterator[Block]:
    yield said(f"{label}: {milestone.rule}", "bold")
    if milestone.example:
        yield Group([said(row) for row in milestone.example.splitlines()], "  ", "  ", tight=True)
    yield from markdown.blocks_of(milestone.api, folder)
