"""The step Build: your file, checked each time you save it, with its tips."""

from __future__ import annotations

import asyncio
import math
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import accumulate

from msgspec.structs import replace
from rich.text import Text

from kvlab.course.curriculum import Step, Stop, stop_of_code
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.tips import CHANGES_TITLE, Tips, tips_label
from kvlab.course.pieces import loader
from kvlab.course.runner.choose_hint import hints_for
from kvlab.course.runner.watcher import PieceWatcher
from kvlab.course.verdict import CallLogKind, Check, CheckOutcome, CheckStatus, Verdict
from kvlab.course.verdict_text import (
    LIKE_STARTER,
    Layout,
    Line,
    about_cap,
    last_part_that_works,
    page_lines,
    paste_line,
    print_lines,
    prints_of,
    summary,
    verdict_lines,
)
from kvlab.course.workspace import Workspace
from kvlab.errors import KvlabError, UserError
from kvlab.explain.text.report import PRINTS_SHOWN
from kvlab.lab.book import markdown, navigation_buttons
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import Block, Button, Code, Fold, Group, Heading, Prose, Verbatim, said
from kvlab.lab.book.links import CallPage, OpenPage, Unfold
from kvlab.lab.book.pages import create_workspace
from kvlab.lab.book.scenario_runs import simulate
from kvlab.lab.book.shared_state import BookContext
from kvlab.script.validate import validated
from kvlab.text.cells import columns_of
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import file_state

FURTHER = {
    "measure": ("Measure", "Compare a number with the theory."),
    "break": ("Type an attack", "Reach the game's goal with commands."),
}
"""The pages under "Go further", with their buttons."""
PRINT_ROWS = 4
NEEDS_A_CLUSTER = "Your code needs a fresh cluster."
SIGNS = {
    CheckOutcome.PASSED: ("✓", "green"),
    CheckOutcome.TO_DO: ("○", "dim"),
    CheckOutcome.NOT_TRIED: ("○", "dim"),
}


def sign_of(check: Check) -> tuple[str, str]:
    return SIGNS.get(check.outcome, ("✗", "red"))


def verbatim(lines: Iterable[Line]) -> Verbatim:
    """Return lines of a verdict. They may have what your code printed, and that must not move the cursor."""
    safe = (("".join(c if c.isprintable() else repr(c)[1:-1] for c in text), color) for text, color in lines)
    return Verbatim([Text.assemble(line) for line in safe])


def _has_a_run(check: Check | None) -> bool:
    """Return whether this check has failed in a scenario that you can watch.

    Code that never returned would hang the lab too. An error in a node has no trail, only a line to fix.
    """
    if check is None or check.failure is None or check.outcome is not CheckOutcome.FAILED:
        return False
    return check.failure.kind is CallLogKind.SCENARIO and bool(check.failure.trail and check.failure.scenario)


def _calls(verdict: Verdict) -> Sequence[str]:
    """Return the lines of Python that lead to the first failure, if it has any."""
    failure = verdict.first and verdict.first.failure
    if not failure or failure.kind is not CallLogKind.CALLS or failure.trail == (failure.call,):
        return ()
    return failure.trail


