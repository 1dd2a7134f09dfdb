"""The site's editor learns of a syntax error or an undefined name without running the code."""

from __future__ import annotations

import base64
import io
import json
import sys
import zipfile
from pathlib import Path
from typing import Any

import pytest

from kvlab.course.catalog import exercises
from kvlab.web import json_api, syntax_check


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


def undefined_names(text: str) -> Any:
    found = json.loads(json_api.ask("syntax", "undefined_names", json.dumps({"text": text})))
    return found and [(one["name"], one["line"], one["column"]) for one in found]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("def get():\n    return milk\neggs\n", [("milk", 2, 12), ("eggs", 3, 1)]),
        ("print('é🥛', milk)", [("milk", 1, 14)]),
        ("a = '\f'\r\nb: 'list[Milk]'", [("Milk", 2, 10)]),
        ("count = 0\ndef add():\n    count += 1\n", [("count", 3, 5)]),
        ("class Shop:\n    def keep(self): ...\n    def put(self): keep()", [("keep", 3, 20)]),
        ("import json\ndef put():\n    unused = later(len)\ndef later(x): ...", []),
        ("from bisect import *\ninsort", []),
        ("def put():\n    global seen\n    seen = 1\ndef get(): return seen", []),
        ("if milk", []),
        ("a = " + "+".join(["1"] * 900), []),
    ],
    ids=range(10),
)
def test_undefined_names_have_their_places(text: str, expected: Any) -> None:
    assert undefined_names(text) == expected


@pytest.mark.long
def test_no_name_is_marked_in_our_starters_solutions_and_pieces() -> None:
    root = Path(__file__).parents[2]
    files = [*root.glob("docs/designs/**/*.py"), *root.glob("chapters/**/*.py")]
    texts = {str(file): file.read_text(encoding="utf-8") for file in files}
    texts |= {str(key): exercise.starter_text for key, exercise in exercises().items()}
    assert len(texts) > 50
    assert {name: found for name, text in texts.items() if (found := undefined_names(text)) != []} == {}


def test_python_without_pyflakes_asks_for_it(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(sys, "path", [])
    monkeypatch.delitem(sys.modules, "pyflakes", raising=False)
    monkeypatch.setattr(syntax_check.tempfile, "tempdir", str(tmp_path))
    assert undefined_names("milk") is None
    for name, is_found in (("other.py", False), ("pyflakes/__init__.py", True)):
        with zipfile.ZipFile(packed := io.BytesIO(), "w") as archive:
            archive.writestr(name, "")
        assert syntax_check.Syntax().install(base64.b64encode(packed.getvalue()).decode()) is is_found
