"""The pitfalls as bugs. Each function puts one of them into all nodes of this process, for one test.

Each docstring says what someone might think who doesn't know the pitfall yet.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Any

import msgspec
import pytest

from kvlab.copies import NOTHING, Actor, Context, Copy, Item, Key, Siblings, Version
from kvlab.core import clocks, merkle, placement
from kvlab.core.detectors import Belief
from kvlab.core.hints import HintBox
from kvlab.core.membership import AwakeClock, Changes, Membership
from kvlab.core.quorum import Tally
from kvlab.core.ring import Ring
from kvlab.errors import OperationError, Outcome, ReplicasMissing
from kvlab.messages import HandBack, KeyRange, NodeId, Row, TookBack
from kvlab.services import anti_entropy, ring_change, transfer
from kvlab.services.actor_ids import Actors
from kvlab.services.anti_entropy import AntiEntropy
from kvlab.services.gossip import Members
from kvlab.services.handoff import Handoff
from kvlab.services.read_repair import ReadRepair
from kvlab.services.tombstone_gc import Reaper
from kvlab.services.transfer import Transfer
from kvlab.stages import s05_quorum, s06_clocks
from kvlab.stages.s06_clocks import ClocksNode


def unknown_is_called_failed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Too few replicas confirmed, so that's an error. And after an error, nothing was written."""
    missing = Tally.missing

    def failed(self: Tally, doing: str, error: type[ReplicasMissing] = ReplicasMissing) -> ReplicasMissing:
        told = missing(self, doing, error)
        told.outcome = Outcome.FAILED
        return told

    monkeypatch.setattr(Tally, "missing", failed)


def next_tokens_are_the_replicas(monkeypatch: pytest.MonkeyPatch) -> None:
    """The owners of the next n tokens store a key."""

    def next_tokens(ring: Ring, slot: int, n: int) -> list[NodeId]:
        owners = ring.clockwise(slot)
        return list(dict.fromkeys(next(owners) for _ in range(n)))

    monkeypatch.setattr(placement, "preference_list", next_tokens)


def zones_are_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    """The next n different nodes store a key, whatever their zones."""

    def next_nodes(ring: Ring, slot: int, n: int) -> list[NodeId]:
        return list(dict.fromkeys(ring.clockwise(slot)))[:n]

    monkeypatch.setattr(placement, "preference_list", next_nodes)


def expired_values_leave_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    def expired(self: Version, now_ms: int) -> Version | None:
        return None if self.expires_ms is not None and self.expires_ms <= now_ms else self

    monkeypatch.setattr(Version, "expired", expired)


def new_replicas_copy_from_one(monkeypatch: pytest.MonkeyPatch) -> None:
    """A dead node's successor gets its copies from one living replica, and that's enough."""

    def from_one(old: list[NodeId], new: list[NodeId], dead: Sequence[NodeId] = (), **_: bool) -> object:
        return placement.new_owners(old, new, dead)

    monkeypatch.setattr(transfer, "new_owners", from_one)


def new_owners_miss_writes(monkeypatch: pytest.MonkeyPatch) -> None:
    """New owners get all copies in phase `give`, and that's enough."""

    async def copy_to_new_owners(self: Transfer[Any], key: Key, copy: Copy | None) -> None:
        return

    monkeypatch.setattr(Transfer, "copy_to_new_owners", copy_to_new_owners)


def with_equal_timestamps_the_first_copy_stays(monkeypatch: pytest.MonkeyPatch) -> None:
    """Only a later timestamp replaces a value."""

    def newest(a: Version | None, b: Version | None) -> Version | None:
        if a is None or b is None:
            return a or b
        return b if b.timestamp_ms > a.timestamp_ms else a

    monkeypatch.setattr(s05_quorum, "newest", newest)


