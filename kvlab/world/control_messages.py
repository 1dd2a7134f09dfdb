"""What a world and its nodes say to each other: one typed union.

In ProcessWorld, they use the connection between supervisor and child. In the simulator, they are passed
directly. The other nodes never see them, and no partition stops them.
"""

from __future__ import annotations

from typing import TypeAlias

import msgspec

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.errors import Outcome
from kvlab.messages import Member, NodeId, OpId, Refused, Reply, RingSpec
from kvlab.trace.events import AnyEvent, Role
from kvlab.world.message_faults import Link


class Result(msgspec.Struct, frozen=True):
    """How a client's operation ended. `values` is what a get found: several are siblings. `context` is what
    the client has seen of the key, to send back with its next write. It's empty before stage 6."""

    op: OpId
    kind: str  # get, put or delete
    key: Key
    via: NodeId
    outcome: Outcome
    values: tuple[bytes, ...] = ()
    error: str = ""  # the name of a type in errors.py, "" if none
    text: str = ""
    took_ms: float = 0.0
    context: bytes = b""
    existed: bool = False  # a delete has found a value


class Counted(msgspec.Struct, frozen=True):
    """How much a node stores."""

    keys: int
    held_bytes: int
    repairs: int
    """Copies on other nodes that this node has repaired since it started."""


class Standing(msgspec.Struct, frozen=True):
    """Where a node of stage 10 stands."""

    role: Role
    term: int
    leader: NodeId | None
    entries: int
    """How many its log has, without those that a snapshot has replaced."""


class Changed(msgspec.Struct, frozen=True):
    """The ring after a change."""

    ring: RingSpec
    moved: int  # how many copies of keys moved


class ControlCall(msgspec.Struct, frozen=True, tag=True):
    """Call a function of node_calls.py. Answered by what it returned."""

    function: str
    arguments: bytes


class SetPeers(msgspec.Struct, frozen=True, tag=True):
    """The loopback ports on which the peers listen. Answered by Returned."""

    ports: dict[NodeId, int]


class SetLinks(msgspec.Struct, frozen=True, tag=True):
    """How the network treats this node's outgoing messages, by receiver. Answered by Returned."""

    links: dict[NodeId, Link]


class Begin(msgspec.Struct, frozen=True, tag=True):
    """Become a node. The supervisor's first command to a child. Answered by how many keys its disk had."""

    config: ClusterConfig
    ring: RingSpec
    member: Member
    generation: int
    token: str
    """What the nodes of this cluster know each other by."""
    epoch_ns: int  # when the world started, by time.monotonic_ns
    ports: dict[NodeId, int]
    links: dict[NodeId, Link]
    watched: bool
    disk: str = ""
    """The path of the file that survives the node. "": there is none."""
    password: str = ""
    """What Redis clients must know. "": the node serves only the clients of this user."""
    cluster: str = ""
    """The cluster that the label in its file must name."""
    probed: bool = False


class Returned(Reply, frozen=True):
    """The node has done it."""

    result: bytes = b""


Command: TypeAlias = ControlCall | SetPeers | SetLinks | Begin
Response: TypeAlias = Returned | Refused


# -- only between supervisor and child process ---------------------------------------------------


class Ask(msgspec.Struct, frozen=True, tag=True):
    """A command and its number."""

    id: int
    command: Command


class Stop(msgspec.Struct, frozen=True, tag=True):
    """Send what is left to send, close the connection, and end."""


class Responded(msgspec.Struct, frozen=True, tag=True):
    """The response to the command with this number."""

    id: int
    response: Response


class Told(msgspec.Struct, frozen=True, tag=True):
    """Events, oldest first."""

    events: tuple[AnyEvent, ...]


ToChild: TypeAlias = Ask | Stop
ToSupervisor: TypeAlias = Responded | Told
