"""The step Build in your own database: its milestones, and the bad day on your file."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from functools import partial
from itertools import count

from msgspec.structs import replace

from kvlab.course.curriculum import Step, Stop, Way
from kvlab.course.engine import status_text
from kvlab.course.engine.measurement_text import measurement_lines
from kvlab.course.exercise_interface import Exercise, Milestone
from kvlab.course.mydb import milestone_text
from kvlab.course.mydb.mutation.question import MutantQuestion, Wanted
from kvlab.course.mydb.step import MydbStep
from kvlab.course.mydb.task import EARLIER
from kvlab.course.mydb.tips import Tips, tips_for
from kvlab.course.progress import checkpoints, starting_file
from kvlab.course.runner.child_process import GraderProcess, check_piece
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Check, CheckOutcome, Verdict
from kvlab.course.verdict_text import summary
from kvlab.course.workspace import Workspace
from kvlab.debugger.recorded_run import can_be_played
from kvlab.errors import UserError
from kvlab.game.own_code.check_playback import MutantController
from kvlab.game.own_code.repair_snapshot import text_in
from kvlab.lab.book import markdown, navigation_buttons
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import BAR, Block, Button, Fold, Group, Heading, said
from kvlab.lab.book.links import CallPage, OpenPage, Unfold
from kvlab.lab.book.pages.exercise import HintsPage, verbatim
from kvlab.lab.book.pages.mydb import milestone_blocks
from kvlab.lab.book.pages.mydb.questions import QuestionsPage
from kvlab.lab.book.pages.project import ProjectPage
from kvlab.lab.book.shared_state import BookContext
from kvlab.lab.game.screen import GameScreen
from kvlab.lab.load_replay.recording import is_under_load

MILESTONES_FOLD, FIRST_REPORT_FOLD = 2, 3
"""The numbers of this page's own folds. The list of checks and the prints have those before."""
ROWS_FOR_A_CHART = 30
"""The rows of a page in which the whole report of a load has room."""


