"""The heartbeat table. Gossip runs in rounds here: first all nodes send, and then all receive."""

from __future__ import annotations

from collections.abc import Callable
from math import log, log2
from random import Random
from statistics import mean

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from kvlab.core.detectors import Belief, PhiDetector, TimeoutDetector
from kvlab.core.membership import UNHEARD, AwakeClock, Membership
from kvlab.messages import NodeId, Row

PERIOD, SUSPECT, FAIL = 100.0, 600.0, 1200.0
N1, N2, N3, N4 = (NodeId(f"n{i}") for i in range(1, 5))

Heard = Callable[[NodeId, NodeId], bool]
"""Takes a sender and a receiver. Returns whether a message arrives."""


class Cluster:
    """Nodes that gossip in rounds, one per period. The test decides which messages arrive."""

    def __init__(self, count: int, seed: int = 1, *, phi: bool = False) -> None:
        self.random = Random(seed)
        self.now = 0.0
        self.names = [NodeId(f"n{i + 1}") for i in range(count)]
        self.phi = phi
        self.nodes = {name: self.member(name) for name in self.names}
        self.stopped: set[NodeId] = set()

    def member(self, name: NodeId, generation: int = 0) -> Membership:
        def detector(heard_ms: float) -> PhiDetector | TimeoutDetector:
            return PhiDetector(heard_ms, PERIOD) if self.phi else TimeoutDetector(heard_ms, SUSPECT, FAIL)

        member = Membership(name, generation, 0, period_ms=PERIOD, detector=detector, now_ms=self.now)
        member.expect(self.names, self.now)
        return member

    def running(self) -> list[NodeId]:
        return [name for name in self.names if name not in self.stopped]

    def round(
        self, heard: Heard = lambda sender, receiver: True, *, fanout: int = 2, pull: bool = True
    ) -> None:
        """Run one period: each node raises its heartbeat, and exchanges tables with `fanout` random
        others."""
        self.now += PERIOD
        for name in self.running():
            self.nodes[name].tick(self.now)
        sent = {name: self.nodes[name].table(self.now) for name in self.running()}
        for name in self.running():
            others = [other for other in self.names if other != name]
            for peer in self.random.sample(others, min(fanout, len(others))):
                if peer in self.stopped:
                    continue
                if heard(name, peer):
                    self.nodes[peer].merge(sent[name], self.now)
                    if pull and heard(peer, name):
                        self.nodes[name].merge(sent[peer], self.now)

    def rounds(self, count: int, heard: Heard = lambda sender, receiver: True) -> None:
        for _ in range(count):
            self.round(heard)

    def beliefs(self, of: NodeId) -> set[Belief]:
        return {self.nodes[name].belief(of) for name in self.running() if name != of}


def row_of(member: Membership, node: NodeId, now: float) -> Row:
    return next(row for row in member.table(now) if row.node == node)


# -- how news spreads -----------------------------------------------------------------------------


def rounds_to_all(count: int, seed: int, *, pull: bool) -> int:
    """Return how many rounds it takes until all nodes know a new heartbeat.

    Each calls one other per round.
    """
    cluster = Cluster(count, seed)
    news = cluster.nodes[N1].heartbeat + 1
    for rounds in range(1, 100):
        cluster.round(fanout=1, pull=pull)
        if all(row_of(node, N1, cluster.now).heartbeat >= news for node in cluster.nodes.values()):
            return rounds
    raise AssertionError("never")


@pytest.mark.long
def test_news_reaches_all_nodes_in_about_log_n_rounds() -> None:
    """Pittel 1987: if nodes only push news, it takes log2 n + ln n rounds. For ten nodes, that's about 6.

    If they also pull, as ours do, it's about 3.5.
    """
    push = mean(rounds_to_all(10, seed, pull=False) for seed in range(60))
    assert abs(push - (log2(10) + log(10))) < 0.8
    both = mean(rounds_to_all(10, seed, pull=True) for seed in range(60))
    assert 3 < both < 4.2


