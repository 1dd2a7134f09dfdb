"""ProcessWorld: nodes that die, hang or can't start, and what is left at the end."""

from __future__ import annotations

import asyncio
import gc
import os
import shutil
import signal
import socket
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import msgspec
import psutil
import pytest

from kvlab.config import ClusterConfig
from kvlab.errors import KvlabError, Outcome, PortTaken, UserError
from kvlab.messages import NodeId
from kvlab.trace import events
from kvlab.trace.events import AnyEvent
from kvlab.world.process import ports, supervisor
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.world import NodeState
from tests.helpers.worlds import is_free, next_ports, until
from tests.process.up import runs

CONFIG = ClusterConfig(stage=4, nodes=3, w=1, timeout_ms=500)


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The folder in which the world keeps its logs, so tests can see what is left there."""
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    return tmp_path


def started() -> list[int]:
    """The node processes that run, children of this one."""
    children = [child for child in psutil.Process().children() if runs(child.pid)]
    # If another test has used a pool of processes, Python's helper process for it is still there.
    return [child.pid for child in children if "multiprocessing" not in " ".join(child.cmdline())]


async def is_down(world: ProcessWorld, node: str) -> bool:
    return world.info(node).state is NodeState.DOWN


@pytest.mark.processes
def test_a_node_that_dies_by_itself_is_noticed_and_can_be_restarted(folder: Path) -> None:
    told: list[AnyEvent] = []

    async def main() -> Path:
        world = ProcessWorld(CONFIG, port=next_ports())
        world.watch(told.append, traffic=False)
        async with world:
            before = world.info("n2").port
            os.kill(world.info("n2").pid, signal.SIGKILL)
            await until(world, lambda: is_down(world, "n2"))
            (died,) = [event for event in told if isinstance(event, events.NodeDied)]
            assert (died.node, died.why) == ("n2", "it ended with status -9")
            assert Path(died.log) == world.log_folder / "n2.log"
            assert (await world.get(b"k", via="n2")).error == "NodeDown"
            await world.restart("n2")
            assert world.info("n2").port == before
            assert (await world.put(b"k", b"v", via="n2")).outcome is Outcome.OK
            return Path(died.log)

    log = asyncio.run(main())
    assert log.exists()  # so you can find out why it died
    assert started() == []
    assert not any(isinstance(event, events.Sent | events.OpStarted) for event in told)


@pytest.mark.processes
@pytest.mark.parametrize("given", [True, False], ids=["ports given", "ports found"])
def test_a_restart_on_a_taken_port_names_the_other_program_and_starts_nothing(
    folder: Path, monkeypatch: pytest.MonkeyPatch, given: bool
) -> None:
    first = next_ports()
    monkeypatch.setattr(ports, "FIRST_PORT", first)
    told: list[AnyEvent] = []

    async def main() -> None:
        async with ProcessWorld(CONFIG, port=first if given else None) as world:
            port = world.info("n2").port
            await world.kill("n2")
            world.watch(told.append, traffic=False)
            with socket.create_server(("127.0.0.1", port)):
                with pytest.raises(PortTaken, match=rf"its port {port} is taken by .*{os.getpid()}"):
                    await world.restart("n2")
                assert world.info("n2").state is NodeState.DOWN
                assert len(started()) == 2
                assert told == []
            await world.restart("n2")
            assert world.info("n2").port == port
            assert (await world.put(b"k", b"v", via="n2")).outcome is Outcome.OK

    asyncio.run(main())
    assert started() == []
    assert list(folder.iterdir()) == []


def test_no_other_program_can_take_a_port_while_its_node_starts() -> None:
    chosen = ports.Ports(next_ports())
    port = chosen.assign(NodeId("n1"))
    with pytest.raises(OSError, match="in use"):
        socket.create_server(("127.0.0.1", port))
    chosen.close()
    assert is_free(port)


def test_port_of_another_user_is_called_that(monkeypatch: pytest.MonkeyPatch) -> None:
    """Only root sees which process has it, and `lsof` wouldn't name it either."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        own = psutil.Process().net_connections("tcp")
        seen = [SimpleNamespace(status=one.status, laddr=one.laddr, pid=None) for one in own]
        monkeypatch.setattr(psutil, "net_connections", lambda _: seen)
        assert ports.owner(server.getsockname()[1]) == "another user's program"


