"""Which comparison the picture of the Merkle trees shows, and what it says. See test_merkle_accuracy.py."""

import re

import pytest
from msgspec.structs import replace

from kvlab.core.merkle import MerkleTree, hash_of
from kvlab.facts.merkle_exchange import comparison_of
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.animation import Film
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.tabs import data
from kvlab.lab.tabs.build_view import view_of
from kvlab.script.parse import ScriptError
from kvlab.script.run import config_of, run_scenario
from kvlab.script.validate import validated
from kvlab.services.exchange_report import Census, ExchangeReport
from kvlab.trace import events as e
from tests.helpers.worlds import run_in
from tests.lab.filming import drawn, frames, painted, picture
from tests.lab.headless_lab import Reader, demo_steps
from tests.lab.sample_events import births, model_of, panel

pytestmark = pytest.mark.long

FILL = "load 1000/s for 50ms fill=cart: value=milk"
MISS = ("partition n3 | others", "put cart:42 bread", "wait 200ms", "heal", "wait 3s")


def after(*lines, **settings):
    """Return a reader of three servers, who has watched these lines."""
    with Reader(9, **{"nodes": 3, "gossip_ms": 400} | settings) as reader:
        for line in lines:
            reader.do(line)
        reader.watch()
    return reader


def test_the_tour_goes_down_one_level_with_each_press_and_ends_with_the_count():
    with Reader(9) as reader:
        screens = [reader.enter() and drawn(reader.film) for _ in range(12)]
    assert "✓ were equal: 1,000 keys not sent" in screens[1]
    assert "✗ differed: somewhere in 1,000 keys" in screens[3]
    assert [len(re.findall(r"level \d", screen)) for screen in screens[3:8]] == [0, 1, 2, 3, 3]
    assert "Found 1 key: cart:42" in screens[7]
    assert re.search(r"sent 49 hashes \+ 1 key █+ 807 bytes", screens[7])
    assert re.search(r"instead of all 1,000 keys █+ 23,893 bytes", screens[7])
    assert "Found 20 keys: cart:1 cart:2" in screens[8]
    assert "$130 of $100 spent" in screens[11]


def test_the_demo_shows_one_cart_among_those_of_its_tree():
    screens = {said: "\n".join(painted(scene, (100, 20)).text()) for said, scene in demo_steps(9)}
    (count,) = (screen for said, screen in screens.items() if "All other carts" in said)
    assert "Found 1 key: cart:42" in count
    assert "keys, those on n2 n3 n4" in count
    (wiped,) = (screen for said, screen in screens.items() if "all its keys" in said)
    assert "differ" not in wiped


def test_the_count_says_why_more_keys_were_sent_than_differ():
    twenty = "load 1000/s for 20ms fill=cart: value=eggs"
    reader = after("load 1000/s for 1s fill=cart: value=milk", MISS[0], twenty, *MISS[2:], "show trees of n3")
    assert "497 hashes + 23 keys" in drawn(reader.film)
    assert "to find 20 keys among the 23 left to search. That took" in reader.said[-1]


def test_each_part_fits_each_window_and_needs_no_unicode():
    film = after(FILL, *MISS).film
    for part in ("", *e.TREE_PARTS):
        film.show(e.Shown(0.0, "", "trees", b"", part))
        for size in ((60, 14), (80, 19), (96, 16), (120, 34)):
            rows = painted(scene_of(film), size).text()
            assert max(map(len, rows)) < size[0], rows
            assert re.search("left to search|instead of all|somewhere in", "".join(rows)), rows
            assert "?" not in drawn(film, size, Theme(color=False, ascii=True))


def test_the_picture_waits_for_the_next_comparison_and_says_if_none_will_come():
    reader = after(FILL, *MISS, "partition n3 | others", "show trees of n3 part=next", "wait 2s")
    assert "? not compared yet" in drawn(reader.film)
    assert "Wait until two of them compare" in reader.said[-1]
    off = after("show trees", antientropy=False)
    assert "antientropy is off" in drawn(off.film)
    assert "antientropy is off" in off.said[-1]


def test_a_key_chooses_the_trees_of_its_range():
    model = after(FILL, "kill n3", "restart n3", "wait 4s", nodes=5).model
    ranges = {comparison_of(model, e.Shown(0, "", "trees", key)).replicas for key in (b"cart:42", b"card:7")}
    assert ranges == {("n2", "n3", "n4"), ("n1", "n2", "n3")}


def test_the_last_difference_stays_while_equal_trees_are_compared():
    reader = after(FILL, *MISS, "partition n2 | others", "put cart:7 eggs", "wait 200ms", "heal", "wait 6s")
    comparison = comparison_of(reader.model)
    assert (comparison.names, comparison.equal_since) == ((b"cart:7",), True)


def test_equal_trees_stand_still():
    seen = frames(9, "put cart:42 milk", "wait 8s", "show trees", "wait 3s", gossip_ms=400)
    assert len(set(seen[-10:])) == 1
    assert "✓ were equal: 1 key not sent" in seen[-1]


