"""What a page asks its workers, to check a design: a case, a project or a step of mydb.

The page (docs/live/exercises/design-check.js) keeps the results, and asks in this order:

1. `reusable`: which results of the last check still count?
2. `run_part`, for each of the others, in any worker, up to the first failure.
3. `verdict`, in any worker. It has no trace, so it comes at once.
4. `explain`, in the worker that has found the failure.

Invariant: each request brings all that it needs. So a worker can start late, or be replaced.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from kvlab.course.catalog import find_design_exercise
from kvlab.course.design_exercise import DesignExercise
from kvlab.course.engine import status_text
from kvlab.course.engine.check_parts import slowest
from kvlab.course.engine.part_executor import Activity
from kvlab.course.engine.reuse_results import still_valid
from kvlab.course.mydb.mutation.question import COUNT, Wanted
from kvlab.course.mydb.step import mydb_step
from kvlab.course.pieces import loader
from kvlab.course.runner.design_checker import DesignChecker
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict import Check, CheckOutcome, Checkpoint, DayAttempt, Hotspot, PartResults, Verdict
from kvlab.explain.events.selection import Recording
from kvlab.explain.pipeline import collecting_recordings
from kvlab.text.textfile import read_text
from kvlab.usercode.load_file import PieceError
from kvlab.web.debugger import check_views, load_replay
from kvlab.web.debugger.schema import RunView
from kvlab.web.interruption import Interrupted, interruptible
from kvlab.web.milestone_view import milestone_view
from kvlab.web.verdict_view import COLUMNS, first_failure_lines, verdict_view


class Design(msgspec.Struct, frozen=True):
    chapter: str
    text: str
    earlier: str = ""
    """The text that a file of mydb began as. A report prefers the lines that are new."""
    checkpoint: str = ""
    """The one from its last check."""

    @property
    def of(self) -> DesignExercise:
        return find_design_exercise(self.chapter)


class Request(msgspec.Struct, frozen=True, rename="camel"):
    design: Design
    results: dict[str, str] = {}
    """Each a Check as JSON, by the name of its part. As an object, JavaScript would change its numbers."""
    last_text: str = ""
    """For `reusable`: the text that has got these results."""
    part: str = ""
    hotspots: tuple[Hotspot | None, ...] = ()
    """Of the parts that are done."""
    survived: str = ""
    """For `survival`: the Check of a bad day, as JSON."""
    scenario: str = ""
    """For `replay_load`."""
    servers: int = 0
    """For `simulate_day`."""
    seed: int = 1
    is_first: bool = False
    """For `questions`: the first one is enough for now."""
    about: tuple[str, ...] = ()
    """For `questions`: ask only about these milestones."""
    seconds: float = 0.0
    """How long the reader has waited for the verdict."""
    columns: int = COLUMNS

    @property
    def checks(self) -> dict[str, Check]:
        return {name: msgspec.json.decode(one, type=Check) for name, one in self.results.items()}


class DesignChecks:
    """`tell` gets how far a part is, as JSON. `is_wanted` is about the request that runs."""

    def __init__(self, folder: Path, tell: Callable[[str], object], is_wanted: Callable[[], bool]) -> None:
        self._folder, self._tell, self._is_wanted = folder, tell, is_wanted
        self._begun: dict[Design, DesignChecker] = {}  # one at most. It has the run of a part that has failed
        self._recorded: dict[str, list[Recording]] = {}  # of the last text that was explained

    def ask(self, method: str, request: str) -> str:
        """Call one of the methods below, with JSON on both sides. The answer is null if it's interrupted."""
        try:
            with interruptible(self._is_wanted):
                return _as_json(getattr(self, method)(msgspec.json.decode(request, type=Request)))
        except Interrupted:
            self._begun.clear()
            return "null"

    def warm_up(self, request: Request) -> dict[str, Any]:
        """Run the first part on kvlab's starter, so the reader's first check waits for no import."""
        grading = self._grading(replace(request.design, text=request.design.of.starter_text))
        with suppress(PieceError):  # a starter may lack a method
            grading.run_part(grading.parts[0])
        return {}

    def reusable(self, request: Request) -> dict[str, str]:
        valid = still_valid(PartResults(request.last_text, request.checks), request.design.text)
        return {name: _as_json(check) for name, check in valid.items()}

    def run_part(self, request: Request) -> dict[str, Any]:
        """Return the part's `check`. If the file can't run, return the whole `verdict`."""
        design = request.design
        grading = self._continued(design)

        def tell(activity: Activity) -> None:
            hotspot = slowest([*request.hotspots, activity.hotspot], activity.seconds)
            self._tell(_as_json({"runs": activity.runs, "slow": _hotspot_view(hotspot)}))

        try:
            check = grading.run_part(next(one for one in grading.parts if one.name == request.part), tell)
        except PieceError as error:
            verdict = design.of.empty_verdict(grading.piece, grading.options.seed)
            verdict = replace(verdict, problem=loader.failure_of(error))
            return {"passed": False, "verdict": _view(request, verdict, None)}
        shown = {"passed": check.passed, "measurement": check.measurement, "hotspot": check.hotspot}
        return shown | {"check": _as_json(check)}

    def verdict(self, request: Request) -> dict[str, Any]:
        """Return the verdict for these results. If it says `tracing`, then `explain` has more."""
        grading = self._continued(request.design)
        verdict = grading.preview(request.checks)
        first = verdict.first
        if first is None or first.failure is None:
            return _view(request, verdict, None)
        if (found := first.failure.counterexample) is None or found.load is not None:
            return _view(request, verdict, check_views.view_of_check(first, grading.piece, ()))
        tracing = status_text.while_tracing(first)
        view = _view(request, verdict, check_views.view_before_trace(found, tracing))
        if "milestone" in view and not status_text.has_final_headline(found):
            view["milestone"]["soFar"] = tracing
        return view | {"tracing": tracing}

    def explain(self, request: Request) -> dict[str, Any]:
        """Return the verdict with the `run` of its failure, and that result as `explained`.

        A failure in the request must come from here. A part without a result runs, unless it just has.
        """
        design, explained = request.design, dict[str, Check]()
        grading = self._continued(design)
        self._begun.clear()  # a checker gives one verdict
        grading.on_result = explained.__setitem__
        with collecting_recordings() as recordings:
            verdict = grading.verdict(PartResults(read_text(grading.piece), request.checks))
        recordings = recordings or self._recorded.get(design.text, [])
        self._recorded = {design.text: recordings}
        run = check_views.view_of_check(verdict.first, grading.piece, recordings) if verdict.first else None
        failures = {name: _as_json(check) for name, check in explained.items() if not check.passed}
        return _view(request, verdict, run) | {"explained": failures}

    def bad_day(self, request: Request) -> dict[str, Any]:
        """Run only this step's bad day. Say how it ends, with its `run`, or that it has `survived`."""
        grading = self._grading(request.design, only=[mydb_step(request.design.chapter).bad_day])
        with collecting_recordings() as recordings:
            verdict = grading.verdict()
        if not verdict.checks or verdict.checks[0].outcome is CheckOutcome.TO_DO:
            return {"said": "The bad day can't run on the file that you opened. Press Check to see why."}
        [check] = verdict.checks
        if check.passed:
            said = "The file that you opened survives the bad day. Press Check for the other checks."
            return {"said": said} | _survived(check)
        said = f"The file that you opened doesn't survive the bad day. The goal: {check.rule}"
        return {"said": said, "run": check_views.view_of_check(check, grading.piece, recordings)}

    def survival(self, request: Request) -> dict[str, Any]:
        """Return the `run` of a bad day that this text has `survived`."""
        check = msgspec.json.decode(request.survived, type=Check)
        return {"run": check_views.view_of_pass(check, self._saved(request.design))}

    def replay_load(self, request: Request) -> load_replay.LoadReplay:
        """Run a check's `scenario` on this text again, and return the frames of its load."""
        self._begun.clear()  # the replay takes their step budget
        return load_replay.replay(request.design.of, self._saved(request.design), request.scenario)

    def simulate_day(self, request: Request) -> DayAttempt:
        """Run the open challenge's day on so many `servers`, and return its end. `tell` gets its progress."""
        from kvlab.course.finale.fewest_servers import simulate_day  # a case doesn't wait for its imports

        self._begun.clear()
        for attempt in simulate_day(self._saved(request.design), request.servers):
            self._tell(_as_json(attempt))
        return attempt

    def questions(self, request: Request) -> dict[str, Any]:
        """Return the questions about a text that has passed, at least the milestones in `about`."""
        from kvlab.web.question_view import questions_view  # a check doesn't wait for its imports

        design = request.design
        self._begun.clear()
        count = 1 if request.is_first else COUNT
        wanted = Wanted(seed=str(request.seed), earlier=design.earlier, about=request.about, count=count)
        return questions_view(mydb_step(design.chapter), design.text, wanted)

    def _saved(self, design: Design) -> Path:
        path = self._folder / f"{design.of.module}.py"
        path.write_text(design.text, encoding="utf-8")
        return path

    def _continued(self, design: Design) -> DesignChecker:
        """Return the checks that this worker has begun for this design, or else new ones."""
        self._saved(design)  # another request may have replaced the file
        if design not in self._begun:
            self._begun = {design: self._grading(design)}
        return self._begun[design]

    def _grading(self, design: Design, only: Sequence[str] = ()) -> DesignChecker:
        checkpoint = Checkpoint.from_json(design.checkpoint)
        options = CheckOptions(only=only, run_all=False, previous_text=design.earlier, checkpoint=checkpoint)
        return DesignChecker(design.of, self._saved(design), options)


def _view(request: Request, verdict: Verdict, run: RunView | None) -> dict[str, Any]:
    """A failure without a `run` is explained in `lines`."""
    of, verdict = request.design.of, replace(verdict, seconds=request.seconds)
    if verdict.problem is not None:
        run = check_views.view_of_problem(verdict.problem)
    view = verdict_view(of, verdict) | milestone_view(verdict, request.design.text)
    if verdict.passed and (bad_day := next((check for check in verdict.checks if check.scenario), None)):
        view |= _survived(bad_day)
    lines = [] if run else first_failure_lines(verdict, request.columns)
    return view | {"run": run, "lines": lines, "slow": _hotspot_view(verdict.hotspot)}


def _hotspot_view(hotspot: Hotspot | None) -> dict[str, Any] | None:
    return {"said": status_text.about_hotspot(hotspot), "steps": hotspot.steps} if hotspot else None


def _survived(check: Check) -> dict[str, str]:
    return {"survived": _as_json(check)} if check.scenario else {}


def _as_json(value: object) -> str:
    return msgspec.json.encode(value).decode()
