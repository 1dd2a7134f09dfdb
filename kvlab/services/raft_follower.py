"""Raft's follower: append the leader's entries, or install its snapshot if those were compacted.

Source: Ongaro and Ousterhout 2014, figures 2 and 13.
Invariant: a follower confirms only what its disk has, after a sync.
Invariant: a follower never gives up a committed entry. If its leader has another one, it stops.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.core.raft import take
from kvlab.env import Handlers
from kvlab.messages import START, Append, Appended, Entry, Followed, Heartbeat, NodeId, Place, Restore
from kvlab.services.raft_election import Election
from kvlab.services.raft_storage import Snapshot

LOST_BY_OTHERS = (
    "Either nodes have lost writes that they had confirmed (a power failure with sync off, or an old "
    "backup), or a rule of Raft is wrong. This node's disk still has its writes, so keep a copy. To go on "
    "without them, start it with an empty disk"
)
"""Why a committed entry can be contradicted, and what to do then."""


class Following:
    """One node's answers to leaders."""

    def __init__(self, election: Election) -> None:
        self.election, self.journal, self.log = election, election.journal, election.log
        self.handlers: Handlers = {
            Append: self.on_append,
            Heartbeat: self.on_append,
            Restore: self.on_restore,
        }
        self._arriving = 0, Snapshot(START, [])  # the leader's term, and the first parts of its snapshot

    async def on_append(self, sender: NodeId, request: Append) -> Appended:
        """Take entries. A heartbeat has none, and gets the same checks."""
        return await self.journal.once_synced(self._append(sender, request))

    async def on_restore(self, sender: NodeId, request: Restore) -> Appended:
        """Take a part of a snapshot. With the last one, go on from there."""
        return await self.journal.once_synced(self._restore(sender, request))

    def _append(self, leader: NodeId, request: Append) -> Appended:
        answer, log = Appended if request.entries else Followed, self.log
        if not self.election.hear_leader(leader, request.term):
            return answer(self.election.term, False, 0)
        self._require_agreement(leader, request.after, request.entries)
        stored = request.after.index + len(request.entries)  # later entries may be from another leader
        if stored < log.base.index:  # these are forgotten, so it can't compare them
            return answer(request.term, False, log.committed)
        if not take(log, request.after, request.entries):
            return answer(request.term, False, log.retry_after(request.after))
        self.journal.save()
        self.journal.commit(min(request.committed, stored))
        return answer(request.term, True, stored)

    def _restore(self, leader: NodeId, request: Restore) -> Appended:
        if not self.election.hear_leader(leader, request.term):
            return Appended(self.election.term, False, 0)
        self._require_agreement(leader, request.last)
        if request.last.index <= self.log.committed:  # it needs no snapshot
            return Appended(request.term, False, self.log.committed)
        self.journal.save()
        term, snapshot = self._arriving
        if (term, snapshot.last) != (request.term, request.last):
            snapshot = Snapshot(request.last, [])
            self._arriving = request.term, snapshot
        if request.number == len(snapshot.parts):
            snapshot.parts.append(request.part)
        if len(snapshot.parts) < request.parts:
            return Appended(request.term, False, self.log.committed, len(snapshot.parts))
        self._arriving = 0, Snapshot(START, [])
        self.journal.install(snapshot, leader)
        return Appended(request.term, True, request.last.index)

    def _require_agreement(self, leader: NodeId, after: Place, entries: Sequence[Entry] = ()) -> None:
        if (index := self.log.contradicted(after, entries)) is not None:
            why = f"it has committed entry {index}, and its leader {leader} has another one there"
            self.election.env.stop(f"{why}. {LOST_BY_OTHERS}")
