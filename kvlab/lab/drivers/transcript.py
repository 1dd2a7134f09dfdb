"""Transcript: everything you did in the lab, as a scenario for `kvlab run`.

Lines are in the order in which they started, with a `wait` for the time between them. Lines that ran together
become a timeline (`at 300ms kill n3`). A line that failed becomes a comment, so the new run doesn't stop
there.
"""

from __future__ import annotations

from pathlib import Path

from kvlab.config import ClusterConfig
from kvlab.errors import Outcome, UserError
from kvlab.script.commands import At, Command, StartCluster, Wait, WaitUntil
from kvlab.script.reader import duration
from kvlab.script.step import Step, StepFailure

WAIT_MS_MIN = 50.0
"""Milliseconds from which a pause gets a `wait`. Shorter ones are only typing."""


class Transcript:
    """All commands that one cluster got."""

    def __init__(self, config: ClusterConfig) -> None:
        self.config = config
        self._steps: list[Step] = []

    def __len__(self) -> int:
        return sum(map(_acted, self._steps))

    def add(self, step: Step) -> None:
        """Add a command that has ended."""
        self._steps.append(step)

    def not_done(self, command: Command, at_ms: float, why: str) -> None:
        """Add a command that the cluster refused."""
        self.add(Step(command, at_ms, text=f"not done: {why}", failure=StepFailure(str(command), why)))

    def scenario(self) -> str:
        lines = [str(StartCluster.of(self.config))]
        now_ms = 0.0
        for together in _together(sorted(self._steps, key=lambda step: step.at_ms)):
            begun = together[0].at_ms
            gap = _rounded(begun - now_ms)
            if gap >= WAIT_MS_MIN and len(lines) > 1:
                lines.append(f"wait {duration(gap)}")
            timed = sum(map(_acted, together)) > 1
            lines += [_written(step, round(step.at_ms - begun) if timed else None) for step in together]
            now_ms = max(step.at_ms + step.took_ms for step in together)
        return "\n".join(lines) + "\n"

    def save(self, path: Path, *, overwrite: bool = False) -> None:
        """Write the file. Raises UserError if it exists, or can't be written."""
        try:
            with path.expanduser().open("w" if overwrite else "x", encoding="utf-8") as file:
                file.write(self.scenario())
        except FileExistsError:
            raise UserError(f"{path} already exists. To replace it, type save! {path}") from None
        except OSError as error:
            raise UserError(f"can't write {path}: {error.strerror}") from None


def _rounded(gap_ms: float) -> int:
    """Round a pause as a person would: to 10 ms, or from one second on, to 100 ms."""
    unit = 100 if gap_ms >= 1000 else 10
    return round(gap_ms / unit) * unit


def _acted(step: Step) -> bool:
    """Return whether the command did something. If not, the file has it as a comment."""
    return step.failure is None and not step.skipped


def _together(steps: list[Step]) -> list[list[Step]]:
    """Group lines that overlap in time."""
    groups: list[list[Step]] = []
    for step in steps:
        if not groups or all(other.at_ms + other.took_ms <= step.at_ms for other in groups[-1]):
            groups.append([])
        groups[-1].append(step)
    return groups


def _written(step: Step, after_ms: int | None) -> str:
    """Return its line in the file. `after_ms` is its time in a timeline."""
    if not _acted(step):
        return f"# {step.command}   {' '.join(step.text.split())}"
    if after_ms is not None and isinstance(step.command, Wait | WaitUntil):  # the other lines' times show it
        return f"# {step.command}   other commands were running"
    line = str(step.command if after_ms is None else At(after_ms, step.command))
    return f"{line}   # {step.outcome}: {step.error}" if step.outcome not in (None, Outcome.OK) else line
