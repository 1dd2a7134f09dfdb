"""Find the faults of a simulated run that had no effect.

A saved failure aims its faults at the messages of one run. After an edit, the code may send other messages,
or send them at other times. Then the scenario passes, though the bug may still be there.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable, Sequence

import msgspec

from kvlab.errors import listed
from kvlab.script.commands import Command
from kvlab.script.parse import Scenario


class IdleFault(msgspec.Struct, frozen=True):
    """A line that had no effect."""

    line: int
    command: Command


class Aim(msgspec.Struct, frozen=True):
    """A fault, where the network counts the messages that it hits, and that count when it began."""

    fault: IdleFault
    targets: Sequence[Hashable]
    hits_before: int


class Aims:
    """The faults of one session. `hits` is the network's count of the messages that faults have hit."""

    def __init__(self, hits: Counter[Hashable]) -> None:
        self._hits = hits
        self._lasting: list[Aim] = []
        self._ended_idle: list[IdleFault] = []

    def begin(self, line: int, command: Command, targets: Sequence[Hashable]) -> None:
        self._lasting.append(Aim(IdleFault(line, command), targets, self._count(targets)))

    def end(self, *kinds: type[Command]) -> None:
        """End the faults of these kinds. They get no credit for later hits."""
        ended = [aim for aim in self._lasting if isinstance(aim.fault.command, kinds)]
        self._lasting = [aim for aim in self._lasting if not isinstance(aim.fault.command, kinds)]
        self._ended_idle += self._without_a_hit(ended)

    def idle(self) -> list[IdleFault]:
        """Return the faults that have hit no message."""
        return self._ended_idle + self._without_a_hit(self._lasting)

    def _without_a_hit(self, aims: Sequence[Aim]) -> list[IdleFault]:
        return [aim.fault for aim in aims if self._count(aim.targets) == aim.hits_before]

    def _count(self, targets: Sequence[Hashable]) -> int:
        return sum(self._hits[target] for target in targets)


def warning(idle: Sequence[IdleFault], scenario: Scenario) -> str:
    """Say which lines of a run that has passed had no effect, and what follows from that."""
    if len(idle) == 1:
        which = f"line {idle[0].line} ({idle[0].command})"
    else:
        which = f"lines {listed([str(fault.line) for fault in idle])}"
    if scenario.cluster.given.get("chance") != "named":  # each saved failure has that setting
        return f"But {which} had no effect. Check the type, the nodes and the time."
    return (
        f"But {which} had no effect. If this run once failed, it has gone another way now, so it "
        "doesn't show that the bug is gone. Run the search or the check again."
    )
