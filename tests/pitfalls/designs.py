"""Mistakes planted in right designs. `python -m tests.pitfalls.designs [SECONDS] [NAME]...` gives each one
that much processor time, and says when the fuzzer finds it. It also takes the name of a right design.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path

from kvlab.design.loader import declared
from kvlab.fuzz.search import hurried, search
from tests.helpers.variants import design_files

DESIGNS = Path(__file__).parents[1] / "fuzz" / "designs"
PLANTED = {path.stem: path for path in design_files(DESIGNS / "planted")}


def hunted(path: Path, seconds: float) -> str:
    begun, runs = time.process_time(), 0
    for run in search(hurried(declared(path)), range(1, 1_000_000)):
        runs, took = runs + 1, time.process_time() - begun
        if run.failed or took > seconds:
            break
    found = f"found: {run.violated} {run.sentence}" if run.failed else "not found"
    return f"{took:5.1f} s, {runs:4} runs, seed {run.plan.seed:3}, {found}"


def main(seconds: str = "90", *names: str) -> None:
    for name in names or PLANTED:
        path = PLANTED.get(name, DESIGNS / "right" / f"{name}.py")
        print(f"{name:32} {hunted(path, float(seconds))}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
