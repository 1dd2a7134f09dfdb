"""Check the reader's file again after each save, while the debugger stays open."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor, wait
from pathlib import Path
from typing import Generic, NamedTuple, TypeVar

from kvlab.errors import KvlabError
from kvlab.game.controller import reason_of
from kvlab.game.view_model import Outcome
from kvlab.usercode.load_file import Saves

T = TypeVar("T")

LOOK_S = 0.2
"""Seconds between two calls of `poll`."""
OLD_RUN = "Below is still the old run."


class News(NamedTuple):
    """What has become of the last save."""

    text: str
    outcome: Outcome = ""
    is_shown: bool = False
    """The debugger now shows the run of that save."""

    @classmethod
    def of_save(cls, name: str) -> News:
        return cls(f"You have saved {name}. Checking it again ...")

    @classmethod
    def of_removal(cls, name: str) -> News:
        return cls(f"{name} isn't there any more.", "loss")

    @classmethod
    def of_error(cls, error: KvlabError) -> News:
        return cls(f"{reason_of(error).splitlines()[0].rstrip('.')}.", "loss")

    @property
    def sentence(self) -> str:
        return self.text if self.is_shown or not self.outcome else f"{self.text} {OLD_RUN}"


class Recheck(Generic[T]):
    """`check` runs in a thread, so the keys go on working. `show` gets its result, and loads the new run.

    Both may raise KvlabError. At the end, `cancel` must make a running `check` return soon.
    """

    def __init__(
        self,
        file: Path,
        check: Callable[[], T],
        show: Callable[[T], News],
        cancel: Callable[[], None] = lambda: None,
    ) -> None:
        self._check, self._show, self._cancel = check, show, cancel
        self._name, self._saves = file.name, Saves(file)
        self._saves.take()
        self._thread = ThreadPoolExecutor(1)
        self._running: Future[T] | None = None

    def poll(self) -> News | None:
        """Look at the file and at the check. Return what is new, if anything is."""
        has_changed = self._saves.due()
        if self._running is None:
            if not has_changed:
                return None
            if self._saves.take() is None:
                return News.of_removal(self._name)
            self._running = self._thread.submit(self._check)
            return News.of_save(self._name)
        if not self._running.done():
            return None
        done, self._running = self._running, None
        if self._saves.new:  # its result is about a text that is gone
            return None
        try:
            return self._show(done.result())
        except KvlabError as error:
            return News.of_error(error)

    def wait(self) -> None:
        """Return when `poll` has the result of the running check."""
        if self._running is not None:
            wait([self._running])

    def close(self) -> None:
        self._cancel()
        self._thread.shutdown()
