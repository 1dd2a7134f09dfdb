"""Judge whether the report of a bug's proof shows the faulty line."""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.explain.analysis.classify import violation_of
from kvlab.explain.pipeline import counterexample_of
from kvlab.explain.text.report import report_rows
from kvlab.script.run import config_of
from kvlab.script.validate import read_scenario
from tests.real_bugs import HERE, faulty_lines, wrong_acts

COLUMNS = 80
AROUND = 3
"""The rows of a screen that the title, the next command and the prompt take."""


class Judged(NamedTuple):
    """`harm`: the line is shown for a node and a moment at which it did harm."""

    line: bool
    harm: bool
    line_in_all: bool
    harm_in_all: bool


def judged(wrong: Path) -> Judged:
    scenario = read_scenario(HERE / "proofs" / f"{wrong.stem}.scenario", trusted=True)
    acts, report = wrong_acts(wrong, scenario)
    assert acts, "a miss must not come from a label that never holds"
    found = counterexample_of(violation_of(report.failure), scenario, config_of(scenario))

    def marked(call, line):
        """Give a harmful execution the number 0, because a report may have its statement twice."""
        return replace(line, number=0) if (call.node, line.at_ms, line.number) in acts else line

    calls = tuple(replace(call, lines=tuple(marked(call, one) for one in call.lines)) for call in found.calls)
    results = []
    for rows in (40 - AROUND, None):
        for one, wanted in (found, faulty_lines(wrong)), (replace(found, calls=calls), [0]):
            shown = numbers_in(row.text for row in report_rows(one, COLUMNS, rows))
            results.append(not shown.isdisjoint(wanted))
    return Judged(*results)


def numbers_in(rows: Iterable[str]) -> set[int]:
    """Return the numbers of the lines of code in a report."""
    return {int(row[:5]) for row in rows if re.match(r"[ \d]{4}\d  ", row)}
