"""Limit the values that the editor shows at once. A click on a line's values shows all of them."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.debugger.view_model import Frame, LineValues

VALUES_MAX = 8


def within_budget(frame: Frame) -> tuple[LineValues, ...]:
    """Keep the first values of each line. Of the lines that run later, only a marked one gets any."""
    arguments, *statements = frame.values
    nearest = sorted(statements, key=lambda one: abs(one.line - frame.line))
    current = [one for one in frame.values if one.line == frame.line and not one.is_later]
    marked = [one for one in nearest if one.is_suspect]
    earlier = [one for one in nearest if not one.is_later]
    rounds = (current, 2), ([arguments], 3), (marked, 1), (current, VALUES_MAX), (earlier, 1), (marked, 2)
    counts = dict.fromkeys(frame.values, 0)
    for lines, wanted in rounds:
        for one in lines:
            missing = len(one.parts[counts[one] : wanted])
            counts[one] += min(missing, VALUES_MAX - sum(counts.values()))
    return tuple(replace(one, parts=one.parts[:count]) for one, count in counts.items())