class MydbPage(ProjectPage):
    """It shows one milestone at a time: its task, and its report once you have worked on it."""

    def __init__(self, context: BookContext, mine: Workspace, of: MydbStep) -> None:
        super().__init__(context, mine, of)
        self._task = of
        self._letter = markdown.blocks_of(of.task_markdown(), of.checks_file.parent)
        self._bad_day = CallPage(self._watch_bad_day, label="watch")
        self._run = CallPage(self._run_mine)
        self._seeds = count(1)
        self._has_a_new_chart = False
        self.keys |= {"t": ("task", self._show_task), "d": ("bad day", self._watch_bad_day)}
        self.keys["m"] = ("milestones", self._show_milestones)
        try:
            starting_file.begin(mine, of)
        except (UserError, OSError) as error:
            self._trouble = str(error)

    # -- while the tips or the task cover this page ------------------------------------------------

    def _is_covered(self) -> bool:
        return self in self._context.stack[:-1]

    def _begin_check(self, *, whole: bool = False) -> None:
        super()._begin_check(whole=whole)
        if self._is_covered():
            self._context.say("Checking your file ...")

    def poll(self) -> None:
        super().poll()
        if self._has_a_new_chart and self._context.page is self:
            self._has_a_new_chart = False
            self._scroll_to_the_chart()
        done = zip(self._task.required_milestones, self._status.outcomes, strict=False)
        self._close_tips_of([one.name for one, outcome in done if outcome is CheckOutcome.PASSED])

    def _say_verdict(self) -> None:
        if (verdict := self._verdict) is None or not verdict.progress.milestones:
            self._context.say("No check could run on your file. Esc shows why.")
            return
        state = milestone_text.all_passed(verdict) if verdict.passed else milestone_text.position(verdict)
        self._context.say(f"Checked: {state}. Esc shows more.")
        self._close_tips_of([one.name for one in verdict.progress.milestones if one.passed])

    def _close_tips_of(self, passed: list[str]) -> None:
        """Other tips stay open, because some editors save while you type."""
        page = self._context.page
        if not isinstance(page, HintsPage):
            return
        if page.changes:
            is_done = page.changes.milestone in passed
        elif page.milestone not in (None, *self._task.milestones):  # it's one of an earlier chapter
            is_done = EARLIER in passed
        else:
            is_done = page.milestone is not None and page.milestone.name in passed
        if is_done and self._is_covered():
            self._context.pop()
            self._context.say("")

    # -- what you see ------------------------------------------------------------------------------

    def blocks(self) -> Iterator[Block]:
        if trouble := self._context.reader.trouble:
            yield said(trouble, "red")
        elif self._missing:
            yield from (*super().blocks(), said(self._trouble, "red"))
        elif self._shows_task():
            yield from self._opening()
        else:
            yield from super().blocks()

    def _shows_task(self) -> bool:
        has_passed = self._verdict is not None and self._verdict.passed and not self._checking
        return not (has_passed or self._trouble or self._mine.has_begun(self._of))

    def _show_new_verdict(self) -> None:
        if self._has_early_verdict:
            return
        if not self._shows_task():  # you may be in the middle of reading it
            self.viewport.scroll(0)  # so Enter offers the bad day again
            super()._show_new_verdict()
            self._has_a_new_chart = self._shows_a_chart()
        if self._is_covered():
            self._say_verdict()

    def _shows_a_chart(self) -> bool:
        verdict = self._verdict
        if verdict is None or verdict.first is None:
            return False
        return is_under_load(verdict.first) and not milestone_text.shows_task(verdict)

    def _scroll_to_the_chart(self) -> None:
        """In a small window, the report of a load needs the rows of the button that edits."""
        if self._context.rows < ROWS_FOR_A_CHART and not (self._missing or self._is_outdated()):
            self._context.redraw()
            self.viewport.begin_at(1)
            self._context.changed()

    def _opening(self) -> Iterator[Block]:
        title, *_ = self._letter
        watch = Button("Watch the bad day", self._bad_day, "The servers run your file.")
        yield title
        yield Group([said(starting_file.origin(self._mine, self._of), "dim"), watch], tight=True)
        yield from self._first_milestone()
        yield self._context.edit_button(self._watcher.piece, self._edit)
        yield Group([*self._other_beginning(), self._skip_button()], tight=True)
        yield from self._further()

    def _first_milestone(self) -> Iterator[Block]:
        """A file that you haven't changed yet may already pass some."""
        verdict = None if self._is_outdated() else self._verdict
        milestone = (verdict and milestone_text.current_milestone(verdict)) or self._task.milestones[0]
        number = self._task.milestones.index(milestone) + 1
        if verdict and (skipped := [*self._skipped(verdict)]):
            yield Group(skipped, tight=True)
        yield from self._task_of(milestone, f"Milestone {number} of {len(self._task.required_milestones)}")

    def _skipped(self, verdict: Verdict) -> Iterator[Block]:
        yield from milestone_blocks.skipped_list(verdict)
        if number := milestone_text.skipped_pitfall(verdict):
            ask, aside = CallPage(self._ask_about, (number,)), milestone_text.pitfall_sentence(number)
            yield Button("A question about my file", ask, aside, optional=True)

    def _task_of(self, milestone: Milestone, label: str) -> Iterator[Block]:
        return milestone_blocks.task(milestone, label, self._task.path.parent)

    def _signs(self, verdict: Verdict | None) -> Block:
        if verdict is None or not verdict.progress.milestones:
            return super()._signs(verdict)
        if verdict.passed:
            return said(f"✓ {milestone_text.all_passed(verdict)}", "green")
        position = milestone_text.position(verdict), "bold"
        rows = [milestone_blocks.sign_row(milestone_blocks.signs(verdict), position)]
        if not verdict.stopped_early:
            rows.append(said(summary(verdict)))
        if not milestone_text.shows_task(verdict):
            rows += [said(*paragraph) for paragraph in milestone_text.report_heading(verdict)]
        else:
            if solved := milestone_text.last_solved(verdict):
                rows.append(said(f"✓ {solved.rule}", "green"))
            rows += self._skipped(verdict)
        return Group(rows, tight=True)

    def _report(self, verdict: Verdict, check: Check, columns: int) -> Iterator[Block]:
        if not milestone_text.shows_task(verdict):
            yield from super()._report(verdict, check, columns)
            if not self._checking:  # the trace would push them down
                for label, task in milestone_text.tasks_beside_report(verdict):
                    yield from self._task_of(task, label)
            return
        yield from self._task_of(self._task.milestone(check.milestone), "Next")
        yield said(milestone_text.failure_summary(check))
        if check.found_mistake:  # each milestone has its own fold, so the next one begins closed
            report = [*super()._report(verdict, check, columns - len(BAR))]
            yield Fold(
                "Why does my file do that?", Unfold(FIRST_REPORT_FOLD + verdict.progress.reached), report
            )

    def _way(self, *, is_done: bool) -> Way:
        return replace(self._context.reader.way(Stop(self._task.chapter, Step.BUILD)), is_done=is_done)

    def _skip_button(self) -> Button:
        return navigation_buttons.skip_button(self._way(is_done=False))

    def _done_sentence(self) -> str:
        return self._way(is_done=True).sentence

    def _ways_on(self) -> list[Block]:
        return navigation_buttons.after_step(self._way(is_done=True))

    def _running_check(self) -> Iterator[Block]:
        if milestone := self._now_checking():
            yield from self._task_of(milestone, status_text.now_checking(self._status))
        else:
            yield from super()._running_check()

    def _now_checking(self) -> Milestone | None:
        """Leave out those that have passed before. Their tasks would only flicker by."""
        status, reached = self._status, self._verdict.progress.place if self._verdict else 0
        is_new = reached <= status.passed == len(status.outcomes)
        return self._task.milestone(status.milestone) if status.milestone and is_new else None

    def _other_beginning(self) -> Iterator[Button]:
        if (before := self._of.previous) is None:
            return
        if starting_file.is_from_yours(self._mine, self._of):
            yield self._button_for_ours("Begin", before)
        elif yours := starting_file.readers_previous_step(self._mine, self._of):
            yield Button(f"Begin with my {yours.piece}", CallPage(self._reset), optional=True)

    def _ways_to_start_over(self, verdict: Verdict) -> Iterator[Button]:
        yield Button("Start over", CallPage(self._reset), "Your file is kept as a backup.", optional=True)
        if (before := self._of.previous) and starting_file.readers_previous_step(self._mine, self._of):
            yield self._button_for_ours("Start over", before)

    def _button_for_ours(self, verb: str, before: Exercise) -> Button:
        aside = "It solves the other optional step." if before.optional else ""
        return Button(f"{verb} with our {before.piece}", CallPage(self._reset_to_ours), aside, optional=True)

    def _passed(self, path: str) -> Iterator[Block]:
        yield said(f"It works! Is it homework? Then hand in {path}")
        yield from markdown.blocks_of(self._task.after, self._task.path.parent)
        if self._verdict is not None and self._verdict.progress.optional is not None:
            yield verbatim(milestone_text.optional_lines(self._verdict, self._context.columns))
        yield said(self._done_sentence(), "bold")
        yield Group([*self._ways_on(), *self._questions_button()], tight=True)
        if self._verdict is not None and (skipped := [*self._skipped(self._verdict)]):
            yield Group(skipped, tight=True)
        in_charts = self._verdict is not None and any(map(is_under_load, self._verdict.checks))
        yield navigation_buttons.other_ways(
            Button(
                "Run the servers with my code", self._run, "See your code in our pictures.", optional=True
            ),
            Button(
                "Watch the bad day again",
                self._bad_day,
                "In slow motion." if in_charts else "In the debugger.",
                optional=True,
            ),
            Button("Read our solution", CallPage(self._solution), optional=True),
        )

    def _questions_button(self) -> Iterator[Button]:
        if self._of.has_file_questions:
            aside = "What if one line were different?"
            yield Button("Three questions about my file", CallPage(self._ask), aside, optional=True)

    def _others(self) -> Iterator[Block]:
        if self._verdict is not None and self._verdict.progress.milestones:
            rules = milestone_blocks.rule_list(self._verdict)
            yield Fold(
                f"All {len(self._task.required_milestones)} milestones", Unfold(MILESTONES_FOLD), [rules]
            )
            yield Button("Open an earlier milestone", CallPage(self._show_milestones), optional=True)
        yield from super()._others()
        checks = self._verdict.checks if self._verdict else ()
        if measured := [check.measurement for check in checks if check.passed and check.measurement]:
            yield Heading("Your numbers", 3)
            yield from (verbatim(measurement_lines(one, self._context.columns)) for one in measured)
        yield from self._further()

    def _other_track(self) -> Iterator[Button]:
        yield Button(
            "Look inside our database", OpenPage("piece"), f"Write its {self._chapter.piece}.", optional=True
        )

    # -- what you can do ---------------------------------------------------------------------------

    def _show_task(self) -> None:
        back = Button("Back to my code", CallPage(self._context.pop))
        self._context.push(BookPage("task", [*self._letter, back]))

    def _show_milestones(self) -> None:
        place, folder = checkpoints.place(self._mine, self._of), self._task.path.parent
        folds = milestone_blocks.reached_folds(self._task.milestones, place, folder)
        back = Button("Back to my code", CallPage(self._context.pop))
        self._context.push(
            BookPage("milestones", [Heading("The milestones that you have reached"), folds, back])
        )

    def _hints_page(self) -> HintsPage:
        if self._verdict is None or (self._checking and self._verdict.progress.current is None):
            raise UserError("Your file is being checked. Try again in a moment")
        if milestone := self._now_checking():
            tips = Tips(self._task.milestone_hints(milestone.name), milestone)
        else:
            tips = tips_for(self._verdict, text_in(self._watcher.piece))
        return HintsPage(self._context, self._mine, self._of, tips)

    def _watch_failure(self) -> None:
        if self._verdict is not None and self._verdict.passed and not self._checking:
            self._watch_bad_day()
        else:
            super()._watch_failure()

    def _ask_about(self, number: int) -> None:
        self._once_traced(partial(self._ask, number))

    def _ask(self, number: int = 0) -> None:
        """Open three questions, or one about the milestone with this number. Each visit has other ones."""
        if self._checking or self._is_outdated():
            raise UserError("Your file is being checked. Try again in a moment")
        wanted = Wanted(seed=str(next(self._seeds)), earlier=starting_file.earlier_text(self._mine, self._of))
        if number:
            wanted = replace(wanted, about=(self._task.milestones[number - 1].name,), count=1)
        text = text_in(self._watcher.piece)
        self._context.push(QuestionsPage(self._context, self._exercise, text, wanted, self._play_mutant))

    def _play_mutant(self, text: str, question: MutantQuestion) -> None:
        context = self._context

        def open_it() -> None:
            player = MutantController(self._exercise, text, question)
            player.rewind()
            screen = GameScreen(player, context.look, in_book=True, animate=context.app.slow_motion)
            context.app.push_screen(screen, lambda _: context.redraw())

        self._after_a_notice(open_it)

    def _run_mine(self) -> None:
        super()._run_mine()
        self.viewport.go_past(self._run)  # so Enter leads on afterward

    def _watch_bad_day(self) -> None:
        self.viewport.go_past(self._bad_day)  # so Enter leads on afterward
        self._context.run(self._check_and_play_bad_day())

    async def _check_and_play_bad_day(self) -> None:
        """The other checks may have ended before this one. Its own process protects the lab from a loop."""
        piece = self._watcher.piece
        text, process = text_in(piece), GraderProcess()
        try:
            verdict = await asyncio.to_thread(
                check_piece, self._of, piece, CheckOptions(only=[self._task.bad_day]), process=process
            )
        except asyncio.CancelledError:
            process.kill()
            raise
        if text_in(piece) != text:
            raise UserError("You have saved your file in the meantime. Press d again")
        if verdict.checks and can_be_played(verdict.checks[0]):
            self._play(verdict.checks[0], text, from_the_start=True)
            return
        failure = verdict.problem or (verdict.first.failure if verdict.first else None)
        if failure is None:
            why = verdict.broken
        elif failure.counterexample is not None:
            why = failure.counterexample.headline
        else:
            why = failure.got.partition("\n")[0]  # a file that can't be loaded, or lacks a method
        raise UserError(f"The bad day can't play on your file: {why}")

    def _reset(self, *, ours: bool = False) -> None:
        kept = starting_file.reset(self._mine, self._of, ours=ours)
        self.viewport.go_to_block(0)
        was = f" Your old file is now {kept.name}." if kept else ""
        self._context.say(starting_file.origin(self._mine, self._of) + was)

    def _reset_to_ours(self) -> None:
        self._reset(ours=True)
