"""Carry the results of parts over to a text that differs only in its comments and layout."""

from __future__ import annotations

import ast
import warnings
from collections.abc import Mapping

from msgspec.structs import replace

from kvlab.course.digests import digest
from kvlab.course.verdict import Check, PartResults
from kvlab.explain import violation as v
from kvlab.world.print_capture import Prints

_KNOW_LINES = {"faulthandler", "inspect", "logging", "sys", "traceback", "warnings"}
"""The modules with which a file can print the number of one of its lines."""


def still_valid(known: PartResults, text: str) -> dict[str, Check]:
    """Return the cached check results that still apply to the file's new source `text`, by part name.

    If the code changed, none do. If only comments or layout did, drop those that `depends_on_line_numbers`,
    and those with a print that may have a line number in its text.
    Other failures keep their old `digest`, to mark that the line numbers in their traces need a refresh.
    """
    if known.text == text:
        return dict(known.results)
    if (lines := _moved_lines(known.text, text)) is None:
        return {}
    valid, can_know_its_lines = {}, _can_know_its_lines(text)
    for name, result in known.results.items():
        found = result.failure.counterexample if result.failure else None
        printed = (found.printed if found else result.printed).lines
        if any(can_know_its_lines or ".py" in one.text for one in printed):  # Python's warnings name a file
            continue
        if result.passed:
            valid[name] = replace(
                result, printed=_renumber_prints(result.printed, lines), digest=digest(text)
            )
        elif result.failure and found and not depends_on_line_numbers(result):
            found = replace(found, printed=_renumber_prints(found.printed, lines))
            valid[name] = replace(result, failure=replace(result.failure, counterexample=found))
    return valid


def differs_only_in_layout(old: str, new: str) -> bool:
    """Return whether two texts have the same code, so that their results are the same."""
    return _moved_lines(old, new) is not None


def depends_on_line_numbers(result: Check) -> bool:
    """Return whether a result is invalid once lines move: a crash, or a failure with no counterexample."""
    found = result.failure.counterexample if result.failure else None
    return not result.passed and (found is None or isinstance(found.violation, v.Crash))


def _can_know_its_lines(text: str) -> bool:
    """Return whether this valid source imports one of `_KNOW_LINES`, or looks at a traceback itself."""
    with warnings.catch_warnings(action="ignore"):
        tree = ast.parse(text)
    for node in ast.walk(tree):
        match node:
            case ast.alias(name=name) | ast.ImportFrom(module=str(name)):
                if name.partition(".")[0] in _KNOW_LINES:
                    return True
            case ast.Attribute(attr=name) if name.endswith("lineno"):
                return True
    return False


def _moved_lines(old: str, new: str) -> dict[int, int] | None:
    """Map the line number of each call in the source `old` to its line number in the source `new`.

    Return None if they differ in more than layout, or if the calls of one line are now on several.
    Unlike in `same_code`, an unused import is a difference, because it can fail.
    """
    try:
        with warnings.catch_warnings(action="ignore"):  # the checks show them
            before, after = ast.parse(old), ast.parse(new)
        if ast.dump(before) != ast.dump(after):
            return None
    except SyntaxError, ValueError, RecursionError:
        return None
    lines: dict[int, int] = {}
    for one, other in zip(ast.walk(before), ast.walk(after), strict=True):
        if isinstance(one, ast.Call) and isinstance(other, ast.Call):
            lines.setdefault(one.lineno, other.lineno)
            if lines[one.lineno] != other.lineno:
                return None
    return lines


def _renumber_prints(printed: Prints, lines: Mapping[int, int]) -> Prints:
    """Return captured prints with their line numbers mapped from old to new. An unknown line becomes 0."""
    return replace(printed, lines=tuple(replace(one, line=lines.get(one.line, 0)) for one in printed.lines))
