"""Report what a node does, as events, to the people and programs that watch it.

If nothing watches a node, it makes no events, except for faults, lost writes, new roles and what it says.

To find an event's `line` and `file`, the observer walks up the call stack to the stage's own source. So a
stage needs no code for this.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from contextvars import ContextVar, copy_context
from traceback import walk_stack, walk_tb
from types import FrameType
from typing import Any, Concatenate, ParamSpec, TypeVar

from msgspec.structs import replace

from kvlab.copies import Context, Copy, Item, Key, Siblings, Version
from kvlab.core.store import Store
from kvlab.env import Work
from kvlab.errors import KvlabError, OperationError, Outcome, OwnCodeFailed
from kvlab.messages import Frame, Gossip, Gossiped, NodeId, OpId, Row, Write, kind
from kvlab.trace import events
from kvlab.trace.events import LISTS, PREVIEW, AnyEvent, cut_write, preview
from kvlab.world.raft_message_summary import RAFT_KINDS, described

P = ParamSpec("P")
T = TypeVar("T")

ALWAYS = frozenset({events.Overwritten, events.RoleChanged, events.Said})
"""Events that a node makes even if nothing watches it."""
TABLE_ROWS_MAX = 12
"""Members whose heartbeat table an event has in full. With a hundred, tables would fill the lab's memory."""
NO_OP = OpId("")
current_op: ContextVar[OpId] = ContextVar("current_op", default=NO_OP)
"""The client operation that the running code works for. Tasks and timers inherit it."""


class Observer:
    """The part of a host that reports events."""

    def __init__(
        self, me: NodeId, generation: int, at_ms: Callable[[], float], tell: Callable[[AnyEvent], None]
    ) -> None:
        self.me, self.generation = me, generation
        self.at_ms = at_ms  # milliseconds since the world started, never skewed
        self.watched = False
        self.dead = False  # a dead node reports nothing
        self.repairs = 0
        """How many copies on other nodes this node has repaired."""
        self.sources: dict[str, str] = {}
        """The files whose lines events name: {path: its name in events}."""
        self.preferred: Collection[str] = ()
        """Those of them that come first, even if they only called the others."""
        self._tell = tell
        self._ops = 0

    def note(
        self, event: Callable[Concatenate[float, NodeId, P], AnyEvent], *args: P.args, **kwargs: P.kwargs
    ) -> None:
        if event is events.Repaired:
            self.repairs += 1
        if self.dead or not (self.watched or event in ALWAYS):
            return
        told = event(self.at_ms(), self.me, *args, **kwargs)
        self._tell(told if getattr(told, "op", True) else replace(told, op=current_op.get()))

    def note_fault(self, text: str, file: str = "", line: int = 0, unwritten: bool = False) -> None:
        """Report a bug in this node, even if nothing watches."""
        self._tell(events.NodeFault(self.at_ms(), self.me, text, file, line, unwritten))

    # -- messages --------------------------------------------------------------------------------

    def note_sent(self, to: NodeId, frame: Frame, size: int, question: str) -> Callable[[str], None]:
        """Report a message. Return a function to call, with the reason, if the message is lost."""
        sent = self.sent_event(f"{self.me}.{self.generation}.{frame.id}", to, frame, size, question)
        self._tell(sent)

        def dropped(why: str) -> None:
            self._tell(events.MessageDropped(self.at_ms(), self.me, sent.msg, to, sent.kind, why, frame.op))

        return dropped

    def sent_event(self, msg: str, to: NodeId, frame: Frame, size: int, question: str) -> events.Sent:
        name = kind(frame.body)
        key, copy = getattr(frame.body, "key", None), getattr(frame.body, "copy", None)
        in_stage = frame.op and not question  # an answer is sent after the stage returned
        where = self._line() if in_stage else (0, "")
        values, copies = _carried(frame.body), getattr(frame.body, "copies", ()) if name in LISTS else ()
        match copies:
            case [[bytes() as key, only, *_]]:
                values = preview(values_of(only))
        sent = events.Sent(
            self.at_ms(), self.me, msg, to, name, size, frame.op, question, key, *where, values, len(copies),
            getattr(frame.body, "owner", NodeId("")), copy.timestamp_ms if type(copy) is Version else 0.0,
        )  # fmt: skip
        return self._detailed(sent, frame.body)

    def _detailed(self, sent: events.Sent, message: object) -> events.Sent:
        """Add what only some messages say."""
        if sent.kind in RAFT_KINDS:
            return replace(sent, raft=described(message), copies=len(getattr(message, "entries", ())))
        if type(message) is Gossip or type(message) is Gossiped:
            return replace(sent, rows=_rows_shown(message.rows))
        return sent

    def note_own_answer(self, reply: object) -> None:
        """Report what this node answered to its own request."""
        if current_op.get():
            self.note(events.AnsweredItself, kind(reply), _carried(reply) or ())

    # -- data ------------------------------------------------------------------------------------

    def placed(self, key: Key) -> tuple[NodeId, ...]:
        """Return the key's replicas, if a watcher can't work them out from the ring."""
        return ()

    def note_held(self, store: Store[Any], key: Key, copy: Copy | None, why: str, now_ms: int) -> None:
        """Report what the store has for this key now."""
        op = current_op.get()
        where = self._line() if op else (0, "")
        if copy is not None and copy.alive:
            first, *others = preview(copy.values)
            event: AnyEvent = events.Stored(
                self.at_ms(), self.me, key, first, len(store), store.bytes, op, tuple(others), _cut(copy),
                store.tombstones, *where, 0 if copy.expires_ms is None else max(1, copy.expires_ms - now_ms),
                self.placed(key),
            )  # fmt: skip
        else:
            why = why if copy is None or why != "put" else "deleted"
            rest = None if copy is None else _cut(copy)
            event = events.Removed(
                self.at_ms(), self.me, key, why, len(store), store.bytes, op, rest, store.tombstones, *where
            )
        self._tell(event)

    # -- operations ------------------------------------------------------------------------------

    @property
    def op(self) -> OpId:
        return current_op.get()

    def call_for(self, op: OpId, function: Callable[..., T], *arguments: object) -> T:
        if op == current_op.get():
            return function(*arguments)
        context = copy_context()
        context.run(current_op.set, op)
        return context.run(function, *arguments)

    def new_op(self) -> OpId:
        self._ops += 1
        return OpId(f"{self.me}.{self.generation}.{self._ops}")

    async def operation(
        self,
        name: str,
        key: Key,
        value: bytes | None,
        work: Work[T],
        op: OpId | None = None,
        client: str = "",
        needs: int | None = None,
        write: Write | None = None,
        seen: Context | None = None,
    ) -> T:
        """Run a client's operation under its own id, and report its start and end.

        Run this in its own context (a task, or `copy_context().run`). It stores there which operation is
        running, and everything that follows inherits that.
        """
        op = op or self.new_op()
        before = current_op.set(op)
        if not self.watched:
            return await work
        started = self.at_ms()
        shown = None if value is None else value[:PREVIEW]
        write = write and cut_write(write)
        asked = op, name, key, shown, client, needs or 0, write, seen
        self._tell(events.OpStarted(started, self.me, *asked, self.placed(key)))
        values: tuple[bytes, ...] = ()
        outcome, error, text, where = str(Outcome.UNKNOWN), "", "", (0, "")
        try:
            found = await work
            outcome, values = str(Outcome.OK), preview(values_of(found))
            return found
        except Exception as raised:
            outcome, error, text = str(outcome_of(raised)), type(raised).__name__, str(raised)
            where = self._raised_at(raised)
            raise
        finally:
            with suppress(ValueError):  # the garbage collector ends a dropped operation in another context
                current_op.reset(before)
            if not self.dead:
                at_ms = self.at_ms()
                took = round(at_ms - started, 3)
                self._tell(
                    events.OpEnded(at_ms, self.me, op, name, key, outcome, took, values, error, text, *where)
                )

    # -- lines of the stage ----------------------------------------------------------------------

    def _line(self) -> tuple[int, str]:
        """Return the line of the stage's source that runs now, or called what runs now, and its file."""
        return self._place(walk_stack(sys._getframe(1)))

    def _raised_at(self, error: Exception) -> tuple[int, str]:
        """Return the innermost line of the stage's source that this error passed, and its file."""
        return self._place(reversed([*walk_tb(error.__traceback__)]))

    def _place(self, calls: Iterable[tuple[FrameType, int]]) -> tuple[int, str]:
        """Return the first line in a preferred file, or else in any file of the stage."""
        first = 0, ""
        for frame, line in calls:
            path = frame.f_code.co_filename
            if (file := self.sources.get(path)) is not None:
                if not self.preferred or path in self.preferred:
                    return line, file
                first = first if first[0] else (line, file)
        return first


