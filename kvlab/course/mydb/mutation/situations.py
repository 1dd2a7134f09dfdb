"""The situations that a question can be about. Each is the short form of one milestone.

Invariant: a situation leaves no race open. If the order of two answers could matter, the third replica is
    dead, and one of the two is slow.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from kvlab.course.mydb.check_thresholds import AGREE_S, HANDOFF_S, NOTICE_S, REPAIR_S
from kvlab.course.mydb.harness import CART
from kvlab.course.mydb.mutation.story import ERROR, NO_CART, NOTHING, ONLY_REPLICAS, Ending, Story

Steps = Callable[[Story], Ending]


class Situation(NamedTuple):
    chapter: int
    milestone: str
    usual: str
    """The answer of our file. A file with another answer isn't asked."""
    steps: Steps
    is_basic: bool
    """Later chapters rely on it. A mutant that changes its answer isn't about their idea."""


SITUATIONS: list[Situation] = []


def situation(
    chapter: int, milestone: str, usual: str, *, is_basic: bool = False
) -> Callable[[Steps], Steps]:
    def add(steps: Steps) -> Steps:
        SITUATIONS.append(Situation(chapter, milestone, usual, steps, is_basic))
        return steps

    return add


# -- 1: one server -------------------------------------------------------------------------------


def _save(s: Story, *carts: str) -> None:
    for cart in carts:
        s.write("milk", s.a, cart=cart)


@situation(1, "makes_room", "milk")
def three_carts(s: Story) -> Ending:
    _save(s, CART, "cart:1", "cart:2")
    return s.ask_read(s.a, CART)


@situation(1, "evicts_the_oldest_write", NO_CART)
def four_carts(s: Story) -> Ending:
    _save(s, CART, "cart:1", "cart:2", "cart:3")
    return s.ask_read(s.a, CART)


@situation(1, "evicts_the_oldest_write", "milk")
def a_second_write(s: Story) -> Ending:
    _save(s, CART, "cart:1", "cart:2", CART, "cart:3")
    return s.ask_read(s.a, CART)


@situation(1, "counts_a_read_as_a_use", "milk")
def a_read_in_between(s: Story) -> Ending:
    _save(s, CART, "cart:1", "cart:2")
    s.read(s.a, cart=CART)
    _save(s, "cart:3")
    return s.ask_read(s.a, CART)


@situation(1, "remembers_the_order", "milk")
def a_read_before_a_restart(s: Story) -> Ending:
    _save(s, CART, "cart:1", "cart:2")
    s.read(s.a, cart=CART)
    s.restart(s.a)
    _save(s, "cart:3")
    return s.ask_read(s.a, CART)


# -- 2: copies -----------------------------------------------------------------------------------


@situation(2, "copies_each_write", "milk")
def a_copy(s: Story) -> Ending:
    s.write("milk", s.a)
    return s.ask_stored(s.b)


@situation(2, "catches_up_after_a_cut", "milk")
def a_cut(s: Story) -> Ending:
    s.miss(s.c, "milk", via=s.a)
    s.wait(AGREE_S)
    return s.ask_stored(s.c)


@situation(2, "keeps_the_latest_write", "eggs")
def writes_on_both_sides(s: Story) -> Ending:
    s.cut_off(s.c)
    s.write("milk", s.a)
    s.write("eggs", s.c, by="Ben")
    s.heal()
    s.wait(AGREE_S)
    return s.ask_stored(s.a)


@situation(2, "keeps_its_promise_in_a_cut", "ok")
def a_write_in_a_cut(s: Story) -> Ending:
    s.cut_off(s.c)
    return s.ask_write("milk", s.a)


# -- 3: the ring ---------------------------------------------------------------------------------


@situation(3, "stores_only_at_the_owner", "milk", is_basic=True)
def a_write_for_the_owner(s: Story) -> Ending:
    s.write("milk", s.x)
    return s.ask_stored(s.a)


