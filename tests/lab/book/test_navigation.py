"""A reader who only takes the way that the lab offers meets each step of the book once."""

import re
import sys
from itertools import groupby
from random import Random

import pytest

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter, chapters
from kvlab.course.curriculum import FINALE, STEPS, Step, Stop, Track, path, steps_of, way
from kvlab.course.progress import user_state
from kvlab.lab.book import markdown, navigation_buttons
from kvlab.lab.book.blocks import StepHere
from kvlab.lab.book.layout import lay_out
from kvlab.lab.book.links import GoOn
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.screen import GameScreen
from kvlab.lab.progress.reader_progress import Reader
from tests.cases.repairs import RIGHT, repaired
from tests.lab.game.playing import digits
from tests.lab.pilot import click_on, lab, shows, sim, text, until

WHERE = re.compile(r"Chapter \d+, step \d of \d")
KEYS_MAX = 200
OUR_WORDS = {
    *("lab", "tour", "stage", "case", "par", "piece", "starter", "workspace", "scenario", "exercise"),
    *("hint", "predict", "fuzzer", "project", "letter", "design", "seed"),
}
"""Words that have a meaning of their own in kvlab."""


@pytest.fixture(autouse=True)
def _own_home(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("VISUAL", sys.executable)
    monkeypatch.chdir(tmp_path)


def book(test, first=lambda stage: sim(stage, {1: 1, 2: 3, 10: 3}.get(stage, 5))):
    lab(test, first, size=(80, 24), with_book=True)


async def settle(pilot, app):
    """Wait until the screen waits for a key."""

    def is_quiet():
        if isinstance(app.screen, GameScreen):
            return app.screen.levels.view().phase != "searching"
        if app.pane is None:
            return True
        app.driver.change_speed(9)
        context, runner = app.book and app.book.context, app.controls.runner
        if context and (context.running or "Checking ..." in text(app)):
            return False
        is_its_stage = (
            not context
            or context.project
            or runner.visiting
            or app.driver.config.number == context.chapter.number
            or (context.chapter.number == 1 and not app.driver.config.number)  # your own file
        )
        is_drawn = not (app.pane.display and runner.dirty)
        return is_its_stage and runner.ready and not app.controls.touring.busy and is_drawn

    await pilot.pause()
    await until(pilot, app, is_quiet, "the end of what the key has begun", limit_s=120)


class Student:
    """Presses Enter, and does the work that a screen asks for. Skips the cases, unless it `repairs`."""

    def __init__(self, pilot, app, *, repairs):
        self.pilot, self.app, self.repairs = pilot, app, repairs
        self.screens = []

    @property
    def steps(self):
        """The steps that the top line has named, one after the other."""
        named = (WHERE.search(screen.partition("\n")[0]) for screen in self.screens)
        return [where for where, _ in groupby(found[0] for found in named if found)]

    def saw(self, words):
        return any(words in screen for screen in self.screens)

    async def go_until(self, words):
        for _ in range(KEYS_MAX):
            await settle(self.pilot, self.app)
            self.screens.append(screen := text(self.app))
            if words in screen.partition("\n")[0]:
                return
            await self.act(screen)
        pytest.fail(text(self.app))

    async def act(self, screen):
        context = self.app.book and self.app.book.context
        if "What's your guess?" in screen:
            await self.pilot.press("1")
        elif isinstance(self.app.screen, GameScreen) and "moves 0" in screen:
            await self.pilot.press(*digits(context.exercise.key))
        elif context and context.project and not self.repairs:
            await self.pilot.press("s")
        elif "▶ Attack my database" in screen:
            await self.pilot.press("end")  # the attack takes a minute
            while not context.page.viewport.chosen.on_the_way:  # a link in the text above the button
                await self.pilot.press("down")
        elif "▶ Edit " in screen:
            of = find_exercise(context.here().key_on(context.reader.track))
            context.workspace.piece(of).write_text(solution_of(of))
            await until(
                self.pilot, self.app, lambda: "It works!" in text(self.app), "the checks", limit_s=120
            )
            await settle(self.pilot, self.app)
            self.screens.append(text(self.app))
            await self.pilot.press("enter" if context.project else "r")  # the servers, with their code
        elif (
            context
            and context.side == "cluster"
            and self.app.driver.config.own_code
            and context.chapter.number > 1
        ):
            await self.pilot.press("S")  # the same tour again takes long
        else:
            await self.pilot.press("enter")


def solution_of(of):
    if file := of.solution_file:
        return file.read_text()
    return repaired(of.key, next(iter(RIGHT[of.key].values())))


@pytest.mark.processes
@pytest.mark.usefixtures("shared_verdicts")
def test_first_start_leads_through_chapter_1_with_few_words_of_our_own():
    async def walk(pilot, app):
        student = Student(pilot, app, repairs=True)
        await student.go_until("Chapter 2")
        assert "5/5 up" in student.screens[0]
        assert student.steps == [stop.where for stop in path()[:5]]
        for words in (
            "Ann puts milk",
            "· your guess",
            "Sum it up",
            "See my code run, and more",
            "Is Ann's milk still there?",
            "a race",
            "Plum's server is fast",
        ):
            assert student.saw(words), words
        assert not student.saw("other settings")
        assert [stop.is_done(Reader(app.book.context.workspace).noted) for stop in path()[:5]] == [
            True
        ] * 4 + [False]
        prose = re.sub(r"\S+\.\w+|kvlab \w+", "", "\n".join(student.screens))  # without files and commands
        assert OUR_WORDS & set(re.findall(r"([a-z]+?)s?\b", prose.lower())) == {
            "lab",
            "tour",
            "case",
            "par",
        }

    book(walk, sim(4))


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("number", list(chapters())[1:])
@pytest.mark.usefixtures("shared_verdicts")
def test_each_later_chapter_leads_through_its_steps_to_the_next_one(number, tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    mine.choose_track(Track.PIECES)  # their checks are quick
    mine.note(number, "at", "learn")
    ahead = path()[path().index(Stop(number, Step.LEARN)) :]
    following = Stop(number + 1, Step.LEARN)
    wanted = ahead[: ahead.index(following) + 1] if following in ahead else ahead

    async def walk(pilot, app):
        await shows(pilot, app, f"Next: Learn (Chapter {number}, ")
        student = Student(pilot, app, repairs=False)
        await student.go_until(following.where if following in ahead else "Your own design")
        assert student.steps == [stop.where for stop in wanted if stop != FINALE]
        assert student.saw("Next: Finale") == (FINALE in wanted)
        for words in ("· your guess", "Still broken: ", "It works!", "Real systems"):
            assert student.saw(words), words
        assert any(re.search(r": Build .* your", screen.partition("\n")[0]) for screen in student.screens)
        assert all(stop.is_done(mine.noted()) for stop in wanted[:3])

    book(walk)


@pytest.mark.long
def test_enter_alone_asks_before_it_leaves_out_a_game_and_makes_no_move():
    async def press(pilot, app):
        await shows(pilot, app, "Next: Break")
        await pilot.press("enter")
        await shows(pilot, app, "Play the game")
        await pilot.press("enter")
        await shows(pilot, app, "moves 0", "1-2 Choose")
        assert "▶" not in text(app)
        for words in ("Choose a move", "To skip this game, press Enter again", "[Build]"):
            assert app.screen is not app.screen_stack[0]
            await pilot.press("enter")
            await shows(pilot, app, words)
        assert list(Reader(None).noted.items()) == [((1, "learn"), ""), ((1, "at"), "build")]

    Reader(None).note(1, "learn")
    book(press)


@pytest.mark.long
def test_s_skips_one_step_at_a_time_and_a_click_on_the_header_leads_back():
    async def skip(pilot, app):
        await pilot.press("enter")
        for stop in path()[:4]:
            await shows(pilot, app, f"{stop.where}: ", f"[{stop.step}]")
            await pilot.press("s")
        await shows(pilot, app, "Plum's server is fast.")
        await click_on(pilot, app, " Break ")
        await shows(pilot, app, "[Break]", "Play the game")
        assert Reader(None).noted == {(1, "at"): "break"}

    book(skip)


@pytest.mark.long
def test_look_at_another_chapter_keeps_your_place_and_a_skip_there_moves_it():
    async def look(pilot, app):
        await shows(pilot, app, "Next: Build (Chapter 2")
        await pilot.press("up", "enter")
        await shows(pilot, app, "Chapter 1, step 1")
        await click_on(pilot, app, " Break ")
        await shows(pilot, app, "[Break]", "Play the game")
        assert Reader(None).way().on == Stop(2, Step.BUILD)
        await pilot.press("s")
        await shows(pilot, app, "[Build]")
        assert Reader(None).way().on == Stop(1, Step.BUILD)

    user_state.save(user_state.Bookmark(notes=["2 learn", "2 break"]))
    book(look)


@pytest.mark.long
def test_instructor_goes_from_tour_to_tour_and_leaves_no_progress():
    async def present(pilot, app):
        await shows(pilot, app, "(1 of ")
        await pilot.press("t")
        await shows(pilot, app, "begin the tour of chapter 2? (y/n)")
        while "t: next tour" not in text(app):
            await pilot.press("enter")
            await settle(pilot, app)
        assert "(S: skip it, t: next tour)" in text(app)
        assert "Next: Learn (Chapter 1, step 1 of 4)" in text(app), "the tour alone is not the lesson"
        await pilot.press("t")
        await shows(pilot, app, "chapter 2", "3/3 up", "(1 of ")

    book(present, sim(1, 1))
    assert user_state.bookmark() == user_state.Bookmark()


@pytest.mark.parametrize("number", chapters())
def test_lesson_offers_each_step_once_and_then_the_way_out(number):
    def steps(page):
        blocks = markdown.read(chapter(number).file(page))
        return [block.step for block in blocks if isinstance(block, StepHere)]

    assert steps("lesson.md") == [*steps_of(number), None]
    assert steps("further.md") == ([Step.BUILD] if Stop(number, Step.BUILD).has_tracks else [])


@pytest.mark.long
def test_place_beyond_the_end_of_a_lesson_opens_at_its_ending_whose_link_goes_further():
    """Up to 0.10.0, that page was the second half of the lesson."""
    user_state.save(user_state.Bookmark(chapter=2, side="lesson", places={2: 500}))

    async def read(pilot, app):
        await shows(pilot, app, "Still broken")
        await pilot.press("end", "end", "enter")
        await shows(pilot, app, "Go further: CAP")
        await pilot.press("c")
        await click_on(pilot, app, "Look closer")
        await shows(pilot, app, "Look closer", "The whole table")
        await pilot.press("escape")
        await shows(pilot, app, "Go further", "Next: ")

    book(read)


@pytest.mark.processes(sometimes=True)  # a check may not have begun when its page shows
def test_reader_of_the_pieces_is_asked_once_and_can_try_a_piece_or_go_back_to_them(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    mine.note(1, "build")
    user_state.save(user_state.Bookmark(chapter=2, side="exercise"))

    async def choose(pilot, app):
        await shows(pilot, app, "How do you want to go on?")
        await pilot.press("enter")
        assert mine.track() is Track.UNDECIDED
        await pilot.press("1")
        await shows(pilot, app, "a copy of our mydb_1.py")
        await pilot.press("end")
        await click_on(pilot, app, "Look inside our database")
        await shows(pilot, app, "Edit cap.py", "checks pass")
        assert mine.track() is Track.MYDB
        await pilot.press("end")
        await click_on(pilot, app, "Choose what I build")
        await pilot.press("2")
        await shows(pilot, app, "Inside our database", "[Build]")
        assert mine.track() is Track.PIECES
        await pilot.press("escape")
        await shows(pilot, app, "Build it")

    book(choose)


@pytest.mark.long
@pytest.mark.processes(sometimes=True)
def test_reader_of_the_pieces_comes_back_to_their_task_also_from_an_old_bookmark(tmp_path, monkeypatch):
    monkeypatch.chdir((mine := workspace.begin(tmp_path / "kv")).folder)
    mine.choose_track(Track.PIECES)
    mine.go_to(Stop(5, Step.BUILD))
    user_state.save(user_state.Bookmark(chapter=5, side="lesson", places={5: 72}))

    async def come_back(pilot, app):
        await shows(pilot, app, "Inside our database", "[Build]")
        await pilot.press("escape")
        await shows(pilot, app, "Build it")

    book(come_back)
    book(come_back)


@pytest.mark.long
def test_buttons_fit_any_progress_and_lead_only_onward():
    chance = Random(65)
    for share in (0.1, 0.5, 0.9, 0.97, 1.0) * 10:
        noted = {stop.marks[0]: "" for stop in path() if chance.random() < share}
        for stop in (stop for stop in path() if stop.step in STEPS):
            found = way(noted, stop)
            blocks = [navigation_buttons.step_in_lesson(found), navigation_buttons.end_of_lesson(found)]
            blocks += (
                navigation_buttons.after_step(found)
                if found.is_done
                else [navigation_buttons.skip_button(found)]
            )
            links = [target.link for target in lay_out(blocks, 77, Theme()).targets]
            for to in (link.to for link in links if isinstance(link, GoOn) and link.to is not None):
                assert path().index(to) > path().index(stop)
                assert not to.is_done(noted)