def unwatched(why: str) -> None:
    """Report no lost message, because nothing watches the node."""


def outcome_of(error: Exception) -> Outcome:
    """What a client may conclude from this error. After a bug, the write may have happened."""
    if isinstance(error, OperationError | OwnCodeFailed):
        return error.outcome
    return Outcome.FAILED if isinstance(error, KvlabError) else Outcome.UNKNOWN


def values_of(found: object) -> tuple[bytes, ...]:
    """Return the values in what an operation returned."""
    if isinstance(found, tuple):
        return found
    return found.values if isinstance(found, Copy) else ()


def _carried(message: object) -> tuple[bytes, ...] | None:
    """Return the values of the one copy in a message, or None if it has no place for one."""
    copy = getattr(message, "copy", getattr(message, "item", ...))
    return None if copy is ... else preview(values_of(copy))


def _rows_shown(rows: tuple[Row, ...]) -> tuple[Row, ...]:
    """Shorten the heartbeat table of a large cluster to the sender's own row."""
    is_large = len(rows) > TABLE_ROWS_MAX and sum(not row.left for row in rows) > TABLE_ROWS_MAX
    return rows[:1] if is_large else rows


def _cut(copy: Copy) -> Copy | None:
    """Shorten a copy with versions to what an event shows. None for an Item: the event has its value."""
    match copy:
        case Item():
            return None
        case _ if copy.size <= PREVIEW:
            return copy
        case Version():
            return replace(copy, value=copy.value and copy.value[:PREVIEW])
        case Siblings():
            short = [replace(s, value=s.value and s.value[:PREVIEW]) for s in copy.siblings]
            return Siblings(copy.context, tuple(short))
