"""How many known bugs a plain `kvlab fuzz FILE` finds in its minute, and whether it blames a right design.

All of it takes about half an hour. `python -m bench.bugs GROUP...` measures only these groups.
"""

from __future__ import annotations

import subprocess
import sys
import time
from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from itertools import chain
from pathlib import Path
from tempfile import TemporaryDirectory

import click
from msgspec.structs import replace

from bench.figure import Figure, Invariant, report
from kvlab.cli.fuzz import FOUND
from kvlab.cli.fuzz_workers import on_all_cores
from kvlab.config import ClusterConfig
from kvlab.course.projects.project import find
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.fuzz.judge import Kind
from kvlab.fuzz.search import SIZES, hurried, search
from kvlab.promises import DENIED, Promised
from kvlab.stages import find as find_stage
from tests.helpers.variants import design_files
from tests.pitfalls.designs import DESIGNS, PLANTED
from tests.projects import designs

REAL = DESIGNS.parents[1] / "real_bugs"
GROUPS = ("wrong", "planted", "unseen", "book", "blind", "right")
SOON_S, RIGHT_S = 10, 600


def measure(groups: Iterable[str] = GROUPS) -> Iterator[Figure]:
    with TemporaryDirectory() as folder:
        for group in groups:
            if group == "right":
                yield from _false_alarms()
            elif group == "planted":
                yield from _found(group, list(PLANTED.values()), folder)
            else:
                yield from _found(group, design_files(REAL / group), folder)


def _found(group: str, paths: list[Path], folder: str) -> Iterator[Figure]:
    found = [times for path in paths if (times := _fuzzed(path, folder))]
    of = f"of {len(paths)}"
    yield Figure(f"{group}: found in a minute", [len(found)], of)
    yield Figure(f"{group}: found within {SOON_S} s", [sum(took <= SOON_S for took, _ in found)], of)
    if found:
        yield Figure(f"{group}: from the command to its small counterexample", [end for _, end in found], "s")


def _fuzzed(path: Path, folder: str) -> tuple[float, float] | None:
    """Return the seconds until a run has failed, and until the command has ended. None: all have passed."""
    command, began = [sys.executable, "-m", "kvlab", "fuzz", str(path), "--out", folder], time.monotonic()
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as fuzzing:
        assert fuzzing.stderr is not None
        times = [time.monotonic() - began for line in fuzzing.stderr if FOUND in line]
    assert fuzzing.returncode == len(times), f"kvlab fuzz {path.name} has ended with {fuzzing.returncode}"
    click.echo(f"  {path.stem:36} {f'{times[0]:.1f} s' if times else 'missed'}", err=True)
    return (times[0], time.monotonic() - began) if times else None


def _false_alarms() -> Iterator[Figure]:
    """Share ten minutes among all right designs."""
    paths = [*sorted((REAL / "right").glob("*.py")), *sorted((DESIGNS / "right").glob("*.py"))]
    clusters: list[tuple[ClusterConfig, Sequence[int]]] = [
        (hurried(declared(path)), SIZES) for path in (*paths, example("abd"), example("chain"))
    ]
    for name, solutions in designs.RIGHT.items():
        project = find(name)
        faults = max((spec.faults for spec in project.checks if spec.trial == "random"), key=len)
        promises = tuple(Promised(promise, faults) for promise in (*project.promises, DENIED))
        for solution in solutions:
            stage = replace(find_stage(declared(designs.design(solution))), promises=promises)
            clusters.append((hurried(stage), (project.nodes,)))
    alarms = runs = 0
    for config, sizes in clusters:
        searched = partial(search, config, sizes=sizes, until=time.time() + RIGHT_S / len(clusters))
        for run in chain.from_iterable(on_all_cores(searched, range(1, 301), 1)):
            runs += 1
            if run.kind not in (Kind.HOLDS, Kind.UNDECIDED):
                alarms += 1
                click.echo(f"  seed {run.plan.seed}: {run.headline}", err=True)
    yield Invariant(
        f"false alarms in {runs:,} runs of {len(clusters)} right designs", [alarms], "", at_most=0
    )


if __name__ == "__main__":
    sys.exit(report(measure(sys.argv[1:] or GROUPS)))
