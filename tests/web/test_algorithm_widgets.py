"""The figures without a cluster show what the store's own code does, and say the right numbers."""

from __future__ import annotations

import json
from itertools import combinations
from pathlib import Path
from typing import Any

import pytest

from kvlab.core.hashing import token
from kvlab.core.merkle import hashes_expected
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.messages import Member, NodeId, RingSpec
from kvlab.web.algorithm_widgets.gossip_spread import spread
from kvlab.web.figures import BANKS
from kvlab.web.json_api import ask

ROOT = Path(__file__).parents[2]
FIGURES = ["three_slots", "moved_keys", "virtual_nodes", "three_copies", "overlap", "rumor", "trees"]


def begin(figure: str) -> Any:
    return json.loads(ask(figure, "begin"))


def ring(servers: int, vnodes: int) -> Ring:
    return Ring(RingSpec(1, tuple(Member(NodeId(f"n{i + 1}")) for i in range(servers)), vnodes))


@pytest.mark.long
@pytest.mark.parametrize("figure", [*FIGURES, *BANKS])
def test_a_recording_is_what_the_store_says_today(figure: str) -> None:
    recorded = (ROOT / f"docs/live/figures/recordings/{figure}.json").read_text(encoding="utf-8")
    assert json.loads(recorded) == begin(figure), "run `python -m kvlab.web.publish.stills`"


@pytest.mark.long
@pytest.mark.parametrize("figure", FIGURES)
def test_a_lesson_shows_the_figure_and_its_still(figure: str) -> None:
    folder = ROOT / "chapters" / begin(figure)["chapter"]
    lesson = (folder / "lesson.md").read_text(encoding="utf-8")
    assert f'data-figure="{figure}"' in lesson
    assert f"]({figure}.svg)" in lesson
    assert (folder / f"{figure}.svg").is_file()


@pytest.mark.long
def test_a_fifth_server_moves_most_keys_by_remainder_and_a_fifth_on_the_ring() -> None:
    first = begin("moved_keys")
    keys = sorted([b"key:%d" % i for i in range(first["keys"])], key=token)
    remainder, circle = first["ways"]
    four, five = ring(4, 64), ring(5, 64)
    assert remainder["moved"][1] == sum(token(key) % 4 != token(key) % 5 for key in keys) == 8053
    assert circle["moved"][1] == sum(four.owner(key) != five.owner(key) for key in keys) == 2019
    assert [f"n{owner}" for owner in circle["owners"][1]] == [five.owner(key) for key in keys]
    assert "8,053 keys moved to another server" in remainder["said"][1]
    assert "2,019 keys moved, all of them to n5" in circle["said"][1]


def test_the_sentence_names_the_server_with_the_largest_share_of_the_ring() -> None:
    rings = {one["vnodes"]: one for one in begin("virtual_nodes")["rings"]}
    for vnodes, shown in rings.items():
        shares = ring(3, vnodes).shares()
        largest = max(shares, key=lambda node: shares[node])
        assert f"{largest} owns {shares[largest]:.0%} of the ring" in shown["said"]
        assert shown["shares"] == {node: round(100 * share) for node, share in shares.items()}
    assert rings[1]["shares"]["n1"] == 78


def test_the_cart_walks_to_the_next_token_of_each_ring() -> None:
    for shown in begin("virtual_nodes")["rings"]:
        walk = shown["walk"]
        assert walk["from"] == pytest.approx(0.417, abs=0.001)
        assert [walk["to"], walk["node"]] == next(one for one in shown["tokens"] if one[0] > walk["from"])
        assert walk["node"] == ring(3, shown["vnodes"]).owner(b"cart:42")


def test_three_tokens_can_be_on_two_servers_but_the_store_chooses_three() -> None:
    first = begin("three_copies")
    circle = ring(5, 8)
    assert first["rule"] == Placement(circle, 3).replicas(b"cart:42")
    assert first["naive"] == [
        node for node, _ in zip(circle.clockwise(circle.slot(b"cart:42")), "123", strict=False)
    ]
    assert len(set(first["naive"])) == 2
    for way in ("naive", "rule"):
        for down in combinations(first["servers"], 2):
            lost = set(first[way]) <= set(down)
            assert ("is lost" in first["killed"][way][" ".join(down)]) == lost, (way, down)


def hits(first: Any, products: list[str]) -> int:
    """Read these products, and count how often the cache had them."""
    state, found = "", 0
    for product in products:
        read = first["reads"][state][product]
        state, found = read["then"], found + read["hit"]
    return found


def test_three_products_in_turn_hit_the_cache_and_four_never_do() -> None:
    first = begin("three_slots")
    assert hits(first, ["milk", "bread", "eggs"] * 100) == 297
    assert hits(first, ["milk", "bread", "eggs", "butter"] * 75) == 0
    assert {len(state.split()) for state in first["reads"]} == {0, 1, 2, 3}


def test_the_cache_takes_as_long_as_the_lesson_says() -> None:
    first = begin("three_slots")
    lesson = (ROOT / "chapters/01_hashmap/lesson.md").read_text(encoding="utf-8")
    assert f"If the dictionary took one second, the disk would take {first['times']['miss']}." in lesson


def test_a_read_misses_the_bread_only_where_r_and_w_are_not_more_than_n() -> None:
    missed = set()
    for groups, end in begin("overlap")["ends"].items():
        wrote, read = (group.split() for group in groups.split("|"))
        assert end["found"] == bool(set(wrote) & set(read))
        if not end["found"]:
            missed.add((len(wrote), len(read)))
            assert "bread is missing" in end["said"]
    assert missed == {(1, 1), (1, 2), (2, 1)}


@pytest.mark.long
def test_ten_times_the_servers_need_only_a_few_more_rounds() -> None:
    rounds = {run["servers"]: run["rounds"] for run in begin("rumor")["runs"]}
    assert rounds == {10: 3, 100: 7, 1_000: 9, 10_000: 11}
    usual = sorted(max(spread(100, seed)[0]) for seed in range(9))[4]
    assert abs(usual - rounds[100]) <= 1, "the recorded run is an unusual one"


@pytest.mark.long
def test_forty_nine_hashes_find_a_changed_key_and_a_lost_disk_needs_all() -> None:
    first = begin("trees")
    assert first["equal"]["compared"] == [1]
    assert first["changed"]["compared"] == [1, 17, 33, 49]
    assert first["changed"]["compared"][-1] == hashes_expected(differing=1)
    assert ["key:4711", "differs"] in first["changed"]["keys"]
    assert all(sum(one != other for one, other in level) == 1 for level in first["changed"]["levels"])
    assert first["wiped"]["compared"][-1] == 1 + 16 + 16**2 + 16**3
    assert "4,369 hashes" in first["wiped"]["said"][1]
