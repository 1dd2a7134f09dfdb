"""Count what some code costs, without a clock. So a claim such as "log2(T), not T" can be checked.

One line of Python can hide a loop, so a step is any of these:

* a line that runs, in any file
* an item that `min`, `max`, `sum`, `any` or `all` looks at
* an item of a list that is searched or sorted with one of its methods, such as `index`
* 8 bytes of memory that one line takes, if they add up to a large block: a copy, a slice, `sorted`, `join`
* a comparison with a `Key`, which is the only way to see the search in `key in some_list`

To see these items, `work` replaces those five builtins for the whole process, until the call has ended.

Versions of Python count lines and bytes a little differently. So compare a small example with one that has
a thousand items or more, and leave a wide margin. Not counted: moving items inside a list, as `pop(0)` does.
"""

from __future__ import annotations

import builtins
import gc
import sys
import tracemalloc
from collections import deque
from collections.abc import Callable
from contextlib import ExitStack
from traceback import walk_stack
from types import FrameType
from typing import Any

from kvlab.usercode import loop_guard

BLOCK_BYTES = 2048
"""Memory counts in whole blocks. Smaller amounts depend on what Python has left over from earlier work."""

_TABLES = 6
"""Bytes that don't count, for each byte of a function's code: at the first call, Python makes tables."""

_LOOPS = ("all", "any", "max", "min", "sum")
_SEARCHES = ("count", "index", "remove", "reverse", "sort")


class Key(bytes):
    """Bytes whose comparisons count as steps."""

    __slots__ = ()
    __hash__ = bytes.__hash__

    def __eq__(self, other: object) -> bool:
        return bytes.__eq__(self, other)


def work(function: Callable[[], object]) -> int:
    """Call this function, and return how many steps it took."""
    meter = _Meter()
    # The guard looks at these frames when it ticks. Make them now, or we'd count their memory then.
    deque(walk_stack(sys._getframe()), maxlen=0)
    with ExitStack() as undo:
        if gc.isenabled():  # it runs the finalizers of earlier work
            gc.disable()
            undo.callback(gc.enable)
        if not tracemalloc.is_tracing():
            tracemalloc.start()
            undo.callback(tracemalloc.stop)
        for name in _LOOPS:
            undo.callback(setattr, builtins, name, getattr(builtins, name))
            setattr(builtins, name, _item_by_item(getattr(builtins, name)))
        meter.run(function)
    return meter.steps


def _item_by_item(loop: Callable[..., object]) -> Callable[..., object]:
    """Return a builtin such as `min`, with a line of Python that runs for each item."""

    def counted(*args: Any, **kwargs: object) -> object:
        if len(args) == 1 or (args and loop.__name__ == "sum"):
            args = ((item for item in args[0]), *args[1:])
        return loop(*args, **kwargs)

    return counted


class _Meter:
    """Python's hooks for debuggers and profilers, which add up the steps."""

    def __init__(self) -> None:
        self.steps = 0
        self._bytes = 0

    def run(self, function: Callable[[], object]) -> None:
        tracer, profiler = sys.gettrace(), sys.getprofile()
        sys.setprofile(self._on_builtin)
        sys.settrace(self._on_call)
        try:
            function()
        finally:
            sys.settrace(tracer)
            sys.setprofile(profiler)

    def _on_call(self, frame: FrameType, event: str, _: object) -> Any:
        """Follow each call, except the guard's and those that it makes: a clock decides when they come."""
        caller = frame.f_back
        self._bytes += _TABLES * len(frame.f_code.co_code)
        if caller is not None and caller.f_code is _RUN:
            self._forget_memory()
        followed = caller is not None and (caller.f_trace is not None or caller.f_code is _RUN)
        return self._on_line if followed and frame.f_code.co_filename != loop_guard.__file__ else None

    def _on_line(self, frame: FrameType, event: str, _: object) -> Any:
        self.steps += event == "line"
        if (taken := tracemalloc.get_traced_memory()[1] - self._bytes) >= BLOCK_BYTES:
            self.steps += taken // BLOCK_BYTES * BLOCK_BYTES // 8
        self._forget_memory()
        return self._on_line

    def _on_builtin(self, frame: FrameType, event: str, called: Any) -> None:
        if event == "c_call" and frame.f_trace is not None and called.__name__ in _SEARCHES:
            searched = getattr(called, "__self__", None)
            if isinstance(searched, list | tuple | deque):
                self.steps += len(searched)

    def _forget_memory(self) -> None:
        self._bytes = tracemalloc.get_traced_memory()[0]
        tracemalloc.reset_peak()


_RUN = _Meter.run.__code__
