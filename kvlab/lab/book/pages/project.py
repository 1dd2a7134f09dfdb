"""The page of a project: its checks in order. You can watch each failure on the board."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from functools import partial

from msgspec.structs import replace

from kvlab.course.design_exercise import DesignExercise
from kvlab.course.engine import status_text
from kvlab.course.engine.counterexample_text import counterexample_lines, lines_before_the_trace
from kvlab.course.verdict import Check, Hotspot, Verdict
from kvlab.course.verdict_text import MEASURED
from kvlab.course.workspace import Workspace
from kvlab.debugger.recorded_run import can_be_played
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.game.own_code.case_controller import TRY_ATTACK, RepairController
from kvlab.game.own_code.check_playback import CheckController
from kvlab.game.own_code.repair_snapshot import text_in
from kvlab.lab.book import markdown, navigation_buttons
from kvlab.lab.book.blocks import Block, Button, Group, said
from kvlab.lab.book.links import CallPage
from kvlab.lab.book.open_game import Games
from kvlab.lab.book.pages.exercise import NEEDS_A_CLUSTER, SIGNS, ExercisePage, verbatim
from kvlab.lab.book.pages.mydb.milestone_blocks import FAILED, LATER, sign_row
from kvlab.lab.book.shared_state import BookContext
from kvlab.lab.defaults import default_config
from kvlab.lab.game.debugger.recheck_result import Load, VerdictFollower
from kvlab.lab.game.screen import GameScreen
from kvlab.lab.load_replay.recording import LoadRecording, is_under_load, record_load, traceable
from kvlab.lab.load_replay.screen import LoadScreen

RECORDING = "Recording the run for the debugger. That takes about as long as its check ..."
RECORDING_A_LOAD = "Recording the run ..."
ROWS_ABOVE_A_REPORT = 6
"""Those of the signs and the button, with the empty ones."""
LOAD_ROWS_MIN = 16
"""With fewer, the report of a load may lose its chart. It's better to scroll."""


