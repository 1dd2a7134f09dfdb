"""The scripts of a demo: `demo.scenario`, and then each `demo_*.scenario` next to it, on its own cluster."""

from __future__ import annotations

from kvlab.script.find_demos import demo
from kvlab.script.parse import Scenario
from kvlab.script.validate import read_scenario


def scripts_of(stage: int) -> list[Scenario]:
    """Return the scripts of this stage's demo, in order. Raises UserError if it has no demo."""
    first = demo(stage)
    return [read_scenario(path) for path in (first, *sorted(first.parent.glob("demo_*.scenario")))]
