"""The verdict: which replicas are behind, and which writes are concurrent."""

from __future__ import annotations

from kvlab.copies import Siblings, Version
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.lab.captions import replica_comparison
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import ITEMS_MAX
from kvlab.trace.events import AnyEvent, NodeReady, Removed, Stored
from tests.lab.sample_events import (
    KEY,
    births,
    conflict,
    copy_of,
    death,
    hinted_write,
    put,
    stores,
    view,
    written,
)

MILK, BREAD, JAM = written("n3", 1, b"milk"), written("n4", 1, b"bread"), written("n3", 2, b"jam")


def verdict(seen):
    return [remark.text for remark in replica_comparison.verdict(seen.model, seen.copies)]


def replicas(n3: Siblings | Version, n4: Siblings | Version, n2: Siblings | Version, stage: int = 6) -> View:
    events = [stores("n3", n3, 400), stores("n4", n4, 401), stores("n2", n2, 402)]
    return view(births(), events, stage=stage)


def test_equal_copies_are_said_to_be_equal() -> None:
    same = copy_of(MILK, seen="n3:1")
    assert verdict(replicas(same, same, same)) == ["All 3 copies are equal."]


def test_a_write_replaces_what_its_writer_had_seen() -> None:
    old, new = copy_of(MILK, seen="n3:1"), copy_of(JAM, seen="n3:2")
    assert verdict(replicas(new, old, new)) == [
        "n4 is behind: n3:1 is replaced and n3:2 is missing.",
        "n3:2 (jam) replaces what its writer had seen.",
    ]


def test_writes_that_had_not_seen_each_other_are_concurrent() -> None:
    one, other = copy_of(MILK, seen="n3:1"), copy_of(BREAD, seen="n4:1")
    assert verdict(replicas(one, other, one)) == [
        "n3 and n2 are behind: n4:1 is missing.",
        "n4 is behind: n3:1 is missing.",
        "CONCURRENT: n3:1 (milk) and n4:1 (bread). Neither writer had seen the other value. A read "
        "returns both, and the write after it replaces both.",
    ]


def test_a_replica_can_be_behind_in_only_one_of_its_siblings() -> None:
    both, jam = copy_of(MILK, BREAD, seen="n3:1 n4:1"), copy_of(BREAD, JAM, seen="n3:2 n4:1")
    assert verdict(replicas(jam, both, jam))[0] == ("n4 is behind: n3:1 is replaced and n3:2 is missing.")
    seen = copy_of(BREAD, seen="n3:2 n4:1")
    assert verdict(replicas(seen, both, seen))[0] == "n4 is behind: n3:1 is replaced."


def test_three_concurrent_writes_are_all_returned() -> None:
    three = copy_of(written("n2", 1, b"tea"), MILK, BREAD, seen="n2:1 n3:1 n4:1")
    assert (
        "No writer had seen the other value. A read returns all" in verdict(replicas(three, three, three))[1]
    )


def test_a_replica_without_a_copy_is_behind() -> None:
    events: list[AnyEvent] = [stores("n3", copy_of(MILK, seen="n3:1"), 400)]
    assert verdict(view(births(), events, stage=6)) == ["n4 and n2 are behind: no copy yet."]


def test_a_delete_is_a_write_like_any_other() -> None:
    gone = written("n4", 1, None)
    deleted = copy_of(gone, seen="n3:1 n4:1")
    events: list[AnyEvent] = [
        stores("n3", copy_of(MILK, seen="n3:1"), 400),
        Removed(401, NodeId("n4"), KEY, "deleted", 0, 0, copy=deleted, tombstones=1),
        Removed(402, NodeId("n2"), KEY, "deleted", 0, 0, copy=deleted, tombstones=1),
    ]
    assert verdict(view(births(), events, stage=6)) == [
        "n3 is behind: n3:1 is replaced and n4:1 is missing.",
        "n4:1 (a delete) replaces what its writer had seen.",
    ]


