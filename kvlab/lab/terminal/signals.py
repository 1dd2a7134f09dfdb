"""Signals: which ones end the lab, and which ones belong to an editor while it has the terminal."""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress


def ending_signals() -> list[signal.Signals]:
    """Return SIGINT, SIGTERM and SIGHUP. Leave out SIGHUP if it's ignored, as after `nohup`."""
    nohup = signal.getsignal(signal.SIGHUP) == signal.SIG_IGN
    return [signal.SIGINT, signal.SIGTERM] if nohup else [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]


@contextmanager
def left_to_a_child() -> Iterator[None]:
    """Let Ctrl-C and Ctrl-\\ reach only the child, and Ctrl-Z stop us both. Then undo its terminal modes."""
    import termios  # the site's Python has none

    with suppress(termios.error), ExitStack() as stack:  # the terminal may be gone by the end
        if os.isatty(0):
            stack.callback(termios.tcsetattr, 0, termios.TCSANOW, termios.tcgetattr(0))
        for number in (signal.SIGINT, signal.SIGQUIT):  # not SIG_IGN, which the child would inherit
            stack.callback(signal.signal, number, signal.signal(number, lambda *_: None))
        # Textual's handler would stop us even where no shell can bring us back.
        stack.callback(signal.signal, signal.SIGTSTP, signal.signal(signal.SIGTSTP, signal.SIG_DFL))
        yield
