"""The open challenge finds the fewest servers that get a file through the day."""

import re

import pytest

from kvlab.course.finale import fewest_servers
from kvlab.course.finale.fewest_servers import DAY, OURS, find_fewest_servers, simulate_day
from kvlab.design.examples import example
from tests.helpers.seeds import FIRST
from tests.mydb.edits import edited

pytestmark = pytest.mark.long
SOLUTION = example("step_load")


def figures(attempt):
    return attempt.servers, attempt.is_through, attempt.p99_ms, attempt.messages_per_request


@pytest.mark.corpus
def test_search_tries_each_size_up_to_the_number_that_we_show():
    attempts = [*find_fewest_servers(SOLUTION)]
    ended = [attempt for attempt in attempts if attempt.is_over]
    assert figures(attempts[-1]) == figures(OURS["our solution"])
    assert [attempt.servers for attempt in ended] == [*range(3, attempts[-1].servers + 1)]
    assert [attempt.is_through for attempt in ended[:-1]] == [False] * (len(ended) - 1)
    assert ended[2].period == "the rush"
    assert ended[2].losses.startswith('The worst period was "the rush". Of ')
    assert not attempts[-1].losses
    last_day = [attempt for attempt in attempts if attempt.servers == attempts[-1].servers]
    assert [*dict.fromkeys(attempt.period for attempt in last_day)] == [period.name for period in DAY]
    assert [one.share_done for one in last_day] == sorted(one.share_done for one in last_day)


@pytest.mark.sweep
@pytest.mark.corpus
def test_our_chapter_9_needs_the_servers_that_we_show(monkeypatch):
    """Only the sweep tries all smaller clusters."""
    ours = OURS["our chapter 9"]
    if not FIRST:
        monkeypatch.setattr(fewest_servers, "SERVERS_MIN", ours.servers - 1)
    *_, last = find_fewest_servers(example("chapter_9"))
    assert figures(last) == figures(ours)


def test_file_that_refuses_everything_gets_through_with_no_number_of_servers(tmp_path, monkeypatch):
    monkeypatch.setattr(fewest_servers, "SERVERS_MAX", 4)
    *_, last = find_fewest_servers(edited(11, {"BUSY_MAX = 4": "BUSY_MAX = 0"}, tmp_path))
    assert (*figures(last), last.period, last.problem) == (4, False, None, None, "the morning", "")
    assert re.match(
        r'.* "the morning"\. Of (\d+) customers, \1 heard failed or unknown\. No server is full', last.losses
    )


def test_crash_ends_only_that_size_and_is_named(tmp_path):
    path = edited(11, {"self.busy += 1": "self.busy += 1 // (len(self.nodes) - 3)"}, tmp_path)
    *_, last = simulate_day(path, 3)
    assert (last.is_over, last.is_through) == (True, False)
    assert "ZeroDivisionError" in last.problem
