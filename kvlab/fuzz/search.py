"""Search for a run that breaks a promise. This needs no process or thread, so it also runs in a browser.

A stage has one long run for each seed, and with a leader also short ones. A design meets the adversary, which
learns its habits in the first run of each seed. The very first run has no fault at all, so an obvious mistake
gets a plain counterexample.
"""

from __future__ import annotations

import math
import time
from collections.abc import Generator, Iterable, Iterator, Mapping, Sequence
from functools import partial
from random import Random
from typing import Any

from msgspec.structs import replace

from kvlab import stages
from kvlab.check.stage_guarantees import IN_FLIGHT_MS_MAX
from kvlab.config import ClusterConfig
from kvlab.fuzz.adversary import Adversary
from kvlab.fuzz.attack.design_constants import counts_of, timers_of, waits_of
from kvlab.fuzz.attack.outage_schedule import absences_chance, draw_schedule, for_absences
from kvlab.fuzz.attack.run_options import Habits, draw
from kvlab.fuzz.attack.workload import draw_workload
from kvlab.fuzz.judge import Judged, Kind, judge
from kvlab.fuzz.plan import (
    AT_ONCE_CHECKS,
    PATIENCE_MS,
    SETTLE_MS,
    calm_plan,
    death_plans,
    empty_plan,
    plan,
    short_plan,
)
from kvlab.promises import Fault
from kvlab.script.commands import StartCluster
from kvlab.script.validate import Validator
from kvlab.stage import Stage

SIZES = (3, 5, 3)
"""The nodes of seed 1, 2, 3, and so on from the start. A run with five takes twice as long."""

SHORT_RUNS = 2
"""How many a seed has, in a stage with a leader."""

RUNS_WITH_3, RUNS_WITH_MORE = 24, 12
"""How many runs the adversary plays in a seed, by the number of nodes."""


def hurried(stage: int | Stage, given: Mapping[str, Any] = {}) -> ClusterConfig:
    """Return a cluster with these fields of ClusterConfig, and otherwise short times. Raises UserError."""
    hurry, has = {"timeout_ms": 200}, stages.find(stage)
    if (has.watches and not has.calls) or has.elections:
        hurry |= {"gossip_ms": 100, "suspect_ms": 400, "fail_ms": 800}
    if has.gossip:  # most messages are gossip, and take most of the time
        hurry["fanout"] = 1
    if has.hints:
        hurry["hint_ttl_ms"] = 2000
    if has.trees:  # tombstones should go before the end, but not before it's safe
        hurry["grace_ms"] = 2 * IN_FLIGHT_MS_MAX + 1000
    config = Validator.of(StartCluster(stage, {**hurry, **given})).config
    if {"r", "w", "preset"} & set(given):
        return config
    return replace(config, r=None, w=None)  # each run may choose


def search(
    config: ClusterConfig,
    seeds: Iterable[int] = range(1, 101),
    *,
    sizes: Sequence[int] = SIZES,
    faults: Sequence[Fault] | None = None,
    guarantees: Sequence[str] | None = None,
    until: float = math.inf,
    graded: bool = False,
    assume_seconds: bool = False,
) -> Generator[Judged]:
    """Yield the judged runs of these seeds, one by one. Go on after a failure.

    The seeds take turns with `sizes`. With (), all have the nodes of `config`. `faults` and `guarantees`
    replace what the stage promises. The search ends when `time.time()` passes `until`, also within a run.
    A `graded` search has no costly runs: they could use up the steps that a project gives a right design.
    With `assume_seconds`, each number in a design may be a wait in seconds, whatever its code does.
    """
    for seed in seeds:
        for first in _runs(
            sized(config, seed, sizes), seed, faults, guarantees, until, graded, assume_seconds
        ):
            judged = _patiently(first, until)
            if judged.kind is Kind.UNDECIDED and time.time() > until:
                return
            yield judged


def runs_per_seed(nodes: int) -> int:
    return RUNS_WITH_3 if nodes <= 3 else RUNS_WITH_MORE


def sized(config: ClusterConfig, seed: int, sizes: Sequence[int]) -> ClusterConfig:
    """Return the cluster of this seed."""
    if not sizes:
        return config
    nodes = sizes[(seed - 1) % len(sizes)]
    return replace(config, nodes=nodes, n=nodes if "n" in stages.find(config.stage).fixed else config.n)


def _runs(
    config: ClusterConfig,
    seed: int,
    faults: Sequence[Fault] | None,
    guarantees: Sequence[str] | None,
    until: float,
    graded: bool,
    assume_seconds: bool,
) -> Iterator[Judged]:
    stage, judged = stages.find(config.stage), partial(judge, until=until)
    if stage.fixed_members and seed <= (len(SIZES) if stage.elections else 1):
        yield judged(calm_plan(config, seed, guarantees))
    if stage.elections:
        for number in range(SHORT_RUNS):
            yield judged(short_plan(config, seed, number, faults, guarantees))
    elif stage.fixed_members:
        yield from played(config, seed, faults, guarantees, until, graded, assume_seconds)
    if stage.fixed_members and seed == 1:
        yield from map(judged, death_plans(config, seed, faults, guarantees))
    if stage.elections or not stage.fixed_members:
        yield judged(plan(config, seed, faults, guarantees))


def played(
    config: ClusterConfig,
    seed: int,
    faults: Sequence[Fault] | None = None,
    guarantees: Sequence[str] | None = None,
    until: float = math.inf,
    graded: bool = False,
    assume_seconds: bool = False,
) -> Iterator[Judged]:
    """Yield the adversary's runs of one seed."""
    stage = stages.find(config.stage)
    habits = Habits(
        timers_of(stage, assume_seconds=assume_seconds),
        has_cas=stage.conditions,
        counts=counts_of(stage),
        long_waits_ms=waits_of(stage, config.timeout_ms, assume_seconds=assume_seconds),
    )
    promises = guarantees or [promise.guarantee for promise in stage.promises]
    for number in range(runs_per_seed(config.nodes)):
        empty, kinds = empty_plan(config, seed, number, faults)
        random = Random(f"fuzz/adversary/{seed}/{number}")
        options, schedule = draw(random, kinds, habits), None
        if options.turns:
            customers = Random(f"fuzz/customers/{seed}/{number}")
            options = replace(options, workload=draw_workload(customers, promises, contexts=stage.contexts))
            if customers.random() < absences_chance(habits, graded=graded):
                options = for_absences(customers, options)
                schedule = draw_schedule(customers, options, habits, graded=graded)
        adversary = Adversary(empty, options, habits, random, guarantees, schedule)
        yield judge(empty, until=until, adversary=adversary)


def _patiently(judged: Judged, until: float) -> Judged:
    """No design says how soon it recovers. So if more time could help, judge the plan again with more."""
    planned, stage = judged.plan, stages.find(judged.plan.config().stage)
    most_ms = SETTLE_MS if stage.elections else PATIENCE_MS  # the settings say how long an election takes
    may_help = judged.kind is Kind.VIOLATED and judged.violated not in AT_ONCE_CHECKS
    if may_help and stage.fixed_members and planned.settle_ms < most_ms:
        return judge(replace(planned, settle_ms=most_ms), until=until)
    return judged
