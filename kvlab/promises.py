"""The words in which a stage makes its promises: guarantees, and the faults under which they hold.

Source: DeCandia et al. 2007 for what a Dynamo-style store gives up. Vogels 2009 for the terms.
Invariant: a promise covers any mix of its faults, in any order and number, with one exception. AMNESIA
and BACKUP strike only one replica of a key at a time, and the next only after the first has all its data
again.
"""

from __future__ import annotations

from enum import StrEnum

import msgspec


class Fault(StrEnum):
    """What can go wrong. `LEGEND` explains each fault to the reader."""

    DELAY = "delay"
    LOSS = "loss"
    DUPLICATION = "duplication"
    PARTITION = "partition"
    PAUSE = "pause"
    DEATH = "death"
    RESTART = "restart"
    POWER = "power"
    AMNESIA = "amnesia"
    BACKUP = "backup"
    SKEW = "skew"
    CHANGE = "change"


LEGEND = (
    "delay, loss, duplication  messages arrive late, never or twice",
    "partition                 nodes can't reach each other",
    "pause                     a node stops for a while, then goes on",
    "death                     a node dies and stays dead",
    "restart                   a node dies and comes back with its data (--data-dir)",
    "power                     the same, but it has only what was synced (--sync, or stage 10)",
    "amnesia, backup           a node comes back without its data, or with an old backup",
    "skew                      a node's clock is wrong",
    "change                    nodes join and leave",
)
"""What the faults in a table of promises mean, one line each."""

GUARANTEES = {
    "no-lost-writes": (
        "after the faults end, a read returns the last acknowledged write, or a write concurrent with it"
    ),
    "no-resurrection": (
        "a deleted value never comes back (with hinted handoff, it may reappear until the replicas recover)"
    ),
    "all-siblings": (
        "a read returns every acknowledged value that no later write has replaced, and no replaced value"
    ),
    "read-your-writes": "after a session writes a value, its reads return that value or a newer one",
    "monotonic-reads": "once a session has read a value, it never reads an older one",
    "linearizable": "all operations appear to run one at a time, in an order that respects real time",
    "convergence": "after the faults end, all replicas reach the same values, even if no client reads them",
    "failed-is-failed": "if a write was reported as failed, no read ever returns it, under any fault",
    "expired-is-gone": "no read returns a value whose time to live has expired",
    "one-leader": "no Raft term has two leaders",
    "exact-trees": "comparing two Merkle trees finds exactly the keys that differ, and skips equal subtrees",
}
"""What a stage can guarantee, by the names that the command `check` uses."""

LOST, BACK, SIBLINGS, OWN, ONWARDS, LINEAR, SAME, DENIED, EXPIRED, ONE_LEADER, TREES = GUARANTEES


class Promised(msgspec.Struct, frozen=True):
    """What a stage says about one guarantee."""

    guarantee: str
    under: tuple[Fault, ...] | None
    """The faults that the guarantee survives. None: it is not promised at all."""
    beyond: str = ""
    """What can go wrong anyway, or why the stage doesn't promise the guarantee."""
    fixed_in: int = 0
    """The stage that fixes it. 0: none does."""
    needs: str = ""
    """The settings that it needs: names in NEEDS of check/stage_guarantees.py, with commas between them."""
