"""The diagram of a run: who asked whom, what became of each message, and what each server had."""

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from kvlab.explain.events.selection import MESSAGES_MAX, REQUESTS_MAX
from tests.web.debugger.runs import Run, cells, copies, fates

SENDS = {"await self.each(self.peers, self.keep, key, value)": "self.send('n2', self.keep, key, value)"}
CACHES = {
    "self.writes = {": "self.cache = {}\n        self.writes = {",
    "found = None": "if key not in self.cache:\n            FILL",
    "FILL": "self.cache[key] = await self.call('n1', self.read, key)",
    "return found": "return self.cache[key]",
    "async def unused(self):\n        pass": "async def read(self, key):\n        return self.store.get(key)",
}


@pytest.mark.long
def test_stale_read_is_drawn_from_the_write_to_the_wrong_answer():
    run = Run.of()
    kinds = [row["kind"] for row in run.rows]
    assert kinds == [
        "request",
        "message",
        "reply",
        "fault",
        "request",
        "message",
        "reply",
        "request",
        "reply",
    ]
    assert [row["is_wrong"] for row in run.rows] == [False] * 8 + [True]
    write = run.row("keep('cart', 'bread')")
    assert (write["node"], fates(write)) == ("n1", {"n2": "arrives", "n3": "lost"})
    assert (cells(write), write["troubles"]) == ({"n2": ("bread", True)}, {"n3": "dead"})
    assert cells(run.rows[-2]) == {"n1": ("milk", False)}


@pytest.mark.long
def test_late_message_arrives_in_its_own_row_after_what_has_overtaken_it():
    writes = "put cart milk via n1\nput cart bread via n3"
    run = Run.of(f"slow n1 n2 100ms\n{writes}\nwait 1s\nexpect get cart via n2 = bread", SENDS)
    sent, arrival = run.row("n1 to n2 (late)"), run.row("n1 to n2: keep arrives, after")
    assert (cells(sent), cells(arrival)) == ({}, {"n2": ("milk", True)})
    assert sent["step"] < run.row("keep('cart', 'bread')")["step"] < arrival["step"]


def test_message_that_is_still_on_its_way_at_the_end_has_no_arrival():
    run = Run.of("slow n1 n2 1s\nput cart milk via n1\nexpect get cart via n2 = milk", SENDS)
    assert (fates(run.row("keep")), cells(run.row("keep"))) == ({"n2": "in flight"}, {})


@pytest.mark.long
@pytest.mark.parametrize(
    ("then", "fate"),
    [
        ("kill n2", "lost"),
        ("kill n2\nrestart n2", "lost"),
        ("blackout n2", "lost"),
        ("resume n2\nwait 1ms\nkill n2", "late"),
        ("kill n3", "in flight"),
        ("resume n2\nkill n3", "late"),
    ],
)
def test_message_that_waits_at_a_paused_server_is_lost_when_that_one_dies(then, fate):
    lines = f"pause n2\nput cart milk via n1\nwait 90ms\n{then}\nexpect get cart via n1 = eggs"
    assert fates(Run.of(lines, SENDS).row("keep(")) == {"n2": fate}


@pytest.mark.long
def test_loop_over_the_peers_is_one_row_and_further_rounds_are_a_gap():
    rounds = "for turn in range(7):\n            for peer in self.peers: self.send(peer, self.note, turn)"
    edits = {next(iter(SENDS)): rounds, "unused(self)": "note(self, turn)"}
    run = Run.of("put cart milk via n1", edits, nodes=5)
    assert [len(row["receivers"]) for row in run.rows if "note(" in row["label"]] == [4] * MESSAGES_MAX
    assert run.row("More messages of this request: note")["kind"] == "gap"


def test_two_messages_to_one_peer_are_two_rows():
    twice = {next(iter(SENDS)): "for _ in 1, 2: self.send('n2', self.keep, key, value)"}
    assert sum("keep(" in sentence for sentence in Run.of("put cart milk via n1", twice).sentences) == 2


@pytest.mark.long
def test_entry_of_an_attribute_is_only_gone_if_its_key_is():
    edits = CACHES | {"self.count = self.counted()": "self.cache[key] = value.encode()"}
    run = Run.of(
        "put cart milk via n3\nget cart via n2\nput cart eggs via n2\nexpect get cart via n2 = x",
        edits | {"return found": "return str(self.cache[key])"},
    )
    texts = [cell["text"] for row in run.rows for cell in row["cells"] if cell["text"].startswith("cache")]
    assert texts == ["cache: milk", "cache: b'eggs'"]


def test_server_that_calls_itself_is_a_receiver_of_its_own_message():
    run = Run.of("put cart milk via n1", {"self.peers": "self.nodes"})
    assert fates(run.row("keep(")) == {"n1": "arrives", "n2": "arrives", "n3": "arrives"}


