"""When a node writes to its disk, which rows it writes, and what it does while the disk is full."""

import pytest

from kvlab.errors import NotKept
from kvlab.trace.events import NodeFault

RUNS = """
async def put(self, key, value):
    exec(value, {"kvlab": kvlab, "my": self, "store": self.store, "disk": self.disk, "log": self.disk.log})

async def get(self, key):
    return repr(eval(key, {"store": self.store, "disk": self.disk, "log": self.disk.log}))

async def keep(self, key):
    self.store[key] = "kept"
"""

watched_or_not = pytest.mark.parametrize("traffic", [False, True], ids=["unwatched", "watched"])


def do(world, line):
    return world.run(world.put(b"k", line.encode(), via="n1"))


def value(world, expression):
    return world.run(world.get(expression.encode(), via="n1")).values[0].decode()


def restart(world, node="n1", *, on_save=None):
    world.run(world.kill(node))
    world.on_save = on_save
    world.run(world.restart(node))


@pytest.mark.parametrize(
    ("line", "rows"),
    [
        ("log.append(9)", [b"4"]),
        ("log += [8, 9]", [b"4", b"5"]),
        ("del log[:2]", [b"0", b"1"]),
        ("log.pop()", [b"3"]),
        ("log[1] = 9", [b"1"]),
        ("log[0].append(9)", [b"0"]),
        ("disk['a'].append(9)", [b"'a'"]),
        ("disk['vote', 3] = 1", [b"('vote', 3)"]),
        ("store['b'] = 'v'", [b"b"]),
        ("disk['a'], log[0], store['a']", []),
        ("disk['a'] = [1]", []),
    ],
)
def test_a_change_after_a_restart_writes_only_its_own_rows_and_only_once(simulate, line, rows):
    world, _ = simulate(RUNS, nodes=1)
    do(world, "log += [[0], 1, 2, 3]; disk['a'] = [1]; store['a'] = 'v'")
    written = []
    restart(world, on_save=lambda _, changes: written.extend(key for _, key, _ in changes))
    written.clear()
    assert do(world, line).outcome == "ok"
    do(world, "store['last'] = 'v'")
    assert written == [*rows, b"last"]


def test_a_key_that_replaces_an_equal_one_keeps_its_own_type(simulate):
    world, _ = simulate(RUNS, nodes=1)
    for line in ("disk[1] = 'a'", "del disk[1]", "disk[1.0] = 'b'"):
        do(world, line)
    restart(world)
    assert value(world, "disk") == "{1.0: 'b'}"


@pytest.mark.parametrize("start", ["def __init__(self)", "async def run(self)"])
def test_a_change_is_saved_also_if_no_client_asks(simulate, start):
    world, _ = simulate(f"{RUNS}\n{start}:\n    self.disk.log.append('start')", nodes=1)
    world.run(world.sleep(1))
    restart(world)
    world.run(world.sleep(1))
    assert value(world, "log") == "['start', 'start']"


@watched_or_not
def test_a_message_waits_until_the_change_before_it_is_synced(simulate, traffic):
    world, _ = simulate(RUNS, traffic=traffic, disk_ms=50)
    world.submit(lambda _: world.put(b"k", b"disk['a'] = 1; my.send('n2', my.keep, 'a')", via="n1"))
    world.run(world.sleep(0.03))
    assert not len(world.host("n2").node.store)
    world.run(world.sleep(0.03))
    assert len(world.host("n2").node.store) == 1


@pytest.fixture
def full():
    """Return what makes each write fail while its `now` is true."""

    def write(*_):
        if write.now:
            raise NotKept("the disk is full")

    write.now = False
    return write


@watched_or_not
@pytest.mark.parametrize("change", ["store['a'] = 'v'", "disk['a'] = 1", "log.append(1)"])
def test_no_peer_hears_of_a_change_that_a_full_disk_has_refused(simulate, full, traffic, change):
    world, _ = simulate(RUNS, traffic=traffic)
    restart(world, on_save=full)
    full.now = True
    assert do(world, f"{change}; my.send('n2', my.keep, 'a')").outcome == "unknown"
    world.run(world.sleep(1))
    assert world.run(world.peek("n2", b"a")) == ()


def test_a_client_hears_no_failed_while_a_change_is_unsaved(simulate, full):
    world, _ = simulate(RUNS)
    restart(world, on_save=full)
    full.now = True
    assert do(world, "disk['a'] = 1; raise kvlab.Failed").outcome == "unknown"


@watched_or_not
def test_a_node_with_a_full_disk_takes_no_request_and_says_why(simulate, full, traffic):
    body = f"{RUNS}\nasync def delete(self, key):\n    await self.call('n1', self.keep, key)\n    return True"
    world, told = simulate(body, traffic=traffic)
    restart(world, on_save=full)
    full.now = True
    do(world, "disk['a'] = 1")
    assert world.run(world.delete(b"refused", via="n2")).text == "the disk is full"
    assert do(world, "store['refused'] = 'too'").text == "the disk is full"
    full.now = False
    assert world.run(world.delete(b"taken", via="n2")).outcome == "ok"
    assert value(world, "[*store]") == "['taken']"
    assert not [event for event in told if isinstance(event, NodeFault)]
