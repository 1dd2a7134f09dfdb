"""What clients did and saw, and how a checker judges it.

A history is a list of `Operation`s. One came before another only if it had ended when the other started.
Otherwise they are concurrent, and either order is right. An `unknown` write may have happened at any time
after its start. A `failed` one certainly didn't.

Invariant: `illegal` is a proof. Without a proof the verdict is ok, or undecided if the checker can't tell.
`sentence` then says why.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from enum import StrEnum
from math import inf
from operator import attrgetter
from zlib import crc32

import msgspec

from kvlab.copies import Key
from kvlab.errors import KvlabError, Outcome
from kvlab.text.script_words import quoted

WITNESS_MAX = 4
"""The operations that a proof shows. Only one against `linearizable` can need more (minimal_violation.py)."""
WORD_MAX = 60
"""The characters of a key or a value that a report shows in full."""
VALUES_ROOM = 60
"""The characters after which a report only counts the other siblings."""


class Operation(msgspec.Struct, frozen=True):
    """One operation of one client. Times are in ms since the world started."""

    kind: str  # get, put, delete or cas
    key: Key
    session: str  # the node it went through: a client has one session with each node
    start_ms: float
    end_ms: float
    outcome: Outcome = Outcome.OK
    value: bytes | None = None  # what a put wrote
    found: tuple[bytes, ...] = ()  # what a get found: several values are siblings, () is a missing key
    mortal: bool = False  # a put with a time to live: if it's gone later, that proves nothing
    expires_ms: float = inf  # the end of this time
    expected: tuple[bytes, ...] = ()
    """What a cas (compare-and-set) replaces. () is a missing key. If it `found` another value, it failed."""
    mismatch: bool = False
    """Whether a cas wrote nothing because it found another value than `expected`, and didn't say which."""
    replaces: tuple[bytes, ...] | None = None
    """What a write's client had seen: the values that it replaces. None: it replaces everything before it."""

    def __str__(self) -> str:
        value = f" {abbreviate(self.value)}" if self.value is not None else ""
        what = f"{self.verb} {abbreviate(self.key)}{value} via {self.session}"
        outcome = str(self.outcome)
        if self.kind == "cas":
            what += f" if {abbreviate_list(self.expected)}"
            outcome = outcome if self.is_write else "failed: the value was another one"
        elif self.kind == "get" and self.outcome is Outcome.OK:
            what += f" = {abbreviate_list(self.found)}"
        return f"{self.start_ms:8.0f} to {self.end_ms:.0f} ms  {what}  {outcome}"

    @property
    def verb(self) -> str:
        """The kind, as a person says it. A cas is a put with an `if`."""
        return "put" if self.kind == "cas" else self.kind

    @property
    def via(self) -> str:
        return self.session.partition(" as ")[0]

    @property
    def client(self) -> str:
        """The client, as a sentence names it."""
        return self.session.partition(" as ")[2].capitalize() or "a client"

    @property
    def is_write(self) -> bool:
        if self.kind == "cas":
            return self.outcome is not Outcome.OK or (self.found == self.expected and not self.mismatch)
        return self.kind != "get"

    @property
    def perhaps_done(self) -> bool:
        """Whether this is a write that has happened or may have happened."""
        return self.is_write and self.outcome is not Outcome.FAILED

    def before(self, other: Operation) -> bool:
        """Return whether this operation had certainly taken effect before the other one started."""
        return self.outcome is Outcome.OK and self.end_ms < other.start_ms


class CheckerFailed(KvlabError):
    """The checker has a bug and couldn't judge this history. That says nothing about the store."""

    def __init__(self, claim: str, history: Sequence[Operation], error: Exception) -> None:
        super().__init__(f"the checker of {claim} has a bug: {type(error).__name__}: {error}")
        self.claim, self.history = claim, list(history)


class Verdict(StrEnum):
    OK = "ok"
    ILLEGAL = "illegal"
    UNDECIDED = "undecided"


