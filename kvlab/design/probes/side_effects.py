"""Keep kvlab's questions to a design out of its run."""

from __future__ import annotations

import io
import sys
from collections.abc import Callable
from typing import TypeVar

from kvlab.world.host import Host

T = TypeVar("T")


class _Nowhere(io.TextIOBase):
    def write(self, text: str) -> int:
        return len(text)


_NOWHERE = _Nowhere()


def unnoticed(host: Host, question: Callable[[], T]) -> T:
    """Call this. What it prints is dropped, and a simulated node's next random numbers stay the same."""
    streams = sys.stdout, sys.stderr
    chance = host.random.getstate() if host.simulated else None
    sys.stdout = sys.stderr = _NOWHERE
    try:
        return question()
    finally:
        sys.stdout, sys.stderr = streams
        if chance is not None:
            host.random.setstate(chance)