def test_trees_of_an_earlier_ring_are_forgotten():
    """The same replicas have other keys now."""
    assert comparison_of(after(FILL, *MISS, "add n4").model) is None


@pytest.mark.parametrize(
    ("line", "now", "said"),
    [
        ("kill n3", "Now n3 is dead", "n3 is dead"),
        ("pause n3", "Now n3 is paused", "n3 is paused"),
        ("partition n3 | others", "Now they are cut apart", "The network is cut"),
        ("wait 6s", "Repaired later", "to find Ann's cart"),
    ],
)
def test_the_picture_says_what_has_become_of_the_two(line, now, said):
    reader = after(FILL, *MISS, "show trees", line)
    assert now in drawn(reader.film)
    assert said in reader.said[-1]


def test_a_comparison_is_told_in_the_past_because_a_replica_may_have_missed_a_write_since():
    reader = after("put cart:42 milk", "wait 3s", *MISS[:3], "show trees of n3")
    assert re.match(r"When n\d and n3 compared, they had the same top hash", reader.said[-1])
    for size in ((60, 14), (80, 19)):
        assert re.search("n3 compared.*Now they are cut apart.*✓ were equal", drawn(reader.film, size), re.S)


def test_a_difference_is_told_in_the_past_because_it_is_repaired_at_once():
    film = after("put cart:42 milk", *MISS).film
    for part in ("top", "level1", "level3"):
        film.show(e.Shown(0.0, "", "trees", b"", part))
        assert set(re.findall(r"differ\w*", sentence(film) + drawn(film))) == {"differed"}


def test_the_trees_make_way_for_a_write_and_return():
    seen = frames(9, "show trees", "put cart:42 milk", "wait 9s", nodes=3)
    assert any("saved" in frame for frame in seen)
    assert "top hash" in seen[-1]


def test_an_old_recording_has_only_crosses_and_counts():
    """It names the first eight leaf buckets. Of all others, we can't know that they were equal."""
    old = e.Exchanged(900, "n4", "n2", 4, 25, 25, 9500, (1, 13, 23, 25), (0x123, 0x127, 0x1F0, 0x500))
    film = Film(model_of(births(), stage=9))
    film.show(old)
    film.show(e.Shown(901, "", "trees"))
    rows = drawn(film).splitlines()
    marks = [rows[y + 3] for y, row in enumerate(rows) if row.lstrip().startswith("level")]
    places = [[(x - 16) // 4 for x, char in enumerate(row) if char == "✗"] for row in marks]
    assert places == [[1, 5], [2, 15], [3, 7]]
    assert "✓" not in "".join(rows)
    assert all(count in "".join(rows) for count in ("208 hashes", "23 differ", "593 hashes: 9,500 bytes"))
    assert sentence(film) == "n2 and n4 needed 593 hashes to find 25 keys. That took 9,500 bytes."


def test_the_data_tab_has_hashes_in_a_large_window_also_with_many_keys():
    view = replace(view_of(after(FILL, *MISS).model), tab="data")
    text = "\n".join(panel(data.draw, (120, 34), replace(view, keys=(view.copies,) * 50)))
    assert re.search(r"16 hashes +n\d( +[0-9a-f]{4}){16}", text)
    assert "KEYS" in text


def test_an_exchange_counts_no_keys_while_nothing_watches(monkeypatch):
    monkeypatch.setattr(ExchangeReport, "event", None)  # a call would be a fault of the node
    scenario = validated("\n".join(["cluster stage=9 nodes=3", FILL, *MISS, "expect cart:42 at n3 = bread"]))
    assert run_in("sim", config_of(scenario), lambda world: run_scenario(scenario, world)).holds


def test_a_census_counts_only_the_leaves_that_have_changed():
    tree, census, read = MerkleTree(), Census(), []
    for i in range(100, 400):
        tree.update(b"cart:%d" % i, hash_of(b"milk"))
    assert census.below(tree, 0, 0) == (300, 300 * (8 + 16))
    tree.update(b"cart:100", None)
    tree.update(b"cart:7", hash_of(b"milk"))
    assert tree.root
    entries, tree.entries = tree.entries, lambda leaf: read.append(leaf) or entries(leaf)
    assert census.below(tree, 0, 0) == (300, 300 * (8 + 16) - 2)
    assert set(read) <= {tree.bucket(b"cart:100"), tree.bucket(b"cart:7")}


def test_the_servers_picture_says_how_to_get_to_the_trees():
    assert "o shows the trees" in picture(9, "put cart:42 milk")
    assert "Trees are off" in picture(9, "put cart:42 milk", antientropy=False)


@pytest.mark.parametrize(
    ("words", "error"), [("part=level4", "Their parts are next, top, level1"), ("of n9", "n9")]
)
def test_an_unknown_part_or_node_is_refused(words, error):
    with pytest.raises(ScriptError, match=error):
        validated(f"cluster stage=9\nshow trees {words}\n")