class Judgement(msgspec.Struct, frozen=True):
    """A verdict, a sentence, and the few operations that prove it."""

    verdict: Verdict
    sentence: str = ""
    witness: tuple[Operation, ...] = ()
    wrong: Operation | None = None
    """The operation whose answer can't be right."""
    missed: Operation | None = None
    """The write that it had to find, if there is one."""
    key: Key = b""
    """The key whose copies are wrong, if no operation is."""


def by_key(history: Iterable[Operation]) -> dict[Key, list[Operation]]:
    """Group the operations by key. Keys and operations keep their order."""
    keys: dict[Key, list[Operation]] = defaultdict(list)
    for operation in history:
        keys[operation.key].append(operation)
    return dict(keys)


def known_to(read: Operation, operations: Iterable[Operation]) -> list[Operation]:
    """Return the operations on the read's key that had started when it ended. A write that was still in
    flight counts as unknown, because the read may find it or not."""
    return [
        msgspec.structs.replace(op, outcome=Outcome.UNKNOWN)
        if op.is_write and op.outcome is Outcome.OK and not op.before(read)
        else op
        for op in operations
        if op.key == read.key and op.start_ms <= read.end_ms
    ]


def sources_of(value: bytes | None, read: Operation, operations: Iterable[Operation]) -> list[Operation]:
    """Return the writes that may have left this value for the read. Writing it again later is no excuse."""
    return [op for op in operations if op.value == value and op.start_ms <= read.end_ms and op.perhaps_done]


def failed_values(operations: Sequence[Operation]) -> dict[bytes, Operation]:
    """Return the values that only failed writes have. They can't be in the store."""
    writes = [op for op in operations if op.is_write and op.value is not None]
    perhaps = {op.value for op in writes if op.perhaps_done}
    return {op.value: op for op in writes if op.value is not None and op.value not in perhaps}


def certainly_older(operations: Sequence[Operation], value: bytes | None, than: Operation) -> bool:
    """Return whether all writes of this value had ended before `than` started. None: a missing key.

    If no write can have left the value, return False, because another claim covers that.
    """
    if value is None and any(op.mortal and op.perhaps_done for op in operations):
        return False
    sources = [op for op in operations if op.value == value and op.perhaps_done]  # a delete writes None
    return (value is None or bool(sources)) and all(source.before(than) for source in sources)


def combined(judgements: Sequence[Judgement], sentence: str) -> Judgement:
    """Combine many judgements: return the first illegal one, else the first undecided one, else ok."""
    for verdict in (Verdict.ILLEGAL, Verdict.UNDECIDED):
        for judgement in judgements:
            if judgement.verdict is verdict:
                return judgement
    return Judgement(Verdict.OK, sentence)


def illegal(
    sentence: str, *witness: Operation | None, wrong: Operation | None = None, missed: Operation | None = None
) -> Judgement:
    """Return a proof. It lists each operation once, in the order of time. If there is room, `missed` too."""
    proof = [*dict.fromkeys(filter(None, (wrong, *witness, missed)))][:WITNESS_MAX]
    proof.sort(key=attrgetter("start_ms", "end_ms"))
    return Judgement(Verdict.ILLEGAL, sentence, tuple(proof), wrong, missed)


def in_words(values: Sequence[bytes]) -> str:
    """Write values for a sentence: `milk`, `milk and bread`, `nothing`."""
    return " and ".join(_first_words(values)) or "nothing"


def abbreviate_list(values: Sequence[bytes]) -> str:
    """Write values as a scenario does: `milk`, `milk bread`, `missing`."""
    return " ".join(_first_words(values, more="and {} more")) or "missing"


def _first_words(values: Sequence[bytes], more: str = "{} more") -> list[str]:
    """Return a word for each value that has room, and one for the number of the others."""
    words: list[str] = []
    for value in values:
        if len(" ".join(words)) > VALUES_ROOM:
            return [*words, more.format(len(values) - len(words))]
        words.append(abbreviate(value))
    return words


def abbreviate(data: bytes) -> str:
    """Write a key or a value. A long one gets a checksum, so two that begin alike still look different."""
    word = quoted(data)
    if len(word) <= WORD_MAX:
        return word
    return f"{word[: WORD_MAX // 2]}... ({len(data):,} bytes, checksum {crc32(data):08x})"
