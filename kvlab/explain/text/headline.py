"""The first sentences of an explanation: what the clients did, and why that can't be right."""

from __future__ import annotations

from kvlab.check.history import Operation, certainly_older
from kvlab.design.disk.serialize import text_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.text.violations import unmet
from kvlab.explain.text.words import short, spelled
from kvlab.promises import GUARANTEES, SIBLINGS
from kvlab.script.step_result import StepFailure
from kvlab.text.script_words import quoted


def headline_of(findings: Findings) -> str:
    """Return "Ann wrote 'milk' to k and heard ok. Later, Ben read nothing. That breaks linearizable."."""
    sentences = []
    for at, op in enumerate(findings.ops):
        when = _when(op, findings.ops[at - 1], at) if at else ""
        client = findings.people.within_a_sentence(op) if when else findings.people.of(op)
        sentences.append(f"{when}{client} {_deed(op, with_key=at == 0)}.")
    if findings.report.failure is not None:
        sentences.append(_verdict(findings, findings.report.failure))
    return " ".join(sentences)


def _when(op: Operation, before: Operation, at: int) -> str:
    if before.end_ms < op.start_ms:
        return "Later, " if at % 2 else "After that, "
    return "Before that, " if op.end_ms < before.start_ms else "Meanwhile, "


def _deed(op: Operation, *, with_key: bool) -> str:
    """Say what a client did and heard."""
    key = quoted(op.key)
    heard = f"heard {op.outcome}"
    if op.kind == "get" and op.outcome != "ok":
        return f"couldn't read {key}"
    if op.kind == "get":
        return f"read {spelled(op.found)}" + (f" from {key}" if with_key else "")
    if op.value is None:
        return f"deleted {key} and {heard}"
    new = short(text_of(op.value))
    if op.kind == "put":
        instead = f" in place of {spelled(op.replaces)}" if op.replaces else ""
        return f"wrote {new}{f' to {key}' if with_key else ''}{instead} and {heard}"
    old = short(text_of(op.expected[0])) if op.expected else "missing"
    heard = heard if op.is_write else "heard that it wasn't"
    return f"wrote {new} only if {key if with_key else 'it'} was {old}, and {heard}"


def _verdict(findings: Findings, failure: StepFailure) -> str:
    found = failure.reason
    if failure.expected == SIBLINGS and failure.wrong:  # the times alone don't show what a write replaces
        return f"That breaks {SIBLINGS}: {found}."
    if failure.expected in GUARANTEES and failure.wrong:
        return f"That breaks {failure.expected}."
    if failure.expected in GUARANTEES:
        return f"The end breaks {failure.expected}: {found}."
    if _certainly_misses_a_write(findings):
        return "That read misses the write."
    return f"{unmet(failure.expected, found.rstrip('.'))}."


def _certainly_misses_a_write(findings: Findings) -> bool:
    """An `expect` line may also be wrong itself."""
    read, write = findings.wrong, findings.missed
    if read is None or write is None or read.kind != "get" or not write.before(read):
        return False
    of_that_key = [op for op in findings.report.history if op.key == read.key and op.start_ms <= read.end_ms]
    return all(certainly_older(of_that_key, value, write) for value in read.found or [None])
