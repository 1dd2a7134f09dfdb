"""Record a design's run again, so a debugger can show it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from enum import Enum, auto
from pathlib import Path
from typing import NamedTuple

from kvlab.config import ClusterConfig
from kvlab.course.digests import digest
from kvlab.course.verdict import Check, Verdict
from kvlab.errors import UserError
from kvlab.explain.analysis.classify import crash_of, violation_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.no_steps import ANOTHER_WAY, NONE_FOUND, TOO_COSTLY, NoSteps
from kvlab.explain.pipeline import Recorded, explained, name_clients, record_of, replay_of
from kvlab.explain.recording.record import FOR_A_REPORT, Effort
from kvlab.explain.recording.replay import Replay
from kvlab.explain.violation import Violation
from kvlab.script.commands import StartCluster
from kvlab.script.parse import Scenario, parse
from kvlab.text.textfile import read_text
from kvlab.trace import events

FOR_THE_BROWSER = Effort(is_strict=False)
"""The cheaper effort, for the debugger of the site."""
FOR_THE_DEBUGGER = Effort(work=2, parts=10, is_strict=False, summarizes=False)
"""The effort for the debugger of the terminal."""
CANT_SHOW = "kvlab can't show this run"
CANT_START = NoSteps("your servers don't start, or your file lacks something that this run needs.")


class Result(Enum):
    FAILS = auto()
    PASSES = auto()
    ANOTHER_WAY = auto()  # the replay contradicts what was reported


class RecordedRun(NamedTuple):
    findings: Findings
    result: Result
    found: Counterexample | None = None
    """None unless it fails."""
    is_a_check: bool = False


def can_be_played(check: Check | None) -> bool:
    return check is not None and (check.has_a_run or (check.passed and bool(check.scenario)))


def check_to_play(verdict: Verdict) -> Check | None:
    """Return the first failure, if it has a run. If all checks pass, return the bad day, if there is one."""
    return next(filter(can_be_played, verdict.checks if verdict.passed else [verdict.first]), None)


def run_of_check(check: Check, file: Path, *, effort: Effort) -> RecordedRun:
    """Run the check's scenario on this file, whichever one it names. Raises KvlabError."""
    if not can_be_played(check):
        raise UserError("This check has no run to watch")
    if check.digest and check.digest != digest(read_text(file)):
        raise UserError(f"You have changed {file.name} since this check. Check it again")
    found = check.failure.counterexample if check.failure else None
    scenario = parse(found.scenario if found else check.scenario, "the check")
    if found is not None:
        run = run_of_counterexample(found, scenario, file, effort=effort)
    elif (run := run_of_scenario(scenario, file, effort=effort)).result is not Result.PASSES:
        run = RecordedRun(run.findings, Result.ANOTHER_WAY)
    return run._replace(is_a_check=True)


def run_of_counterexample(
    found: Counterexample, scenario: Scenario, file: Path, *, effort: Effort
) -> RecordedRun:
    config = _config(scenario, file)
    recorded = _affordable(lambda tried: record_of(found.violation, scenario, config, effort=tried), effort)
    key = found.violation.key.encode() or _most_used_key(scenario)
    if isinstance(recorded, Recorded):
        record, replay = recorded
        replay = replay or Replay(scenario, config, record.report, "", record, key)
    elif recorded in (NONE_FOUND, ANOTHER_WAY):
        replay = _replay(scenario, config, key, effort)
        if recorded == ANOTHER_WAY or found.calls:  # otherwise the check has judged what no line states
            return RecordedRun(Findings(replay), Result.ANOTHER_WAY)
    else:
        raise UserError(f"{CANT_SHOW}: {recorded.reason}")
    findings = Findings(replay)
    name_clients(found.violation, findings)
    return RecordedRun(findings, Result.FAILS, found)


def run_of_scenario(scenario: Scenario, file: Path, *, effort: Effort) -> RecordedRun:
    """Run a scenario on this file, up to its first failure. Raises KvlabError."""
    replay = _replay(scenario, _config(scenario, file), _most_used_key(scenario), effort)
    findings = Findings(replay)
    violation: Violation
    if findings.crash is not None:
        violation = crash_of(findings.crash[1])
    elif replay.report.failure is not None:
        violation = violation_of(replay.report.failure)
    else:
        for _, died in findings.events(events.NodeDied):  # that fails a run, although no line does
            raise UserError(f"{CANT_SHOW}: {died.node} has stopped: {died.why}")
        return RecordedRun(findings, Result.PASSES)
    return RecordedRun(findings, Result.FAILS, explained(violation, replay.record, findings))


def _config(scenario: Scenario, file: Path) -> ClusterConfig:
    return StartCluster(str(file), scenario.cluster.given).config()


def _replay(scenario: Scenario, config: ClusterConfig, key: bytes, effort: Effort) -> Replay:
    def record(tried: Effort) -> Recorded | NoSteps:
        replay = replay_of(scenario, config, follow=key, effort=tried)
        return Recorded(replay.record, replay) if isinstance(replay, Replay) else replay or CANT_START

    recorded = _affordable(record, effort)
    if isinstance(recorded, NoSteps):
        raise UserError(f"{CANT_SHOW}: {recorded.reason}")
    assert recorded.replay is not None
    return recorded.replay


def _affordable(record: Callable[[Effort], Recorded | NoSteps], effort: Effort) -> Recorded | NoSteps:
    """If the full record costs too much, take the one that was enough for the report."""
    recorded = record(effort)
    return record(FOR_A_REPORT) if recorded == TOO_COSTLY else recorded


def _most_used_key(scenario: Scenario) -> bytes:
    parts = (getattr(one, "command", getattr(one, "condition", one)) for one in scenario.commands)
    used = Counter(key for part in parts if (key := getattr(part, "key", b"")))
    return max(used, key=used.__getitem__, default=b"")