def test_the_later_timestamp_wins_and_on_a_tie_the_greater_value() -> None:
    old, new, tie = Version(b"milk", 1000), Version(b"bread", 1250), Version(b"apples", 1250)
    assert verdict(replicas(new, old, tie, stage=5)) == [
        "n4 is behind: its timestamp is 250 ms older, so bread replaces it.",
        "n2 is behind: the timestamps are equal and its value is smaller, so bread replaces it.",
    ]
    deleted = [Removed(402, NodeId("n2"), KEY, "deleted", 0, 0, copy=Version(None, 1250), tombstones=1)]
    assert verdict(view(births(), [stores("n3", new, 400), stores("n4", tie, 401)], deleted, stage=5)) == [
        "n3 and n4 are behind: the timestamps are equal, and then a delete wins."
    ]
    much_older = Version(b"tea", 0)
    assert verdict(replicas(new, much_older, much_older, stage=5)) == [
        "n4 and n2 are behind: its timestamp is 1.2 s older, so bread replaces it."
    ]
    assert verdict(view(births(), [stores("n3", new, 400)], stage=5)) == [
        "n4 and n2 are behind: no copy yet."
    ]
    assert verdict(replicas(new, new, new, stage=5)) == ["All 3 copies are equal."]


def test_without_versions_we_cannot_tell_which_copy_is_newer() -> None:
    second = put("n1.0.2", 500, b"bread", silent="n4")
    assert verdict(view(births(), put(), second))[0].startswith(
        "The copies differ, and nothing on them says which is newer"
    )
    assert verdict(view(births(), put())) == ["All 3 copies are equal."]
    assert verdict(view(births())) == ["No node stores this key."]


def test_dead_replicas_and_stand_ins_are_not_compared() -> None:
    assert verdict(view(births(), put(), hinted_write(), stage=8)) == ["Both copies are equal."]
    assert "n2" not in " ".join(verdict(view(births(), conflict(), death("n2", 500), stage=6)))


def test_a_copy_that_a_node_has_not_reported_is_not_missing() -> None:
    same = copy_of(MILK, seen="n3:1")
    events = [stores("n3", same, 400), stores("n4", same, 401)]
    again: list[AnyEvent] = [NodeReady(500, NodeId("n2"), 1, kept_keys=1)]
    restarted = view(births(), events, again, stage=6)
    assert [one.known for one in restarted.copies.stored] == [True, True, False]
    assert verdict(restarted) == ["n3 and n4 have equal copies.", "The lab doesn't know what n2 has."]


def other_keys(*nodes: str, copy: Siblings | None = None) -> list[AnyEvent]:
    """Each of these nodes has one key, and stores just enough others to push it out of the model."""
    numbers = range(ITEMS_MAX)
    return [Stored(500, NodeId(x), b"%d" % i, b"milk", i + 2, 0, copy=copy) for x in nodes for i in numbers]


def unknown(nodes_have: str) -> str:
    return f"The lab doesn't know what {nodes_have}. It remembers at most 64 keys of each node."


def test_a_copy_that_the_lab_has_forgotten_is_unknown() -> None:
    same = copy_of(MILK, seen="n3:1")
    everywhere = [stores(node, same, 400) for node in ("n3", "n4", "n2")]

    def forgotten_on(*nodes: str) -> list[str]:
        return verdict(view(births(), everywhere, other_keys(*nodes, copy=same), stage=6))

    assert forgotten_on("n3", "n4", "n2") == [unknown("n3, n4 and n2 have")]
    assert forgotten_on("n4", "n2") == ["n3 has a copy.", unknown("n4 and n2 have")]
    assert forgotten_on("n2") == ["n3 and n4 have equal copies.", unknown("n2 has")]


def test_a_forgotten_key_of_a_design_is_unknown() -> None:
    design, milk = declared(example("primary_backup")), [Stored(400, NodeId("n1"), KEY, b"milk", 1, 0)]
    assert verdict(view(births(), milk, other_keys("n1"), stage=design)) == [unknown("n1 has")]


def test_deletes_of_other_keys_do_not_make_a_replica_seem_behind() -> None:
    same, gone, n2 = Version(b"milk", 1000), Version(None, 1250), NodeId("n2")
    events = [stores(node, same, 400) for node in ("n3", "n4", "n2")]
    for i in range(ITEMS_MAX):
        events.append(Removed(500, n2, b"%d" % i, "deleted", 1, 0, copy=gone, tombstones=i + 1))
    assert verdict(view(births(), events[:-1], stage=5)) == ["All 3 copies are equal."]
    assert verdict(view(births(), events, stage=5)) == ["n3 and n4 have equal copies.", unknown("n2 has")]
