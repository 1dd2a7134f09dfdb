"""Open debug sessions, and keep the last one of a check and the last one on live servers."""

from __future__ import annotations

from collections.abc import Sequence
from uuid import uuid4

from msgspec.structs import replace

from kvlab.debugger.recorded_run import RecordedRun, Result
from kvlab.errors import UserError
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.events.selection import Recording
from kvlab.explain.no_steps import NoSteps
from kvlab.web.debugger.failure_summary import summary_of
from kvlab.web.debugger.schema import RunView
from kvlab.web.debugger.session import DebugSession

ANOTHER_WAY = "This time, the run went another way."

_sessions: dict[str, DebugSession] = {}  # "check" and "live"


def open_session(recording: Recording, summary: RunView, live_key: str | None = None) -> RunView:
    """Return the view of a run. It replaces the last one of its kind. No bug of ours hides the `summary`."""
    try:
        session = DebugSession(recording, replace(summary, id=uuid4().hex), live_key)
        view = session.view()
    except Exception as error:
        return replace(summary, notes=(*summary.notes, str(NoSteps.after(error))))
    _sessions["check" if live_key is None else "live"] = session
    return view


def session_of(run: str) -> DebugSession:
    for session in _sessions.values():
        if session.summary.id == run:
            return session
    raise UserError("Python no longer has this run. Check your code again")


def view_of_failure(found: Counterexample, recordings: Sequence[Recording], summary: RunView) -> RunView:
    """Draw a failure from the record that has explained it, if that's among the `recordings`."""
    for record, findings, explained in reversed(recordings):
        if explained and (explained.violation, explained.calls) == (found.violation, found.calls):
            return open_session(Recording(record, findings, found), summary)
    return summary


def view_of_replay(run: RecordedRun, if_it_passes: str, *context: str) -> RunView:
    if run.found is not None:
        summary = summary_of(run.found)
    else:
        headline = if_it_passes if run.result is Result.PASSES else ANOTHER_WAY
        printed = run.findings.record.printed.prints()
        summary = RunView(headline=headline, has_failed=False, context=context, printed=printed)
    return open_session(Recording(run.findings.record, run.findings, run.found), summary)
