"""Which answers get a mark, and what the lab says about the store's promise."""

import asyncio
from math import inf

import pytest
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.lab.captions.anomalies import wrong_answer
from kvlab.lab.captions.plain_text import Narrator
from kvlab.lab.drawing.read_marks import read_mark
from kvlab.lab.drivers.base import Run
from kvlab.monitor.fault_log import FaultLog, Incident
from kvlab.monitor.key_history import WRITES_MAX
from kvlab.monitor.sentences import count_texts, counts
from kvlab.script.parse import parse_line
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model
from kvlab.trace.request_counts import RequestCounts
from kvlab.world import service_queue
from kvlab.world.process.supervisor import ProcessWorld
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import config
from tests.monitor.files import FORGETS_THE_CONTEXT, KEEPS_ONE_SIBLING, READS_ONE, saved

FIRST, SECOND, THIRD = "cart:42#1", "cart:42#2", "cart:42#3"
CUT = f"partition {FIRST} | others"
MILK, BREAD = f"put cart:42 milk via {SECOND}", f"put cart:42 bread via {SECOND}"
READ = f"get cart:42 via {FIRST}"
STALE = (MILK, CUT, BREAD, READ)
MISSES_BREAD = "Ann gets milk. That misses Ann's [bread], which got an ok."


def played(stage, *lines, **settings):
    """Return what the lab says against the last answer, and its count."""
    with Reader(stage, **settings) as reader:
        for line in lines:
            reader.do(line)
        model = reader.model
        return wrong_answer(model, next(reversed(model.operations.values()))), model.tally


def said(stage, *lines, **settings):
    return played(stage, *lines, **settings)[0]


@pytest.mark.parametrize(
    ("stage", "settings", "lines", "verdict"),
    [
        (5, {"r": 1}, STALE, "R = 1 with W = 2 allows that."),
        (5, {}, ("quorum r=1", *STALE), "R = 1 with W = 2 allows that."),
        (5, {}, (MILK, CUT, f"{BREAD} w=1", f"{READ} r=1"), "R = 1 with W = 1 allows that."),
        (4, {"w": 1}, STALE, "W = 1 allows that."),
        (
            2,
            {"choice": "ap"},
            ("put cart:42 milk", "partition n1 | n2 n3", "put cart:42 bread via n2", "get cart:42"),
            "AP allows that.",
        ),
    ],
)
def test_an_old_value_is_marked_with_the_setting_that_allows_it(stage, settings, lines, verdict):
    sentence, tally = played(stage, *lines, **settings)
    assert sentence == f"{MISSES_BREAD} {verdict}"
    assert (counts(tally), tally.broken) == ({"answered": 3, "refused": 0, "old": 1, "lost": 0}, None)


def test_a_write_that_a_slow_clock_loses_counts_once():
    sentence, tally = played(5, f"put cart:42 milk via {FIRST}", f"skew {SECOND} -10m", BREAD, READ, READ)
    assert sentence == (
        "Ann gets milk. Ann's [bread] got an ok, but is lost: no server stores it. "
        "Chapter 5 makes no promise with a wrong clock."
    )
    assert (tally.old, tally.lost) == (0, 1)


def test_a_value_that_is_written_again_can_be_lost_again():
    assert (
        played(5, f"put cart:42 milk via {FIRST}", f"skew {SECOND} -10m", BREAD, READ, BREAD, READ)[1].lost
        == 2
    )


def test_a_write_on_the_disk_of_a_dead_server_is_not_lost():
    lines = ("put cart:42 milk", "partition n1 | n2 n3", "put cart:42 bread", "kill n1", "get cart:42 via n2")
    assert "That misses" in said(2, *lines, choice="ap", durable=True)
    assert "is lost" in said(2, *lines, choice="ap")


def test_a_write_that_is_still_in_flight_is_not_lost():
    lines = ("put cart:42 milk", "slow n1 900ms", "put cart:42 bread", "kill n1", "get cart:42 via n2")
    assert "That misses" in said(2, *lines, choice="ap")


def test_the_write_that_ap_overwrites_counts_as_lost_without_a_read():
    writes = ("put cart:42 milk via n1", "put cart:42 eggs via n3 as ben")
    sentence, tally = played(
        2, "partition n1 | n2 n3", *writes, "heal", "wait 5s", "get cart:42", choice="ap"
    )
    assert (sentence, tally.lost) == ("", 1)


@pytest.mark.long
def test_a_sloppy_quorum_may_miss_a_write_during_a_cut():
    lines = (MILK, f"partition {FIRST} cart:42#out | others", "wait 10s", BREAD, READ)
    assert said(8, *lines) == f"{MISSES_BREAD} Chapter 8 may do that during a cut."


def test_an_old_value_after_a_delete_names_the_delete():
    sentence = said(5, MILK, CUT, f"del cart:42 via {SECOND} as ben", READ, r=1)
    assert sentence.startswith("Ann gets milk. That misses Ben's delete")


@pytest.mark.long
def test_a_second_lost_disk_is_beyond_each_promise():
    wipes = [f"{verb} {node}" for verb in ("kill", "restart") for node in ("n1", "n2", "n3")]
    assert said(9, "put cart:42 milk", *wipes, "wait 5s", "get cart:42", nodes=3).endswith(
        "makes no promise after so much lost data."
    )


@pytest.mark.parametrize(
    ("stage", "settings", "lines"),
    [
        (5, {"r": 1}, (MILK, CUT, f"{BREAD} w=3", READ)),
        (5, {}, (f"{MILK} ttl=1s", "wait 2s", READ)),
        (6, {}, (MILK, f"{BREAD} as ben", READ)),
        (6, {}, (MILK, f"{BREAD} as ben", f"del cart:42 via {SECOND}", READ)),
        (6, {}, (MILK, BREAD, f"{MILK} as ben", BREAD, READ)),
    ],
    ids=["unknown", "expired", "siblings", "deleted sibling", "equal values"],
)
def test_a_right_answer_gets_no_mark(stage, settings, lines):
    sentence, tally = played(stage, *lines, **settings)
    assert (sentence, tally.old, tally.lost, tally.is_complete) == ("", 0, 0, True)


def test_a_write_that_still_runs_may_be_found_or_not():
    assert said(5, MILK, f"slow {SECOND} 900ms", f"begin {BREAD}", f"{READ} r=1") == ""