class ProjectPage(ExercisePage):
    """The checks end at the first failure, unless you ask for all."""

    def __init__(self, context: BookContext, mine: Workspace, of: DesignExercise) -> None:
        super().__init__(context, mine, of)
        self._exercise, self._project = of, of
        self.keys |= {"w": ("watch", self._watch_failure), "a": ("all", self._check_all)}
        self._began = time.monotonic()
        self._status_shown: object = None
        self._has_early_verdict = False  # of the check that has begun last
        self._after_trace: Callable[[], None] | None = None

    # -- while the checks run ----------------------------------------------------------------------

    def poll(self) -> None:
        if self._after_trace is not None and not self._checking:
            action, self._after_trace = self._after_trace, None
            self._context.say("")
            if self._context.page is self and not self._awaits_a_verdict():
                action()
        super().poll()

    def _once_traced(self, action: Callable[[], None]) -> None:
        """The page offers this as soon as it has the verdict. So a quick key must not be refused."""
        if self._checking and self._has_early_verdict:
            self._after_trace = action
            self._context.say("That begins in a moment, when the lines are found.")
        else:
            action()

    def _begin_check(self, *, whole: bool = False) -> None:
        self._began, self._has_early_verdict = time.monotonic(), False
        super()._begin_check(whole=whole)

    def _show_status(self) -> None:
        status = self._status
        if self._has_early_verdict or (status, self._elapsed()) == self._status_shown:
            return
        self._status_shown = status, self._elapsed()
        if status.verdict is not None:
            self._verdict = status.verdict
            self._show_new_verdict()
            self._has_early_verdict = True
        self._context.redraw()

    def _show_new_verdict(self) -> None:
        if not self._has_early_verdict:  # otherwise, you are reading it already
            super()._show_new_verdict()

    def _elapsed(self) -> str:
        return status_text.elapsed(time.monotonic() - self._began) if self._checking else ""

    def _is_outdated(self) -> bool:
        return self._awaits_a_verdict() and not (self._checking and self._has_early_verdict)

    def blocks(self) -> Iterator[Block]:
        if self._missing or not self._is_outdated():
            yield from super().blocks()
            return
        yield self._context.edit_button(self._watcher.piece, self._edit)
        yield self._status_rows()
        yield from self._running_check()
        yield from self._why_slow(self._status.hotspot)
        yield said("New code starts it over, but a comment doesn't. r runs your servers.", "dim")

    def _status_rows(self) -> Block:
        status, project = self._status, self._project
        total = len(project.required_milestones) or project.points
        marks = [SIGNS.get(outcome, FAILED) for outcome in status.outcomes] + [LATER] * total
        rows = [sign_row(marks[:total], (f"Checking ...{self._elapsed()}", "dim"))]
        if status.total:
            rows.append(
                said(
                    status_text.progress_sentence(
                        status, has_milestones=bool(project.milestones), is_chapter=not project.optional
                    )
                )
            )
        return Group(rows, tight=True)

    def _running_check(self) -> Iterator[Block]:
        if self._status.rule:
            yield said(f"{status_text.now_checking(self._status)}: {self._status.rule}", "bold")

    def _why_slow(self, hotspot: Hotspot | None) -> Iterator[Block]:
        if hotspot is not None:
            yield said(status_text.about_hotspot(hotspot), "yellow")

    def _report(self, verdict: Verdict, check: Check, columns: int) -> Iterator[Block]:
        if is_under_load(check):
            yield from self._watch_button()
            yield from self._prints(verdict)
            rows = max(LOAD_ROWS_MIN, self._context.rows - ROWS_ABOVE_A_REPORT)
            yield verbatim(counterexample_lines(check, columns, rows))
        elif self._checking and check.failure and check.failure.counterexample:
            yield from self._watch_button()
            yield from self._prints(verdict)
            yield verbatim(lines_before_the_trace(check, columns))
        else:
            yield from super()._report(verdict, check, columns)

    def _failure(self, verdict: Verdict | None, columns: int) -> Iterator[Block]:
        yield from self._why_slow(verdict.hotspot if verdict else None)
        yield from super()._failure(verdict, columns)

    # -- after them --------------------------------------------------------------------------------

    def _check_all(self) -> None:
        self._once_traced(self._begin_all_checks)

    def _begin_all_checks(self) -> None:
        if self._checking:
            raise UserError("Your file is being checked. Try again in a moment")
        self._begin_check(whole=True)

    def _watch_button(self) -> Iterator[Block]:
        if self._verdict is not None and (self._checking or can_be_played(self._verdict.first)):
            watch = CallPage(self._watch_failure, label="watch")
            has_charts = self._verdict.first is not None and is_under_load(self._verdict.first)
            about = "In charts, in slow motion." if has_charts else "In a debugger, line by line."
            yield Button("Watch it go wrong", watch, about)

    def _passed(self, path: str) -> Iterator[Block]:
        yield said(f"It works! Is it homework? Then hand in {path}")
        yield from markdown.blocks_of(self._project.after, self._project.path.parent)
        here, others = self._context.here_in_code(), [*self._other_buttons()]
        run = Button("Run the servers with my code", CallPage(self._run_mine), optional=here is not None)
        if here is None:
            yield run
        else:
            way = replace(self._context.reader.way(here), is_done=True)
            yield said(way.sentence, "bold")
            yield Group(navigation_buttons.after_step(way), tight=True)
            others.append(run)
        if others:
            yield navigation_buttons.other_ways(*others)

    def _other_buttons(self) -> Iterator[Button]:
        return iter(())

    def _others(self) -> Iterator[Block]:
        verdict = self._verdict
        if verdict is not None and verdict.passed:
            yield from self._why_slow(verdict.hotspot)
        if verdict is not None and verdict.measured:
            yield said(MEASURED.format_map(verdict.measured))
        elif verdict is not None and self._project.starter_file:
            if verdict.stopped_early:
                yield Button("Try all checks", CallPage(self._check_all), "It counts your points.")
        elif verdict is not None and verdict.checks:
            yield Button("Try all checks", CallPage(self._check_all), "It counts your points, and measures.")

    def _run_mine(self) -> None:
        self._must_be_runnable()
        config = default_config(declared(self._watcher.piece))
        config = replace(config, nodes=self._project.nodes, timeout_ms=self._project.timeout_ms)
        context = self._context
        context.after_asking(NEEDS_A_CLUSTER, lambda: context.app.begin(context.runs.replace_cluster(config)))

    def _watch_failure(self) -> None:
        self._once_traced(self._play_failure)

    def _play_failure(self) -> None:
        self._play(self._check_to_watch(can_be_played), text_in(self._watcher.piece))

    def _play(self, check: Check, text: str, *, from_the_start: bool = False) -> None:
        context, piece = self._context, self._watcher.piece
        if is_under_load(check):
            self._after_a_notice(partial(self._open_load, check), RECORDING_A_LOAD)
            return

        def open_it() -> None:
            follower = self._follower(check, lambda new: player.load(text_in(piece), traceable(new)))
            player = CheckController(self._exercise, text, check)
            if from_the_start:
                player.rewind()
            screen = GameScreen(
                player, context.look, in_book=True, animate=context.app.slow_motion, recheck=follower
            )
            context.app.push_screen(screen, lambda _: context.redraw())

        self._after_a_notice(open_it)

    def _open_load(self, check: Check) -> None:
        context, piece = self._context, self._watcher.piece

        def record(check: Check) -> LoadRecording:
            return record_load(check, piece.name, text_in(piece))

        follower = self._follower(check, lambda new: screen.load(new))
        screen = LoadScreen(check, record, context.look, in_book=True, animate=context.app.slow_motion)
        screen.recheck = follower
        context.app.push_screen(screen, lambda _: context.redraw())

    def _after_a_notice(self, open_it: Callable[[], None], notice: str = RECORDING) -> None:
        """Recording takes as long as the check, and meanwhile the lab draws nothing. So say that first."""
        context = self._context

        def record() -> None:
            context.is_recording = False
            # A second click may have been on its way.
            if not isinstance(context.app.screen, GameScreen | LoadScreen):
                context.say("")
                with context.explained():
                    open_it()

        context.is_recording = True
        context.say(notice)
        context.app.call_after_refresh(record)

    def _follower(self, check: Check, load: Load) -> VerdictFollower:
        return VerdictFollower(self._watcher.piece, self._verdict_of, load, None if check.passed else check)


class CasePage(ProjectPage):
    """A failed check plays on the board of the case's game, which `games` shows. So does your attack."""

    def __init__(self, context: BookContext, mine: Workspace, of: DesignExercise, games: Games) -> None:
        super().__init__(context, mine, of)
        self._games = games

    def _other_buttons(self) -> Iterator[Button]:
        yield Button(TRY_ATTACK, CallPage(self._try_attack, label="watch"), optional=True)

    def _try_attack(self) -> None:
        self.viewport.go_past(CallPage(self._try_attack, label="watch"))  # so Enter leads on afterward
        self._games.open(self._exercise, RepairController.try_attack)

    def _play_failure(self) -> None:
        check = self._check_to_watch(can_be_played)
        begin = partial(RepairController.watch_failure, check=check)
        follower = self._follower(check, self._games.load_failure)
        self._after_a_notice(partial(self._games.open, self._exercise, begin, follower))
