"""What a player can choose, and what becomes of a win."""

import re
import shutil
from functools import partial
from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.course import workspace
from kvlab.course.chapters import chapter
from kvlab.errors import UserError
from kvlab.game import move_history
from kvlab.game.controller import GameController, solved
from kvlab.game.level import Cure, level_of, read_level
from kvlab.game.saved.write import save_win
from tests.game.builtin_levels import level


def begun(number, **options):
    return GameController(level(number), **options)


def without_count(label):
    return re.sub(r" \(\d left\)", "", label)


def pick(play, *labels):
    for label in labels:
        view = play.view()
        (offer,) = [offer for offer in (*view.offers, *view.tools) if without_count(offer.label) == label][:1]
        play.choose(offer.id)
    return play.view()


def labels(view):
    return [offer.label for offer in view.offers]


WIN = "Ann writes milk at n1", "Kill n1", "Restart n1", "Ann reads at n1"


def test_win_says_why_and_hands_over_its_scenario():
    wins = []
    view = pick(play := begun(1, on_win=lambda text: wins.append(text) or "Saved."), *WIN)
    assert (view.phase, view.banner, view.saved) == (
        "won",
        "You broke it in 4 moves! That's par: ours takes 4 too.",
        "Saved.",
    )
    assert view.text == play.level.why
    assert wins == [play.game.scenario()]
    assert pick(play, "Undo").phase == "playing"
    assert play.has_won


def test_win_over_par_names_the_par():
    assert (
        pick(begun(1), "Kill n1", "Restart n1", *WIN).banner
        == "You broke it in 6 moves! Our solution takes 4: that's the par."
    )


def test_lost_game_says_what_the_customers_saw():
    view = pick(play := begun(1), "Ann writes milk at n1", "Ann reads at n1")
    assert (view.phase, play.has_won) == ("lost", False)
    assert view.text.startswith("Ann heard ok for milk, then read milk. So the store has kept its promise")
    assert labels(pick(play, "Undo a move")) == ["Ann reads at n1", "Kill n1"]


def test_message_that_still_waits_at_the_end_doesnt_win_the_game():
    milk = "Ann writes milk at n2", 'Repeat "store milk" at n1', 'Deliver "store milk" to n1'
    view = pick(
        begun("3b"), *milk, "Ann writes bread at n2", 'Deliver "store bread" to n1', "Ann reads at n2"
    )
    assert view.phase == "lost"


def test_read_that_waits_for_a_new_leader_says_so_and_its_answer_needs_no_second_proof():
    play = begun(10)
    *before, copy, again, read = play.level.solution
    for line in (*before, read):
        play.game.make(play.game.find(line))
    assert "A read waits until a leader has a majority" in play.view().picture.said
    play.choose(copy)
    play.choose(again)
    assert (play.view().phase, play.view().text) == ("won", play.level.why)


@pytest.mark.long
def test_game_ends_after_too_many_moves(monkeypatch):
    monkeypatch.setattr(move_history, "MOVES_MAX", 2)
    play = begun("7b")
    assert pick(play, "Let a second pass").phase == "playing"
    view = pick(play, "Let a second pass")
    assert view.phase == "lost"
    assert view.text.startswith("A game ends after 2 moves.")


def test_game_that_ends_while_a_customer_waits_says_why():
    lose = [
        label for node in ("n1", "n3") for label in ("Lose a message...", f'Lose "Ben\'s read" at {node}')
    ]
    play = begun("5b")
    pick(play, "Ann writes bread at n2", *(f'Deliver "store bread" to {node}' for node in ("n1", "n3", "n4")))
    view = pick(play, "Ben reads at n2", *lose, 'Deliver "Ben\'s read" to n4')
    assert view.text.startswith("You have no move left. Ann heard ok for bread. Ben is still waiting.")


def test_game_that_the_checker_cant_judge_doesnt_praise_the_store():
    view = pick(begun("6b"), "Cut a server off...", "Cut n1 off", "Ben reads at n2", "Let a second pass")
    assert view.text == "Ben got an error. That doesn't show a broken promise. Undo a move, or start again."


@pytest.mark.long
def test_slow_write_that_arrives_after_the_last_move_is_reported():
    view = pick(begun("7b"), "Make a server slow...", "Make n3 slow", "Ann writes bread at n1")
    assert view.picture.said.count("Then the network works for ten seconds. n3 stores bread.")
    assert "In the end, all replicas agree." in view.text


def test_dead_server_serves_no_customer():
    assert labels(pick(begun(1), "Kill n1")) == ["Restart n1"]


