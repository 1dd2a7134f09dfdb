"""Lay out the milestones of a step: a row of signs, a list, and the task of one."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path

from rich.text import Text

from kvlab.course.exercise_interface import Milestone
from kvlab.course.mydb import milestone_text
from kvlab.course.verdict import Verdict
from kvlab.lab.book import markdown
from kvlab.lab.book.blocks import Block, Group, Prose, said

PASSED, FAILED, NEXT, LATER = ("✓", "green"), ("✗", "red"), ("●", "bold"), ("○", "dim")
SPACED_MAX = 24
"""The most signs that fit into 80 columns with gaps, next to their words."""


def signs(verdict: Verdict) -> list[tuple[str, str]]:
    """Return one for each milestone that has points. Those after the current one aren't reached yet."""
    current = NEXT if milestone_text.shows_task(verdict) else FAILED
    count = len(milestone_text.required(verdict))
    return ([PASSED] * verdict.progress.reached + [current] + [LATER] * count)[:count]


def sign_row(marks: Sequence[tuple[str, str]], words: tuple[str, str]) -> Block:
    gap = Text(" " if len(marks) <= SPACED_MAX else "")
    return Prose(Text.assemble(gap.join(Text.assemble(mark) for mark in marks), "   ", words))


def rule_list(verdict: Verdict) -> Block:
    rows = zip(signs(verdict), milestone_text.required(verdict), strict=True)
    return Group(
        [Group([said(one.rule, color)], f"{sign} ", "  ") for (sign, color), one in rows], tight=True
    )


def task(milestone: Milestone, label: str, folder: Path) -> Iterator[Block]:
    yield said(f"{label}: {milestone.rule}", "bold")
    if milestone.example:
        yield Group([said(row) for row in milestone.example.splitlines()], "  ", "  ", tight=True)
    yield from markdown.blocks_of(milestone.api, folder)
