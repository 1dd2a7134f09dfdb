"""A single host without peers: what a stage can rely on in every world."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable
from random import Random
from typing import Any

import pytest

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.copies import Item
from kvlab.messages import NodeId, RingSpec
from kvlab.trace import events
from kvlab.world.host import Host
from kvlab.world.process.node import RealClocks
from tests.resp.port import Port, serving


def test_an_unwatched_node_notes_only_lost_writes() -> None:
    def note(port: Port) -> None:
        port.host.note(events.Believed, NodeId("n2"), "suspect")
        port.host.note(events.Overwritten, b"k", (b"old",), (b"new",))

    with serving(4) as port:
        note(port)
        assert [type(event) for event in port.events] == [events.Overwritten]
        port.host.watched = True
        note(port)
        assert [type(event) for event in port.events[1:]] == [events.Believed, events.Overwritten]


def test_an_event_names_the_operation_that_caused_it() -> None:
    with serving(4, watched=True) as port:

        async def repair() -> None:
            port.host.note(events.Repaired, b"k", NodeId("n2"), "read")

        port.run(lambda: port.host.operation("get", b"k", None, repair()))
        began, repaired, _ = port.events
        assert isinstance(began, events.OpStarted)
        assert isinstance(repaired, events.Repaired)
        assert repaired == events.Repaired(repaired.at_ms, port.host.me, b"k", NodeId("n2"), "read", began.op)
        assert repaired.op


class Wires:
    """Brings a host's messages to the other hosts in this process, on a real asyncio loop."""

    address = 0

    def __init__(self, me: NodeId, hosts: dict[NodeId, Host]) -> None:
        self.me, self.hosts = me, hosts

    def reach(self, peer: NodeId, address: int) -> None:
        pass

    def send(self, to: NodeId, data: bytes, dropped: Callable[[str], None] | None) -> None:
        asyncio.get_running_loop().call_soon(self.hosts[to].receive, self.me, 0, data)


def cluster(stage: int) -> dict[NodeId, Host]:
    """Make five hosts in this process."""
    config = checked(ClusterConfig(stage=stage))
    ring = RingSpec(0, config.members(), config.vnodes)
    hosts: dict[NodeId, Host] = {}
    for member in config.members():
        hosts[member.node] = Host(
            member,
            stages.find(stage),
            config,
            ring,
            generation=0,
            transport=Wires(member.node, hosts),
            clocks=RealClocks(time.monotonic_ns()),
            random=Random(1),
            tell=lambda event: None,
            watched=False,
        )
    return hosts


@pytest.mark.parametrize("stage", range(3, 10))
def test_an_operation_makes_no_task(stage: int) -> None:
    """A task costs more than a message, and asyncio makes one for each async generator that is left early.

    The simulator does not, so only a real loop shows it.
    """
    made: list[str] = []

    def note_task(loop: asyncio.AbstractEventLoop, work: Any, **options: Any) -> asyncio.Task[Any]:
        made.append(repr(work))
        return asyncio.Task(work, loop=loop, **options)

    async def main() -> None:
        hosts = cluster(stage)
        asyncio.get_running_loop().set_task_factory(note_task)
        for name, host in hosts.items():
            key = name.encode()
            await host.node.put(key, Item(b"v"))
            assert (await host.node.get(key) or Item(b"")).values == (b"v",)
            assert await host.node.delete(key)
        for _ in range(3):  # asyncio closes a generator some turns later
            await asyncio.sleep(0)
        assert made == []

    asyncio.run(main())


def test_background_work_that_is_no_coroutine_is_a_fault_and_its_caller_goes_on(monkeypatch) -> None:
    """As after `later(await work())`, in a reader's gossip."""
    faults = []
    with serving(4) as port:
        monkeypatch.setattr(port.host, "fault", faults.append)
        port.host.later(None)
    assert [type(fault) for fault in faults] == [AttributeError]
