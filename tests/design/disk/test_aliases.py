"""A design may keep its saved entries in memory too. That's cheap and loses no change, or it's warned of."""

import pytest

from kvlab.design.disk.dirty_rows import HELD_MANY, SLOW_SAVES
from kvlab.design.disk.serialize import Packer

ENTRY = """
import dataclasses

@dataclasses.dataclass({how})
class Entry:
    key: object
    more: object = None
"""
DERIVED = "    def __post_init__(self):\n        object.__setattr__(self, 'size', 1)\n"
COUNTING = DERIVED.replace("'size', 1", "'more', (self.more or 0) + 1")
PLAIN, FROZEN, SLOTS = (ENTRY.format(how=how) for how in ("", "frozen=True", "slots=True"))


def indexed(entry, index="self.index", change="pass"):
    return f"""
    def __init__(self):
        self.index, self.ballot = {{}}, Entry(0)

    async def put(self, key, value):
        self.disk.log.append(entry := {entry})
        {index}[key] = entry

    async def delete(self, key):
        entry = self.index[key]
        {change}
        return True

    async def get(self, key):
        return repr(self.disk.log)
    """


@pytest.fixture
def packed(monkeypatch):
    """All that has been packed."""
    things, pack = [], Packer.pack

    def noting(packer, thing, **more):
        things.append(type(thing))  # the thing itself would count as held
        return pack(packer, thing, **more)

    monkeypatch.setattr(Packer, "pack", noting)
    return things


@pytest.mark.parametrize(
    ("top", "body"),
    [
        (FROZEN, indexed("Entry(key)", "vars(self)['index']")),
        (FROZEN, indexed("Entry(key)", "self.__dict__['index']")),
        (FROZEN + DERIVED, indexed("Entry(key)")),
        (PLAIN, indexed("Entry(key)")),
        (SLOTS, indexed("Entry(key)")),
        (PLAIN, indexed("(1, Entry(key, Entry(2)))")),
        (PLAIN, indexed("Entry(key, self.ballot)", "self.ballot.key = 0; self.index")),
    ],
    ids=["vars", "dict", "derived", "changeable", "slots", "nested", "same-ballot-again"],
)
def test_a_write_packs_only_its_own_entry_however_many_are_in_memory(start, packed, top, body):
    cluster = start(body, top, nodes=1)
    for number in range(20):
        packed.clear()
        assert cluster.put(str(number), "v").ok
    assert len(packed) == 2  # when it's assigned, and before the ok


@pytest.mark.parametrize(
    ("top", "entry", "change"),
    [
        (PLAIN, "Entry(key)", "entry.more = 'new'"),
        (SLOTS, "Entry(key)", "entry.more = 'new'"),
        (PLAIN, "Entry(key)", "setattr(entry, 'more', 'new')"),
        (PLAIN, "Entry(key)", "entry.__init__(key, 'new')"),
        (PLAIN, "Entry(key, 1)", "entry.more = True"),
        (PLAIN, "Entry(key, 1)", "del entry.more"),
        (PLAIN, "Entry(key, 1)", "entry.more = 2; await self.sleep(1); entry.more = 3"),
        (PLAIN, "Entry(key)", "entry.more = []; await self.sleep(1); entry.more.append('new')"),
        (PLAIN, "Entry(key, [])", "entry.more.append('new')"),
        (PLAIN, "(1, Entry(key, Entry(2)))", "entry[1].more.key = 'new'"),
        (PLAIN, "Entry(key, self.ballot)", "self.ballot.key = 'new'"),
        (PLAIN, "Entry(key)", "entry.more = entry; await self.sleep(1); entry.key = 'new'"),
        (PLAIN, "Entry(key)", "vars(entry)['more'] = 'new'"),
        (PLAIN, "Entry(key)", "entry.__dict__.update(more='new')"),
        (PLAIN, "Entry(key)", "getattr(entry, '__dict__').update(more='new')"),
        (f"{PLAIN}from builtins import vars as of", "Entry(key)", "of(entry)['more'] = 'new'"),
        (f"{PLAIN}    def mark(self):\n        vars(self)['more'] = 1", "Entry(key)", "entry.mark()"),
        (FROZEN, "Entry(key)", "entry.__init__(key, 'new')"),
        (FROZEN, "Entry(key)", "object.__setattr__(entry, 'more', 'new')"),
        (FROZEN + COUNTING, "Entry(key)", "entry.__post_init__()"),
        (FROZEN + COUNTING.replace("__post_init__", "mark"), "Entry(key)", "entry.mark()"),
    ],
    ids=lambda text: "" if "class" in text else text,
)
def test_a_change_of_an_entry_in_memory_is_saved(start, top, entry, change):
    cluster = start(indexed(entry, change=change), top, nodes=1)
    assert all(cluster.put(key, "v").ok for key in "abc")
    assert cluster.delete("a").ok
    changed = cluster.get("k").value
    cluster.kill("n1")
    cluster.restart("n1")
    assert cluster.get("k").value == changed


def test_an_entry_that_has_left_the_log_is_no_longer_watched(start, packed):
    body = indexed("Entry(key)", change="self.disk.log[0] = 1; await self.sleep(1); entry.key = 2")
    cluster = start(body, PLAIN, nodes=1)
    assert cluster.put("a", "v").ok
    packed.clear()
    assert cluster.delete("a").ok
    assert packed == [int]


@pytest.mark.long
@pytest.mark.parametrize(("entry", "warnings"), [("{'key': key}", 1), ("Entry(key)", 0)])
def test_entries_that_each_save_must_pack_again_get_one_warning(start, capsys, entry, warnings):
    cluster = start(indexed(entry), PLAIN, nodes=1)
    for number in range(HELD_MANY + SLOW_SAVES + 10):
        assert cluster.put(str(number), "v").ok
        if number == HELD_MANY:
            assert not capsys.readouterr().err
    assert capsys.readouterr().err.count("Warning: n1 is slow. Each save packs") == warnings
