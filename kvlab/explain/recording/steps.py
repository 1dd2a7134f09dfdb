"""The parts of a record: the steps of the nodes, and the calls and statements that run in them.

All values in a record are copies (value_snapshots.py).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from enum import Enum, IntEnum, auto
from typing import Any, NamedTuple

from kvlab.explain.recording.source_index import Function, SourceStatement
from kvlab.explain.recording.value_snapshots import MISSING, ValueCopy, leaves
from kvlab.trace import events


class StepPhase(IntEnum):
    """What comes first, among all that happens from the start of one step to the start of the next."""

    STEP = auto()
    ANSWER = auto()  # to a client. A crash also counts as one
    EVENT = auto()  # such as a kill
    MESSAGE = auto()  # a message that is lost or late


class StepOrder(NamedTuple):
    """A place in the run. The time alone can't say it, because much happens in the same millisecond."""

    step: int
    phase: StepPhase = StepPhase.STEP


class Position(NamedTuple):
    """How far a run has come. Many events, such as two kills, can have the same time and order."""

    ms: float
    order: StepOrder
    events: int
    """How many events of the record have happened."""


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
    ASKED = auto()  # kvlab calls the method with @kvlab.replicas or @kvlab.alive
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
    cause: Effect | None = None
    """That message, or the `spawn` that has begun the method."""
    origin: Execution | None = None
    """The statement that has started this work, if it's a task or a callback of asyncio."""
    is_repeat: bool = False
    """That message had arrived before."""
    earlier: NodeStep | None = None
    later: NodeStep | None = None
    """The steps of the same call, before and after an await."""
    waits: bool = False
    """It has ended at an await."""
    assigns_a_row: bool = False
    """Of `store` or `disk`. If the row had that value already, it's not among the `changes`."""
    last_index: int = 0
    """A node's call to itself runs inside the caller's step. This is the last such step, or this one."""
    reads: set[Variable] = field(default_factory=set)
    calls: list[CallMessage] = field(default_factory=list)
    """Each `call`, `each` or `majority` after which it goes on."""
    changes: list[Assignment] = field(default_factory=list)
    sent: list[CallMessage] = field(default_factory=list)

    @property
    def is_start(self) -> bool:
        return self.kind in (StepKind.FIRST_START, StepKind.RESTART)

    def with_later(self) -> Iterator[NodeStep]:
        """Yield this step, and the later ones of the same call."""
        step: NodeStep | None = self
        while step is not None:
            yield step
            step = step.later


@dataclass(eq=False)
class Effect:
    """Something that a step did."""

    step: NodeStep
    by: Execution | None = field(default=None, kw_only=True)
    """The statement that did it, if the record has followed that."""


@dataclass(eq=False)
class Assignment(Effect):
    """A change of a variable, also one in place. `old` and `new` are copies."""

    variable: Variable
    old: Any
    new: Any
    before: Assignment | None = None
    """The change that made `old`."""
    index: int = 0
    """How many executions had begun when we noticed it."""

    def removes(self, key: str) -> bool:
        """Return whether it deletes the key's row, or takes the key out of a container."""
        had_it = key in leaves([self.variable.key, self.old])
        return had_it and (self.new is MISSING or key not in leaves([self.variable.key, self.new]))

    def with_earlier(self) -> Iterator[Assignment]:
        """Yield this change, and the earlier ones of the same variable."""
        change: Assignment | None = self
        while change is not None:
            yield change
            change = change.before


@dataclass(eq=False)
class CallMessage(Effect):
    """A call of a method on other nodes, or the answer to such a `question`."""

    method: str
    data: Any
    """A copy of the arguments, the result or the exception."""
    question: CallMessage | None = None
    is_error: bool = False
    asked: list[str] = field(default_factory=list)
    answers: dict[str, CallMessage] = field(default_factory=dict)
    handled_by: list[NodeStep] = field(default_factory=list)
    """The first step of each call that it has begun."""
    latest_step: dict[str, NodeStep] = field(default_factory=dict)


@dataclass(eq=False)
class Transit:
    """The way of a message to one node."""

    message: CallMessage
    sent: events.Sent
    arrivals_ms: list[float] = field(default_factory=list)
    lost: events.MessageDropped | None = None


class Local(NamedTuple):
    """The value of a local variable, and the statement that gave it. None: it's an argument or a constant."""

    copy: ValueCopy
    by: Execution | None


class CallEnd(Enum):
    RUNNING = auto()  # also if a kill has ended it, or if the record has stopped following it
    RETURNED = auto()
    RAISED = auto()


@dataclass(eq=False, slots=True)
class Call:
    function: Function
    step: NodeStep
    """The step in which it begins."""
    caller: Execution | None
    """The statement on the same node that waits for it. None if a client, a message or kvlab has begun it."""
    has_its_start: bool = True
    """Otherwise, we have begun to follow it later, and don't know its arguments."""
    arguments: dict[str, Any] = field(default_factory=dict)
    executions: list[Execution] = field(default_factory=list)
    end: CallEnd = CallEnd.RUNNING
    result: Any = MISSING
    locals: dict[str, Local] = field(default_factory=dict)
    """As they were when we last looked at them."""
    loops: dict[SourceStatement, Execution] = field(default_factory=dict)
    """Where each `for` loop has last begun."""

    @property
    def root(self) -> Call:
        """The outermost call on its node."""
        call = self
        while call.caller is not None:
            call = call.caller.call
        return call

    @property
    def serves_a_client(self) -> bool:
        """Whether this is the `put`, `get`, `delete` or `cas` of a request."""
        return self.caller is None and self.step.kind is StepKind.CALLED and self.step.cause is None

    @property
    def origin(self) -> Execution | None:
        """The statement that has called, sent or spawned this."""
        return self.caller or (self.step.cause.by if self.step.cause else None)


@dataclass(eq=False, slots=True)
class Execution:
    """One statement, run once. The header of a loop runs once for each turn, and once more at the end."""

    statement: SourceStatement
    call: Call
    step: NodeStep
    """The step in which it begins."""
    index: int
    """Its place among all executions of the run."""
    place: int
    """Its place among those of its call."""
    used: dict[str, Local]
    """The local variables and constants that it mentions, as they were before it."""
    assigned: dict[str, Any] = field(default_factory=dict)
    """The local variables that it binds, or changes in place."""
    aliased: dict[str, Any] = field(default_factory=dict)
    """Other local variables that have changed meanwhile, because they share an object."""
    reads: dict[Variable, Assignment | None] = field(default_factory=dict)
    """The node's variables that it reads, each with the change that it found there."""
    changes: list[Assignment] = field(default_factory=list)
    clocks: dict[str, float] = field(default_factory=dict)
    """What `now` and `uptime` have returned to it."""
    callees: list[Call] = field(default_factory=list)
    sent: list[CallMessage] = field(default_factory=list)
    heard: list[CallMessage] = field(default_factory=list)
    """The answers that it has waited for."""
    enters: bool | None = None
    """Whether a header's body runs next. None: it's no header, or we don't know."""
    raised: Any = MISSING
    raised_by_task: Execution | None = None
    """If it has got that error from a task, the statement with which the task has ended."""
    end_index: int | None = None
    """How many executions had begun when it ended. None: it still waits."""
    end_step: NodeStep | None = None
    is_later_turn: bool = False
    """This is the header of a `for` loop whose body has just run."""
    loop_start: Execution | None = None
    """Then, that header's first execution, if the record has it."""

    @property
    def node(self) -> str:
        return self.step.node
