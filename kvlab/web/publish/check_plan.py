"""List the parts of a design's checks for its page, with what the page says while each one runs."""

from __future__ import annotations

from typing import Any

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.engine import status_text
from kvlab.course.verdict import CheckOutcome, CheckStatus


def parts_for_page(project: DesignExercise) -> list[dict[str, Any]]:
    """`square` is the index of a part's milestone or check. `soFar` is true once all before it pass."""
    parts = project.check_parts()
    groups = [*dict.fromkeys(part.group for part in parts)]
    total = len({part.group for part in parts if part.check})
    own = len({part.group for part in parts if part.is_own})
    shown = []
    for part in parts:
        square = groups.index(part.group)
        status = CheckStatus(outcomes=(CheckOutcome.PASSED,) * square, total=total, own=own)
        shown.append(
            {
                "name": part.name,
                "rule": part.rule,
                "runs": part.runs,
                "unit": part.unit,
                "isOwn": part.is_own,
                "square": square,
                "soFar": status_text.progress_sentence(
                    status, has_milestones=bool(project.milestones), is_chapter=not project.optional
                ),
                "label": status_text.now_checking(status),
            }
        )
    return shown
