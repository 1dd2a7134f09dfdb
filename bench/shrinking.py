"""How many lines are left of 13 failures, with all passes and with only the blind ones.

The failures are the first that the search once found in designs of tests/real_bugs. They are kept in
failures.json.gz, so a change of the search doesn't move these figures.
"""

from __future__ import annotations

import gzip
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast

import click
import msgspec

from bench.figure import Figure, Invariant, Ratio
from kvlab.design.loader import declared
from kvlab.fuzz.ddmin import blindly
from kvlab.fuzz.fault_episodes import Episode
from kvlab.fuzz.judge import Judged, judge
from kvlab.fuzz.plan import Plan
from kvlab.fuzz.shrink import BLIND_SHARE, WORK, shrink
from kvlab.fuzz.shrink_budget import ShrinkBudget
from kvlab.promises import Fault
from kvlab.script.commands import At, StartCluster
from kvlab.script.parse import parse_line
from kvlab.world.sim import SimWorld
from tests.helpers.variants import design_file

FAILURES = Path(__file__).with_name("failures.json.gz")
DESIGNS = Path(__file__).parents[1] / "tests" / "real_bugs"


class Saved(msgspec.Struct):
    """A plan, with its lines as text. A scenario wouldn't say which lines belong to one fault."""

    design: str
    given: dict[str, Any]
    operations: list[str]
    episodes: list[tuple[Fault, list[str]]]
    settle_ms: int
    checks: tuple[str, ...]
    ending: list[str]

    def plan(self) -> Plan:
        cluster = StartCluster(declared(design_file(DESIGNS / self.design)), self.given)
        episodes = tuple(Episode(fault, _timeline(lines)) for fault, lines in self.episodes)
        ending = tuple(map(parse_line, self.ending))
        return Plan(cluster, _timeline(self.operations), episodes, self.settle_ms, self.checks, ending)


def _timeline(lines: list[str]) -> tuple[At, ...]:
    return tuple(cast(At, parse_line(line)) for line in lines)


def failures() -> list[Saved]:
    return msgspec.json.decode(gzip.decompress(FAILURES.read_bytes()), type=list[Saved])


def measure() -> Iterator[Figure]:
    rows, times = [], []
    for saved in failures():
        failing = judge(saved.plan())
        began = time.process_time()
        small = shrink(failing)
        times.append(time.process_time() - began)
        assert small.repeats, f"the saved run of {saved.design} doesn't fail any more"
        row = [len(plan.commands()) for plan in (failing.plan, *_blind(failing), small.plan)]
        click.echo(f"  {saved.design:36} {row}", err=True)
        rows.append(row)
    whole, blind, longer, left = map(sum, zip(*rows, strict=True))
    yield Figure(f"{len(rows)} failures, as found", [whole], "lines")
    yield Figure("after the blind passes", [blind], "lines")
    yield Figure("after the blind passes, if they get all the work", [longer], "lines")
    yield Figure("after all passes", [left], "lines")
    yield Ratio("lines after all passes / after the blind ones", [left / blind], at_most=2 / 3)
    grown = [last for _, first, _, last in rows if last > first]
    yield Invariant("failures that are larger than after the blind passes", [len(grown)], "", at_most=0)
    yield Figure("shrinking one failure", times, "s")


def _blind(failing: Judged) -> Iterator[Plan]:
    """Yield what the blind passes leave with their share of the work, and then with all of it."""
    attempts = ShrinkBudget(failing, SimWorld)
    for share in (BLIND_SHARE, 1 - BLIND_SHARE):
        attempts.allow(share * WORK)
        yield blindly(failing.plan, attempts)
