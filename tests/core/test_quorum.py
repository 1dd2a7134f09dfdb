"""The tally: which answers count, and what the client hears if there are too few."""

from __future__ import annotations

from kvlab.copies import Item
from kvlab.core.quorum import Answers, Tally
from kvlab.errors import Outcome, PeerFailed, PeerRefused, PeerSilent
from kvlab.messages import Fetched, FoundHint, Kept, NodeId

N1, N2, N3 = (NodeId(f"n{i}") for i in range(1, 4))


def test_a_retry_is_not_a_second_vote() -> None:
    tally = Tally(2, [N1, N2, N3])
    assert not tally.add(N1, Kept())
    assert not tally.add(N1, Kept())
    assert tally.add(N2, Kept())


def test_a_write_is_unknown_if_one_replica_has_it() -> None:
    tally = Tally(3, [N1, N2, N3])
    tally.add(N1, Kept())
    tally.add(N2, PeerRefused("n2", "Busy", "no"))
    tally.add(N3, PeerRefused("n3", "Busy", "no"))
    missing = tally.missing("the write")
    assert missing.outcome is Outcome.UNKNOWN
    assert str(missing) == (
        "write not confirmed: n1 stored it (needed 3 of 3). n2 refused: no. n3 refused: no. "
        "Later reads may find it. Read before you retry."
    )


def test_a_write_is_unknown_if_a_silent_replica_may_have_it() -> None:
    tally = Tally(1, [N1])
    tally.add(N1, PeerSilent("n1", 500))
    missing = tally.missing("the write")
    assert missing.outcome is Outcome.UNKNOWN
    assert str(missing).startswith("write not confirmed: n1 didn't answer (needed 1 of 1). Later reads may")


def test_a_write_has_failed_if_all_replicas_refused_it() -> None:
    tally = Tally(1, [N1, N2])
    tally.add(N1, PeerRefused("n1", "Busy", "no"))
    tally.add(N2, PeerRefused("n2", "Busy", "no"))
    missing = tally.missing("the write")
    assert missing.outcome is Outcome.FAILED
    assert str(missing).endswith("n2 refused: no. Nothing was written.")


def test_a_write_has_failed_if_too_few_replicas_are_alive() -> None:
    tally = Tally(2, [N1, N2, N3])
    tally.add(N2, PeerFailed("n2"))
    tally.add(N3, PeerFailed("n3"))
    missing = tally.missing("the write")
    assert missing.outcome is Outcome.FAILED
    assert str(missing) == (
        "write failed: n2 and n3 are marked as failed (needed 2 of 3). Nothing was written. "
        "Restart what is dead, heal the network, or lower the load."
    )


def test_the_error_tells_a_failed_replica_from_a_silent_one() -> None:
    tally = Tally(2, [N1, N2, N3])
    tally.add(N3, PeerFailed("n3"))
    tally.add(N1, Kept())
    tally.add(N2, PeerSilent("n2", 500))
    missing = tally.missing("the write")
    assert missing.outcome is Outcome.UNKNOWN
    assert "n1 stored it, n2 didn't answer, n3 is marked as failed (needed 2 of 3)" in str(missing)


def test_a_failed_read_says_to_read_again_or_to_restart_dead_replicas_first() -> None:
    tally = Tally(2, [N1, N2, N3])
    tally.add(N1, Fetched(None))
    tally.add(N2, PeerSilent("n2", 500))
    assert str(tally.missing("the read")).endswith("(needed 2 of 3). Read again.")
    tally.add(N3, PeerFailed("n3"))
    assert str(tally.missing("the read")).endswith(
        "(needed 2 of 3). Restart what is dead, heal the network, or lower the load."
    )


def newest(a: Item | None, b: Item | None) -> Item | None:
    return a or b


def test_a_stand_in_without_a_hint_counts_last() -> None:
    answers = Answers(2, [N1, N2, N3], newest)
    assert not answers.add(N1, FoundHint(None))
    assert not answers.add(N2, Fetched(Item(b"v")))
    assert answers.add(N3, PeerSilent("n3", 500))
    assert answers.agreed() == Item(b"v")


def test_stand_ins_without_a_hint_do_not_make_a_key_missing() -> None:
    """All replicas are away. The key may exist, so the read must not say that it doesn't."""
    answers = Answers(2, [N1, N2, N3], newest)
    assert not any([answers.add(replica, FoundHint(None)) for replica in (N1, N2, N3)])