@pytest.mark.parametrize(
    ("stage", "settings", "lines"),
    [
        (
            1,
            {"memory_bytes": 1024},
            ("put cart:42 milk", "load 100/s for 200ms fill=key: value=eggs", "get cart:42"),
        ),
        (6, {"resolve": "union"}, (MILK, f"{BREAD} as ben", READ)),
        (
            5,
            {"r": 1, "timeout_ms": 20},
            (MILK, CUT, *[f"put cart:42 v{n} via {SECOND} w=3" for n in range(WRITES_MAX + 1)], BREAD, READ),
        ),
        (5, {"r": 1}, (MILK, CUT, *[f"put cart:42 v{n} via {SECOND}" for n in range(WRITES_MAX)], READ)),
    ],
    ids=["evicted", "merged", "many unknown writes", "forgotten write"],
)
def test_a_read_that_cannot_be_judged_is_counted_as_such(stage, settings, lines):
    sentence, tally = played(stage, *lines, **settings)
    assert (sentence, tally.old, tally.lost, tally.is_complete) == ("", 0, 0, False)


def test_after_lost_events_no_read_is_judged():
    with Reader(5, r=1) as reader:
        reader.run.world.tell(e.EventsLost(0.0, "n1", 1))
        for line in STALE:
            reader.do(line)
    assert (reader.model.tally.old, reader.model.tally.is_complete) == (0, False)


@pytest.mark.long
def test_only_a_command_that_is_a_fault_excuses_a_file(tmp_path):
    stage = saved(tmp_path, *KEEPS_ONE_SIBLING)
    lines = ("put cart:42 milk via n1", "put cart:42 eggs via n2 as ben", "get cart:42")
    assert said(stage, "add n6", *lines).endswith("makes no promise after a change of servers.")
    assert said(saved(tmp_path, 8, *KEEPS_ONE_SIBLING[1:]), "heal", *lines).endswith("broke its promise.")


@pytest.mark.long
def test_a_key_with_a_long_history_is_still_judged():
    earlier = [f"put cart:42 v{n} via {SECOND}" for n in range(2 * WRITES_MAX)]
    assert said(5, *earlier, *STALE, r=1).startswith(MISSES_BREAD)


def test_errors_count_as_refused_and_an_unknown_write_does_not():
    tally = played(5, MILK, CUT, f"put cart:42 eggs via {FIRST}", READ, READ)[1]
    assert counts(tally) == {"answered": 1, "refused": 2, "not sure": 1, "old": 0, "lost": 0}


# -- checked answers, lost updates, and reads that go back ---------------------------------------


def last_read(stage, *lines, **settings):
    with Reader(stage, **settings) as reader:
        for line in lines:
            reader.do(line)
        return next(reversed(reader.model.operations.values()))


@pytest.mark.parametrize(
    ("stage", "settings", "lines", "mark"),
    [
        (5, {}, (MILK, READ), "✓ read"),
        (5, {}, (READ,), "✓ read"),
        (5, {"r": 1}, (MILK, CUT, f"{BREAD} w=3", READ), "✓ read"),
        (5, {"r": 1}, STALE, "✗ old value"),
        (5, {}, (MILK, f"{BREAD} as ben", READ), "! overwritten"),
        (6, {"resolve": "union"}, (MILK, READ), "✓ read"),
        (6, {"resolve": "union"}, (MILK, f"{BREAD} as ben", READ), "? not checked"),
        (1, {}, ("put cart:42 milk ttl=1m", "kill n1", "restart n1", "get cart:42"), "? not checked"),
        (1, {}, ("put cart:42 milk ttl=1s", "wait 2s", "get cart:42"), "✓ read"),
        (1, {}, ("skew n1 -10m", "put cart:42 milk ttl=1s", "wait 2s", "get cart:42"), "? not checked"),
    ],
)
def test_only_a_right_answer_gets_a_check_mark(stage, settings, lines, mark):
    assert " ".join(read_mark(last_read(stage, *lines, **settings))[:2]) == mark


def test_a_right_value_in_wrong_company_gets_no_check_mark(tmp_path):
    path = tmp_path / "mine.py"
    path.write_text(
        "import kvlab\n\nclass Mine(kvlab.Node):\n    async def put(self, key, value, context): ...\n"
        "    async def get(self, key): return ['milk', 'bread'], None\n"
    )
    assert not last_read(declared(path), "put cart:42 bread", "get cart:42").is_right


def test_the_later_timestamp_overwrites_a_write_from_the_other_side_of_a_cut():
    writes = (f"put cart:42 milk,bread via {FIRST}", f"put cart:42 milk,eggs via {SECOND} as ben")
    lines = (MILK, CUT, "quorum w=1", *writes)
    assert said(5, *lines, f"get cart:42 via {SECOND} as ben") == ""
    sentence, tally = played(5, *lines, "heal", READ)
    assert sentence == (
        "Ann gets milk and eggs. Ann's [milk, bread] got an ok, but Ben overwrote it without seeing it. "
        "That breaks no promise: only one write can win."
    )
    assert (count_texts(tally)["lost"], tally.old, tally.broken) == ("1 lost (overwritten)", 0, None)
    again, tally = played(5, *lines, "heal", READ, READ)
    assert (again, tally.lost) == (sentence, 1)


@pytest.mark.parametrize(
    ("stage", "lines"),
    [
        (5, (MILK, BREAD)),
        (5, (MILK, f"{BREAD} as ann")),
        (5, (MILK, f"{READ} as ben", f"{BREAD} as ben")),
        (5, (MILK, "put cart:42 milk,eggs as ben")),
        (5, (MILK, "put cart:42 milk,eggs as ben", f"{BREAD} as ben")),
        (5, (MILK, f"{READ} as ben", "del cart:42 as ben")),
        (5, (MILK, "del cart:42")),
        (5, ("del cart:42", "del cart:42 as ben")),
        (5, (MILK, f"{BREAD} as ben", READ, "put cart:42 eggs")),
        (1, ("put cart:42 milk", "put cart:42 bread as ben")),
    ],
    ids=[
        "own",
        "own by name",
        "read first",
        "kept",
        "kept at first",
        "deleted",
        "own delete",
        "deleted twice",
        "written again",
        "linearizable",
    ],
)
def test_a_write_that_is_replaced_on_purpose_is_not_overwritten(stage, lines):
    assert last_read(stage, *lines, "get cart:42").is_right


