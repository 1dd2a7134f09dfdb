"""The book's pages without a window. The verdicts are made up, so no grader has to start."""

from __future__ import annotations

import asyncio
import re
import subprocess
import sys
import threading
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock, Mock

import psutil
import pytest
from msgspec.structs import replace

from kvlab.course import workspace
from kvlab.course.catalog import find_exercise
from kvlab.course.chapters import chapter
from kvlab.course.curriculum import Step, Stop
from kvlab.course.progress import user_state
from kvlab.course.projects.metrics import Figures
from kvlab.course.runner.child_process import PieceGone
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import (
    CallLogKind,
    Check,
    CheckOutcome,
    CheckStatus,
    Failure,
    PieceVerdict,
    ProjectVerdict,
)
from kvlab.errors import UserError
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.violation import Crash
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.links import Answer, BookLink, CallPage, GoOn, Unfold
from kvlab.lab.book.navigation_buttons import OTHER_WAYS
from kvlab.lab.book.pages.command_output import BreakPage, MeasurePage
from kvlab.lab.book.pages.exercise import ExercisePage
from kvlab.lab.book.pages.lesson import LessonPage
from kvlab.lab.book.pages.predict import PredictPage
from kvlab.lab.book.pages.project import ProjectPage
from kvlab.lab.book.scenario_runs import Runs, simulate
from kvlab.lab.book.shared_state import BookContext
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.game.screen import GameScreen
from kvlab.lab.input_controller import Controls
from kvlab.lab.tabs.view_model import Caption
from kvlab.script.validate import validated
from kvlab.trace.events import Said
from kvlab.world.print_capture import Print, Prints
from tests.lab.pilot import LIMIT_S, sim
from tests.projects.alone import ALONE

PASSES = Check("check_a", "A passes.", CheckOutcome.PASSED)
TO_DO = Check("check_c", "C is next.", CheckOutcome.TO_DO, failure=Failure(got="c is not written yet"))


def fails(outcome: CheckOutcome = CheckOutcome.FAILED, **how: Any) -> Check:
    return Check("check_b", "B is the rule.", outcome, failure=Failure(call="get(1)", got="2", **how))


def verdict(*checks: Check, **more: Any) -> PieceVerdict:
    return PieceVerdict(1, "Hash map", "store.py", 1, checks, **more)


class Reader:
    """A reader of chapter 1, with a folder."""

    def __init__(self, folder: Path, grader: Mock) -> None:
        self.mine, self.grader = workspace.Workspace(folder), grader
        self.piece = self.mine.chapter_folder(chapter(1)) / "store.py"
        self.piece.parent.mkdir(parents=True)
        self.piece.write_text("# mine\n")
        (folder / workspace.PROGRESS).write_text("build with pieces\n")
        self.tasks: list[asyncio.Task[None]] = []
        self.app = Mock(is_web=False, begin=self.begin)
        self.controls = Controls(Runner(sim(1, 1), animate=False), Theme(), self.begin)
        self.context = BookContext(self.app, Runs(self.controls, self.app.shown), chapter(1), Theme())
        self.context.reader.mine = self.mine

    def begin(self, work: Any) -> asyncio.Task[None]:
        self.tasks.append(asyncio.ensure_future(work))
        return self.tasks[-1]

    def __call__(self, kind: Callable[[BookContext], BookPage], test: Callable[[], Awaitable[None]]) -> None:
        async def run() -> None:
            await self.controls.runner.start()
            self.context.push(kind(self.context))
            try:
                await test()
            finally:
                for page in self.context.stack:
                    page.close()
                for task in self.tasks:
                    task.cancel()
                ended = await asyncio.gather(*self.tasks, return_exceptions=True)
                await self.controls.runner.close()
            assert not [error for error in ended if isinstance(error, Exception)]

        asyncio.run(run())

    @property
    def text(self) -> str:
        return " ".join(
            " ".join(row.plain.strip("│") for row in self.context.page.viewport.page.rows).split()
        )

    @property
    def caption(self) -> Caption:
        return self.context.runs.caption(self.controls.view(captioned=True), "lesson")

    async def until(self, condition: Callable[[], object]) -> None:
        deadline = asyncio.get_running_loop().time() + LIMIT_S
        while not condition():
            assert asyncio.get_running_loop().time() < deadline, self.text
            self.context.page.poll()
            self.controls.runner.tick(0.1)
            await asyncio.sleep(0.002)

    async def sees(self, *words: str) -> None:
        await self.until(lambda: all(word in self.text for word in words))

    async def waits(self) -> None:
        await self.until(lambda: all(task.done() for task in self.tasks))

    def link(self, label: str) -> BookLink:
        page = self.context.page.viewport.page
        return next(target.link for target in page.targets if label in page.rows[target.first].plain)

    def presses(self, label: str) -> None:
        """Press the page's own key or button."""
        link = CallPage(self.context.page.keys[label][1]) if len(label) == 1 else self.link(label)
        assert isinstance(link, CallPage)
        with self.context.explained():
            link.method(*link.arguments)

    def gets(self, found: PieceVerdict | Exception, test: Callable[[], Awaitable[None]]) -> None:
        """Run the test in the exercise, once it shows this verdict."""

        async def checked() -> None:
            self.context.page.poll()
            assert "Checking ..." in self.text
            await self.waits()
            await test()

        self.grader.side_effect = lambda *_, **__: Mock(side_effect=[found])()
        if project := self.context.project:
            self(lambda context: ProjectPage(context, self.mine, project), checked)
        else:
            self(lambda context: ExercisePage(context, self.mine, context.chapter), checked)


