"""A scenario names the messages of a design as its file does."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from kvlab.cli.run import run_command

DESIGN = """import kvlab
class Mine(kvlab.Node):
    async def put(self, key, value):
        await self.call("n2", self.NAME, key, value)
    async def get(self, key):
        return self.store.get(key)
    async def NAME(self, key, value):
        self.store[key] = value
"""
NAMES = ["keep", "_phase_2", "запази"]


def run(folder: Path, name: str, lines: str) -> Result:
    (folder / "mine.py").write_text(DESIGN.replace("NAME", name), encoding="utf-8")
    (path := folder / "s.scenario").write_text(f"cluster stage=mine.py chance=named\n{lines}", "utf-8")
    return CliRunner().invoke(run_command, [str(path), "--world", "sim"])


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize(
    ("lost", "stored"), [("{} of w1 from n1 to n2", "missing"), ("{}_ok of w1 from n2 to n1", "1")]
)
def test_scenario_loses_a_call_or_its_answer(tmp_path: Path, name: str, lost: str, stored: str) -> None:
    lines = f"lose {lost.format(name)}\nput a 1 via n1 as w1\nexpect result = unknown\n"
    result = run(tmp_path, name, f"{lines}expect a at n2 = {stored}")
    assert result.exit_code == 0, result.output


def test_scenario_waits_for_a_call_and_for_its_answer(tmp_path: Path) -> None:
    waits = "then wait for keep from n1 to n2\nthen wait for keep_ok from n2\nexpect a at n2 = 1"
    result = run(tmp_path, "keep", f"at 1ms put a 1 via n1\n{waits}")
    assert result.exit_code == 0, result.output


def test_message_that_the_design_lacks_is_refused_with_the_nearest(tmp_path: Path) -> None:
    result = run(tmp_path, "keep", "wait for kep")
    assert result.exit_code == 2
    assert "Did you mean keep?" in result.output
