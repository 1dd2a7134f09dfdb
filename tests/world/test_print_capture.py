"""Of very many prints in one moment, the simulator keeps the first and the last, and counts all."""

import pytest

from kvlab.script.parse import parse
from kvlab.script.run import config_of, run_scenario
from kvlab.trace.events import Said
from kvlab.world import print_capture
from kvlab.world.sim import SimWorld

COUNTS = """import kvlab

class Counts(kvlab.Node):
    async def put(self, key, value):
        for number in range(int(value)):
            print("line", number)
        await self.sleep(1)
        print("later")

    async def get(self, key):
        pass
"""


@pytest.fixture
def printed(tmp_path, monkeypatch):
    monkeypatch.setattr(print_capture, "BURST_LINES", 2)
    monkeypatch.setattr(print_capture, "LAST_WRITES", 10)  # a line takes four
    (tmp_path / "counts.py").write_text(COUNTS)
    monkeypatch.chdir(tmp_path)

    def run(count):
        scenario = parse(f"cluster stage=counts.py nodes=1\nput a {count}")
        world, events = SimWorld(config_of(scenario)), []
        world.tell_prints()
        world.watch(events.append)

        async def main():
            async with world:
                await run_scenario(scenario, world)

        world.run(main())
        return [event.text for event in events if isinstance(event, Said)], world.print_log.prints()

    return run


def test_lines_that_are_left_out_are_counted_where_they_stood(printed):
    said, log = printed(9)
    gap = "(printed lines that kvlab has left out here: 5)"
    assert said == ["line 0", "line 1", gap, "line 7", "line 8", "later"]
    assert [(one.text, one.line) for one in log.lines] == [("line 7", 0), ("line 8", 0), ("later", 8)]
    assert log.dropped == 7


def test_short_burst_loses_no_line(printed):
    said, log = printed(4)
    assert said == [one.text for one in log.lines] == ["line 0", "line 1", "line 2", "line 3", "later"]
