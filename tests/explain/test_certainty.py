"""An explanation says "no" and "nowhere" only if it's certain."""

import pytest

from kvlab.check.history import Operation
from kvlab.explain.analysis.value_search import Presence, ValueSearch
from kvlab.explain.recording.value_snapshots import UNSEEN, copied
from tests.explain.small import COPIES, STALE, texts

SLOTS = """
import json
from dataclasses import dataclass
@dataclass(slots=True)
class Item:
    value: str
@dataclass(slots=True)
class Entry(Item):
    version: int
"""


def saving(line):
    return COPIES.replace("self.store[key] = value", line)


def the_ok(why):
    return next(text for text in texts(why) if "tells Ann" in text)


@pytest.mark.parametrize(
    "line",
    [
        "self.store[key] = json.dumps({'value': value})",
        "self.disk[key] = value.encode()",
        "self.disk[key] = '1:' + value",
        "self.disk[key] = value[::-1]",
        "self.disk[key] = list(value)",
        "self.disk[key] = bytearray(value.encode())",
        "self.disk[key] = (-1, list(value.encode()))",
        "self.disk[key] = int.from_bytes(value.encode(), 'big')",
        "self.disk[key] = int.from_bytes(value.encode(), 'little')",
        "self.disk[key] = [value, *range(2000)]",
    ],
)
def test_value_that_is_saved_in_another_form_is_not_said_to_be_nowhere(explained, line):
    why = explained(saving(line), STALE, SLOTS)
    assert "saved" not in the_ok(why)
    assert any(text.startswith("n2 gets keep from n1 and sets ") for text in texts(why))


@pytest.mark.parametrize("line", ["self.disk[key] = Entry(value, 1)", "self.disk[key, value] = True"])
def test_value_is_found_in_an_inherited_slot_and_in_a_key(explained, line):
    assert "It's saved on n1 and n2." in the_ok(explained(saving(line), STALE, SLOTS))


def test_value_that_is_certainly_nowhere_is_said_to_be(explained):
    assert "It's saved on no node." in the_ok(explained(saving("self.disk[key] = ('seen', 1)"), STALE))


@pytest.mark.parametrize(
    ("value", "data", "presence"),
    [
        ("milk", [("put", "k", "milk"), b"?"], Presence.YES),
        ("milk", [("put", "k", "eggs"), "n1", "j", "tea", "", 7, 0.5, None, True], Presence.NO),
        ("milk", ["other"], Presence.UNKNOWN),
        ("milk", [UNSEEN], Presence.UNKNOWN),
        ("milk", [2**64 - 1], Presence.NO),
        ("milk", [2**64], Presence.UNKNOWN),
        ("50", [5000], Presence.UNKNOWN),
        ("50", [50.0], Presence.UNKNOWN),
        ("50", ["put", None, False], Presence.NO),
        ("tea", ["tea"], Presence.UNKNOWN),
        ("n1", ["n1"], Presence.UNKNOWN),
    ],
)
def test_value_is_absent_only_if_each_part_is_something_else(tmp_path, value, data, presence):
    (file := tmp_path / "mine.py").write_text("PUT = 'put'", encoding="utf-8")
    written = [(b"k", value.encode()), (b"k", b"eggs"), (b"j", b"tea")]
    ops = [Operation("put", key, "n1", 0, 1, value=text) for key, text in written]
    assert ValueSearch(b"k", value, ops, ["n1"], str(file)).within(copied(data)) is presence


def test_node_that_saves_after_an_await_is_not_said_to_save_nothing(explained):
    later = (
        "if key not in self.disk:\n            await self.sleep(1)\n            self.disk[key] = '1:' + value"
    )
    assert not any("saves nothing" in text for text in texts(explained(saving(later), STALE)))


def test_node_that_changes_what_we_cannot_see_is_not_said_to_save_nothing(explained):
    methods = (
        saving("self.disk['all'][0] = value")
        + "    def __init__(self):\n        self.disk['all'] = [0] * 2000"
    )
    assert not any("saves nothing" in text for text in texts(explained(methods, STALE)))


def test_call_that_had_enough_answers_is_not_said_to_lack_one(explained):
    methods = """
    async def put(self, key, value):
        await self.majority(self.keep, key, value)
        raise kvlab.Unknown("who knows")
    async def get(self, key):
        return None
    async def keep(self, key, value):
        self.store[key] = value
"""
    why = explained(methods, "cut from n1 to n3; put k milk via n1; expect result = ok")
    assert texts(why)[-1] == "n1 tells Ann that the write of 'milk' is unknown (line 5)."


def test_method_of_a_dead_node_is_not_said_to_wait(explained):
    methods = saving("await self.sleep(9000)").replace("self.majority(", "self.call('n2', ")
    why = explained(methods, "at 0ms put k milk via n1; at 50ms kill n2; expect result = ok")
    assert not any("still waits" in text for text in texts(why))


def test_table_does_not_show_what_a_power_failure_may_have_taken(explained):
    lines = "put k milk via n1; blackout n2; wait 9ms; get k via n3; check linearizable"
    why = explained(COPIES, f"cut from n1 to n3; {lines}", cluster="sync=off")
    assert why.ending[1] == ("store['k']", "'milk'", "?", "-")


def test_key_of_your_own_class_is_not_said_to_be_lost_in_a_restart(explained):
    before = "from dataclasses import dataclass\n@dataclass(frozen=True)\nclass Name:\n    key: str"
    lines = "put k milk via n1; kill n1; restart n1; get k via n1; check linearizable"
    assert "n1 restarts." in texts(explained(saving("self.disk[Name(key)] = value"), lines, before))
