"""`kvlab break N --play` as a numbered list, and what becomes of a win."""

import io

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.chapters import chapter, chapters
from kvlab.game.view_model import Card, Customer, Errand, Message, Offer, Picture, View
from kvlab.lab.game.plain_text import described, play_plain
from tests.lab.game.playing import digits, opened


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def mine(tmp_path, monkeypatch):
    made = workspace.begin(tmp_path / "kv")
    monkeypatch.chdir(made.folder)
    return made


def kvlab(*arguments, typed=()):
    lines = typed if isinstance(typed, bytes) else "".join(f"{line}\n" for line in typed)
    return CliRunner().invoke(main, list(map(str, arguments)), input=lines, catch_exceptions=False)


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("number", chapters())
def test_each_level_can_be_won_with_numbers_and_without_a_terminal(number):
    done = kvlab("break", number, "--play", typed=[*digits(number), "q"])
    assert done.exit_code == 0
    assert done.stdout.isascii()
    last = done.stdout[done.stdout.index("You won level") :]
    assert f"Next: Build (Chapter {number}, step 3 of " in last
    assert last.startswith(f"You won level {number}. Your win is kept")
    assert "`kvlab init --small ~/kv`" in last


@pytest.mark.long
def test_a_win_counts_as_a_typed_one(mine):
    file = mine.chapter_folder(chapter(5)) / "break.scenario"
    before = kvlab("progress").stdout
    done = kvlab("break", 5, "--play", "--plain", typed=digits(5))
    assert (done.exit_code, "Saved as chapters/05_quorum/break.scenario" in done.stdout) == (0, True)
    assert not list(file.parent.glob("break*bak*")), "the starter needs no backup"
    assert (5, "break") in mine.done()
    after = kvlab("progress").stdout
    assert after != before
    assert kvlab("break", 5).exit_code == 0
    assert kvlab("progress").stdout == after


@pytest.mark.processes
def test_a_played_win_is_graded_as_a_typed_one(tmp_path, monkeypatch):
    rows = []
    for way in ("played", "typed"):
        made = workspace.begin(tmp_path / way / "ann")
        monkeypatch.chdir(made.folder)
        made.piece(chapter(1)).write_text(chapter(1).file("solution.py").read_text())
        if way == "played":
            assert kvlab("break", 1, "--play", typed=digits(1)).exit_code == 0
        else:
            file = made.chapter_folder(chapter(1)) / "break.scenario"
            file.write_text(chapter(1).file("break_solution.scenario").read_text())
            assert kvlab("break", 1).exit_code == 0
        progress = kvlab("progress").stdout.replace(way, "")
        monkeypatch.chdir(tmp_path / way)
        graded = kvlab("grade", ".", "--chapter", 1, "--seed", 1, "--out", tmp_path / f"{way}-reports")
        assert graded.exit_code == 0
        rows.append((progress, made.done(), [line for line in graded.stdout.splitlines() if "ann " in line]))
    assert rows[0] == rows[1]
    assert rows[0][-1]


@pytest.mark.long
def test_a_win_that_cannot_be_saved_is_still_a_win_and_says_so(mine):
    file = mine.chapter_folder(chapter(1)) / "break.scenario"
    file.unlink()
    file.mkdir()
    done = kvlab("break", 1, "--play", typed=digits(1))
    assert (done.exit_code, "Your win isn't saved: " in done.stdout) == (0, True)
    assert "You won level 1. It couldn't be saved.\n" in done.stdout
    assert (1, "break") not in mine.done()


@pytest.mark.long
def test_the_end_of_the_input_ends_a_game_that_is_not_won_and_changes_no_file(mine):
    before = {path: path.read_bytes() for path in mine.folder.rglob("*") if path.is_file()}
    done = kvlab("break", 5, "--play", typed=digits(5)[:-1])
    assert done.exit_code == 1
    assert "and so has the game.\nYou haven't won level 5 this time.\nNext: Break (Chapter 5," in done.stdout
    assert before == {path: path.read_bytes() for path in mine.folder.rglob("*") if path.is_file()}


