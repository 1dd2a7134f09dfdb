"""Change the members of a design: stop all its servers, and start them with another `self.nodes`.

    1. stop     all servers, before any starts. So no two running servers ever disagree about the members
    2. try      the new members, on copies of the disks. If the design crashes, the old ones start again
    3. save     the new members. From here on, the change holds, also if kvlab is killed
    4. start    the servers that were running, and the new one. A dead server stays dead

kvlab moves no data. Only the design knows how to merge two copies.
"""

from __future__ import annotations

import asyncio
from abc import abstractmethod
from collections.abc import Sequence
from contextlib import AbstractAsyncContextManager

import msgspec

from kvlab.config import ClusterConfig, with_members
from kvlab.copies import Key
from kvlab.errors import KvlabError, OperationError, RingChangeFailed, UserError, listed
from kvlab.messages import Member, NodeId, RingSpec
from kvlab.text.script_words import quoted
from kvlab.trace import events
from kvlab.world import node_calls
from kvlab.world.base import BaseWorld, NodeInfo, NodeState
from kvlab.world.control_messages import Changed
from kvlab.world.machine_interfaces import values_only_in

KEYS_NAMED = 3
"""How many keys a sentence names."""


class Restarted(Changed, frozen=True):
    """The members after a change, and what happened. `moved` is 0."""

    text: str
    warns: bool
    """The text says something about data or the network that you might not expect."""


