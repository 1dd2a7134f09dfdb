"""What the search does to a design that it doesn't know, and that its runs repeat without it."""

from __future__ import annotations

import os
import subprocess
import sys
from itertools import islice

import pytest

from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.fuzz import adversary
from kvlab.fuzz.attack.design_constants import timers_of
from kvlab.fuzz.judge import Judged, Kind, judge
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.plan import calm_plan
from kvlab.fuzz.search import hurried, played, search, sized
from kvlab.script.commands import Cut, Get, Hold, Kill, Partition, Put
from tests.fuzz.searching import REAL, first_failure, history_of, written
from tests.helpers.variants import design_file
from tests.real_bugs import without_the_bug

ABD = example("abd").read_text(encoding="utf-8")


def config_of(path, nodes=3):
    return sized(hurried(declared(path)), 1, [nodes])


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(("name", "nodes"), [("raft", 3), ("caspaxos", 3), ("vr", 5), ("dynamo", 3)])
def test_a_played_run_is_a_scenario_in_which_clients_hear_the_same(name, nodes, monkeypatch):
    sessions, play = [], adversary.Adversary.play
    monkeypatch.setattr(
        adversary.Adversary, "play", lambda self, one: sessions.append(one) or play(self, one)
    )
    for run in islice(played(config_of(REAL / "right" / f"{name}.py", nodes), 7), 8):
        count = len(run.plan.operations)
        assert run.kind is Kind.HOLDS
        assert history_of(run.plan.text()).history[:count] == tuple(sessions[-1].history[:count])


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize(
    "name",
    [
        "raft_local_read", "raft_no_leader_is_failed", "raft_commits_uncompared", "lease_wall_clock",
        "lease_restart_votes", "vr_transfer_truncates", "vr_recovering_reports", "isr_cuts_to_watermark",
        "dynamo_ignores_tombstone",
    ],
)  # fmt: skip
def test_the_search_finds_a_bug_like_one_that_a_real_system_shipped(name):
    """For all twenty: python -m bench bugs."""
    wrong = design_file(REAL / "wrong" / name)
    bad = first_failure(wrong)
    assert not history_of(bad.plan.text()).holds
    assert history_of(without_the_bug(bad.plan.text(), wrong)).holds


@pytest.mark.long
def test_the_runs_have_cuts_in_one_direction_and_single_late_lost_and_repeated_messages():
    runs = [*played(config_of(REAL / "right" / "raft.py"), 3), *played(config_of(example("abd")), 3)]
    lines = [at.command for run in runs for at in run.plan.fault_lines]
    holds = {(hold.lost, hold.copies) for hold in lines if isinstance(hold, Hold) and hold.message != "all"}
    assert holds == {(False, False), (True, False), (False, True)}
    cuts = [{at.command for at in episode.lines} for run in runs for episode in run.plan.episodes]
    assert any(
        Cut(one.receiver, one.sender) not in cut for cut in cuts for one in cut if isinstance(one, Cut)
    )


@pytest.mark.long
def test_the_first_run_of_a_seed_cuts_off_the_node_that_leads():
    survey = next(played(config_of(REAL / "right" / "raft.py"), 4))
    events = judge(survey.plan, recorded=True).events
    leaders = [event.node for event in events if getattr(event, "label", "").startswith("leader")]
    cut_off = [
        at.command.groups[0][0].name for at in survey.plan.fault_lines if isinstance(at.command, Partition)
    ]
    assert len(cut_off) >= 3
    assert cut_off[:3] == leaders[:3]


@pytest.mark.long
def test_an_outage_outlasts_a_timer_in_the_file(tmp_path):
    """A node forgets the versions of keys that it hasn't heard of for 12 s."""
    forgetful = """
FORGET_MS = 12_000

class Forgetful(Abd):
    survives = ["partition"]

    async def keep(self, key, stamp, value):
        self.heard = self.uptime()
        await super().keep(key, stamp, value)

    async def get(self, key):
        if self.uptime() - getattr(self, "heard", self.uptime()) > FORGET_MS:
            return self.store.get(key)
        return await super().get(key)
"""
    bad = first_failure(written(tmp_path, ABD + forgetful))
    assert bad.violated == "linearizable"


@pytest.mark.parametrize(
    ("line", "timers"),
    [
        ("WAIT = 2 * 1500; RETRIES = 3; TOO_LONG = 90_000", [3000]),
        ("import time\ndef old(at):\n    return time.time() - at > 2.5", [1000, 2500, 48_000]),
    ],
)
def test_the_timers_of_a_design_are_the_numbers_in_its_file(tmp_path, line, timers):
    assert timers_of(declared(written(tmp_path, f"{ABD}\n{line}\n"))) == timers


@pytest.mark.long
def test_a_node_restarts_right_after_it_has_answered_from_memory():
    bad = first_failure(design_file(REAL.parent / "fuzz/designs/wrong/caspaxos_promise_in_memory"))
    *_, small = find_counterexample(run for run in [bad])
    assert any(isinstance(at.command, Kill) for at in small.plan.fault_lines)


@pytest.mark.long
def test_values_come_in_no_order_and_repeat_only_in_some_runs():
    repeats = set()
    for run in islice(played(config_of(example("abd")), 5), 1, 10):
        values = [at.command.value for at in run.plan.operations if isinstance(at.command, Put)]
        repeats.add(len(set(values)) < len(values))
        assert values != sorted(values)
        assert isinstance(run.plan.operations[-1].command, Get)
    assert repeats == {False, True}


@pytest.mark.long
def test_a_bug_of_the_search_is_not_blamed_on_the_design(monkeypatch):
    monkeypatch.setattr(adversary.Adversary, "_notice", lambda *_: 1 / 0)
    run = next(played(config_of(example("abd")), 1))
    assert (run.kind, run.sentence) == (Kind.OURS, "ZeroDivisionError: division by zero")


@pytest.mark.processes
def test_a_seed_has_the_same_runs_in_each_python():
    """Or a project's grade would depend on more than its seed."""
    code = (
        "import sys; from itertools import islice; from kvlab.fuzz.search import *\n"
        "from kvlab.design.loader import declared\n"
        "for run in islice(search(hurried(declared(sys.argv[1])), [3]), 8): print(run.plan.text())"
    )
    command = [sys.executable, "-c", code, str(REAL / "right" / "vr.py")]
    texts = {subprocess.check_output(command, env=os.environ | {"PYTHONHASHSEED": seed}) for seed in "12"}
    assert len(texts) == 1


# -- search, shrink, confirm ---------------------------------------------------------------------


@pytest.mark.long
def test_the_pipeline_ends_its_search_at_the_first_failure_and_makes_that_small():
    config, closed = hurried(declared(example("majority"))), []

    def runs():
        try:
            yield from search(config)
        finally:
            closed.append(True)

    *passed, last = find_counterexample(runs())
    assert {run.kind for run in passed} == {Kind.HOLDS}
    assert (last.violated, last.repeats, closed, bool(last.events)) == ("linearizable", True, [True], True)
    assert len(last.plan.operations) < 8
    assert history_of(last.plan.text()).failure.expected == "linearizable"


def test_the_pipeline_passes_on_a_bug_of_ours_as_it_is():
    ours = Judged(calm_plan(config_of(example("abd")), 1), Kind.OURS)
    assert list(find_counterexample(run for run in [ours, ours])) == [ours]
