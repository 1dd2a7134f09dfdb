"""Faults that have no room for a sentence are listed in one."""

from kvlab.explain.analysis.describe_faults import TIMES_MAX, FaultSpan, in_brief


def fault(kind, ms, node=""):
    return FaultSpan(ms, node, kind)


def test_faults_are_listed_by_kind_in_the_order_of_time():
    faults = [
        fault("kills", 9, "n1"),
        fault("partitions", 7),
        fault("kills", 5, "n2"),
        fault("kills", 5, "n3"),
    ]
    assert in_brief(faults) == "Other faults: kills (n2 n3 at 5, n1 at 9 ms) and partitions (at 7 ms)."


def test_only_many_faults_of_a_kind_are_counted():
    many = [fault("pauses", ms, "n1") for ms in range(1, TIMES_MAX + 2)]
    assert in_brief(many) == f"Other faults: pauses ({len(many)} times from 1 to {len(many)} ms)."
    assert in_brief(many[1:]).count("n1 at") == TIMES_MAX


def test_no_fault_needs_no_sentence():
    assert in_brief([]) == ""
