"""Turn a task of mydb and its tips into HTML, so that the editor's page needs no Markdown parser."""

from __future__ import annotations

from typing import Any

from markdown_it import MarkdownIt

from kvlab.course.mydb.task import Task
from kvlab.course.projects.project import CheckKind

_html = MarkdownIt("commonmark", {"html": False}).enable("table").render


def task_for_page(task: Task) -> dict[str, Any]:
    """Return what mydb-exercise.js needs besides `about`. Each check has its own tips."""
    checks = [
        {
            "name": check.name,
            "isFuzzer": check.trial is CheckKind.RANDOM,
            "tips": [{"title": tip.title, "html": _html(tip.text)} for tip in task.tips(check.name)],
        }
        for check in task.checks
    ]
    return {"task": _html(f"{task.letter}\n\n{task.fine_print}"), "checks": checks, "hints": []}
