"""In chapter 7, each common wrong idea first fails at a milestone about that idea."""

import asyncio
import runpy
from types import SimpleNamespace

import pytest

from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from tests.mydb.stuck import first_failure, replaced

pytestmark = pytest.mark.long

TWO_PEERS = "self.random.sample(self.peers, 2)"
BEAT = "self.beats[self.me] += 1"
WRONG = [
    ("believes_in_the_living", {"DEAD_MS = 1500": "DEAD_MS = 250"}),
    ("notices_one_death", {"beat > self": "beat >= self"}),
    ("hears_through_others", {"if beat >": "if node == self.caller and beat >", TWO_PEERS: "self.peers"}),
    ("sends_few_messages", {TWO_PEERS: "self.peers"}),
    ("ignores_a_clock_jump", {BEAT: "self.beats[self.me] = self.now()"}),
    ("notices_a_healed_cut", {TWO_PEERS: f"filter(self.alive, {TWO_PEERS})"}),
    ("notices_a_restart", {"if beat >": "if node != self.me and beat >"}),
    ("remembers_a_death", {"< DEAD_MS": "< DEAD_MS or self.uptime() - self.heard[node] > 9000"}),
    (
        "notices_a_late_return",
        {TWO_PEERS: f"[p for p in {TWO_PEERS} if self.uptime() - self.heard[p] < 20e3]"},
    ),
    ("notices_a_death_among_many", {"< DEAD_MS": "< 500 * len(self.nodes)"}),
    ("keeps_its_replicas", {"self.walk(key)[:N]": "[*filter(self.alive, self.walk(key))][:N]"}),
    ("keeps_its_replicas", {"in self.replicas(key) if": "in self.walk(key) if"}),
    ("refuses_a_write", {"kvlab.Failed": "kvlab.Unknown"}),
    ("serves_with_two_replicas", {"node == self.me or ": ""}),
    ("refuses_a_read", {"= self.living(key, need)": "= self.replicas(key)"}),
]


@pytest.mark.corpus
@pytest.mark.parametrize(("milestone", "edits"), WRONG)
def test_wrong_idea_first_fails_at_its_milestone(milestone, edits, tmp_path):
    assert first_failure(7, replaced(solution_text(7), edits), tmp_path) == milestone


def test_receiver_may_count_the_heartbeats(tmp_path):
    """A message that is seconds late would revive a dead server. But the task's messages take 2 ms."""
    loop = "for node, beat in beats.items():"
    edits = {BEAT: "pass", loop: f"beats[self.caller] = self.beats[self.caller] + 1\n        {loop}"}
    assert first_failure(7, replaced(solution_text(7), edits), tmp_path) is None


def test_worked_examples_agree_with_our_file():
    ours = runpy.run_path(str(mydb(7).solution_file))["Dynamo"]
    for mine, heard, new in runpy.run_path(str(mydb(7).path.with_name("test_mydb_7.py")))["EXAMPLES"]:
        node = SimpleNamespace(beats=dict(mine), heard={}, uptime=lambda: 1)
        asyncio.run(ours.hear(node, heard))
        assert (node.beats, node.heard.keys()) == (mine | new, new.keys())