@pytest.mark.long
def test_ten_times_the_nodes_need_only_a_few_more_rounds() -> None:
    both = rounds_to_all(100, seed=0, pull=True)
    assert 5 < both < 8.5


# -- marking a node as failed ---------------------------------------------------------------------


@pytest.mark.long
@given(st.integers(3, 9), st.integers(0, 10**6), st.booleans())
@settings(max_examples=20)
def test_all_nodes_mark_a_dead_node_as_failed_and_no_other(count: int, seed: int, phi: bool) -> None:
    cluster = Cluster(count, seed, phi=phi)
    cluster.rounds(15)
    cluster.stopped.add(N1)
    cluster.rounds(60)
    assert cluster.beliefs(N1) == {Belief.FAILED}
    for name in cluster.running():
        assert cluster.beliefs(name) == {Belief.ALIVE}


def test_a_node_that_one_other_hears_is_alive_for_all() -> None:
    """The cable between n1 and n3 is cut. n2 passes on their heartbeats."""
    cluster = Cluster(3)
    for _ in range(100):
        cluster.round(lambda sender, receiver: N2 in (sender, receiver))
        assert cluster.beliefs(N1) | cluster.beliefs(N3) == {Belief.ALIVE}


@given(st.integers(3, 6), st.integers(0, 10**6), st.floats(0.5, 0.95))
@settings(max_examples=15)
def test_a_node_is_failed_only_if_no_living_node_has_heard_it(count: int, seed: int, loss: float) -> None:
    """No node is dead, but so many messages are lost that some nodes are marked as failed.

    Each time, we check all nodes that the judging node believes alive. Every one of them must have been
    without news of the failed node for at least SUSPECT ms.
    """
    cluster, fate = Cluster(count, seed), Random(seed)
    # By witness and node: each new heartbeat, when it was sent, and when the witness heard it.
    learned: dict[tuple[NodeId, NodeId], list[tuple[int, float, float]]] = {}
    failed_before: set[tuple[NodeId, NodeId]] = set()

    def note() -> None:
        for name, node in cluster.nodes.items():
            for row in node.table(cluster.now):
                news = learned.setdefault((name, row.node), [])
                if not news or news[-1][0] < row.heartbeat:
                    news.append((row.heartbeat, cluster.now - row.age_ms, cluster.now))

    def silent_at(witness: NodeId, of: NodeId, heartbeat: int) -> bool:
        """Return whether the witness heard no later heartbeat than this one for at least SUSPECT ms."""
        heard = [of_when for beat, of_when, _ in learned[witness, of] if beat <= heartbeat]
        later = [when for beat, _, when in learned[witness, of] if beat > heartbeat]
        return (min(later) if later else cluster.now) - max(heard, default=0.0) >= SUSPECT

    for _ in range(60):
        cluster.round(lambda sender, receiver: fate.random() > loss)
        note()
        for judge, node in cluster.nodes.items():
            alive = [name for name in cluster.names if node.belief(name) is Belief.ALIVE]
            for name in cluster.names:
                if node.belief(name) is not Belief.FAILED:
                    failed_before.discard((judge, name))
                elif (judge, name) not in failed_before:
                    failed_before.add((judge, name))
                    heartbeat = row_of(node, name, cluster.now).heartbeat
                    assert all(silent_at(witness, name, heartbeat) for witness in alive), (judge, name)


def test_one_accuser_is_not_enough_to_mark_a_node_as_failed() -> None:
    """n1 hasn't heard n3 for a long time. But n2 is alive and doesn't accuse n3."""
    cluster = Cluster(3)
    judge = cluster.nodes[N1]
    for beat in range(1, 40):
        cluster.now += PERIOD
        judge.tick(cluster.now)
        judge.merge([Row(N2, 0, beat, 0)], cluster.now)
    assert judge.belief(N3) is Belief.SUSPECT
    silent = row_of(judge, N3, cluster.now)
    judge.merge([Row(N3, silent.generation, silent.heartbeat, 4000, (N2,))], cluster.now)
    assert judge.belief(N3) is Belief.FAILED


