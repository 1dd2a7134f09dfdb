"""What every part of a `World` builds on: the table of nodes, calls to them, and the stream of events.

The abstract methods are all that a world must do in its own way.
"""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable
from enum import StrEnum
from typing import Any, ClassVar, Literal, TypeVar

import msgspec

from kvlab import stages
from kvlab.config import SIMULATED_NODES_MAX, ClusterConfig
from kvlab.config_check import check_node_count, checked, load_named_code
from kvlab.env import Work
from kvlab.errors import NoSuchNode, OperationError, OwnCodeFailed, UserError
from kvlab.messages import Member, NodeId, Refused, RingSpec
from kvlab.trace.events import AnyEvent, NodeDied, NodeFault
from kvlab.world import node_calls
from kvlab.world.control_messages import Command, Response
from kvlab.world.message_faults import Faults

T = TypeVar("T")
Watcher = Callable[[AnyEvent], None]

RESTARTING = "kvlab is restarting all servers, to add or remove one"


class NodeState(StrEnum):
    """What the world has done to a node. Its peers may believe something else."""

    STARTING = "starting"
    UP = "up"
    PAUSED = "paused"
    DOWN = "down"
    LEFT = "left"

    @property
    def word(self) -> str:
        """What a sentence calls it."""
        return "dead" if self is NodeState.DOWN else self.value


class NodeInfo(msgspec.Struct):
    """One node as its world sees it. `port` is the Redis port. In the simulator, `port` and `pid` are 0."""

    member: Member
    state: NodeState = NodeState.STARTING
    generation: int = 0
    port: int = 0
    pid: int = 0
    skew_ms: int = 0  # how wrong its clock is

    @property
    def node(self) -> NodeId:
        return self.member.node