def late_answers_are_dropped(monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the first R answers count, so only those replicas can need a repair."""

    async def after(self: ReadRepair[Any], key: Key, answers: Any, late: Iterable[Any]) -> None:
        await self._repair(key, answers)

    monkeypatch.setattr(ReadRepair, "after", after)


# -- stage 6 -------------------------------------------------------------------------------------


def siblings_share_one_clock(monkeypatch: pytest.MonkeyPatch) -> None:
    """One version vector for the whole key is enough.

    A writer that hasn't seen everything replaces nothing.
    """

    def write_all_or_nothing(
        held: Siblings | None, context: Context, actor: Actor, *write: Any
    ) -> tuple[Siblings, Context]:
        seen_all = held is None or clocks.descends(context.clock, held.context.clock)
        replaces = held.context if held is not None and seen_all else NOTHING
        written, seen = clocks.written(held, replaces, actor, *write)
        return written, clocks.joined(context, seen)

    monkeypatch.setattr(s06_clocks, "written", write_all_or_nothing)


def writers_number_their_own_writes(monkeypatch: pytest.MonkeyPatch) -> None:
    """The next number follows from what the writer has seen."""

    def numbered_by_context(
        held: Siblings | None, context: Context, actor: Actor, *write: Any
    ) -> tuple[Siblings, Context]:
        alone, seen = clocks.written(None, context, actor, *write)
        return clocks.merged(alone, held), seen

    monkeypatch.setattr(s06_clocks, "written", numbered_by_context)


def any_coordinator_numbers(monkeypatch: pytest.MonkeyPatch) -> None:
    """The node that the client asked can number the write itself."""

    async def forward(self: ClocksNode, key: Key, item: Item | None, w: int, context: Context) -> Context:
        found = await self.read(key, self.r)
        value = None if item is None else item.value
        copy, seen = clocks.written(found, context, Actor(self.env.me), value, self.env.now_ms())
        await self.write(key, clocks.pruned(copy, self.config.prune), w)
        return seen

    monkeypatch.setattr(ClocksNode, "forward", forward)


def blind_writes_replace_everything(monkeypatch: pytest.MonkeyPatch) -> None:
    """If a client doesn't say what it has seen, it means to replace what is there."""

    def write_over(
        held: Siblings | None, context: Context, actor: Actor, *write: Any
    ) -> tuple[Siblings, Context]:
        return clocks.written(held, context if held is None else held.context, actor, *write)

    monkeypatch.setattr(s06_clocks, "written", write_over)


def nodes_never_change_their_name(monkeypatch: pytest.MonkeyPatch) -> None:
    """A node has a name already. It can always write under that one."""

    def next_actor(self: Actors, key: Key, held: Siblings | None) -> Actor:
        return Actor(self.prefix.partition(".")[0])

    monkeypatch.setattr(Actors, "next", next_actor)


# -- stage 7 -------------------------------------------------------------------------------------


def pauses_count_as_silence(monkeypatch: pytest.MonkeyPatch) -> None:
    """The wall clock says how long a node has been silent."""

    def read(self: AwakeClock, now_ms: float) -> float:
        return now_ms

    monkeypatch.setattr(AwakeClock, "read", read)


def generations_are_ignored(monkeypatch: pytest.MonkeyPatch) -> None:
    """Of two rows, the one with the higher heartbeat is newer."""
    hear = Membership._hear

    def hear_any_generation(self: Membership, row: Row, now: float) -> None:
        entry = self._entries.get(row.node)
        generation = row.generation if entry is None else entry.row.generation
        hear(self, msgspec.structs.replace(row, generation=generation), now)

    monkeypatch.setattr(Membership, "_hear", hear_any_generation)
    monkeypatch.setattr(Membership, "_hear_of_me", lambda self, row: None)


def old_tables_revive_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    """If another node doesn't accuse the dead node, it must be alive."""
    hear = Membership._hear

    def believe(self: Membership, row: Row, now: float) -> None:
        hear(self, row, now)
        if not row.accusers and self.belief(row.node) is Belief.FAILED:
            entry = self._entries[row.node]
            entry.accusers, entry.convicted = set(), False
            entry.detector.heard(max(now, entry.detector.heard_ms))

    monkeypatch.setattr(Membership, "_hear", believe)


def failed_nodes_are_removed(monkeypatch: pytest.MonkeyPatch) -> None:
    """A failed node can't store its keys, so remove it from the ring."""
    tell = Members._report

    async def remove(self: Members, node: NodeId) -> None:
        try:
            await ring_change.leave(self.transfer, node, (node,))
        except OperationError:
            return  # another node does it

    def act(self: Members, changes: Changes, told_by: str = "") -> None:
        tell(self, changes, told_by)
        for node, belief in changes:
            if belief is Belief.FAILED:
                self.env.later(remove(self, node))

    monkeypatch.setattr(Members, "_report", act)


# -- stage 8 ---------------------------------------------------------------------------------------


def any_healthy_node_stands_in(monkeypatch: pytest.MonkeyPatch) -> None:
    """Any healthy node can stand in, even if it has a copy already."""

    def stand_in(
        self: placement.Placement, key: Key, healthy: Collection[NodeId], taken: Collection[NodeId]
    ) -> NodeId | None:
        return next((node for node in self.ring.clockwise(self.ring.slot(key)) if node in healthy), None)

    monkeypatch.setattr(placement.Placement, "stand_in", stand_in)


def hints_are_deleted_when_sent(monkeypatch: pytest.MonkeyPatch) -> None:
    due = HintBox.due

    def sent(
        self: HintBox[Siblings], owner: NodeId, keys_max: int, bytes_max: int
    ) -> list[tuple[Key, Siblings]]:
        chunk = due(self, owner, keys_max, bytes_max)
        for key, copy in chunk:
            self.delivered(owner, key, copy)
        return chunk

    monkeypatch.setattr(HintBox, "due", sent)


def hints_overwrite(monkeypatch: pytest.MonkeyPatch) -> None:
    """A hint is what I missed, so it replaces what I have."""

    async def on_hand_back(self: Handoff[Siblings], sender: NodeId, request: HandBack[Siblings]) -> TookBack:
        for key, copy in request.copies:
            self.transfer.store.put(key, copy, self.env.now_ms())
        return TookBack()

    monkeypatch.setattr(Handoff, "on_hand_back", on_hand_back)


def overdue_hints_expire(monkeypatch: pytest.MonkeyPatch) -> None:
    """Forget a hint when its time is up."""

    async def expire(self: Handoff[Siblings]) -> None:
        while True:
            await self.env.sleep(200)
            for owner, key in self.box.overdue(self.env.now_ms()):
                self.box._remove(owner, key)

    monkeypatch.setattr(Handoff, "_release_overdue", expire)


# -- stage 9 -------------------------------------------------------------------------------------


def hints_do_not_delay_reaping(monkeypatch: pytest.MonkeyPatch) -> None:
    """If all replicas have a tombstone, it can go. Hints don't matter."""

    async def reap(self: Reaper) -> None:
        for key, (digest, _) in list(self._tombstones.items()):
            if self.transfer.replicas(key)[0] == self.env.me and self._is_ripe(key, digest):
                replicas = tuple(sorted(self.transfer.replicas(key)))
                others = [replica for replica in replicas if replica != self.env.me]
                await self._reap(others, KeyRange(self.transfer.ring.epoch, replicas), [(key, digest)])

    monkeypatch.setattr(Reaper, "reap", reap)
    monkeypatch.setattr(Reaper, "_is_calm", lambda self: True)


def each_node_reaps_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    """A tombstone that is old enough isn't needed any more."""

    async def reap(self: Reaper) -> None:
        for key, (_, since_ms) in list(self._tombstones.items()):
            if self._awake_ms - since_ms >= self.config.grace_ms:
                self.store.remove(key, "reaped")

    monkeypatch.setattr(Reaper, "reap", reap)


def expired_values_lose_their_context(monkeypatch: pytest.MonkeyPatch) -> None:
    """After a value has expired, nothing of it has to stay."""

    def expired(self: Siblings, now_ms: int) -> Siblings | None:
        return None if self.expires_ms is not None and self.expires_ms <= now_ms else self

    monkeypatch.setattr(Siblings, "expired", expired)


def copies_are_hashed_without_sorting(monkeypatch: pytest.MonkeyPatch) -> None:
    """The order of siblings doesn't matter, so don't sort them. Just hash the bytes."""
    monkeypatch.setattr(clocks, "_in_order", tuple)
    monkeypatch.setattr(anti_entropy, "digest_of", lambda copy: merkle.hash_of(msgspec.msgpack.encode(copy)))


def repairs_overwrite(monkeypatch: pytest.MonkeyPatch) -> None:
    """If the copies differ, take the peer's."""

    def absorb(self: AntiEntropy, shared: KeyRange, key: Key, copy: Siblings) -> bool:
        self.store.put(key, copy, self.env.now_ms())
        return True

    monkeypatch.setattr(AntiEntropy, "_merge", absorb)


def trees_are_never_rebuilt(monkeypatch: pytest.MonkeyPatch) -> None:
    async def rebuild(self: AntiEntropy) -> None:
        return

    monkeypatch.setattr(AntiEntropy, "rebuild", rebuild)
