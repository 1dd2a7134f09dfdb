"""`elect` at the top of a scenario chooses the first leader, also where an election has begun without it."""

from __future__ import annotations

import asyncio

import pytest

from kvlab.config import ClusterConfig
from kvlab.errors import Outcome
from kvlab.script.parse import parse_line
from kvlab.script.session import ScriptSession
from kvlab.world.process.supervisor import ProcessWorld


@pytest.mark.processes
def test_first_elect_wins_although_another_leader_is_an_entry_ahead() -> None:
    async def main() -> None:
        async with ProcessWorld(ClusterConfig(stage=10, nodes=3)) as world:
            # What chance does at a few starts in a hundred: n1 lacks the newest entry when the script begins.
            await world.partition([["n1"], ["n2", "n3"]])
            for _ in range(10):
                if (await world.put(b"k", b"v", via="n2")).outcome is Outcome.OK:
                    break
            await world.heal()
            session = ScriptSession(world)
            for line in ('say "Hello."', "elect n1", "expect leader = n1", "expect get k via n1 = v"):
                assert (await session.do(parse_line(line))).failure is None

    asyncio.run(main())