@situation(3, "reads_from_the_owner", "milk", is_basic=True)
def a_read_elsewhere(s: Story) -> Ending:
    s.write("milk", s.a)
    return s.ask_read(s.x)


@situation(3, "waits_for_the_owner", "unknown")
def a_dead_owner(s: Story) -> Ending:
    s.kill(s.a)
    return s.ask_write("milk", s.x)


# -- 4: three replicas ---------------------------------------------------------------------------


@situation(4, "stores_three_copies", "milk", is_basic=True)
def a_third_copy(s: Story) -> Ending:
    s.write("milk", s.x)
    return s.ask_stored(s.c)


@situation(4, "confirms_three_copies", "unknown")
def a_write_without_the_third(s: Story) -> Ending:
    s.kill(s.c)
    return s.ask_write("milk", s.x)


@situation(4, "confirms_three_copies", "unknown")
def a_write_with_only_the_first(s: Story) -> Ending:
    s.kill(s.b, s.c)
    return s.ask_write("milk", s.x)


@situation(4, "survives_a_death", "milk", is_basic=True)
def a_read_after_a_death(s: Story) -> Ending:
    s.write("milk", s.x)
    s.kill(s.a)
    return s.ask_read(s.y)


@situation(4, "survives_any_two_deaths", "milk")
def a_read_after_two_deaths(s: Story) -> Ending:
    s.write("milk", s.x)
    s.kill(s.a, s.b)
    return s.ask_read(s.y)


@situation(4, "invents_no_answer", ERROR)
def a_read_after_three_deaths(s: Story) -> Ending:
    s.write("milk", s.x)
    s.kill(s.a, s.b, s.c)
    return s.ask_read(s.y)


# -- 5: quorums ----------------------------------------------------------------------------------


@situation(5, "goes_on_with_a_dead_replica", "ok", is_basic=True)
def a_write_with_two_replicas(s: Story) -> Ending:
    s.kill(s.a)
    return s.ask_write("milk", s.x)


@situation(5, "confirms_two_copies", "unknown", is_basic=True)
def a_write_with_one_replica(s: Story) -> Ending:
    s.cut_off(s.a)
    return s.ask_write("milk", s.a)


@situation(5, "trusts_no_single_replica", ERROR, is_basic=True)
def a_read_with_one_replica(s: Story) -> Ending:
    s.write("milk", s.b)
    s.cut_off(s.a)
    s.write("bread", s.b)
    return s.ask_read(s.a)


def _miss_the_bread(s: Story) -> None:
    s.write("milk", s.b)
    s.miss(s.a, "bread", via=s.b)
    s.kill(s.c)


@situation(5, "finds_the_newer_answer", "bread")
def an_old_answer_first(s: Story) -> Ending:
    _miss_the_bread(s)
    s.slow(s.b)
    return s.ask_read(s.x)


@situation(5, "finds_the_newer_answer", "bread")
def an_old_answer_last(s: Story) -> Ending:
    _miss_the_bread(s)
    s.slow(s.a)
    return s.ask_read(s.x)


@situation(5, "ignores_a_late_message", "bread")
def a_late_message(s: Story) -> Ending:
    s.write_late(s.a, "milk", via=s.b)
    s.write("bread", s.c)
    s.deliver()
    return s.ask_stored(s.a)


@situation(5, "ignores_it_after_a_restart", "bread")
def a_late_message_after_a_restart(s: Story) -> Ending:
    s.write_late(s.a, "milk", via=s.b)
    s.write("bread", s.c)
    s.restart(s.a)
    s.deliver()
    return s.ask_stored(s.a)


@situation(5, "repairs_an_old_answer", "bread")
def a_repair(s: Story) -> Ending:
    _miss_the_bread(s)
    s.read(s.x)
    return s.ask_stored(s.a)


@situation(5, "repairs_an_old_answer", "milk", is_basic=True)
def a_repair_of_a_missing_cart(s: Story) -> Ending:
    s.miss(s.a, "milk", via=s.b)
    s.kill(s.c)
    s.read(s.x)
    return s.ask_stored(s.a)


