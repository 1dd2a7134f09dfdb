"""Which keys and values the clients use, and which reads they add."""

from random import Random

import pytest

from kvlab.fuzz.attack.clients import RELOADS_MAX
from kvlab.fuzz.attack.run_options import Outage
from kvlab.fuzz.attack.workload import VALUES, Repeat, Supply, Workload, draw_workload
from kvlab.script.commands import Get, Put

WRITTEN = {b"a": [b"milk", b"bread", b"eggs"], b"b": [b"tea", b"butter"], b"new": []}


@pytest.mark.parametrize(
    ("repeat", "values"),
    [(Repeat.LAST, {b"eggs"}), (Repeat.EARLIER, {b"milk", b"bread"}), (Repeat.OF_OTHER_KEY, {b"butter"})],
)
def test_a_repeated_value_is_the_last_one_an_earlier_one_or_that_of_another_key(repeat, values):
    supply = Supply(Workload(), Random(1), WRITTEN)
    assert {supply.value(b"a", repeat) for _ in range(20)} == values


def test_new_values_differ_until_all_are_used_and_then_go_on():
    supply = Supply(Workload(), Random(1), WRITTEN)
    values = {supply.value(b"new", Repeat.LAST) for _ in VALUES}
    assert len(values) == len(VALUES)
    assert supply.value(b"new", None) in values


def test_varied_keys_are_new_but_some_look_alike(start):
    clients = start(workload=Workload(varied_keys=True)).clients
    keys = {clients.new_key() for _ in range(200)}
    assert len({key.lower() for key in keys}) < len(keys) == 200
    assert any(key[:-1] in keys for key in keys)


@pytest.mark.parametrize("field", Workload.__struct_fields__)
def test_each_habit_is_in_some_runs_and_not_in_most(field):
    drawn = [draw_workload(Random(seed), ["monotonic-reads"]) for seed in range(200)]
    assert 0 < sum(bool(getattr(workload, field)) for workload in drawn) < 130


def test_clients_reload_only_for_monotonic_reads():
    assert not any(draw_workload(Random(seed), ["linearizable"]).reads_each_change for seed in range(50))


def test_two_clients_send_the_same_write_at_once_through_different_nodes(start):
    parts = start(workload=Workload(repeats=(Repeat.OF_OTHER_CLIENT,)))
    for _ in range(20):
        parts.write("n1")
    at_n1, elsewhere = set(), set()
    for at in parts.timeline.operations:
        (at_n1 if at.command.via.name == "n1" else elsewhere).add((at.ms, at.command.key, at.command.value))
    assert set() < elsewhere < at_n1


def test_a_value_that_comes_again_counts_as_the_newest(start):
    parts = start(workload=Workload(repeats=(Repeat.EARLIER,)), key_writes=99)
    values = [parts.write().value for _ in range(20)]
    assert len(set(values)) < 20
    assert parts.clients.written[b"k1"][::-1] == [*dict.fromkeys(reversed(values))]


def test_a_client_reads_while_it_writes_and_afterward(start):
    parts = start(workload=Workload(reads_around_writes=True))
    for _ in range(20):
        parts.write("n2")
    writes_ms = {at.ms for at in parts.timeline.operations if isinstance(at.command, Put)}
    reads = [at for at in parts.timeline.operations if isinstance(at.command, Get)]
    assert {(at.command.via.name, at.ms in writes_ms) for at in reads} == {("n2", True), ("n2", False)}


def test_each_node_is_read_when_it_gets_another_value_until_the_faults_end(start):
    parts = start(workload=Workload(reads_each_change=True))
    parts.write()
    assert parts.operations(Get) == []
    parts.write()
    parts.clients.stop_reading()
    parts.write()
    assert sorted(get.via.name for get in parts.operations(Get)) == ["n1", "n2", "n3"]


@pytest.mark.long
def test_a_run_has_a_limit_of_such_reads(start):
    parts = start(workload=Workload(reads_each_change=True), key_writes=99)
    for _ in range(RELOADS_MAX // 2):
        parts.write()
    assert len(parts.operations(Get)) == RELOADS_MAX


def test_a_key_is_mostly_read_where_it_was_written_unless_that_node_is_away(start):
    parts = start()
    parts.write("n2")
    assert 65 < [parts.clients.customer_of(b"k1") for _ in range(100)].count("n2") < 100
    parts.faults.take_away(["n2"], Outage.ISOLATE)
    assert {parts.clients.customer_of(b"k1") for _ in range(20)} == {"n1", "n3"}
