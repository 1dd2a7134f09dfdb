"""Each server as a reader sees it."""

import pytest

from kvlab.facts.server_status import cut_cables, servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.trace import events as e
from tests.facts.events import BREAD, KEY, MILK, hint, kill, model_of, stores


def each(field, stage, *events, **settings):
    """Return this field of each server, from n1 on."""
    model = model_of(stage, *events, **settings)
    return [getattr(server, field) for server in servers_of(model, copies_of(model, KEY))]


def slow(*peers, **how):
    return [e.LinkChanged(1, "n1", peer, **how) for peer in peers]


@pytest.mark.parametrize(
    ("field", "events", "expected"),
    [
        ("name", [e.NodeLeft(1, "n2")], ["n1", "n3", "n4", "n5"]),
        ("replica", [], [False, True, True, True, False]),
        ("zone", [], [""] * 5),
        ("zone", [e.NodeStarting(1, "n5", "z2", 1)], ["z1", "z1", "z1", "z1", "z2"]),
        ("side", [e.Partitioned(1, "", (("n2", "n3"), ("n1", "n4")))], [1, 0, 0, 1, 2]),
        ("old", [stores("n2", MILK), stores("n3", BREAD)], [False, True, False, False, False]),
        ("values", [stores("n2", MILK), hint("n2", "n3", b"tea")], [(), (b"milk",), (), (), ()]),
        ("more", [stores("n2", MILK, keys=3), stores("n3", MILK, b"x", keys=3)], [0, 2, 3, 0, 0]),
        ("slow", slow("n2", "n3", "n4", "n5", delay_ms=9), [True, False, False, False, False]),
        ("slow", slow("n2", "n3", "n4", delay_ms=9) + slow("n5", loss=1), [False] * 5),
    ],
)
def test_a_server_has_what_its_events_say(field, events, expected):
    assert each(field, 8, events) == expected


def test_a_server_that_is_alone_is_a_replica_and_has_no_slow_cables():
    assert (each("replica", 1, nodes=1), each("slow", 1, nodes=1)) == ([True], [False])


def test_only_a_ring_has_shares():
    assert sum(each("share", 3)) == pytest.approx(1)
    assert each("share", 2, nodes=3) == [0, 0, 0]


def test_a_server_doubts_the_peers_that_it_suspects_or_has_marked_as_failed():
    beliefs = [e.Believed(1, "n1", f"n{i}", how) for i, how in enumerate(("alive", "suspect", "failed"), 2)]
    assert each("doubts", 7, beliefs)[0] == (("n3", "suspect"), ("n4", "failed"))


@pytest.mark.parametrize("durable", [False, True])
def test_a_dead_server_has_nothing_and_says_what_it_had(durable):
    model = model_of(8, stores("n1", MILK, keys=4), hint("n1", "n3", b"tea"), kill("n1"), durable=durable)
    n1 = servers_of(model, copies_of(model, KEY))[0]
    assert (n1.standing, n1.values, n1.copy, n1.hints, n1.items) == ("down", (), None, (), ())
    assert (n1.had, n1.had_keys, [one.owner for one in n1.had_hints]) == ((b"milk",), 4, ["n3"])


def test_a_cable_is_cut_if_it_loses_every_message():
    assert cut_cables(model_of(5, slow("n2", loss=1), slow("n3", loss=0.9))) == {frozenset(("n1", "n2"))}
