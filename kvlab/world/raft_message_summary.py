"""What an event shows of a message of stage 10."""

from __future__ import annotations

from kvlab.messages import Append, Appended, AskVote, Decided, Reminded, Restore, Submit, Verdict, Voted
from kvlab.trace.events import CARRIED_SHOWN, RaftMessage, cut_write, shown

RAFT_KINDS = frozenset(
    {
        "AskVote",
        "Voted",
        "Reminded",
        "Append",
        "Appended",
        "Heartbeat",
        "Followed",
        "Restore",
        "Submit",
        "Decided",
    }
)


def described(message: object) -> RaftMessage | None:
    """Return what the message says, if it's of one of these kinds."""
    match message:
        case Append(term, after, entries, committed):
            first = enumerate(entries[:CARRIED_SHOWN], after.index + 1)
            carried = tuple([shown(entry, index) for index, entry in first])
            return RaftMessage(term, index=after.index, committed=committed, entries=carried)
        case Appended(term, ok, index):
            return RaftMessage(term, ok, index=index)
        case AskVote(term, last, trial):
            return RaftMessage(term, trial=trial, index=last.index)
        case Voted(term, yes, trial):
            return RaftMessage(term, yes, trial)
        case Reminded(term, last) | Restore(term, last):
            return RaftMessage(term, index=last.index)
        case Submit(order, term):
            return RaftMessage(term, write=cut_write(order.write))
        case Decided(verdict):
            return RaftMessage(yes=verdict in (Verdict.DONE, Verdict.MISSING))
    return None