@pytest.fixture
def reader(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Reader:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    (vim := tmp_path / "vim").touch(0o755)
    monkeypatch.setenv("VISUAL", str(vim))
    monkeypatch.setattr("kvlab.course.runner.watcher.GraderProcess", (grader := Mock()).process)
    monkeypatch.setattr("kvlab.course.runner.watcher.check_piece", grader)
    return Reader(tmp_path / "kv", grader)


@pytest.mark.parametrize(
    ("room", "text"),
    [((20, 29), (40, 27)), ((99, 30), (96, 27)), ((100, 30), (96, 28)), ((80, 24), (77, 22))],
)
def test_the_text_gets_what_the_bars_leave(
    reader: Reader, room: tuple[int, int], text: tuple[int, int]
) -> None:
    reader.context.room = room
    assert (reader.context.columns, reader.context.rows) == text


# -- the exercise --------------------------------------------------------------------------------

STORY = {"kind": CallLogKind.SCENARIO, "trail": ("put a 1",), "scenario": "cluster stage=1\nput a 1\n"}
SOMETIMES = ("Watch it go wrong", "Copy these lines", "Start over", "It works!", "main idea",
             "earlier version", "No check could run", "Edit store.py", "Show a tip")  # fmt: skip
USUAL = {"Edit store.py", "Show a tip"}


@pytest.mark.parametrize(
    ("found", "words", "parts"),
    [
        (verdict(PASSES, PASSES), "✓ ✓ all 2 checks pass", {"It works!"}),
        (verdict(PASSES, fails(), TO_DO), "✓ ✗ ○ 1 of 3 checks pass", USUAL),
        (verdict(fails(printed=("\x1b[2J",))), r"printed: \x1b[2J", USUAL),
        (verdict(fails(**STORY)), "that shows it: put a 1", {*USUAL, "Watch it go wrong"}),
        (verdict(fails(CheckOutcome.ENDLESS, **STORY)), "B is the rule.", USUAL),
        (verdict(fails(**STORY | {"trail": ()})), "B is the rule.", USUAL),
        (verdict(fails(trail=("get(1)",))), "B is the rule.", USUAL),
        (verdict(fails(trail=("a = 1", "get(1)"))), "paste.names(1) a = 1", {*USUAL, "Copy these lines"}),
        (verdict(PASSES, PASSES, fails(), idea=("check_b",)), "gets 1 point, unless", {*USUAL, "main idea"}),
        (verdict(TO_DO, older=True), "Start here.", {*USUAL, "Start over", "earlier version"}),
        (
            verdict(problem=Failure(got="bad syntax")),
            "bad syntax",
            {*USUAL, "Start over", "No check could run"},
        ),
        (UserError("the disk is full"), "the disk is full", {"Edit store.py", "No check could run"}),
    ],
)
def test_the_exercise_offers_what_fits_the_verdict(
    reader: Reader, found: PieceVerdict | Exception, words: str, parts: set[str]
) -> None:
    async def look() -> None:
        assert words in reader.text
        assert {part for part in SOMETIMES if part in reader.text} == parts
        assert ("[+] All" in reader.text) == bool(isinstance(found, PieceVerdict) and found.checks)

    reader.gets(found, look)


@pytest.mark.long
def test_a_piece_that_passes_leads_on(reader: Reader) -> None:
    async def go_on() -> None:
        assert reader.link("Next: Repair") == GoOn(Stop(1, Step.BUILD), Stop(1, Step.REPAIR))
        assert reader.context.page.viewport.chosen.link == reader.link("Next: Repair")
        assert "Run the servers" not in reader.text
        assert "Measure ✓ done ▶ Type an attack Reach" in reader.text
        reader.context.page.viewport.opened |= {Unfold(0), OTHER_WAYS}
        reader.context.redraw()
        assert "✓ A passes." in reader.text
        reader.presses("Read our solution")
        assert "Our store.py" in reader.text

    reader.mine.note(1, "measure")
    reader.gets(verdict(PASSES), go_on)
    assert reader.grader.process.return_value.close.call_count == 2  # the one that checked, and the next


@pytest.mark.long
@pytest.mark.parametrize(("number", "button"), [(9, ["Next: Repair"]), (10, ["Read how the chapter ends"])])
def test_last_chapter_has_no_repair(reader: Reader, number: int, button: list[str]) -> None:
    async def look() -> None:
        assert re.findall(r"Next: \w+|Read how the chapter ends", reader.text) == button
        assert [span.style for span in reader.context.page.viewport.page.rows[1].spans] == ["green", "green"]

    of = reader.context.chapter = chapter(number)
    reader.mine.reset(of)
    reader.gets(verdict(PASSES), look)


@pytest.mark.long
def test_a_part_that_works_can_be_watched(reader: Reader) -> None:
    async def look() -> None:
        assert f"{first.title}: done. To watch it in the servers, press r." in reader.text

    first, *others = chapter(10).parts
    to_do = [replace(TO_DO, name=part.last) for part in others]
    reader.gets(replace(verdict(replace(PASSES, name=first.last), *to_do), chapter=10), look)


@pytest.mark.long
def test_a_check_that_was_overtaken_by_a_save_changes_nothing(reader: Reader) -> None:
    async def save() -> None:
        reader.context.page.viewport.scroll(5)
        before, reader.grader.side_effect = reader.text, PieceGone("store.py")
        reader.piece.write_text("# saved again\n")
        reader.context.page.poll()
        reader.context.page.poll()
        await reader.tasks[-1]
        assert (len(reader.tasks), reader.text, reader.context.page.viewport.top) == (2, before, 5)

    reader.gets(verdict(fails(printed=("line",) * 40)), save)


@pytest.mark.long
def test_a_new_verdict_is_shown_from_its_top(reader: Reader) -> None:
    async def save() -> None:
        reader.context.page.viewport.scroll(5)
        reader.grader.side_effect = [verdict(fails(printed=("again",) * 40))]
        reader.piece.write_text("# saved again\n")
        await reader.sees("again")
        assert reader.context.page.viewport.top == 0

    reader.gets(verdict(fails(printed=("line",) * 40)), save)


def test_the_copied_lines_name_your_file(reader: Reader) -> None:
    async def copy() -> None:
        reader.presses("Copy these lines")
        names = f"from kvlab.course import paste; paste.names(1, {str(reader.piece)!r})"
        reader.app.copy_to_clipboard.assert_called_once_with(f"{names}\na = 1\nget(1)\n")
        assert "kvlab check 1" in reader.context.notice

    reader.gets(verdict(fails(trail=("a = 1", "get(1)"))), copy)


@pytest.mark.parametrize(
    ("found", "line"),
    [
        (verdict(fails(line=7)), ["+7"]),
        (verdict(fails(edit_line=9)), ["+9"]),
        (verdict(problem=Failure(got="x", line=3)), ["+3"]),
        (verdict(PASSES), []),
    ],
)
def test_the_editor_opens_at_the_mistake(reader: Reader, found: PieceVerdict, line: list[str]) -> None:
    async def edit() -> None:
        reader.presses("e")
        assert reader.app.lend.call_args.args[0][1:] == [*line, str(reader.piece)]

    reader.gets(found, edit)


def test_a_browsers_tab_says_that_it_has_no_editor(reader: Reader) -> None:
    async def edit() -> None:
        assert "each time you save it. A browser's tab can't open an editor." in reader.text
        assert "Edit store.py" not in reader.text
        reader.presses("e")
        assert "can't open an editor" in reader.context.notice
        reader.app.lend.assert_not_called()

    reader.app.is_web = True
    reader.gets(verdict(TO_DO), edit)


@pytest.mark.parametrize("starter", [True, False])
def test_r_runs_neither_the_starter_nor_a_file_that_cannot_be_loaded(reader: Reader, starter: bool) -> None:
    async def run() -> None:
        reader.presses("r")
        assert (
            "There is nothing to run yet." if starter else "Your file can't run yet."
        ) in reader.context.notice

    if starter:
        reader.mine.reset(chapter(1))
    reader.gets(verdict(TO_DO) if starter else verdict(problem=Failure(got="endless")), run)


@pytest.mark.parametrize("press", ["r", "Watch it go wrong"])
def test_nothing_runs_while_your_file_is_being_checked(reader: Reader, press: str) -> None:
    async def early() -> None:
        reader.piece.write_text("# saved again\n")
        reader.context.page.poll()
        reader.context.page.poll()
        reader.presses(press)
        await reader.waits()
        assert "is being checked" in reader.context.notice

    reader.gets(verdict(fails(**STORY)), early)


@pytest.mark.long
def test_r_asks_before_it_ends_a_cluster_that_you_played_with(reader: Reader) -> None:
    async def run() -> None:
        for line in ("put a 1", "put a 2"):
            reader.begin(reader.controls.runner.do(line))
            await reader.waits()
        reader.presses("r")
        assert "Your code needs a fresh cluster." in reader.context.notice
        before = reader.controls.driver.config
        assert before.own_code is None
        reader.context.confirmed()
        await reader.until(lambda: reader.controls.driver.config.own_code)
        assert replace(reader.controls.driver.config, own_code=None) == before
        reader.app.shown.assert_called_once()

    reader.piece.write_text(chapter(1).file("solution.py").read_text())
    reader.gets(verdict(PASSES), run)


def test_a_failing_scenario_runs_with_your_code(reader: Reader) -> None:
    async def watch() -> None:
        reader.presses("Watch it go wrong")
        await reader.waits()
        assert reader.controls.driver.config.own_code is not None
        assert reader.caption.sentence == "Your code breaks this rule: B is the rule."

    reader.piece.write_text(chapter(1).file("solution.py").read_text())
    reader.gets(verdict(fails(**STORY)), watch)


@pytest.mark.long
def test_starting_over_keeps_your_file_and_a_missing_file_gets_the_starter(reader: Reader) -> None:
    async def reset() -> None:
        reader.presses("Start over")
        assert "store.1.bak" in reader.context.notice
        reader.piece.unlink()
        await reader.sees("store.py isn't there.")
        reader.presses("Put a fresh file there")
        await reader.sees("Edit store.py")

    reader.gets(verdict(TO_DO, older=True), reset)
    assert reader.piece.with_name("store.1.bak").read_text() == "# mine\n"


@pytest.mark.long
@pytest.mark.parametrize("passed", [True, False])
def test_hints_come_one_by_one_and_giving_up_is_noted(reader: Reader, passed: bool) -> None:
    async def ask() -> None:
        for _ in range(2):  # opening the page again shows no new one
            reader.presses("h")
            assert ("Tip 1 of 3" in reader.text, "Tip 2" in reader.text) == (True, False)
            assert "Give up" not in reader.text
            assert "Next: The idea." in reader.text
            reader.context.pop()
        reader.context.room = 80, 6
        for _ in range(4):
            reader.presses("h")
        assert (reader.mine.hints_seen(1), reader.context.page.viewport.block) == (3, 2)
        reader.context.pop()
        reader.presses("h")
        assert reader.context.page.viewport.block == 2
        reader.presses("Give up")
        assert "Our store.py" in reader.text

    reader.gets(verdict(PASSES if passed else TO_DO), ask)
    assert ((1, "solution") in reader.mine.noted()) != passed


@pytest.mark.parametrize(("count", "rows"), [(23, 1), (24, 2)])
def test_the_sum_stands_below_the_signs_if_it_does_not_fit_next_to_them(
    reader: Reader, count: int, rows: int
) -> None:
    async def look() -> None:
        assert f"all {count} checks pass" in reader.context.page.viewport.page.rows[rows].plain

    reader.context.room = 77, 24
    reader.gets(verdict(*[PASSES] * count), look)


# -- a project -----------------------------------------------------------------------------------

NOT_TRIED = Check("check_d", "D waits.", CheckOutcome.NOT_TRIED)
MEASURED = dict.fromkeys(Figures.__struct_fields__, 50.0)


@pytest.fixture
def designer(reader: Reader) -> Reader:
    """A reader who has begun the project "too-big"."""
    project = reader.context.project = find_exercise("too-big")
    reader.piece = reader.mine.chapter_folder(project) / project.piece
    reader.piece.parent.mkdir(parents=True)
    reader.piece.write_text(ALONE)
    return reader


def design(*checks: Check, **more: Any) -> ProjectVerdict:
    return ProjectVerdict("too-big", "Too big", "too_big.py", 1, checks, **more)


@pytest.mark.long
@pytest.mark.parametrize(
    ("found", "parts"),
    [
        (design(PASSES, measured=MEASURED), {"It works!", "Run the servers", "answers 50% while"}),
        (design(PASSES, PASSES, fails(), NOT_TRIED, idea=("check_b",)), {"Try all checks"}),
        (design(problem=Failure(got="bad syntax")), set()),
    ],
)
def test_a_project_offers_what_fits_the_verdict(
    designer: Reader, found: PieceVerdict, parts: set[str]
) -> None:
    async def look() -> None:
        every = ("It works!", "Run the servers", "answers 50% while", "Try all checks", "main idea")
        assert {part for part in (*every, "our solution", "Go further") if part in designer.text} == parts
        designer.presses("w")
        await designer.waits()
        assert "nothing to watch" in designer.context.notice
        for _ in range(9):
            designer.presses("h")
        assert designer.text.endswith("▶ Back to my code")

    designer.gets(found, look)


@pytest.mark.long
def test_all_checks_of_a_project_run_once_and_say_how_far_they_are(designer: Reader) -> None:
    seen = threading.Event()

    def slowly(_exercise, _piece, options, report, **_):
        report(
            CheckStatus(outcomes=(CheckOutcome.PASSED,), total=9, rule="B is the rule.", runs=8, runs_done=3)
        )
        seen.wait(LIMIT_S)
        return design(PASSES if options.run_all else TO_DO)

    async def check_all() -> None:
        designer.grader.side_effect = slowly
        designer.presses("a")
        designer.presses("a")
        assert "is being checked" in designer.context.notice
        await designer.sees(
            "✓ ○", "1 of 9 checks pass so far", "Now checking (3 of 8 random runs done): B is the rule."
        )
        assert TO_DO.rule not in designer.text, "that was the last verdict"
        designer.presses("r")
        await designer.until(lambda: designer.controls.driver.config.nodes > 1)
        seen.set()
        await designer.sees("It works!")

    designer.gets(design(TO_DO), check_all)


@pytest.mark.long
def test_failure_shows_before_its_lines_and_w_waits_for_them(designer: Reader) -> None:
    statuses, seen = [], threading.Event()
    final = DesignChecker(
        find_exercise("too-big"), designer.piece, CheckOptions(run_all=False), on_status=statuses.append
    ).verdict()

    def slowly(*_: object, report: Callable[[CheckStatus], None], **__: object) -> PieceVerdict:
        report(statuses[-1])
        seen.wait(LIMIT_S)
        return final

    async def save() -> None:
        designer.grader.side_effect = slowly
        designer.piece.write_text(f"{ALONE}\n")
        await designer.sees(final.first.failure.counterexample.headline, "Looking for the lines")
        read_so_far = designer.text.partition("Looking for")[0]
        designer.presses("w")
        assert "in a moment" in designer.context.notice
        seen.set()
        await designer.until(lambda: designer.context.notice.startswith("Recording"))
        assert designer.text.startswith(read_so_far)
        assert "self.store" in designer.text

    designer.gets(design(TO_DO), save)


@pytest.mark.long
@pytest.mark.parametrize("begun", [True, False])
def test_r_runs_a_design_on_the_nodes_of_its_project(designer: Reader, begun: bool) -> None:
    async def run() -> None:
        designer.presses("r")
        await designer.waits()
        assert designer.controls.driver.config.nodes == (designer.context.project.nodes if begun else 1)
        assert ("nothing to run yet" in designer.context.notice) != begun

    if not begun:
        designer.mine.reset(designer.context.project)
    designer.gets(design(TO_DO), run)


@pytest.mark.long
def test_w_opens_a_projects_failure_on_the_board(designer: Reader) -> None:
    async def watch() -> None:
        designer.presses("w")
        designer.presses("h")  # too early
        assert designer.context.notice.startswith("Recording")
        (record,) = designer.app.call_after_refresh.call_args.args
        record()
        screen, _ = designer.app.push_screen.call_args.args
        assert isinstance(screen, GameScreen)
        assert not designer.context.notice

    designer.gets(
        DesignChecker(find_exercise("too-big"), designer.piece, CheckOptions(run_all=False)).verdict(), watch
    )


@pytest.mark.long
@pytest.mark.parametrize("passes", [True, False])
def test_prints_of_a_design_stand_above_its_result(designer: Reader, passes: bool) -> None:
    async def look() -> None:
        assert designer.text.index(result) > designer.text.index("n1, line 3: print 29")
        assert "print 25" not in designer.text
        assert "Show 16 more" in designer.text
        assert "add --all to `kvlab check too-big`" in designer.text

    printed = Prints(tuple(Print(5, "n1", 3, f"print {number}") for number in range(30)))
    result = "It works!" if passes else "n1 crashes."
    found = Counterexample(violation=Crash(error="no"), headline=result, file="too_big.py", printed=printed)
    check = replace(PASSES, printed=printed) if passes else fails(counterexample=found)
    designer.gets(design(check), look)


# -- break and measure ---------------------------------------------------------------------------


def instead_of_kvlab(script: str, monkeypatch: pytest.MonkeyPatch) -> list[psutil.Process]:
    """Let the pages run this shell script. Returns the processes that they will have started."""
    started, popen = [], subprocess.Popen

    def start(command: list[str], **options: Any) -> subprocess.Popen[bytes]:
        assert command[:3] == [sys.executable, "-m", "kvlab"]
        process = popen(["sh", "-c", script, *command[3:]], **options)
        started.append(psutil.Process(process.pid))
        return process

    monkeypatch.setattr(subprocess, "Popen", start)
    return started


@pytest.mark.processes
def test_each_save_of_your_scenario_ends_the_last_try(
    reader: Reader, monkeypatch: pytest.MonkeyPatch
) -> None:
    started = instead_of_kvlab(
        r"printf '\033[31m%s\n' $0 $1 $COLUMNS $(basename $PWD); exec sleep 99", monkeypatch
    )
    (file := reader.piece.with_name("break.scenario")).write_text("one\ntwo\n")

    async def save() -> None:
        await reader.sees("make this store lose a write", "break 1 77 kv Running ...")
        rows = reader.context.page.viewport.page.rows
        assert ["red" in [span.style for span in row.spans] for row in rows if row.plain == "77"] == [True]
        reader.presses("e")
        assert reader.app.lend.call_args.args[0][1:] == ["+2", str(file)]
        for text in ("", "three\n"):  # as an editor saves it
            file.write_text(text)
            reader.context.page.poll()
            assert reader.text.endswith("break 1 77 kv Running ..."), "the editor may still be writing"
        reader.context.page.poll()
        assert reader.text.endswith("Show all commands Running ...")
        await reader.until(lambda: len(started) == 2)
        assert [process.is_running() for process in started] == [False, True]
        reader.presses("Show all commands")
        assert "[+] kill" in reader.text

    files = psutil.Process().num_fds()
    reader(lambda context: BreakPage(context, reader.mine), save)
    assert not started[1].is_running()
    assert psutil.Process().num_fds() == files


@pytest.mark.processes
@pytest.mark.parametrize("rows", [3, 40])
def test_measure_says_when_its_results_are_out_of_sight(
    reader: Reader, rows: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def wait() -> None:
        assert "▶ Stop" in reader.text
        await reader.waits()
        assert reader.text.endswith(f"{rows} ▶ Done")
        assert ("press Space" in reader.context.notice) == (rows == 40)

    instead_of_kvlab(f"seq {rows}", monkeypatch)
    reader(MeasurePage, wait)


# -- guesses and runs ----------------------------------------------------------------------------


@pytest.mark.long
def test_predict_counts_once_all_questions_are_answered(reader: Reader) -> None:
    async def guess() -> None:
        for number in range(1, 6):
            assert (f"{number} of 5:" in reader.text, f"{number + 1} of 5:" in reader.text) == (True, False)
            assert (1, "predict") not in reader.mine.noted()
            targets, chosen = reader.context.page.viewport.page.targets, reader.context.page.viewport.chosen
            link = next(target.link for target in targets if isinstance(target.link, Answer))
            assert (link.question, link.choice) == (number, 0)
            assert chosen is None or not isinstance(chosen.link, Answer), "Enter never answers"
            link.method(link.question, link.choice)
            await reader.sees("Now watch the servers.")
            await reader.waits()
            said.append(reader.caption.sentence)
            assert said[-1].startswith(("Yes: ", "You said: "))
            events = reader.controls.driver.timeline.with_summary()
            assert sum(isinstance(event, Said) and "Let's see" in event.text for event in events) == 1
        assert "2 of 5 right. ▶ Done" in reader.text
        assert (reader.text.count("Yes: "), reader.text.count("You said: ")) == (2, 3)
        styles = [span.style for row in reader.context.page.viewport.page.rows for span in row.spans]
        assert (styles.count("green"), styles.count("red")) == (2, 3)
        assert reader.link("Watch it again").label == "watch"

    said: list[str] = []
    reader(PredictPage, guess)
    assert said[0] == "Yes: bread. A put replaces everything, also the expiry."
    assert reader.mine.done()[1, "predict"] == "2/5"


@pytest.mark.long
def test_the_contents_begin_at_your_section_and_lead_to_another(reader: Reader) -> None:
    async def jump() -> None:
        lesson = reader.context.page
        assert lesson.where() == ""
        reader.presses("c")
        reader.presses("Real systems")
        assert (reader.context.page, lesson.where()) == (lesson, "Real systems")
        reader.presses("c")
        assert reader.context.page.viewport.chosen.link == reader.link("Real systems")
        rows = [row.plain for row in reader.context.page.viewport.page.rows]
        assert {row.index("▶") for row in rows if "▶" in row} == {1, 4}
        assert "▶ The bad day" in reader.text

    reader(LessonPage, jump)


@pytest.mark.long
def test_a_guess_whose_question_has_changed_is_asked_again(reader: Reader) -> None:
    async def look() -> None:
        assert "Watch it again" not in reader.text

    reader.context.note(user_state.Bookmark(guesses={1: ("no", "choice")}))
    reader(LessonPage, look)


@pytest.mark.parametrize(
    ("lines", "told", "ending"),
    [
        (
            'say "See `a`."\nwait 99ms\nwait 100ms',
            ["See a.", "We wait for 100 ms.", "It's 100 ms later now."],
            "",
        ),
        ("expect get a = 2\nwait 1s", [], "Line 3 expects get a = 2, but finds 1"),
    ],
)
def test_a_run_tells_what_a_film_would_skip(reader: Reader, lines: str, told: list[str], ending: str) -> None:
    async def watch() -> None:
        reader.controls.open_tab("data")
        reader.controls.press("k")
        reader.controls.say("An old notice.")
        reader.context.run(reader.context.runs.watch(file))
        assert "Esc: cancel" in reader.context.notice
        await reader.waits()
        view, events = reader.controls.view(), reader.controls.driver.timeline.with_summary()
        assert (view.tab, view.prompt, view.notice, reader.context.runs.what) == (
            "cluster",
            "",
            "",
            "your scenario",
        )
        assert [event.text for event in events if isinstance(event, Said)] == told
        assert (reader.caption.sentence.startswith(ending), reader.caption.step) == (
            True,
            "Back to the lesson.",
        )

    (file := reader.piece.with_name("break.scenario")).write_text(f"cluster stage=1\nput a 1\n{lines}\n")
    reader(lambda _: BookPage(), watch)


@pytest.mark.parametrize("meanwhile", ["nothing", "a command", "Esc"])
def test_a_film_ends_in_time_unless_you_play_on_and_a_cancelled_one_never_begins(
    reader: Reader, meanwhile: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    runner, skip = reader.controls.runner, Mock()

    async def too_slow(_: float) -> None:
        if meanwhile == "a command":
            await runner.do("get cart")
        monkeypatch.setattr(runner.player, "skip", skip)
        raise TimeoutError

    async def watch() -> None:
        scenario = validated("cluster stage=1\nput cart milk", "film")
        run = await simulate(scenario, (), scenario.lines)
        monkeypatch.setattr(run.driver, "close", close := AsyncMock(wraps=run.driver.close))
        monkeypatch.setattr(runner.player, "watched", too_slow)
        if meanwhile == "Esc":
            monkeypatch.setattr(
                reader.controls.touring, "settled", AsyncMock(side_effect=asyncio.CancelledError)
            )
        with suppress(asyncio.CancelledError):
            await reader.context.runs.show(run, "a film")
        assert (skip.called, close.called) == (meanwhile == "nothing", meanwhile == "Esc")
        assert runner.visiting == (meanwhile != "Esc")

    reader(lambda _: BookPage(), watch)


@pytest.mark.parametrize("scenario", ["01_hashmap/restart.scenario", "10_leader/two_payments.scenario"])
def test_a_figure_begins_with_one_value_before_anything_goes_wrong(reader: Reader, scenario: str) -> None:
    async def play() -> None:
        reader.context.run(
            reader.context.runs.watch(Path("missing.scenario"))
        )  # the next one takes its place
        reader.context.run(reader.context.runs.set_up(Path(scenario)))
        await reader.waits()
        assert [op.kind for op in reader.controls.driver.model.operations.values()] == ["put"]
        assert (reader.caption.do, "missing" in reader.context.notice) == (f"watch {scenario}", False)
        assert "Try it yourself" in reader.caption.sentence
        playing = replace(reader.controls.view(), caption=Caption(do="skip_film"))
        assert reader.context.runs.caption(playing, "lesson").step == "Skip to the end."
        reader.begin(reader.controls.runner.do("kill n1"))
        await reader.waits()
        assert "Try it yourself" not in reader.caption.sentence
        assert reader.context.runs.caption(playing, "lesson") == playing.caption

    reader(lambda _: BookPage(), play)


@pytest.mark.long
@pytest.mark.parametrize(
    ("scenario", "ending"),
    [
        ("02_cap/same_moment", "taken $130"),
        ("06_clocks/in_turns", "two siblings"),
        ("06_clocks/two_phones", "gets"),
    ],
)
def test_a_run_in_place_of_the_sites_buttons_ends_as_its_lesson_says(
    reader: Reader, scenario: str, ending: str
) -> None:
    async def watch() -> None:
        reader.context.run(reader.context.runs.watch(Path(f"{scenario}.scenario")))
        await reader.waits()
        assert ending in reader.caption.sentence
        assert {op.outcome for op in reader.controls.driver.model.operations.values()} == {"ok"}

    reader(lambda _: BookPage(), watch)
