"""The board's picture of a chapter shows what the nodes have, and the broken promise is marked."""

import pytest
from msgspec.structs import replace

from kvlab.core.hashing import RING_SIZE
from kvlab.game.controller import GameController, solved
from kvlab.game.move_history import Game
from tests.game.builtin_levels import ALL, after, level
from tests.game.levels_with_other_faults import CUT, faulty_view, view_after


def sketch(name, moves):
    return after(name, *level(name).solution[:moves]).position.picture.sketch


def test_ring_shows_where_a_spare_server_lands():
    before, game = sketch("3", 0), after("3", "add n8")
    real = game.board().attempt.world.host("n1").node.transfer.placement.ring.tokens()
    now = game.position.picture.sketch
    assert now.tokens == tuple((round(point / RING_SIZE, 3), node) for point, node in real)
    assert set(now.tokens) - set(before.tokens) < set(before.spare)
    assert ([token.node for token in before.spare], now.spare, now.zones) == (["n4", "n8", "n6"], (), {})
    order = "n4 (if you add it), Ben's cart, n8 (if you add it), Ann's cart, n1, n2, n3, n6 (if you add it)"
    assert before.in_words == (f"Clockwise from 0, the ring has: {order}.",)


@pytest.mark.parametrize("name", ["3", "4"])
def test_nothing_tells_where_a_cart_is_until_the_game_is_over(name):
    *playing, last = (position.picture for position in solved(level(name)).positions)
    for picture in playing:
        assert all(card.hidden and not card.values and "replica" not in card.role for card in picture.servers)
        assert not any(cart.walk or cart.replicas for cart in picture.sketch.carts)
        assert "store" not in picture.said
    assert not any(card.hidden for card in last.servers)


def test_in_the_end_the_cards_and_the_walk_show_the_carts():
    picture = solved(level("3")).position.picture
    assert [(card.values, card.notes) for card in picture.servers] == [
        ((), ("had Ann's cart",)), ((), ()), ((), ()), (("Ben's cart",), ()),
    ]  # fmt: skip
    ring = sketch("4", 4)
    (cart,) = ring.carts
    assert ([token.node for token in cart.walk], cart.replicas) == (
        ["n3", "n4", "n1", "n2"],
        ("n3", "n4", "n2"),
    )
    assert (ring.zones["n1"], ring.zones["n4"], ring.dead) == ("z1", "z1", ("n2", "n3", "n4"))


@pytest.mark.long
def test_overlap_has_the_customers_requests_and_not_those_of_the_setup():
    groups = [
        (one.confirmed, one.answered, one.both) for one in (sketch("5", moves) for moves in (0, 2, 4, 5))
    ]
    assert groups == [
        ((), (), None),
        (("n1",), (), None),
        (("n1",), ("n3",), None),
        (("n1",), ("n3", "n4"), ()),
    ]
    assert sketch("5", 5).in_words[-1] == "In both groups: no replica."


def test_clocks_stand_side_by_side():
    clocks = sketch("6", 5)
    assert [(one.value, one.counts, one.ahead, one.stays) for one in clocks.versions] == [
        ("milk", ("3", "0"), (True, False), True),
        ("bread,eggs,milk", ("2", "1"), (False, True), True),
    ]
    assert (clocks.names, clocks.signs, clocks.verdict) == (("n1", "n3"), ((">", "<"),), "neither dominates")
    assert [(one.ahead, one.stays) for one in sketch("6", 1).versions] == [((False,), False), ((True,), True)]


def test_pruned_clock_lacks_the_name_that_it_has_forgotten():
    assert sketch("6b", 5).in_words == (
        "milk has the clock n1:2 n3:2 n4:1 n5:0.",
        "bread has the clock n1:2 n3:2 n4:0 n5:1.",
        "Neither dominates.",
    )


@pytest.mark.long
@pytest.mark.parametrize("moves", [0, 3, 4])
def test_heartbeats_are_the_rows_of_the_nodes_tables(moves):
    game = after("7", *level("7").solution[:moves])
    world = after("7", *level("7").solution[:moves]).board().attempt.world
    beats = game.position.picture.sketch.beats
    assert len(beats) == 20
    for beat in beats:
        table = world.host(beat.node).node.members
        (row,) = [row for row in table.table() if row.node == beat.about]
        assert (beat.heartbeat, beat.belief) == (row.heartbeat, table.belief(beat.about))
        assert beat.age_ms == pytest.approx(row.age_ms, abs=2)


@pytest.mark.long
def test_cable_can_be_clicked_only_while_its_cut_is_offered():
    play = GameController(level("7"))
    cables = play.view().picture.sketch.cables
    assert [cable.ends for cable in cables if cable.cut] == [("n1", "n4"), ("n2", "n4"), ("n3", "n5")]
    assert all(bool(cable.offer) != cable.cut for cable in cables)
    play.choose(cables[0].offer)
    play.choose(cables[1].offer)
    assert not any(cable.offer for cable in play.view().picture.sketch.cables)
    assert play.view().picture.servers == ()


def test_hint_is_at_the_first_stand_in():
    hints = sketch("8", 2)
    assert (set(hints.replicas), hints.stand_ins[0]) == ({"n1", "n3", "n4"}, "n2")
    kept = {(hint.keeper, hint.owner, hint.value) for hint in hints.hints}
    assert kept == {("n2", "n3", "bread"), ("n5", "n4", "bread")}


