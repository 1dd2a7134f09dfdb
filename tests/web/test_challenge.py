"""The page runs the open challenge's day for one cluster size at a time."""

import pytest

from kvlab.course.finale.fewest_servers import DAY, SERVERS_MIN
from kvlab.design.examples import example
from kvlab.web.publish.challenge_rules import challenge_for_page
from tests.web.design_worker import DesignWorker

STEP = "mydb-load"
OURS = example("step_load").read_text(encoding="utf-8")


def test_rules_name_each_period_of_the_day():
    about = challenge_for_page()
    assert all(period.name in about["rules"] for period in DAY)
    assert about["sizes"][0] == SERVERS_MIN


@pytest.mark.long
def test_day_tells_its_progress_and_runs_again_after_an_interruption(tmp_path):
    worker = DesignWorker(tmp_path)
    worker.is_wanted = lambda: len(worker.told) < 2
    assert worker.ask("simulate_day", STEP, OURS, servers=SERVERS_MIN) is None
    worker.is_wanted = lambda: True
    last = worker.ask("simulate_day", STEP, OURS, servers=SERVERS_MIN)
    assert (last["is_over"], last["is_through"], last["problem"]) == (True, False, "")
    assert worker.told[-1] == last
