"""The signals that end a program which needs no terminal."""

from __future__ import annotations

import signal


def ending_signals() -> list[signal.Signals]:
    """Return SIGINT, SIGTERM and SIGHUP. Leave out SIGHUP if it's ignored, as after `nohup`."""
    nohup = signal.getsignal(signal.SIGHUP) == signal.SIG_IGN
    return [signal.SIGINT, signal.SIGTERM] if nohup else [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]