@pytest.mark.parametrize("stage", [4, 5])
def test_a_delete_overwrites_a_write_that_its_client_has_not_read(stage):
    sentence, tally = played(stage, MILK, f"{READ} as ben", BREAD, "del cart:42 as ben", READ, READ)
    assert sentence == (
        "Ann gets nothing. Ann's [bread] got an ok, but Ben deleted it without seeing it. "
        "That breaks no promise: only one write can win."
    )
    assert count_texts(tally)["lost"] == "1 lost (overwritten)"


def test_a_write_without_an_ok_does_not_hide_an_overwrite():
    unknown = f"put cart:42 eggs via {FIRST} as cleo"
    sentence = said(5, MILK, f"{BREAD} as ben", CUT, unknown, f"get cart:42 via {SECOND}")
    assert "Ann's [milk] got an ok, but Ben overwrote it" in sentence


def test_a_write_that_dies_with_its_disks_is_not_blamed_on_a_delete():
    delete = ("partition cart:42#out | others", "del cart:42 via cart:42#out as ben", "heal")
    read = last_read(5, MILK, *delete, *wiped(FIRST), *wiped(SECOND), *wiped(THIRD), READ)
    assert (read.values, read.anomaly) == ((), None)


@pytest.mark.long
def test_to_overwrite_a_write_breaks_the_promise_of_chapter_6_but_not_of_chapter_5(tmp_path):
    lines = (MILK, f"{BREAD} as ben", READ)
    assert said(saved(tmp_path, 5), *lines).endswith("That breaks no promise: only one write can win.")
    assert said(saved(tmp_path, 5, name="mydb_6.py"), *lines).endswith("Your file broke its promise.")


GOES_BACK = (MILK, CUT, f"put cart:42 bread via {FIRST} as ben", f"{READ} r=1", f"get cart:42 via {SECOND}")
BACK_IN_TIME = "Ann gets milk. That goes back in time: another read had found Ben's [bread]."


@pytest.mark.parametrize("stage", [5, 6])
def test_a_read_that_goes_back_in_time_is_marked(stage):
    sentence, tally = played(stage, *GOES_BACK[:3], f"{READ} r=1 as ben", GOES_BACK[4])
    assert sentence.startswith(BACK_IN_TIME)
    assert (tally.old, tally.lost, tally.broken) == (1, 0, None)


RETRY, BENS = f"put cart:42 bread via {FIRST}", f"put cart:42 bread via {FIRST} as ben"
TEA, DELETE = f"put cart:42 tea via {SECOND} w=3", f"del cart:42 via {FIRST}"


@pytest.mark.parametrize(
    ("stage", "writes", "mark"),
    [
        (5, (MILK, CUT, RETRY, RETRY), "✗ went back"),
        (6, (MILK, CUT, RETRY, RETRY), "✗ went back"),
        (5, (MILK, CUT, DELETE, DELETE), "✗ went back"),
        (5, (CUT, TEA, RETRY, RETRY), "✗ went back"),
        (5, (MILK, CUT, RETRY, BENS), "? not checked"),
        (5, (CUT, RETRY, MILK, RETRY), "? not checked"),
        (5, (CUT, RETRY, TEA, RETRY), "? not checked"),
        (5, (CUT, RETRY, RETRY, TEA), "✓ read"),
    ],
    ids=["retry", "siblings", "delete", "no ok", "two clients", "around an ok", "around no ok", "later"],
)
def test_writes_with_the_same_value_hide_no_read_that_goes_back(stage, writes, mark):
    read = last_read(stage, *writes, READ, f"get cart:42 via {SECOND}", r=1)
    assert " ".join(read_mark(read)[:2]) == mark


def test_a_write_that_gets_its_ok_on_a_retry_is_read_with_a_check_mark():
    assert last_read(5, MILK, CUT, RETRY, "heal", RETRY, READ, READ, READ).is_right


@pytest.mark.long
def test_a_read_that_goes_back_breaks_the_promise_of_linearizability(tmp_path):
    promises = 'promises = ["no-lost-writes", "read-your-writes"]'
    lines = (MILK, f"hold keep from {FIRST} lost", GOES_BACK[2], READ, CUT, GOES_BACK[4])
    stage = saved(tmp_path, 5, promises, 'promises = ["linearizable"]', name="mine.py")
    assert said(stage, *lines) == f"{BACK_IN_TIME} Your file broke its promise of linearizable."
    assert said(saved(tmp_path, 5), *lines) == f"{BACK_IN_TIME} Your file doesn't promise better."


def test_a_read_that_lacks_one_of_several_unknown_siblings_goes_back():
    writes = ("kill n4", "put cart:42 tea via n2", "partition n3 | others", "put cart:42 jam via n3 as ben")
    lines = (MILK, "quorum r=1 w=3", *writes, "get cart:42 via n3", "get cart:42 via n2")
    assert "goes back in time: another read had found Ben's [jam]" in said(6, *lines)
    assert "goes back in time" in said(6, *lines, lines[-1])
    assert last_read(6, *lines, lines[-2]).is_right


def test_a_read_that_finds_the_earlier_of_two_unknown_writes_goes_back():
    writes = (CUT, f"put cart:42 tea via {FIRST} w=3", f"{BREAD} w=3")
    assert "goes back in time" in said(5, *writes, f"get cart:42 via {SECOND}", READ, r=1)


@pytest.mark.parametrize(
    ("later", "missed"), [(BREAD, "[bread]"), (f"del cart:42 via {SECOND}", "delete")], ids=["put", "delete"]
)
def test_an_unknown_write_is_old_if_a_later_write_has_an_ok_and_the_newest_timestamp(later, missed):
    sentence, tally = played(5, MILK, CUT, f"put cart:42 tea via {FIRST}", later, READ, r=1)
    assert sentence == (
        f"Ann gets tea. That misses Ann's {missed}, which got an ok. R = 1 with W = 2 allows that."
    )
    assert (tally.old, tally.lost) == (1, 0)


@pytest.mark.long
def test_an_unknown_write_is_not_checked_while_it_may_win_over_a_later_one(tmp_path):
    lines = (MILK, CUT, f"put cart:42 tea via {FIRST}", BREAD, READ)
    assert read_mark(last_read(5, f"skew {FIRST} +1h", *lines, r=1)).words == "not checked"
    assert read_mark(last_read(saved(tmp_path, *READS_ONE), *lines)).words == "not checked"


