"""What the clients of the search write, what they remember, and where they read."""

from itertools import pairwise

import pytest

from kvlab.fuzz.attack.clients import OPERATIONS_MAX, SPAN_MS_MAX
from kvlab.fuzz.attack.run_options import Outage
from kvlab.script.commands import Delete, Get, Kill, Put
from kvlab.script.noderef import NodeName
from tests.fuzz.harness import ALONE, DELETES, REFUSES

NODES = ["n1", "n2", "n3"]
SWAPS = """
    async def cas(self, key, old, new):
        if same := self.store.get(key) == old:
            self.store[key] = new
        return same
"""


def doubted_at(node, error):
    """Return a `put` that writes only its own copy. At this node, it then raises."""
    return f"""
        async def put(self, key, value):
            await self.keep(key, value)
            if self.me == "{node}":
                raise kvlab.{error}("no")
    """


def gaps(parts):
    return [later.ms - at.ms for at, later in pairwise(parts.timeline.operations)]


# -- writing -------------------------------------------------------------------------------------


@pytest.mark.parametrize(("same_key", "keys"), [(False, "11223"), (True, "11112")])
def test_clients_leave_a_key_alone_after_a_few_writes(start, same_key, keys):
    parts = start(key_writes=2)
    assert "".join(parts.write(same_key=same_key).key.decode()[1:] for _ in keys) == keys


def test_no_value_and_no_name_of_an_operation_comes_twice(start):
    parts = start()
    for _ in range(150):
        parts.clients.write("n1")
        parts.clients.read(b"k1", "n1")
    puts = parts.operations(Put)
    assert len({put.value for put in puts}) == len(puts) == 150
    assert [int(line.name[1:]) for line in parts.operations()] == [*range(1, 301)]
    assert parts.clients.key_of == {put.value: put.key for put in puts}


def test_only_a_key_that_has_a_value_is_deleted(start):
    parts = start(DELETES, delete_chance=1, key_writes=9)
    assert [type(parts.write()) for _ in range(4)] == [Put, Delete, Put, Delete]
    assert parts.clients.known == {b"k1": ()}


def test_a_swap_expects_what_clients_have_heard_or_what_its_node_has(start):
    parts = start(ALONE, SWAPS, swap_chance=1, key_writes=99)
    old, new = parts.write("n2", plain=True).value, parts.write("n1", plain=True).value
    for _ in range(20):
        parts.clients.write("n2")
    assert {put.only_if for put in parts.operations()[2:]} == {(old,), (new,)}


@pytest.mark.parametrize(
    ("methods", "share", "plain"), [((), 1, False), ((DELETES, SWAPS), 0, False), ((DELETES, SWAPS), 1, True)]
)
def test_a_write_is_a_put_unless_the_design_the_run_and_the_caller_allow_more(start, methods, share, plain):
    parts = start(*methods, delete_chance=share, swap_chance=share, patience_ms=5000)
    lines = [parts.write(plain=plain) for _ in range(3)]
    assert {(type(line), line.only_if, line.within) for line in lines} == {(Put, None, 5000)}


# -- remembering ---------------------------------------------------------------------------------


def test_clients_know_what_they_have_last_written_or_read(start):
    parts = start(ALONE)
    old, new = parts.write("n1").value, parts.write("n2").value
    assert (parts.clients.known, parts.clients.found) == ({b"k1": (new,)}, set())
    parts.clients.read(b"k1", "n1")
    parts.wait()
    assert (parts.clients.known, parts.clients.found) == ({b"k1": (old,)}, {old})
    assert [(result.via, wrote) for result, wrote in parts.heard] == [
        ("n1", True),
        ("n2", True),
        ("n1", False),
    ]


@pytest.mark.parametrize(("error", "refused"), [("Failed", True), ("Unknown", False)])
def test_the_copy_of_a_failed_write_is_wrong_but_that_of_an_unknown_one_may_still_count(
    start, error, refused
):
    parts = start(doubted_at("n2", error))
    known, doubted = parts.write("n1").value, parts.write("n2").value
    assert (parts.clients.known[b"k1"], len(parts.heard)) == ((known,), 1)
    assert parts.clients.refused == ({doubted} if refused else set())
    assert parts.clients.is_wrong(b"k1", "n2") == refused
    assert parts.clients.holders(b"k1") == ["n1", "n2"]


def test_a_copy_that_is_older_or_missing_is_odd_and_wrong_while_its_node_runs(start):
    parts = start(ALONE)
    parts.write("n2")
    parts.write("n1")
    assert parts.clients.odd([b"k1"], NODES) == [(b"k1", "n2"), (b"k1", "n3")]
    assert [parts.clients.is_wrong(b"k1", node) for node in NODES] == [False, True, True]
    parts.do(Kill(NodeName("n1")), Kill(NodeName("n2")))
    assert (parts.clients.odd([b"k1"], NODES), parts.clients.holders(b"k1")) == ([(b"k1", "n3")], ["n1"])


