"""A run under load has a chart and frames, and the step debugger never records it."""

import pytest

from kvlab.course.mydb.step import mydb_step
from kvlab.design.examples import example
from tests.web.design_worker import DesignWorker

pytestmark = pytest.mark.long

STEP = "mydb-load"
CHAPTER_9 = example("chapter_9").read_text(encoding="utf-8")
OURS = example("step_load").read_text(encoding="utf-8")


@pytest.fixture
def worker(tmp_path):
    return DesignWorker(tmp_path)


@pytest.fixture(scope="module")
def collapse(tmp_path_factory):
    return DesignWorker(tmp_path_factory.mktemp("page")).ask("bad_day", STEP, CHAPTER_9)["run"]


def crashing(reads):
    return f"""{CHAPTER_9}
    reads = 0
    plain_get = get

    async def get(self, key):
        self.reads += 1
        1 / ({reads} - self.reads)
        return await self.plain_get(key)
"""


def rates(intervals):
    return [(one["offered"], one["served"]) for one in intervals]


def test_bad_day_is_replayed_with_the_numbers_of_its_chart(worker, collapse):
    assert (collapse["diagram"], collapse["listing"]) == (None, [])
    charted = rates(collapse["load"]["profile"]["intervals"])
    frames = worker.ask("replay_load", STEP, CHAPTER_9, scenario=collapse["load"]["scenario"])["frames"]
    assert rates(frames)[: len(charted)] == charted
    assert "retries a second" in frames[len(charted) - 1]["said"]


def test_queues_of_a_survived_bad_day_fill_and_empty(worker):
    survived = worker.ask("bad_day", STEP, OURS)["survived"]
    run = worker.ask("survival", STEP, OURS, survived=survived)["run"]
    assert (run["diagram"], run["load"]["profile"]) == (None, None)
    frames = worker.ask("replay_load", STEP, OURS, scenario=run["load"]["scenario"])["frames"]
    waiting = [sum(server["queued"] for server in frame["servers"]) for frame in frames]
    assert waiting[-1] < max(waiting) / 2


def test_verdict_of_a_failure_under_load_is_whole_without_a_trace(worker):
    results = {}
    for part in mydb_step(STEP).check_parts():
        result = worker.ask("run_part", STEP, CHAPTER_9, part=part.name)
        results[part.name] = result["check"]
        if not result["passed"]:
            break
    verdict = worker.ask("verdict", STEP, CHAPTER_9, results=results)
    assert "tracing" not in verdict
    assert verdict["run"]["load"]["profile"]["keys"][0][0] == "offer:1"


def test_crash_under_load_shows_its_line_and_offers_no_longer_record(worker):
    run = worker.ask("bad_day", STEP, crashing(reads=3))["run"]
    assert "ZeroDivisionError" in run["headline"]
    assert (bool(run["steps"]), run["can_record_more"], run["load"]) == (True, False, None)


def test_replay_ends_before_a_crash(worker, collapse):
    scenario = collapse["load"]["scenario"]
    replay = worker.ask("replay_load", STEP, crashing(reads=40), scenario=scenario)
    assert 0 < replay["frames"][-1]["seconds"] < 1.5
    assert "ZeroDivisionError" in replay["problem"]
