"""End a simulation when the page no longer wants it. Ending the whole worker would cost a new Python."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from kvlab.world.sim import loop


class Interrupted(KeyboardInterrupt):
    """A page's Ctrl-C. It comes between two timers, so the reader's code can't catch it."""


@contextmanager
def interruptible(is_wanted: Callable[[], bool]) -> Iterator[None]:
    """Raise Interrupted in this block's simulation, once it isn't wanted."""
    is_interrupted = False

    def poll() -> None:
        nonlocal is_interrupted
        if not is_interrupted and not is_wanted():  # only once, because the cleanup runs the loop too
            is_interrupted = True
            raise Interrupted

    loop.pollers.append(poll)
    try:
        yield
    finally:
        loop.pollers.remove(poll)
    if is_interrupted:  # an error of the cleanup has replaced it, so the result is wrong
        raise Interrupted
