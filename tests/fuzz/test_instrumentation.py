"""What the spy sees in the nodes of a design that it doesn't know."""

import pytest

from kvlab import stages
from kvlab.fuzz.attack.design_constants import timers_of
from kvlab.fuzz.attack.instrumentation import Signal, Verb
from kvlab.script.commands import Delete, Get, Kill, Put, Restart
from kvlab.script.noderef import NodeName
from tests.fuzz.harness import ALONE, BEATS, DELETES, plan_for

N1, N2 = NodeName("n1"), NodeName("n2")


def put(value, key=b"k1", via=N1):
    return Put(key, value, via)


def seen(parts, verb):
    return [(node, signal.what) for node, signal in parts.signals if signal.verb is verb]


def test_it_sees_each_message_and_which_node_last_wrote_to_which(start):
    parts = start()
    parts.do(put(b"v100"), put(b"v101", via=N2))
    assert seen(parts, Verb.SENDS) == [*parts.probe.sent] == [("n1", "keep")] * 2 + [("n2", "keep")] * 2
    assert parts.probe.peers == {"n1": "n2", "n2": "n1", "n3": "n2"}


def test_a_node_begins_something_only_if_no_client_and_no_message_has_caused_it(start):
    answers = """
        async def beat(self): self.send("n2", self.heard)
        async def heard(self): pass
    """
    parts = start(BEATS, answers)
    parts.wait(70)
    parts.do(put(b"v100"))
    assert {kind for _, kind in seen(parts, Verb.SENDS)} == {"beat", "heard", "keep"}
    assert seen(parts, Verb.BEGINS) == [("n2", "beat")]


def test_the_busiest_node_has_sent_the_last_beat_or_else_most(start):
    parts = start(BEATS)
    parts.wait(60)
    parts.do(put(b"v100", via=NodeName("n3")))
    assert parts.probe.busiest(["n1", "n2", "n3"], "beat") == "n2"
    assert parts.probe.busiest(["n1", "n2", "n3"]) == parts.probe.busiest(["n1", "n3"], "beat") == "n3"


def test_only_the_first_node_that_stores_a_value_gives_a_signal_also_after_a_restart(start):
    parts = start()
    parts.do(put(b"v100"), Kill(N2), Restart(N2), put(b"v101", via=N2))
    assert seen(parts, Verb.STORES) == [("n1", None), ("n2", None)]


def test_a_node_that_is_down_has_its_disk_but_no_store(start):
    parts = start()
    parts.do(put(b"v100"), Kill(N1))
    assert (parts.probe.stored("n1", b"k1"), parts.probe.stored("n2", b"k1")) == ((), (b"v100",))
    assert (parts.probe.has("n1", b"v100"), parts.probe.has("n1", b"v101")) == (True, False)


def test_it_finds_a_value_anywhere_on_a_disk(start):
    parts = start("async def put(self, key, value): self.disk.log.append({'entry': (1, value)})")
    parts.do(put(b"v100"))
    assert (parts.probe.has("n1", b"v100"), parts.probe.has("n2", b"v100")) == (True, False)
    assert (parts.probe.ever_saved, parts.probe.stored("n1", b"k1")) == ({b"v100"}, ())


def test_a_node_forgets_a_value_when_the_last_row_with_it_goes(start):
    parts = start(ALONE, DELETES)
    parts.do(put(b"v100"), put(b"v100"), put(b"v100", b"k2"), put(b"v101"))
    assert seen(parts, Verb.FORGETS) == []
    parts.do(Delete(b"k2", N1))
    assert (seen(parts, Verb.FORGETS), parts.probe.has("n1", b"v100")) == ([("n1", b"v100")], False)


@pytest.mark.parametrize(("empty", "lost"), [(False, []), (True, [("n1", b"v101")])])
def test_a_restart_forgets_what_is_no_longer_on_the_disk(start, empty, lost):
    parts = start(ALONE)
    parts.do(put(b"v100"), put(b"v101"))
    parts.signals.clear()
    parts.do(Kill(N1), Restart(N1, empty=empty))
    assert (seen(parts, Verb.FORGETS), parts.probe.has("n1", b"v101")) == (lost, not empty)


def test_saves_that_differ_only_in_a_number_are_the_same_signal_and_a_delete_is_another(start):
    parts = start(ALONE, DELETES)
    parts.do(put(b"v100"), put(b"v101", b"k2"), Delete(b"k2", N1))
    first, second, deleted = seen(parts, Verb.SAVES)
    assert first == second != deleted


def test_a_node_may_save_before_it_is_ready(start):
    parts = start("def __init__(self): self.disk['first'] = 'v100'")
    assert parts.probe.has("n1", b"v100")


def remembering(first, change):
    return f"""
        class Box: pass

        def __init__(self):
            self.still, self.mine = [1], {first}

        async def put(self, key, value):
            {change}
            self.send("n2", self.keep, key, value)

        async def get(self, key):
            self.send("n2", self.keep, key, "")
    """


@pytest.mark.parametrize(
    ("first", "change"),
    [
        ("0", "self.mine += 1"),
        ("{'a': 1}", "self.mine['a'] = value"),
        ("{'a': 1}", "self.mine = {'b': 1}"),
        ("[]", "self.mine.append(value)"),
        ("self.Box()", "self.mine.promised = value"),
    ],
)
def test_it_sees_which_attribute_has_changed_before_a_message(start, first, change):
    parts = start(remembering(first, change), memory=True)
    parts.do(Get(b"k1", N1), put(b"v100"), Get(b"k1", N1))
    assert [one for one in parts.signals if one[1].verb is Verb.REMEMBERS] == [
        ("n1", Signal(Verb.REMEMBERS, "mine"))
    ]


def test_what_a_restart_has_reset_is_no_change(start):
    parts = start(remembering("0", "self.mine += 1"), memory=True)
    parts.do(put(b"v100"), Kill(N1), Restart(N1), Get(b"k1", N1))
    assert seen(parts, Verb.REMEMBERS) == []


def test_it_looks_at_no_attribute_unless_the_run_needs_that(start):
    parts = start(remembering("0", "self.mine += 1"))
    parts.do(put(b"v100"), put(b"v101"))
    assert seen(parts, Verb.REMEMBERS) == []


def test_an_error_in_what_hears_a_signal_ends_the_run_and_is_no_bug_of_the_node(start):
    parts = start()
    parts.signals = None
    with pytest.raises(AttributeError, match="append"):
        parts.do(put(b"v100"))
    parts.signals = []
    assert not parts.world.bug


@pytest.mark.parametrize(
    ("line", "timers"),
    [
        ("TIMES = 99; A = 100; B = 60_000; C = 60_001; D = '500'", [100, 60_000]),
        ("def wait(self, seconds=None): return (seconds or 0.25) * 1000", [250, 1000]),
        ("A = 200 if True else 300", [200, 300]),  # what a compiler keeps depends on its version
        ("A = (400 + 200) // 3 - 50; B = -700; C = 2**9; D = 1 << 8; E = A * 900", [150, 256, 512, 900]),
        ("def never(): return 200 / 0, 9**9**9, 200 << 0.5, 200 << -1, (-200) ** 0.5, 200 @ 300", []),
    ],
)
def test_a_timer_is_a_number_from_a_tenth_of_a_second_to_a_minute(tmp_path, line, timers):
    assert timers_of(stages.find(plan_for(tmp_path, line).config().stage)) == timers


def test_a_stage_has_no_file_with_timers():
    assert timers_of(stages.find(10)) == []