def test_an_accusation_counts_only_for_its_own_heartbeat() -> None:
    cluster = Cluster(3)
    judge = cluster.nodes[N1]
    accused = Row(N3, 0, 1, 4000, (N2,))
    judge.merge([accused], cluster.now)
    judge.merge([Row(N3, 0, 2, 0)], cluster.now)  # n2 may have heard this one
    for beat in range(1, 40):
        cluster.now += PERIOD
        judge.tick(cluster.now)
        judge.merge([Row(N2, 0, beat, 0), accused], cluster.now)  # an old accusation, passed on late
    assert judge.belief(N3) is Belief.SUSPECT


def test_each_side_of_a_cut_marks_only_the_other_side_as_failed() -> None:
    cluster = Cluster(5)
    cluster.rounds(10)
    left, right = cluster.names[:2], cluster.names[2:]
    cluster.rounds(40, lambda sender, receiver: (sender in left) == (receiver in left))
    for name in cluster.names:
        mine, theirs = (left, right) if name in left else (right, left)
        assert {cluster.nodes[name].belief(other) for other in mine} == {Belief.ALIVE}
        assert {cluster.nodes[name].belief(other) for other in theirs} == {Belief.FAILED}
    cluster.rounds(10)
    assert {belief for name in cluster.names for belief in cluster.beliefs(name)} == {Belief.ALIVE}


# -- being alive after all ------------------------------------------------------------------------


def test_a_failed_node_is_alive_again_with_its_next_heartbeat() -> None:
    cluster = Cluster(4)
    cluster.rounds(10)
    cluster.stopped.add(N1)
    cluster.rounds(30)
    assert cluster.beliefs(N1) == {Belief.FAILED}
    cluster.stopped.discard(N1)
    cluster.rounds(5)
    assert cluster.beliefs(N1) == {Belief.ALIVE}


def test_a_node_that_hears_that_it_is_accused_raises_its_heartbeat_at_once() -> None:
    node = Cluster(3).nodes[N1]
    node.tick(100.0)
    node.merge([Row(N1, 0, node.heartbeat, 900, (N2, N3))], 110.0)
    assert node.heartbeat == 2
    node.merge([Row(N1, 0, 1, 900, (N2, N3))], 120.0)  # an old accusation
    assert node.heartbeat == 2


@pytest.mark.long
@given(st.integers(0, 10**6))
@settings(max_examples=10)
def test_an_old_table_does_not_bring_back_a_dead_node(seed: int) -> None:
    """One old table is from before the death. The other is from a node that was paused and missed it."""
    cluster = Cluster(5, seed)
    cluster.rounds(10)
    old = cluster.nodes[N2].table(cluster.now)
    cluster.stopped |= {N1, N3}
    cluster.rounds(40)
    assert cluster.beliefs(N1) == {Belief.FAILED}
    cluster.stopped.discard(N3)
    for name in cluster.running():
        cluster.nodes[name].merge(old, cluster.now)
    for _ in range(40):
        cluster.round()
        seen = {cluster.nodes[name].belief(N1) for name in cluster.running() if name != N3}
        assert seen == {Belief.FAILED}
    assert cluster.nodes[N3].belief(N1) is Belief.FAILED


def test_a_later_heartbeat_makes_a_failed_node_a_suspect_again() -> None:
    """Another node did hear it, but long ago. So it's only a suspect until all accuse it again."""
    cluster = Cluster(2)
    judge = cluster.nodes[N1]
    for _ in range(30):
        cluster.now += PERIOD
        judge.tick(cluster.now)
    assert judge.belief(N2) is Belief.FAILED
    judge.merge([Row(N2, 0, 7, 800), Row(N3, 0, 1, 0)], cluster.now)
    assert judge.belief(N2) is Belief.SUSPECT
    assert judge.belief(N3) is Belief.ALIVE


def test_a_row_keeps_its_age_when_it_is_passed_on() -> None:
    """A new node hears of one that has been silent for long. That mustn't look like a new heartbeat."""
    newcomer = Cluster(1).nodes[N1]
    newcomer.merge([Row(N2, 0, 1, 0), Row(N3, 0, 50, 9000, (N1, N2))], 10.0)
    assert newcomer.belief(N2) is Belief.ALIVE
    assert newcomer.belief(N3) is Belief.FAILED


