"""Count answers: how many replicas have answered an operation, and whether that is enough.

Source: Gifford 1979, weighted voting. DeCandia et al. 2007, section 4.5.
Invariant: a replica counts once, however often it answers.
Invariant: a copy that comes too late to count still shows which replicas are behind.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from functools import reduce
from typing import Generic

from kvlab.copies import C
from kvlab.env import Answer
from kvlab.errors import OperationError, Outcome, PeerFailed, PeerSilent, ReplicasMissing, listed
from kvlab.messages import Fetched, FoundHint, Kept, NodeId, Reply

KEPT_AS_A_HINT = Kept()
"""A coordinator counts this very object for a stand-in's confirmation, so an error can tell them apart."""


class Tally:
    """Count the confirmations of one operation. It needs `need` of them from the replicas in `of`."""

    def __init__(self, need: int, of: Iterable[NodeId]) -> None:
        self.need = need
        self.of = list(of)
        self.heard: dict[NodeId, Reply] = {}
        self.silent: list[NodeId] = []
        self.failed: list[NodeId] = []  # marked as failed, so nothing was sent to them
        self.refusals: list[str] = []
        self.maybe = False  # a replica has done it, or may have

    def add(self, replica: NodeId, answer: Answer[Reply]) -> bool:
        """Count an answer or an error. Return True once enough replicas have confirmed."""
        if not isinstance(answer, OperationError):
            self.heard[replica] = answer
        elif isinstance(answer, PeerSilent):
            self.silent.append(replica)
        elif isinstance(answer, PeerFailed):
            self.failed.append(replica)
        else:
            self.refusals.append(str(answer))
        self.maybe |= not isinstance(answer, OperationError) or answer.outcome is Outcome.UNKNOWN
        return len(self.heard) >= self.need

    def missing(self, doing: str, error: type[ReplicasMissing] = ReplicasMissing) -> ReplicasMissing:
        """Return the error to raise if all answers are in and too few of them confirm.

        It says why, what became of the data, and what to do next.
        """
        did, if_maybe, if_not = WORDS[doing]
        marked = f"{'is' if len(self.failed) == 1 else 'are'} marked as failed"
        groups = [(self.heard, did), (self.silent, "didn't answer"), (self.failed, marked)]
        happened = [
            f"{listed(named)} {what}"
            for replicas, what in groups
            if (named := [self._who(replica) for replica in self.of if replica in replicas])
        ]
        verdict = "not confirmed" if if_maybe and self.maybe else "failed"
        sentences = [
            f"{doing.removeprefix('the ')} {verdict}: {', '.join(happened) or f'no replica {did}'} "
            f"(needed {self.need} of {len(self.of)})",
            *self.refusals,
            if_maybe if self.maybe else if_not,
            IF_MARKED_AS_FAILED if self.failed else "",
            "Read again" if doing == "the read" and not self.failed else "",
        ]
        text = " ".join([f"{sentence.rstrip('.')}." for sentence in sentences if sentence])
        return error(text, Outcome.UNKNOWN if self.maybe else Outcome.FAILED)

    def _who(self, replica: NodeId) -> str:
        answer = self.heard.get(replica)
        by_a_stand_in = answer is KEPT_AS_A_HINT or isinstance(answer, FoundHint)
        return f"a stand-in for {replica}" if by_a_stand_in else replica


IF_MARKED_AS_FAILED = "Restart what is dead, heal the network, or lower the load"
"""A node that is only busy gets marked too."""
WORDS = {
    "the write": ("stored it", "Later reads may find it. Read before you retry", "Nothing was written"),
    "the delete": ("deleted it", "Later reads may still find it. Delete it again", "Nothing was deleted"),
    "the read": ("answered", "", ""),
}
"""For each operation: what a replica did, what to say if the data may have changed, and if it hasn't."""


class Answers(Generic[C]):
    """The copies that one read has received. `agree` combines two copies into one.

    A stand-in's hint counts as its owner's answer. A stand-in without a hint counts last, and only if some
    replica or hint has answered. Otherwise a key would look missing when all its replicas are away.
    """

    def __init__(self, need: int, of: Iterable[NodeId], agree: Callable[[C | None, C], C]) -> None:
        self.tally = Tally(need, of)
        self.copies: dict[NodeId, C | None] = {}
        self.hints: dict[NodeId, C | None] = {}  # by owner
        self._agree = agree
        self._answers = 0

    def add(self, replica: NodeId, answer: Answer[Fetched[C]]) -> bool:
        """Count an answer or an error. Return True once enough replicas have answered."""
        self._answers += 1
        if isinstance(answer, FoundHint):
            self.hints[replica] = answer.copy
        elif isinstance(answer, Fetched):
            self.copies[replica] = answer.copy
        if not isinstance(answer, FoundHint) or answer.copy is not None:
            self.tally.add(replica, answer)
        if self._answers == len(self.tally.of) and self.tally.heard:
            self._count_empty_stand_ins()
        return len(self.tally.heard) >= self.tally.need

    def _count_empty_stand_ins(self) -> None:
        for owner, copy in self.hints.items():
            self.tally.add(owner, FoundHint(copy))

    def agreed(self) -> C | None:
        """Return what all replicas should have, as far as they have answered. None if none knows the key."""
        known = filter(None, (*self.copies.values(), *self.hints.values()))
        return reduce(self._agree, known, None)

    def agreeing(self) -> int:
        """Return how many replicas have that already."""
        return len(self.copies) - len(self.behind())

    def behind(self) -> list[NodeId]:
        """Return the replicas that answered and have something else, or nothing."""
        agreed = self.agreed()
        return [replica for replica, copy in self.copies.items() if copy != agreed]
