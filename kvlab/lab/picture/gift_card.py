"""GiftCard: what clients have paid from a card, according to the writes that got an ok."""

from __future__ import annotations

from kvlab.copies import Key
from kvlab.lab.sample_writes import dollars
from kvlab.trace.operation import TracedOperation


class GiftCard:
    """A client pays by writing less than it has seen. Writing more, or without looking, loads the card."""

    def __init__(self) -> None:
        self.key: Key = b""
        self.loaded = 0
        self.paid: dict[str, int] = {}  # by client
        self._seen: dict[str, int] = {}

    @property
    def spent(self) -> int:
        return sum(self.paid.values())

    def note(self, client: str, op: TracedOperation) -> None:
        """Take an operation that has ended. Without an ok, it pays nothing, but may load the card."""
        now = dollars(op.key, op.values if op.kind == "get" else (op.value or b"",))
        if now is None or op.outcome == "failed" or (op.kind == "get" and op.key != self.key):
            return
        only_if = None if op.write is None else dollars(op.key, op.write.only_if or ())
        before = self._seen.get(client) if only_if is None else only_if
        is_a_payment = op.key == self.key and before is not None and now < before
        if op.kind != "get" and not is_a_payment:
            self.key, self.loaded, self.paid, self._seen = op.key, now, {}, {}
        if op.outcome != "ok":
            return
        if op.kind != "get" and is_a_payment and before is not None:
            self.paid[client] = self.paid.get(client, 0) + before - now
        self._seen[client] = now