class ExercisePage(BookPage):
    """One sign for each check, and the first failure in full."""

    def __init__(self, context: BookContext, mine: Workspace, of: Exercise) -> None:
        super().__init__()
        self._context, self._chapter, self._of = context, context.chapter, of
        self._mine, self._watcher = mine, PieceWatcher(mine, of)
        self._status = CheckStatus()  # of a design's checks, while they run
        self._verdict: Verdict | None = None
        self._checked_state: object = None  # of the file that the verdict or the trouble is about
        self._checking, self._missing, self._trouble = False, False, ""
        self.keys = {"e": ("edit", self._edit), "h": ("tip", self._hint), "r": ("run", self._run_mine)}
        if not of.is_design:
            with context.explained():
                mine.keep_track()

    # -- checking ----------------------------------------------------------------------------------

    def poll(self) -> None:
        if self._checking:
            self._show_status()
        elif self._watcher.saved():
            self._begin_check()
        elif not self._missing and not self._watcher.piece.is_file():
            self._missing = True
            self._context.redraw()

    def _show_status(self) -> None:
        """The checks of a piece are too quick for that."""

    def _begin_check(self, *, whole: bool = False) -> None:
        self._checking, self._missing, self._status = True, False, CheckStatus()
        self._context.redraw()
        self._context.app.begin(self._check(whole=whole))

    async def _check(self, *, whole: bool) -> None:
        def report(status: CheckStatus) -> None:
            self._status = status  # in another thread, so `poll` draws it

        before, self._trouble = self._verdict, ""
        try:
            self._verdict = await asyncio.to_thread(self._watcher.check, whole=whole, report=report) or before
        except (KvlabError, OSError) as error:
            self._verdict, self._trouble = None, str(error)
        if self._verdict is not before or self._trouble:
            self._checked_state = self._watcher.checked_state
        self._checking, self._status = False, CheckStatus()
        if self._verdict is not before:
            self._show_new_verdict()
        self._context.redraw()

    def _awaits_a_verdict(self) -> bool:
        """Return whether a check runs, or is about to: `poll` notices a save only a moment later."""
        return self._checking or file_state(self._watcher.piece) != self._checked_state

    def _is_outdated(self) -> bool:
        """Return whether the verdict that we have is about an earlier save."""
        return self._checking

    def _verdict_of(self, state: object) -> Verdict | None:
        """Return None until this version of the file is checked. Raises UserError if that has gone wrong."""
        if self._checking or state != self._checked_state:
            return None
        if self._trouble:
            raise UserError(self._trouble)
        return self._verdict

    def _show_new_verdict(self) -> None:
        self.viewport.top, self.viewport.chosen = 0, None

    def close(self) -> None:
        self._watcher.close()

    # -- what you see ------------------------------------------------------------------------------

    def blocks(self) -> Iterator[Block]:
        verdict, path = self._verdict, create_workspace.shown(self._watcher.piece)
        if self._missing:
            yield from (
                said(f"{path} isn't there.", "red"),
                Button("Put a fresh file there", CallPage(self._reset)),
            )
            return
        if verdict is not None and verdict.passed:
            yield from (self._signs(verdict), *self._prints(verdict), *self._passed(path))
        else:
            yield self._context.edit_button(self._watcher.piece, self._edit)
            yield self._signs(verdict)
            yield from self._failure(verdict, self._context.columns)
        if verdict is not None and verdict.checks:
            signs = [(*sign_of(one), one.rule) for one in verdict.checks]
            rules = [Group([said(rule, color)], f"{sign} ", "  ") for sign, color, rule in signs]
            yield Fold(f"All {len(rules)} checks", Unfold(0), [Group(rules, tight=True)])
        yield from self._others()

    def _signs(self, verdict: Verdict | None) -> Block:
        checking = "Checking ..."
        if verdict is None or not verdict.checks:
            return said(checking if self._checking else "No check could run:", "dim")
        signs = Text(" ").join(Text.assemble(sign_of(check)) for check in verdict.checks)
        count = summary(verdict), "green" if verdict.passed else "bold"
        line = Text.assemble((checking, "dim") if self._is_outdated() else count)
        if signs.cell_len + len(count[0]) + 3 <= self._context.columns:
            return Verbatim([Text.assemble(signs, "   ", line)])
        return Group([Prose(signs), Prose(line)], tight=True)

    def _failure(self, verdict: Verdict | None, columns: int) -> Iterator[Block]:
        if verdict is None:
            yield said(self._trouble, "red")
            return
        if verdict.broken or verdict.problem is not None:
            yield verbatim(
                line for line in verdict_lines(verdict, "", Layout(columns=columns))[1:] if line[0]
            )
        elif verdict.first is not None:
            if part := last_part_that_works(verdict):
                yield said(f"{part.title}: done. To watch it in the servers, press r.", "green")
            yield from self._report(verdict, verdict.first, columns)
            if _calls(verdict):
                yield Button("Copy these lines", CallPage(self._copy), "They work in python, in any folder.")
        if verdict.like_starter:
            yield said(f"{LIKE_STARTER}.")
        elif cap := about_cap(verdict):
            yield said(cap)
        if verdict.older:
            yield said(f"{self._chapter.outdated_starter_advice}.")
        buttons = [Button("Show a tip", CallPage(self._hint))]
        buttons += self._ways_to_start_over(verdict)
        if (here := stop_of_code(self._of.key, self._context.reader.noted)) is not None:
            buttons.append(
                navigation_buttons.skip_button(replace(self._context.reader.way(here), is_done=False))
            )
        yield Group(buttons, tight=True)

    def _report(self, verdict: Verdict, check: Check, columns: int) -> Iterator[Block]:
        yield from self._watch_button()
        yield from self._prints(verdict)
        yield verbatim(page_lines(check, columns, paste_line(verdict.chapter)))

    def _prints(self, verdict: Verdict) -> Iterator[Block]:
        """Fold all but the last ones, so the result below them stays in sight."""
        again = f"kvlab check {self._of.key}"
        printed, columns = prints_of(verdict), self._context.columns
        if not printed.lines:
            return
        lines = print_lines(printed, columns, again, whole=False)
        count = min(len(printed.lines), PRINTS_SHOWN)
        title, prints = lines[:-count], lines[-count:]
        heights = accumulate(math.ceil(columns_of(text) / columns) for text, _ in reversed(prints))
        folded = count - sum(rows <= PRINT_ROWS for rows in heights)
        label = f"Show {folded} more" if folded < count else "Show them"
        fold = Fold(label, Unfold(1), [verbatim(prints[:folded])])
        yield Group([verbatim(title), *([fold] if folded else []), verbatim(prints[folded:])], tight=True)

    def _ways_to_start_over(self, verdict: Verdict) -> Iterator[Button]:
        if verdict.problem is not None or verdict.older:
            yield Button("Start over", CallPage(self._reset), "Your file is kept as a backup.")

    def _watch_button(self) -> Iterator[Block]:
        if self._verdict is not None and _has_a_run(self._verdict.first):
            watch = CallPage(self._watch_failure, label="watch")
            yield Button("Watch it go wrong", watch, "The servers run this check with your code.")

    def _passed(self, path: str) -> Iterator[Block]:
        yield said(f"It works! Is it homework? Then hand in {path}")
        way = replace(self._context.reader.way(Stop(self._chapter.number, Step.BUILD)), is_done=True)
        yield said(way.sentence, "bold")
        yield Group(navigation_buttons.after_step(way), tight=True)
        yield navigation_buttons.other_ways(
            Button("Run the servers with my code", CallPage(self._run_mine), optional=True),
            Button("Read our solution", CallPage(self._solution), optional=True),
        )

    def _others(self) -> Iterator[Block]:
        yield from self._further()

    def _other_track(self) -> Iterator[Button]:
        if Stop(self._chapter.number, Step.BUILD).has_tracks:
            yield Button(
                "Choose what I build", OpenPage("track"), "Your own database, or pieces.", optional=True
            )

    def _further(self) -> Iterator[Block]:
        buttons = []
        for name, (label, about) in FURTHER.items():
            is_done = name == "measure" and (self._chapter.number, name) in self._context.reader.noted
            buttons.append(Button(label, OpenPage(name), "✓ done" if is_done else about, optional=True))
        yield Heading("Go further", 3)
        yield Group([*buttons, *self._other_track()], tight=True)

    # -- what you can do ---------------------------------------------------------------------------

    def _edit(self) -> None:
        """Open your file at the line or the function of the first failure."""
        verdict = self._verdict
        failure = verdict and (verdict.problem or (verdict.first and verdict.first.failure))
        self._context.edit(self._watcher.piece, (failure.edit_line or failure.line) if failure else 0)

    def _copy(self) -> None:
        """Selecting the lines with the mouse would also take the margin and the scroll bar."""
        assert self._verdict is not None
        names = paste_line(self._chapter.number, str(self._watcher.piece))
        self._context.app.copy_to_clipboard("\n".join([names, *_calls(self._verdict), ""]))
        self._context.say(
            f"Copied, if your terminal allows it. `kvlab check {self._chapter.number}` prints them too."
        )

    def _hints_page(self) -> HintsPage:
        return HintsPage(self._context, self._mine, self._of, Tips(hints_for(self._of, self._verdict)))

    def _hint(self) -> None:
        self._context.push(page := self._hints_page())
        if page.changes:  # they come first
            return
        if not page.seen:
            page.more()
        page.show_last()

    def _run_mine(self) -> None:
        self._must_be_runnable()
        mine, stage = self._mine, self._chapter.number
        context, code = self._context, loader.all_own_code(stage, mine.running(stage), completed=True)

        def run() -> None:
            self.viewport.chosen = None  # so Enter leads to the next step afterward
            context.redraw()
            if here := stop_of_code(stage, context.reader.noted):
                context.reader.go_to(here)
            context.app.begin(context.runs.restart(stage, code))

        context.after_asking(NEEDS_A_CLUSTER, run)

    def _must_be_runnable(self) -> None:
        # A file that can't even be loaded might hang, and the lab is about to load it.
        verdict = None if self._checking else self._verdict
        has_loaded = self._status.total and file_state(self._watcher.piece) == self._watcher.checked_state
        if verdict is None and not has_loaded:
            raise UserError("Your file is being checked. Try again in a moment")
        begun = (
            self._of.starter_file or self._mine.has_begun(self._of)
            if self._of.is_design
            else self._mine.begun(int(self._of.key))
        )
        if verdict and verdict.problem and begun:
            raise UserError(f"Your file can't run yet. Press e, and look at {verdict.problem.place}")
        if not begun:
            raise UserError(f"There is nothing to run yet. Press e, and work on {self._of.piece}")

    def _watch_failure(self) -> None:
        self._context.run(self._show_failure())

    def _check_to_watch(self, has_a_run: Callable[[Check], bool]) -> Check:
        """Return the first one that fails. Raises UserError."""
        if self._awaits_a_verdict() or self._verdict is None:
            raise UserError("Your file is being checked. Try again in a moment")
        if (check := self._verdict.first) is None or not has_a_run(check):
            raise UserError("There is no run that goes wrong, so there is nothing to watch")
        return check

    async def _show_failure(self) -> None:
        check = self._check_to_watch(_has_a_run)
        assert check.failure is not None
        scenario, stage = validated(check.failure.scenario, "check"), self._chapter.number
        code = loader.all_own_code(stage, {stage: self._watcher.piece}, completed=True)
        run = await simulate(scenario, (), scenario.lines, code=code)
        sentence = f"Your code breaks this rule: {check.rule}"
        # The number of the line that fails would mean nothing.
        await self._context.runs.show(run._replace(failure=""), "the check", sentence)

    def _solution(self) -> None:
        self._context.push(solution_page(self._of))

    def _reset(self) -> None:
        if kept := self._mine.reset(self._of):
            self._context.say(f"{self._of.piece} is fresh again. Your old file is now {kept.name}.")