class BaseWorld(ABC):
    """The nodes of a cluster, and the ways to reach them."""

    kind: ClassVar[Literal["process", "sim"]]
    """Its name in `--world` and in recordings."""
    nodes_max: ClassVar[int] = SIMULATED_NODES_MAX

    def __init__(self, config: ClusterConfig) -> None:
        self.config = checked(config)
        check_node_count(self.config, self.config.nodes, self.nodes_max)
        load_named_code(self.config)
        self.stage = stages.find(config.stage)
        self.nodes: dict[NodeId, NodeInfo] = {}
        self._joining: set[NodeId] = set()
        self._leaving: set[NodeId] = set()
        self._change: asyncio.Task[Any] | None = None  # the last change of a design's members
        self.faults = Faults(self.config.zone_delay_ms, self._zone_of)
        self.service_ms = self.config.service_ms
        """The service time of the cluster. A node that starts gets this one."""
        self.has_service_time = self.service_ms > 0
        """Whether any node has had a service time."""
        self.ring = RingSpec(0, self.config.members(), config.vnodes)
        self.call_timeout_ms = 4.0 * self.config.timeout_ms
        if self.stage.elections:
            self.call_timeout_ms += self.config.patience_ms
        self.notes: list[str] = []
        """What the start has to say about a data folder."""
        self.bug = self.stop = ""
        self.fault: NodeFault | None = None
        """The first error of a node. `bug` has it in words."""
        """The first error that a node's code has raised, and why the first node stopped by itself."""
        self._watchers: list[Watcher] = []
        self.probed = False
        """Whether a design's nodes report what the pictures need (design/probes/). Set it before a start."""
        self._traced_by: list[Watcher] = []  # the watchers that want the nodes' own events

    # -- what each world does in its own way -----------------------------------------------------

    @abstractmethod
    async def _launch(self, info: NodeInfo) -> None:
        """Start a node. After the return, it answers, and `info` has its ports."""

    @abstractmethod
    async def _end(self, info: NodeInfo) -> None:
        """End the node at once, without a warning. After the return, it's gone."""

    @abstractmethod
    async def _suspend(self, info: NodeInfo) -> None:
        """Stop the node's process where it is."""

    @abstractmethod
    async def _wake(self, info: NodeInfo) -> None:
        """Let the node's process go on."""

    @abstractmethod
    async def _push_faults(self) -> None:
        """Make the network behave as `self.faults` says."""

    @abstractmethod
    async def _forget(self, info: NodeInfo) -> None:
        """Delete what the node stored on its disk. If it has left, delete everything else too."""

    @abstractmethod
    async def call(self, node: NodeId, command: Command, timeout_ms: float | None = None) -> Response:
        """Give one node a command. Raises NodeDown (nothing happened) or NoAnswer (it may have happened)."""

    @abstractmethod
    def at_ms(self) -> float:
        """Return the time in ms since this world started."""

    @abstractmethod
    def now_ms(self) -> int:
        """Return this world's wall clock, in ms since 1970. Never skewed."""

    @abstractmethod
    async def close(self) -> None:
        """End every node and clean up. You may call this twice."""

    async def sleep(self, seconds: float) -> None:
        """Let this much of the world's time pass."""
        await asyncio.sleep(seconds)

    @property
    def moves(self) -> int:
        """Return how far a simulated run has come, in steps and submitted actions. 0 on real processes."""
        return 0

    # -- nodes -----------------------------------------------------------------------------------

    def info(self, node: str) -> NodeInfo:
        """Return the node with this name. Raises NoSuchNode."""
        info = self.nodes.get(NodeId(node))
        if info is None or info.state is NodeState.LEFT:
            raise NoSuchNode(node, self.members())
        return info

    def members(self) -> list[NodeId]:
        """Return all nodes that haven't left, in any state, in the order n1, n2, ..."""
        return [name for name, info in self.nodes.items() if info.state is not NodeState.LEFT]

    def up(self) -> list[NodeId]:
        """Return the nodes that are up."""
        return [name for name, info in self.nodes.items() if info.state is NodeState.UP]

    def _zone_of(self, node: NodeId) -> str:
        return self.nodes[node].member.zone if node in self.nodes else ""

    def _in_state(self, node: str, doing: str, *wanted: NodeState) -> NodeInfo:
        info = self.info(node)
        if info.state not in wanted:
            allowed = " or ".join(state.word for state in wanted)
            raise UserError(f"cannot {doing} {node}: it is {info.state.word}, not {allowed}")
        return info

    @property
    def is_changing_members(self) -> bool:
        """Whether kvlab is restarting all nodes of a design, to add or remove one."""
        return self._change is not None and not self._change.done()

    def _require_steady_members(self) -> None:
        if self.is_changing_members:
            raise UserError(f"{RESTARTING}. Wait until that's done")

    def _any_up(self) -> NodeId:
        if not (running := self.up()):
            self._require_steady_members()
            raise UserError("no node is up. Restart one first")
        return running[0]

    async def at(
        self, node: NodeId, call: Callable[..., Work[T]], *arguments: object, timeout_ms: float | None = None
    ) -> T:
        """Call one of the functions in node_calls.py at this node. Raises UserError if it fails."""
        response = await self.call(node, node_calls.call(call, *arguments), timeout_ms)
        if isinstance(response, Refused):
            own = response.error == OwnCodeFailed.__name__
            raise OwnCodeFailed(response.text) if own else UserError(response.text)
        result: T = node_calls.result_of(call, response)
        return result

    async def _learn_ring(self) -> None:
        """Ask the running nodes for the ring. One of them may know of a change whose driver died."""
        for node in self.up():
            try:
                ring = await self.at(node, node_calls.ring, timeout_ms=self.config.timeout_ms)
            except OperationError:
                continue  # another node will answer
            if ring.epoch > self.ring.epoch:
                self.ring = ring

    # -- events ----------------------------------------------------------------------------------

    def watch(self, watcher: Watcher, *, traffic: bool = True) -> Callable[[], None]:
        """Call `watcher` with every event from now on. Return a function that ends this.

        Without `traffic`, it gets the events of nodes and network, but doesn't ask the nodes to report what
        they do. That would cost them time. If another watcher asks for it, this one gets those events too.
        """
        self._watchers.append(watcher)
        if traffic:
            self._traced_by.append(watcher)
            self._trace_nodes()

        def leave() -> None:
            self._watchers.remove(watcher)
            if traffic:
                self._traced_by.remove(watcher)
                self._trace_nodes()

        return leave

    @property
    def traced(self) -> bool:
        """Return whether any watcher wants the nodes' own events."""
        return bool(self._traced_by)

    @abstractmethod
    def _trace_nodes(self) -> None:
        """Tell the running nodes whether to report what they do."""

    def tell(self, event: AnyEvent) -> None:
        """Pass an event to every watcher."""
        if type(event) is NodeFault:
            self.fault = self.fault or event
            self.bug = self.bug or f"{event.node} has a bug: {event.error}"
        elif type(event) is NodeDied and (event.on_purpose or self.stage.file):
            self.stop = self.stop or f"{event.node} has stopped: {event.why}"
        for watcher in self._watchers:
            watcher(event)

    @property
    def crash(self) -> str:
        """Say how a node's code has crashed, or "". If stage 10 stops a node, that's to save its data."""
        return self.bug or (self.stop if self.stage.file else "")
