"""Count what a search has tried, and say what it hasn't."""

from __future__ import annotations

from collections import Counter

from kvlab.errors import listed
from kvlab.fuzz.judge import Judged
from kvlab.promises import Fault
from kvlab.stage import Stage


class FuzzTally:
    """The runs of one stage so far."""

    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.runs = self.operations = self.answered = self.unchecked = 0
        self.nodes: set[int] = set()
        self.faults: Counter[Fault] = Counter()
        self.checks: Counter[str] = Counter()

    def add(self, run: Judged) -> None:
        self.runs += 1
        self.operations += run.asked
        self.answered += run.answered
        self.nodes.add(run.plan.config().nodes)
        self.faults.update(run.plan.faults)
        self.checks.update(run.plan.checks)
        if not run.plan.checks:
            self.unchecked += 1

    def lines(self) -> list[str]:
        sizes = listed([str(nodes) for nodes in sorted(self.nodes)])
        share = self.answered / max(1, self.operations)
        faults = [str(fault) for fault in Fault if fault in self.faults]
        spared = [str(fault) for fault in Fault if fault not in self.faults and fault is not Fault.CHANGE]
        optional = {"delete": self.stage.deletes, "cas": self.stage.conditions}
        spared += [name for name, has in optional.items() if not has]
        spared += ["other numbers of nodes", "many keys", "runs of many minutes"]
        lines = [
            f"Tried: {self.runs:,} runs on {sizes} nodes, with {self.operations:,} operations. "
            f"{share:.0%} of them ended ok.",
            f"Faults: {', '.join(faults) or 'none'}.",
            f"Checked: {', '.join(self.checks) or 'nothing'}.",
            f"Not tried: {', '.join(spared)}.",
        ]
        if self.unchecked:
            lines.append(
                f"{self.unchecked:,} runs checked nothing, because no promise covers their faults. "
                "Choose one with --check."
            )
        return lines

    def fields(self) -> dict[str, object]:
        """Return the same for a program: how many runs had each fault and each check."""
        return {"runs": self.runs, "nodes": sorted(self.nodes), "faults": self.faults, "checks": self.checks}