# -- pauses and clocks ----------------------------------------------------------------------------


@given(st.integers(0, 10**6), st.integers(5, 1000), st.booleans())
@settings(max_examples=15)
def test_a_paused_node_marks_no_other_as_failed(seed: int, rounds: int, phi: bool) -> None:
    """It doesn't even suspect them: it heard nothing because it was paused itself."""
    cluster = Cluster(4, seed, phi=phi)
    cluster.rounds(10)
    cluster.stopped.add(N1)
    cluster.now += rounds * PERIOD  # the others go on, but we don't have to simulate that
    cluster.stopped.discard(N1)
    for name in (N2, N3, N4):
        cluster.nodes[name] = cluster.member(name, generation=0)
    observer = cluster.nodes[N1]
    assert not observer.tick(cluster.now)
    assert {observer.belief(name) for name in cluster.names} == {Belief.ALIVE}
    cluster.rounds(3, lambda sender, receiver: receiver != N1)  # n1 still hears nothing
    assert {observer.belief(name) for name in cluster.names} == {Belief.ALIVE}


@given(st.lists(st.tuples(st.integers(0, 9), st.integers(-(10**9), 10**9)), max_size=4))
def test_setting_a_clock_makes_no_node_failed(jumps: list[tuple[int, int]]) -> None:
    cluster = Cluster(2)
    node, skew = cluster.nodes[N1], 0
    for i in range(10):
        cluster.now += PERIOD
        skew += sum(by for at, by in jumps if at == i)
        node.merge([Row(N2, 0, i + 1, 20)], cluster.now + skew)
        assert not node.tick(cluster.now + skew)


@given(st.lists(st.integers(-5000, 5000), max_size=50))
def test_time_awake_never_goes_back_or_jumps(steps: list[int]) -> None:
    clock, now, before = AwakeClock(PERIOD, 0), 0, 0.0
    for step in steps:
        now += step
        awake = clock.read(now)
        assert 0 <= awake - before <= 2 * PERIOD
        assert awake - before == step or not 0 <= step <= 2 * PERIOD
        before = awake


# -- restarting and leaving -----------------------------------------------------------------------


def test_a_restarted_node_is_heard_although_it_counts_from_0_again() -> None:
    cluster = Cluster(4)
    cluster.rounds(30)
    cluster.nodes[N1] = cluster.member(N1, generation=1)
    cluster.rounds(5)
    for name in (N2, N3, N4):
        row = row_of(cluster.nodes[name], N1, cluster.now)
        assert (row.generation, row.heartbeat) > (1, 0)
    cluster.rounds(20)
    assert cluster.beliefs(N1) == {Belief.ALIVE}


def test_a_node_that_forgot_its_generation_takes_the_next_one() -> None:
    """It lost its disk, and its clock was set back.

    Without a new generation, its heartbeats would look old.
    """
    cluster = Cluster(4)
    cluster.nodes[N1] = cluster.member(N1, generation=7)
    cluster.rounds(30)
    cluster.nodes[N1] = cluster.member(N1, generation=2)
    cluster.rounds(20)
    assert cluster.nodes[N1].generation == 8
    assert cluster.beliefs(N1) == {Belief.ALIVE}


def test_a_node_that_forgot_its_heartbeat_continues_from_the_one_others_know() -> None:
    node = Cluster(2).nodes[N1]
    node.merge([Row(N1, 0, 90, 10)], 50.0)
    node.tick(100.0)
    assert (node.generation, node.heartbeat) == (0, 91)