@pytest.mark.parametrize(
    "earlier", ["put cart:42 tea via n2", "put cart:42 tea via n2 as ben", "del cart:42 via n2"]
)
def test_a_write_that_loses_to_the_timestamp_of_an_unknown_write_is_lost(earlier):
    lines = (MILK, "skew n2 +1h", "partition n2 | others", earlier, "quorum r=2", "heal")
    lines += ("put cart:42 eggs via n1",)
    for reads in (1, 2):
        sentence, tally = played(5, *lines, *["get cart:42 via n2"] * reads, r=1)
        assert sentence.endswith(
            "Ann's [eggs] got an ok, but lost to an earlier write. "
            "Chapter 5 makes no promise with a wrong clock."
        )
        assert (tally.old, tally.lost) == (0, 1)


@pytest.mark.long
def test_a_file_gets_no_check_mark_while_an_unknown_write_replaces_a_later_one(tmp_path):
    lines = (f"skew {FIRST} +1h", CUT, f"put cart:42 tea via {FIRST}", "heal", BREAD, f"pause {THIRD}", READ)
    assert not last_read(saved(tmp_path, 5), *lines).is_right
    assert "lost to an earlier write" in said(saved(tmp_path, 5), *lines, READ)


@pytest.mark.parametrize("skew", ["skew n1 +1h", "skew n1 -1h", "skew n3 +1h"])
def test_a_clock_that_keeps_the_order_of_the_writes_is_no_reason(skew):
    writes = ("put cart:42 milk", "partition n2 | others", "put cart:42 bread", "heal")
    lines = (skew, *writes, "kill n3", "restart n3", "partition n4 | others", "get cart:42")
    assert said(5, *lines).endswith("makes no promise after a server lost its data.")


@pytest.mark.long
def test_a_write_that_dies_with_two_memories_gets_no_temporary_excuse():
    writes = ("put cart:42 milk", "partition n2 | others", "put cart:42 bread")
    lines = (*writes, "kill n3", "kill n4", "restart n3", "partition n5 | others", "get cart:42 via n2")
    assert said(9, *lines).endswith("makes no promise after so much lost data.")


@pytest.mark.long
def test_a_write_that_dies_with_three_memories_is_not_blamed_on_one_dead_server():
    writes = ("put cart:42 milk", "partition n2 n4 | n1 n3 n5", "wait 8s", "put cart:42 bread")
    lines = (*writes, "kill n3", "kill n1", "kill n5", "get cart:42 via n4")
    assert said(8, *lines).endswith("makes no promise after so much lost data.")


KEEPS_THE_FIRST = """import kvlab

class Mine(kvlab.Node):
    promises = ["read-your-writes", "no-lost-writes"]
    survives = []
    async def put(self, key, value): await self.each(self.nodes, self.keep, key, value)
    async def keep(self, key, value): self.store.setdefault(key, value)
    async def get(self, key): return self.store.get(key)
"""


@pytest.mark.parametrize(
    ("lines", "verdict"),
    [
        (("put cart:42 bread", "skew n3 +1s"), "broke its promise of read-your-writes."),
        (("put cart:42 bread", "get cart:42", "pause n3"), "broke its promise of read-your-writes."),
        (("put cart:42 bread as ben",), "No server has it in its store so far."),
    ],
)
def test_a_write_that_was_never_stored_gets_no_false_excuse(lines, verdict, tmp_path):
    (path := tmp_path / "mine.py").write_text(KEEPS_THE_FIRST)
    assert said(declared(path), "put cart:42 milk", *lines, "get cart:42").endswith(verdict)


STORES_LATER = """import kvlab

class Mine(kvlab.Node):
    async def put(self, key, value): self.spawn(self.keep, key, value)
    async def get(self, key): return self.store.get(key) or self.disk.get(key)
    async def keep(self, key, value):
        await self.sleep(5000)
        self.{}[key] = value
"""


@pytest.mark.parametrize(("table", "then"), [("store", ()), ("disk", ("get cart:42",))])
def test_a_write_that_a_promise_needed_counts_as_lost_until_it_turns_up(table, then, tmp_path):
    (path := tmp_path / "mine.py").write_text(STORES_LATER.format(table))
    lines = ("put cart:42 milk", "get cart:42")
    sentence, tally = played(declared(path), *lines, "get cart:42")
    assert sentence == (
        "Ann gets nothing. Ann's [milk] got an ok, but no server has it in its store. "
        "Your file broke its promise of linearizable."
    )
    assert (tally.old, tally.lost) == (0, 1)
    assert read_mark(last_read(declared(path), *lines)).words == "not stored"
    tally = played(declared(path), *lines, "wait 6s", *then)[1]
    assert (tally.old, tally.lost) == (1, 0)


ADDS_CAVIAR = """import kvlab

class Mine(kvlab.Node):
    promises = [{!r}]
    async def put(self, key, value): self.store[key] = value
    async def get(self, key): return "caviar"
"""


@pytest.mark.parametrize("lines", [(), ("put cart:42 milk", "kill n2"), ("put cart:7 caviar",)])
def test_a_value_that_no_client_has_written_is_wrong(lines, tmp_path):
    (path := tmp_path / "mine.py").write_text(ADDS_CAVIAR.format("linearizable"))
    sentence, tally = played(declared(path), *lines, "get cart:42")
    assert sentence == "Ann gets caviar. No client has written [caviar] to this key. No fault excuses that."
    assert (counts(tally)["wrong"], tally.old, tally.lost, tally.is_complete) == (1, 0, 0, True)
    assert read_mark(last_read(declared(path), *lines, "get cart:42"))[:2] == ("✗", "wrong value")


@pytest.mark.parametrize(
    ("promise", "lines"),
    [
        ("no-lost-writes", ("put cart:42 milk",)),
        ("linearizable", ("put cart:42 caviar", *["put cart:42 milk"] * WRITES_MAX)),
    ],
    ids=["may merge", "forgotten"],
)
def test_a_value_that_may_have_a_reason_is_not_checked(promise, lines, tmp_path):
    (path := tmp_path / "mine.py").write_text(ADDS_CAVIAR.format(promise))
    assert read_mark(last_read(declared(path), *lines, "get cart:42")).words == "not checked"


def test_a_damaged_value_is_not_checked():
    read = last_read(5, MILK, f"rot cart:42 at {FIRST}", CUT, READ, r=1)
    assert (read.values, read_mark(read).words) == ((b"milj",), "not checked")


