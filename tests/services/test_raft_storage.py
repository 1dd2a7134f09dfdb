"""The disk of stage 10: a kill, or a full disk, at each of its writes."""

from __future__ import annotations

import asyncio
from itertools import count

import pytest

from kvlab.config import ClusterConfig
from kvlab.errors import NotKept, Outcome
from kvlab.messages import Ballot
from kvlab.services import raft_storage_rows
from kvlab.trace import events
from kvlab.world.sim import MemoryDisk, SimWorld

CONFIG = ClusterConfig(stage=10, nodes=3, log_bytes=600, gossip_ms=40, suspect_ms=80, timeout_ms=40)


class Disk(MemoryDisk):
    """Calls `before` at each write."""

    def __init__(self, node, before):
        super().__init__()
        self.node, self.before = node, before

    def keep_all(self, changes):
        if self.before(self.node):
            super().keep_all(changes)


async def pay(world, paid):
    """Pay $1 at a time, and note each balance that got an ok. On the way, n1 loses entries from two rows
    of its disk at once, and n3 misses so much that it needs a snapshot."""
    await world.elect("n1")
    while (await world.put(b"card", b"100")).outcome is not Outcome.OK:
        pass
    await world.partition([["n1"], ["n2", "n3"]])
    cut_off = []
    for _ in range(2):
        cut_off.append(asyncio.ensure_future(world.put(b"other", b"erased", via="n1")))
        await world.sleep(0.005)  # so each gets its own row
    await world.elect("n2")
    await world.sleep(0.02)
    await world.partition([["n1", "n2"], ["n3"]])
    await asyncio.gather(*cut_off)
    for _ in range(6):
        await world.sleep(0.001)  # a request to a dead node fails in no time
        for balance in (await world.get(b"card", via="n2")).values:
            left = int(balance) - 1
            if (await world.put_if(b"card", b"%d" % left, (balance,), via="n2")).outcome is Outcome.OK:
                paid.append(left)
    await world.sleep(0.2)
    await world.heal()
    await world.sleep(0.2)


def run(trouble, at):
    """Let the write with this number run into trouble. Return the events. None: there is no such write."""
    world, writes, told, paid, hit = SimWorld(CONFIG), count(), [], [], []
    world.watch(told.append, traffic=trouble == "none")

    def before(node):
        if world.up() != world.members() and not hit:
            return True  # they are still starting
        if not over.is_set() and next(writes) == at:
            hit.append((node, world.at_ms()))
            if trouble == "all die":  # no survivor can cover up what a disk has lost
                for name in world.members():
                    world.host(name).die()
                struck.set()
                return False
        if trouble == "full" and hit and node == hit[0][0] and world.at_ms() < hit[0][1] + 200:
            raise NotKept("the disk is full")
        return True

    async def restart_all():
        for node in world.members():
            await world.kill(node)
            raft_storage_rows.read(world.disks[node].kept)  # raises if the kill has left half of a save
        for node in world.members():
            await world.restart(node)

    async def restart_when_struck():
        await struck.wait()
        await restart_all()

    async def main():
        async with world:
            restarting = asyncio.ensure_future(restart_when_struck())
            await pay(world, paid)
            over.set()
            await world.sleep(0.3)
            if struck.is_set():
                await restarting
            restarting.cancel()
            await restart_all()
            await world.sleep(1)
            assert (await world.put(b"other", b"last")).outcome is Outcome.OK
            await world.sleep(0.1)
            [(balance,)] = {await world.peek(node, b"card") for node in world.members()}
            assert paid == sorted(set(paid), reverse=True), "no balance was spent twice"
            assert int(balance) <= paid[-1], "no payment was lost"

    struck, over = asyncio.Event(), asyncio.Event()
    world.disks = {member.node: Disk(member.node, before) for member in CONFIG.members()}
    world.run(main())
    roles = [event for event in told if isinstance(event, events.RoleChanged)]
    terms = [event.term for event in roles if event.role == "leader"]
    assert len(terms) == len(set(terms))
    return told if hit or trouble == "none" else None


def test_the_run_has_a_cut_and_both_kinds_of_snapshots() -> None:
    told = run("none", None)
    assert any(isinstance(event, events.LogCut) for event in told)
    assert {bool(event.sender) for event in told if isinstance(event, events.Snapshotted)} == {True, False}


@pytest.mark.long
@pytest.mark.parametrize("trouble", ["all die", "full"])
def test_trouble_at_any_write_loses_no_payment(trouble) -> None:
    assert next(at for at in count() if run(trouble, at) is None) > 40


def test_a_node_says_only_what_its_disk_has() -> None:
    world, said = SimWorld(CONFIG), set()

    def compare(event):
        if not isinstance(event, events.Sent) or event.raft is None or event.raft.trial:
            return
        saved, message = raft_storage_rows.read(world.disks[event.node].kept), event.raft
        if event.kind == "AskVote" or (event.kind == "Voted" and message.yes):
            voted_for = event.node if event.kind == "AskVote" else event.to
            said.add((event.kind, saved.promises.ballot == Ballot(message.term, voted_for)))
        elif event.kind == "Append" or (event.kind == "Appended" and message.yes):
            has_all = saved.log.end >= message.index + event.copies
            said.add((event.kind, has_all and saved.promises.ballot.term == message.term))

    async def main():
        async with world:
            await pay(world, [])

    world.watch(compare)
    world.run(main())
    assert said == {(kind, True) for kind in ("AskVote", "Voted", "Append", "Appended")}


def test_a_leader_with_a_full_disk_lets_another_lead_and_says_why_if_none_can() -> None:
    world, full, told = SimWorld(ClusterConfig(stage=10, nodes=3)), set(), []
    world.watch(told.append, traffic=False)

    def before(node):
        if node in full:
            raise NotKept(f"{node}.sqlite is full")
        return True

    async def main():
        async with world:
            await world.elect("n1")
            assert (await world.put(b"k", b"1")).outcome is Outcome.OK
            full.add("n1")
            assert (await world.put(b"k", b"2", via="n2")).outcome is Outcome.OK
            await world.sleep(1)
            assert [event.text for event in told if isinstance(event, events.Said)] == ["n1.sqlite is full"]
            full.update(world.members())
            for result in (await world.put(b"k", b"3"), await world.get(b"k")):
                assert result.outcome is not Outcome.OK
                assert "n1.sqlite is full" in result.text
            full.clear()
            await world.sleep(5)
            assert (await world.put(b"k", b"4")).outcome is Outcome.OK

    world.disks = {member.node: Disk(member.node, before) for member in CONFIG.members()}
    world.run(main())
