"""A cluster that has restored its load must play like one that has run it."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from kvlab.game import simulated_cluster
from kvlab.game.controller import solved
from kvlab.game.fix_replay import with_cure
from kvlab.game.move_history import Game
from kvlab.game.simulated_cluster import Board
from tests.game.builtin_levels import level

pytestmark = pytest.mark.long

SMALL_LOAD = "load 10000/s for 2ms fill=cart: value=eggs"


def pictures(of, lines):
    with closing(Game(of)) as game:
        for line in lines:
            game.make(game.find(line))
        return [position.picture for position in game.positions]


def operations(of, cluster=""):
    with closing(Board(of, cluster)) as opened:
        return len(opened.attempt.session.history)


def test_level_9_and_its_cure_write_the_carts_only_once():
    nine = level("9")
    operations(nine)
    assert operations(nine) == operations(nine, nine.cure.cluster) == 3


@pytest.mark.parametrize(
    ("setup", "lines"),
    [
        (level("9").setup, [*level("9").solution[:-1], "wait 1s", "wait 1s", level("9").solution[-1]]),
        ((SMALL_LOAD, "wait 5ms", "put cart:1 milk", "put cart:99 milk"), ["show trees of top"]),
    ],
)
def test_a_restored_cluster_shows_the_same_hashes_and_repairs(setup, lines, monkeypatch):
    of = replace(level("9"), setup=setup)
    operations(of)
    restored = pictures(of, lines)
    monkeypatch.setattr(simulated_cluster, "run_setup", lambda attempt, scenario: attempt.run(scenario.lines))
    assert restored == pictures(of, lines)


@pytest.mark.parametrize("settings", ["w=2", "w=3 durable=on"])
def test_a_load_that_leaves_more_than_copies_behind_runs_each_time(settings):
    of = replace(level("9"), cluster=f"stage=9 nodes=3 n=3 {settings}", setup=(SMALL_LOAD,))
    assert operations(of) == operations(of) == 20


def test_a_load_that_also_reads_runs_each_time():
    of = replace(level("9"), setup=("load 10000/s for 2ms",))
    assert operations(of) == operations(of) == 20


def test_the_cure_names_its_own_hashes_and_leaves_n2_with_the_old_cart():
    _, first, *_, last = with_cure(solved(level("9"))).pictures
    assert " and ".join(first.sketch.rows[0][0].hashes) in first.said
    assert last.customers[0].errands[0].text == "read bread"
    assert len(set(last.sketch.rows[-1][0].hashes)) == 2
