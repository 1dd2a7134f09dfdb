"""Do what a reader does with "the shortest way to see it": copy it from the terminal, and run it."""

from __future__ import annotations

import codeop
import contextlib
import gc
import io
import os
import re
import sys
import warnings
from pathlib import Path
from unittest import mock

import pytest
from hypothesis import settings

from kvlab.course import call_log, checking
from kvlab.course.pieces import loader
from kvlab.course.verdict import CallLogKind, CheckOutcome
from kvlab.course.verdict_text import HEADINGS, failure_lines, paste_line
from kvlab.usercode.load_file import execute


@contextlib.contextmanager
def isolated():
    """Load pieces and checks in this process, and leave no trace of them."""
    names = {
        name for of in loader.chapters().values() for name in (of.module, of.checks_file.stem, "solution")
    }
    profile = settings.get_current_profile_name()
    with mock.patch.dict(os.environ), warnings.catch_warnings(action="ignore"):
        try:
            yield
        finally:
            settings.load_profile(profile)
            call_log.setup.piece, call_log.setup.names = None, {}
            call_log.begin()
            for name in names:
                sys.modules.pop(name, None)
            gc.collect()  # otherwise a later test hears of the coroutines that checks never run


def not_shown(chapter, piece: Path, check) -> str:
    """Return why the lines below this failure don't show the mistake, or "". Call it inside `isolated`."""
    failure = check.failure
    if not failure.trail or check.outcome is CheckOutcome.ENDLESS:
        return ""  # there are no lines, or running them never ends
    call_log.setup.piece = None
    if failure.kind is CallLogKind.SCENARIO:
        return _scenario(chapter, piece, check)
    return _calls(chapter, piece, check) if failure.kind is CallLogKind.CALLS else ""


def _calls(chapter, piece: Path, check) -> str:
    failure = check.failure
    (yours, your_names), (ours, names) = (
        _pasted(chapter, p, check) for p in (piece, chapter.file("solution.py"))
    )
    if stuck := next((said for said in ours if said.startswith(("NameError", "SyntaxError"))), ""):
        return stuck
    if re.search(r"steps|work", failure.call):
        return ""  # nothing that Python prints shows how much work a call takes
    if yours == ours:
        return "same output as ours"
    if failure.expected.endswith(" is raised") and not ours[-1].startswith(failure.expected.split()[0]):
        return f"our solution gives {ours[-1]}"
    if (failure.values or _is_a_value(failure.expected, names)) and not _is_result(failure.expected, names):
        return f"expected {failure.expected}, but our solution gives {ours[-1]}"
    by_chance = re.search(r"\d{13}", failure.got)  # a hash, or the time of day
    if (
        failure.values
        and not by_chance
        and _is_a_value(failure.got, your_names)
        and not _is_result(failure.got, your_names)
    ):
        return f"got {failure.got}, but the piece gives {yours[-1]}"
    if failure.values and not any(
        line.strip(" ").startswith("^") for line, _ in failure_lines(check, "", 1, 60)
    ):
        return "" if len(failure.expected) < 20 or len(failure.got) < 20 else "nothing is marked"
    return ""


def _is_a_value(text: str, names: dict) -> bool:
    try:
        eval(text, names)
    except SyntaxError, NameError:
        return False
    return True


def _is_result(text: str, names: dict) -> bool:
    """Return whether the last line has given this value."""
    value = eval(text, names)
    shares = isinstance(value, dict) and value and all(isinstance(share, float) for share in value.values())
    return names["_"] == (pytest.approx(value) if shares else value)


def _copied(check, paste: str) -> list[str]:
    """Return the lines below the heading, as a terminal with 60 columns shows them."""
    if check.failure.trail == (check.failure.call,):  # a single call isn't repeated
        return [paste, check.failure.call] if paste else [check.failure.call]
    lines = [line for line, _ in failure_lines(check, "", 1, 60, paste)]
    start = next(i for i, line in enumerate(lines) if HEADINGS[check.failure.kind] in line)
    return "\n".join(lines[start + 1 :]).strip("\n").split("\n\n")[0].splitlines()


def _pasted(chapter, piece: Path, check) -> tuple[list[str], dict]:
    """Type the lines into Python's prompt. Return what it prints after each, and its names. `_` is the last
    line's result."""
    names, printed, typed = {}, [], ""

    def display(value) -> None:
        names["_"] = value
        print(repr(value))

    for line in _copied(check, paste_line(chapter.number, str(piece))):
        typed += f"{line}\n"
        names["_"] = ...
        with contextlib.redirect_stdout(io.StringIO()) as output, mock.patch("sys.displayhook", display):
            try:
                if (code := codeop.compile_command(typed.rstrip("\n"))) is None:
                    continue
                exec(code, names)
            except Exception as error:
                print(f"{type(error).__name__}: {error}")
        printed.append(re.sub(r"0x[0-9a-f]+|\d{13}", "", output.getvalue()))
        typed = ""
    return printed, names


def _scenario(chapter, piece: Path, check) -> str:
    call_log.setup.piece = str(piece)
    execute(chapter.file("solution.py"), "solution")
    try:
        with contextlib.redirect_stdout(io.StringIO()):
            checking.play("\n".join(_copied(check, "")))
    except checking.Wrong as wrong:
        return "" if wrong.failure.call == check.failure.call else f"it fails at {wrong.failure.call}"
    # `why` is about what no line of a script can ask, such as how long it took.
    return "" if check.failure.why else "the scenario passes"
