"""What a lesson shows of the table of faults outside its fold: the changes since the last chapter."""

from __future__ import annotations

import re
from collections.abc import Collection

from kvlab.check.stage_guarantees import StagePromise, promises_of
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.promises import Fault

WORDS = {
    Fault.DELAY: "delays",
    Fault.LOSS: "losses",
    Fault.DUPLICATION: "duplicates",
    Fault.PARTITION: "cuts",
    Fault.PAUSE: "pauses",
    Fault.DEATH: "deaths",
    Fault.RESTART: "restarts",
    Fault.POWER: "blackouts",
    Fault.AMNESIA: "wiped disks",
    Fault.BACKUP: "old backups",
    Fault.SKEW: "wrong clocks",
    Fault.CHANGE: "ring changes",
}
NAMED_MAX = 4
"""With more changes than this, a cell names what the promise survives now."""
PLACE = re.compile(r"(?<=\n\n)(?:.+\n)+(?=\n<details markdown>\n<summary>The whole table of faults)")
"""The paragraph before that fold."""
FIRST_STAGE = 3
"""Chapter 2 has the first table, so there is nothing to compare it with."""


def changes(stage: int) -> str:
    """Return a table in Markdown. Promises that have changed in the same way share a row."""
    before, usual = _promised(stage - 1), checked(ClusterConfig(stage=stage))
    rows: dict[str, list[str]] = {}
    for guarantee, promise in _promised(stage).items():
        old = before[guarantee].under if guarantee in before else None
        if promise.under != old:
            needs = ", ".join(f"`{need}`" for need in promise.unmet(usual))
            change = _change(old, promise.under) + (f", with {needs}" if promise.under and needs else "")
            rows.setdefault(change, []).append(f"`{guarantee}`")
    if not rows:
        return f"The same as in chapter {stage - 1}.\n"
    body = "".join(f"| {', '.join(guarantees)} | {change} |\n" for change, guarantees in rows.items())
    return f"| promise | since chapter {stage - 1} |\n| --- | --- |\n{body}"


def _promised(stage: int) -> dict[str, StagePromise]:
    """Return a promise for each guarantee. Of two for different settings, the first is for the usual ones."""
    found: dict[str, StagePromise] = {}
    for promise in promises_of(stage):
        found.setdefault(promise.guarantee, promise)
    return found


def _change(old: Collection[Fault] | None, new: Collection[Fault] | None) -> str:
    if new is None:
        return "no longer promised"
    gained, lost = set(new) - set(old or ()), set(old or ()) - set(new)
    if old is None or len(gained) + len(lost) > NAMED_MAX:
        return f"now survives {_all_of(new)}"
    if gained and lost:
        return f"now survives {_named(gained)}, but no longer {_named(lost)}"
    return f"now survives {_named(gained)}" if gained else f"no longer survives {_named(lost)}"


def _all_of(faults: Collection[Fault]) -> str:
    """Name these faults, or the others if they are fewer."""
    others = set(Fault) - set(faults)
    if not others:
        return "every fault"
    return f"all but {_named(others)}" if len(others) < len(faults) else f"only {_named(faults)}"


def _named(faults: Collection[Fault]) -> str:
    return ", ".join(WORDS[fault] for fault in Fault if fault in faults)


def with_changes(page: str, stage: int) -> str:
    """Return a further.md with today's changes in their place."""
    return PLACE.sub(changes(stage), page) if stage >= FIRST_STAGE else page
