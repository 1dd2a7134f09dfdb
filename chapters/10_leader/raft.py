"""Chapter 10: the rules of Raft. Who gets a vote, what a follower copies, and when a payment is certain.

You write about 30 lines, in four parts. After each part, you can watch it run: kvlab's code stands in for the
functions that you haven't written yet.

    kvlab check 10          what works, and what doesn't
    kvlab hint 10           a small hint, and a bigger one if you ask again
    kvlab lab 10 --mine     real nodes, with your rules in each

We wrote the rest: the timers, the messages and their retries, the disk, snapshots, reads, and the code that
carries out a committed entry.

What a node remembers:

    Ballot(term, vote)     the newest term that it has heard of, and the node that it has voted for in that
                           term, or None. You can't change a ballot, so make a new one
    Entry(term, order)     a client's write, and the term of the leader that added it to the log. A new leader
                           begins with an entry that has no order
    Place(term, index)     names an entry. The first entry of a log has the index 1, and Place(0, 0) is
                           before it

What you can do with a Log:

    log[index]             the entry at this index. Raises IndexError if there is none
    log.end                the index of its last entry
    log.committed          up to this index, the node knows that its entries are committed
    log.has(place)         True if the entry at this index is from this term. All logs have Place(0, 0)
    log.append(entry)      add an entry at the end
    log.cut(index)         remove the entry at this index and all later ones, if there are any. Raises
                           RuntimeError if one of them is committed

A log may have forgotten its committed entries, because a snapshot has what they did. For those, `log[index]`
raises IndexError, and `log.has` still works.
"""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.core.log import Log
from kvlab.messages import Ballot, Entry, NodeId, Place, Voted
from kvlab.services.campaign import Candidate

# -- part 1: vote ----------------------------------------------------------------------------------
# Start with `majority`.


def majority(nodes: int) -> int:
    """Return the smallest number that is more than half of these nodes."""
    raise NotImplementedError


def heard(ballot: Ballot, term: int) -> Ballot:
    """Return a node's ballot after it got a message from this term.

    If the term is newer than its own, the node moves on to it, and hasn't voted there yet. Otherwise, nothing
    changes.
    """
    raise NotImplementedError


def may_vote(ballot: Ballot, term: int, candidate: NodeId, theirs: Place, mine: Place) -> bool:
    """Return whether a node with this ballot votes for the candidate, which wants to lead this term.

    The node has `heard` of the term already. It says yes if all of this is true:

    * The term isn't older than its own.
    * It hasn't voted for another node in this term. The same candidate may ask twice.
    * The candidate's log isn't behind its own. `theirs` and `mine` are the last entries of the two logs. The
      log that ends in an older term is behind. If both end in the same term, the shorter one is.
    """
    raise NotImplementedError


# -- part 2: copy ----------------------------------------------------------------------------------


def take(log: Log, after: Place, entries: Sequence[Entry]) -> bool:
    """Put the leader's entries into a follower's log, and return True. In the leader's, they follow `after`.

    If this log doesn't have `after`, change nothing, and return False. The leader will try an earlier place.

    Does the log have an entry from another term where one of these belongs? Then that entry goes, and all
    after it. Remove nothing else: this message may be an old one that arrives late. A heartbeat is a message
    without entries.
    """
    raise NotImplementedError


# -- part 3: commit --------------------------------------------------------------------------------


def committed(log: Log, term: int, stored: Sequence[int]) -> int:
    """Return up to which index the leader of this term may call its log committed.

    Clients hear "ok" for these entries. So no later leader may ever erase one of them, whichever nodes die or
    are cut off from now on. But don't wait for all nodes: with any majority, the store must go on. What was
    committed stays committed.

    `stored` has one number for each node, the leader too: that node has the leader's log up to this index.
    For a node that hasn't answered yet, it's 0.

    This time, we don't tell you the rule. Write what you think, and let the checks try it.
    """
    raise NotImplementedError


# -- part 4: campaign ------------------------------------------------------------------------------


async def campaign(node: Candidate, term: int) -> bool:
    """Ask for votes in this term, and return True as soon as a majority of all nodes has voted for this node.

    It has voted for itself already. Return False if too few say yes. Return False at once if the node is in a
    newer term when an answer arrives, even if that answer is the vote that it needed.

    The node gives you:
      node.peers                 the names of all other nodes, alive or not
      node.ask_for_votes(term)   ask them all at once. Loop over it:
                                   async for peer, answer in node.ask_for_votes(term):
                                 You get each peer once, when it answers or times out. `answer` is a
                                 Voted(term, yes) with the voter's own term, or an error
      node.hear(term)            tell the node a voter's term. Do that for each Voted
      node.term                  the newest term that the node has heard of. It can grow while you wait,
                                 because the node goes on answering other nodes
    """
    raise NotImplementedError
