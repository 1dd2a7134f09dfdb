"""A project's first failure is explained, on one screen. That never changes an outcome."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from kvlab.course import verdict_json
from kvlab.course.exercise_interface import exercise
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.project_checker import grade_project
from kvlab.course.verdict import CheckOutcome, Failure, PieceVerdict
from kvlab.course.verdict_text import ROWS, verdict_lines
from kvlab.grade.output.feedback import report
from tests.projects.alone import ALONE
from tests.projects.designs import SUBTLE, design

pytestmark = pytest.mark.long

SCRIPTED, RANDOM = "shares", "serves_many_at_once"


def graded(folder: Path, text: str, *only: str) -> PieceVerdict:
    (piece := folder / "mine.py").write_text(text, encoding="utf-8")
    return grade_project(exercise("too-big"), piece, only=only, whole=False)


def first(verdict: PieceVerdict) -> Failure:
    assert verdict.first is not None
    assert verdict.first.failure is not None
    return verdict.first.failure


def screen(verdict: PieceVerdict) -> list[str]:
    return [line for line, _ in verdict_lines(verdict, f"kvlab check {verdict.chapter}", columns=80)]


def words(lines: list[str]) -> str:
    return " ".join(" ".join(lines).split())


@pytest.mark.parametrize("check", [SCRIPTED, RANDOM])
def test_explanation_stands_in_for_the_lines_of_the_scenario(tmp_path: Path, check: str) -> None:
    verdict = graded(tmp_path, ALONE, check)
    why = first(verdict).explanation
    assert why is not None
    assert not any(moment.held for moment in why.moments)
    for lines in (screen(verdict), list(report(verdict))):
        assert why.headline in words(lines)
        assert why.moments[-1].text in words(lines)
        assert "cluster stage=" not in words(lines)
    fields = json.loads(verdict_json.as_json(verdict))["checks"][0]["failure"]
    assert fields["steps"] == json.loads(json.dumps(why.steps()))
    assert fields["trail"]


def test_only_the_first_failure_is_explained(tmp_path: Path) -> None:
    checks = graded(tmp_path, ALONE, SCRIPTED, RANDOM).checks
    assert [check.failure and bool(check.failure.explanation) for check in checks] == [True, False]


def test_slow_answer_is_explained_though_no_line_fails(tmp_path: Path) -> None:
    slow = ALONE.replace("self.store[key] =", "await self.sleep(self.wait_ms)\n        self.store[key] =")
    slow += f"\n    wait_ms = {exercise('too-big').project.answer_ms + 5}\n"
    found = first(graded(tmp_path, slow, "answers"))
    assert "waited" in found.got
    assert found.explanation is not None


@pytest.mark.parametrize("check", [SCRIPTED, RANDOM])
def test_bug_in_the_explanation_changes_no_outcome(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check: str
) -> None:
    for module in ("course.projects.run_checks", "fuzz.pipeline"):
        monkeypatch.setattr(f"kvlab.{module}.explain", lambda *_, **__: 1 / 0)
    verdict = graded(tmp_path, ALONE, check)
    assert (verdict.is_grade, verdict.checks[0].outcome) == (True, CheckOutcome.FAILED)
    assert "ZeroDivisionError" in words(screen(verdict))


@pytest.mark.parametrize("check", [SCRIPTED, RANDOM])
def test_endless_loop_is_not_replayed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check: str) -> None:
    replayed: list[object] = []
    for module in ("course.projects.run_checks", "fuzz.pipeline"):
        monkeypatch.setattr(f"kvlab.{module}.explain", lambda scenario, *_, **__: replayed.append(scenario))
    verdict = graded(tmp_path, ALONE.replace("self.store[key] = value", "while True: pass"), check)
    assert (verdict.checks[0].outcome, replayed) == (CheckOutcome.ENDLESS, [])


@pytest.mark.processes
@pytest.mark.parametrize("name", ["version_used_twice", "vote_in_memory", "message_per_cart"])
def test_failure_fits_on_a_screen_with_long_prints(tmp_path: Path, name: str) -> None:
    project, check = SUBTLE[name]
    head, text = "async def get(self, key):", design(name).read_text(encoding="utf-8")
    assert head in text
    (piece := tmp_path / "mine.py").write_text(
        text.replace(head, f"{head}\n        print('x' * 200)"), "utf-8"
    )
    lines = screen(check_piece(exercise(project), piece, only=[check]))
    assert len(lines) <= ROWS
    assert max(map(len, lines)) <= 80
    assert "xxx" in words(lines)