@pytest.mark.processes
def test_a_node_that_cannot_restart_is_reported_as_dead(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    told: list[AnyEvent] = []

    async def main() -> None:
        async with ProcessWorld(CONFIG, port=next_ports()) as world:
            await world.kill("n2")
            world.watch(told.append, traffic=False)
            monkeypatch.setattr(sys, "executable", shutil.which("false"))
            with pytest.raises(KvlabError, match="n2 ended with status 1 before it was ready"):
                await world.restart("n2")

    asyncio.run(main())
    assert [type(event) for event in told] == [events.NodeStarting, events.NodeDied]
    assert isinstance(told[-1], events.NodeDied)
    assert told[-1].why.startswith("n2 ended with status 1")


@pytest.mark.processes
def test_a_paused_node_can_be_killed_and_restarted_and_its_world_closed(folder: Path) -> None:
    async def main() -> None:
        world = ProcessWorld(CONFIG, port=next_ports())
        async with world:
            await world.pause("n2")
            await world.kill("n2")
            assert len(started()) == 2
            await world.restart("n2")
            assert (await world.put(b"k", b"v", via="n2")).outcome is Outcome.OK
            await world.pause("n3")
            await asyncio.gather(world.close(), world.close())
            assert started() == []
            assert all(is_free(info.port) for info in world.nodes.values())
        await world.close()

    asyncio.run(main())
    assert list(folder.iterdir()) == []


@pytest.mark.processes
@pytest.mark.parametrize("stage", [1, 4])
def test_a_node_can_be_restarted_once_even_before_its_kill_is_done(folder: Path, stage: int) -> None:
    config = ClusterConfig(stage=stage, nodes=1 if stage == 1 else 3)

    async def main() -> None:
        async with ProcessWorld(config, port=next_ports()) as world, asyncio.timeout(20):
            again = [world.restart("n1"), world.restart("n1")]
            killed, *restarted = await asyncio.gather(world.kill("n1"), *again, return_exceptions=True)
            assert killed is None
            assert set(map(str, restarted)) == {"None", "cannot restart n1: it is starting, not dead"}
            assert len(started()) == config.nodes
            assert (await world.put(b"k", b"v", via="n1")).outcome is Outcome.OK

    asyncio.run(main())


@pytest.mark.processes
def test_a_bug_in_a_node_is_reported_and_the_node_goes_on(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (folder / "sitecustomize.py").write_text(
        "import sys\n"
        "if 'kvlab.world.process.node' in sys.orig_argv:\n"
        "    from kvlab.stages import s01_hashmap\n"
        "    s01_hashmap.HashmapNode.get = s01_hashmap.Store.living = lambda *_: 1 // 0\n"
    )
    monkeypatch.syspath_prepend(folder)
    told: list[AnyEvent] = []

    async def main() -> None:
        async with ProcessWorld(ClusterConfig(stage=1), port=next_ports()) as world:
            world.watch(told.append, traffic=False)
            got = await world.get(b"k")
            assert (got.outcome, got.error) == (Outcome.UNKNOWN, "ZeroDivisionError")
            assert got.text.startswith("n1 has a bug: ZeroDivisionError")
            with pytest.raises(UserError, match="n1 has a bug"):
                await world.keys("n1")
            assert (await world.put(b"k", b"v")).outcome is Outcome.OK

    asyncio.run(main())
    assert [event.node for event in told if isinstance(event, events.NodeFault)] == ["n1", "n1"]


@pytest.mark.processes
def test_if_several_nodes_cannot_start_one_is_reported(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """asyncio must not print a warning about the errors of the other nodes."""
    unheard: list[dict[str, Any]] = []

    async def main() -> None:
        asyncio.get_running_loop().set_exception_handler(lambda _, context: unheard.append(context))
        for node in ("n1", "n2", "n3"):
            (folder / f"{node}.sqlite").mkdir()
        world = ProcessWorld(msgspec.structs.replace(CONFIG, durable=True), port=next_ports())
        monkeypatch.setattr(world, "_disk", lambda node: folder / f"{node}.sqlite")
        with pytest.raises(UserError, match="n1 couldn't start"):
            await world.start()

    asyncio.run(main())
    gc.collect()
    assert unheard == []


@pytest.mark.processes
def test_a_closing_world_starts_nothing(folder: Path) -> None:
    async def main() -> None:
        world = ProcessWorld(CONFIG, port=next_ports())
        async with world:
            await world.kill("n3")
            ending, *others = [world.close(), world.restart("n3"), world.add("n4")]
            _, *errors = await asyncio.gather(ending, *others, return_exceptions=True)
            assert [str(error) for error in errors] == [
                f"{node} didn't start, because the cluster is ending" for node in ("n3", "n4")
            ]
        assert started() == []

    asyncio.run(main())
    assert list(folder.iterdir()) == []


@pytest.mark.processes
def test_an_exception_inside_a_world_leaves_nothing_behind(folder: Path) -> None:
    async def main() -> None:
        async with ProcessWorld(CONFIG, port=next_ports()):
            raise ZeroDivisionError

    with pytest.raises(ZeroDivisionError):
        asyncio.run(main())
    assert started() == []
    assert list(folder.iterdir()) == []


@pytest.mark.processes
def test_a_world_canceled_at_its_start_or_end_leaves_nothing_behind(folder: Path) -> None:
    async def main() -> None:
        world = ProcessWorld(CONFIG, port=next_ports())
        starting = asyncio.ensure_future(world.start())
        await until(world, lambda: asyncio.sleep(0, len(started()) == 3))
        starting.cancel()
        await asyncio.sleep(0)  # now it closes the world
        starting.cancel()
        with pytest.raises(asyncio.CancelledError):
            await starting
        await world.close()
        assert started() == []

    asyncio.run(main())
    assert list(folder.iterdir()) == []


@pytest.mark.processes
def test_cpu_and_memory_are_reported_only_while_a_node_runs_and_is_watched(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(supervisor, "MEASURE_S", 0)

    async def main() -> None:
        world = ProcessWorld(CONFIG, port=next_ports())
        unasked: list[AnyEvent] = []
        world.watch(unasked.append, traffic=False)

        def told_of(told: list[AnyEvent]) -> set[str]:
            return {event.node for event in told if isinstance(event, events.Used)}

        async def all_told() -> bool:
            return told_of(told) == set(world.up())

        async with world:
            for _ in range(3):
                await world.count("n1")  # meanwhile, the world has its turn to measure
            assert not told_of(unasked)
            told: list[AnyEvent] = []
            world.watch(told.append)
            await until(world, all_told)
            sizes = [event.rss for event in told if isinstance(event, events.Used)]
            assert all(5_000_000 < size < 500_000_000 for size in sizes)
            await world.kill("n2")
            told.clear()
            await until(world, all_told)
            assert told_of(told) == {"n1", "n3"}

    asyncio.run(main())
