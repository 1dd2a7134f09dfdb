"""The format of Gradescope's results.json, from its documentation ("Autograder Specifications").

There is a `score` for everything or one for each test, and only these fields.
"""

from __future__ import annotations

from typing import Any, Literal

import msgspec

Seen = Literal["hidden", "after_due_date", "after_published", "visible"]
Format = Literal["text", "html", "simple_format", "md", "ansi"]


class Tested(msgspec.Struct, forbid_unknown_fields=True):
    score: float | None = None
    max_score: float | None = None
    status: Literal["passed", "failed"] | None = None
    name: str = ""
    name_format: Format = "text"
    number: str = ""
    output: str = ""
    output_format: Format = "text"
    tags: list[str] = []
    visibility: Seen = "visible"
    extra_data: dict[str, Any] = {}


class Results(msgspec.Struct, forbid_unknown_fields=True):
    score: float | None = None
    execution_time: float | None = None
    output: str = ""
    output_format: Format = "html"
    test_output_format: Format = "text"
    test_name_format: Format = "text"
    visibility: Seen = "visible"
    stdout_visibility: Seen = "hidden"
    extra_data: dict[str, Any] = {}
    tests: list[Tested] = []
    leaderboard: list[dict[str, Any]] = []
