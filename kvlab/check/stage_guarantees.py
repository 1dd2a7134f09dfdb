"""Which promises of its stage a cluster has with its settings, and how to print them."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterable, Sequence

import msgspec

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import waits_for_disk
from kvlab.moved import also_takes
from kvlab.promises import GUARANTEES as GUARANTEES
from kvlab.promises import Fault as Fault
from kvlab.stage import Stage

IN_FLIGHT_MS_MAX = 5000
"""The longest that a message may be in flight, in the network or at a paused node. No promise covers more.

Stage 9 needs this limit: before a node forgets a tombstone, no older value must be able to arrive. That value
may be late twice: on its way to a stand-in, and again when the stand-in hands it back."""

WIDTH = 100
"""Columns for the notes below a table of promises."""


class StagePromise(msgspec.Struct, frozen=True):
    """One `Promised` of one stage."""

    stage: int
    guarantee: str
    under: tuple[Fault, ...] | None
    beyond: str = ""
    fixed_in: int = 0
    needs: str = ""

    def made(self, config: ClusterConfig) -> bool:
        """Return whether a cluster with these settings has this guarantee, at least without faults."""
        return self.under is not None and not self.unmet(config)

    def unmet(self, config: ClusterConfig) -> list[str]:
        """Return what it needs that a cluster with these settings lacks."""
        needs = self.needs.split(", ") if self.needs else []
        return [_as_typed(need) for need in needs if not NEEDS[need](config)]

    def holds(self, config: ClusterConfig, faults: Iterable[Fault]) -> bool:
        """Return whether a cluster with these settings has this guarantee under all these faults together."""
        under = set(self.under or ())
        if not waits_for_disk(config) and under != set(Fault):
            under.discard(Fault.POWER)
        return self.made(config) and set(faults) <= under

    def sentence(self) -> str:
        """Say which faults the guarantee survives, and add the note."""
        under = self.under or ()
        missing = [fault for fault in Fault if fault not in under]
        if self.under is None:
            survives = "not claimed"
        elif not missing:
            survives = "under every fault"
        elif len(missing) < len(under):
            survives = f"under every fault except {', '.join(missing)}"
        else:
            survives = f"under {', '.join(under)}" if under else "without faults"
        return ". ".join(filter(None, (survives, self.note())))

    def note(self) -> str:
        """Say which settings the promise needs, and what can go wrong anyway. May be ""."""
        needs = f"Needs {_as_typed(self.needs)}." if self.needs else ""
        limit = f"{'Limit' if self.under else 'Reason'}: {self.beyond}." if self.beyond else ""
        fixed = f"Stage {self.fixed_in} fixes that." if self.fixed_in else ""
        return " ".join(filter(None, (needs, limit, fixed)))


def _as_typed(needs: str) -> str:
    return needs.replace("writeback=", "read-write-back=")  # --json keeps the setting's old name


@also_takes(claims="promises")
def table(promises: Sequence[StagePromise]) -> list[str]:
    """Lay out the promises as a table with a column for each fault, and the notes below."""
    notes = list(dict.fromkeys(promise.note() for promise in promises if promise.note()))
    left = max(len(promise.guarantee) for promise in promises)
    lines = [" ".join([" " * left, *Fault])]
    for promise in promises:
        marks = ["-" if fault not in (promise.under or ()) else "yes" for fault in Fault]
        cells = [f"{mark:<{len(fault)}}" for mark, fault in zip(marks, Fault, strict=True)]
        note = f"({notes.index(promise.note()) + 1})" if promise.note() else ""
        lines.append(" ".join([f"{promise.guarantee:<{left}}", *cells, note]).rstrip())
    for number, note in enumerate(notes, 1):
        lines += textwrap.wrap(f"({number}) {note}", WIDTH, subsequent_indent="    ")
    return lines


def _quorum(given: int | None, config: ClusterConfig) -> int:
    """Return the r or w that was given, or else a majority."""
    return given or config.majority


NEEDS: dict[str, Callable[[ClusterConfig], bool]] = {
    "choice=cp": lambda config: config.choice == "cp",
    "choice=ap": lambda config: config.choice == "ap",
    "w=n": lambda config: config.w in (None, config.n),
    "w>1": lambda config: _quorum(config.w, config) > 1,
    "r>1 or w<n": lambda config: _quorum(config.r, config) > 1 or _quorum(config.w, config) < config.n,
    "r+w>n": lambda config: _quorum(config.r, config) + _quorum(config.w, config) > config.n,
    "writeback=on": lambda config: config.read_write_back,
    "resolve=siblings": lambda config: config.resolve == "siblings",
    "no prune": lambda config: config.prune is None,
    "antientropy=on": lambda config: config.antientropy,
    "grace>10s": lambda config: config.grace_ms > 2 * IN_FLIGHT_MS_MAX,
    "no byte budget": lambda config: config.memory_bytes is None,
}
"""What a promise can need, and how to tell from the settings."""


def promises_of(stage: int | Stage) -> list[StagePromise]:
    """Return the rows of one stage, including what it doesn't promise."""
    found = stages.find(stage)
    return [StagePromise(found.number, *msgspec.structs.astuple(promise)) for promise in found.promises]


def held_to(config: ClusterConfig, faults: Sequence[Fault]) -> list[StagePromise]:
    """Return the promises that this cluster must keep under all these faults together."""
    return [promise for promise in promises_of(config.stage) if promise.holds(config, faults)]


Claim, claims_of = StagePromise, promises_of  # their names up to 0.7.0