@pytest.mark.parametrize("wrong", [b"0", b"3", b"-1", b"1 1", b"kill n1", b"\xff", b"\x1b[2J", b"9" * 5000])
def test_a_wrong_choice_changes_nothing_and_says_what_to_type(wrong):
    done = kvlab("break", 1, "--play", typed=wrong + b"\nq\n")
    [error] = [line for line in done.stdout.splitlines() if line.startswith("There is no choice")]
    assert "nothing has changed. Type a number from 1 to 2" in error
    assert len(error) < 200
    assert done.stdout.count("Moves: ") == 1
    assert "\x1b" not in done.stdout


def test_the_tools_have_letters_and_an_empty_line_repeats_everything():
    done = kvlab("break", 1, "--play", typed=["u", "1", "U", "1", "again", "h", "", "q"])
    _, refused, moved, undone, _, again, hint, repeated, _ = done.stdout.split("Your choice: ")
    assert "Undo: you can't choose that now" in refused
    assert ("Moves: 1" in moved, "u: Undo" in moved, "Chapter 1, step 2 of 4" in moved) == (True, True, False)
    assert all("Moves: 0" in text for text in (undone, again))
    assert ("Tip 1 of 3" in hint, "Servers:" in hint, "Goal: " in hint) == (True, False, True)
    assert all(words in repeated for words in ("Chapter 1, step 2 of 4", "Servers:", "Tip 1 of 3"))


@pytest.mark.long
def test_after_a_win_the_first_choice_leads_through_the_cure_to_the_next_step():
    done = kvlab("break", 1, "--play", typed=[*digits(1), "1", "1"])
    news = [
        "step 0 of",
        "step 1 of",
        "The last step",
        "your attack fails",
        "step 3 of 4): kvlab watch mydb-1",
    ]
    assert sorted(news, key=done.stdout.index) == news
    assert done.exit_code == 0


def test_a_step_back_waits_for_you():
    done = kvlab("break", 1, "--play", typed=[*digits(1), "1", "u", "u", "1"])
    assert done.stdout.count("your attack fails") == 1
    assert done.stdout.count("1. Next step") == 3


@pytest.mark.long
def test_the_last_level_has_no_next_one():
    last = max(chapters())
    assert "Next level" not in kvlab("break", last, "--play", typed=[*digits(last), "1"]).stdout


def test_ctrl_c_ends_the_list_and_keeps_the_win():
    class Interrupted(io.StringIO):
        def readline(self):
            if line := super().readline():
                return line
            raise KeyboardInterrupt

    with opened(1) as levels:
        play_plain(levels, Interrupted("\n".join(digits(1))), io.StringIO())
        assert list(levels.won) == [1]


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        (["5", "mine.scenario", "--play"], "--play takes no FILE. Leave out mine.scenario"),
        (["5", "--plain"], "--plain is for the game. Add --play"),
        (["5", "--ascii"], "--ascii is for the game. Add --play"),
        (["11", "--play"], "11"),
        (["5"], "`kvlab break 5 --play`"),
    ],
)
def test_options_that_do_not_go_together_are_refused(arguments, error):
    done = kvlab("break", *arguments)
    assert (done.exit_code, done.stdout) == (2, "")
    assert error in done.stderr


def test_the_list_says_everything_in_words():
    inbox = (Message("n2", "store bread", count=2), Message("n3", "Ben's read"))
    cards = (
        Card("n1", True, "leader", ("milk", "eggs"), ("log: 2",), "slow", inbox),
        Card("n2", False, "", ()),
    )
    ann = Customer(
        "Ann", (Errand("a", "ok"), Errand("b", "no ok"), Errand("c", "waiting"), Errand("d", "later"))
    )
    view = View(
        title="T", goal="G.", rule="R.", phase="lost", picture=Picture(cards, (ann,), "S."), moves=3, par=4,
        banner="B.", text="X.", saved="V.", hint="H.", offers=(Offer("o", "Go", False),),
    )  # fmt: skip
    assert list(described(view)) == [
        *("T", "Goal: G.", "R.", "", "S.", "Servers:"),
        "  n1 (leader, slow) has milk and eggs. log: 2. "
        'In its inbox: "store bread" from n2, 2 times; "Ben\'s read" from n3.',
        "  n2 (dead) has nothing.",
        "Customers:",
        "  Ann: a; b (no ok); c (waiting); d (later).",
        *("B.", "X.", "V.", "H.", "Moves: 3, par: 4.", "  1. Go (not now)"),
        "Type 1, Enter: repeat this, q: quit.",
    ]
