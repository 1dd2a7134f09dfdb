"""What the book says about the stages, and runs that show it.

Each chapter has a file here. A `[[claim]]` in it has:

    says      the book's own words. If they change, the test fails, so you look at the run again
    page      where they stand, if not in lesson.md or further.md: such as hints.md, exam.toml or a scenario
    run       a scenario that must pass. `# takes 0 to 10 ms` after a command says how long that one may take
    file      the same, if the chapter has the scenario already
    breaks    a guarantee that must be broken at the end
    python    assertions in place of a scenario, for what no client can see

A scenario without `seed=` must pass with other seeds too. Each "if" and "unless" of a lesson, a demo or
predict.scenario is part of a claim, or it's in `not_about_a_stage`. Questions and both sections on real
systems are left out. So are the hints, because nearly all their conditions are steps of the reader's code.

A run answers the questions of exam.toml and predict.scenario, but a person wrote their explanations. So
`[exam]` and `[predict]` have each explanation with the answers that it explains, for an exam one for each
case. If either side changes, read them together again.

table_of_faults.toml does the same for the notes in kvlab/stages/table.py.
"""

from __future__ import annotations

import re
from pathlib import Path

from kvlab.check.history import Verdict
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.validate import validated
from tests.helpers.worlds import run_in, why

FOLDER = Path(__file__).parent
TAKES = re.compile(r"# takes (\d+) to (\d+) ms")


def simulate(script: str, seed: int | None) -> Report:
    scenario = validated(script)
    return run_in("sim", config_of(scenario, seed), lambda world: run_scenario(scenario, world))


def assert_passes(script: str, seed: int | None = None) -> None:
    """Every line is as expected, and takes as long as its comment says."""
    report = simulate(script, seed)
    assert report.holds, f"seed {seed}, {why(report)}"
    took_ms = {step.line: round(step.took_ms) for step in report.steps}
    for number, line in enumerate(script.splitlines(), 1):
        if takes := TAKES.search(line):
            assert int(takes[1]) <= took_ms[number] <= int(takes[2]), f"seed {seed}: {line}"


def assert_breaks(script: str, guarantee: str, seed: int | None = None) -> None:
    """Every line is as expected, and then the check proves that the guarantee is broken."""
    report = simulate(f"{script}\ncheck {guarantee}", seed)
    assert report.failure is not None, f"seed {seed}: {guarantee} holds"
    assert (report.failure.expected, report.failure.verdict) == (guarantee, Verdict.ILLEGAL), why(report)
