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


def test_report_tells_that_the_members_have_changed(found_in):
    methods = """
    @kvlab.replicas
    def owners(self, key):
        return self.nodes
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
"""
    lines = "put k v via n2; wait 9ms; add n4; wait 9ms; kill n2; remove n2; wait 9ms; check no-lost-writes"
    explanation = found_in(methods, lines).explanation
    assert "n4 joins, so kvlab restarts the running servers." in repr(explanation)
    assert "n2 is removed, so" in repr(explanation)
    assert explanation.ending[0] == ("At the end", "n1", "n2 (removed)", "n3", "n4")