# -- 6: siblings ---------------------------------------------------------------------------------


@situation(6, "keeps_both_writes", "eggs and milk", is_basic=True)
def writes_at_two_servers(s: Story) -> Ending:
    s.write("milk", s.a)
    s.write("eggs", s.b, by="Ben")
    return s.ask_stored(s.c)


@situation(6, "unites_two_copies", "eggs and milk")
def two_different_copies(s: Story) -> Ending:
    s.miss(s.a, "milk", via=s.b)
    s.miss(s.b, "eggs", via=s.a, by="Ben")
    s.kill(s.c)
    s.slow(s.b)
    return s.ask_read(s.x)


@situation(6, "replaces_her_own_write", "bread", is_basic=True)
def a_second_write_of_ann(s: Story) -> Ending:
    s.write("milk", s.a)
    s.write("bread", s.b)
    return s.ask_stored(s.c)


@situation(6, "replaces_what_was_read", "eggs")
def a_write_after_a_read(s: Story) -> Ending:
    s.write("milk", s.a)
    s.read(s.b)
    s.write("eggs", s.b, by="Ben")
    return s.ask_stored(s.c)


@situation(6, "keeps_a_replaced_value_away", "bread", is_basic=True)
def a_replaced_value(s: Story) -> Ending:
    _miss_the_bread(s)
    s.slow(s.a)
    return s.ask_read(s.x)


@situation(6, "keeps_both_writes_at_one_server", "eggs and milk", is_basic=True)
def writes_at_one_server(s: Story) -> Ending:
    s.write("milk", s.a)
    s.write("eggs", s.a, by="Ben")
    return s.ask_stored(s.b)


@situation(6, "counts_on_after_a_restart", "eggs and milk")
def a_restart_between_writes(s: Story) -> Ending:
    s.write("milk", s.a)
    s.restart(s.a)
    s.write("eggs", s.a, by="Ben")
    return s.ask_stored(s.b)


# -- 7: gossip -----------------------------------------------------------------------------------


def _known_dead(s: Story, *nodes: str) -> None:
    s.kill(*nodes)
    s.wait(NOTICE_S)


@situation(7, "believes_in_the_living", "alive")
def a_quiet_day(s: Story) -> Ending:
    s.wait(NOTICE_S)
    return s.ask_belief(s.a, s.b)


@situation(7, "notices_one_death", "dead", is_basic=True)
def a_death(s: Story) -> Ending:
    _known_dead(s, s.b)
    return s.ask_belief(s.a, s.b)


@situation(7, "hears_through_others", "alive", is_basic=True)
def a_cut_cable(s: Story) -> Ending:
    s.cut_cables(s.a, s.b)
    s.wait(NOTICE_S)
    return s.ask_belief(s.a, s.b)


@situation(7, "refuses_a_write", "failed")
def a_write_after_two_deaths(s: Story) -> Ending:
    _known_dead(s, s.a, s.b)
    return s.ask_write("milk", s.c)


@situation(7, "refuses_a_write", NOTHING)
def what_a_refused_write_leaves(s: Story) -> Ending:
    _known_dead(s, s.a, s.b)
    s.write("milk", s.x)
    return s.ask_stored(s.c)


@situation(7, "serves_with_two_replicas", "ok")
def a_write_after_one_death(s: Story) -> Ending:
    _known_dead(s, s.a)
    return s.ask_write("milk", s.b)


# -- 8: stand-ins and hints ----------------------------------------------------------------------


def _leave_hints(s: Story) -> None:
    _known_dead(s, s.a, s.b)
    s.write("milk", s.c)


@situation(8, "writes_to_stand_ins", "ok")
def a_write_to_stand_ins(s: Story) -> Ending:
    _known_dead(s, s.a, s.b)
    return s.ask_write("milk", s.c)


