"""Flight: one message on its way across the screen."""

from __future__ import annotations

import msgspec

from kvlab.messages import NodeId, OpId
from kvlab.trace.events import RaftMessage, Stored
from kvlab.trace.heartbeat_tables import Told

CLIENT = NodeId("")
"""The sender or receiver of a flight that begins or ends at a client."""
FLIGHT_S = 0.8
"""Seconds on the screen that a message needs from one server to another, at least."""

COPIES = ("Keep", "KeepHint", "Forward")
ANSWERS = ("Fetched", "FoundHint")
CONFIRMS = ("Kept", "Dropped", "Forwarded")
RAFT = ("AskVote", "Voted", "Append", "Appended", "Restore")
"""Messages that travel with or without an operation."""


class Flight(msgspec.Struct, eq=False):
    """Times that end in `_s` are the screen's. Those that end in `_ms` are the cluster's, and are true.

    `kind` is the message's. To and from a client, it's the kind of the operation, and then its outcome.
    """

    sender: NodeId
    to: NodeId
    kind: str
    begins_s: float
    op: OpId = OpId("")
    sent_ms: float = 0.0
    ends_s: float | None = None  # None: it really is still on its way
    ended_ms: float = 0.0
    word: str = ""  # what its message calls itself
    lost: str = ""  # why it never arrives
    values: tuple[bytes, ...] = ()  # of the key on the screen
    empty: bool = False  # it certainly carries no value
    keys: int = 0  # how many it carries, outside an operation. 0: unknown
    then_stored: list[Stored] = []  # by its receiver, which may be more or less than it carries
    about: NodeId = NodeId("")  # the owner of a hint
    told: Told | None = None  # what gossip says about the server in question
    client: str = ""
    timestamp_ms: float = 0.0  # of the version that it carries
    raft: RaftMessage | None = None
    shown: str | None = None  # the arguments of a call, or its result. None: it's no call
    answer: bool = False  # to a call
    again: bool = False  # the network has doubled it

    def progress(self, now_s: float) -> float:
        """Return how far it is, from 0 to 1."""
        if self.ends_s is None:
            return min(0.6, (now_s - self.begins_s) / FLIGHT_S)
        if now_s >= self.ends_s:
            return 1.0
        return max(0.0, (now_s - self.begins_s) / (self.ends_s - self.begins_s))
