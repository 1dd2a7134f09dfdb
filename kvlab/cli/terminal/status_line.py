"""StatusLine: show which step `kvlab run` is waiting for, so a long `wait until` doesn't look stuck."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable, Iterator

from rich.console import Console, Group, RenderableType
from rich.live import Live
from rich.text import Text

from kvlab.script.commands import Command, Load, Wait, WaitUntil
from kvlab.script.parse import Line
from kvlab.script.session import WITHIN_MS
from kvlab.world.world import World

LONG_S = 1.0
"""Steps that take less than this many seconds aren't shown."""


class StatusLine:
    """The longest running step, on a terminal line that disappears when the step ends."""

    def __init__(
        self, console: Console, *, seen: bool, seconds: Callable[[], float] = time.monotonic
    ) -> None:
        self._seconds = seconds
        self._world: World  # `showing` sets it
        self._steps: list[tuple[Line | None, float, float]] = []
        """The steps in progress, oldest first, and their start: in our seconds, and in ms of the world."""
        self.live = Live(
            console=console, get_renderable=self.text, refresh_per_second=4, transient=True,
            redirect_stdout=False, redirect_stderr=False,
        ) if seen else None  # fmt: skip

    @contextlib.contextmanager
    def showing(self, world: World) -> Iterator[None]:
        """Show the steps of a run in this world."""
        self._world = world
        self.begin(None)
        with self.live or contextlib.nullcontext():
            yield

    def begin(self, line: Line | None) -> None:
        """Note that a step has begun. None: the nodes are starting."""
        self._steps = [step for step in self._steps if step[0] is not None]
        self._steps.append((line, self._seconds(), self._world.at_ms()))

    def end(self, number: int) -> None:
        """Note that the step on this line of the file has ended."""
        self._steps = [step for step in self._steps if step[0] is not None and step[0].number != number]

    def text(self) -> RenderableType:
        """Return the text: the oldest step, how long it has taken, and how long it may take."""
        steps = self._steps  # Live calls this from its own thread
        if not steps or self._seconds() - steps[0][1] < LONG_S:
            return Group()
        (line, _, since_ms), *others = steps
        if line is None:
            return Text(f"         starting {len(self._world.config.members())} nodes ...", style="dim")
        limit, more = limit_ms(line.command), f" and {len(others)} more" if others else ""
        took = f"{(self._world.at_ms() - since_ms) / 1000:.0f}{f' of {limit / 1000:g}' if limit else ''} s"
        said = f"{since_ms / 1000:6.2f}s  {line.command}{more}: {took}"
        return Text(said, style="dim", no_wrap=True, overflow="ellipsis")


def limit_ms(command: Command) -> int | None:
    """Return the longest time that the command can take, if it has a limit."""
    match command:
        case Wait(ms):
            return ms
        case WaitUntil(_, within):
            return within or WITHIN_MS
        case Load():
            return command.ms
        case _:
            return None
