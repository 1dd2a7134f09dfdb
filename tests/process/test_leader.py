"""Stage 10 on real processes: its Redis commands, and its files."""

from __future__ import annotations

import asyncio
import shlex
import shutil
import sqlite3
from contextlib import closing

import msgspec
import pytest
import redis

from kvlab.config import ClusterConfig
from kvlab.errors import NotKept, Outcome, UserError
from kvlab.services import raft_storage_rows
from kvlab.trace import events
from kvlab.world.process.disk import SqliteDisk, erase
from kvlab.world.process.supervisor import ProcessWorld
from tests.helpers.worlds import next_ports
from tests.resp.port import Raw, request, serving

CONFIG = ClusterConfig(stage=10, nodes=3, log_bytes=1024, timeout_ms=5000)
"""A busy machine must not make a write unknown."""

AS_IN_STAGE_1 = (
    "GET a|SET a 1 NX|SET a 2 NX|SET b 1 XX|GET b|SET a 3 XX|SET a 4 GET|SET c 1 GET|SET a 5 NX GET|GET a|"
    "SET d 1 NX GET|SET e 1 XX GET|EXISTS e|SETNX a 3|SETNX e 3|GETSET e 4|GETDEL e|GETDEL e|DEL a a b c d|"
    "INCR a|INCRBY a 40|DECR a|DECRBY a 2|INCRBY a -100|DECRBY a -7|GET a|TTL a|SET b x|INCR b|SET b 01|"
    "INCR b|SET b ''|INCR b|SET b 9223372036854775807|INCR b|DECR b|SET b -9223372036854775808|DECR b|"
    "SET b 9223372036854775808|DECR b|GET b|INCRBY a x|DECRBY nope 0|MSET a 1 b 2|MGET a b c"
)
IF = [  # from Redis' page on SET. IFEQ and IFNE came with its version 8.4
    ("SET i 1 IFEQ 0", b"$-1\r\n"),  # a missing key isn't created
    ("SET i 1 IFNE 0", b"+OK\r\n"),  # here it is
    ("SET i 2 IFEQ 0", b"$-1\r\n"),
    ("SET i 2 ifeq 1", b"+OK\r\n"),
    ("SET i 3 IFNE 2", b"$-1\r\n"),
    ("SET i 3 IFEQ 0 GET", b"$1\r\n2\r\n"),
    ("SET i '' GET IFEQ 2", b"$1\r\n2\r\n"),
    ("SET i 4 NX", b"$-1\r\n"),
    ("SET i 4 IFEQ '' KEEPTTL", b"+OK\r\n"),
    ("SET i 5 IFEQ 4 XX", b"-ERR syntax error"),
    ("SET i 5 IFEQ", b"-ERR syntax error"),
    ("GET i", b"$1\r\n4\r\n"),
]
REFUSED = {
    "SET r 1 EX 5": b"no value can expire",
    "SET r 1 NX PX 5": b"no value can expire",
    "EXPIRE i 5": b"no value can expire",
    "FLUSHALL": b"each entry of the log changes one key",
    "KV.PUT r 1 W 1": b"always waits for a majority",
}


def ask(raw, line):
    return raw.ask(request(*map(str.encode, shlex.split(line))))


def talk(ports):
    """Send each command to another node, and to stage 1, which other tests compare with a real Redis."""
    with serving(1) as one, one.connect() as reference, Raw(ports[0]) as a, Raw(ports[1]) as b:
        for i, line in enumerate(AS_IN_STAGE_1.split("|")):
            assert ask((a, b)[i % 2], line) == ask(reference, line), line
        for line, reply in IF:
            assert ask(a, line).startswith(reply), line
            assert ask(reference, line).startswith(reply), line
        for line, reason in REFUSED.items():
            assert reason in ask(b, line), line
        assert ask(b, "EXISTS r") == b":0\r\n"
        assert b"each entry of its log changes one key" in b.ask(b"MULTI\r\nSET r 1\r\nEXEC\r\n")
    states = []
    for port in ports:
        with closing(redis.Redis("127.0.0.1", port, protocol=3)) as client:
            states.append(client.execute_command("KV.STATE"))
    assert sorted(state[b"role"] for state in states) == [b"follower", b"follower", b"leader"]
    assert all(state[b"term"] > 0 and state[b"leader"] for state in states)


