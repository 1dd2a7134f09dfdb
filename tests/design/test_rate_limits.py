"""Too many messages or tasks in one second stop their node."""

import pytest

from kvlab.design.tasks import BUSY_PER_OPERATION
from kvlab.trace.events import NodeFault

MOST = 20
ALLOWED = MOST + BUSY_PER_OPERATION


@pytest.fixture
def repeat(simulate, monkeypatch):
    """Let n1 repeat a line for one client. Return the outcome, the nodes that are left, and the bugs."""
    monkeypatch.setattr("kvlab.design.tasks.BUSY_MAX", MOST)

    def repeated(line, times):
        body = f"""
        async def put(self, key, value):
            for turn in range({times}):
                {line}

        async def idle(self):
            pass
        """
        world, told = simulate(body, "import asyncio" if "asyncio" in line else "")
        outcome = world.run(world.put(b"k", b"v", via="n1")).outcome
        return outcome, world.up(), [event.error for event in told if isinstance(event, NodeFault)]

    return repeated


@pytest.mark.long
@pytest.mark.parametrize(
    ("line", "most"),
    [
        ("self.spawn(self.idle)", ALLOWED),
        ("self.send('n2', self.idle)", ALLOWED),
        ("await self.call('n1', self.idle)", ALLOWED),
        ("await self.each(self.nodes, self.idle)", ALLOWED // 2),
        ("await self.sleep(1 / 2)", ALLOWED),
        ("asyncio.create_task(self.idle())", ALLOWED),
        ("await asyncio.gather(self.idle(), self.idle())", ALLOWED),
        ("await asyncio.gather(*(self.call(node, self.idle) for node in ['n1'] * 4))", ALLOWED // 5),
        ("asyncio.get_running_loop().call_soon(int)", ALLOWED),
        ("await asyncio.wait([asyncio.Future()], timeout=0)", ALLOWED),
    ],
)
def test_a_flood_begins_right_after_the_limit_is_reported_once_and_stops_only_its_node(repeat, line, most):
    assert repeat(line, most) == ("ok", ["n1", "n2"], [])
    for times in (most + 1, 2 * most):
        outcome, up, [bug] = repeat(line, times)
        assert (outcome, up) == ("unknown", ["n2"])
        assert bug.startswith(f"mine.py, line 14: a flood: more than {MOST} messages or tasks in one second")


def test_each_second_has_its_own_limit(repeat):
    line = f"await self.sleep(1000) if turn == {ALLOWED} else self.spawn(self.idle)"
    assert repeat(line, 2 * ALLOWED + 1) == ("ok", ["n1", "n2"], [])


def test_a_loop_that_sleeps_a_millisecond_is_no_flood(repeat):
    assert repeat("await self.sleep(1)", ALLOWED + 1) == ("ok", ["n1", "n2"], [])


def test_what_a_peer_does_for_many_clients_is_no_flood(simulate, monkeypatch):
    monkeypatch.setattr("kvlab.design.tasks.BUSY_MAX", MOST)
    body = f"""
    async def put(self, key, value):
        self.send("n2", self.work)

    async def work(self):
        for _ in range({BUSY_PER_OPERATION}):
            self.spawn(self.sleep, 1)
    """
    world, _ = simulate(body)
    for _ in range(3):
        world.run(world.put(b"k", b"v", via="n1"))
    world.run(world.sleep(1))
    assert world.up() == ["n1", "n2"]
