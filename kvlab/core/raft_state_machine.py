"""The replicated state machine, or ledger: each node applies the same committed log entries to it.

Source: Schneider 1990, "Implementing Fault-Tolerant Services Using the State Machine Approach". Carrying out
    an order once: Ongaro 2014, "Consensus: Bridging Theory and Practice", section 6.3.
Invariant: the result depends on the orders alone. No clock has a part in it, so no value can expire.
Invariant: an order is carried out once at most, however often it's in the log.
Deviation: Ongaro has a session for each client, and lets it expire. We have one for each start of a node,
    and keep the last STARTS_MAX. So a client that sends its write again gives a new order.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterator, Sequence

import msgspec

from kvlab.copies import Item, Key
from kvlab.core.store import OVERHEAD_BYTES, Store
from kvlab.errors import ItemTooLarge, KvlabError, NotANumber, NotCommitted, TooManyKeys, ValueDiffers
from kvlab.messages import Decided, Order, Verdict, Write

KEYS_MAX = 100_000
"""The most keys. A node that gets a snapshot does nothing else while it takes them in."""

WRITE_BYTES_MAX = 1024 * 1024
"""The most bytes in one write. All other writes, and the leader's heartbeats, wait behind it."""

PART_BYTES = 256 * 1024
"""The size of one part of a snapshot, more or less."""

STARTS_MAX = 32
"""How many starts of each node have a session. No message is in flight for that many restarts."""

ANSWER_BYTES_MAX = 4 * WRITE_BYTES_MAX
"""The most bytes of old values in all remembered answers, besides the short ones."""

SHORT_BYTES = 32
"""A value of this size needs no more room than the rest of its answer."""

NO_TIME = 0
"""What the store gets in place of the time."""

DONE = Decided(Verdict.DONE)
FORGOTTEN = Decided(Verdict.REPEATED)
"""Stands for an answer that took too much room. Its order still isn't carried out again."""

_INTEGER = re.compile(rb"0|-?[1-9][0-9]{0,18}").fullmatch
_INT64 = range(-(2**63), 2**63)


class Session(msgspec.Struct, array_like=True):
    """The answers that one coordinator may still ask for, by the number of the order."""

    oldest: int = 0
    """The coordinator has stopped waiting for all orders before this one."""
    answers: dict[int, Decided] = {}

    def forget_before(self, oldest: int) -> None:
        """Drop the earlier answers. Reads take numbers too, so the gap can be far larger than the table."""
        if oldest - self.oldest > len(self.answers):
            self.answers = {number: answer for number, answer in self.answers.items() if number >= oldest}
        else:
            for number in range(self.oldest, oldest):
                self.answers.pop(number, None)
        self.oldest = max(self.oldest, oldest)


_sessions = msgspec.msgpack.Decoder(dict[str, Session])
_values = msgspec.msgpack.Decoder(dict[Key, bytes])


