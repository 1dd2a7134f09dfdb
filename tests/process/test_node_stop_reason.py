"""A node process that stops on purpose: its reason is reported once, at whatever moment it stops."""

from __future__ import annotations

import asyncio
import socket

import pytest

from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.errors import KvlabError
from kvlab.trace import events
from kvlab.world.process.child_handle import StartError
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.world import NodeState
from tests.helpers.worlds import next_ports, until
from tests.resp.port import LIMIT_S

pytestmark = pytest.mark.processes


@pytest.fixture
def stop_in(tmp_path, monkeypatch):
    """Make new node processes stop in this method of their Host."""

    def patch(method):
        (tmp_path / "sitecustomize.py").write_text(
            "import asyncio\n"
            "from kvlab.world.host import Host\n"
            "async def stop(host, *_):\n"
            "    host._on_stop('its disk is broken')\n"
            "    await asyncio.Event().wait()\n"
            f"Host.{method} = stop\n"
        )
        monkeypatch.syspath_prepend(tmp_path)

    return patch


def deaths(told):
    return [(event.why, event.on_purpose) for event in told if isinstance(event, events.NodeDied)]


def test_the_reason_is_read_although_a_command_meets_the_closed_socket_first(stop_in):
    told = []

    async def main():
        stop_in("put")
        async with ProcessWorld(ClusterConfig(stage=1), port=next_ports()) as world:
            world.watch(told.append)  # this queues a command
            await asyncio.sleep(0)  # the loop's next turn writes it, and only then reads
            with socket.create_connection(("127.0.0.1", world.info("n1").port), LIMIT_S) as client:
                client.sendall(b"SET k v\r\n")
                assert client.recv(1) == b""  # the node has stopped, and this loop hasn't seen it yet
            await until(world, has_died)

    async def has_died():
        return bool(deaths(told))

    asyncio.run(main())
    assert deaths(told) == [("its disk is broken", True)]


def test_a_node_that_stops_before_it_is_ready_fails_its_restart_and_gives_its_reason(stop_in):
    told = []

    async def main():
        async with ProcessWorld(ClusterConfig(stage=1), port=next_ports()) as world:
            await world.kill("n1")
            world.watch(told.append)
            stop_in("settle")
            with pytest.raises(StartError, match=r"n1 stopped before it was ready.*\n.*its disk is broken"):
                await world.restart("n1")
            assert world.info("n1").state is NodeState.DOWN

    asyncio.run(main())
    assert deaths(told) == [("its disk is broken", True)]


def test_a_design_that_stops_in_its_init_gives_its_reason(tmp_path):
    file = tmp_path / "mine.py"
    file.write_text(
        "import kvlab\n"
        "class Mine(kvlab.Node):\n"
        "    def __init__(self):\n"
        "        self.disk['x'] = []\n"
        "        self.disk['x'].append(letter for letter in 'abc')\n"
        "    async def put(self, key, value): pass\n"
        "    async def get(self, key): pass\n"
    )
    world = ProcessWorld(ClusterConfig(stage=declared(file), nodes=1, n=1, durable=True), port=next_ports())
    with pytest.raises(KvlabError, match=r"n1 stopped in `__init__`: it can't save .* `disk\['x'\]`"):
        asyncio.run(world.start())
