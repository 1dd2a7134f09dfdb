"""Each case's level: only its bug wins it, and the marks in its code are true."""

import gc
import weakref

import pytest
from msgspec.structs import replace

from kvlab.course.catalog import our_cases
from kvlab.game.controller import GameController, solved
from kvlab.game.level import level_of
from kvlab.game.move_history import Game
from kvlab.game.node_variables import in_words, with_short_times
from kvlab.game.saved.verify import replayed
from kvlab.game.source_view import code_of
from kvlab.script.parse import parse
from tests.cases.repairs import RIGHT, repaired
from tests.game.random_games import random_game
from tests.helpers.seeds import each_seed

CASES = our_cases()
each_case = pytest.mark.parametrize("case", CASES)


def level(case):
    return level_of(CASES[case])


def text_of(code, number):
    return "".join(word.text for word in code.lines[number - 1])


@pytest.mark.long
@pytest.mark.corpus(chapter="case")
@each_case
def test_solution_wins_with_its_last_move(case):
    game = solved(level(case))
    assert [position.won for position in game.positions] == [False] * game.level.par + [True]
    assert game.position.seen


@pytest.mark.long
@pytest.mark.corpus(chapter="case")
@each_case
@each_seed(10)
def test_no_random_game_wins_against_a_repair(case, seed, tmp_path):
    """So each win shows the bug. A repair with the starter's messages can stand in for it."""
    (tmp_path / CASES[case].piece).write_text(repaired(case, next(iter(RIGHT[case].values()))))
    right = replace(level(case), folder=str(tmp_path))
    games = [random_game(right, f"{seed} {count}") for count in range(6)]
    assert [game.scenario() for game in games if game.position.won] == []


@pytest.mark.long
@pytest.mark.corpus(chapter="case")
@each_case
@each_seed(10)
def test_random_games_show_what_is_true_and_their_files_get_the_same_verdict(case, seed):
    for count in range(4):
        game = random_game(level(case), f"{seed} {count}")
        assert replayed(game.level, parse(game.scenario())).became is game.position.verdict.became


@pytest.mark.long
@pytest.mark.corpus(chapter="case")
@each_case
def test_some_random_games_are_lost(case):
    assert not all(random_game(level(case), seed).position.won for seed in range(30))


@each_case
def test_code_is_the_starter(case):
    code = Game(level(case)).code
    assert code.file == CASES[case].piece
    assert [text_of(code, at + 1) for at in range(len(code.lines))] == CASES[case].starter_text.splitlines()


@pytest.mark.long
@pytest.mark.parametrize(
    ("case", "moves", "node", "line"),
    [
        ("stale-cache", 1, "n1", "return self.store.get(key)"),  # the last one of all
        ("stale-cache", 2, "n1", "self.store[key] = value"),  # it has changed a store
        ("stale-cache", 3, "n2", "self.cache.pop(key, None)"),  # the last one of the message's receiver
        ("all-gone", 3, "n3", "self.store.clear()"),
        ("moving-day", 4, "n3", "del self.store[key]"),
        ("two-disks", 1, "n2", "self.disk[key], self.store[key] = copy"),
        ("never-agree", 4, "n2", "if timestamp > self.disk.get(key, 0):"),
    ],
)
def test_mark_points_at_the_line_that_matters(case, moves, node, line):
    game = solved(level(case))
    ran = game.positions[moves].picture.ran
    assert (ran.node, text_of(game.code, ran.line).strip()) == (node, line)


@pytest.mark.long
def test_only_the_lines_of_the_last_move_are_marked_also_after_an_undo():
    game = solved(level("stale-cache"))
    straight = game.positions[5].picture.ran
    assert [text_of(game.code, line).strip() for line in straight.lines] == [
        "value = await self.call(DATABASE, self.read, key)",
        "self.cache[key] = value",
        "return value",
    ]
    game.go_back_to(4)
    game.make(game.find(game.level.solution[4]))
    assert game.position.picture.ran == straight


def test_garbage_of_an_earlier_game_is_not_collected_while_lines_are_noted():
    with Game(level("never-agree")).board().line_watch.watching():
        assert not gc.isenabled()
    assert gc.isenabled()


@pytest.mark.long
def test_game_is_freed_although_its_methods_still_wait():
    watch = weakref.ref(solved(level("zombie")).board().line_watch)
    Game(level("zombie"))  # sys.modules keeps the design of the latest game
    gc.collect()
    assert watch() is None


@pytest.mark.long
def test_no_line_is_marked_at_the_start_or_after_a_kill_and_a_restart_marks_only_methods():
    game = solved(level("zombie"))
    assert [position.picture.ran for position in game.positions[:2]] == [None, None]
    assert all(text_of(game.code, line).startswith("    ") for line in game.positions[6].picture.ran.lines)


@pytest.mark.long
@pytest.mark.parametrize(
    ("case", "moves", "said"),
    [
        (
            "stale-cache",
            3,
            "n2 gets \"forget('cart:42')\". At n2, no variable changes. A message waits at n3.",
        ),
        ("stale-cache", 5, 'n2 gets "returns \'milk\'". At n2, "cache" is now milk. Ben reads milk.'),
        ("two-disks", 1, "Ann writes milk to cart:8 at n3. n1 and n2 store milk. Ann hears ok for milk."),
        ("dropped-write", 1, "n1 starts again, with an empty disk."),
        ("two-owners", 5, 'A second passes. At n1, n2 and n4, "down" is now n3.'),
        ("two-owners", 7, "n1 answers (T+0, 'milk'). Ben reads milk."),
        ("zombie", 2, "Ann deletes cart:42 at n1. n1 and n2 store tombstone. Ann hears ok for the delete."),
        ("zombie", 3, "A second passes, and nothing happens to the data. It's now T+1008."),
        ("zombie", 6, "n3 runs again."),
    ],
)
def test_sentence_says_what_the_move_did(case, moves, said):
    assert solved(level(case)).positions[moves].picture.said == said