def test_a_value_that_no_client_has_written_is_wrong(start):
    parts = start("async def keep(self, key, value): self.store[key] = 'garbage'")
    parts.write()
    assert parts.clients.is_wrong(b"k1", "n1")
    parts.clients.read(b"k1", "n1")
    parts.wait()
    assert parts.clients.holders(b"k1") == []


def test_after_a_delete_the_nodes_without_a_copy_know_best(start):
    parts = start(DELETES, delete_chance=1)
    parts.write("n1")
    parts.write("n2")
    assert (parts.clients.holders(b"k1"), parts.clients.is_wrong(b"k1", "n1")) == (["n2"], True)


def test_an_operation_that_the_end_of_the_run_cancels_changes_nothing(start):
    parts = start("async def put(self, key, value): await self.sleep(500)")
    parts.timeline.spawn(parts.clients.served(1000))
    parts.wait()
    parts.timeline.close()
    parts.wait()
    assert (parts.clients.known, parts.heard) == ({b"k1": ()}, [])


# -- going on for a while ------------------------------------------------------------------------


def test_a_write_that_works_is_not_repeated_and_avoids_nodes_that_are_away(start):
    parts = start()
    parts.faults.take_away(["n1", "n3"], Outage.ISOLATE)
    assert parts.run(parts.clients.served(1000))
    assert ([put.via.name for put in parts.operations()], parts.timeline.now_ms) == (["n2"], pytest.approx(1))


def test_clients_try_ever_more_slowly_until_their_time_is_up(start):
    parts = start(REFUSES)
    assert not parts.run(parts.clients.served(3000))
    assert parts.timeline.operations[-1].ms <= 3000 <= parts.timeline.now_ms
    assert 100 < gaps(parts)[0] < gaps(parts)[-1] / 2


def test_a_slow_answer_to_an_earlier_try_counts(start):
    parts = start("async def put(self, key, value): await self.sleep(400)")
    assert parts.run(parts.clients.served(1000))
    assert parts.timeline.now_ms == pytest.approx(401)


def test_a_read_goes_through_the_node_that_you_name_unless_it_is_away(start):
    parts = start()
    for _ in range(5):
        assert parts.run(parts.clients.asked(b"k1", "n3", 1000))
    parts.faults.take_away(["n1", "n3"], Outage.ISOLATE)
    assert parts.run(parts.clients.asked(b"k1", "n3", 1000))
    assert [get.via.name for get in parts.operations(Get)] == ["n3"] * 5 + ["n2"]


def test_a_push_is_often_one_write_and_sometimes_enough_for_a_snapshot(start):
    parts, counts = start(), []
    for _ in range(30):
        before = len(parts.operations())
        parts.run(parts.clients.push(100))
        counts.append(len(parts.operations()) - before)
    assert min(counts) == 1
    assert max(counts) > 10


def test_no_more_writes_follow_a_push_that_gets_nowhere(start):
    parts = start(REFUSES)
    for _ in range(10):
        parts.run(parts.clients.push(100))
    assert len(parts.operations()) == 10


def test_a_swap_that_finds_another_value_is_an_answer(start):
    parts = start("async def cas(self, key, old, new): return False", swap_chance=1)
    parts.run(parts.clients.push(5000))
    assert parts.timeline.now_ms < 10


def test_a_working_client_reads_where_a_copy_is_odd_until_it_is_tired(start):
    parts = start("async def get(self, key): return 'v1'", write_chance=0)
    parts.do(Put(b"k1", b"v1", NodeName("n1")))
    parts.faults.take_away(["n2"], Outage.ISOLATE)
    parts.wait()
    parts.do(Put(b"k1", b"v2", NodeName("n2")))
    parts.run(parts.clients.work())
    assert {get.via.name for get in parts.operations(Get)[1:]} == {"n2"}
    assert len(parts.operations()) == OPERATIONS_MAX + 1


@pytest.mark.long
def test_a_working_client_asks_each_node_but_mostly_those_that_are_here(start):
    parts = start(write_chance=1)
    parts.faults.take_away(["n1"], Outage.ISOLATE)
    parts.run(parts.clients.work())
    vias = [put.via.name for put in parts.operations(Put)]
    assert 0 < vias.count("n1") < len(vias) / 5


def test_a_working_client_slows_down_while_nothing_works(start):
    parts = start(
        """
        async def put(self, key, value):
            if self.uptime() < 500:
                raise kvlab.Failed("not yet")
        """,
        write_chance=1,
    )
    parts.run(parts.clients.work())
    assert gaps(parts)[0] < gaps(parts)[1] < gaps(parts)[2] < max(gaps(parts)) < 200
    assert gaps(parts)[-1] == 1


def test_a_working_client_does_not_wait_long_for_an_answer(start):
    parts = start("async def put(self, key, value): await self.sleep(700)", write_chance=1, tempo_ms=10)
    parts.timeline.spawn(parts.clients.work())
    parts.wait(100)
    assert 1 < len(parts.operations()) < 6


def test_clients_are_tired_after_a_long_time_too(start):
    parts = start()
    parts.wait(SPAN_MS_MAX - 1)
    assert not parts.clients.tired
    parts.wait(2)
    assert parts.clients.tired