def test_a_value_whose_write_has_failed_is_wrong(tmp_path):
    cas = "    async def cas(self, key, old, new): return False\n"
    (path := tmp_path / "mine.py").write_text(ADDS_CAVIAR.format("linearizable") + cas)
    failed, others = "put cart:42 caviar if milk as ben", ["put cart:42 eggs if milk"] * (WRITES_MAX - 1)
    assert said(declared(path), failed, *others, "get cart:42") == (
        "Ann gets caviar. But Ben's [caviar] had failed, so no read may find it. No fault excuses that."
    )
    assert said(declared(path), failed, *others, others[0], "get cart:42") == ""


WRITES_TO_TWO = """import kvlab

class Mine(kvlab.Node):
    promises = ["linearizable"]
    async def put(self, key, value):
        await self.each(["n4", "n5"] if "az" < key < "bz" else ["n1", "n2"], self.keep, key, value)
    async def get(self, key): return self.store.get(key)
    async def keep(self, key, value):
        self.store[key] = value
"""
BROKEN, EXCUSED = "broke its promise of linearizable.", "no promise after a server lost its data."


def wiped(node):
    return f"kill {node}", f"restart {node} empty"


@pytest.mark.parametrize(
    ("saves", "lines", "verdict"),
    [
        ("", ("put a 1", *wiped("n5")), BROKEN),
        ("", (*wiped("n3"), "put a 1"), BROKEN),
        ("", ("put a 1", "put b 1", *wiped("n4"), *wiped("n5")), BROKEN),
        ("self.disk['count', key] = 1", ("put a 1", "put b 1", *wiped("n5")), BROKEN),
        ("", ("put a 1", *wiped("n2")), EXCUSED),
        ("self.disk['term'] = 1", ("put b 1", *wiped("n5"), "put a 1"), EXCUSED),
        ("self.disk[7] = 1", ("put b 1", *wiped("n5"), "put a 1"), EXCUSED),
        ("self.disk.log.append(1)", ("put b 1", *wiped("n5"), "put a 1"), EXCUSED),
        ("self.store['leader'] = 'n1'", ("put b 1", *wiped("n5"), "put a 1"), EXCUSED),
    ],
    ids=["empty", "before", "other key", "other counter", "copy", "term", "number", "log", "own key"],
)
def test_a_wipe_only_excuses_a_file_if_the_disk_may_have_mattered(saves, lines, verdict, tmp_path):
    (path := tmp_path / "mine.py").write_text(f"{WRITES_TO_TWO}        {saves}\n")
    assert said(declared(path), *lines, "get a via n3").endswith(verdict)


CACHES = """import kvlab

class Mine(kvlab.Node):
    survives = ["delay"]
    async def put(self, key, value): await self.call("n1", self.keep, key, value)
    async def keep(self, key, value): self.store[key] = value
    async def look(self, key): return self.store.get(key)
    async def get(self, key):
        if key not in self.disk:
            self.disk[key] = await self.call("n1", self.look, key)
        return self.disk[key]
"""
CACHED = ("put k milk", "get k via n2", "put k eggs")
RUNS = "    async def run(self): await self.sleep(60_000)\n"
SPAWNS = "    def __init__(self): self.spawn(self.look, 'k')\n"
RESTART = ("kill n5", "restart n5")


def design(folder, text):
    (path := folder / "mine.py").write_text(text)
    return declared(path)


@pytest.mark.parametrize(
    ("more", "faults", "verdict"),
    [
        ("", RESTART, BROKEN),
        ("", ("kill n5",), BROKEN),
        ("", ("pause n5",), BROKEN),
        ("", ("skew n5 +1h",), BROKEN),
        ("", ("partition n5 | others",), BROKEN),
        ("", ("put j tea via n3", "get j via n4", "partition n3 | n4 | others", "heal"), "after a cut."),
        ("", ("partition n5 | others", "get j via n5"), "after a cut."),
        ("", ("get j via n5", *RESTART), "after a restart."),
        ("", ("kill n1", "restart n1"), "after a restart."),
        (RUNS, RESTART, "after a restart."),
        (SPAWNS, RESTART, "after a restart."),
        (RUNS, ("partition n5 | others",), BROKEN),
    ],
)
def test_a_fault_that_no_message_has_met_excuses_no_file(more, faults, verdict, tmp_path):
    assert said(design(tmp_path, CACHES + more), *CACHED, *faults, "get k via n2").endswith(verdict)


LEASES = """
import kvlab

class Leases(kvlab.Node):
    promises, survives = ["linearizable"], ["delay"]
    cached = (None, 0)

    async def put(self, key, value):
        await self.sleep(400)  # until each lease is over
        await self.call("n1", self.keep, key, value)

    async def keep(self, key, value):
        self.disk[key] = value

    async def get(self, key):
        if CLOCK >= self.cached[1]:
            self.cached = await self.call("n1", self.look, key), CLOCK + 300
        return self.cached[0]

    async def look(self, key):
        return self.disk.get(key)
"""


@pytest.mark.parametrize(
    ("clock", "verdict"),
    [
        ("self.now()", "with a wrong clock."),
        ("getattr(self, 'now')()", "with a wrong clock."),
        ("__import__('time').time() * 1000", "with a wrong clock."),
        ("0", BROKEN),
    ],
)
def test_a_later_skew_excuses_a_file_without_a_store_only_if_it_reads_a_clock(clock, verdict, tmp_path):
    lines = ("put k milk", "get k via n2", "put k eggs", "wait 1s", "skew n2 -5s", "get k via n2")
    assert said(design(tmp_path, LEASES.replace("CLOCK", clock)), *lines).endswith(verdict)


SEQUENCER = """
import kvlab

class Sequencer(kvlab.Node):
    promises, survives = ["linearizable"], ["restart"]

    async def put(self, key, value):
        await self.call("n2", self.keep, key, value, await self.call("n5", self.tick))

    async def tick(self):
        self.disk["count"] = self.disk.get("count", 0) + 1
        return self.disk["count"]

    async def keep(self, key, value, count):
        if count > self.disk.get(key, 0):
            self.disk[key], self.store[key] = count, value

    async def get(self, key):
        return await self.call("n2", self.look, key)

    async def look(self, key):
        return self.store.get(key)
"""


