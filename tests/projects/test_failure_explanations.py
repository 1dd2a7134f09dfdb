"""A project's first failure is explained, on one screen. That never changes an outcome."""

from __future__ import annotations

import json
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest

from kvlab.course import verdict_json
from kvlab.course.catalog import find_exercise
from kvlab.course.engine.counterexample_text import counterexample_lines, lines_before_the_trace
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.engine.status_text import SHRINKING
from kvlab.course.mydb.step import mydb
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import CheckOutcome, Failure, Verdict
from kvlab.course.verdict_text import ROWS, Layout, verdict_lines
from kvlab.explain.violation import Crash, TooSlow
from kvlab.grade.output.feedback import report
from kvlab.usercode.loop_guard import Endless
from tests.mydb.edits import edited
from tests.projects.alone import ALONE
from tests.projects.designs import SUBTLE, design
from tests.projects.mistakes import assert_violation, like

pytestmark = pytest.mark.long

SCRIPTED, RANDOM = "shares", "serves_many_at_once"


def graded(folder: Path, text: str, *only: str) -> Verdict:
    (piece := folder / "mine.py").write_text(text, encoding="utf-8")
    return DesignChecker(find_exercise("too-big"), piece, CheckOptions(only=only, run_all=False)).verdict()


def first(verdict: Verdict) -> Failure:
    assert verdict.first is not None
    assert verdict.first.failure is not None
    return verdict.first.failure


def screen(verdict: Verdict, *, whole: bool = False) -> list[str]:
    again = f"kvlab check {verdict.chapter}"
    return [line for line, _ in verdict_lines(verdict, again, Layout(whole=whole, columns=80))]


def words(lines: list[str]) -> str:
    return " ".join(" ".join(lines).split())


@pytest.mark.parametrize("check", [SCRIPTED, RANDOM])
def test_explanation_stands_in_for_the_lines_of_the_scenario(tmp_path: Path, check: str) -> None:
    verdict = graded(tmp_path, ALONE, check)
    found = first(verdict).counterexample
    assert found is not None
    for lines in (screen(verdict), list(report(verdict))):
        assert found.headline in words(lines)
        assert "self.store[key] = value" in words(lines)
        assert "cluster stage=" not in words(lines)
    assert found.steps[-1].text not in words(screen(verdict))
    assert found.steps[-1].text in words(screen(verdict, whole=True))
    fields = json.loads(verdict_json.as_json(verdict))["checks"][0]["failure"]
    assert fields["steps"] == json.loads(msgspec.json.encode(found.steps))
    assert fields["trail"]


def test_only_the_first_failure_is_explained(tmp_path: Path) -> None:
    checks = graded(tmp_path, ALONE, SCRIPTED, RANDOM).checks
    assert [check.failure and bool(check.failure.counterexample.steps) for check in checks] == [True, False]


def test_unexplained_random_run_says_how_to_get_its_explanation(tmp_path: Path) -> None:
    _, unexplained = graded(tmp_path, ALONE, SCRIPTED, RANDOM).checks
    lines = [line for line, _ in counterexample_lines(unexplained, 80, None)]
    assert "If you run only this check, kvlab shortens and explains it." in words(lines)


def test_random_run_shows_no_headline_that_shrinking_may_change(tmp_path: Path) -> None:
    (check,) = graded(tmp_path, ALONE, RANDOM).checks
    lines = [line for line, _ in lines_before_the_trace(check, 80)]
    assert words(lines) == f"Check: {check.rule} {SHRINKING}"


def test_slow_answer_is_explained_though_no_line_fails(tmp_path: Path) -> None:
    slow = ALONE.replace("self.store[key] =", "await self.sleep(self.wait_ms)\n        self.store[key] =")
    slow += f"\n    wait_ms = {find_exercise('too-big').answer_ms + 5}\n"
    found = first(graded(tmp_path, slow, "answers"))
    assert_violation(found, like(TooSlow, request="put"))
    assert "hears ok" in found.counterexample.events[-1].text


@pytest.mark.parametrize("check", [SCRIPTED, RANDOM])
def test_bug_in_the_explanation_changes_no_outcome(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, check: str
) -> None:
    for module in ("course.projects.failure_report", "fuzz.pipeline"):
        monkeypatch.setattr(f"kvlab.{module}.counterexample_of", lambda *_, **__: 1 / 0)
    verdict = graded(tmp_path, ALONE, check)
    assert (verdict.is_grade, verdict.checks[0].outcome) == (True, CheckOutcome.FAILED)
    assert "ZeroDivisionError" in words(screen(verdict))


@pytest.mark.parametrize("check", [SCRIPTED, RANDOM])
def test_endless_loop_ends_with_its_line(tmp_path: Path, check: str) -> None:
    verdict = graded(tmp_path, ALONE.replace("self.store[key] = value", "while True: pass"), check)
    assert verdict.checks[0].outcome is CheckOutcome.ENDLESS
    assert first(verdict).counterexample.events[-1].text.endswith(" is stuck.")
    assert_violation(first(verdict), like(Crash, is_endless=True, line=6))


@pytest.mark.long
@pytest.mark.parametrize(
    ("chapter", "head"), [(4, "def replicas(self, key):"), (7, "def alive(self, node):")]
)
def test_endless_loop_in_a_marked_method_is_explained(chapter, head, tmp_path):
    file = edited(chapter, {head: f"{head}\n        while self.me: pass"}, tmp_path)
    failure = PartRunner(mydb(chapter), file, seed=1).explained(mydb(chapter).check_parts()[0]).failure
    assert (failure.code, failure.counterexample.no_steps) == ("while self.me: pass", None)


@pytest.mark.long
def test_replay_doesnt_wait_for_the_guard_if_each_server_is_stuck_in_the_background(tmp_path, monkeypatch):
    ended_by_the_guard = Mock(wraps=Endless)
    monkeypatch.setattr("kvlab.explain.recording.hooks.Endless", ended_by_the_guard)
    sleep = "await self.sleep(ROUND_MS)\n            if self.alive(peer):"
    file = edited(8, {sleep: "if self.hints:"}, tmp_path)
    failure = PartRunner(mydb(8), file, seed=1).explained(mydb(8).check_parts()[0]).failure
    assert failure.code == "for peer in cycle(self.peers):"
    ended_by_the_guard.assert_not_called()


def test_replay_of_an_empty_endless_loop_doesnt_wait_for_the_guard(tmp_path, monkeypatch):
    ended_by_the_guard = Mock(wraps=Endless)
    monkeypatch.setattr("kvlab.explain.recording.hooks.Endless", ended_by_the_guard)
    verdict = graded(tmp_path, ALONE.replace("self.store[key] = value", "while True: pass"), SCRIPTED)
    assert "    6  while True: pass" in screen(verdict)
    ended_by_the_guard.assert_not_called()


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("name", ["version_used_twice", "vote_in_memory", "message_per_cart"])
def test_failure_fits_on_a_screen_below_its_long_prints(tmp_path: Path, name: str) -> None:
    project, check = SUBTLE[name]
    head, text = "async def get(self, key):", design(name).read_text(encoding="utf-8")
    assert head in text
    (piece := tmp_path / "mine.py").write_text(
        text.replace(head, f"{head}\n        print('x' * 200)"), "utf-8"
    )
    lines = screen(check_piece(find_exercise(project), piece, CheckOptions(only=[check])))
    end_of_prints = lines.index("")
    prints, rest = lines[:end_of_prints], lines[end_of_prints + 1 :]
    assert prints[-1].endswith(f": {'x' * 200}")
    assert len(rest) <= ROWS
    assert max(map(len, rest)) <= 80
