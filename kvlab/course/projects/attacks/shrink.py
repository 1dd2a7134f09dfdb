"""Shrink a failing run: remove the requests that the failure doesn't need."""

from __future__ import annotations

from collections.abc import Hashable, Sequence

from kvlab.copies import Key
from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.step_budget import METER
from kvlab.course.projects.attacks.scenario import request_of
from kvlab.script.commands import Command, Delete, Expect, Get, Put
from kvlab.script.conditions import GetIs


def shortened(check_run: CheckRun, failure: CheckFailed) -> CheckFailed:
    """Leave out other keys, and then each read. What a failure rests on must stay as it was."""
    failure.config, key, failure.key = check_run.config, failure.key, None
    if key is None or (heard := _heard(check_run, failure.lines, key)) is None:
        return failure
    lines = [line for line in failure.lines if not _is_about_another(line, key)]
    if _heard(check_run, lines, key) != heard:
        lines = list(failure.lines)
    reads = [number for number, line in enumerate(lines) if isinstance(line, Get)]
    for number in reversed(reads[: len(reads) - _reads_that_it_rests_on(lines, len(check_run.nodes))]):
        fewer = lines[:number] + lines[number + 1 :]
        if _heard(check_run, fewer, key) == heard:
            lines = fewer
    failure.lines, failure.has_other_lines = tuple(lines), True
    return failure


def _is_about_another(line: Command, key: Key) -> bool:
    request = request_of(line)
    return isinstance(request, Put | Get | Delete) and request.key != key


def _reads_that_it_rests_on(lines: Sequence[Command], nodes: int) -> int:
    """Return how many of the last reads must stay."""
    match lines[-1]:
        case Expect(GetIs(op="!=")):  # an old value
            return 0
        case Expect(GetIs()):  # another value than the servers before it gave
            return nodes - 1
    return 1  # a read without an answer


def _heard(check_run: CheckRun, lines: Sequence[Command], key: Key) -> Hashable:
    """Return how each write of the key ends, and what the last line finds. None if that line doesn't fail."""
    try:
        with METER.separate_budget(), check_run.new_cluster() as shop:
            shop.do(*lines)
    except CheckFailed:
        return None
    if (step_failure := shop.last_step.failure) is None:
        return None
    writes = [op for op in shop.session.all_begun() if op.is_write and op.key == key]
    order = tuple(one.before(other) for one in writes for other in writes)
    return tuple((write.value, write.outcome) for write in writes), order, step_failure.found