def test_a_wiped_row_counts_for_all_keys_even_if_a_client_uses_its_name(tmp_path):
    lines = ("put k milk", "put count 1", "kill n5", "restart n5 empty", "put k eggs", "get k")
    assert said(design(tmp_path, SEQUENCER), *lines).endswith("after a server lost its data.")


def test_a_dead_server_excuses_a_file_that_has_sent_it_a_message_in_vain(tmp_path):
    stage = design(tmp_path, CACHES.replace("self.store[key] = value", "self.send('n5', self.look, key)"))
    assert said(stage, "kill n5", "put k milk", "get k").endswith("with a dead server.")


def test_a_cut_does_not_excuse_a_file_that_sends_nothing(tmp_path):
    stage = design(
        tmp_path, KEEPS_THE_FIRST.replace("await self.each(self.nodes, self.keep, key, value)", "...")
    )
    lines = ("put k milk", "partition n1 | others", "get k via n2", "get k")
    assert said(stage, *lines).endswith("broke its promise of read-your-writes.")


@pytest.mark.parametrize(
    ("more", "is_late", "verdict"),
    [("", False, BROKEN), ("", True, "after a cut."), (RUNS, False, "after a cut.")],
    ids=["silent", "late", "background"],
)
def test_a_real_node_may_report_its_message_after_the_read(more, is_late, verdict, monkeypatch, tmp_path):
    with Reader(design(tmp_path, CACHES + more)) as reader:
        for line in (*CACHED, "partition n5 | others"):
            reader.do(line)
        evidence, loop = reader.run.session.evidence, reader.run.world.loop
        monkeypatch.setattr(evidence, "is_real", True)
        if is_late:
            loop.call_at(loop.now + 0.1, reader.run.world.tell, e.Sent(0.0, "n1", "n1.0.9", "n5", "look", 1))
        reader.do("get k via n2")
        assert wrong_answer(reader.model, next(reversed(reader.model.operations.values()))).endswith(verdict)


@pytest.mark.parametrize("text", [CACHES, ADDS_CAVIAR.format("linearizable")], ids=["old", "wrong"])
def test_a_verdict_that_waits_for_real_nodes_is_in_time_for_plain_text(text, monkeypatch, tmp_path):
    with Reader(design(tmp_path, text)) as reader:
        run, narrator, lines = reader.run, Narrator(), []

        def tick():
            lines.extend(narrator.until(run.world.at_ms()))
            run.world.loop.call_at(run.world.loop.now + 0.01, tick)

        run.watchers.append(lambda event: lines.extend(narrator.take(reader.model, event)))
        for line in (*CACHED, "partition n5 | others"):
            reader.do(line)
        monkeypatch.setattr(run.session.evidence, "is_real", True)
        tick()
        reader.do("get k via n2")
        assert [*lines, *narrator.rest()][-1].endswith((BROKEN, "No fault excuses that."))


@pytest.mark.parametrize(
    ("promise", "reader", "verdict"),
    [
        ("read-your-writes", "", "Read-your-writes only covers reads via the same server."),
        ("read-your-writes", "as ben", "Your file doesn't promise better."),
        ("convergence", "", "Your file doesn't promise better."),
    ],
)
def test_a_client_that_misses_its_write_on_another_server_hears_why(promise, reader, verdict, tmp_path):
    stage = design(tmp_path, CACHES.replace('survives = ["delay"]', f"promises = [{promise!r}]"))
    assert said(stage, *CACHED, f"get k via n2 {reader}").endswith(verdict)


ADDS_UP = """import kvlab

class Mine(kvlab.Node):
    promises = ["read-your-writes"]
    async def get(self, key): return self.store.get(key)
    async def put(self, key, value):
        self.store[key] = str(int(self.store.get(key, 0)) + int(value))
        if value == "7":
            raise kvlab.Failed("no")
"""


@pytest.mark.parametrize(
    ("lines", "mark"),
    [
        (("put k 7",), "wrong value"),
        (("put k 1", "put k 2", "get k", "put k -1"), "not checked"),
        (("put k 1", "put k 2", "get k", "put k -3", "put k 7"), "not checked"),
        (("put j 1", "put j 2", "get j", "put k 1"), "read"),
    ],
    ids=["failed", "equals an old write", "equals a failed write", "other key"],
)
def test_a_key_is_checked_until_a_read_finds_a_value_that_the_design_has_made(lines, mark, tmp_path):
    assert read_mark(last_read(design(tmp_path, ADDS_UP), *lines, "get k")).words == mark


@pytest.mark.parametrize("stage", [6, 9])
def test_a_delete_without_a_context_overwrites_a_write_and_breaks_no_promise(stage):
    sentence, tally = played(stage, MILK, "del cart:42 as ben", READ, READ)
    assert sentence == (
        "Ann gets nothing. Ann's [milk] got an ok, but Ben deleted it without seeing it. "
        "Without a context, a delete may do that."
    )
    assert (count_texts(tally)["lost"], tally.broken) == ("1 lost (overwritten)", None)
    assert last_read(stage, MILK, f"{READ} as ben", "del cart:42 as ben", READ).is_right
    assert last_read(stage, MILK, "del cart:42", READ).is_right


# -- files ---------------------------------------------------------------------------------------


@pytest.mark.long
def test_a_chapters_file_has_the_promises_of_its_task(tmp_path):
    step, old, new = READS_ONE
    stage = saved(tmp_path, step, old, new)
    sentence, tally = played(stage, *STALE)
    assert sentence == f"{MISSES_BREAD} Your file broke its promise."
    assert tally.broken.value == b"bread"
    assert said(stage, MILK, f"skew {SECOND} -5s", *STALE[1:]).endswith(
        "makes no promise with a wrong clock."
    )


@pytest.mark.long
@pytest.mark.parametrize(
    "fault",
    [
        ("kill cart:42#out", "restart cart:42#out empty"),
        ("put cart:42 eggs via cart:42#out", "kill cart:42#out", "restart cart:42#out empty"),
        (f"put cart:42 eggs via {SECOND}", f"kill {THIRD}", f"restart {THIRD} empty"),
        ("skew cart:42#out -10m",),
        (f"skew {SECOND} +1ms",),
        (f"skew {SECOND} +5s", f"skew {SECOND} +0ms", "wait 10s"),
        ("add n6", "wait 2m"),
        (f"skew {SECOND} +5s",),
    ],
    ids=[
        "no key",
        "coordinator",
        "refilled",
        "other clock",
        "tiny skew",
        "corrected",
        "old change",
        "one clock",
    ],
)
def test_a_fault_that_is_no_cause_excuses_no_file(fault, tmp_path):
    assert said(saved(tmp_path, *READS_ONE), *fault, *STALE).endswith("Your file broke its promise.")


