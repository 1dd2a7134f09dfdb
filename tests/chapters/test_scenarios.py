"""The scenarios of the chapters pass, in both worlds."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli.run import run_command
from kvlab.script.validate import read_scenario
from tests.helpers.worlds import failures_on_processes

CHAPTERS = Path(__file__).parents[2] / "chapters"
STORIES = ("02_cap/gift_card", "02_cap/gift_card_ap", "02_cap/likes")
RINGS = ("03_ring/fifth_server", "03_ring/one_token", "04_replication/three_servers")


@pytest.mark.long
@pytest.mark.parametrize("story", [*STORIES, *RINGS])
def test_a_scenario_passes_in_the_simulator(story: str) -> None:
    done = CliRunner().invoke(run_command, [str(CHAPTERS / f"{story}.scenario"), "--world", "sim"])
    assert done.exit_code == 0, done.output


@pytest.mark.processes
def test_the_scenarios_pass_on_processes() -> None:
    assert (
        failures_on_processes({story: read_scenario(CHAPTERS / f"{story}.scenario") for story in STORIES})
        == {}
    )
