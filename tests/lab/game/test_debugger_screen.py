"""The debugger in a terminal: its layout, its keys, its plain text, and what a save does."""

import asyncio
import io
import threading
from contextlib import closing
from random import Random
from unittest.mock import Mock

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from kvlab.errors import UserError
from kvlab.game.own_code.check_playback import CheckController
from kvlab.game.own_code.debugger_controller import Command
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game import cursor
from kvlab.lab.game.compose import Focus, compose
from kvlab.lab.game.debugger import keys, plain_text
from kvlab.lab.game.debugger.design_watcher import DesignWatcher
from kvlab.lab.game.debugger.recheck import OLD_RUN, News, Recheck
from kvlab.lab.game.debugger.recheck_result import VerdictFollower
from kvlab.lab.game.plain_text import play_plain
from kvlab.lab.game.screen import GameApp
from tests.cases.fixtures import kvlab
from tests.game.debugging import STALE, Session
from tests.lab.pilot import click_on, shows, text
from tests.mydb.edits import edited


def screen(view, size=(80, 24), theme=None):
    drawn = compose(view, size, theme or Theme(), Focus(cursor.start(view)))
    return ["".join(row).rstrip() for row in drawn.canvas.chars]


def result_of(recheck):
    """Let it notice a save, and return the news at the end of its check."""
    assert recheck.poll() is None
    assert recheck.poll().outcome == ""
    recheck.wait()
    return recheck.poll()


@pytest.mark.long
@pytest.mark.parametrize(("size", "ascii_only"), [((80, 24), False), ((80, 24), True), ((120, 40), False)])
def test_each_screen_has_its_current_line_and_the_way_out(tmp_path, size, ascii_only):
    session, random = Session(tmp_path), Random(1)
    for _ in range(150):
        view = session.view
        rows, debugging = screen(view, size, Theme(ascii=ascii_only)), view.debugging
        assert rows[-1].endswith("q Quit")
        assert not ascii_only or "".join(rows).isascii()
        if not (debugging.shows_diagram or debugging.menu or debugging.shows_variables):
            *_, row = [row for row in rows if row[1:2] in ("▶", ">")]
            assert f"{view.debugging.frame.line} " in row
            assert session.at[1] in row
        session.do(random.choice([offer.id for offer in debugging.offers if offer.enabled]))


@pytest.mark.long
def test_first_screen_tells_the_failure_once_and_has_the_values_and_the_keys(tmp_path):
    view = Session(tmp_path).event().view
    rows = screen(view)
    assert " ".join(" ".join(rows).split()).count(view.debugging.verdict) == 1
    assert any(row.endswith("return found  → 'milk'") for row in rows)
    assert all(
        words in "".join(rows[-2:]) for words in ("↑↓ Line", "←→ Enter Event", "m Methods", "v Variables")
    )
    assert ["self.writes = {" in "".join(screen(view, size)) for size in ((115, 24), (116, 30))] == [
        False,
        True,
    ]


@pytest.mark.long
def test_headline_and_event_keep_the_spaces_of_a_value(tmp_path):
    session = Session(tmp_path, {}, 'put cart "a  b" via n1\nexpect get cart via n2 = "a b"')
    assert "'a  b'" in "".join(screen(session.view)[:3])
    assert "'a  b'" in "".join(screen(session.event().view)[-5:])


@pytest.mark.long
def test_removed_server_is_not_called_dead(tmp_path):
    owners = "@kvlab.replicas\n    def owners(self, key):\n        return self.nodes"
    view = (
        Session(
            tmp_path,
            {"async def unused(self):\n        pass": owners},
            STALE.replace("kill n3", "kill n3\nremove n3"),
        )
        .event()
        .view
    )
    assert any("n3 removed" in row for row in screen(view))


@pytest.mark.long
def test_long_line_of_code_is_not_cut(tmp_path):
    session = Session(tmp_path, {"return found": f"return found{' or None' * 20} or 'end'"}).event()
    assert "".join(screen(session.view)).count("None") >= 20
    assert "'end'" in "".join(screen(session.view))


@pytest.mark.long
def test_tiny_window_still_draws(tmp_path):
    session = Session(tmp_path)
    for command in ("variables", "close", "methods", "close", "diagram"):
        assert [len(screen(session.do(command).view, size)) for size in ((1, 1), (30, 10))] == [1, 10]


def test_keys_and_plain_text_offer_each_command():
    on_screen = {*keys.IN_THE_CODE.values(), *keys.IN_THE_VARIABLES.values(), *keys.IN_A_MENU.values()}
    assert {*Command} <= on_screen == {*plain_text.WORDS}


@pytest.mark.long
def test_keys_and_clicks_step_choose_and_scroll(tmp_path):
    session = Session(tmp_path, {"self.writes = ": "self.big = [*range(900)]; self.writes = "}).event()

    async def run():
        app = GameApp(session.play, Theme())
        async with app.run_test(size=(80, 24)) as pilot:
            await pilot.press("down")
            await shows(pilot, app, "This is the last line")
            await pilot.press("m", "home", "down", "enter", "home", "enter", "down", "i", "enter")
            assert session.at[1] == "self.store[key] = value"
            await click_on(pilot, app, "Back to put on n2")
            await pilot.press("v")
            await shows(pilot, app, "n2 at ", "Scroll down for more")
            assert "899]" not in text(app)
            await pilot.press("end")
            await shows(pilot, app, "899]")
            await pilot.press("right")
            await shows(pilot, app, "n3 at ", "Changed while line 10 ran")
            await pilot.press("escape", "escape", "x")
            await shows(pilot, app, "does nothing", "Next mark")
            await pilot.press("d", *["up"] * 5, "down")
            await shows(pilot, app, "event 2 of", "d Code", "[milk]")
        assert app.failure is None

    asyncio.run(run())