def test_background_work_is_named_by_the_helper_that_makes_the_change():
    loop = "run(self): await self.sleep(50); self.forget()\n    def forget(self): self.store.clear()"
    run = Run.of("put cart milk via n1\nwait 1s", {"unused(self):\n        pass": loop})
    assert cells(run.row("n2, in the background: forget")) == {"n2": ("gone", True)}


def test_single_server_shows_the_request_that_has_pushed_the_key_out():
    evicts = {next(iter(SENDS)): "self.store.clear(); self.store[key] = value"}
    run = Run.of("put cart milk\nput other eggs\nget cart", evicts, nodes=1)
    assert "gone" in [cell["text"] for cell in run.row("writes 'eggs' to other")["cells"]]


@pytest.mark.long
def test_duplicate_arrives_again():
    run = Run.of("duplicate n1 n2 100%\nput cart milk via n1\nwait 1s\nexpect get cart via n2 = eggs", SENDS)
    assert sum("keep arrives again" in sentence for sentence in run.sentences) == 1


@pytest.mark.long
def test_answer_has_a_row_only_if_it_is_lost_or_an_error():
    assert "answer" not in {row["kind"] for row in Run.of().rows}
    lost = Run.of("cut from n2 to n1\nput cart milk via n1\nexpect get cart via n1 = milk").row(
        "keep returns"
    )
    assert (lost["node"], fates(lost)) == ("n2", {"n1": "lost"})
    refusing = {"self.store[key] = value": "raise kvlab.Failed('full')"}
    assert Run.of(edits=refusing).row("keep raises")["kind"] == "answer"


@pytest.mark.long
def test_answer_of_a_marked_line_has_a_row_because_the_box_only_says_what_is_stored():
    forgets = {"return found": "return await self.call('n2', self.read, key)"}
    forgets["self.count = self.counted()"] = "pass"
    forgets["unused(self):\n        pass"] = "read(self, key):\n        self.store.get(key)"
    run = Run.of("put cart milk via n1\nexpect get cart via n1 = milk", forgets)
    assert (cells(run.row("read('cart')")), run.rows[-2]["label"]) == (
        {"n2": ("milk", False)},
        "read returns None",
    )


@pytest.mark.long
def test_answer_to_a_dead_server_is_no_event():
    run = Run.of(
        "slow n1 n2 10ms\nat 0ms put cart milk via n1\nat 15ms kill n1\nexpect get cart via n2 = eggs"
    )
    assert "answer" not in {row["kind"] for row in run.rows}


@pytest.mark.long
def test_late_answer_is_drawn_when_it_leaves_and_when_it_fills_the_cache():
    lines = """put cart milk via n3\nslow n1 n2 60ms\nat 0ms get cart via n2\nat 80ms put cart bread via n3
wait 1s\nexpect get cart via n2 = bread"""
    run = Run.of(lines, CACHES)
    leaves, arrives = run.row("read returns 'milk'"), run.row("the answer of read arrives")
    assert leaves["step"] < run.row("writes 'bread'")["step"] < arrives["step"]
    assert (fates(leaves), cells(arrives)) == ({"n2": "late"}, {"n2": ("cache: milk", True)})


@pytest.mark.long
def test_of_several_late_answers_only_the_one_that_ends_the_wait_is_drawn_arriving():
    slow = "put cart bread via n1\nslow n2 n1 60ms\nslow n3 n1 30ms"
    run = Run.of(f"{slow}\nat 0ms put cart milk via n1\nat 20ms put cart eggs via n1\nwait 1s")
    arrivals = [row for row in run.rows if row["label"] == "the answer of keep arrives"]
    assert {row["node"] for row in arrivals} == {"n2"}


@pytest.mark.long
@pytest.mark.parametrize(
    ("lines", "label", "troubles"),
    [
        ("kill n2\nkill n3", "n2 and n3 are killed", {"n2": "dead", "n3": "dead"}),
        ("kill n2\nrestart n2 empty", "n2 restarts with an empty disk", {}),
        ("partition n2 | others", "n2 is cut off", {"n2": "cut off"}),
        ("partition n2 | others\nwait 1ms\nheal", "The cut heals", {}),
        ("pause n2", "n2 is paused", {"n2": "paused"}),
        ("skew n2 -5s", "n2's clock is 5 seconds behind", {}),
    ],
)
def test_fault_has_a_row_and_marks_its_servers(lines, label, troubles):
    run = Run.of(f"{lines}\nput cart milk via n1\nexpect get cart via n1 = milk")
    fault = [row for row in run.rows if row["kind"] == "fault"][-1]
    assert (fault["label"], fault["troubles"]) == (label, troubles)


@pytest.mark.long
@pytest.mark.parametrize(("lines", "node"), [("kill n2", "n2"), ("kill n2\nkill n3", "")])
def test_fault_stands_at_a_server_only_if_it_hits_no_other(lines, node):
    run = Run.of(f"{lines}\nput cart milk via n1")
    assert [row["node"] for row in run.rows if row["kind"] == "fault"] == [node]


