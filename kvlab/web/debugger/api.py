"""What a page can ask the debugger. It keeps the last run of a check, and the last one on live servers."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any
from uuid import uuid4

import msgspec
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.course.verdict import Key
from kvlab.errors import KvlabError, UserError
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.explanation import NoSteps
from kvlab.explain.pipeline import Recording
from kvlab.game.own_code.check_playback import saved_as
from kvlab.game.own_code.recorded_run import (
    FOR_THE_BROWSER,
    FOR_THE_DEBUGGER,
    RecordedRun,
    Result,
    run_of_counterexample,
    run_of_scenario,
)
from kvlab.game.view_model import Menu
from kvlab.script.parse import parse
from kvlab.usercode.load_file import PieceError
from kvlab.web.debugger.actions import Action, ManualRun, config_for
from kvlab.web.debugger.schema import Frame, RunView
from kvlab.web.debugger.session import DebugSession, view_without_a_run

FOLDER = Path("live")
"""Where the file of the live servers is. A restart reads it again, so no check may replace it."""
ANOTHER_WAY = "This time, the run went another way. Does your code loop over a set?"
GONE = "Python no longer has this run. Run your code again"

_sessions: dict[bool, tuple[str, DebugSession]] = {}  # by whether the servers are live


def opened(recording: Recording, summary: RunView, live_key: str | None = None) -> RunView:
    """Return the view of a run, and keep it for the page's questions. No bug of ours hides the `summary`."""
    try:
        session = DebugSession(recording, replace(summary, id=uuid4().hex), live_key)
        view = session.view()
    except Exception as error:
        return replace(summary, notes=(*summary.notes, str(NoSteps.after(error))))
    _sessions[live_key is not None] = view.id, session
    return view


def view_of_failure(found: Counterexample, recordings: Sequence[Recording], summary: RunView) -> RunView:
    """Draw a failure from the record that has explained it, if that's among the `recordings`."""
    for record, findings, explained in reversed(recordings):
        if explained and (explained.violation, explained.calls) == (found.violation, found.calls):
            return opened(Recording(record, findings, found), summary)
    return summary


def view_of_replay(run: RecordedRun, if_it_passes: str, *context: str) -> RunView:
    if run.found is not None:
        summary = view_without_a_run(run.found)
    else:
        headline = if_it_passes if run.result is Result.PASSES else ANOTHER_WAY
        printed = run.findings.record.printed.prints()
        summary = RunView(headline=headline, has_failed=False, context=context, printed=printed)
    return opened(Recording(run.findings.record, run.findings, run.found), summary)


def problem_of(error: KvlabError) -> dict[str, Any]:
    return {"problem": str(error), "line": error.line if isinstance(error, PieceError) else 0}


class Debugger:
    """An answer with a `problem` says why the reader's code can't run, and in which `line`."""

    def frame(self, run: str, step: int, node: str = "", in_full: bool = False) -> Frame:
        return _session(run).frame(step, node, in_full=in_full)

    def calls(self, run: str, line: int, step: int) -> Menu:
        return _session(run).calls(line, step)

    def choose(self, run: str, offer: str) -> dict[str, Menu | RunView]:
        chosen = _session(run).choose(offer)
        return {"menu" if isinstance(chosen, Menu) else "run": chosen}

    def step_into(self, run: str, step: int, name: str) -> RunView:
        return _session(run).step_into(step, name)

    def record_more(self, run: str, text: str) -> RunView:
        """Replay a failure of this text with the terminal's limits. Raises KvlabError."""
        session = _session(run)
        found = session.recording.found
        assert found is not None
        with saved_as(found.file, text) as file:
            again = run_of_counterexample(found, parse(found.scenario), file, effort=FOR_THE_DEBUGGER)
        if again.found is None:
            raise UserError(ANOTHER_WAY)
        view = opened(Recording(again.findings.record, again.findings, found), session.summary)
        return replace(view, can_record_more=False)  # also if the run has cost too much for that

    def replay(self, file: str, text: str, scenario: str) -> dict[str, Any]:
        """Run a scenario on this text, whichever file it names."""
        try:
            run = run_of_scenario(parse(scenario), _saved(file, text), effort=FOR_THE_BROWSER)
        except KvlabError as error:
            return problem_of(error)
        return {"run": view_of_replay(run, "Your code passes this run.")}

    def start(self, file: str, text: str, actions: list[Any], chapter: Key | None = None) -> dict[str, Any]:
        """Start the servers of an exercise, or else those of the workbench, and carry out the `actions`."""
        try:
            config: ClusterConfig = config_for(_saved(file, text), chapter)
            self._run = ManualRun(config)
            for action in msgspec.convert(actions, list[Action]):
                if self._run.crash is None:
                    self._run.do(action)
        except KvlabError as error:
            return problem_of(error)
        return self._live_view()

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
        view = summary if recording is None else opened(recording, summary, run.key)
        return {"run": view, "servers": run.servers(), "has_crashed": run.crash is not None}


def _session(run: str) -> DebugSession:
    for name, session in _sessions.values():
        if name == run:
            return session
    raise UserError(GONE)


def _saved(name: str, text: str) -> Path:
    FOLDER.mkdir(exist_ok=True)
    path = FOLDER.absolute() / Path(name).name
    path.write_bytes(text.encode(errors="replace"))
    return path