@pytest.mark.long
def test_plain_text_follows_a_message_and_lists_variables(tmp_path):
    session, out = Session(tmp_path).event(), io.StringIO()
    play_plain(session.play, io.StringIO("m\n2\n1\nj\ni\n1\nv\nb\nb\n9\nq\n"), out)
    first, *answers = out.getvalue().split("Your choice: ")
    assert "): return found\n    -> 'milk'" in first
    assert "store['cart'] = 'milk' (line 17)" in answers[6]
    assert "There is no choice '9'" in answers[9]
    assert (session.at[0], session.view.debugging.frame.line) == ("n2", 10)


@pytest.mark.long
def test_run_plays_whether_it_fails_or_passes(tmp_path):
    scenario = Session(tmp_path).file.with_name("my.scenario")
    for lines, code in ((STALE, 1), ("put cart milk via n1\n", 0)):
        scenario.write_text(f"cluster stage=copies.py nodes=3\n{lines}")
        result = kvlab(f"run {scenario} --world sim --play --plain", "m\n")
        assert (result.exit_code, "never ran" in result.output.partition("Your choice")[2]) == (code, True)
    assert "Add --play" in kvlab(f"run {scenario} --world sim --plain").output


def test_save_during_a_check_discards_its_result(tmp_path):
    (file := tmp_path / "mine.py").write_text("")
    may_end = threading.Event()

    def check():
        may_end.wait()
        return file.read_text()

    with closing(Recheck(file, check, News, may_end.set)) as recheck:
        assert (recheck.poll(), recheck.poll()) == (None, None)
        file.write_text("a")
        assert (recheck.poll(), bool(recheck.poll())) == (None, True)
        file.write_text("ab")
        assert recheck.poll() is None
        may_end.set()
        recheck.wait()
        assert (recheck.poll(), recheck.poll().outcome) == (None, "")
        recheck.wait()
        assert (recheck.poll().text, recheck.poll()) == ("ab", None)


def test_error_after_a_save_keeps_the_old_run_and_says_so(tmp_path):
    def show(_):
        raise UserError("line 3 is wrong\nmore")

    (file := tmp_path / "mine.py").write_text("")
    with closing(Recheck(file, str, show)) as recheck:
        file.write_text("a")
        assert result_of(recheck).sentence == f"line 3 is wrong. {OLD_RUN}"
        file.write_text("ab")
        assert (recheck.poll(), recheck.poll().outcome) == (None, "")
        file.unlink()
        recheck.wait()
        assert recheck.poll() is None
        assert "isn't there" in recheck.poll().text


def test_follower_waits_for_the_pages_verdict_and_says_when_its_check_goes_wrong(tmp_path):
    (file := tmp_path / "mine.py").write_text("")
    verdict_of = Mock(side_effect=[None, UserError("the disk is full")])
    follower = VerdictFollower(file, verdict_of, Mock(), None)
    assert follower.poll() is None
    file.write_text("a")
    assert (follower.poll(), follower.poll(), follower.poll()) == (None, News.of_save("mine.py"), None)
    assert (follower.poll(), follower.poll()) == (News("the disk is full.", "loss"), None)


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_each_save_is_checked_and_its_run_replaces_the_old_one(tmp_path):
    of, file = find_exercise("mydb-1"), edited(1, {"pop(0)": "pop(1)"}, tmp_path)
    verdict = check_piece(of, file, CheckOptions(run_all=False))
    play = CheckController(of, file.read_text(), verdict.first)
    checker = DesignWatcher(of, None, verdict, ())
    with closing(checker.recheck(lambda check: play.load(file.read_text(), check))) as recheck:
        edited(1, {"pop(0)": "pop(-1)"}, tmp_path)
        news, view = result_of(recheck), play.view()
        assert (news.outcome, news.is_shown, "pop(-1)" in str(view.code)) == ("loss", True, True)
        edited(1, {"pop(0)": "pop("}, tmp_path)
        news = result_of(recheck)
        assert (news.is_shown, "line" in news.text, play.view()) == (False, True, view)
        edited(1, {}, tmp_path)
        assert (result_of(recheck).outcome, play.view().outcome, checker.verdict.passed) == (
            "win",
            "win",
            True,
        )


@pytest.mark.processes
def test_replay_has_the_hash_seed_of_the_checks_and_a_fix_ends_with_exit_code_0(terminal, tmp_path):
    edits = {"pop(0)": "pop(0 if sys.flags.hash_randomization else 1)", "import kvlab": "import sys, kvlab"}
    file = edited(1, edits, tmp_path)
    terminal.start("mydb-1", "--piece", str(file), "--play", name="check")
    terminal.shows("Next mark")
    edited(1, {}, tmp_path)
    terminal.shows("checks pass now", "survives this day")
    terminal.press("q")
    terminal.shows("ended=0")
