"""A coordinator's tries, to the millisecond. Its election and its peers follow a script."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest

from kvlab.errors import Busy, NoLeader, NotCommitted, PeerSilent
from kvlab.messages import Write
from kvlab.services.raft_client import LeaderClient
from kvlab.world.sim.loop import SimLoop

WRITE = Write(b"card", b"40")
ANSWERS, REFUSES = "answers", "refuses"


class Coordinator:
    """The node n1, with a timeout of 100 ms and a patience of 350 ms.

    `leaders` says whom it follows from when on. `replies` says what the first tries get, and after how long.
    """

    me, life, op = "n1", 1, ""

    def __init__(self, leaders, replies=(), trouble=""):
        self.loop, self.tries, self.orders, self.tasks = SimLoop(), [], [], []
        self.leaders, self.replies = leaders, iter(replies)
        config, journal = SimpleNamespace(timeout_ms=100, patience_ms=350), SimpleNamespace(trouble=trouble)
        self.election = SimpleNamespace(env=self, config=config, journal=journal, watchers=[], term=1)
        self.election.leader = leaders.get(0)

    def at_ms(self):
        return round(self.loop.time() * 1000)

    async def sleep(self, ms):
        await asyncio.sleep(ms / 1000)

    def later(self, work):
        self.tasks.append(self.loop.create_task(work))

    async def ask(self, peer, request, timeout_ms):
        self.tries.append(f"{peer} at {self.at_ms()}")
        self.orders.append(getattr(request, "order", None))
        reply, after_ms = next(self.replies, (None, timeout_ms))
        await self.sleep(after_ms)
        if reply == ANSWERS:
            return SimpleNamespace(copy=f"{peer}'s value")
        raise Busy("not now") if reply == REFUSES else PeerSilent(peer, timeout_ms)

    def elect(self, leader):
        self.election.leader = leader
        for watcher in self.election.watchers:
            watcher()

    def run(self, work):
        """Return the result of `work(client)` or its error, and when it came. Then all tasks must end."""

        async def main():
            client = LeaderClient(self.election)
            for at_ms in filter(None, self.leaders):
                self.loop.call_at(at_ms / 1000, self.elect, self.leaders[at_ms])
            [result] = await asyncio.gather(work(client), return_exceptions=True)
            ended_ms = self.at_ms()
            await self.sleep(1000)
            assert [task.result() for task in self.tasks] == [None] * len(self.tasks)
            return result, ended_ms

        return self.loop.run_until_complete(main())


@pytest.mark.parametrize(
    ("leaders", "replies", "tries", "ended_ms"),
    [
        ({0: "n2"}, [(ANSWERS, 10)], "n2 at 0", 10),
        ({0: "n2"}, [], "n2 at 0, n2 at 100, n2 at 200, n2 at 300", 350),
        ({0: "n2"}, [(ANSWERS, 150)], "n2 at 0, n2 at 100", 150),
        ({0: "n2"}, [(REFUSES, 10), (ANSWERS, 10)], "n2 at 0, n2 at 30", 40),
        ({0: "n2"}, [(REFUSES, 110), (ANSWERS, 90)], "n2 at 0, n2 at 100", 190),  # too late to matter
        ({0: "n1"}, [], "n1 at 0", 350),
        ({}, [], "", 350),
        ({30: "n2"}, [], "n2 at 30, n2 at 130, n2 at 230, n2 at 330", 350),
        ({0: "n2", 30: "n1"}, [], "n2 at 0, n1 at 30", 350),
        ({0: "n2", 30: None}, [], "n2 at 0", 350),
        ({0: "n2", 30: None, 160: "n3"}, [], "n2 at 0, n3 at 160, n3 at 260", 350),
    ],
)
def test_a_write_is_sent_again_after_a_timeout_a_refusal_or_an_election(leaders, replies, tries, ended_ms):
    node = Coordinator(leaders, replies)
    assert (node.run(lambda client: client.write(WRITE))[1], ", ".join(node.tries)) == (ended_ms, tries)
    assert len(set(node.orders)) <= 1


@pytest.mark.parametrize("trouble", ["", "has a full disk"])
@pytest.mark.parametrize(
    ("leaders", "error", "of_write", "of_read"),
    [
        ({}, NoLeader, "n1 knows no leader. Nothing was written.", "n1 found no leader"),
        ({0: "n1"}, NotCommitted, "no majority has confirmed", "n1 found no leader"),
        ({0: "n2"}, NotCommitted, "n1 has sent this write to n2", "n1 has asked n2"),
        ({0: "n2", 30: None}, NotCommitted, "n1 has sent this write to n2", "n1 found no leader"),
    ],
)
def test_a_write_has_failed_only_if_it_was_never_sent(leaders, error, of_write, of_read, trouble):
    wrote, _ = Coordinator(leaders, trouble=trouble).run(lambda client: client.write(WRITE))
    read, _ = Coordinator(leaders, trouble=trouble).run(lambda client: client.read(b"card"))
    for found, kind, start in ((wrote, error, of_write), (read, NoLeader, of_read)):
        assert (type(found), str(found)[: len(start)]) == (kind, start)
        assert str(found).partition(". Also, ")[2] == (trouble and f"n1 {trouble}")


def test_an_order_names_the_oldest_one_that_still_waits():
    node = Coordinator({0: "n1"}, [(ANSWERS, 50), *[(ANSWERS, 30)] * 3])

    async def write(client):
        slow = asyncio.ensure_future(client.write(WRITE))
        await node.sleep(1)
        for _ in range(3):
            await client.write(WRITE)
        await slow

    node.run(write)
    assert [(order.number, order.oldest) for order in node.orders] == [(0, 0), (1, 0), (2, 0), (3, 3)]
    assert len(node.tasks) == 4 + 1, "one timer is enough for all"


def test_a_client_that_leaves_does_not_disturb_the_next_ones():
    node = Coordinator({0: "n2"})

    async def leave(client):
        for pause_ms in (10, 500):  # while the timer still runs, and after its end
            gone = asyncio.ensure_future(client.read(b"card"))
            await node.sleep(10)
            gone.cancel()
            await node.sleep(pause_ms)
            with pytest.raises(NotCommitted):
                await client.write(WRITE)

    assert node.run(leave) == (None, 10 + 10 + 350 + 10 + 500 + 350)
