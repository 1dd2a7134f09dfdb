"""The site's editor learns of a syntax error without running the code."""

from __future__ import annotations

import json
from typing import Any

import pytest

from kvlab.web import json_api


def first_error(text: str) -> Any:
    return json.loads(json_api.ask("syntax", "first_error", json.dumps({"text": text})))


def test_error_has_its_message_line_and_column() -> None:
    assert first_error("a = 1\nif a\n    pass\n") == {"message": "expected ':'", "line": 2, "column": 5}


def test_await_in_a_plain_function_is_an_error() -> None:
    assert first_error("def get():\n    await other()\n")["line"] == 2


def test_text_is_never_run() -> None:
    assert first_error("raise SystemExit") is None


@pytest.mark.filterwarnings("error")
def test_warning_is_no_error() -> None:
    assert first_error("a = 1 is 1") is None


def test_text_that_is_too_deep_for_python_marks_nothing() -> None:
    assert first_error("-" * 100_000 + "1") is None