def solution_page(of: Exercise) -> BookPage:
    file = of.solution_file
    assert file is not None
    return BookPage("our solution", [Heading(f"Our {of.piece}"), Code(read_text(file), "python")])


class HintsPage(BookPage):
    """The hints that you have asked for. After the last one, you can give up."""

    def __init__(self, context: BookContext, mine: Workspace, of: Exercise, tips: Tips) -> None:
        super().__init__("tips")
        self._context, self._mine, self._of = context, mine, of
        self._hints, self.milestone, self.changes = tips
        self.seen = min(mine.hints_seen(of.key, self.milestone), len(self._hints))
        self.keys = {"h": ("next tip", self.more)}

    def blocks(self) -> Iterator[Block]:
        count = len(self._hints)
        if self.changes:
            _, words, diff = self.changes
            yield Group([Heading(CHANGES_TITLE, 2), Prose(Text(words)), Code("\n".join(diff), "diff")])
        for number, hint in enumerate(self._hints[: self.seen], start=1):
            text = markdown.blocks_of(hint.text, self._context.chapter.folder)
            about = []
            if self.milestone and number == 1:
                about = [said(f"{tips_label(self._of, self.milestone)}: {self.milestone.rule}", "dim")]
            yield Group([*about, Heading(f"Tip {number} of {count}: {hint.title}", 2), *text])
        buttons = [Button("Back to my code", CallPage(self._context.pop))]
        if self.seen < count:
            label = "Show a bigger tip" if self.seen else "Show a tip"
            buttons.append(Button(label, CallPage(self.more), f"Next: {self._hints[self.seen].title}."))
        elif self._of.solution_file is not None:
            buttons.append(Button("Give up, and read our solution", CallPage(self._give_up)))
        yield Group(buttons, tight=True)

    def more(self) -> None:
        """Show one more hint, if there is one."""
        if self.seen < len(self._hints):
            self._mine.note_hints(self._of.key, self.seen + 1, self.milestone)
            self.seen += 1
        self.show_last()

    def show_last(self) -> None:
        self._context.redraw()
        first_tip = 1 if self.changes else 0
        self.viewport.go_to_block(max(0, first_tip + self.seen - 1))

    def _give_up(self) -> None:
        if (self._of.key, "build") not in self._mine.noted():
            self._mine.note(self._of.key, "solution", "before it passed")
        self._context.push(solution_page(self._of))
