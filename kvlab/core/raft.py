"""The rules of Raft: who gets a vote, which entries a follower takes, and what is committed.

The fourth rule, a candidate's round, has to wait for answers. It's in services/campaign.py.

Source: Ongaro and Ousterhout 2014, "In Search of an Understandable Consensus Algorithm", section 5.
Invariant: a term has at most one leader, because each node votes once in it.
Invariant: if two logs have an entry with the same term and index, they are equal up to it.
Invariant: the log of a leader has every entry that was committed in an earlier term.

    in the paper             here                          where
    currentTerm, votedFor    Ballot.term, Ballot.vote      messages.py
    lastLogIndex, and Term   AskVote.last, a Place         messages.py
    prevLogIndex, and Term   Append.after, a Place         messages.py
    RequestVote              AskVote, answered by Voted    services/raft_election.py
    AppendEntries            Append and Heartbeat          services/raft_follower.py
    InstallSnapshot          Restore                       services/raft_follower.py
    leaderCommit             Append.committed              messages.py
    commitIndex              Log.committed                 core/log.py
    lastIncludedIndex        Log.base.index                core/log.py
    lastApplied              Journal._applied              services/raft_storage.py
    nextIndex                Follower.after + 1            services/raft_leader.py
    matchIndex               Follower.stored               services/raft_leader.py
    state machine, command   Ledger, Order                 core/raft_state_machine.py
    (not in the paper)       Remind, Promises.owed         services/raft_election.py: after a lost disk
"""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.core.log import Log
from kvlab.messages import Ballot, Entry, NodeId, Place

# -- vote (sections 5.1, 5.2 and 5.4.1) ------------------------------------------------------------


def majority(nodes: int) -> int:
    """Return how many of these nodes are more than half."""
    return nodes // 2 + 1


def heard(ballot: Ballot, term: int) -> Ballot:
    """Return a node's ballot after a message from this term. In a newer term, it hasn't voted yet."""
    return Ballot(term) if term > ballot.term else ballot


def may_vote(ballot: Ballot, term: int, candidate: NodeId, theirs: Place, mine: Place) -> bool:
    """Return whether the candidate gets a vote in this term. `theirs` and `mine` are where two logs end.

    The ballot has `heard` of the term already.
    """
    if term != ballot.term or ballot.vote not in (None, candidate):
        return False
    return (theirs.term, theirs.index) >= (mine.term, mine.index)


# -- copy (section 5.3) ----------------------------------------------------------------------------


def take(log: Log, after: Place, entries: Sequence[Entry]) -> bool:
    """Put the leader's entries into a follower's log. Return False, and change nothing, if it lacks `after`.

    The message may be an old one. So remove entries only where the leader has different ones.
    """
    if not log.has(after):
        return False
    for index, entry in enumerate(entries, after.index + 1):
        if not log.has(Place(entry.term, index)):
            log.cut(index)
            log.append(entry)
    return True


# -- commit (sections 5.3 and 5.4.2) ---------------------------------------------------------------


def committed(log: Log, term: int, stored: Sequence[int]) -> int:
    """Return how far a leader's log is committed. `stored` says how far each node has it, the leader too.

    A majority isn't enough for an entry of an earlier term: another leader could still replace it. It's
    committed when a later entry of this term is.
    """
    index = sorted(stored, reverse=True)[majority(len(stored)) - 1]
    return index if index > log.committed and log[index].term == term else log.committed
