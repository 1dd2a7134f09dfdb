"""Start processes as `nohup` does."""

import signal
from contextlib import contextmanager


@contextmanager
def nohup():
    """Processes that start in this block ignore SIGHUP, unless they ask for it."""
    before = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    try:
        yield
    finally:
        signal.signal(signal.SIGHUP, before)
