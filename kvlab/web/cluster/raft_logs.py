"""What the page draws of stage 10: each server's log, its votes, its timer and its messages."""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from kvlab.facts.quorum_counts import copies_of_entry
from kvlab.messages import NodeId, Verdict
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model, TracedNode
from kvlab.web.cluster.scene_schema import (
    DrawnEntry,
    DrawnLog,
    DrawnTimer,
    RaftWords,
    Receipt,
)

LINES = 4
"""How many entries a server shows: its last ones."""


class Payment(msgspec.Struct, frozen=True):
    owner: str
    dollars: int


class Logs:
    """The logs of a cluster. The leaders count the copies of their entries in `receipts`."""

    def __init__(self, model: Model, key: bytes, receipts: dict[str, Receipt]) -> None:
        self.model, self.key, self.receipts = model, key, receipts
        self.payments: dict[str, Payment] = {}
        """By operation. The phones note theirs here."""
        self.taken: set[str] = set()
        """The operations that a server has carried out."""
        self.found: dict[str, str] = {}
        """For each refused operation, the value that was in its way."""
        self._timers: list[DrawnTimer] = []
        self._told: dict[tuple[str, str], int] = {}  # how far a leader has called its log committed
        self._open: dict[tuple[NodeId, int], Receipt] = {}  # by leader and index

    def leader(self) -> NodeId | None:
        """Return the leader of the newest term, if that has one."""
        term = max(node.term for node in self.model.nodes.values())
        return next((node.node for node in self.model.leaders() if node.term == term), None)

    def paid(self, owner: str) -> int:
        """Return the dollars that the servers have taken from this person."""
        return sum(
            one.dollars for op, one in self.payments.items() if op in self.taken and one.owner == owner
        )

    def timers(self, since_ms: float) -> list[DrawnTimer]:
        """Return the timers that were set since then, after those that ran then."""
        running = {timer.node: timer for timer in self._timers if timer.t <= since_ms}
        self._timers = [*running.values(), *(timer for timer in self._timers if timer.t > since_ms)]
        return [*self._timers]

    def observe(self, event: e.AnyEvent) -> None:
        """Take an event that the model has taken."""
        match event:
            case e.TimerSet(due_ms=due):
                self._timers.append(
                    DrawnTimer(event.node, event.at_ms, due, 2 * self.model.config.suspect_ms)
                )
            case e.Applied(verdict=Verdict.DONE):
                self.taken.add(event.op)
            case e.Applied(verdict=Verdict.REFUSED):
                self.found[event.op] = as_text(b" ".join(event.values))
            case e.Logged(entry=entry) if self.model.nodes[event.node].role == "leader":
                self._begin(event.node, entry, event.at_ms)
            case e.Sent(kind="Append", raft=e.RaftMessage(entries=entries)):
                for entry in entries:
                    self._begin(event.node, entry, event.at_ms)
        for (name, index), receipt in [*self._open.items()]:
            leader = self.model.nodes[name]
            receipt.follow(copies_of_entry(self.model, leader, index), event.at_ms)
            receipt.ok = index <= leader.log.committed
            if receipt.ok or leader.role != "leader":
                receipt.ends = event.at_ms
                del self._open[name, index]

    def drawn(self, node: TracedNode) -> DrawnLog:
        """Return what a server shows of its log."""
        log = node.log
        shown = [entry for entry in log.entries[-LINES:] if entry.index > 1]  # each has the same first one
        lines = tuple(self._line(entry, log.committed) for entry in shown)
        erased = next((self._line(entry) for entry in reversed(log.erased) if entry.write), None)
        if node.role == "candidate" or node.role == "leader":
            return DrawnLog(node.role, node.term, node.votes, lines, erased)
        return DrawnLog("follower", node.term, (), lines, erased)

    def words(self, sent: e.Sent) -> RaftWords | None:
        """Return what a message says. None for those that aren't drawn: trials, reads and signs of life."""
        if (raft := sent.raft) is None or raft.trial:
            return None
        told = self._told.get((sent.node, sent.to), 0)
        match sent.kind:
            case "AskVote":
                return RaftWords("vote for me")
            case "Voted":
                return RaftWords("vote" if raft.yes else "no vote")
            case "Submit":
                return RaftWords("entry", self._line(e.LogEntry(0, raft.term, raft.write, sent.op)))
            case "Append" if raft.entries:
                writes = [entry for entry in raft.entries if entry.write]
                return RaftWords("entry", self._line((writes or raft.entries)[-1]))
            case "Appended" if raft.yes:
                return RaftWords("have it")
            case "Heartbeat" if sent.op and raft.committed > told:
                self._told[sent.node, sent.to] = raft.committed
                return RaftWords("in ink")
        return None

    def _line(self, entry: e.LogEntry, committed: int = -1) -> DrawnEntry:
        line = DrawnEntry(entry.index, entry.term, ink=entry.index <= committed)
        if (write := entry.write) is None:
            return line
        if entry.verdict is Verdict.REPEATED:
            return replace(line, text="a repeat")
        only_if = "" if write.only_if is None else f"if {as_text(b' '.join(write.only_if)) or 'missing'}"
        line = replace(line, only_if=only_if, refused=entry.verdict is Verdict.REFUSED)
        if payment := self.payments.get(entry.op):
            return replace(line, text=f"{payment.owner} ${payment.dollars}", owner=payment.owner)
        value = "deleted" if write.value is None else as_text(write.value) or "empty"
        return replace(line, text=value if write.key == self.key else f"{as_text(write.key)} {value}")

    def _begin(self, name: NodeId, entry: e.LogEntry, at_ms: float) -> None:
        """Open a receipt for a write in pencil that a leader sends around."""
        leader = self.model.nodes[name]
        title = f"{name} {leader.term} {entry.index}"
        shown = entry.write and entry.write.key == self.key and entry.index > leader.log.committed
        if shown and title not in self.receipts:
            receipt = Receipt.of(copies_of_entry(self.model, leader, entry.index), at_ms)
            self.receipts[title] = self._open[name, entry.index] = receipt


def as_text(value: bytes) -> str:
    return value.decode(errors="replace")
