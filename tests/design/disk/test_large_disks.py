"""The limits of a design grow with what it has saved. These tests make the guard's ticks themselves."""

import signal
import time
from pathlib import Path

import pytest

import kvlab
from kvlab.usercode.loop_guard import TICKS_MAX, Guard

PAGE = Path(__file__).parents[3] / "docs/designs/dynamo.py"

KEYS = "self.store.update(dict.fromkeys(map(str, range(1000)), 'milk'))"
WORTH_A_SECOND = [
    KEYS,
    KEYS.replace("store", "disk"),
    "self.disk.log += range(1000)",
    "self.store['k'] = 'x' * 10_000_000",
]


@pytest.fixture
def ticks(monkeypatch, tmp_path):
    """In a design, `kvlab.tick()` stands for half a second of work. Return a list with an entry for each."""
    made = []

    def tick():
        made.append(None)
        assert len(made) < 100, "the guard never ends this call"
        signal.raise_signal(signal.SIGALRM)

    monkeypatch.setattr(kvlab, "tick", tick, raising=False)
    monkeypatch.setattr(time, "process_time", float)
    with Guard([tmp_path / "mine.py"], tick_s=1000):
        yield made


def filled_and_killed(start, fill, body):
    cluster = start(f"async def put(self, key, value):\n    self.disk['full'] = 1; {fill}\n{body}", nodes=1)
    assert cluster.put("k", "v").ok
    cluster.kill("n1")
    return cluster


@pytest.mark.long
def test_dynamo_page_restarts_though_its_index_takes_longer_than_an_empty_node_may(tmp_path, ticks):
    slow = """
class Slow(Dynamo):
    async def put(self, key, value, context):
        for key in map(str, range(1000)):
            self.disk[key], self.store[key] = ({("n1", 1): value}, ({"n1": 1}, [])), (value,)

    def index(self, key):
        if int(key) % 200 == 0:
            kvlab.tick()
        super().index(key)
"""
    (file := tmp_path / "mine.py").write_text(PAGE.read_text() + slow)
    with kvlab.Cluster(file, nodes=3) as cluster:
        assert cluster.put("k", "milk", via="n1").ok
        cluster.kill("n1")
        cluster.restart("n1")
        assert len(ticks) > TICKS_MAX
        assert cluster.get("999", via="n1").value == "milk"


@pytest.mark.long
@pytest.mark.parametrize(
    ("fill", "turn"),
    [
        *((fill, "pass") for fill in WORTH_A_SECOND),
        (KEYS, "[*self.store.items()]"),
        (KEYS, "self.disk.log += range(1000)"),
    ],
)
def test_endless_start_gets_time_only_for_what_was_saved_and_ends_at_its_line(start, ticks, fill, turn):
    cluster = filled_and_killed(
        start, fill, f"def __init__(self):\n    while self.disk: kvlab.tick(); {turn}"
    )
    with pytest.raises(kvlab.UserError, match="line 15: this never returns"):
        cluster.restart("n1")
    assert len(ticks) == TICKS_MAX + 2


@pytest.mark.long
def test_each_call_gets_the_time_for_its_own_node(start, ticks):
    slow = "async def get(self, key):\n    for _ in range(5): kvlab.tick()"
    cluster = start(f"async def put(self, key, value):\n    {KEYS}\n{slow}")
    assert cluster.put("k", "v", via="n1").ok
    assert cluster.get("k", via="n1").ok
    with pytest.raises(kvlab.UserError, match="line 15: this never returns"):
        cluster.get("k", via="n2")


@pytest.mark.long
def test_sending_each_key_to_each_node_is_no_flood(start, monkeypatch):
    monkeypatch.setattr("kvlab.design.tasks.BUSY_MAX", 10)
    body = f"""
    async def put(self, key, value):
        {KEYS}

    async def run(self):
        for key, value in self.store.items():
            for node in self.nodes:
                self.send(node, self.keep, key, value)

    async def keep(self, key, value):
        self.store[key] = value
    """
    start(body).run("put k v via n1\nkill n1\nrestart n1\nwait 100ms\nexpect 999 at n3 = milk")


@pytest.mark.processes
def test_supervisor_waits_longer_for_a_node_with_a_large_file(start, monkeypatch):
    cluster = start("pass", nodes=1, world="process")
    assert cluster.put("k", "x" * 1_000_000).ok
    cluster.kill("n1")
    monkeypatch.setattr("kvlab.world.process.child_handle.START_LIMIT_S", 0)
    cluster.restart("n1")
    assert len(cluster.get("k").value) == 1_000_000


def test_long_work_with_awaits_in_it_is_no_endless_loop(start, ticks):
    body = "async def get(self, key):\n    for _ in range(20): kvlab.tick(); await self.sleep(1)"
    assert start(body).get("k").ok


def test_await_of_a_method_that_it_starts_gives_a_loop_no_new_time(start, ticks):
    loop = "while True: kvlab.tick(); await self.each([self.me], self.nap, need=0)"
    cluster = start(f"async def get(self, key):\n    {loop}\nasync def nap(self):\n    await self.sleep(1)")
    with pytest.raises(kvlab.UserError, match="line 13: this never returns"):
        cluster.get("k")
