"""Raft's persistent state: the term, vote, log and snapshot, which survive a kill or a power failure.

A node changes them in memory, and calls `save` before it tells any other node. If the disk is full, `save`
raises, so the node says nothing. The next `save` tries again. Before the node votes or confirms, it also
waits for a sync.

Source: Ongaro and Ousterhout 2014, figure 2 and section 7. Ongaro 2014, section 5.1.
Invariant: `save` is one atomic write. A kill before or after any write loses nothing that the node has said.
Invariant: no step takes longer with more data, except for copying the table of keys, and `install`.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Iterator
from contextlib import suppress
from typing import NamedTuple

from kvlab.config import ClusterConfig
from kvlab.copies import Item
from kvlab.core.raft_state_machine import Ledger
from kvlab.core.store import Store
from kvlab.env import Change, Env
from kvlab.errors import NotKept
from kvlab.messages import Decided, Entry, NodeId, OpId, Order, Place, R, Verdict
from kvlab.services import raft_storage_rows as rows
from kvlab.services.raft_storage_rows import Batch, Head, Promises
from kvlab.trace.events import (
    ENTRIES_SHOWN,
    Applied,
    Committed,
    LogCut,
    Logged,
    Said,
    Snapshotted,
    preview,
    shown,
)

ENTRY_BYTES = 256
"""An estimate of the memory that an entry needs besides its key and value."""

DELETES_MAX = 200
"""Rows to delete before other work gets a turn."""

NO_OP = OpId("")


class Snapshot(NamedTuple):
    """A ledger after the entry at `last`, in parts."""

    last: Place
    parts: list[bytes]


def size_of(entry: Entry) -> int:
    """Return about how many bytes an entry takes."""
    return ENTRY_BYTES if entry.order is None else ENTRY_BYTES + entry.order.write.size


def op_of(entry: Entry) -> OpId:
    """Return the client operation that an entry is for."""
    return NO_OP if entry.order is None else entry.order.op


class Journal:
    """What one node remembers."""

    def __init__(self, env: Env, config: ClusterConfig, store: Store[Item]) -> None:
        self.env, self.config, self.ledger = env, config, Ledger(store)
        saved = rows.read(env.kept)
        self.log = saved.log
        self.snapshot = Snapshot(self.log.base, saved.snapshot)
        self.promises = saved.promises or Promises(lost=config.recovery and env.generation > 0)
        self.on_answer: Callable[[Order, Decided | None], None] = lambda order, answer: None
        """Called after each order that is carried out."""
        self.trouble = ""
        """Why the last `save` has failed, if it has."""
        self._saved_promises, self._saved_end = saved.promises, self.log.end
        self._batches, self._garbage = saved.batches, saved.garbage
        self._unsaved: list[Change] = []
        self._applied = self.log.base.index
        self._grown_bytes = 0  # carried out since the last snapshot
        self._snapshotting = False
        self._replaying = True  # what happened before this start belongs to no operation
        if saved.snapshot:
            self.ledger.become(saved.snapshot)
            saved.snapshot[0] = next(self.ledger.snapshot())  # an earlier kvlab's may be too long to send
            env.note(Snapshotted, self.log.base.index, self.log.base.term)
        self._note_entries(self.log.base.index)
        self._apply()
        self._replaying = False
        self.save()

    def save(self) -> None:
        """Write all that has changed to the disk, in one step. Raises NotKept."""
        log, changes = self.log, self._unsaved.copy()
        if self.promises is not self._saved_promises:
            changes += rows.promises_rows(self.promises)
        first = log.unchanged + 1
        log_changed = first <= max(log.end, self._saved_end)
        if log_changed:
            staying = bisect_left(self._batches, first)
            changes += [rows.batch_row(index, None) for index in self._batches[staying:]]
            changes.append(rows.batch_row(first, Batch(log.after(log.unchanged), log.committed)))
        if not changes:
            return
        self._keep(changes)
        self._unsaved, self._saved_promises, self.trouble = [], self.promises, ""
        if log_changed:
            self._batches[staying:] = [first]
            if first <= self._saved_end:
                self.env.note(LogCut, first)
            self._note_entries(log.unchanged)
            log.unchanged = self._saved_end = log.end

    async def once_synced(self, answer: R) -> R:
        """Save, and return this answer when no power failure can make it false. Raises NotKept."""
        self.save()
        await self.env.synced()
        return answer

    def _keep(self, changes: list[Change]) -> None:
        """Write to the disk. If that fails, say why, once, and raise NotKept."""
        try:
            self.env.keep_all(changes)
        except NotKept as error:
            if not self.trouble:
                self.env.note(Said, str(error))
            self.trouble = str(error)
            raise

    def _note_entries(self, after: int) -> None:
        if self.env.watched:
            after = max(after, self.log.end - ENTRIES_SHOWN)
            for index, entry in enumerate(self.log.after(after), after + 1):
                self.env.call_for(self._op_of(entry), self.env.note, Logged, shown(entry, index))

    def _op_of(self, entry: Entry) -> OpId:
        return NO_OP if self._replaying else op_of(entry)

    # -- carrying out ----------------------------------------------------------------------------

    def commit(self, index: int) -> None:
        """Carry out the saved entries up to this one."""
        if index > self.log.committed:
            self.log.committed = self.log.place(index).index  # raises IndexError if there is no such entry
            self._apply()

    def _apply(self) -> None:
        env, log = self.env, self.log
        entries = log.after(self._applied, log.committed - self._applied)
        if entries:
            env.call_for(self._op_of(entries[-1]), env.note, Committed, log.committed)
        for entry in entries:
            self._applied += 1
            self._grown_bytes += size_of(entry)
            if (order := entry.order) is None:
                continue
            if env.watched and log.committed - self._applied < ENTRIES_SHOWN:
                env.call_for(self._op_of(entry), self._carry_out_and_note, order)
            else:
                self.on_answer(order, self.ledger.carry_out(order))
        self._compact_if_due()

    def _compact_if_due(self) -> None:
        """A snapshot costs as much as the keys take. So wait until the log takes as much, too."""
        env, log = self.env, self.log
        due = self._grown_bytes > max(self.config.log_bytes, self.ledger.store.bytes)
        if due and self.config.snapshots and not self._snapshotting:
            self._snapshotting, self._grown_bytes = True, 0
            env.call_for(NO_OP, env.later, self._compact(log.place(log.committed), self.ledger.snapshot()))

    def _carry_out_and_note(self, order: Order) -> None:
        repeated = self.ledger.is_repeated(order)
        answer = self.ledger.carry_out(order)
        if repeated or answer is None:
            self.env.note(Applied, self._applied, Verdict.REPEATED)
        else:
            values = preview([] if answer.value is None else [answer.value])
            self.env.note(Applied, self._applied, answer.verdict, values)
        self.on_answer(order, answer)

    # -- snapshots -------------------------------------------------------------------------------

    async def _compact(self, last: Place, parts: Iterator[bytes]) -> None:
        """Write a snapshot part by part, and then forget its entries. The node goes on in between."""
        snapshot = Snapshot(last, [])
        with suppress(NotKept):  # the log stays, and the next snapshot tries again
            await self._delete_garbage()  # it may have the keys that this snapshot gets
            for number, part in enumerate(parts):
                await self.env.sleep(0)
                self._keep([rows.part_row(last.index, number, part)])
                snapshot.parts.append(part)
            # A follower that is only a little behind would need the whole snapshot. Give it time.
            await self.env.sleep(self.config.suspect_ms)
            if last.index > self.log.base.index:  # the leader hasn't sent a later one
                self._begin_at(snapshot, NodeId(""))
        if self.snapshot is not snapshot:
            self._discard(snapshot)
        with suppress(NotKept):
            await self._delete_garbage()
        self._snapshotting = False
        self._compact_if_due()

    def install(self, snapshot: Snapshot, leader: NodeId) -> None:
        """Go on from the leader's snapshot, which is later than all that is committed. Raises NotKept."""
        index = snapshot.last.index
        if not self.log.has(snapshot.last):
            self.log.cut(index)
        self._unsaved += self._garbage  # first: it may have the keys that this snapshot gets
        self._unsaved += [rows.part_row(index, number, part) for number, part in enumerate(snapshot.parts)]
        self._garbage, self._applied, self._grown_bytes = [], index, 0
        self.ledger.become(snapshot.parts)
        self._begin_at(snapshot, leader)

    def _begin_at(self, snapshot: Snapshot, sender: NodeId) -> None:
        last = snapshot.last
        self._unsaved.append(rows.head_row(Head(last, len(snapshot.parts))))
        self._discard(self.snapshot)
        self.snapshot = snapshot
        self.log.forget(last)
        covered = max(0, bisect_right(self._batches, last.index + 1) - 1)  # the next row may reach beyond it
        self._garbage += [rows.batch_row(index, None) for index in self._batches[:covered]]
        del self._batches[:covered]
        self.env.note(Snapshotted, last.index, last.term, sender)
        self.save()

    def _discard(self, snapshot: Snapshot) -> None:
        self._garbage += [rows.part_row(snapshot.last.index, i, None) for i in range(len(snapshot.parts))]

    async def _delete_garbage(self) -> None:
        """Delete the rows that no longer count, oldest first. Raises NotKept."""
        while self._garbage:
            self.save()  # they count until the disk has what replaces them
            count = 1 if self._garbage[0][0] == "snapshot" else DELETES_MAX  # a part is large
            self._keep(self._garbage[:count])
            del self._garbage[:count]
            await self.env.sleep(0)