class MemberRestart(BaseWorld):
    """The part of a `World` that adds a server to a design, or removes one."""

    def _config_now(self) -> ClusterConfig:
        """Return the settings for a node that starts. `config` stays as it was, so a run can be repeated."""
        config = msgspec.structs.replace(self.config, service_ms=self.service_ms)
        return with_members(config, self.ring) if self.stage.restarts_to_resize else config

    # -- what each world does in its own way -----------------------------------------------------

    @abstractmethod
    async def _launch_all(self, infos: Sequence[NodeInfo]) -> None:
        """Start these nodes."""

    @abstractmethod
    def _trial(self, ring: RingSpec, nodes: Sequence[NodeId]) -> AbstractAsyncContextManager[BaseWorld]:
        """Run these nodes of this ring in another world, on copies of their disks."""

    @abstractmethod
    def _saved_store(self, node: NodeId) -> dict[Key, bytes]:
        """Return the table `store` of a node that isn't running. Raises UserError if it can't be read."""

    @abstractmethod
    def _save_members(self, ring: RingSpec) -> None:
        """Give each new member an empty disk, and save the ring. Raises KvlabError or OSError."""

    @abstractmethod
    def _retire(self, info: NodeInfo) -> list[str]:
        """Put away the disk of a node that has left. If it had a file, say where that is."""

    def _reserve(self, info: NodeInfo) -> None:
        """Get what a new node needs, before any node stops. Raises UserError."""

    def _release(self, info: NodeInfo) -> None:
        """Undo `_reserve`."""

    # -- one change at a time --------------------------------------------------------------------

    async def _restart_with(self, info: NodeInfo, *, joins: bool) -> Restarted:
        """Add or remove this node. If the caller is canceled, the change goes on, or all would stay down."""
        self._require_steady_members()
        self._change = change = asyncio.ensure_future(self._change_members(info, joins))
        change.add_done_callback(lambda task: task.cancelled() or task.exception())
        return await asyncio.shield(change)

    async def _abandon_change(self) -> None:
        """End a change where it is, because the world closes."""
        if self._change is not None and self._change.cancel():
            await asyncio.wait([self._change])

    def _require_no_pause_or_start(self) -> None:
        for node, info in self.nodes.items():
            if info.state is NodeState.PAUSED:
                raise UserError(
                    f"{node} is paused, and would wake up with the old members. Resume it or kill it first"
                )
            if info.state is NodeState.STARTING:
                raise UserError(f"{node} is still starting. Wait until it's up")

    async def _require_copies_elsewhere(self, node: NodeId) -> None:
        """Refuse to remove a running node that may still hand over a key which no other one has."""
        try:
            alone = set(await self.at(node, node_calls.keys))
            for other in self.up():
                if alone and other != node:
                    alone -= set(await self.at(other, node_calls.keys))
        except OperationError as error:
            raise RingChangeFailed(f"{error}, so {node} stays: it may have the only copy of a key") from error
        if alone:
            raise RingChangeFailed(
                f"{node} is the only running server that has {_keys(sorted(alone))}, so it stays. Wait until "
                f"your design has copied {'it' if len(alone) == 1 else 'them'}. To remove {node} anyway, "
                "kill it first"
            )

    # -- the four steps --------------------------------------------------------------------------

    async def _change_members(self, info: NodeInfo, joins: bool) -> Restarted:
        if not joins and info.state is NodeState.UP:
            await self._require_copies_elsewhere(info.node)
        self._require_no_pause_or_start()
        if joins:
            self._reserve(info)
        ring, stopped = _changed(self.ring, info.member, joins), tuple(self.up())
        starting = [*stopped, info.node] if joins else [node for node in stopped if node != info.node]

        def report(phase: events.MemberPhase) -> None:
            self.tell(events.MembersChanged(self.at_ms(), info.node, joins, phase, self.ring, stopped))

        report("stopping")
        await self._stop_all()
        try:
            await self._try(ring, starting)
            self._save_members(ring)
        except (KvlabError, OSError) as error:
            if joins:
                self._release(info)
            report("starting")
            failures = await self._start_all(stopped)
            report("done")
            cause = f"{'with' if joins else 'without'} {info.node}, the servers can't start: {error}"
            unchanged = f"The members are still {listed(self.members())}, with all their data"
            raise RingChangeFailed(". ".join([cause.rstrip("."), unchanged, *failures])) from error

        self.ring = ring
        report("starting")
        notes = self._let_in(info) if joins else self._let_out(info)
        dead = [node for node in self.members() if node not in starting]
        failures = await self._start_all(starting)
        report("done")
        text = ". ".join([_summary(info.node, joins, stopped, starting), *notes, *_still_dead(dead)])
        if failures:
            raise RingChangeFailed(". ".join([text, *failures]))
        return Restarted(ring, 0, text, warns=bool(notes))

    async def _stop_all(self) -> None:
        infos = [self.nodes[node] for node in self.members()]
        for info in infos:
            if info.state is NodeState.UP:
                info.state = NodeState.STARTING
        await asyncio.gather(*map(self._end, infos))  # one that was just killed may not be gone yet

    async def _try(self, ring: RingSpec, nodes: Sequence[NodeId]) -> None:
        """Raise KvlabError if the design crashes as it starts, or when it names a key's replicas."""
        async with self._trial(ring, nodes) as trial:
            for node in trial.up():
                await trial.at(node, node_calls.place_any_key)
            if trial.crash:
                raise UserError(trial.crash)

    async def _start_all(self, nodes: Sequence[NodeId]) -> list[str]:
        """Start as many of these nodes as possible. Return a sentence about the others, if there are any."""
        infos = [info for node, info in self.nodes.items() if node in nodes]
        for info in infos:
            info.state, info.skew_ms = NodeState.STARTING, 0
            info.generation += 1
            self.tell(events.NodeStarting(self.at_ms(), info.node, info.member.zone, info.member.weight))
        reasons: dict[NodeId, str] = {}
        try:
            await self._launch_all(infos)
        except KvlabError, OSError:
            # The error is about one node, and others may not have had their turn.
            reasons = await self._start_each([info for info in infos if info.state is NodeState.STARTING])
        if not reasons:
            return []
        first = next(iter(reasons.values()))
        return [f"But {listed(reasons)} didn't start: {first.rstrip('.')}. Fix that, and use `restart`"]

    async def _start_each(self, infos: Sequence[NodeInfo]) -> dict[NodeId, str]:
        """Start one node after the other. Return why each of those that are dead now has failed."""
        reasons = {}
        for info in infos:
            await self._end(info)
        for info in infos:
            try:
                await self._launch(info)
            except (KvlabError, OSError) as error:
                await self._end(info)
                info.state, reasons[info.node] = NodeState.DOWN, str(error).partition("\n")[0]
                self.tell(events.NodeDied(self.at_ms(), info.node, reasons[info.node]))
        return reasons

    # -- the node that joins or leaves -----------------------------------------------------------

    def _let_in(self, info: NodeInfo) -> list[str]:
        """Make a new node a member, and return what to say about it."""
        earlier = self.nodes.get(info.node)
        info.generation = -1 if earlier is None else earlier.generation  # its start adds 1
        self.nodes[info.node] = info
        self.nodes = {node: self.nodes[node] for node in sorted(self.nodes, key=_number)}
        notes = [] if earlier is None else [f"{info.node} starts empty, without the data that it once had"]
        if self.faults.groups:
            self.faults.partition([*self.faults.groups, [info.node]])
            self.tell(events.Partitioned(self.at_ms(), NodeId(""), self.faults.groups))
            notes.append(f"The network is still cut, and {info.node} reaches no other server until `heal`")
        return notes

    def _let_out(self, info: NodeInfo) -> list[str]:
        """End the membership of a node that has stopped, and return what to say about its data."""
        info.state = NodeState.LEFT
        self._end_faults_of(info.node)
        self._release(info)
        self.tell(events.NodeLeft(self.at_ms(), info.node, handed_over=False))
        try:
            others = (self._saved_store(node) for node in self.members())
            alone = values_only_in(self._saved_store(info.node), others)
            notes = [f"No remaining server has {info.node}'s value of {_keys(alone)}"] if alone else []
        except UserError as error:
            notes = [f"kvlab can't tell whether the others have all values of {info.node}: {error}"]
        return [*notes, *self._retire(info)]

    def _end_faults_of(self, node: NodeId) -> None:
        """Take a node out of the partition and the faulty links, so a new one doesn't inherit them."""
        faults, was_cut = self.faults, bool(self.faults.groups)
        ended = faults.forget(node)
        if was_cut:
            self.tell(events.Partitioned(self.at_ms(), NodeId(""), faults.groups))
        for sender, to in ended:
            self.tell(events.LinkChanged(self.at_ms(), sender, to))
        if was_cut and not faults.groups:  # that event means `heal`, but the other links are still faulty
            for (sender, to), link in faults.links.items():
                state = link.delay_ms, link.jitter_ms, link.loss, link.duplication
                self.tell(events.LinkChanged(self.at_ms(), sender, to, *state))