@situation(8, "refuses_when_alone", "failed")
def a_server_alone(s: Story) -> Ending:
    _known_dead(s, s.a, s.b, s.x, s.y)
    return s.ask_write("milk", s.c)


@situation(8, "hears_a_real_replica", "milk")
def a_slow_replica(s: Story) -> Ending:
    s.write("milk", s.c)
    _known_dead(s, s.a, s.b)
    s.slow(s.c)
    return s.ask_read(s.x)


@situation(8, "hands_a_cart_back", "bread")
def a_handoff(s: Story) -> Ending:
    s.write("milk", s.c)
    _known_dead(s, s.a, s.b)
    s.write("bread", s.c)
    s.restart(s.a)
    s.wait(HANDOFF_S)
    return s.ask_stored(s.a)


@situation(8, "deletes_its_hint", ONLY_REPLICAS)
def after_all_handoffs(s: Story) -> Ending:
    _leave_hints(s)
    s.require_copy(s.x)
    s.restart(s.a, s.b)
    s.wait(HANDOFF_S)
    return s.ask_holders()


@situation(8, "keeps_hints_through_a_restart", "milk")
def a_restart_of_the_stand_ins(s: Story) -> Ending:
    """Ann has heard ok, and the only replica with her write dies."""
    _leave_hints(s)
    s.restart(s.x, s.y)
    s.kill(s.c)
    s.restart(s.a, s.b)
    s.wait(HANDOFF_S)
    s.kill(s.x, s.y)
    return s.ask_read(s.a)


@situation(8, "keeps_a_write_during_the_handoff", "bread")
def a_write_during_a_handoff(s: Story) -> Ending:
    _leave_hints(s)
    s.write_late(s.x, "bread", via=s.c)
    s.kill(s.c, s.y)
    s.restart(s.a)
    s.deliver_during_a_handoff(s.x, s.a)
    s.wait(HANDOFF_S)
    return s.ask_stored(s.a)


@situation(8, "asks_further_servers", "ok")
def two_cut_cables(s: Story) -> Ending:
    s.cut_cables(s.c, s.a, s.b)
    return s.ask_write("milk", s.c)


# -- 9: Merkle trees -----------------------------------------------------------------------------


def _miss_without_a_hint(s: Story, node: str, value: str, by: str = "Ann") -> None:
    s.cut_off(node)
    s.write(value, s.x, by)
    s.restart(s.x)
    s.heal()


@situation(9, "repairs_a_missing_cart", "milk")
def a_missing_cart(s: Story) -> Ending:
    _miss_without_a_hint(s, s.a, "milk")
    s.wait(REPAIR_S)
    return s.ask_stored(s.a)


@situation(9, "repairs_an_old_copy", "bread")
def an_old_copy(s: Story) -> Ending:
    s.write("milk", s.b)
    _miss_without_a_hint(s, s.a, "bread")
    s.wait(REPAIR_S)
    return s.ask_stored(s.a)


@situation(9, "repairs_from_any_replica", "milk")
def one_replica_left_to_repair(s: Story) -> Ending:
    _miss_without_a_hint(s, s.c, "milk")
    s.kill(s.a)
    s.wait(REPAIR_S)
    return s.ask_stored(s.c)


@situation(9, "repairs_after_a_restart", "milk")
def a_repair_after_a_restart(s: Story) -> Ending:
    s.cut_off(s.a)
    s.write("milk", s.b)
    s.restart(s.b, s.c)
    s.heal()
    s.wait(REPAIR_S)
    return s.ask_stored(s.a)


@situation(9, "repairs_only_replicas", ONLY_REPLICAS)
def who_gets_a_repair(s: Story) -> Ending:
    _miss_without_a_hint(s, s.a, "milk")
    s.wait(REPAIR_S)
    return s.ask_holders()


@situation(9, "is_quiet_with_many_carts", "no")
def replicas_that_agree(s: Story) -> Ending:
    s.write("milk", s.a)
    s.wait(AGREE_S)
    return s.ask_traffic("milk", AGREE_S)
