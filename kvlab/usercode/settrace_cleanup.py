"""Avoid a memory leak in the trace functions that follow a design's lines."""

from __future__ import annotations

from types import FrameType


def stop_tracing(frame: FrameType) -> None:
    """Detach the trace function. Call this at each "return" event, which includes an await, and return None.

    CPython's garbage collector doesn't see the `f_trace` of a suspended coroutine. So a trace function that
    refers to its run would keep the whole run in memory forever. A resumed coroutine gets a new "call" event.
    """
    frame.f_trace = None