@pytest.mark.long
@pytest.mark.parametrize(
    ("case", "moves", "notes"),
    [
        ("stale-cache", 5, [(), ("cache: milk",), ()]),
        ("moving-day", 3, [("arcs: n1:mine",), ("arcs: n2:leaving",), ("arcs: n3:mine",)]),
        ("dropped-write", 2, [("version: T+12 bread n1:1",), *[("version: T+2 milk n1:2",)] * 2]),
        (
            "still-down",
            3,
            [("generation: T+100", "alive: n2"), ("generation: T+100", "alive: n1"), ("its disk has milk",)],
        ),
    ],
)
def test_cards_show_the_variables(case, moves, notes):
    """The one that decides comes first."""
    cards = solved(level(case)).positions[moves].picture.servers
    first = [
        [f"{one.label}: {one.words}"] if one and one.words else [] for one in (card.decides for card in cards)
    ]
    assert [(*decides, *card.notes) for decides, card in zip(first, cards, strict=True)] == notes
    assert any(first)


@pytest.mark.long
def test_roles_on_the_cards_are_what_the_code_computes():
    ring = Game(level("two-disks")).board().attempt.world.host("n1").node.yours
    slots = {
        node: [str(slot) for slot, owner in enumerate(ring.ring) if owner == node] for node in ring.nodes
    }
    assert level("two-disks").roles == {node: " ".join(["slots", *own]) for node, own in slots.items()}
    assert [ring.hash(key) % 16 for key in ("cart:42", "cart:7", "cart:8")] == [2, 8, 15]
    store = Game(level("two-owners")).board().attempt.world.host("n1").node.yours
    owners = [node for node, role in level("two-owners").roles.items() if role == "owner"]
    assert sorted(store.owners("cart:42")) == owners


@pytest.mark.long
def test_loss_says_that_a_read_came_before_the_ok():
    play = GameController(level("dropped-write"))
    play.choose("begin get cart:42 via n2 as ben")
    assert play.view().text.startswith(
        "Ann hasn't heard ok yet, and until then, a read may find the old value."
    )


@pytest.mark.long
def test_read_that_is_refused_is_told_as_an_error():
    game = solved(level("all-gone"))
    game.go_back_to(2)
    game.make(game.find("begin get cart:42 via n3 as ben"))
    error = "n1 answers everything with the error Failed('the primary is still starting')."
    assert game.position.picture.said == f"Ben asks n3. {error} Ben gets an error."
    assert game.position.picture.customers[1].errands[0].text == "got an error"


def test_first_errand_chooses_the_key_for_all():
    game = Game(level("two-disks"))
    game.make(game.find("begin put cart:7 milk via n3 as ann"))
    assert [move.label for move in game.position.moves if move.kind == "errand"] == ["Ben reads cart:7 at n3"]
    assert [card.name for card in game.position.picture.servers if card.values] == ["n1", "n4", "n5"]


@pytest.mark.parametrize(
    ("value", "words"),
    [
        (None, ""), (0, "0"), ({"n2": 1, "n1": 5}, "n1:5 n2:1"), ({"b", "a"}, "a b"), ((3, "milk"), "3 milk"),
        ([(1, "a"), (2, "b")], "1 a, 2 b"), ((("n1", 2), ("n3", 1)), "n1:2, n3:1"),
    ],
)  # fmt: skip
def test_value_in_words(value, words):
    assert in_words(value) == words


def test_only_a_time_of_day_gets_short():
    assert with_short_times("1192320000080.25, 1192319999000, 9192320000080") == "T+80, T-1000, 9192320000080"


def test_words_of_the_code_have_their_kinds(tmp_path):
    (file := tmp_path / "a.py").write_text('def get():\n\t"""One\n\tif"""\n\treturn "if"  # or\n')
    assert [[(word.text, word.kind) for word in line] for line in code_of(file, "a.py").lines] == [
        [("def", "keyword"), (" ", "plain"), ("get", "name"), ("():", "plain")],
        [("    ", "plain"), ('"""One', "comment")],
        [('    if"""', "comment")],
        [("    ", "plain"), ("return", "keyword"), (' "if"  ', "plain"), ("# or", "comment")],
    ]


@pytest.mark.long
def test_restart_tells_of_the_hint_that_is_handed_over():
    game = Game(level("two-owners"))
    for line in ("kill n3", "wait 1s", "begin put cart:42 bread via n2 as ann", "restart n3"):
        game.make(game.find(line))
    assert game.position.picture.said.startswith("n3 runs again. n3 stores bread, which n2 has sent.")


def test_harmless_message_that_changes_a_card_is_told():
    game = Game(replace(level("two-owners"), harmless=("keep",)))
    for line in game.level.solution[:3]:
        game.make(game.find(line))
    assert game.position.picture.said.endswith("other messages of that request arrive. n1 stores bread.")


def test_cards_of_a_case_have_the_roles_of_its_level():
    servers = Game(level("stale-cache")).position.picture.servers
    assert [server.role for server in servers] == ["database", "", ""]
