"""Chapter 7's table of members, and the rounds that spread it."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, cast

from kvlab.config import ClusterConfig
from kvlab.core.detectors import Detector
from kvlab.core.membership import Changes, Entry, Membership
from kvlab.course.pieces.adapters.delegation import Given, Whole, from_whole, in_a_node
from kvlab.env import Env
from kvlab.messages import Gossip, Gossiped, NodeId
from kvlab.services.gossip import Members
from kvlab.services.transfer import Transfer


class _Membership(
    Whole, Membership, yours="generation heartbeat departed address table tick merge",
    _entries="entries", _clock="clock", _detector="detector", _judge="judge", _hear="hear",
    _hear_of_me="hear_of_me",
):  # fmt: skip
    """Chapter 7's table: which nodes to expect, which have left, and what a node asks it."""

    mixed = True

    def __init__(self, yours: GivenMembership, me: NodeId) -> None:
        self.yours, self.me = yours, me


class GivenMembership(Given):
    """Chapter 7's table."""

    _Given__kind = _Membership
    expect, leave = from_whole(Membership.expect), from_whole(Membership.leave)
    others, belief = from_whole(Membership.others), from_whole(Membership.belief)
    address_of = from_whole(Membership.address_of)

    def __init__(
        self, me: NodeId, generation: int, address: int, detector: Callable[[float], Detector]
    ) -> None:
        super().__init__(_Membership(self, me))
        self.me, self.generation, self.address = me, generation, address
        self.heartbeat = 0
        self.departed = False
        self.detector = detector
        self.entries: dict[NodeId, Entry] = {}


class _Members(Whole, Members, yours="round exchange on"):
    """Chapter 7's gossip: a round per period, the ring that travels with it, and new nodes."""

    mixed = True

    def __init__(self, yours: GivenMembers, kind: Callable[..., Any], *args: Any) -> None:
        """Replace kvlab's table with the reader's, before the first round."""
        super().__init__(yours, *args)
        env, peers = self.env, [member.node for member in self._ring.members]
        timing = {"period_ms": self.config.gossip_ms, "detector": self._detector, "now_ms": env.now_ms()}
        self._membership = in_a_node(kind)(env.me, env.generation, env.address, **timing)
        self._membership.expect(peers, env.now_ms())


class GivenMembers(Given):
    """Chapter 7's gossip."""

    _Given__kind = _Members

    def __init__(
        self, env: Env, config: ClusterConfig, transfer: Transfer[Any], kind: Callable[..., Any]
    ) -> None:
        """`kind`: the class of the table."""
        self.__members = _Members(self, kind, env, config, transfer)
        super().__init__(self.__members)
        self.env, self.config = env, config
        self.membership = cast(_Membership, self.__members._membership).yours

    def what_i_know(self) -> Gossip:
        """Return what to send: this node's table, and its ring."""
        return Gossip(self.__members.transfer.ring, tuple(self.__members.table()))

    def hear(self, said: Gossip | Gossiped) -> None:
        """Take what is new in another node's ring, and in its table, by your `merge`."""
        self.__members._learn(said)

    def tell(self, changes: Changes) -> None:
        """Note each new belief. Pass on every list that the table returns."""
        self.__members._report(changes)
