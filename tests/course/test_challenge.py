"""The open challenge follows the checks in a process of its own, and never changes the points."""

import json
import os
from itertools import chain, repeat

import pytest
from msgspec.structs import replace

from kvlab.course.digests import digest
from kvlab.course.mydb.registry import LOAD
from kvlab.course.mydb.step import mydb_step
from kvlab.course.runner.challenge_job import run_challenge
from kvlab.course.runner.child_process import GraderProcess, challenge_in_a_process
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Challenge, Check, CheckOutcome, DayAttempt
from kvlab.course.verdict_json import as_json

# It keeps no promise, so three servers get through the day at once.
NO_MESSAGES = """
import kvlab

class Store(kvlab.Node):
    async def put(self, key, value):
        pass

    async def get(self, key):
        return None
"""


@pytest.fixture
def challenged(tmp_path):
    """Run the challenge on a file whose checks are taken as passed, because they take half a minute."""

    def run(text=NO_MESSAGES, *, saved_later=None, process=None, report=None, **options):
        step, path = mydb_step(LOAD), tmp_path / "mydb_load.py"
        path.write_text(saved_later or text)
        checks = tuple(Check(name, "", CheckOutcome.PASSED, digest=digest(text)) for name in step.check_names)
        verdict = replace(step.empty_verdict(path, 1), checks=checks)
        found = challenge_in_a_process(step, verdict, CheckOptions(**options), process, report)
        return replace(verdict, challenge=found)

    return run


@pytest.mark.processes
def test_progress_is_reported_and_the_number_is_in_the_json(challenged):
    statuses = []
    verdict = challenged(report=statuses.append)
    assert json.loads(as_json(verdict))["challenge"]["through"]["servers"] == 3
    assert verdict.challenge.why_no_number == ""
    assert any(status.attempt for status in statuses)


@pytest.mark.processes
@pytest.mark.parametrize(
    ("line", "more", "reason"),
    [
        ("raise KeyError(7)", {}, "even 30 servers don't get through the day ("),
        ("__import__('io').open('no folder/notes', 'w')", {}, "can't write files"),
        ("__import__('sys').modules['os']._exit(0)", {}, "ended too early"),
        ("__import__('sys').modules['kvlab.facts.load'].summarize = len", {}, "replaces kvlab.facts.load"),
        ("sum(range(10**12))", {"challenge_limit_s": 1}, "more than 1 s"),
        ("pass", {"saved_later": NO_MESSAGES + "# new\n"}, "has changed since its checks"),
    ],
)
def test_search_without_a_number_keeps_the_points_and_says_why(challenged, line, more, reason):
    verdict = challenged(NO_MESSAGES.replace("pass", line), **more)
    assert verdict.is_grade
    assert verdict.score == verdict.points
    assert verdict.challenge.through is None
    assert reason in verdict.challenge.why_no_number


@pytest.mark.processes
def test_killing_its_process_stops_the_search(challenged):
    process = GraderProcess()
    endless = NO_MESSAGES.replace("pass", "sum(range(10**12))")
    verdict = challenged(endless, process=process, report=lambda status: status.attempt and process.kill())
    assert verdict.passed
    assert verdict.challenge.why_no_number == "the search was stopped"


def test_result_keeps_the_last_cluster_that_failed():
    found, failed = Challenge(), DayAttempt(servers=4, period="the rush", is_over=True)
    through = DayAttempt(servers=5, is_over=True, is_through=True)
    for attempt in (DayAttempt(servers=3, is_over=True), failed, DayAttempt(servers=5), through):
        found = found.with_attempt(attempt)
    assert found == Challenge(through=through, last_failed=failed)


def test_search_ends_when_its_parent_process_is_gone(tmp_path, monkeypatch):
    (path := tmp_path / "mydb_load.py").write_text(NO_MESSAGES)
    monkeypatch.setattr(os, "getppid", chain([7, 7], repeat(1)).__next__)
    answers = []
    found = run_challenge(path, digest(NO_MESSAGES), CheckOptions(restricted=False), answers.append)
    assert (found, len(answers)) == (Challenge(), 1)
