"""The parts of a record: the steps of the nodes, and what each step has changed and sent."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum, IntEnum, auto
from typing import Any, NamedTuple

from kvlab.trace import events

Stack = tuple[int, ...]
"""The lines of the reader's file that run at one time, the innermost last."""


class StepPhase(IntEnum):
    """What comes first, among all that happens from the start of one step to the start of the next."""

    STEP = auto()
    PRINT = auto()
    ANSWER = auto()  # to a client. A crash also counts as one
    EVENT = auto()  # such as a kill
    MESSAGE = auto()  # a message that is lost or late


class StepOrder(NamedTuple):
    """A place in the run. The time alone can't say it, because much happens in the same millisecond."""

    step: int
    phase: StepPhase = StepPhase.STEP


class Variable(NamedTuple):
    """`place` is self, store or disk. With the place log, label or clock, there is no `key`."""

    place: str
    key: Any = None

    @property
    def is_saved(self) -> bool:
        return self.place in ("store", "disk", "log")


LOG, LABEL, CLOCK = Variable("log"), Variable("label"), Variable("clock")


class StepKind(Enum):
    """Why a step runs. The last two aren't the node's work: a line of the scenario has changed the node."""

    CALLED = auto()  # by a client or a message
    BACKGROUND = auto()  # `run`, or what the node has spawned
    FIRST_START = auto()
    RESTART = auto()
    SKEW = auto()
    ROT = auto()


@dataclass(eq=False)
class NodeStep:
    """All that one method does between two awaits."""

    node: str
    ms: float
    index: int
    kind: StepKind
    method: str = ""
    op: str = ""
    """The client's operation that has led to it."""
    trigger: CallMessage | None = None
    """The message that has called the method."""
    is_repeat: bool = False
    """That message had arrived before."""
    earlier: NodeStep | None = None
    later: NodeStep | None = None
    """The steps of the same call, before and after an await."""
    waits: bool = False
    """It has ended at an await."""
    spawns: bool = False
    assigns_a_row: bool = False
    """Of `store` or `disk`. If the row had that value already, it's not among the `changes`."""
    last_index: int = 0
    """A node's call to itself runs inside the caller's step. This is the last such step, or this one."""
    last_stack: Stack = ()
    inputs: list[Effect] = field(default_factory=list)
    """The changes that it has read and the answers that it has heard, in that order of time."""
    reads: dict[Variable, Stack] = field(default_factory=dict)
    """The last lines that have read each variable."""
    first_read: dict[Assignment, Stack] = field(default_factory=dict)
    """The lines that have read each change among the inputs."""
    calls: list[EndedCall] = field(default_factory=list)
    changes: list[Assignment] = field(default_factory=list)
    sent: list[CallMessage] = field(default_factory=list)

    @property
    def is_start(self) -> bool:
        return self.kind in (StepKind.FIRST_START, StepKind.RESTART)

    @property
    def heard(self) -> list[CallMessage]:
        """The answers that it has waited for."""
        return [answer for call in self.calls for answer in call.used]

    def with_later(self) -> Iterator[NodeStep]:
        """Yield this step, and the later ones of the same call."""
        step: NodeStep | None = self
        while step is not None:
            yield step
            step = step.later

    def end(self) -> Effect:
        return Effect(self, len(self.inputs), self.last_stack)


@dataclass(eq=False)
class Effect:
    """Something that a step did. It can only depend on the first `inputs_seen` inputs of the step."""

    step: NodeStep
    inputs_seen: int
    stack: Stack


@dataclass(eq=False)
class Assignment(Effect):
    """A change of a variable, also one in place. `old` and `new` are copies."""

    variable: Variable
    old: Any
    new: Any


@dataclass(eq=False)
class CallMessage(Effect):
    """A call of a method on other nodes, or the answer to such a `question`."""

    method: str
    data: Any
    """A copy of the arguments, the result or the exception."""
    question: CallMessage | None = None
    is_error: bool = False
    asked: list[str] = field(default_factory=list)
    refused_by: list[str] = field(default_factory=list)
    """The nodes whose host has answered in place of the method, such as after a crash."""
    answers: dict[str, CallMessage] = field(default_factory=dict)
    handled_by: list[NodeStep] = field(default_factory=list)
    """The first step of each call that it has begun."""
    latest_step: dict[str, NodeStep] = field(default_factory=dict)


class EndedCall(NamedTuple):
    """A `call`, `each` or `majority`, at the moment in which the caller goes on."""

    question: CallMessage
    used: list[CallMessage]
    """The answers that the caller gets."""
    errors: list[CallMessage]
    """The exceptions that have come back. `each` doesn't pass them on."""
    silent: list[str]
    """The nodes for whose answer it has waited in vain."""


@dataclass(eq=False)
class Transit:
    """The way of a message to one node."""

    message: CallMessage
    sent: events.Sent
    arrivals_ms: list[float] = field(default_factory=list)
    lost: events.MessageDropped | None = None