@pytest.mark.parametrize(
    ("number", "moves", "last"),
    [
        (1, ["Kill n1", "Restart n1", "Kill n1", "Restart n1"], "Kill"),
        ("3b", ["Ann writes milk at n2", 'Repeat "store milk" at n1'], "Repeat"),
        ("9b", ["Let a second pass"] * 4, "Let a second"),
        ("9b", ["Wipe a disk...", "Wipe the disk of n1", "Wipe a disk...", "Wipe the disk of n4"], "Wipe"),
    ],
)
def test_fault_is_offered_only_as_often_as_the_level_allows(number, moves, last):
    assert not [label for label in labels(pick(begun(number), *moves)) if label.startswith(last)]


def test_menu_has_the_moves_of_one_kind_and_counts_as_no_move():
    view = pick(play := begun(2), "Ann writes $40 at n2", "Lose a message...")
    assert (labels(view), view.moves) == (['Lose "store $40" at n1', 'Lose "store $40" at n3', "Back"], 1)
    assert not any(letter.offer for card in view.picture.servers for letter in card.inbox)
    assert pick(play, "Undo").moves == 1
    view = pick(play, "Lose a message...", 'Lose "store $40" at n1')
    assert view.picture.said == 'n1 will never get "store $40".'
    assert [len(card.inbox) for card in view.picture.servers] == [0, 0, 1]


def test_menu_says_how_many_of_its_moves_are_left():
    assert labels(pick(play := begun(4)))[0] == "Kill a server (3 left)..."
    assert labels(pick(play, "Kill a server...", "Kill n1"))[0] == "Kill a server (2 left)..."


def test_single_move_of_a_kind_needs_no_menu():
    view = pick(begun(2), "Ann writes $40 at n2", 'Deliver "store $40" to n3')
    assert labels(view) == ["Ben reads at n3", 'Deliver "store $40" to n1', 'Lose "store $40" at n1']


def test_click_on_a_letter_delivers_it_and_a_second_click_does_nothing():
    (letter,) = pick(play := begun(2), "Ann writes $40 at n2").picture.servers[0].inbox
    play.choose(letter.offer)
    play.choose(letter.offer)
    assert (play.view().moves, play.view().picture.servers[0].values) == (2, ("$40",))


def test_three_hints_come_before_the_solution_and_watching_it_is_no_win():
    play = begun(1, on_win=pytest.fail)
    for number, hint in enumerate(play.level.hints, start=1):
        assert pick(play, f"Tip {number}").hint == f"Tip {number} of 3: {hint}"
    view = pick(play, "Kill n1", "Solution", "Next step", "Next step", "Undo")
    assert (view.phase, view.banner, view.moves, view.hint) == (
        "solution",
        "The solution: step 1 of 4",
        1,
        "",
    )
    view = pick(play, *["Next step"] * 3)
    assert (view.text, view.picture.said) == (play.level.why, "Ann asks n1. Ann reads nothing.")
    assert labels(view) == ["Now do it yourself", "Back to your game"]
    assert labels(pick(play, "Back to your game")) == ["Restart n1"]
    assert not play.has_won


def test_hint_that_the_end_of_a_game_has_closed_comes_again():
    play = begun(1)
    assert pick(play, "Tip 1", "Ann writes milk at n1", "Ann reads at n1").hint == ""
    assert pick(play, "Start again", "Tip 1").hint.startswith("Tip 1 of 3")


def cured(cure):
    return GameController(replace(level_of(chapter(1)), cure=cure, defense=None))


def test_cure_plays_the_players_own_moves():
    play = cured(Cure("A file survives.", "durable=on", "Now it has a file.", "stage=1 durable=on"))
    view = pick(play, "Kill n1", "Restart n1", *WIN, "Try your attack on the cure: durable=on")
    assert (view.phase, view.banner) == ("cure", "Your attack on durable=on: step 0 of 6")
    assert view.rule == play.level.cure.rule != play.level.rule
    view = pick(play, *["Next step"] * 6)
    assert (view.banner, view.text) == ("With durable=on, your attack fails.", play.level.cure.text)
    assert view.picture.said == "Ann asks n1. Ann reads milk."
    assert pick(play, "Back to your game").phase == "won"


def test_cure_that_doesnt_work_isnt_praised():
    play = cured(Cure("It helps.", "seed=2", cluster="stage=1 seed=2"))
    view = pick(play, *WIN, "Try your attack on the cure: seed=2", *["Next step"] * 4)
    assert view.banner == "Your attack also works with seed=2."


