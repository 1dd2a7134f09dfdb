"""What a `kvlab.Cluster` answers: how an operation ended, or why an expectation failed."""

from __future__ import annotations

from typing import NoReturn

import msgspec

from kvlab.errors import KvlabError, OperationError, Outcome, UserError
from kvlab.quoting import listed
from kvlab.script.step import StepFailure
from kvlab.world.control import Result


class Answer(msgspec.Struct, frozen=True):
    """How a put, get or delete ended. `outcome` is "ok", "failed" (certainly not done) or "unknown"."""

    outcome: Outcome
    why: str  # "" after an ok
    via: str
    took_ms: float
    raw: tuple[bytes, ...] = ()  # the values that a read found

    @classmethod
    def of(cls, result: Result) -> Answer:
        found = result.values if result.kind == "get" else ()
        return cls(result.outcome, result.text, result.via, result.took_ms, found)

    @classmethod
    def not_begun(cls, why: KvlabError) -> Answer:
        """Return the answer to an operation that reached no coordinator."""
        return cls(Outcome.FAILED, str(why), "", 0.0)

    @property
    def ok(self) -> bool:
        return self.outcome is Outcome.OK

    @property
    def values(self) -> list[str]:
        """All values that a read found. Raises NotDone if it failed, which isn't "no value"."""
        if not self.ok:
            raise NotDone(f"there is no value, because the answer was {self}", self.outcome)
        return [value.decode(errors="surrogateescape") for value in self.raw]

    @property
    def value(self) -> str | None:
        """The value that a read found, or None. Raises UserError if it found siblings."""
        if len(self.values) > 1:
            raise UserError(f"the read found {len(self.raw)} siblings: {listed(self.raw)}. Use .values")
        return next(iter(self.values), None)

    def __str__(self) -> str:
        detail = self.why or (listed(self.raw) if self.raw else "")
        return f"{self.outcome}: {detail}" if detail else str(self.outcome)

    def __repr__(self) -> str:
        return f"<Answer {self}>"

    def __bool__(self) -> NoReturn:
        """Refuse, or `assert cluster.put(...)` would pass for a write that failed."""
        raise TypeError("an Answer is neither true nor false. Ask for its .ok, or its .value")


class NotDone(OperationError):
    """The cluster couldn't do what was asked. `outcome` says whether it certainly didn't."""

    def __init__(self, text: str, outcome: Outcome = Outcome.FAILED) -> None:
        super().__init__(text)
        self.outcome = outcome


class ExpectationFailed(AssertionError):
    """A check, an `expect` or a `wait until` didn't pass."""

    @classmethod
    def of(cls, failure: StepFailure) -> ExpectationFailed:
        where = f"line {failure.line}: " if failure.line else ""
        proof = "".join(f"\n    {operation}" for operation in failure.witness)
        return cls(f"{where}expected {failure.expected}, but found {failure.found}{proof}")
