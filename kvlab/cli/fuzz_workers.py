"""Where `kvlab fuzz` runs its seeds: on all cores, or on real processes. Each seed gives a list of runs."""

from __future__ import annotations

import asyncio
import math
import multiprocessing
import os
import signal
import threading
import time
from collections.abc import Callable, Generator, Iterable, Sequence
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from multiprocessing.synchronize import Event

import msgspec

from kvlab.check.history import CheckerFailed
from kvlab.fuzz.judge import Judged, Kind, checker_failed, counted, fault_name, of_report
from kvlab.fuzz.plan import Plan
from kvlab.script.run import run_scenario
from kvlab.world.child_imports import same_imports

Search = Callable[[Sequence[int]], Iterable[Judged]]

FIRST_S = 0.5
"""Seconds of search before the workers start, which takes as long. An obvious mistake needn't wait for it."""

_over: Event | None = None  # in a worker: the parent needs no more runs


def on_all_cores(search: Search, seeds: range, chunk: int) -> Generator[list[Judged]]:
    """Judge every seed, in order. So the first failure is always the same one."""
    of_seed = partial(_runs_of, search)
    workers = min(os.cpu_count() or 1, len(seeds) // (2 * chunk))  # less work doesn't pay for a start
    if workers < 2:
        yield from map(of_seed, seeds)
        return
    first = _runs_of(search, seeds[0], until=time.monotonic() + FIRST_S)
    if not first or first[-1].kind not in (Kind.HOLDS, Kind.UNDECIDED):
        yield first
        return
    # Forking a process that has threads is unsafe, and rich may have one.
    context = multiprocessing.get_context("spawn")
    os.environ.update(same_imports())  # each worker gets this environment
    try:
        over = context.Event()
        pool = ProcessPoolExecutor(workers, context, _follow_the_parent, (over,))
    except OSError:  # their locks are files, and the disk may be full. One core finds the same
        yield from map(of_seed, seeds)
        return
    with pool:
        try:
            yield from pool.map(of_seed, seeds, chunksize=chunk)
        finally:
            over.set()
            pool.shutdown(cancel_futures=True)


def _runs_of(search: Search, seed: int, until: float = math.inf) -> list[Judged]:
    """Return this seed's runs, up to the first that fails or ends after `until`."""
    runs = []
    for run in search([seed]):
        runs.append(run)
        enough = time.monotonic() > until or (_over is not None and _over.is_set())
        if enough or run.kind not in (Kind.HOLDS, Kind.UNDECIDED):
            break
    return runs


def _follow_the_parent(over: Event) -> None:
    """Leave Ctrl-C to the parent process, and end when it ends, even if it was killed."""
    global _over
    _over = over
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    assert parent is not None

    def end_with_it() -> None:
        parent.join()
        os._exit(1)

    threading.Thread(target=end_with_it, daemon=True).start()


def on_processes(plans: Iterable[Plan]) -> Generator[list[Judged]]:
    """Judge every plan on real processes, one after the other."""
    from kvlab.world.process.supervisor import ProcessWorld

    async def run(planned: Plan) -> Judged:
        fault_names: list[str] = []
        async with ProcessWorld(planned.config()) as world:
            world.watch(lambda event: fault_names.append(fault_name(event)), traffic=False)
            report = await run_scenario(planned.scenario(), world)
        return msgspec.structs.replace(of_report(planned, report, world), struck=counted(fault_names))

    for planned in map(Plan.without_trees, plans):
        try:
            yield [asyncio.run(run(planned))]
        except CheckerFailed as error:
            yield [checker_failed(planned, error)]
