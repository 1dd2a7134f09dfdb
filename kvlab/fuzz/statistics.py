"""Count what a search has tried, and say what it hasn't."""

from __future__ import annotations

import math
from collections import Counter

from kvlab.errors import listed
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.plan import ORDER
from kvlab.promises import BACK, EXPIRED, Fault
from kvlab.script.commands import Put
from kvlab.stage import Stage

NEVER = ("other numbers of nodes", "large or empty values", "keys that aren't ASCII")
"""What no run has."""


class FuzzStatistics:
    """The runs of one stage so far."""

    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.runs = self.operations = self.answered = self.unchecked = 0
        self.nodes: set[int] = set()
        self.faults: Counter[Fault] = Counter()
        self.checks: Counter[str] = Counter()
        """How many runs have decided each check."""
        self._first_undecided: dict[str, Judged] = {}
        self.pointless: dict[str, str] = {}
        """The checks that nothing in these runs could fail, and why."""
        self.most_keys = self.longest_ms = 0
        self.has_repeats = False

    def add(self, run: Judged) -> None:
        self.runs += 1
        self.operations += run.asked
        self.answered += run.answered
        self.nodes.add(run.plan.config().nodes)
        self.faults.update(run.plan.faults)
        decided = run.decided
        for name in run.plan.checks:
            if reason := self._why_pointless(name):
                self.pointless[name] = reason
            elif name in decided:
                self.checks[name] += 1
            elif run.kind is Kind.UNDECIDED:
                self._first_undecided.setdefault(name, run)
        puts = [at.command for at in run.plan.operations if isinstance(at.command, Put)]
        self.most_keys = max(self.most_keys, len({put.key for put in puts}))
        self.longest_ms = max(self.longest_ms, int(run.plan.end_ms))
        self.has_repeats |= len({put.value for put in puts}) < len(puts)
        if not run.plan.checks:
            self.unchecked += 1

    @property
    def never_decided(self) -> dict[str, Judged]:
        """Return the checks that no run has decided, each with the first run that should have."""
        return {name: run for name, run in self._first_undecided.items() if name not in self.checks}

    @property
    def inconclusive(self) -> str:
        """Say why these runs aren't a pass, even if none has failed. "" if they are one."""
        for name, run in self.never_decided.items():
            return f"No run could decide {name}: {run.sentence}"
        return "" if self.checks else "No run checked a promise"

    def _why_pointless(self, check: str) -> str:
        if check == EXPIRED and not self.stage.expiry:
            return "no value gets a time to live"
        if check == BACK and not self.stage.deletes:
            return "there is no `delete`"
        return ""

    def lines(self) -> list[str]:
        sizes = listed([str(nodes) for nodes in sorted(self.nodes)])
        share = self.answered / max(1, self.operations)
        faults = [str(fault) for fault in Fault if fault in self.faults]
        spared = [str(fault) for fault in Fault if fault not in self.faults and fault is not Fault.CHANGE]
        optional = {"delete": self.stage.deletes, "cas": self.stage.conditions}
        spared += [name for name, has in optional.items() if not has]
        if not self.has_repeats:
            spared.append("values that repeat")
        spared += [
            f"more keys than {self.most_keys}",
            f"runs longer than {math.ceil(self.longest_ms / 1000)} s",
            *NEVER,
        ]
        checks = [name for name in ORDER if name in self.checks]
        lines = [
            f"Tried: {self.runs:,} runs on {sizes} nodes, with {self.operations:,} operations. "
            f"{share:.0%} of them ended ok.",
            f"Faults: {', '.join(faults) or 'none'}.",
            f"Checked: {', '.join(checks) or 'nothing'}.",
            *(f"Not checked: {name}, because {reason}." for name, reason in self.pointless.items()),
            f"Not tried: {', '.join(spared)}.",
        ]
        if self.unchecked:
            lines.append(
                f"{self.unchecked:,} runs checked nothing, because no promise covers their faults. "
                "Choose one with --check."
            )
        return lines

    def fields(self) -> dict[str, object]:
        """Return the same for a program: how many runs had each fault, and decided each check."""
        return {"runs": self.runs, "nodes": sorted(self.nodes), "faults": self.faults, "checks": self.checks}