def test_wiped_replica_has_no_top_hash():
    (before,), (now,) = sketch("9b", 0).rows[0], sketch("9b", 1).rows[0]
    top = before.hashes[0]
    assert (len(top), before.hashes, now.hashes, now.offer) == (3, (top,) * 3, ("", top, top), "")


BROKEN = {
    "1": ("Ann", "Ann heard ok for milk, but then read nothing."),
    "2": ("Ben", "Ben read $40, but then read $100."),
    "3": ("Ann", "Ann heard ok for milk, but now her cart is gone."),
    "4b": ("", "n1 and n4 have bread, but n3 has milk, forever."),
    "5b": ("Ben", "Ben read bread, but then read milk."),
    "6": ("Ann", "Ann took the eggs out and heard ok, but they are back."),
    "7": ("", "n4 is alive, but n1 has marked it as failed."),
    "10": ("Ben", "Ann heard ok for $40, but Ben read $100."),
    "zombie": ("Ben", "Ann heard ok for the delete, but Ben read milk."),
}


@pytest.mark.long
@pytest.mark.parametrize("name", ALL)
def test_only_a_win_names_the_broken_promise_and_marks_the_wrong_read(name):
    *playing, won = (position.picture for position in solved(level(name)).positions)
    assert not any(picture.broken for picture in playing)
    wrong = [one.name for one in won.customers for errand in one.errands if errand.state == "wrong"]
    assert ", but " in won.broken
    assert len(wrong) == (0 if level(name).is_judged_at_rest or name == "7" else 1)
    if name in BROKEN:
        assert ("".join(wrong), won.broken) == BROKEN[name]


def test_lost_game_marks_nothing():
    picture = after(
        "1", "begin put cart:42 milk via n1 as ann", "begin get cart:42 via n1 as ann"
    ).position.picture
    assert ([errand.state for errand in picture.customers[0].errands], picture.broken) == (["ok", "ok"], "")


def test_read_from_before_the_ok_isnt_called_wrong():
    lines = ["get cart:42 via n1", "put cart:42 milk via n1"]
    game = Game(replace(level("1"), customers={"ben": (lines[0],), "ann": (lines[1], lines[0])}))
    ben, ann = (f"begin {lines[0]} as {name}" for name in ("ben", "ann"))
    for line in (ben, f"begin {lines[1]} as ann", "kill n1", "restart n1", ann):
        game.make(game.find(line))
    assert [one.errands[-1].state for one in game.position.picture.customers] == ["ok", "wrong"]


@pytest.mark.long
def test_heartbeats_in_words_have_each_age_and_the_cut_cables():
    words = sketch("7", 3).in_words
    assert words[3] == "The age of n4's last heartbeat: 1.0 s at n1, 1.0 s at n2, 1.0 s at n3, 1.0 s at n5."
    assert words[-1] == "Cut cables: n1-n4, n2-n4, n3-n4, n3-n5, n4-n5."


def test_two_carts_on_one_server_are_called_siblings():
    said = after("6", *level("6").solution[:6]).position.picture.said
    assert said == "n1 stores milk and bread,eggs,milk as siblings."


def test_a_partition_cuts_the_cables_between_its_sides():
    cables = faulty_view("7b", CUT).picture.sketch.cables
    assert [cable.ends for cable in cables if cable.cut] == [("n1", "n3"), ("n2", "n3"), ("n3", "n4")]


@pytest.mark.long
def test_the_overlap_names_its_write_and_its_read_if_there_are_others():
    assert view_after("5", *level("5").solution).picture.sketch.caption == ""
    sketch = view_after("5b", *level("5b").solution).picture.sketch
    assert sketch.caption == "The marks are for Ann's write of bread and Ben's last read."
    assert sketch.caption in sketch.in_words


def test_a_second_write_takes_the_marks_of_the_first_away():
    customers = {
        "ann": ("put cart:42 eggs via n2", "get cart:42 via n2"),
        "ben": ("put cart:42 bread via n2",),
    }
    first = "begin put cart:42 bread via n2 as ben", "deliver Keep from n2 to n1"
    assert view_after("5", *first, customers=customers).picture.sketch.confirmed == ("n1",)
    sketch = view_after(
        "5", *first, "begin put cart:42 eggs via n2 as ann", customers=customers
    ).picture.sketch
    assert (sketch.confirmed, sketch.caption) == ((), "The marks are for Ann's write of eggs.")


def test_a_ring_whose_cart_is_written_shows_its_values_in_the_end():
    customers = {"ann": ("put cart:42 bread via n1", "get cart:42 via n1")}
    lines = [f"begin {errand} as ann" for errand in customers["ann"]]
    cards = view_after("4", *lines, customers=customers).picture.servers
    assert {card.values for card in cards} == {(), ("bread",)}


@pytest.mark.parametrize("is_watched", [False, True])
def test_only_a_game_that_you_play_hides_its_carts(is_watched):
    game = Game(level("4"), is_watched=is_watched)
    game.close()
    assert {card.hidden for card in game.position.picture.servers} == {not is_watched}
