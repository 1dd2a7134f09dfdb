"""A checker says which operation is wrong, and which write it has missed."""

import pytest
from msgspec.structs import replace

from kvlab.check.durability import failed_is_failed, no_lost_writes, no_resurrection
from kvlab.check.history import Operation
from kvlab.check.linearizability import linearizable
from kvlab.check.sessions import monotonic_reads, read_your_writes
from kvlab.check.siblings import all_siblings
from kvlab.errors import Outcome


def history(*lines):
    """Each line is one operation after the other, such as "put a", "put a failed", "get a" or "delete"."""
    ops = []
    for at, line in enumerate(lines):
        kind, value, outcome = [*line.split(), "", ""][:3]
        value = None if value in ("", "-") else value.encode()
        what = {"found": (value,) if value else ()} if kind == "get" else {"value": value}
        ops.append(Operation(kind, b"k", "n1", 2 * at, 2 * at + 1, Outcome(outcome or "ok"), **what))
    return ops


def by_last_read(check):
    return lambda ops: check(ops, {b"k": ops[-1]})


@pytest.mark.parametrize(
    ("check", "lines", "missed"),
    [
        (linearizable, ("put a", "get"), 0),
        (linearizable, ("put a", "put b", "get a"), 1),
        (linearizable, ("put a unknown", "get a", "get"), 0),
        (linearizable, ("put a", "delete", "put b", "get a"), 2),
        (linearizable, ("put a failed", "get a"), None),
        (read_your_writes, ("put a", "put b", "get a"), 1),
        (monotonic_reads, ("put a", "put b", "get b", "get a"), 1),
        (no_resurrection, ("put a", "delete", "get a"), 1),
        (failed_is_failed, ("put a failed", "get a"), None),
        (by_last_read(no_lost_writes), ("put a", "put b", "get a"), 1),
        (by_last_read(all_siblings), ("put a", "get"), 0),
    ],
)
def test_last_read_is_wrong_and_has_missed_this_write(check, lines, missed):
    ops = history(*lines)
    judgement = check(ops)
    assert (judgement.wrong, judgement.missed) == (ops[-1], None if missed is None else ops[missed])


def test_proof_has_the_read_that_saw_the_value_gone():
    ops = history("put a", "delete - unknown", "get", "get a")
    assert linearizable(ops).witness == (ops[0], ops[2], ops[3])


@pytest.mark.parametrize(("session", "client"), [("n2 as ann", "Ann"), ("n2", "a client")])
def test_a_client_writes_and_reads_and_its_node_does_not(session, client):
    ops = [replace(op, session=session) for op in history("put a", "put b", "get a")]
    assert read_your_writes(ops).sentence == f"{client} wrote b via n2, but then found a there"
