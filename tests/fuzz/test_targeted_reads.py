"""How the search learns a design's habits, and how it turns damage in a node into a wrong answer."""

import pytest

from kvlab.fuzz.attack.clients import SPAN_MS_MAX
from kvlab.fuzz.attack.run_options import Outage
from kvlab.fuzz.attack.targeted_reads import LOOKS
from kvlab.fuzz.attack.workload import Workload
from kvlab.fuzz.plan import PATIENCE_MS
from kvlab.script.commands import Get, Partition, Put
from tests.fuzz.harness import ALONE, BEATS, REFUSES

LAST_READS = 3
NEEDS_N2 = "async def put(self, key, value): await self.call('n2', self.keep, key, value)"
OWN = "async def own(self, key): return self.store.get(key)"


def cut_off(parts):
    return [node.name for line in parts.commands(Partition) for node in line.groups[0]]


def reads(parts):
    return [(get.key, get.via.name) for get in parts.operations(Get)]


def surveyed(parts):
    parts.habits.waits_ms.clear()
    parts.run(parts.audit.survey())
    return parts.habits


def missing_a_write(parts, node, keys=1):
    """Let this node keep an old value of each key."""
    for _ in range(keys):
        parts.write()
        parts.faults.take_away([node], Outage.DEAF)
        parts.wait()
        parts.write()
        parts.faults.bring_back()
        parts.wait()
        parts.clients.move_on()


# -- habits --------------------------------------------------------------------------------------


def test_a_survey_learns_the_beat_and_cuts_off_the_node_that_sends_it(start):
    parts = start(BEATS)
    habits = surveyed(parts)
    assert (habits.beat, habits.replicates_all, cut_off(parts)) == ("beat", True, ["n2"] * 3)


def test_messages_that_clients_cause_are_no_beat(start):
    habits = surveyed(start(NEEDS_N2))
    assert (habits.beat, habits.replicates_all) == ("", False)


def test_a_survey_measures_how_long_each_write_has_to_wait(start):
    parts = start("""
        async def put(self, key, value):
            await self.sleep(max(0, 600 - self.uptime()))
    """)
    assert surveyed(parts).waits_ms == pytest.approx([600, 1, 1], abs=1)


def test_a_survey_soon_gives_up_a_design_that_needs_its_busiest_node(start):
    parts = start(BEATS, NEEDS_N2)
    first_ms, second_ms = surveyed(parts).waits_ms
    assert (first_ms > 0, second_ms, parts.faults.away) == (True, 0, [])
    assert parts.timeline.now_ms < PATIENCE_MS / 4


# -- reading without holders ---------------------------------------------------------------------


def test_a_read_without_holders_cuts_off_the_node_with_the_value_asks_another_and_leaves_the_key_alone(start):
    parts = start(ALONE)
    parts.write("n2")
    parts.run(parts.audit.read_without_holders(b"k1", "n3"))
    assert (cut_off(parts), reads(parts), parts.clients.key) == (["n2"], [(b"k1", "n3")], b"k2")
    parts.run(parts.audit.read_without_holders(b"k1", None))
    assert parts.clients.key == b"k2"


def test_a_read_without_holders_cuts_off_a_node_that_is_here_rather_than_one_that_was_away(start):
    parts = start()
    parts.write()
    parts.faults.take_away(["n1"], Outage.PAUSE)
    parts.run(parts.audit.read_without_holders(b"k1", None))
    assert parts.faults.away == ["n2"]


@pytest.mark.parametrize("found", [False, True])
def test_a_half_write_loses_its_writer_and_if_a_client_finds_it_also_the_peer_that_has_it(start, found):
    put = "async def put(self, key, value): await self.each(self.nodes, self.keep, key, value, need=3)"
    get = f"""
        async def get(self, key):
            answers = await self.majority(self.own, key)
            return next(filter(None, answers), None) if {found} else None
    """
    parts = start(put, get, OWN)
    parts.run(parts.audit.half_write("n1"))
    [peer] = [node for node in ("n2", "n3") if parts.probe.stored(node, b"k2")]
    assert (cut_off(parts), parts.faults.away) == (["n1", peer] if found else ["n1"], [])


def test_a_run_that_has_taken_very_long_asks_no_more(start):
    parts = start()
    parts.wait(2 * SPAN_MS_MAX + 1)
    parts.run(parts.audit.read_without_holders(b"k1", None))
    assert reads(parts) == []


# -- after the faults ----------------------------------------------------------------------------