@pytest.mark.long
def test_compare_and_set_names_its_condition_and_its_refusal():
    cas = {"unused(self):\n        pass": "cas(self, key, old, new):\n        return old is None"}
    run = Run.of("put cart milk if missing via n1\nput cart eggs if bread via n1", cas)
    labels = [
        row["label"].partition(" writes ")[2] or row["label"].partition(" hears ")[2] for row in run.rows
    ]
    assert labels == ["'milk' if it's missing", "ok", "'eggs' if it's 'bread'", "no"]


@pytest.mark.long
def test_fault_after_the_wrong_answer_is_not_drawn():
    lines = "put cart milk via n1\nget cart via n1\nkill n2\nskew n3 5s\nrestart n2\ncheck linearizable"
    assert [row["kind"] for row in Run.of(lines).rows] == ["request", "message", "reply", "request", "reply"]


def test_heal_without_a_cut_is_no_event():
    assert "fault" not in {row["kind"] for row in Run.of("heal\nexpect get cart via n1 = milk").rows}


@pytest.mark.long
def test_long_run_keeps_its_last_writes_and_says_what_it_leaves_out():
    writes = "".join(f"put cart v{number} via n1\n" for number in range(30))
    run = Run.of(f"{writes}get cart via n2\nput other eggs via n2\nexpect get cart via n1 = v29")
    gaps = [row["label"] for row in run.rows if row["kind"] == "gap"]
    drawn = sum(row["kind"] == "request" for row in run.rows)
    assert gaps[0] == f"{33 - drawn - 1} other requests"
    assert gaps[1].endswith(" writes 'eggs' to other at n2, and hears ok")
    assert drawn == REQUESTS_MAX


def test_wrong_copy_ends_with_what_each_server_has():
    end = Run.of("put cart milk via n1\nexpect cart at n1 = milk").rows[-1]
    assert (end["kind"], end["is_wrong"]) == ("verdict", True)
    assert {node: text for node, (text, _) in cells(end).items()} == {
        "n1": "no copy",
        "n2": "milk",
        "n3": "milk",
    }


@pytest.mark.long
def test_large_cluster_has_only_the_servers_that_take_part():
    run = Run.of("put cart milk via n7\nexpect get cart via n1 = milk", SENDS, nodes=8)
    assert run.view["diagram"]["nodes"] == ["n1", "n2", "n7"]


NODES = st.sampled_from(["n1", "n2", "n3"])
LINES = st.one_of(
    st.builds(
        "at {}ms put cart {} via {}".format, st.integers(0, 60), st.sampled_from(["milk", "eggs"]), NODES
    ),
    st.builds("at {}ms {} {}".format, st.integers(0, 60), st.sampled_from(["kill", "restart"]), NODES),
    st.builds("at {}ms get cart via {}".format, st.integers(0, 60), NODES),
    st.builds("at 0ms slow {} {}ms".format, NODES, st.integers(1, 40)),
)


@pytest.mark.long
@settings(max_examples=25, deadline=None)
@given(st.lists(LINES, min_size=3, max_size=8))
@example(["at 0ms put cart milk via n1", "at 0ms slow n1 18ms", "at 0ms put cart milk via n1"])
@example(["at 0ms put cart milk via n1", "at 0ms put cart milk via n1", "at 0ms kill n1"])
def test_rows_follow_the_clock_and_each_box_is_what_its_server_has_at_its_step(lines):
    run = Run.of("\n".join(["put cart bread via n1", *lines, "wait 1s"]))
    frames = run.frames()
    times = [int(frame["time"].removesuffix(" ms").replace(",", "")) for frame in frames]
    assert times == sorted(times)
    for number, row in enumerate(run.rows):
        assert frames[row["step"]]["row"] == number
        for cell in row["cells"]:
            assert copies(frames[cell["step"]])[cell["node"]] == cell["text"]


@pytest.mark.long
def test_equal_requests_to_a_dead_server_each_stand_at_their_own_line():
    write = "put cart milk via n1"
    run = Run.of(f"put cart bread via n1\nkill n1\n{write}\nkill n2\n{write}\nwait 1s")
    assert [row["kind"] for row in run.rows[-4:]] == ["fault", "gap", "fault", "gap"]


@pytest.mark.long
def test_removed_server_is_not_called_dead():
    owners = "@kvlab.replicas\n    def owners(self, key):\n        return self.nodes"
    run = Run.of(
        "kill n3\nwait 1ms\nremove n3\nput cart milk via n1\nexpect get cart via n1 = bread",
        {"async def unused(self):\n        pass": owners},
    )
    frames = run.frames()
    troubles = [
        server["trouble"] for frame in frames for server in frame["servers"] if server["node"] == "n3"
    ]
    assert ("dead" in troubles, troubles[-1]) == (True, "removed")
    assert run.row("n3 is removed")["troubles"] == {"n3": "dead"}, "its lifeline doesn't come back"
    assert ": removed, with" in run.frame(len(frames) - 1, node="n3")["variables"]["title"]
