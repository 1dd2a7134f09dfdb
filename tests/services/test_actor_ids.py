"""The names under which nodes number writes. No dot is used twice, whatever a node forgets."""

from __future__ import annotations

from typing import cast

from kvlab.copies import NOTHING, Dot, Siblings
from kvlab.core.clocks import written
from kvlab.env import Env
from kvlab.messages import NodeId
from kvlab.services.actor_ids import Actors


class Node:
    """The part of an Env that this needs."""

    me = NodeId("n1")
    life = 1


def write(actors: Actors, held: Siblings | None) -> tuple[Siblings, Dot]:
    context = NOTHING if held is None else held.context
    copy, _ = written(held, context, actors.next(b"k", held), b"v", 0)
    return copy, copy.siblings[-1].dot


def started(node: Node) -> Actors:
    return Actors(cast(Env, node))


def test_a_node_goes_on_counting_while_it_has_its_last_write() -> None:
    actors = started(Node())
    held, first = write(actors, None)
    held, second = write(actors, held)
    assert (first.actor, first.count, second.actor, second.count) == (first.actor, 1, first.actor, 2)


def test_a_node_that_lost_a_copy_counts_under_a_new_name() -> None:
    actors = started(Node())
    _, first = write(actors, None)
    _, second = write(actors, None)
    assert first.actor != second.actor


def test_a_node_that_got_an_old_copy_back_counts_under_a_new_name() -> None:
    """The tombstone was deleted here, and a replica that was away longer brought its old copy."""
    actors = started(Node())
    old, first = write(actors, None)
    _, second = write(actors, old)
    actors.changed(b"k", None, "reaped")
    _, third = write(actors, old)
    assert len({first, second, third}) == 3


def test_a_node_with_a_pruned_copy_counts_under_a_new_name() -> None:
    actors = started(Node())
    held, first = write(actors, None)
    _, second = write(actors, Siblings(NOTHING, ()))
    assert first != second
    assert held


def test_a_node_counts_under_a_new_name_after_each_start() -> None:
    node = Node()
    _, first = write(started(node), None)
    node.life += 1
    _, second = write(started(node), None)
    assert first.actor != second.actor


def test_a_node_remembers_nothing_about_keys_that_it_no_longer_has() -> None:
    actors = started(Node())
    write(actors, None)
    actors.changed(b"k", None, "moved")
    assert not actors.last
