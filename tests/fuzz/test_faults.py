"""What each fault of the search does to a cluster, and that it ends."""

from itertools import permutations

import pytest

from kvlab.fuzz.attack.run_options import Outage
from kvlab.promises import Fault
from kvlab.script.commands import Kill, Put, Skew
from kvlab.script.noderef import NodeName


def silent(parts):
    """Return the senders and the receivers between which no message arrives now."""
    parts.wait()
    for node in parts.faults.nodes:
        parts.do(Put(node.encode(), b"%d" % parts.timeline.next_ms, NodeName(node)))
    stored = parts.probe.stored
    pairs = permutations(parts.faults.nodes, 2)
    return {(one, to) for one, to in pairs if stored(to, one.encode()) != stored(one, one.encode())}


FROM_N1, TO_N1 = {("n1", "n2"), ("n1", "n3")}, {("n2", "n1"), ("n3", "n1")}


@pytest.mark.parametrize(
    ("outage", "cut", "kinds"),
    [
        (Outage.ISOLATE, FROM_N1 | TO_N1, {Fault.PARTITION}),
        (Outage.DEAF, TO_N1, {Fault.LOSS}),
        (Outage.MUTE, FROM_N1, {Fault.LOSS}),
        (Outage.STALL, FROM_N1 | TO_N1, {Fault.DELAY, Fault.LOSS}),
    ],
)
def test_an_outage_of_the_network_stops_its_messages_until_the_node_is_back(start, outage, cut, kinds):
    parts = start()
    parts.faults.take_away(["n1"], outage)
    assert (silent(parts), parts.kinds(), parts.faults.here) == (cut, kinds, ["n2", "n3"])
    parts.faults.bring_back()
    assert (silent(parts), parts.faults.away) == (set(), [])


@pytest.mark.parametrize(
    ("outage", "lines", "kind"),
    [
        (Outage.CRASH, ["kill n1", "restart n1"], Fault.RESTART),
        (Outage.POWER, ["blackout n1", "restart n1"], Fault.POWER),
        (Outage.PAUSE, ["pause n1", "resume n1"], Fault.PAUSE),
    ],
)
def test_a_node_stops_and_goes_on_as_late_as_you_say(start, outage, lines, kind):
    parts = start()
    parts.faults.take_away(["n1"], outage, 4)
    parts.faults.bring_back(8)
    [episode] = parts.timeline.episodes
    assert (parts.lines(), episode.fault, [at.ms for at in episode.lines]) == (lines, kind, [5, 9])


@pytest.mark.parametrize(("nodes", "far"), [(3, 1), (4, 2), (5, 2)])
def test_a_node_that_is_apart_loses_half_of_the_others_in_both_directions(start, nodes, far):
    parts = start(nodes=nodes)
    parts.faults.take_away(["n1"], Outage.APART)
    cut = silent(parts)
    others = {to for one, to in cut if one == "n1"}
    assert len(others) == far
    assert cut == {pair for other in others for pair in permutations(["n1", other])}


@pytest.mark.parametrize("faults", [{Fault.DELAY}, {Fault.DELAY, Fault.LOSS}])
def test_what_a_stalled_node_sent_arrives_later_and_what_it_missed_only_if_nothing_may_be_lost(start, faults):
    parts = start(faults=faults)
    parts.faults.take_away(["n1"], Outage.STALL)
    silent(parts)
    parts.faults.bring_back()
    parts.wait()
    assert parts.probe.stored("n2", b"n1")
    assert (bool(parts.probe.stored("n1", b"n2")), parts.kinds()) == (Fault.LOSS not in faults, faults)


@pytest.mark.parametrize("nodes", [[], ["n1", "n2", "n3"]])
def test_no_outage_takes_all_nodes_or_none(start, nodes):
    parts = start()
    parts.faults.take_away(nodes, Outage.CRASH)
    assert (parts.lines(), parts.faults.away) == ([], [])


def test_clients_still_have_nodes_to_ask_when_all_are_away(start):
    parts = start()
    parts.faults.take_away(["n1", "n2"], Outage.PAUSE)
    assert parts.faults.here == ["n3"]
    parts.faults.take_away(["n3"], Outage.PAUSE)
    assert parts.faults.here == ["n1", "n2", "n3"]


