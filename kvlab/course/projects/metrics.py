"""Measure a design's cost and performance, to compare it with others. This is no part of a grade."""

from __future__ import annotations

from itertools import cycle
from pathlib import Path
from statistics import mean, median

import msgspec

from kvlab.course.engine.harness import CheckFailed, CheckRun
from kvlab.course.engine.run_checks import cluster_of
from kvlab.course.engine.suite import CheckSuite
from kvlab.course.projects import budget_checks, scripted_checks
from kvlab.promises import Fault
from kvlab.usercode.load_file import PieceError


class Figures(msgspec.Struct, frozen=True):
    available_percent: float
    """The mean of the next three: the writes that get their answer in time, through any running server."""
    dead_percent: float
    """While one server is dead."""
    cut_percent: float
    """While a minority is cut off."""
    alone_percent: float
    """While no server reaches any other."""
    messages: float
    """Of one change, without those of an idle cluster."""
    idle_messages: float
    """In a second."""
    ms: float
    """The median time of a change, if each message takes `hop_ms` longer."""
    hop_ms: float


def figures(suite: CheckSuite, piece: Path, seed: int = 1) -> Figures | None:
    """Measure a design. None if it doesn't run, or answers wrongly or not at all on a good day."""
    try:
        check_run = CheckRun(suite, cluster_of(suite, piece, seed))
        with check_run.warmed_up_cluster() as shop:
            messages, idle = budget_checks.messages_of_a_change(shop), budget_checks.idle_messages(shop)
            ms = median(budget_checks.times_of_a_change(shop).values())
        if len(check_run.calm.misses) == check_run.calm.asked:
            return None
        days = (Fault.DEATH, 1), (Fault.PARTITION, (suite.nodes - 1) // 2), (None, 0)
        shares = [_available_percent(CheckRun(suite, check_run.config), *day) for day in days]
    except CheckFailed, PieceError, SystemExit:
        return None
    return Figures(
        *(round(figure, 1) for figure in (mean(shares), *shares, messages, idle, ms, suite.hop_ms))
    )


def _available_percent(check_run: CheckRun, fault: Fault | None, count: int) -> float:
    """Take `count` servers away, each in turn. Without a fault, cut all off from each other."""
    for nodes in scripted_checks.turns(check_run.nodes) if fault else [check_run.nodes]:
        with check_run.warmed_up_cluster() as shop:
            if fault:
                scripted_checks.take_away(shop, fault, nodes[:count])
            else:
                scripted_checks.isolate(shop)
            running = [node for node in check_run.nodes if node.name in shop.world.up()]
            for key, node in zip(shop.new_keys(4 * len(running)), cycle(running)):
                shop.write(key, node)
    return 100 * (1 - len(check_run.troubled.misses) / check_run.troubled.asked)
