"""PlaybackKeys: what the keys do that stop time, move in the log, or change the speed."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from kvlab.lab.cluster_lifecycle import Runner


class PlaybackKeys:
    """Each key asks the runner for its driver, because a fresh cluster has another one."""

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self.handlers: dict[str, Callable[..., object]] = {
            "pause_view": self._toggle_pause,
            "step": lambda: self.look(runner.driver.step),
            "step_back": lambda: self.look(runner.driver.back),
            "following": lambda: self.look(runner.driver.next),
            "previous": lambda: self.look(runner.driver.previous),
            "start": lambda: self.look(runner.driver.to_start),
            "end": lambda: self.look(runner.driver.to_end),
            "slower": partial(self._change_speed, -1),
            "faster": partial(self._change_speed, 1),
        }

    def look(self, move: Callable[[], str]) -> None:
        """Move in the log, and show that moment."""
        self._runner.say(move())
        self._runner.player.skip()

    def _toggle_pause(self) -> None:
        if self._runner.driver.paused:
            self._runner.driver.resume()
        else:
            self._runner.player.pause()

    def _change_speed(self, by: int) -> None:
        driver = self._runner.driver
        driver.change_speed(by)
        seconds = "simulated seconds" if driver.kind == "sim" else "seconds"
        self._runner.say(f"{driver.speed:g} {seconds} per second.")
