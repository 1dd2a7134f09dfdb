"""Stages with a planted bug for the fuzzer to find. Each docstring names the bug."""

from __future__ import annotations

from types import SimpleNamespace

import msgspec
import pytest

from kvlab.config import ClusterConfig
from kvlab.copies import Item, Key, Siblings
from kvlab.env import Env
from kvlab.errors import Outcome, QuorumNotReached
from kvlab.fuzz.judge import MakeWorld
from kvlab.messages import FindHint, FoundHint, Keep, Kept, NodeId
from kvlab.services.actor_ids import Actors
from kvlab.services.anti_entropy import AntiEntropy
from kvlab.services.handoff import Handoff
from kvlab.stages.s04_replication import ReplicationNode
from kvlab.stages.s07_gossip import GossipNode
from kvlab.world.host import Host
from kvlab.world.sim import SimWorld


class Hasty(ReplicationNode):
    """Acknowledges a write when one replica has it, even if the client asked for more."""

    async def put(self, key: Key, item: Item, w: int | None = None) -> None:
        await super().put(key, item, w=1)


class Forgetful(ReplicationNode):
    """Confirms a value that ends in 3, but doesn't store it."""

    async def on_keep(self, sender: NodeId, request: Keep[Item]) -> Kept:
        return Kept() if request.copy.value.endswith(b"3") else await super().on_keep(sender, request)


class Raising(ReplicationNode):
    """Raises an error for a value that ends in 7."""

    async def on_keep(self, sender: NodeId, request: Keep[Item]) -> Kept:
        if request.copy.value.endswith(b"7"):
            raise KeyError("seven")
        return await super().on_keep(sender, request)


class Circling(ReplicationNode):
    """Waits for something that can never come while it waits."""

    async def on_keep(self, sender: NodeId, request: Keep[Item]) -> Kept:
        while request.copy.value.endswith(b"7"):
            await self.env.sleep(0)
        return await super().on_keep(sender, request)


class Denying(GossipNode):
    """Reports a write as failed if too few replicas confirmed it, although some may have stored it."""

    async def write(self, key: Key, copy: Siblings, w: int) -> None:
        try:
            await super().write(key, copy, w)
        except QuorumNotReached as error:
            error.outcome = Outcome.FAILED
            raise


def with_node(node: type[ReplicationNode | GossipNode]) -> MakeWorld:
    """Return a simulator that runs this class as its stage."""

    def make(config: ClusterConfig) -> SimWorld:
        world = SimWorld(config)
        world.stage = msgspec.structs.replace(world.stage, path=f"{node.__module__}:{node.__qualname__}")
        return world

    return make


# -- faults that stages once had: each function puts one of them into all nodes, for one test -------


def names_of_writes_depend_on_the_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    """A node counts its starts on its disk, and numbers its writes by that. A backup has an older count."""
    init = Actors.__init__

    def counting(self: Actors, env: Env) -> None:
        starts = int(env.kept("starts").get(b"", b"0")) + 1
        env.keep("starts", b"", b"%d" % starts)
        init(self, SimpleNamespace(me=env.me, life=starts))

    monkeypatch.setattr(Actors, "__init__", counting)


def hints_never_expire(monkeypatch: pytest.MonkeyPatch) -> None:
    async def on_find_hint(self: Handoff, sender: NodeId, request: FindHint) -> FoundHint:
        await self.transfer.check_ring(sender, request)
        return FoundHint(self.box.get(request.key))

    monkeypatch.setattr(Handoff, "on_find_hint", on_find_hint)


def timestamps_are_whole_milliseconds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Host, "timestamp_ms", Host.now_ms)


def trees_of_an_older_ring_decide_when_a_node_is_ready(monkeypatch: pytest.MonkeyPatch) -> None:
    fill = AntiEntropy._fill  # noqa: SLF001  # the fault was here

    async def last_wins(self: AntiEntropy, epoch: int) -> None:
        await fill(self, epoch)
        self.ready = self._epoch == epoch

    monkeypatch.setattr(AntiEntropy, "_fill", last_wins)


def dead_nodes_are_asked_too(monkeypatch: pytest.MonkeyPatch) -> None:
    ask_each = Handoff.ask_each
    monkeypatch.setattr(Handoff, "ask_each", lambda self, request, need=0: ask_each(self, request))
