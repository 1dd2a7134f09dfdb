"""Which small faults follow what a node has just done."""

import pytest

from kvlab.fuzz.attack.clients import SPAN_MS_MAX
from kvlab.fuzz.attack.instrumentation import Signal, Verb
from kvlab.fuzz.attack.run_options import Extra
from kvlab.fuzz.attack.triggered_faults import EFFECT_MS, FLIGHT_MS, REACTIONS_MAX
from kvlab.promises import Fault
from kvlab.script.commands import Hold, Kill, Put, Release

SENDS, STORES = Signal(Verb.SENDS, "keep"), Signal(Verb.STORES)
REMEMBERED = [Signal(Verb.REMEMBERS, f"field{number}") for number in range(30)]


def follow(parts, signals, node="n1", *, gap_ms=1, takes_over=False):
    for signal in signals:
        parts.reactions.follow(node, signal, takes_over=takes_over)
        parts.wait(gap_ms)


def reacting(start, *extras, **more):
    return start(extras=frozenset(extras), **{"react_chance": 2, **more})


@pytest.mark.parametrize(
    ("extra", "fault"),
    [
        (Extra.LOSE_MESSAGE, Fault.LOSS),
        (Extra.DELAY_MESSAGE, Fault.DELAY),
        (Extra.REPEAT_MESSAGE, Fault.DUPLICATION),
    ],
)
def test_a_reaction_hits_only_the_message_that_is_in_flight_to_one_peer_or_to_all(start, extra, fault):
    parts = reacting(start, extra)
    follow(parts, [SENDS] * 40)
    holds = parts.commands(Hold)
    assert {(one.message, one.sender.name, one.ms, one.lost, one.copies) for one in holds} == {
        ("keep", "n1", FLIGHT_MS, extra is Extra.LOSE_MESSAGE, extra is Extra.REPEAT_MESSAGE)
    }
    assert {one.receiver and one.receiver.name for one in holds} == {None, "n2", "n3"}
    assert (parts.kinds(), parts.operations()) == ({fault}, [])


def test_a_reaction_follows_some_kinds_of_messages_again_and_again_and_others_never(start):
    parts = reacting(start, Extra.LOSE_MESSAGE, react_chance=0.3)
    kinds = [f"kind{number}" for number in range(12)]
    follow(parts, [Signal(Verb.SENDS, kind) for kind in kinds] * 10)
    hit = [hold.message for hold in parts.commands(Hold)]
    assert 0 < len({*hit}) < len(kinds) / 2 + 2
    assert min(map(hit.count, hit)) > 1


def test_only_a_message_or_a_change_in_memory_gets_an_answer(start):
    parts = reacting(start, Extra.RESTART_SENDER, Extra.LOSE_MESSAGE, write_on_news_chance=1)
    follow(parts, [Signal(verb) for verb in Verb if verb not in (Verb.SENDS, Verb.REMEMBERS)] * 5)
    assert (parts.lines(), parts.operations()) == ([], [])


def test_a_change_in_memory_is_followed_by_no_other_reaction_than_a_restart(start):
    parts = reacting(start, Extra.LOSE_MESSAGE, Extra.DELAY_MESSAGE, Extra.REPEAT_MESSAGE)
    follow(parts, REMEMBERED)
    assert parts.lines() == []


@pytest.mark.long
def test_a_run_has_a_limit_of_reactions_and_a_millisecond_has_one(start):
    parts = reacting(start, Extra.LOSE_MESSAGE)
    follow(parts, [SENDS] * 20, gap_ms=0)
    assert parts.timeline.count == 1
    follow(parts, [SENDS] * 4 * REACTIONS_MAX)
    parts.reactions.spare_a_minority("n1", "keep")
    assert parts.timeline.count == REACTIONS_MAX


@pytest.mark.long
def test_a_restart_is_left_alone_for_a_while_and_sometimes_gets_a_write(start):
    parts = reacting(start, Extra.RESTART_SENDER)
    follow(parts, [SENDS] * 20 * EFFECT_MS)
    times = [episode.lines[0].ms for episode in parts.timeline.episodes]
    assert {*parts.lines()} == {"kill n1", "restart n1"}
    assert all(times[at + 1] - times[at] > EFFECT_MS for at in range(len(times) - 1))
    assert {put.via.name for put in parts.operations()} == {"n1"}
    assert len(parts.operations()) < len(times)


