"""The debugger's lists: the reader's methods, the calls of one, and the calls that a line has begun."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import NamedTuple, TypeAlias

from kvlab.debugger.view_model import Menu, Offer
from kvlab.explain.events.run_index import Place, RunIndex, origin_of
from kvlab.explain.recording.execution_log import ExecutionLog
from kvlab.explain.recording.source_index import Function
from kvlab.explain.recording.steps import Call, CallEnd, Execution
from kvlab.explain.recording.value_snapshots import contains
from kvlab.explain.text.words import ROOM, short
from kvlab.text.cells import without_controls

PAGE = 50
"""Calls in one list."""

Target: TypeAlias = "Call | Callable[[], Choices] | None"
"""Where an entry leads: to a call, to another list, or nowhere."""


class Choices(NamedTuple):
    menu: Menu
    targets: dict[str, Target]
    """By the id of each offer."""


class Menus:
    def __init__(self, log: ExecutionLog, key: str, index: RunIndex) -> None:
        self._log, self._key, self._index = log, key, index

    def methods(self, place: Place) -> Choices:
        functions = sorted(self._log.source.functions.values(), key=lambda function: function.line)
        width = max((len(function.name) for function in functions), default=0)
        entries: list[tuple[str, Target]] = []
        for function in functions:
            calls = self._index.calls.get(function)
            label = f"{function.name:<{width}}  line {function.tree.lineno:<4} {self.count(function)}"
            entries.append((label, partial(self.of_a_method, function, place) if calls else None))
        main = functions.index(place.execution.call.function) if place.execution else 0
        return _choices("Your methods. Choose one to see its calls", entries, main)

    def begun_by(self, execution: Execution) -> Choices:
        calls = self._index.begun_by.get(execution, [])
        return self._calls(f"Line {execution.statement.line} makes these calls", calls, 0)

    def count(self, function: Function) -> str:
        calls = self._index.calls.get(function, ())
        count = sum(call.has_its_start for call in calls)
        counted = "1 call" if count == 1 else f"{count:,} calls"
        if function in self._log.skipped:
            if not calls:
                return "ran, but isn't recorded"
            return f"{f'at least {counted}' if count else 'ran'}, but only a part is recorded"
        if not count:
            return "has run no line" if function in self._log.ran else "never ran"
        return counted

    def of_a_method(self, function: Function, place: Place) -> Choices:
        calls = self._index.calls.get(function, [])
        return self._calls(f"{function.name}: {self.count(function)}", calls, _nearest(calls, place), place)

    def _calls(self, title: str, calls: Sequence[Call], main: int, place: Place | None = None) -> Choices:
        """Return the page that has the call with the index `main`. With a `place`, offer the key's calls."""
        start = main - main % PAGE
        page = calls[start : start + PAGE]
        above: list[tuple[str, Target]] = []
        if place is not None and len(calls) > PAGE:
            about = [call for call in calls if self._is_about_the_key(call)]
            if 0 < len(about) < len(calls):
                only = f"{calls[0].function.name}: the calls about {short(self._key)}"
                target = partial(self._calls, only, about, _nearest(about, place))
                above.append((f"Only the calls about {short(self._key)} ({len(about):,})", target))
        if start > PAGE:
            above.append(("The first calls", partial(self._calls, title, calls, 0, place)))
        if start:
            above.append((f"Earlier calls ({start:,})", partial(self._calls, title, calls, start - 1, place)))
        entries = [*above, *((_label(call), call) for call in page)]
        if (later := len(calls) - start - PAGE) > 0:
            entries.append(
                (f"Later calls ({later:,})", partial(self._calls, title, calls, start + PAGE, place))
            )
        if later > PAGE:
            entries.append(("The last calls", partial(self._calls, title, calls, len(calls) - 1, place)))
        return _choices(title, entries, len(above) + main - start)

    def _is_about_the_key(self, call: Call) -> bool:
        arguments = call.arguments.values()
        return any(contains(value, self._key) for value in arguments if isinstance(value, str | tuple))


def _choices(title: str, entries: Sequence[tuple[str, Target]], main: int) -> Choices:
    targets = {f"entry {at}": target for at, (_, target) in enumerate(entries)}
    offers = (
        Offer(name, without_controls(label), target is not None)
        for name, (label, target) in zip(targets, entries, strict=True)
    )
    return Choices(Menu(without_controls(title), tuple(offers), f"entry {main}"), targets)


def _nearest(calls: Sequence[Call], place: Place) -> int:
    """Return the index of the last call that has begun by then."""
    if place.execution is not None and place.execution.call in calls:
        return calls.index(place.execution.call)
    return max(0, bisect_left(calls, place.order.executions, key=lambda call: call.executions[0].index) - 1)


def _label(call: Call) -> str:
    """Return such as "58 ms  n5, for n2: fetch('cart:42') returns 'milk'"."""
    origin, node = origin_of(call.root), call.step.node
    sender = f", for {origin.node}" if origin is not None and origin.node != node else ""
    arguments = ", ".join(short(value, ROOM) for value in call.arguments.values())
    called = f"{call.function.name}({arguments})" if call.has_its_start else f"{call.function.name} goes on"
    return " ".join([f"{call.step.ms:5.0f} ms  {node}{sender}: {called}", *_end(call)])


def _end(call: Call) -> Iterator[str]:
    if call.end is CallEnd.RAISED:
        yield f"raises {getattr(call.executions[-1].raised, 'kind', 'an error')}"
    elif call.end is CallEnd.RETURNED and call.result is not None:
        yield f"returns {short(call.result, ROOM)}"
