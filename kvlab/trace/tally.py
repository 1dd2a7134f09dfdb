"""Tally: how the requests of a cluster have ended, since its start."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from kvlab.trace.events import WRONG_VALUES, AnomalyFound

LOST_MAX = 1000
"""Lost writes to remember, so each counts once, however many reads miss it."""


class Tally(msgspec.Struct):
    answered: int = 0
    refused: int = 0
    """Failed writes, and reads with any error."""
    unknown: int = 0
    old: int = 0
    """Answers that disagree with an acknowledged write, unless that write is lost."""
    lost: int = 0
    """Acknowledged writes that no server has."""
    overwritten: int = 0
    """How many of the lost writes gave way to a write that had never seen them."""
    wrong: int = 0
    """Answers with a value that no client has written, or only in a failed write."""
    is_complete: bool = True
    """Whether each read was checked."""
    broken: AnomalyFound | None = None
    """The first anomaly that the store had promised to prevent."""
    counted: dict[tuple[bytes, bytes | None], bool] = {}
    """The keys and values of the last lost writes, and whether a server may still store each."""

    def copy(self) -> Tally:
        return msgspec.structs.replace(self, counted=self.counted.copy())

    def count_request(self, kind: str, outcome: str) -> None:
        if outcome == "ok":
            self.answered += 1
        elif outcome == "failed" or kind == "get":
            self.refused += 1
        else:
            self.unknown += 1

    def count_anomaly(self, anomaly: AnomalyFound) -> None:
        if anomaly.kind == "overwritten":
            self.count_overwritten(anomaly.key, [anomaly.value])
        elif anomaly.kind in WRONG_VALUES:
            self.wrong += 1
        elif anomaly.is_lost or (anomaly.never_stored and not anomaly.excuse):
            self.count_lost(anomaly.key, [anomaly.value], may_turn_up=anomaly.never_stored)
        else:
            self.old += 1
        if not anomaly.excuse:
            self.broken = self.broken or anomaly

    def count_lost(self, key: bytes, values: Iterable[bytes | None], *, may_turn_up: bool = False) -> None:
        for value in values:
            if (key, value) not in self.counted:
                self.lost += 1
                self.counted[key, value] = may_turn_up
            if len(self.counted) > LOST_MAX:
                del self.counted[next(iter(self.counted))]

    def count_overwritten(self, key: bytes, values: Iterable[bytes | None]) -> None:
        before = self.lost
        self.count_lost(key, values)
        self.overwritten += self.lost - before

    def note_found(self, key: bytes, values: Iterable[bytes]) -> None:
        """Note values in a store or in an answer. If we had missed one, it was only late."""
        for value in values:
            if self.counted.get((key, value)):
                del self.counted[key, value]
                self.lost -= 1
                self.old += 1

    def note_write(self, key: bytes, value: bytes | None) -> None:
        """A value that is written again can be lost again."""
        self.counted.pop((key, value), None)