def test_level_without_a_cure_says_so():
    view = pick(cured(Cure("This book has no cure.")), *WIN)
    assert (view.text.endswith("This book has no cure."), labels(view)) == (True, ["Play again"])


# -- saving --------------------------------------------------------------------------------------


def test_win_becomes_the_scenario_and_keeps_a_backup(tmp_path):
    mine = workspace.begin(tmp_path / "kv")
    file = mine.chapter_folder(chapter(1)) / "break.scenario"
    file.write_bytes(b"# mine \xff\r\n")
    play = begun(1, on_win=partial(save_win, mine, chapter(1)))
    saved = "Saved as chapters/01_hashmap/break.scenario."
    assert pick(play, *WIN).saved == saved
    assert file.with_name("break.1.bak").read_bytes() == b"# mine \xff\r\n"
    assert (file.read_text(), mine.done()[1, "break"]) == (play.game.scenario(), "break.scenario")
    assert pick(play, "Play again", *WIN).saved == saved


def test_win_that_cant_be_saved_says_why_and_changes_no_file(tmp_path):
    mine = workspace.begin(tmp_path / "kv")
    (mine.folder / "kvlab.txt").write_text("nonsense\n")
    before = {path: path.read_bytes() for path in mine.chapter_folder(chapter(1)).iterdir()}
    view = pick(begun(1, on_win=partial(save_win, mine, chapter(1))), *WIN)
    assert view.phase == "won"
    assert view.saved.startswith("Your win isn't saved: ")
    assert {path: path.read_bytes() for path in mine.chapter_folder(chapter(1)).iterdir()} == before


# -- a level of your own -------------------------------------------------------------------------

MAJORITY = """
title = "Almost right"
goal = "Make Ben read bread, and then milk again."
rule = "A read takes the newest of two answers."
cluster = "stage=majority.py nodes=3"
setup = ["put cart:42 milk via n1", "wait 10ms"]
inbox = ["keep", "read"]
harmless = ["read"]
hints = ["a", "b", "c"]
solution = [
  "begin put cart:42 bread via n1 as ann", "deliver read from n1 to n2",
  "begin get cart:42 via n2 as ben", "deliver read from n2 to n1",
  "begin get cart:42 via n3 as ben", "deliver read from n3 to n2",
]
why = "A read must write back what it has found."
breaks = { guarantee = "linearizable" }
cure = { text = "Write it back." }
customers = { ann = ["put cart:42 bread via n1"], ben = ["get cart:42 via n2", "get cart:42 via n3"] }
"""


def own_level(folder, text=MAJORITY):
    shutil.copy(Path(__file__).parents[2] / "docs" / "designs" / "majority.py", folder)
    (folder / "level.toml").write_text(text)
    return read_level(folder / "level.toml")


@pytest.mark.long
def test_level_works_for_a_design(tmp_path):
    played = solved(own_level(tmp_path))
    assert played.position.won
    n1, _, n3 = played.positions[2].picture.servers
    assert (n1.values, n3.values) == (("bread",), ("milk",))
    assert n3.inbox[-1].text.startswith("keep(")


@pytest.mark.parametrize(
    ("right", "wrong", "error"),
    [
        ('hints = ["a", ', "hints = [", "level.toml, line 9: hints: .*length 3"),
        ('["keep", "read"]', '["kep"]', "there is no message kep. Did you mean keep"),
        ('"get cart:42 via n2"', '"kill n2"', "ben can't do `kill n2`"),
        ("hints =", 'decides = "x"\nhints =', "decides: expected one of the attributes in `shows`"),
        ("hints =", "wins = {}\nhints =", "wins: say what wins"),
        ("hints =", 'wins = { errors = ["eve"] }\nhints =', "wins: there is no customer eve"),
        ("hints =", 'wins = { errors = ["ben"] }\nhints =', "wins: add `broken`"),
        ("hints =", 'picture = "cake"\nhints =', "picture: "),
        ("hints =", 'picture = "trees"\nhints =', "picture is trees, but its stage doesn't have that"),
        ('"get cart:42 via n2"', '"get cart:7 via n2"', "shows one key, but the level's customers use 2"),
        ('from n1 to n2"', 'from n1 to n1"', "move 2 of the solution, .* isn't possible. There is: begin"),
        ('"wait 10ms"', '"expect get cart:42 = eggs"', "the level's setup fails: line 3"),
    ],
)
def test_mistake_in_a_level_is_named(tmp_path, right, wrong, error):
    with pytest.raises(UserError, match=error):
        solved(own_level(tmp_path, MAJORITY.replace(right, wrong)))
