"""What a page can ask the debugger."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import msgspec

from kvlab.check.history import Operation
from kvlab.course.verdict import Key
from kvlab.debugger.recorded_run import (
    FOR_THE_BROWSER,
    FOR_THE_DEBUGGER,
    run_of_counterexample,
    run_of_scenario,
)
from kvlab.debugger.source_file import saved_as
from kvlab.debugger.view_model import Frame, Menu
from kvlab.errors import KvlabError, Outcome, UserError
from kvlab.explain.events.selection import Recording
from kvlab.script.parse import parse
from kvlab.usercode.load_file import PieceError
from kvlab.web.debugger.live_run import Action, LiveRun, config_for, project_of
from kvlab.web.debugger.schema import RunView
from kvlab.web.debugger.session_store import ANOTHER_WAY, open_session, session_of, view_of_replay

FOLDER = Path("live")
"""Where the file of the live servers is. A restart reads it again, so no check may replace it."""


def problem_of(error: KvlabError) -> dict[str, Any]:
    return {"problem": str(error), "line": error.line if isinstance(error, PieceError) else 0}


class Debugger:
    """An answer with a `problem` says why the reader's code can't run, and in which `line`."""

    _run: LiveRun
    """The servers that `start` has started."""

    def load(self) -> None:
        """Do nothing. Asking for it has imported the debugger, so a first failure doesn't wait for that."""

    def frame(self, run: str, step: int, node: str = "", in_full: bool = False) -> Frame:
        return session_of(run).frame(step, node, in_full=in_full)

    def calls(self, run: str, line: int, step: int) -> Menu:
        return session_of(run).calls(line, step)

    def choose(self, run: str, offer: str) -> dict[str, Menu | RunView]:
        chosen = session_of(run).choose(offer)
        return {"menu" if isinstance(chosen, Menu) else "run": chosen}

    def step_into(self, run: str, step: int, name: str) -> RunView:
        return session_of(run).step_into(step, name)

    def record_more(self, run: str, text: str, step: int) -> RunView:
        """Replay a failure of this text with the terminal's limits, and go back to this step.

        Raises KvlabError.
        """
        session = session_of(run)
        found = session.recording.found
        assert found is not None
        with saved_as(found.file, text) as file:
            again = run_of_counterexample(found, parse(found.scenario), file, effort=FOR_THE_DEBUGGER)
        if again.found is None:
            raise UserError(ANOTHER_WAY)
        if again.findings.record.effort != FOR_THE_DEBUGGER:
            raise UserError("this run is too long to record more of it")
        view = open_session(Recording(again.findings.record, again.findings, found), session.summary)
        return session_of(view.id).view_at(session.stop_at(step)) if view.frame else view

    def replay(self, file: str, text: str, scenario: str) -> dict[str, Any]:
        """Run a scenario on this text, whichever file it names."""
        try:
            run = run_of_scenario(parse(scenario), _saved(file, text), effort=FOR_THE_BROWSER)
        except KvlabError as error:
            return problem_of(error)
        return {"run": view_of_replay(run, _without_a_violation(run.findings.report.history))}

    def start(self, file: str, text: str, actions: list[Any], chapter: Key | None = None) -> dict[str, Any]:
        """Start the servers of an exercise, or else those of the workbench, and carry out the `actions`.

        `done` says how many have run. A crash or a problem ends them early.
        """
        done = len(actions)
        try:
            self._run = LiveRun(config_for(_saved(file, text), chapter), project_of(chapter))
            for done, action in enumerate(msgspec.convert(actions, list[Action])):
                if self._run.crash is not None:
                    return self._live_view() | {"done": done}
                self._run.do(action)
        except KvlabError as error:
            return problem_of(error) | {"done": done}
        return self._live_view() | {"done": len(actions)}

    def act(self, action: dict[str, Any]) -> dict[str, Any]:
        """A `refusal` says why nothing has happened."""
        parsed = msgspec.convert(action, Action)
        if why := self._run.why_not(parsed):
            return {"refusal": why}
        try:
            self._run.do(parsed)
        except KvlabError as error:
            return problem_of(error)
        return self._live_view()

    def _live_view(self) -> dict[str, Any]:
        run = self._run
        recording, summary = run.shown()
        view = summary if recording is None else open_session(recording, summary, run.key)
        return {"run": view, "shop": run.shop(), "pictures": run.pictures()}


def _without_a_violation(history: Sequence[Operation]) -> str:
    """A file that refuses each write loses none, so say how many requests have worked."""
    worked = sum(operation.outcome is Outcome.OK for operation in history)
    return f"This run breaks no promise. Requests that got an ok: {worked} of {len(history)}."


def _saved(name: str, text: str) -> Path:
    FOLDER.mkdir(exist_ok=True)
    path = FOLDER.absolute() / Path(name).name
    path.write_bytes(text.encode(errors="replace"))
    return path
