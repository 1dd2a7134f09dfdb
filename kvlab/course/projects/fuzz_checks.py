"""The checks that the fuzzer makes: the project's promises, under a check's faults."""

from __future__ import annotations

from contextlib import closing

from msgspec.structs import replace

from kvlab import stages
from kvlab.course.projects.harness import PRINTED_MAX, CheckFailed, Visit, crashed
from kvlab.course.projects.project import CheckSpec, Project
from kvlab.course.projects.step_budget import METER
from kvlab.course.verdict import CheckOutcome
from kvlab.fuzz.judge import UNREPEATABLE, Judged, Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import search
from kvlab.fuzz.shrink import WORK
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.promises import BACK, DENIED, GUARANTEES, LINEAR, SAME, SIBLINGS, Promised
from kvlab.trace import events

NOTICED = {
    LINEAR: "a customer gets an answer that can't be right, such as an old value",
    SAME: "what a customer finds depends on the server, long after the trouble is over",
    SIBLINGS: "a customer misses a value that no other write has replaced, or finds a replaced one",
    BACK: "a customer finds a value again that was deleted",
    DENIED: "a customer hears that a write has failed, and later finds it",
}


def random_runs(visit: Visit, spec: CheckSpec, *, shrinks: bool) -> None:
    promises = tuple(Promised(name, spec.faults) for name in (*visit.project.promises, DENIED))
    config = replace(visit.config, stage=replace(stages.find(visit.config.stage), promises=promises))
    first = 1000 * config.seed + 100 * visit.project.checks.index(spec)
    runs = search(config, range(first, first + spec.seeds), sizes=(), graded=True)
    tally, bad = FuzzStatistics(stages.find(config.stage)), None
    with closing(runs):
        for run in runs:
            if run.failed or run.kind is Kind.OURS or METER.error:
                bad = run
                break
            tally.add(run)
    if bad is not None:
        work = WORK / 2 if shrinks and METER.error is None else 0  # an endless loop's line says it all
        starter = visit.project.starter_text if visit.project.starter else ""
        (small,) = find_counterexample(
            (run for run in [bad]), work=work, apart=visit.afterwards, starter=starter
        )
        raise _complaint(visit.project, small)
    for run in tally.never_decided.values():
        raise _complaint(visit.project, run)


def _complaint(project: Project, run: Judged) -> CheckFailed:
    why = f"a random run with {', '.join(run.plan.faults) or 'no fault at all'}"
    lines = run.plan.commands()[1:]
    if fault := next((event for event in run.events if isinstance(event, events.NodeFault)), None):
        complaint = crashed(fault, why, lines)
    elif run.kind is Kind.UNDECIDED:
        complaint = CheckFailed(
            f"a run that shows {run.violated}", f"no run does: {run.sentence}", why, lines
        )
    elif run.kind is not Kind.VIOLATED:
        complaint = CheckFailed("a server that keeps running", run.sentence, why, lines)
        complaint.outcome = CheckOutcome.OURS if run.kind is Kind.OURS else CheckOutcome.RAISED
    elif run.violated in GUARANTEES:
        noticed = NOTICED.get(run.violated, "a customer misses a write")
        if run.violated == LINEAR and project.cas:
            noticed = "a card can pay twice, or show an amount that can't be right"
        complaint = CheckFailed(
            f"{run.violated}: {GUARANTEES[run.violated]}", f"{noticed}: {run.sentence}", why, lines
        )
    else:
        got = f"the shop doesn't work, long after the last fault: {run.sentence}"
        complaint = CheckFailed(run.violated, got, why, lines)
    if not run.repeats:
        complaint.got += f". {UNREPEATABLE}"
    complaint.got += "".join(f"\n{operation}" for operation in run.witness)
    said = [event for event in run.events if isinstance(event, events.Said) and event.node]
    complaint.printed = tuple(f"{one.node} at {one.at_ms:.0f} ms: {one.text}" for one in said[-PRINTED_MAX:])
    complaint.config, complaint.explanation, complaint.replays = (
        run.plan.config(),
        run.why or run.no_steps,
        False,
    )
    complaint.is_random = True
    return complaint
