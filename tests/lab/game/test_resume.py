"""A half-played game goes on in the next window. No test closes the first one, as a kill doesn't either."""

from contextlib import ExitStack, closing

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.progress import user_state
from kvlab.lab.game.checkpoints import Checkpoints
from kvlab.lab.game.level_navigation import FIRST_LEVEL, RESUMED, RESUMED_DEFENSE, SECOND_LEVEL, Levels
from kvlab.lab.game.own_code import OwnFiles
from kvlab.lab.progress.reader_progress import Reader
from tests.lab.game.playing import after, digits, solution, win


@pytest.fixture
def window(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with ExitStack() as stack:

        def open_window(key=1, mine=None, moves=0):
            you, of = Reader(mine), find_exercise(key)
            kept, yours = Checkpoints(lambda: mine), OwnFiles.of_case(of, mine)
            levels = Levels(of, you.save_win, lambda: you.noted, yours=yours, checkpoints=kept)
            after(levels, *(offer for offer, _ in solution(key)[:moves]))
            return stack.enter_context(closing(levels))

        yield open_window


@pytest.fixture
def mine(tmp_path):
    return workspace.begin(tmp_path / "kv")


@pytest.mark.long
@pytest.mark.parametrize("key", [1, "stale-cache"])
def test_a_game_goes_on_until_you_start_again_and_no_file_of_yours_has_it(window, mine, key):
    files = {path: path.read_bytes() for path in mine.folder.rglob("*") if path.is_file()}
    first, second = window(key, mine, moves=2), window(key, mine)
    assert (second.view().picture, second.view().notice) == (first.view().picture, RESUMED)
    assert files == {path: path.read_bytes() for path in mine.folder.rglob("*") if path.is_file()}
    assert window(key).view().moves == window(2, mine).view().moves == 0
    assert after(second, "again").notice == window(key, mine).view().notice == ""


@pytest.mark.long
def test_a_game_follows_you_into_your_first_workspace(window, mine):
    window(moves=2)
    assert after(window(1, mine), "undo").moves == window(1, mine).view().moves == 1
    assert window().view().moves == 0


@pytest.mark.long
def test_of_two_windows_the_last_move_counts(window):
    first = window(moves=1)
    after(window(), solution(1)[1][0])
    after(first, "no such offer")
    assert window().view().moves == 2
    after(first, "undo")
    assert window().view().moves == 0


@pytest.mark.long
def test_a_defense_comes_back_with_its_marks(window):
    win(first := window(5))
    left = after(first, "cure", "try W = 1, R = 1", "defend")
    second = window(5)
    while second.view().phase == "searching":
        second.work()
    assert (second.view().defense, second.view().notice) == (left.defense, RESUMED_DEFENSE)


@pytest.mark.long
def test_a_finished_level_opens_at_its_start(window):
    win(first := window())
    assert window().view().phase == "won"
    after(first, "cure", "last")
    assert window().view().moves == 0


@pytest.mark.long
def test_each_level_of_a_chapter_leads_back_to_the_other_half_played_one(window):
    assert window(5).view().offers[-1].id != SECOND_LEVEL
    win(levels := window(5))
    after(levels, SECOND_LEVEL)
    assert win(levels, second=True).offers[-1].id == FIRST_LEVEL
    assert after(levels, FIRST_LEVEL, "again").offers[-1].id == SECOND_LEVEL
    assert after(levels, SECOND_LEVEL).notice == RESUMED


@pytest.mark.long
def test_a_win_is_saved_again_only_if_that_has_failed(window, mine):
    file = mine.chapter_folder(find_exercise(1)) / "break.scenario"
    file.unlink()
    file.mkdir()
    win(window(1, mine))
    assert "Your win isn't saved" in window(1, mine).view().notice
    file.rmdir()
    window(1, mine)
    assert (1, "break") in mine.done()
    file.write_text("# edited")
    assert (list(window(1, mine).won), file.read_text()) == ([1], "# edited")


@pytest.mark.parametrize("damage", [b'{"format', b"\xff\x00", b"[]", b'{"format": 99}'])
def test_a_file_that_cant_be_read_gives_a_new_game_and_stays_until_your_first_move(window, damage):
    window(moves=2)
    [file] = (user_state.folder() / "games").iterdir()
    file.write_bytes(damage)
    assert window().view().notice.startswith("This is a new game.")
    assert file.read_bytes() == damage
    assert window(moves=1).view().moves == window().view().moves == 1


def test_a_game_that_cant_be_stored_says_so_once(window):
    user_state.folder().mkdir(parents=True)
    (user_state.folder() / "games").touch()
    assert "can't store it" in window(moves=1).view().notice
    assert window(moves=2).view().notice == ""


def test_piped_choices_play_a_new_game_and_leave_yours_alone(window):
    window(moves=2)
    done = CliRunner().invoke(main, ["break", "1", "--play", "--plain"], input="\n".join(digits(1)))
    assert (done.exit_code, "Moves: 0" in done.stdout, window().view().moves) == (0, True, 2)
