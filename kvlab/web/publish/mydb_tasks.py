"""Turn a task of mydb and its tips into HTML, so that the editor's page needs no Markdown parser."""

from __future__ import annotations

import re
from collections.abc import Callable
from html import escape
from typing import Any

from markdown_it import MarkdownIt

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.exercise_interface import Milestone
from kvlab.course.mydb.milestone_text import EARLIER_NOTES, OPTIONAL

_html: Callable[[str], str] = MarkdownIt("commonmark", {"html": False}).enable("table").render
_DIFF_TAGS = {"+": "ins", "-": "del"}


def task_for_page(task: DesignExercise) -> dict[str, Any]:
    """Return what mydb-exercise.js needs besides `about`. Each milestone has a square, and its own tips."""
    return {
        "task": _html(f"{task.letter}\n\n{task.fine_print}\n\n{task.cap_paragraph()}"),
        "rules": [milestone.rule for milestone in task.required_milestones],
        "milestones": [_milestone(task, milestone) for milestone in task.milestones],
        "earlierNotes": EARLIER_NOTES,
        "hints": [],
    }


def _milestone(task: DesignExercise, milestone: Milestone) -> dict[str, Any]:
    number = task.milestones.index(milestone) + 1
    return {
        "name": milestone.name,
        "check": milestone.check,
        "label": f"Milestone {number} of {len(task.required_milestones)}" if milestone.check else OPTIONAL,
        "rule": _html(f"**{milestone.rule}**"),
        "example": _example(milestone.example),
        "notes": _html(milestone.api),
        "tips": [
            {"title": tip.title, "html": _tip(tip.text)} for tip in task.milestone_hints(milestone.name)
        ],
    }


def _example(text: str) -> str:
    """A phone has no room for columns. So what stands after a gap is bold instead."""
    rows = [re.sub(r"(?<=\S)  +(.+)", r" <b>\1</b>", escape(row)) for row in text.splitlines()]
    rows = [re.sub(r"`(.+?)`", r"<code>\1</code>", row) for row in rows]
    return f'<p class="kv-example">{"<br>".join(rows)}</p>' if rows else ""


def _tip(text: str) -> str:
    """The stylesheet draws the signs of a diff, so they stay behind when a reader copies its lines."""
    found = re.fullmatch(r"(?s)(.*)```(diff|python)\n(.*)```", text)
    if found is None:
        return _html(text)
    words, language, code = found.groups()
    rows = []
    for row in code.splitlines():
        sign, line = (row[:1], row[1:]) if language == "diff" else ("", row)
        tag = _DIFF_TAGS.get(sign, "span")
        rows.append(f"<{tag}>{escape(line)}\n</{tag}>")
    return f'{_html(words)}<pre class="kv-diff"><code>{"".join(rows)}</code></pre>'
