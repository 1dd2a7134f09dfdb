"""The sentence next to each result says what the search may do, and no more."""

from contextlib import closing

import pytest
from msgspec.structs import replace

from kvlab.game.defense.configuration import Configuration
from kvlab.game.defense.fault_model import fault_model_of
from kvlab.game.defense.requirement_check import finding_on
from kvlab.game.level import Allowed, May
from kvlab.game.level.move_kinds import KINDS
from kvlab.game.move_history import Game
from tests.game.builtin_levels import ANSWERS, level

SERVERS = ("n1", "n2", "n3", "n4")
N1 = Allowed(("n1",))


def words(**changes):
    return fault_model_of(replace(level("5"), **changes), SERVERS)


def test_level_without_faults_says_what_it_takes_for_granted():
    assert words().split("; ") == [
        "one write at n2, then one read at n2",
        "messages in any order, but no timeout",
        "clocks are right",
        "no other fault",
    ]


@pytest.mark.parametrize(
    ("changes", "said", "not_said"),
    [
        ({"may": May(wait=2)}, "two seconds of waiting; messages in any order;", "timeout"),
        ({"may": May(lose=12, later=False)}, "; 12 lost messages;", "restarts"),
        ({"may": May(kill=Allowed(SERVERS, 2))}, "; two deaths; restarts;", "heal"),
        ({"may": May(kill=N1, repair=False, later=False)}, "one death (n1) before that;", "restarts"),
        ({"may": May(cut=N1), "inbox": ()}, "(n1) before a request; the network may heal; no late", "order"),
        ({"may": May(slow=N1), "inbox": ()}, "no other late message", "no late"),
        ({"may": May(snip=1), "inbox": (), "customers": {}}, "one cut cable; the network may", "request"),
        ({"may": May(skew=N1)}, "one wrong clock (n1)", "clocks are right"),
        ({"setup": ("wait 1s", "skew n1 1s")}, "after `skew n1 1s`;", "clocks are right"),
        ({"inbox": ("Keep",)}, "Keep messages in any order", "; messages"),
        ({"customers": {"ann": ([f"get a via {node}" for node in SERVERS],)}}, "one read;", " at "),
        (
            {"customers": {"ann": ("del a",), "ben": ("get a",)}},
            "first living server; Ben: one read",
            "write",
        ),
    ],
)
def test_sentence_follows_the_level(changes, said, not_said):
    assert said in words(**changes)
    assert not_said not in words(**changes)


@pytest.mark.parametrize("kind", ["kill", "slow", "skew"])
def test_sentence_depends_on_the_row_of_a_kind_and_not_on_its_name(kind, monkeypatch):
    expected = words(may=May(**{kind: N1}), inbox=())
    monkeypatch.setitem(KINDS, "wipe", KINDS[kind])
    assert words(may=May(wipe=N1), inbox=()) == expected


def test_each_move_that_a_level_can_allow_has_its_words():
    counted = {kind for kind, declared in KINDS.items() if declared.counted_as}
    assert set(May.__struct_fields__) - counted == {"look", "repair", "later"}


@pytest.mark.parametrize("name", ANSWERS)
def test_sentence_names_exactly_the_faults_that_are_moves(name):
    defense = level(name).defense
    for requirement in (*defense.wishes, *(extra for boss in defense.rounds for extra in boss.extras)):
        with closing(Game(Configuration.first(level(name)).level_for(requirement))) as game:
            sentence = fault_model_of(game.level, game.board().model.nodes)
        named = {
            kind for kind, one in KINDS.items() if any(noun in sentence for noun in one.counted_as or ())
        }
        assert named == {move.kind for move in game.position.moves} - {"errand"}


def test_green_mark_names_no_fault_that_the_search_could_not_make():
    may = May(lose=3, cut=Allowed(("n2", "n4"), 2), repair=False)
    requirement = replace(level("5").defense.wishes[0], inbox=(), may=may)
    finding = finding_on(Configuration.first(level("5")), requirement)
    assert finding.mark.state == "held"
    assert "at n3; one server cut off (n2 or n4) before a request; no late" in finding.fault_model


def test_write_that_a_later_one_has_replaced_is_not_lost():
    [extra] = level("4").defense.rounds[0].extras
    customers = {"ann": ("put cart:42 bread", "get cart:42"), "ben": ("put cart:42 milk",)}
    assert (
        finding_on(Configuration.first(level("4")), replace(extra, customers=customers, may=May())).attack
        is None
    )


CUT, PUT = "partition n2 | others", "begin put cart:42 bread via n2 as ann"


@pytest.mark.parametrize(
    ("w", "moves", "is_lost"),
    [("1", [CUT, PUT, "kill n2"], True), ("1", [CUT, PUT], False), ("2", [CUT, PUT, "kill n2"], False)],
)
def test_write_is_lost_only_after_an_ok_and_without_a_hint(w, moves, is_lost):
    [extra] = level("8").defense.rounds[-1].extras
    with closing(Game(Configuration(level("8"), ("on", w)).level_for(extra))) as game:
        for line in (*moves, "begin get cart:42 via n1 as ann"):
            game.make(game.find(line))
    assert game.position.won is is_lost
