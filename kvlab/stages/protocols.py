"""StageNode: what a stage offers to the world that runs it. `kvlab/env.py` is the other direction.

Every node has the five members of `StageNode`. Each other protocol here belongs to one feature of `Stage`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

from kvlab.config import ClusterConfig
from kvlab.copies import Context, Copy, Item, Key
from kvlab.core.store import Store
from kvlab.env import Env, Handlers, Work
from kvlab.messages import Decided, NodeId, RingSpec, Write

if TYPE_CHECKING:  # so the nodes of other stages don't load them
    from kvlab.services.anti_entropy import AntiEntropy
    from kvlab.services.gossip import Members
    from kvlab.services.handoff import Handoff
    from kvlab.services.raft_election import Election
    from kvlab.services.transfer import Transfer


class StageNode(Protocol):
    """One node. It can coordinate any operation, and raises an OperationError that says what became of it."""

    store: Store[Any]
    """This node's own copies."""

    handlers: Handlers
    """The node refuses all other requests."""

    def __init__(self, env: Env, config: ClusterConfig, ring: RingSpec) -> None: ...

    def put(self, key: Key, item: Item, w: int | None = None) -> Work[Any]:
        """Write."""

    def get(self, key: Key, r: int | None = None) -> Work[Copy | None]:
        """Read. Return None if the key doesn't exist."""

    def delete(self, key: Key, w: int | None = None) -> Work[bool]:
        """Delete. Return whether the key existed."""


class WithRing(Protocol):
    transfer: Transfer[Any]

    def replicas(self, key: Key) -> list[NodeId]:
        """Return the key's replicas, in preference order. Without a ring, all nodes count as replicas."""


class WithContexts(Protocol):
    def put(self, key: Key, item: Item, w: int | None, context: Context) -> Work[Context]:
        """Replace only what the client has seen. Return what it has seen after that."""

    def delete(self, key: Key, w: int | None, context: Context | None) -> Work[tuple[bytes, ...]]:
        """Delete what the context has seen, or else all that you find. Return the values."""


class WithWatches(Protocol):
    def belief(self, peer: NodeId) -> str:
        """Return alive, suspect, failed or left."""


class WithGossip(Protocol):
    members: Members


class WithHints(Protocol):
    handoff: Handoff[Any]


class WithTrees(Protocol):
    anti_entropy: AntiEntropy


class WithElections(Protocol):
    election: Election


class WithConditions(Protocol):
    def write(self, write: Write) -> Work[Decided]:
        """Write, depending on the key's value. Raises ValueDiffers."""
