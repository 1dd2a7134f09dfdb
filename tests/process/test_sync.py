"""The sync of a real file, and what waits for it."""

from __future__ import annotations

import asyncio
import errno
import fcntl
import os
import select
from contextlib import closing, nullcontext, suppress

import psutil
import pytest

from kvlab.config import ClusterConfig
from kvlab.script.commands import Blackout
from kvlab.script.session import ScriptSession
from kvlab.system import OS
from kvlab.trace import events
from kvlab.world.process import fsync_thread
from kvlab.world.process.child_handle import StartError
from kvlab.world.process.disk import SqliteDisk
from kvlab.world.process.disk_reader import log_of
from kvlab.world.process.supervisor import ProcessWorld
from tests.helpers.operations import ok
from tests.helpers.worlds import next_ports, until
from tests.resp.port import LIMIT_S, serving


def synced(file, times=1) -> list[str]:
    """Write and sync, and return the reasons to stop."""

    async def main():
        ended = asyncio.Queue()
        thread = fsync_thread.SyncThread(file, ended.put_nowait)
        for _ in range(times):
            disk.keep("store", b"k", os.urandom(4_200_000))  # so a new log begins each time
            thread.begin(lambda: ended.put_nowait(""))
            if why := await asyncio.wait_for(ended.get(), LIMIT_S):
                return [why]
        return []

    with closing(SqliteDisk(file)) as disk:
        return asyncio.run(main())


@pytest.mark.long
def test_each_sync_is_of_the_log_and_the_first_also_of_new_folders(tmp_path, monkeypatch) -> None:
    (folder := tmp_path / "new" / "data").mkdir(parents=True)
    file, done = folder / "n1.sqlite", []
    paths = (log_of(file), folder, folder.parent, tmp_path)
    monkeypatch.setattr(
        OS,
        "sync",
        lambda opened: done.extend(p for p in paths if os.path.samestat(p.stat(), os.fstat(opened))),
    )
    assert synced(file, times=2) == []
    assert done == [folder, folder.parent, tmp_path, log_of(file), log_of(file)]


@pytest.mark.long
def test_a_sync_that_fails_confirms_nothing(tmp_path, monkeypatch) -> None:
    def fail(opened):
        raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr(OS, "sync", fail)
    [why] = synced(tmp_path / "n1.sqlite")
    assert why.startswith(f"it couldn't sync {tmp_path}/n1.sqlite: Input/output error.")


@pytest.mark.parametrize(
    ("error", "expected"), [(0, [51]), (errno.ENOTSUP, [51, "fsync"]), (errno.EIO, [51, "raised"])]
)
def test_on_macos_a_sync_empties_the_cache_of_the_drive(error, expected, monkeypatch) -> None:
    done = []

    def control(opened, command):
        done.append(command)
        if error:
            raise OSError(error, "")

    monkeypatch.setattr(fcntl, "F_FULLFSYNC", 51, raising=False)
    monkeypatch.setattr(fcntl, "fcntl", control)
    monkeypatch.setattr(os, "fsync", lambda opened: done.append("fsync"))
    try:
        OS.sync(0)
    except OSError:
        done.append("raised")
    assert done == expected


@pytest.mark.parametrize(("error", "is_raised"), [(errno.EINVAL, False), (errno.EIO, True)])
def test_folder_that_cannot_be_synced_is_no_error_but_a_broken_disk_is(
    error, is_raised, tmp_path, monkeypatch
):
    def sync(_):
        raise OSError(error, "refused")

    monkeypatch.setattr(type(OS), "sync", staticmethod(sync))
    with pytest.raises(OSError, match="refused") if is_raised else nullcontext():
        OS.sync_folder(tmp_path)


def test_redis_clients_hear_nothing_before_the_sync_and_incr_stays_one_step() -> None:
    with serving(1, sync=True) as port, port.connect() as ann, port.connect() as ben:
        ann.socket.sendall(b"INCR n\r\n")
        first = port.syncs.get(timeout=LIMIT_S)
        ben.socket.sendall(b"INCR n\r\nINCR n\r\nQUIT\r\n")
        ann.socket.sendall(b"PING\r\n")
        while port.host.node.store.peek(b"n", 0).value != b"3":
            port.run(lambda: asyncio.sleep(0))
        assert select.select([ann.socket, ben.socket], [], [], 0)[0] == []
        port.end_sync(first)
        second = port.syncs.get(timeout=LIMIT_S)
        assert ann.socket.recv(100) == b":1\r\n"
        assert select.select([ben.socket], [], [], 0)[0] == []
        port.end_sync(second)
        assert ben.socket.makefile("rb").read() == b":2\r\n:3\r\n+OK\r\n"
        assert ann.socket.recv(100) == b"+PONG\r\n"


def syncs_its_log(world, node) -> bool:
    """Return whether the node has its log open twice: for SQLite, and for the sync."""
    return [file.path[-4:] for file in psutil.Process(world.info(node).pid).open_files()].count("-wal") == 2


@pytest.mark.processes
@pytest.mark.parametrize(
    ("stage", "sync", "folder", "syncs"),
    [(10, False, True, False), (10, None, False, False), (1, None, True, True), (1, False, True, False)],
)
def test_which_nodes_sync(stage, sync, folder, syncs, tmp_path) -> None:
    async def main():
        config = ClusterConfig(stage=stage, nodes=3, sync=sync)
        async with ProcessWorld(config, port=next_ports(), data_dir=tmp_path if folder else None) as world:
            assert syncs_its_log(world, "n1") == syncs

    asyncio.run(main())


@pytest.mark.processes
def test_stage_10_syncs_and_a_real_node_says_why_it_stops(tmp_path) -> None:
    told = []

    async def main():
        config = ClusterConfig(stage=10, nodes=3, timeout_ms=5000, recovery=False)
        async with ProcessWorld(config, port=next_ports(), data_dir=tmp_path) as world:
            world.watch(told.append, traffic=False)
            assert syncs_its_log(world, "n1")
            ok(await world.put(b"card", b"100", via="n1"))
            await until(world, lambda: world.peek("n1", b"card"))
            ok(await world.put(b"card", b"40", via="n1"))  # with it, n1 saves how far the log is committed
            await until(world, lambda: has_paid(world))
            term = (await world.standing("n1")).term
            assert (await ScriptSession(world).do(Blackout(None))).text.startswith("only killed")
            assert [event.unsynced for event in told if isinstance(event, events.NodeKilled)] == [None] * 3
            for node in ("n2", "n3"):
                await world.restart(node, empty=True)
            for _ in range(term + 3):  # so its term is newer than any that n1 has seen
                await world.elect("n2")
            ok(await world.put(b"card", b"30", via="n2"))
            with suppress(StartError):  # the leader may reach n1 before it's ready, during its first sync
                await world.restart("n1")
            await until(world, lambda: has_stopped(world))

    async def has_paid(world):
        return await world.peek("n1", b"card") == (b"40",)

    async def has_stopped(world):
        return "n1" not in world.up()

    asyncio.run(main())
    [stop] = [event for event in told if isinstance(event, events.NodeDied)]
    assert stop.on_purpose
    assert stop.why.startswith("it has committed entry")