@given(st.integers(0, 10**6))
@settings(max_examples=10)
def test_an_old_table_does_not_bring_back_a_node_that_left(seed: int) -> None:
    cluster = Cluster(5, seed)
    cluster.rounds(10)
    old = cluster.nodes[N3].table(cluster.now)
    cluster.nodes[N2].leave(N1, cluster.now)
    cluster.stopped.add(N1)
    cluster.rounds(8)
    assert cluster.beliefs(N1) == {Belief.LEFT}
    for name in cluster.running():
        cluster.nodes[name].merge(old, cluster.now)
        assert N1 not in cluster.nodes[name].others()
    cluster.rounds(30)
    assert cluster.beliefs(N1) == {Belief.LEFT}


def test_a_failed_node_has_not_left() -> None:
    cluster = Cluster(3)
    cluster.rounds(5)
    cluster.stopped.add(N1)
    cluster.rounds(500)
    assert cluster.beliefs(N1) == {Belief.FAILED}
    assert N1 in cluster.nodes[N2].others()


def test_a_node_that_left_can_join_again() -> None:
    cluster = Cluster(4)
    cluster.rounds(5)
    cluster.nodes[N1].leave(N1, cluster.now)
    cluster.rounds(5)
    assert cluster.beliefs(N1) == {Belief.LEFT}
    cluster.nodes[N1] = cluster.member(N1, generation=0)  # it has forgotten its earlier life
    cluster.rounds(8)
    assert cluster.nodes[N1].generation == 1
    assert cluster.beliefs(N1) == {Belief.ALIVE}


def test_a_node_that_left_and_is_expected_again_counts_as_alive_at_first() -> None:
    """If it never sends a heartbeat, it's marked as failed, like any other node."""
    cluster = Cluster(4)
    cluster.rounds(5)
    cluster.stopped.add(N1)
    for name in cluster.running():
        cluster.nodes[name].leave(N1, cluster.now)
    cluster.rounds(5)
    assert cluster.beliefs(N1) == {Belief.LEFT}
    changes = cluster.nodes[N2].expect([N1], cluster.now)
    assert changes == [(N1, Belief.ALIVE)]
    cluster.nodes[N2].merge(cluster.nodes[N3].table(cluster.now), cluster.now)
    assert cluster.nodes[N2].belief(N1) is Belief.ALIVE
    cluster.rounds(5)
    assert cluster.beliefs(N1) == {Belief.ALIVE}  # n2 has told the others
    cluster.rounds(100)
    assert cluster.beliefs(N1) == {Belief.FAILED}


def test_a_node_that_joins_again_brings_its_new_address() -> None:
    member = Membership(
        N2, 0, 0, period_ms=PERIOD, detector=lambda ms: TimeoutDetector(ms, SUSPECT, FAIL), now_ms=0
    )
    member.merge([Row(N1, 0, 7, 0, (), True, 4001)], 0)
    member.expect([N1], 0)
    member.merge([Row(N1, 1, 1, 0, (), False, 4002)], 0)
    assert member.address_of(N1) == 4002


@given(st.lists(st.tuples(st.integers(0, 2), st.integers(0, 3), st.booleans()), min_size=1, max_size=12))
def test_a_row_never_goes_back(rows: list[tuple[int, int, bool]]) -> None:
    """The order is: generation, then `left`, then heartbeat.

    It doesn't matter in which order tables arrive.
    """
    node = Cluster(1).nodes[N1]
    best = (UNHEARD, False, 0)
    for i, (generation, heartbeat, left) in enumerate(rows):
        node.merge([Row(N2, generation, heartbeat, 0, (), left)], float(i))
        known = row_of(node, N2, float(i))
        now = (known.generation, known.left, 0 if known.left else known.heartbeat)
        assert now >= best
        assert now[:2] >= (generation, left)
        best = now


def test_a_change_of_belief_is_reported_once() -> None:
    cluster = Cluster(2)
    judge = cluster.nodes[N1]
    told = []
    for _ in range(30):
        cluster.now += PERIOD
        told += judge.tick(cluster.now)
    assert told == [(N2, Belief.SUSPECT), (N2, Belief.FAILED)]
    assert judge.merge([Row(N2, 0, 1, 0)], cluster.now) == [(N2, Belief.ALIVE)]
    assert judge.merge([Row(N2, 0, 2, 0)], cluster.now) == []