@pytest.mark.long
@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        ((MILK, BREAD, f"kill {FIRST}", f"restart {FIRST} empty", CUT, READ), "after a server lost its data"),
        ((f"skew {SECOND} +10m", MILK, f"skew {SECOND} +0ms", "wait 2m", BREAD, READ), "with a wrong clock"),
    ],
)
def test_a_fault_that_is_the_cause_excuses_a_file(lines, reason, tmp_path):
    assert said(saved(tmp_path, *READS_ONE), *lines).endswith(f"makes no promise {reason}.")


@pytest.mark.long
@pytest.mark.parametrize(
    "earlier",
    [
        (f"kill {THIRD}", f"restart {THIRD}", "wait 5s"),
        (f"kill {THIRD}", "wait 1s", f"restart {THIRD}", f"kill {SECOND}", f"restart {SECOND}", "wait 5s"),
        ("add n6", "wait 5s"),
    ],
    ids=["one disk", "two disks", "new server"],
)
def test_an_earlier_fault_is_not_the_reason_for_an_old_value_during_a_cut(earlier):
    cut = f"partition {FIRST} cart:42#out | others"
    assert said(8, MILK, *earlier, MILK, cut, "wait 10s", BREAD, READ).endswith("may do that during a cut.")


@pytest.mark.long
def test_without_a_ring_a_fault_counts_until_a_write_has_reached_all_servers(tmp_path):
    stage = saved(tmp_path, 2, '["convergence"]', '["linearizable"]')
    pause, cut = ("pause n3", "resume n3", "wait 1m"), "partition n1 | n2 n3"
    stale = (cut, "put cart:42 bread via n2", "get cart:42")
    assert said(stage, "put cart:42 milk", *pause, *stale).endswith("makes no promise after a pause.")
    assert said(stage, *pause, "put cart:42 milk", *stale).endswith("broke its promise.")


@pytest.mark.long
def test_a_hold_excuses_a_file_only_until_it_has_recovered(tmp_path):
    stage = saved(tmp_path, 8, *KEEPS_ONE_SIBLING[1:])
    lines = ("put cart:42 milk via n1", "put cart:42 eggs via n2 as ben", "get cart:42")
    assert said(stage, "hold all from n5 to n4 as mine", *lines).endswith("may do that with slow messages.")
    assert said(stage, "hold all from n5 to n4 as mine", "release mine", "wait 61s", *lines).endswith(
        "its promise."
    )


@pytest.mark.long
def test_any_other_file_has_the_promises_that_it_declares(tmp_path):
    stage = saved(tmp_path, *READS_ONE, name="mine.py")
    own = (f"put cart:42 milk via {FIRST} as ann", CUT, f"put cart:42 bread via {SECOND} as ann")
    assert said(stage, *own, f"{READ} as ann").endswith("Your file may do that during a cut.")
    healed = (*own, "heal", "slow cart:42#1 50ms")
    assert said(stage, *healed, "heal", READ).endswith("Your file may take time to catch up.")
    assert said(stage, *healed, "heal", "wait 31s", READ).endswith(
        "Your file broke its promise of no-lost-writes."
    )


@pytest.mark.long
def test_a_file_that_promises_nothing_breaks_nothing(tmp_path):
    saved(tmp_path, *READS_ONE, name="mine.py")
    path = tmp_path / "mine.py"
    path.write_text(
        path.read_text().replace('promises = ["no-lost-writes", "read-your-writes"]', "promises = []")
    )
    assert said(declared(path), *STALE).endswith("Your file doesn't promise better.")


@pytest.mark.long
def test_a_lost_sibling_is_found_also_if_values_repeat(tmp_path):
    lines = ("put cart:42 milk via n1", "put cart:42 bread via n1", "put cart:42 milk via n1")
    sentence = said(
        saved(tmp_path, *KEEPS_ONE_SIBLING), *lines, "put cart:42 eggs via n2 as ben", "get cart:42"
    )
    assert sentence == (
        "Ann gets eggs. Ann's [milk] got an ok, but is lost: no server stores it. "
        "Your file broke its promise."
    )


@pytest.mark.long
def test_a_replaced_value_that_comes_back_is_named(tmp_path):
    assert said(
        saved(tmp_path, *FORGETS_THE_CONTEXT),
        MILK,
        f"get cart:42 via {THIRD}",
        f"put cart:42 bread via {THIRD}",
        READ,
    ) in {
        f"Ann gets {both}. But Ann's [bread] had replaced [milk]. Your file broke its promise."
        for both in ("[milk] and [bread]", "[bread] and [milk]")
    }


def test_chapter_1_may_evict_a_cart_but_not_forget_one(tmp_path):
    others = [f"put cart:{number} eggs" for number in range(3)]
    assert said(saved(tmp_path, 1), "put cart:42 milk", *others, "get cart:42") == ""
    lines = ("put cart:42 milk", *others[:2], "kill n1", "restart n1 empty", "get cart:42")
    assert said(saved(tmp_path, 1), *lines).endswith("makes no promise after a server lost its data.")


@pytest.mark.long
def test_a_shop_may_be_old_during_a_cut_and_a_bank_may_not(tmp_path):
    lines = ("put cart:42 milk", "partition n1 | n2 n3", "put cart:42 bread via n2", "get cart:42")
    assert said(saved(tmp_path, 2), *lines).endswith("Your file may do that during a cut.")
    assert said(saved(tmp_path, 2, '["convergence"]', '["linearizable"]'), *lines).endswith(
        "broke its promise."
    )


@pytest.mark.long
def test_chapter_8_may_only_miss_a_write_because_of_a_fault(tmp_path):
    stage = saved(tmp_path, 8, *KEEPS_ONE_SIBLING[1:])
    lines = ("put cart:42 milk via n1", "put cart:42 eggs via n2 as ben", "get cart:42")
    assert said(stage, *lines).endswith("Your file broke its promise.")


# -- real processes --------------------------------------------------------------------------------