@pytest.mark.parametrize(("nodes", "away"), [(2, []), (3, ["n2"]), (4, ["n2"]), (5, ["n2", "n1"])])
def test_a_cut_ends_the_other_outages_and_leaves_a_majority(start, nodes, away):
    parts = start(nodes=nodes)
    parts.faults.take_away(["n1"], Outage.CRASH)
    parts.faults.cut_off(["n2", "n1", "n3"])
    assert (parts.faults.away, parts.lines()[:2]) == (away, ["kill n1", "restart n1"])


@pytest.mark.parametrize("fault", [Fault.PARTITION, Fault.PAUSE, Fault.LOSS, Fault.RESTART, Fault.SKEW])
def test_a_cut_uses_a_fault_that_the_run_may_use(start, fault):
    parts = start(faults=[fault])
    parts.faults.cut_off(["n1"])
    assert parts.kinds() == {fault} - {Fault.SKEW}


@pytest.mark.parametrize(("fault", "stop"), [(Fault.RESTART, "kill n1"), (Fault.POWER, "blackout n1")])
def test_a_restart_is_a_power_failure_if_the_run_may_have_one(start, fault, stop):
    parts = start(faults={Fault.RESTART, fault})
    parts.faults.restart("n1")
    assert (parts.lines(), parts.kinds()) == ([stop, "restart n1"], {fault})


def test_a_restart_does_not_end_a_crash(start):
    parts = start()
    parts.faults.take_away(["n1"], Outage.CRASH)
    parts.wait()
    parts.faults.restart("n1")
    assert parts.lines() == ["kill n1"]


def test_a_clock_jumps_either_way_by_a_little_or_by_more_than_a_turn(start):
    parts = start()
    for _ in range(60):
        parts.faults.skew("n2")
    jumps = [skew.by for skew in parts.commands(Skew) if skew.node.name == "n2"]
    assert min(jumps) < -500 < -min(map(abs, jumps)) < 500 < max(jumps)


def test_a_node_loses_its_disk_only_once_in_a_run(start):
    parts = start(forgetting=Fault.AMNESIA)
    parts.write()
    parts.faults.forget("n1")
    parts.faults.forget("n2")
    parts.wait()
    assert (parts.clients.holders(b"k1"), parts.kinds()) == (["n2", "n3"], {Fault.AMNESIA})


def test_an_old_backup_comes_back_when_the_outages_end(start):
    parts = start(forgetting=Fault.BACKUP)
    old = parts.write().value
    parts.faults.forget("n1")
    parts.wait()
    new = parts.write().value
    assert parts.probe.stored("n1", b"k1") == (new,)
    parts.faults.bring_back()
    parts.wait()
    assert parts.probe.stored("n1", b"k1") == (old,)


def test_a_dead_node_stays_dead_and_counts_against_the_majority(start):
    parts = start(forgetting=Fault.DEATH)
    parts.faults.take_away(["n1"], Outage.CRASH)
    parts.faults.forget("n1")
    parts.wait(5)
    parts.faults.restart("n1", 20)
    parts.faults.take_away(["n1"], Outage.CRASH)
    parts.faults.cut_off(["n2"])
    parts.wait(50)
    assert [*parts.world.network.lives] == parts.faults.here == ["n2", "n3"]
    assert parts.lines() == ["kill n1", "restart n1", "kill n1"]


def test_neither_of_two_nodes_dies(start):
    parts = start(nodes=2, forgetting=Fault.DEATH)
    parts.faults.forget("n1")
    assert (parts.commands(Kill), parts.faults.dead) == ([], [])


def test_two_sides_of_a_bridge_reach_each_other_only_through_one_node_whatever_else_heals(start):
    parts = start(nodes=5)
    parts.faults.bridge()
    parts.faults.cut_off(["n1"])
    parts.faults.bring_back()
    cut = silent(parts)
    unheard = {frozenset(to for one, to in cut if one == node) for node in parts.faults.nodes}
    assert sorted(map(len, unheard)) == [0, 2, 2]
    assert cut == {(to, one) for one, to in cut}
    parts.timeline.end_all()
    assert silent(parts) == set()
