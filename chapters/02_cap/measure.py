"""Chapter 2's experiment: what a cut costs with cp and with ap, by how long it lasts.

Three nodes get 100 writes a second to 100 keys, each write through a random node. After a second, n1 is cut
off, and some time later the cut heals. Each seed runs once with cp and once with ap.

    refused   cp: seconds of writes that failed (their number, divided by 100 a second).
    unknown   cp: seconds of writes that ended as unknown: those before the nodes noticed the cut.
    lost      ap: acknowledged writes that were overwritten at the heal, as the nodes report it.
    theory    What `lost` should be. A key loses a write if both sides wrote it. A third of the writes arrive
              on one side, two thirds on the other. So after n writes to K keys, K (1 - exp(-n / 3K))
              (1 - exp(-2n / 3K)) keys lose one: at first that grows with the square of n, and it never
              exceeds K.
    acked     ap: writes that the client heard ok for.
"""

from __future__ import annotations

from collections.abc import Callable
from math import exp
from statistics import mean

from kvlab.course.measuring import Table
from kvlab.errors import Outcome
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.validate import validated
from kvlab.trace import events
from kvlab.world.sim import SimWorld

RATE, KEYS = 100, 100
CUTS_S = (0.5, 1, 2, 4, 8)
HEALING_S = 1
"""The load goes on for this long after the heal."""


def run(choice: str, cut_s: float, seed: int) -> tuple[Report, int]:
    """Run one seed. Return what the clients saw, and how many acknowledged writes were overwritten."""
    text = f"""cluster stage=2 choice={choice} seed={seed}
at 0s load {RATE}/s for {round(1000 * (1 + cut_s + HEALING_S))}ms reads=0% keys={KEYS}
at 1s partition n1 | n2 n3
at {round(1000 * (1 + cut_s))}ms heal
wait 1s
"""
    scenario = validated(text, "measure")
    world = SimWorld(config_of(scenario))
    lost: list[events.Overwritten] = []
    world.watch(lambda event: lost.append(event) if isinstance(event, events.Overwritten) else None)

    async def main() -> Report:
        async with world:
            return await run_scenario(scenario, world)

    return world.run(main()), len(lost)


def seconds(report: Report, outcome: Outcome) -> float:
    """Return how many seconds of writes ended like this."""
    return sum(operation.outcome is outcome for operation in report.history) / RATE


def expected(cut_s: float) -> float:
    """Return how many keys both sides write."""
    writes = RATE * cut_s
    return KEYS * (1 - exp(-writes / 3 / KEYS)) * (1 - exp(-2 * writes / 3 / KEYS))


def measure(quick: bool, tell: Callable[[str], None]) -> Table:
    seeds, cuts = (range(1, 2), CUTS_S[:3]) if quick else (range(1, 6), CUTS_S)
    rows = []
    for cut_s in cuts:
        tell(f"a cut of {cut_s} s, {len(seeds)} runs of each")
        cp = [run("cp", cut_s, seed)[0] for seed in seeds]
        ap = [run("ap", cut_s, seed) for seed in seeds]
        rows.append(
            (
                cut_s,
                mean(seconds(report, Outcome.FAILED) for report in cp),
                mean(seconds(report, Outcome.UNKNOWN) for report in cp),
                mean(lost for _, lost in ap),
                expected(cut_s),
                mean(len(report.history) for report, _ in ap),
                mean(sum(op.outcome is Outcome.OK for op in report.history) for report, _ in ap),
            )
        )
    return Table(
        title=f"A cable is cut: {RATE} writes a second to {KEYS} keys, mean of {len(seeds)} runs",
        columns=("cut, s", "refused", "unknown", "lost", "theory", "writes", "acked"),
        rows=tuple(rows),
        measured="lost",
        theory="theory",
        unit="writes",
        note="cp refuses writes for as long as the cut lasts. Watch the first half second: the nodes haven't "
        "noticed the cut yet, and clients hear `unknown`. ap never refuses a write. But at first, a cut that "
        "lasts twice as long costs it four times as many.",
    )