class Ledger:
    """The keys of one node, and what the last orders answered."""

    def __init__(self, store: Store[Item]) -> None:
        self.store = store
        self.sessions: dict[str, Session] = {}
        """By name, oldest first. A name is the node, a dot, and the number of its start."""
        self._long: deque[tuple[Session, int, int]] = deque()  # answers with long values: number and bytes
        self._long_bytes = 0

    def is_repeated(self, order: Order) -> bool:
        """Return whether the order was carried out before, or its coordinator has given up on it."""
        session = self.sessions.get(order.session)
        return session is not None and (order.number < session.oldest or order.number in session.answers)

    def carry_out(self, order: Order) -> Decided | None:
        """Do what the order says, unless it's repeated. Return its answer. None: no node waits for that."""
        session = self.sessions.get(order.session)
        if session is None:
            session = self._begin_session(order)
        if self.is_repeated(order):
            return session.answers.get(order.number)
        session.forget_before(order.oldest)
        answer = session.answers[order.number] = self._write(order.write)
        if answer.value is not None and len(answer.value) > SHORT_BYTES:
            if order.write.returns_old:
                self._count_long(session, order.number, len(answer.value))
            else:  # its client only hears whether there was a value
                session.answers[order.number] = Decided(answer.verdict, answer.value[:SHORT_BYTES])
        return answer

    def _begin_session(self, order: Order) -> Session:
        session = self.sessions[order.session] = Session(order.oldest)
        node = order.session.partition(".")[0]
        starts = [name for name in self.sessions if name.partition(".")[0] == node]
        for name in starts[:-STARTS_MAX]:
            del self.sessions[name]
        return session

    def _count_long(self, session: Session, number: int, size: int) -> None:
        """Note an answer with a long value. Above the limit, forget the oldest ones."""
        self._long.append((session, number, size))
        self._long_bytes += size
        while self._long_bytes > ANSWER_BYTES_MAX:
            session, number, size = self._long.popleft()
            self._long_bytes -= size
            if number in session.answers:
                session.answers[number] = FORGOTTEN

    def _write(self, write: Write) -> Decided:
        item = self.store.get(write.key, NO_TIME)
        old = None if item is None else item.value
        if not write.allows(old):
            return Decided(Verdict.REFUSED, old)
        new, answer = write.value, Decided(Verdict.DONE, old) if write.returns_old else DONE
        if write.add is not None:
            answer = _added(b"0" if old is None else old, write.add)
            if (new := answer.value) is None:
                return answer
        if new is None:
            return answer if self.store.remove(write.key) else Decided(Verdict.MISSING)
        if old is None and len(self.store) >= KEYS_MAX:
            return Decided(Verdict.FULL)
        self.store.put(write.key, Item(new), NO_TIME)
        return answer

    # -- snapshots -------------------------------------------------------------------------------

    def snapshot(self) -> Iterator[bytes]:
        """Return the ledger as it is now, in parts. It may go on changing while you take them."""
        return _parts(msgspec.msgpack.encode(self.sessions), dict(self.store.items(NO_TIME)))

    def become(self, parts: Sequence[bytes]) -> None:
        """Replace everything with what this snapshot has."""
        self.sessions = _sessions.decode(parts[0])
        self._long, self._long_bytes = deque(), 0
        for session in self.sessions.values():
            for number, answer in list(session.answers.items()):
                if answer.value is not None and len(answer.value) > SHORT_BYTES:
                    self._count_long(session, number, len(answer.value))
        values = {key: value for part in parts[1:] for key, value in _values.decode(part).items()}
        for key in self.store.keys(NO_TIME):
            if key not in values:
                self.store.remove(key)
        for key, value in values.items():
            if self.store.get(key, NO_TIME) != (item := Item(value)):
                self.store.put(key, item, NO_TIME)


def require_small(write: Write) -> None:
    """Raise ItemTooLarge if this write may not go into a log."""
    if write.size > WRITE_BYTES_MAX:
        raise ItemTooLarge(
            f"this write has {write.size} bytes, and with a leader the limit is {WRITE_BYTES_MAX}: all other "
            "writes would have to wait behind it. Nothing was written. Store a smaller value"
        )


def error_of(answer: Decided) -> KvlabError | None:
    """Return what a client hears if the ledger has turned its write down."""
    match answer.verdict:
        case Verdict.REFUSED:
            return ValueDiffers(answer.value)
        case Verdict.NO_NUMBER:
            return NotANumber("value is not an integer or out of range")  # Redis' words, which clients know
        case Verdict.OVERFLOW:
            return NotANumber("increment or decrement would overflow")
        case Verdict.FULL:
            return TooManyKeys(
                f"the store has {KEYS_MAX} keys, and with a leader that's the limit: every node stores all "
                "of them. Nothing was written. Delete some keys, or use a stage with a ring"
            )
        case Verdict.REPEATED:
            return NotCommitted(
                "the answer to this write got lost, and the leader had no room to remember it. The write "
                "was done or refused, and won't happen later. Read the key to find out"
            )
    return None


def _added(old: bytes, amount: int) -> Decided:
    """Add to a number as Redis does: it has 64 bits, and no plus, leading zero or space."""
    if not _INTEGER(old) or int(old) not in _INT64:
        return Decided(Verdict.NO_NUMBER)
    total = int(old) + amount
    return Decided(Verdict.DONE, b"%d" % total) if total in _INT64 else Decided(Verdict.OVERFLOW)


def _parts(sessions: bytes, items: dict[Key, Item]) -> Iterator[bytes]:
    yield sessions
    values, size = {}, 0
    for key, item in items.items():
        values[key] = item.value
        size += OVERHEAD_BYTES + len(key) + len(item.value)
        if size >= PART_BYTES:
            yield msgspec.msgpack.encode(values)
            values, size = {}, 0
    if values:
        yield msgspec.msgpack.encode(values)
