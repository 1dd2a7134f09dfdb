"""Run each scenario that a line of the input names. Print its processor time, and a digest of its history.

simulator.py runs this with the kvlab of a release too. So it may use only what that release has.
"""

from __future__ import annotations

import hashlib
import sys
import time
from pathlib import Path

from kvlab.script.parse import Scenario
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.validate import read_scenario
from kvlab.world.sim import SimWorld


def replayed(scenario: Scenario) -> Report:
    world = SimWorld(config_of(scenario))

    async def main() -> Report:
        async with world:
            return await run_scenario(scenario, world)

    return world.run(main())


if __name__ == "__main__":
    for line in sys.stdin:
        read = read_scenario(Path(line.removesuffix("\n")), trusted=True)
        started = time.process_time()
        history = replayed(read).history
        took_s = time.process_time() - started
        seen = [(op.key, op.start_ms, op.end_ms, str(op.outcome), op.value, op.found) for op in history]
        sys.stdout.write(f"{took_s} {hashlib.sha256(repr(seen).encode()).hexdigest()}\n")
        sys.stdout.flush()