@pytest.fixture(scope="module")
def used(tmp_path_factory):
    """The folder of a cluster that has answered Redis clients, and has made a snapshot."""
    folder = tmp_path_factory.mktemp("leader")

    async def main():
        async with ProcessWorld(CONFIG, port=next_ports(), data_dir=folder) as world:
            snapshots = asyncio.Queue()
            world.watch(lambda event: isinstance(event, events.Snapshotted) and snapshots.put_nowait(event))
            await asyncio.to_thread(talk, [world.info(node).port for node in world.members()])
            while (await asyncio.wait_for(snapshots.get(), 30)).node != "n2":
                pass
            assert (await world.put(b"card:7", b"40")).outcome is Outcome.OK

    asyncio.run(main())
    return folder


@pytest.fixture
def folder(used, tmp_path):
    return shutil.copytree(used, tmp_path / "data")


@pytest.mark.processes
def test_the_data_outlives_the_cluster_and_the_loss_of_one_file(folder) -> None:
    erase(folder / "n1.sqlite")
    told = []

    async def main():
        world = ProcessWorld(msgspec.structs.replace(CONFIG, nodes=5), port=next_ports(), data_dir=folder)
        world.watch(told.append, traffic=False)
        async with world:
            assert world.members() == ["n1", "n2", "n3"]
            assert (await world.get(b"card:7", via="n1")).values == (b"40",)
            assert (await world.get(b"i", via="n2")).values == (b"4",)

    asyncio.run(main())
    assert next(e.role for e in told if isinstance(e, events.RoleChanged) and e.node == "n1") == "recovering"


@pytest.mark.processes
@pytest.mark.parametrize(
    ("change", "said"),
    [
        ("UPDATE kept SET data = x'32' WHERE name = 'raft' AND key = CAST('format' AS BLOB)", "newer kvlab"),
        ("DELETE FROM kept WHERE name = 'snapshot'", "damaged"),
        ("UPDATE kept SET data = x'c1' WHERE name = 'snapshot'", "damaged"),
        ("UPDATE kept SET data = x'c1' WHERE name = 'log'", "damaged"),
        ("DELETE FROM kept WHERE name = 'raft'", "damaged"),
    ],
)
def test_a_refused_start_changes_no_file(folder, change, said) -> None:
    erase(folder / "n1.sqlite")  # a start would write this one
    with closing(sqlite3.connect(folder / "n2.sqlite", isolation_level=None)) as file:
        file.execute(change)
    before = {file: file.read_bytes() for file in folder.iterdir()}
    with pytest.raises(UserError, match=f"n2.sqlite.*{said}"):
        asyncio.run(ProcessWorld(CONFIG, port=next_ports(), data_dir=folder).start())
    assert {file: file.read_bytes() for file in folder.iterdir()} == before


def test_a_full_file_takes_all_rows_of_a_write_or_none(tmp_path, monkeypatch) -> None:
    opened, connect = [], sqlite3.connect
    monkeypatch.setattr(sqlite3, "connect", lambda *a, **k: opened.append(connect(*a, **k)) or opened[-1])
    with closing(SqliteDisk(tmp_path / "n1.sqlite", large_rows=True)) as disk:
        disk.keep_all(raft_storage_rows.promises_rows(raft_storage_rows.Promises()))
        before = disk.kept("raft")
        rows = [("raft", b"promises", None), ("raft", b"new", b"v"), ("log", b"1", b"v" * 1_000_000)]
        opened[-1].execute("PRAGMA max_page_count = 20")  # SQLite's own way to be full
        with pytest.raises(NotKept, match="full"):
            disk.keep_all(rows)
        assert (disk.kept("raft"), disk.kept("log")) == (before, {})
        opened[-1].execute("PRAGMA max_page_count = 2000")
        disk.keep_all(rows)
        assert (list(disk.kept("raft")), list(disk.kept("log"))) == ([b"format", b"new"], [b"1"])
