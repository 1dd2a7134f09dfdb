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
    "no-lost-writes": "after the faults, a read finds the last acknowledged write, or a concurrent one",
    "no-resurrection": "a deleted value doesn't come back (with a sloppy quorum, it can for a while)",
    "all-siblings": "a read finds every acknowledged write that no later write replaced, and nothing else",
    "read-your-writes": "a session finds what it wrote, or something newer",
    "monotonic-reads": "once a session has read a value, it never reads an older one",
    "linearizable": "one order of all operations explains every read",
    "convergence": "once the faults are over, all replicas have the same values, even without any reads",
    "failed-is-failed": "no read ever finds a write that was reported as failed, whatever the fault",
    "expired-is-gone": "no read finds a value after its time to live",
    "one-leader": "no term has two leaders",
    "exact-trees": "two Merkle trees find exactly the keys that differ, and go down only to those",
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
    """The settings that it needs: names in NEEDS of check/promises.py, with commas between them."""
