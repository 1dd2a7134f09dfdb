"""What the adversary does in the turns of a run whose options are given."""

from random import Random

import pytest

from kvlab.fuzz.adversary import Adversary
from kvlab.fuzz.attack.run_options import Ending, Habits, Options
from kvlab.fuzz.judge import Kind, judge
from kvlab.script.commands import Put
from tests.fuzz.harness import plan_for

TURNS = 6


@pytest.mark.parametrize(
    ("options", "turns_with_writes"),
    [
        ({"push_chance": 0}, 0),
        ({"push_chance": 1}, TURNS),
        ({"endings": (Ending.CONFIRMED,)}, TURNS),
        ({"long_ms": 5000}, 1),
    ],
)
def test_clients_write_in_a_turn_if_the_run_pushes_or_the_turn_waits_for_an_ok_or_is_long(
    tmp_path, options, turns_with_writes
):
    empty = plan_for(
        tmp_path, "async def put(self, key, value): await self.each(self.nodes, self.keep, key, value)"
    )
    quiet = {"turns": TURNS, "endings": (Ending.TIME,), "lags_ms": (0,), "bursts": (0,), "tour": False}
    adversary = Adversary(empty, Options(faults=(), **quiet | options), Habits([], [5]), Random(1), None)
    run = judge(empty, adversary=adversary)
    _, *pushed, _ = [at for at in run.plan.operations if isinstance(at.command, Put)]
    assert run.kind is not Kind.OURS
    assert len(pushed) >= turns_with_writes
    assert bool(pushed) == bool(turns_with_writes)
