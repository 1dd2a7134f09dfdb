"""Counterexample: one failing run of a design, as the checks, the fuzzer and `kvlab run` all return it.

text/report.py lays it out. A part with a higher `rank` is left out sooner, where there is too little room.
"""

from __future__ import annotations

from enum import StrEnum

import msgspec

from kvlab.explain.load_profile import LoadProfile
from kvlab.explain.no_steps import NoSteps
from kvlab.explain.violation import Violation
from kvlab.world.print_capture import Prints


class SceneEvent(msgspec.Struct, frozen=True):
    """A part of the story: a request with its copies, a fault, or time that passes."""

    at_ms: float
    step: int
    """How many steps of the nodes lie before it."""
    text: str
    rank: int


class RunStep(msgspec.Struct, frozen=True):
    """One event of the run, for `--all` and `--json`."""

    at_ms: float
    text: str
    node: str
    """The node that acts. "" for a fault of the network."""
    lines: tuple[int, ...]
    """The lines of the reader's file that run there, the main one first."""
    changed: tuple[str, ...]
    """The variables whose changes the text tells."""


class NamedValue(msgspec.Struct, frozen=True):
    """The name is "" for the result of the line itself."""

    name: str
    text: str
    is_operand: bool = False
    """The line has used this value. Otherwise, it has produced it."""


class ShownLine(msgspec.Struct, frozen=True, kw_only=True):
    """One statement of the reader's file, with the values that it had this time."""

    number: int
    code: tuple[str, ...]
    """Its lines, without their common indent."""
    function: str = ""
    outcome: str = ""
    """Such as "True", "runs 0 times" or "raises KeyError". "": the values say it all."""
    values: tuple[NamedValue, ...] = ()
    """The most telling one first."""
    needs: int = 0
    """How many of those values it takes to understand the line."""
    at_ms: float = 0
    """When it began."""
    execution: int = -1
    """Its index among the executions of the record. -1 for a constant at the top of the file."""
    helper: tuple[str, ...] = ()
    """If its function only computes a result: that call and the result, both as Python."""
    stored: tuple[str, ...] = ()
    """The same for such a function whose result this line stores."""
    rank: int


class ShownCall(msgspec.Struct, frozen=True):
    """What a client, a message or a timer has begun on one node, up to its next wait.

    Its lines are in the order of the run.
    """

    at_ms: float
    step: int
    node: str
    method: str
    text: str
    """Such as "n1 calls n2: keep('cart:42', 'milk')"."""
    lines: tuple[ShownLine, ...]
    first_step: int = 0
    """The same for all parts of one call."""
    is_background: bool = False
    is_extra: bool = False
    """Only --all shows it."""


class NoteKind(StrEnum):
    MISSING_AWAIT = "missing await"
    CAUGHT_ERROR = "caught error"
    SHARED_VALUE = "shared value"
    NEVER_RAN = "never ran"
    TRAFFIC = "traffic"
    WARNING = "warning"


class Note(msgspec.Struct, frozen=True):
    """A fact about the whole run that no single line shows."""

    kind: NoteKind
    line: int
    text: str


class Counterexample(msgspec.Struct, frozen=True, kw_only=True):
    violation: Violation
    headline: str
    """What went wrong."""
    file: str
    scenario: str = ""
    rule: str = ""
    """The rule that it breaks, if a check has found it and can tell."""
    check: str = ""
    """What that check is about."""
    earlier_check: tuple[str, str] | None = None
    """The chapter and the rule of that check, if it's one of an earlier chapter."""
    story: str = ""
    """What the check was trying."""
    is_random: bool = False
    """The fuzzer has found it."""
    events: tuple[SceneEvent, ...] = ()
    calls: tuple[ShownCall, ...] = ()
    notes: tuple[Note, ...] = ()
    printed: Prints = Prints()
    steps: tuple[RunStep, ...] = ()
    """All events, of which `events` is the short form."""
    no_steps: NoSteps | None = None
    """Why there are no lines."""
    load: LoadProfile | None = None
    """If it has failed under a load: what became of the requests, and what filled the servers."""

    @property
    def first_line(self) -> ShownLine | None:
        """Return the line to look at first."""
        lines = (line for call in self.calls for line in call.lines if line.execution >= 0)
        return min(lines, key=lambda line: line.rank, default=None)

    def as_json(self) -> dict[str, object]:
        """Return the fields for `--json`. The steps and the scenario have their own keys there."""
        names = (
            "violation",
            "headline",
            "file",
            "rule",
            "check",
            "story",
            "is_random",
            "events",
            "calls",
            "notes",
        )
        fields = {name: msgspec.to_builtins(getattr(self, name)) for name in (*names, "printed", "load")}
        return fields | {"no_steps": self.no_steps.reason if self.no_steps else ""}
