"""Chapter 5's node, and its tally and answers in later stages."""

from __future__ import annotations

from collections.abc import AsyncIterator
from functools import reduce
from typing import Any, Protocol, cast

from kvlab.config import ClusterConfig
from kvlab.copies import C, Key, Version
from kvlab.core.quorum import Answers, Tally
from kvlab.course.pieces.adapters.delegation import Given, Whole, from_whole
from kvlab.env import Answer, Env
from kvlab.errors import QuorumNotReached, ReplicasMissing
from kvlab.messages import Fetch, Fetched, FoundHint, Keep, Kept, NodeId, Reply, RingSpec
from kvlab.stages.s05_quorum import QuorumNode


def too_few(doing: str, votes: Any) -> ReplicasMissing:
    """Return the error to raise when all answers are in, and there were too few. `votes` is your Tally.

    Its `maybe_done` decides whether the write is unknown or failed.
    """
    tally = Tally(votes.need, votes.of)
    for replica, answer in (*votes.heard.items(), *votes.errors.items()):
        tally.add(replica, answer)
    tally.maybe = votes.maybe_done()
    return tally.missing(doing, QuorumNotReached)


class TallyWhole(Whole, Tally, yours="heard"):
    """Chapter 5's tally in a later stage. It decides. kvlab's own remembers what to tell the client."""

    def add(self, replica: NodeId, answer: Answer[Reply]) -> bool:
        super().add(replica, answer)
        return cast(bool, self.yours.add(replica, answer))


class AnswersWhole(Whole, Answers[C], yours="copies"):
    """Chapter 5's answers in a later stage. kvlab's own adds the hints of stand-ins."""

    def add(self, replica: NodeId, answer: Answer[Fetched[C]]) -> bool:
        enough = super().add(replica, answer)
        if isinstance(answer, FoundHint):
            return enough
        yours: bool = self.yours.add(replica, answer)
        return enough if self.hints else yours

    def agreed(self) -> C | None:
        found: C | None = self.yours.agreed()
        return reduce(self._agree, filter(None, self.hints.values()), found)

    def behind(self) -> list[NodeId]:
        return super().behind() if any(self.hints.values()) else cast("list[NodeId]", self.yours.behind())


class _QuorumNode(Whole, QuorumNode, yours="put get write read"):
    """Chapter 5's node: the replica's side, the ring, timestamps and deletes."""

    mixed = True

    async def next_timestamp(self, key: Key) -> float:
        """Return the timestamp_ms of a write made now. With read_write_back, it is later than any known."""
        known = await self.read(key, self.r) if self.config.read_write_back else None
        if known is not None:
            self.last_ms = max(self.last_ms, known.timestamp_ms)
        return self.timestamp()


class _Repair(Protocol):
    """kvlab's read repair, as the reader calls it: with their own class of answers."""

    async def after(self, key: Key, answers: Any, asked: Any, /) -> None: ...


class GivenQuorumNode(Given):
    """Chapter 5's node."""

    _Given__kind = _QuorumNode
    replicas, timestamp = from_whole(QuorumNode.replicas), from_whole(_QuorumNode.next_timestamp)
    stamp = timestamp  # its name in the first release

    def __init__(self, env: Env, config: ClusterConfig, ring: RingSpec) -> None:
        self.__node = node = _QuorumNode(self, env, config, ring)
        super().__init__(node)
        self.env, self.config = env, config
        self.repair: _Repair = node.repair
        self.r, self.w = node.r, node.w

    def ask_to_keep(self, key: Key, version: Version) -> AsyncIterator[tuple[NodeId, Answer[Kept]]]:
        """Ask all the key's replicas at once to store this. Yields (replica, Kept or error) as they come.

        You can leave the loop early. The other replicas still get it, and still store it.
        """
        if not isinstance(version, Version):  # a replica would notice too, but couldn't name your line
            raise TypeError(f"ask_to_keep needs a key and a Version, not {version!r}")
        return self.__node.transfer.ask_each(Keep(key, version))

    def ask_for(self, key: Key) -> AsyncIterator[tuple[NodeId, Answer[Fetched[Version]]]]:
        """Ask all the key's replicas at once for their copies. Yields (replica, Fetched or error)."""
        return self.__node.transfer.ask_each(Fetch[Version](key))