def test_a_cluster_without_damage_gets_a_write_of_a_new_key_and_a_few_reads(start):
    parts = start()
    parts.write()
    assert parts.run(parts.audit.recovery(agrees=False)) == 0
    assert [put.key for put in parts.operations(Put)] == [b"k1", b"k2"]
    assert (len(reads(parts)), len(parts.heard), parts.lines()) == (LAST_READS, 2 + LAST_READS, [])


def test_a_design_that_takes_no_write_gets_all_the_time_and_no_read(start):
    parts = start(REFUSES)
    assert (parts.run(parts.audit.recovery(agrees=False)), reads(parts)) == (PATIENCE_MS, [])


@pytest.mark.parametrize(("refuses_ms", "settle_ms"), [(10_000, 0), (10**6, PATIENCE_MS)])
def test_a_read_of_an_old_key_gets_all_the_time_before_it_counts_as_unanswered(start, refuses_ms, settle_ms):
    get = f"""
        async def get(self, key):
            if key == "k7" and self.uptime() < {refuses_ms}:
                raise kvlab.Unknown("not yet")
            return self.store.get(key)
    """
    parts = start(get, key_writes=1, workload=Workload(reads_all_keys=True))
    for _ in range(30):
        parts.write()
    assert parts.run(parts.audit.recovery(agrees=False)) == settle_ms
    assert {key for key, _ in reads(parts)} == {*parts.clients.known}
    assert getattr(parts.audit.unanswered, "key", None) == (b"k7" if settle_ms else None)


def test_no_client_comes_before_the_nodes_agree_and_a_replay_gets_more_time_than_that(start):
    parts = start("""
        async def keep(self, key, value):
            await self.sleep(0 if self.me == "n1" else 1000)
            self.store[key] = value
    """)
    parts.clients.write("n1", 500)
    assert 1000 < parts.run(parts.audit.recovery(agrees=True)) < 4000
    assert parts.timeline.operations[1].ms > 1500


def test_no_client_repairs_nodes_that_never_agree(start):
    parts = start(ALONE)
    parts.write()
    assert (parts.run(parts.audit.recovery(agrees=True)), len(parts.operations())) == (PATIENCE_MS, 1)


def test_a_tour_cuts_off_the_busiest_node_again_and_again_and_reads_at_the_others(start):
    parts = start(tour=True)
    parts.write()
    parts.run(parts.audit.recovery(agrees=False))
    first, second, third = cut_off(parts)
    assert first != second != third
    toured = reads(parts)[:6]
    assert [{key for key, _ in toured[at : at + 2]} for at in (0, 2, 4)] == [{b"k1", b"k2"}] * 3
    assert all(via != away for (_, via), away in zip(toured[::2], cut_off(parts), strict=True))
    assert parts.faults.away == []


def test_a_node_with_old_copies_is_read_for_each_of_them(start):
    parts = start()
    missing_a_write(parts, "n3", keys=2)
    parts.run(parts.audit.recovery(agrees=False))
    assert sorted(reads(parts)[:2]) == [(b"k1", "n3"), (b"k2", "n3")]


def test_if_an_old_copy_stays_hidden_the_busiest_node_that_knows_better_is_cut_off(start):
    parts = start(BEATS, "async def get(self, key): return await self.call('n1', self.own, key)", OWN)
    parts.habits.beat = "beat"
    missing_a_write(parts, "n3")
    parts.wait(60)
    parts.run(parts.audit.recovery(agrees=False))
    assert reads(parts)[:LOOKS] == [(b"k1", "n3")] * LOOKS
    assert (cut_off(parts), parts.faults.away) == (["n2"] * (LOOKS - 1), [])


@pytest.mark.parametrize("replicates_all", [False, True])
def test_a_missing_copy_is_damage_only_if_each_node_should_have_one(start, replicates_all):
    parts = start(ALONE)
    parts.habits.replicates_all = replicates_all
    parts.run(parts.audit.recovery(agrees=False))
    assert (len(reads(parts)) > LAST_READS) == replicates_all


@pytest.mark.parametrize(
    ("error", "everywhere", "damage"),
    [("Unknown", True, False), ("Unknown", False, True), ("Failed", True, True)],
)
def test_the_value_of_an_unknown_write_is_no_damage_if_all_nodes_have_it(start, error, everywhere, damage):
    parts = start(f"""
        async def put(self, key, value):
            doubted = key in self.store
            await (self.keep if doubted and not {everywhere} else super().put)(key, value)
            if doubted:
                raise kvlab.{error}("no")
    """)
    parts.write()
    parts.write()
    parts.run(parts.audit.recovery(agrees=False))
    assert (len(reads(parts)) > LAST_READS) == damage