def _number(node: NodeId) -> int:
    return int(node[1:])


def _changed(ring: RingSpec, member: Member, joins: bool) -> RingSpec:
    """Return the next ring. Its members are sorted, so their order doesn't depend on their history."""
    members = [*ring.members, member] if joins else [one for one in ring.members if one.node != member.node]
    return RingSpec(ring.epoch + 1, tuple(sorted(members, key=lambda one: _number(one.node))), ring.vnodes)


def _summary(node: NodeId, joins: bool, stopped: Sequence[NodeId], started: Sequence[NodeId]) -> str:
    if not stopped:
        return f"no server was running. kvlab has {'started' if joins else 'removed'} {node}"
    if not started:
        return f"kvlab stopped {node}, and removed it"
    return f"kvlab stopped all servers, and started them {'with' if joins else 'without'} {node}"


def _still_dead(nodes: Sequence[NodeId]) -> list[str]:
    if not nodes:
        return []
    return [f"{listed(nodes)} {'stays' if len(nodes) == 1 else 'stay'} dead"]


def _keys(keys: Sequence[Key]) -> str:
    """Name some keys: `a`, `a and b`, or `a, b, c and 7 more keys`."""
    named, more = [quoted(key[:40]) for key in keys[:KEYS_NAMED]], len(keys) - KEYS_NAMED
    return listed([*named, f"{more} more key{'s' if more > 1 else ''}"] if more > 0 else named)
