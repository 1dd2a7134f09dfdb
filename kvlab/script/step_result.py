"""Step: the result of one command, as a value and in a few words."""

from __future__ import annotations

import msgspec

from kvlab.check.history import Judgement, Operation, Verdict
from kvlab.errors import Outcome
from kvlab.facts.load import LoadFigures
from kvlab.messages import NodeId, OpId
from kvlab.script.commands import Check, Command, Delete, Get, Put
from kvlab.script.conditions import Condition, OfLoad
from kvlab.text.script_words import listed
from kvlab.world.control_messages import Result


class Finding(msgspec.Struct, frozen=True):
    """Whether a condition holds, and what we found."""

    holds: bool
    found: str


class StepFailure(msgspec.Struct, frozen=True):
    """An expectation or check that failed. `witness` is a check's proof."""

    expected: str
    found: str
    line: int = 0  # 0: not from a file
    witness: tuple[Operation, ...] = ()
    verdict: Verdict | None = None  # of a check
    likely: str = ""  # a cause that the script doesn't show
    wrong: Operation | None = None  # as in a Judgement
    missed: Operation | None = None
    key: bytes = b""
    sentence: str = ""  # as in a Judgement
    is_about_a_load: bool = False  # then no single operation has caused it

    @property
    def reason(self) -> str:
        """What was found, without a check's verdict."""
        return self.sentence or self.found


class Step(msgspec.Struct, frozen=True):
    """One finished command. `text` says in a few words what happened, or "".

    `outcome` is the result of an operation or a ring change, and None for other commands. `error` is the name
    of its error, and `op` its name in events. `nodes` are the places in the command, such as cart:42#1, and
    the nodes that they meant.
    """

    command: Command
    at_ms: float
    took_ms: float = 0.0
    text: str = ""
    outcome: Outcome | None = None
    failure: StepFailure | None = None
    nodes: tuple[tuple[str, NodeId], ...] = ()
    line: int = 0
    error: str = ""
    op: OpId = OpId("")
    skipped: bool = False  # it was set for later, and made no sense by then
    warns: bool = False  # its text says what no event does, such as what became of some data
    load: LoadFigures | None = None  # of a `load`

    @property
    def trouble(self) -> str:
        """Say what went wrong in a word or two, or ""."""
        if self.outcome is not None and self.outcome is not Outcome.OK:
            return str(self.outcome)
        return "not as expected" if self.failure is not None else ""


def operated(command: Put | Get | Delete, at_ms: float, result: Result) -> Step:
    via = f" via {result.via}" if command.via is None and result.via else ""
    took = f"{result.took_ms:.0f} ms{via}"
    if result.outcome is not Outcome.OK:
        text = f"{result.outcome} after {took}: {result.text}"
    elif result.kind == "get":
        text = f"{listed(result.values)}  ok {took}"
    else:
        text = f"ok {took}"
    return Step(command, at_ms, text=text, outcome=result.outcome, error=result.error, op=result.op)


def expected(
    command: Command, at_ms: float, condition: Condition, finding: Finding, within: str = ""
) -> Step:
    if finding.holds:
        return Step(command, at_ms, text="yes")
    failure = StepFailure(
        f"{condition}{within}", finding.found, is_about_a_load=isinstance(condition, OfLoad)
    )
    return Step(command, at_ms, text=f"no: {finding.found}", failure=failure)


def checked(command: Check, at_ms: float, judgement: Judgement) -> Step:
    if judgement.verdict is Verdict.OK:
        return Step(command, at_ms, text=f"yes: {judgement.sentence}")
    found = f"{judgement.verdict}: {judgement.sentence}"
    blamed = judgement.wrong, judgement.missed, judgement.key, judgement.sentence
    failure = StepFailure(command.guarantee, found, 0, judgement.witness, judgement.verdict, "", *blamed)
    return Step(command, at_ms, text=found, failure=failure)