def test_a_write_that_all_replicas_ignore_is_lost_at_once_also_on_real_nodes(monkeypatch):
    with Reader(5) as reader:
        monkeypatch.setattr(reader.run.session.evidence, "is_real", True)  # their events may be late
        for line in (f"put cart:42 milk via {FIRST}", f"skew {SECOND} -60m", f"{BREAD} w=3", READ):
            reader.do(line)
        assert (reader.model.tally.old, reader.model.tally.lost) == (0, 1)


def test_a_value_is_not_wrong_if_a_real_node_reports_its_write_only_after_the_read(monkeypatch, tmp_path):
    (path := tmp_path / "mine.py").write_text(ADDS_CAVIAR.format("linearizable"))
    with Reader(declared(path)) as reader:
        reader.do("put cart:42 milk")
        evidence, loop = reader.run.session.evidence, reader.run.world.loop
        monkeypatch.setattr(evidence, "is_real", True)
        loop.call_at(loop.now + 0.1, evidence.shared_keys.add, b"cart:42")
        reader.do("get cart:42")
        assert (reader.model.tally.wrong, reader.model.tally.is_complete) == (0, False)


@pytest.mark.processes
def test_real_nodes_get_the_mark_until_a_redis_client_writes_the_key():
    async def play():
        run = Run(ProcessWorld(replace(config(5, 3), r=1)))
        written = asyncio.Event()
        run.watchers.append(
            lambda event: isinstance(event, e.OpEnded) and event.kind == "delete" and written.set()
        )
        try:
            await run.start()
            for line in (f"{MILK} w=3", *STALE[1:]):
                await run.do(parse_line(line))
            first = run.timeline.newest.tally.copy()
            _, writer = await asyncio.open_connection("127.0.0.1", run.timeline.newest.nodes["n1"].port)
            writer.write(b"DEL cart:42\r\n")
            await written.wait()
            writer.close()
            await run.do(parse_line(READ))
            *_, delete, read = run.timeline.newest.operations.values()
            assert delete.client == "Redis client" or read.client == "Redis client"
            assert not any(op.is_right for op in (delete, read))
            return first, run.timeline.newest.tally
        finally:
            await run.world.close()

    first, last = asyncio.run(play())
    assert (first.old, first.is_complete) == (1, True)
    assert (last.old, last.is_complete) == (1, False)


@pytest.mark.processes
def test_the_wipe_of_an_empty_disk_is_no_excuse_on_real_nodes(tmp_path):
    async def play():
        run = Run(ProcessWorld(ClusterConfig(stage=declared(path), nodes=3)))
        found = []
        run.watchers.append(lambda event: isinstance(event, e.AnomalyFound) and found.append(event))
        try:
            await run.start()
            for line in ("put a 1", *wiped("n3"), "get a via n3", "put c 1", *wiped("n2"), "get c via n2"):
                await run.do(parse_line(line))
            return [one.detail for one in found]
        finally:
            await run.world.close()

    (path := tmp_path / "mine.py").write_text(WRITES_TO_TWO)
    assert asyncio.run(play()) == ["linearizable", "amnesia"]


@pytest.mark.processes
def test_a_value_from_an_earlier_run_is_not_called_wrong(tmp_path):
    async def play(*lines):
        run = Run(ProcessWorld(ClusterConfig(stage=declared(path), nodes=1), data_dir=tmp_path / "data"))
        try:
            await run.start()
            for line in lines:
                await run.do(parse_line(line))
            return run.timeline.newest.tally.wrong, run.timeline.newest.tally.is_complete
        finally:
            await run.world.close()

    (path := tmp_path / "mine.py").write_text(
        "import kvlab\n\nclass Mine(kvlab.Node):\n"
        "    async def put(self, key, value): self.disk[key] = value\n"
        "    async def get(self, key): return self.disk.get(key, 'caviar')\n"
    )
    assert asyncio.run(play("put a milk", "get b")) == (1, True)
    assert asyncio.run(play("get a")) == (0, False)


def test_a_value_that_events_shorten_is_never_called_lost():
    long_bread = f"put cart:42 {'b' * (e.PREVIEW + 1)} via {SECOND}"
    _, tally = played(5, MILK, CUT, long_bread, READ, r=1)
    assert (tally.old, tally.lost) == (1, 0)


@pytest.mark.long
def test_a_write_after_a_long_calm_still_gets_time_to_spread(tmp_path):
    puts_off = "self.spawn(self.later, key, value)\n\n    async def later(self, key, value):\n        "
    edit = "await self.ask(W,", f"{puts_off}await self.sleep(5000)\n        await self.ask(W,"
    sentence, tally = played(saved(tmp_path, 5, *edit, name="mine.py"), "wait 40s", MILK, f"{READ} as ben")
    assert sentence.endswith("No server has it in its store so far.")
    assert (tally.old, tally.lost) == (1, 0)


@pytest.mark.long
def test_an_overload_excuses_a_store_that_needs_fast_messages(monkeypatch):
    monkeypatch.setattr(service_queue, "QUEUE_MAX", 60)
    with Reader(declared("docs/designs/primary_backup.py"), service_ms=5, timeout_ms=250) as reader:
        found = []
        reader.run.watchers.append(lambda event: isinstance(event, e.AnomalyFound) and found.append(event))
        reader.do("load 300/s for 1s keys=30 arrivals=random patience=100ms retries=1")
        reader.do("load 50/s for 2s keys=30")
    assert {anomaly.excuse for anomaly in found} == {"fault"}


def test_an_overload_is_a_fault_until_the_queues_are_short():
    def sample(at_ms, queued):
        server = e.ServerSample("n1", 5, 250, queued, dropped=0, abandoned_ms=0, kinds={}, keys=())
        return e.LoadSampled(at_ms, "", at_ms - 250, 5, RequestCounts(), (server,))

    faults = FaultLog(Model(config(5)))
    faults.note_event(sample(250, queued=20))
    assert faults.ended_ms == {Incident("delay"): inf}
    faults.note_event(e.MessageDropped(300, "n2", "n2.0.1", "n1", "Keep", "queue full", ""))
    faults.note_event(sample(500, queued=19))
    assert faults.ended_ms == {Incident("delay"): 500, Incident("loss"): 300}


@pytest.mark.long
def test_a_service_time_is_no_excuse_for_a_wrong_store(tmp_path):
    assert said(saved(tmp_path, *READS_ONE), *STALE, service_ms=5).endswith("broke its promise.")
