"""Contract: what a store has promised, and whether that forbids an old answer here and now.

Some guarantees are about each read. Others only say what a read finds after the faults have ended.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

import msgspec

from kvlab import stages
from kvlab.check.stage_guarantees import StagePromise
from kvlab.config import ClusterConfig
from kvlab.promises import LINEAR, OWN, Fault, Promised
from kvlab.trace.events import Excuse

RECOVERY_MS = 30_000
"""How long a store may take to recover after the last fault, as in the fuzzer."""

TEMPORARY = ("ongoing", "recovery")
"""The excuses that end when the servers have recovered."""
BY_FAULTS = ("fault", *TEMPORARY)


class Contract(msgspec.Struct, frozen=True):
    promises: tuple[Promised, ...]
    recovery_ms: float = RECOVERY_MS
    has_sessions: bool = False
    """Whether read-your-writes is only about a client's own writes. A quorum knows no sessions."""
    keys_max: int | None = None
    """With more keys, the store may evict some."""
    may_merge: bool = False
    """Whether the store may answer with a value of its own, such as a merged cart or the sum of a counter."""

    def makes(self, guarantee: str, config: ClusterConfig) -> bool:
        """Return whether a cluster with these settings has this guarantee, at least without faults."""
        return any(_of_a_stage(one).made(config) for one in self.promises if one.guarantee == guarantee)


def _of_a_stage(promise: Promised) -> StagePromise:
    return StagePromise(0, *msgspec.structs.astuple(promise))


def declared_contract(config: ClusterConfig) -> Contract:
    """Return what the cluster's stage or design declares."""
    stage = stages.find(config.stage)
    rounds_ms = 3 * config.fail_ms + (10 * config.antientropy_ms if stage.trees else 0)
    may_merge = stage.calls and all(promise.guarantee != LINEAR for promise in stage.promises)
    return Contract(
        stage.promises, max(RECOVERY_MS, rounds_ms), has_sessions=stage.calls, may_merge=may_merge
    )


class Situation(msgspec.Struct, frozen=True, kw_only=True):
    """All that decides whether an anomaly is allowed."""

    config: ClusterConfig
    """With the r of the read, and the w of the write."""
    faults: tuple[str, ...]
    ongoing: str
    has_dead_node: bool
    is_lost: bool
    is_settled: bool
    """Whether more time can't help: the faults have ended, and the servers have had time to recover."""
    breaks: tuple[str, ...]
    """The guarantees that forbid this anomaly, at once or after the recovery."""


class Ruling(NamedTuple):
    excuse: Excuse
    detail: str = ""


def ruling_of(contract: Contract, situation: Situation) -> Ruling:
    """Return the promise that is broken, or else the most telling reason why none is."""
    promises = [_of_a_stage(one) for one in contract.promises]
    promises = [one for one in promises if one.guarantee in situation.breaks and one.under is not None]
    at_once = [one for one in promises if one.guarantee in (OWN, LINEAR)]
    in_force = [one for one in promises if one.made(situation.config) and not _uncovered(one, situation)]
    if broken := [one for one in in_force if one in at_once or situation.is_settled]:
        return Ruling("", broken[0].guarantee if contract.has_sessions else "")
    by_settings = _by_settings(at_once or promises, situation.config)
    if by_settings and not situation.is_lost:
        return by_settings
    if in_force or _is_due_to_the_cut(promises, at_once, situation):
        return Ruling("ongoing", situation.ongoing) if situation.ongoing else Ruling("recovery")
    if fault := next(filter(None, (_uncovered(one, situation) for one in promises)), ""):
        return Ruling("fault", fault)
    return by_settings or _by_settings(promises, situation.config) or Ruling("no promise")


def _is_due_to_the_cut(
    promises: Sequence[StagePromise], at_once: Sequence[StagePromise], situation: Situation
) -> bool:
    """Return whether a cut explains the anomaly by itself. Then it's a better reason than any older fault."""
    if situation.ongoing != Fault.PARTITION or situation.is_lost:
        return False
    covering = [one for one in promises if one.holds(situation.config, [Fault.PARTITION])]
    return bool(covering) and not any(one in at_once for one in covering)


def _uncovered(promise: StagePromise, situation: Situation) -> str:
    """Return the latest fault that the promise doesn't cover, or "" if it covers all."""

    def covers(fault: str) -> bool:
        return fault in tuple(Fault) and msgspec.structs.replace(promise, needs="").holds(
            config, [Fault(fault)]
        )

    config = situation.config
    may_restart = config.durable and covers(Fault.RESTART)
    if situation.has_dead_node and not (may_restart or covers(Fault.DEATH)):
        return Fault.DEATH
    return next((fault for fault in reversed(situation.faults) if not covers(fault)), "")


def _by_settings(promises: Sequence[StagePromise], config: ClusterConfig) -> Ruling | None:
    """Name the settings that keep the cluster from making any of these promises."""
    if not promises or any(promise.made(config) for promise in promises):
        return None
    need, r, w = promises[0].unmet(config)[0], config.r or config.majority, config.w or config.majority
    match need:
        case "choice=cp":
            return Ruling("settings", "AP")
        case "r+w>n" | "r>1 or w<n":
            return Ruling("settings", f"R = {r} with W = {w}")
        case "w=n" | "w>1":
            return Ruling("settings", f"W = {w}")
    return Ruling("needs", need)