@pytest.mark.long
def test_after_an_answer_from_memory_the_node_restarts_the_asker_is_slow_and_a_rival_writes(start):
    parts = reacting(start, Extra.RESTART_SENDER, react_chance=0, key_writes=99)
    parts.write("n2")
    for signal in REMEMBERED:
        parts.probe.peers["n1"] = "n2"
        follow(parts, [signal], gap_ms=EFFECT_MS + 1)
    follow(parts, [STORES] * 60)
    slowed = parts.commands(Hold)
    assert {kill.node.name for kill in parts.commands(Kill)} == {"n1"}
    assert {(hold.message, hold.sender.name) for hold in slowed} == {("all", "n2")}
    assert [put.via.name for put in parts.operations()].count("n3") == len(slowed)
    assert len(parts.commands(Release)) == len(slowed) < len(parts.commands(Kill))


@pytest.mark.parametrize("cluster", [{"faults": [Fault.RESTART]}, {"nodes": 2}])
def test_the_asker_is_not_slowed_without_delays_or_without_a_rival(start, cluster):
    parts = reacting(start, Extra.RESTART_SENDER, **cluster)
    for signal in REMEMBERED:
        parts.probe.peers["n1"] = "n2"
        follow(parts, [signal], gap_ms=EFFECT_MS + 1)
    assert parts.kinds() == {Fault.RESTART}


@pytest.mark.long
def test_a_node_that_takes_over_gets_a_write_more_often_but_none_from_tired_clients(start):
    parts = start(write_on_news_chance=0.5)
    follow(parts, [SENDS] * 30, "n2", takes_over=True)
    follow(parts, [SENDS] * 30, "n3")
    follow(parts, [SENDS] * 30, "n1", takes_over=True, gap_ms=0)
    parts.wait(SPAN_MS_MAX)
    follow(parts, [SENDS], "n1", takes_over=True)
    vias = [put.via.name for put in parts.operations(Put)]
    assert vias.count("n1") == 1 <= vias.count("n3") < 15 < vias.count("n2")


def test_a_held_message_arrives_at_a_later_signal_and_not_at_once(start):
    parts = start(tempo_ms=1000)
    for _ in range(10):
        parts.reactions.spare_a_minority("n1", "keep")
    follow(parts, [STORES] * 50, gap_ms=0)
    parts.wait(10_000)
    assert parts.commands(Release) == []
    follow(parts, [STORES] * 80)
    held = [hold.name for hold in parts.commands(Hold) if not hold.lost]
    assert [release.name for release in parts.commands(Release)] == held != []


@pytest.mark.parametrize(("signal", "mostly"), [(SENDS, True), (STORES, False)])
def test_held_messages_arrive_mostly_when_their_receiver_asks_again(start, signal, mostly):
    parts = start(faults=[Fault.DELAY])
    for _ in range(REACTIONS_MAX):
        parts.reactions.spare_a_minority("n1", "keep")
    parts.wait(10_000)
    follow(parts, [signal], "n2")
    receivers = {hold.name: hold.receiver.name for hold in parts.commands(Hold)}
    released = [receivers[release.name] for release in parts.commands(Release)]
    assert (released.count("n2") > 10, released.count("n3") > 10) == (mostly, False)


@pytest.mark.parametrize("faults", [{Fault.DELAY}, {Fault.DELAY, Fault.LOSS}])
@pytest.mark.parametrize(("nodes", "spared"), [(3, 1), (4, 1), (5, 2)])
def test_a_message_to_all_reaches_only_a_bare_majority(start, faults, nodes, spared):
    parts = start(nodes=nodes, faults=faults)
    parts.reactions.spare_a_minority("n1", "keep")
    parts.write("n1")
    assert len(parts.clients.holders(b"k1")) == nodes - spared
    for _ in range(2 * REACTIONS_MAX):
        parts.reactions.spare_a_minority("n1", "keep")
    assert (parts.kinds(), parts.timeline.count) == (faults, REACTIONS_MAX)
