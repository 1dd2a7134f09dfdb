"""ReadCheck: decide whether one answer is right, or what is wrong with it, or that we can't tell."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import Literal, NamedTuple

from kvlab.check.durability import is_stale
from kvlab.check.history import Operation, Verdict, sources_of
from kvlab.check.sessions import read_your_writes
from kvlab.errors import Outcome
from kvlab.facts.stale_replicas import copies_of
from kvlab.monitor.anomalies import Anomaly, anomaly_of, may_be_revived
from kvlab.monitor.evidence import Evidence
from kvlab.monitor.overwrites import Fate, fate_of, last_acknowledged, writes_after
from kvlab.promises import BACK, LINEAR, LOST, OWN, SIBLINGS
from kvlab.trace.events import AnomalyKind


class Finding(NamedTuple):
    """An anomaly, and the guarantees that forbid it."""

    anomaly: Anomaly
    breaks: tuple[str, ...]
    kind: AnomalyKind = "missed"
    by: Operation | None = None
    """The write that has overwritten the anomaly's write."""


class WrongValue(NamedTuple):
    """A value that can't be in the store."""

    value: bytes
    failed_write: Operation | None


class ReadCheck:
    """One read that has got an ok. `running` are the writes of its key that have no answer yet."""

    def __init__(self, evidence: Evidence, read: Operation, running: Sequence[Operation]) -> None:
        self.evidence, self.read, self.history = evidence, read, evidence.keys[read.key]
        self.writes: list[Operation] = []
        """Those that the answer was compared with. A plainly right one needs none."""
        self._running, self._world = running, evidence.world
        self._is_current = self.history.is_current(read.found)

    def run(self) -> Finding | WrongValue | Literal["right", "unchecked"]:
        """Judge the answer, and note in the key's history what it proves."""
        history, read = self.history, self.read
        if self._may_lack_writes():
            return "unchecked"
        if self._is_current and history.is_sequential and not history.has_expiry:
            return self._overwrite() or "right"
        ended = history.writes() if self._world.stage.contexts else history.writes_since(read.found)
        self.writes = [*ended, *self._running]
        if not self._has_sources():
            return self._wrong_value() or self._note_own_value()
        finding = self._by_the_history()
        is_in_doubt = self._may_be_right(finding) if finding else self._may_be_wrong()
        if self._world.stage.contexts and self._world.config.resolve == "siblings":
            history.reads.note_siblings(read, self.writes, is_wrong=bool(finding) and not is_in_doubt)
        if is_in_doubt:
            return "unchecked"
        if finding:
            return finding
        history.reads.note(read, self.writes)
        return self._by_the_copies()

    def _may_lack_writes(self) -> bool:
        """Return whether the key may have a value that no write in its history has."""
        evidence, history = self.evidence, self.history
        has_gaps = evidence.has_gaps or history.has_gaps or self.read.key in evidence.shared_keys
        merges_values = self._world.config.resolve not in ("siblings", "newest") and not self._is_current
        is_unwritten = evidence.had_data and not history.acknowledged
        return has_gaps or merges_values or history.has_own_values or is_unwritten

    def _has_sources(self) -> bool:
        """Return whether each value in the answer has a write of its own, which hasn't expired."""
        read = self.read
        living = [write for write in self.writes if write.expires_ms > read.start_ms]
        counts = Counter(read.found).items()
        return all(len(sources_of(value, read, living)) >= count for value, count in counts)

    def _wrong_value(self) -> WrongValue | None:
        """Return a value without a write, if we know all writes. A store that may merge may make one up."""
        evidence, history, read = self.evidence, self.history, self.read
        if history.has_other_values or not evidence.has_all_writes(read.key):
            return None
        for value in self._unwritten_values():
            failed = next((one for one in reversed(history.failed) if one.value == value), None)
            if not evidence.contract.may_merge or (failed and failed.outcome is Outcome.FAILED):
                return WrongValue(value, failed)
        return None

    def _note_own_value(self) -> Literal["unchecked"]:
        if self.evidence.contract.may_merge and self._unwritten_values():
            self.history.has_own_values = True
        return "unchecked"

    def _unwritten_values(self) -> list[bytes]:
        return [value for value in self.read.found if not sources_of(value, self.read, self.writes)]

    # -- what the clients have seen ----------------------------------------------------------------

    def _by_the_history(self) -> Finding | None:
        read, writes, reads = self.read, self.writes, self.history.reads
        is_whole = self.evidence.has_all_writes(read.key)
        if not self._is_current and (anomaly := anomaly_of(read, writes, is_whole=is_whole)):
            return Finding(anomaly, self._guarantees_against(anomaly))
        conflict = reads.conflict(read, writes)
        if conflict is None or not (conflict.is_newer or self.evidence.is_linearizable):
            sibling = reads.missing_sibling(read, writes)
            return None if sibling is None else Finding(Anomaly(sibling), (LINEAR,), "went back")
        return Finding(Anomaly(conflict.write), (LINEAR,), "went back" if conflict.was_found else "missed")

    def _guarantees_against(self, anomaly: Anomaly) -> tuple[str, ...]:
        read, writes, names = self.read, self.writes, [LINEAR, SIBLINGS]
        has_sessions = self.evidence.contract.has_sessions
        if not has_sessions or read_your_writes([*writes, read]).verdict is Verdict.ILLEGAL:
            names.append(OWN)
        may_be_a_sibling = self._world.stage.contexts  # no-lost-writes asks for only one of them
        if not may_be_a_sibling or is_stale(read, writes):
            names.append(LOST)
        if anomaly.write.kind == "delete":
            names.append(BACK)
        return tuple(names)

    def _may_be_right(self, finding: Finding) -> bool:
        """Return whether an eviction, or a write that we have forgotten, may explain the answer."""
        if self._world.config.memory_bytes is not None:
            return True
        keys, keys_max = self.evidence.keys.values(), self.evidence.contract.keys_max
        if keys_max is not None and sum(bool(one.acknowledged or one.unknown) for one in keys) > keys_max:
            return True
        return finding.anomaly.write.start_ms <= self.history.forgotten_ms

    def _may_be_wrong(self) -> bool:
        """Return whether the checkers have let a doubtful answer pass, because they have no proof."""
        if not self._is_current and self._has_doubtful_values():
            return True
        conflict = self.history.reads.possible_conflict(self.read, self.writes)
        return conflict is not None and (conflict.is_newer or self.evidence.is_linearizable)

    def _has_doubtful_values(self) -> bool:
        read, writes = self.read, self.writes
        if len(read.found) > 1 and not self._world.stage.contexts:
            return True
        living = (write for write in writes if write.mortal and write.expires_ms > read.end_ms)
        if any(self.history.has_left(write) and write.value not in read.found for write in living):
            return True
        return may_be_revived(read, writes, is_whole=self.evidence.has_all_writes(read.key))

    # -- what the nodes store ----------------------------------------------------------------------

    def _by_the_copies(self) -> Finding | Literal["right", "unchecked"]:
        """Judge an answer that the history allows. It may still lack a write that got an ok."""
        read, reads, later = self.read, self.history.reads, self._later_writes()
        if not later:
            return self._overwrite() or "right"
        write = last_acknowledged(later, read)
        fate = write and self._fate_of(write)
        if write and fate == "beaten":
            return Finding(Anomaly(write, b"".join(read.found)), (SIBLINGS,), "overwritten")
        must_go_forward = not self.evidence.is_linearizable  # if it is, the answer's write took effect late
        if must_go_forward and (found := [one for one in later if reads.was_found(one, read)]):
            return Finding(Anomaly(found[-1]), (LINEAR,), "went back")
        if finding := self._overwrite():
            return finding
        if write and fate == "newest":
            return Finding(Anomaly(write), self._guarantees_against(Anomaly(write)))
        may_go_back = must_go_forward and any(reads.may_have_been_found(one, read) for one in later)
        return "unchecked" if write or may_go_back else "right"

    def _later_writes(self) -> list[Operation]:
        """Return the writes that began after the answer's write had ended without an ok.

        The checkers accept such an answer, because that write may take effect at any time.
        """
        if self.history.overwrites is None or self._world.stage.contexts or not self.history.unknown:
            return []
        if self.evidence.is_linearizable and copies_of(self.evidence.model, self.read.key).version is None:
            return []
        return writes_after(self.read, self.writes)

    def _fate_of(self, write: Operation) -> Fate:
        may_be_erased = self._world.config.memory_bytes is not None or any(
            disk.at_ms >= write.start_ms for disk in self.history.lost_disks
        )
        if may_be_erased or self.evidence.may_lack_events(write, self.read):
            return "unclear"
        return fate_of(write, self.history.details_of(write).op, self.read, self.evidence.model)

    def _overwrite(self) -> Finding | None:
        """Return a lost update. A linearizable store has none: there, a later write may replace any other."""
        overwrites, has_contexts = self.history.overwrites, self._world.stage.contexts
        if has_contexts and self.read.found:  # there, only a delete without a context removes unseen values
            return None
        found = overwrites and overwrites.found_by(self.read, self.evidence.model)
        if not found or self.evidence.is_linearizable:
            return None
        if has_contexts and found.by is not self.history.blind_delete:
            return None
        return Finding(Anomaly(found.lost), () if has_contexts else (SIBLINGS,), "overwritten", found.by)
