"""Player: keep the film in step with a driver, whether its time runs, stands still or jumps."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from math import inf

from kvlab.lab.drivers.base import Driver
from kvlab.lab.instant_replay import InstantReplay
from kvlab.lab.picture.animation import Film

FRAME_S_MAX = 0.25
"""Seconds of film per tick, at most. On a busy machine it plays slower, and leaves nothing out."""
CROWD_S = 0.2
"""Seconds between two pictures of a load."""


class SimulationStopped(Exception):
    """The simulator raised an error, and is paused now."""


class Player:
    """A driver and its film. The caller passes the time."""

    def __init__(self, driver: Driver, *, animate: bool = True) -> None:
        self.animate = animate
        self.hidden = False  # you can't see the picture, so there's nothing to wait for
        self.hurried = False  # what happens now only prepares a scene
        self.rate = 1.0  # seconds of film per second
        self.replay: InstantReplay | None = None  # it covers the film, which goes on
        self._idle_s = self._unread_s = 0.0
        self._ticked = asyncio.Event()
        self.show(driver)

    def show(self, driver: Driver, since: int | None = None) -> None:
        """Show this driver as it is now. With `since`, first play its log from that place, as a script."""
        self.driver, self._log, self._stopped = driver, driver.timeline, False
        self.replay = None
        if since is None:
            self.film = Film.still(self._log)
            return
        since = max(since, self._log.first)
        self.film = Film(self._log.model_at(since), since)
        self.film.scripted = True
        self.film.read(self._log, self._log.at)

    @property
    def on_screen(self) -> Film:
        return self.film if self.replay is None else self.replay.film

    @property
    def slow_motion(self) -> bool:
        """Whether events are shown slowly enough to watch."""
        return self.animate and not self.hidden and not self.hurried

    @property
    def playing(self) -> bool:
        """Whether the film has something left to show, and goes on."""
        return self.film.busy and not (self._stopped and self.driver.paused)

    def tick(self, elapsed_s: float) -> bool:
        """Let this many seconds pass for the cluster and its film. Returns whether the picture changes."""
        driver, replay = self.driver, self.driver.mode == "replay"
        running, changed, slowdown = not driver.paused, False, driver.slowdown
        waits = replay and (self.playing or self.replay is not None)  # a recording can, and a cluster can't
        if not waits:
            changed = self._run(elapsed_s) and (replay or not running)  # then the header shows the time
            changed |= driver.slowdown != slowdown
        self._unread_s += elapsed_s
        due = not self.film.crowded or self._unread_s >= CROWD_S or driver.paused
        if running and due and driver.timeline is self._log and self._log.at >= self.film.place:
            self._read()
        changed |= self.follow_cursor()
        if not (self._stopped and driver.paused):
            changed |= self._play(min(elapsed_s, FRAME_S_MAX) * (driver.speed if replay else self.rate))
            self._idle_s = 0.0 if self.film.busy else self._idle_s + elapsed_s
        changed |= self._play_again(min(elapsed_s, FRAME_S_MAX) * self.rate)
        self._ticked.set()
        self._ticked.clear()
        return changed

    def play_again(self) -> None:
        """Begin an instant replay of the last request. Raises UserError if its events are gone."""
        self.skip()
        self.replay = InstantReplay(self._log)

    def _play_again(self, seconds: float) -> bool:
        if (replay := self.replay) is None or replay.paused:
            return False
        replay.advance(seconds)
        if replay.is_over:
            self.replay = None
        return True

    def _read(self) -> None:
        self._unread_s = 0.0
        self.film.read(self._log, self._log.at)

    def catch_up(self) -> None:
        """Give a simulator that lags behind some more time. The film follows at the next tick."""
        with self._stopping_at_errors():
            self.driver.catch_up()

    def _run(self, elapsed_s: float) -> bool:
        with self._stopping_at_errors():
            return self.driver.tick(elapsed_s)

    @contextmanager
    def _stopping_at_errors(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:  # a bug in a stage must not end the lab
            self.driver.pause()
            raise SimulationStopped(f"The simulation stopped: {type(error).__name__}: {error}") from error

    def _play(self, seconds: float) -> bool:
        film = self.film
        if self.slow_motion:
            moved = film.moves
            return film.advance(seconds) or moved
        news = film.model.latest
        skipped = film.skip()
        return film.advance(seconds) or skipped or film.model.latest is not news

    def follow_cursor(self) -> bool:
        """If the driver has jumped in its log, or has a new one, go there. Returns whether it had."""
        log = self.driver.timeline
        jumped = log.at < self.film.place or (self.driver.paused and log.at != self.film.place)
        if jumped or log is not self._log:
            self.film, self._log, self.replay = Film.still(log), log, None
            return True
        return False

    def pause(self) -> None:
        """Stop time, and the film where it is."""
        if not self.follow_cursor():
            self._read()
        self._stopped = True
        self.driver.pause()

    def skip(self) -> None:
        """Jump to the end of the film, and stop waiting for it."""
        if not self.follow_cursor():
            self._read()
        self.film.skip()
        self.replay = None
        self._idle_s = self._unread_s = inf

    async def watched(self, read_s: float) -> None:
        """Wait until the film has ended, and then stood still for this long."""
        self._idle_s = 0.0
        while self._idle_s <= read_s:
            await self._ticked.wait()
