"""A measured figure, and the rule that judges it.

A time, a rate or a size depends on the machine, so it gets no verdict. Only a ratio of two things that one
run has measured can miss a goal.
"""

from __future__ import annotations

import json
import math
import time
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from statistics import median

import click


class Verdict(StrEnum):
    OK = "ok"
    TOO_CLOSE = "too close to call"
    MISSED = "MISSED"
    WRONG = "WRONG"


@dataclass(frozen=True)
class Figure:
    """Something that was measured in one or more rounds. It has no goal."""

    what: str
    runs: Sequence[float]
    unit: str

    @property
    def verdict(self) -> Verdict | None:
        return None

    def notes(self) -> list[str]:
        return [f"{min(self.runs):.3g} to {max(self.runs):.3g}" if len(self.runs) > 1 else "one run"]

    def line(self) -> str:
        value = f"{median(self.runs):10.4g} {self.unit:9}"
        return f"  {self.verdict or '':17}  {self.what:58}  {value} ({', '.join(self.notes())})"

    def fields(self) -> dict[str, object]:
        return {**vars(self), "runs": list(self.runs), "value": median(self.runs), "verdict": self.verdict}


@dataclass(frozen=True, kw_only=True)
class _Bounded(Figure):
    at_least: float | None = None
    at_most: float | None = None

    def fits(self, run: float) -> bool:
        least = -math.inf if self.at_least is None else self.at_least
        most = math.inf if self.at_most is None else self.at_most
        return least <= run <= most

    def bounds(self) -> list[str]:
        named = {"at least": self.at_least, "at most": self.at_most}
        return [f"{words} {bound:g}" for words, bound in named.items() if bound is not None]

    def notes(self) -> list[str]:
        return self.bounds() + super().notes()


@dataclass(frozen=True)
class Ratio(_Bounded):
    """One thing divided by another, both from the same round. It misses its goal if all rounds do."""

    unit: str = field(default="ratio", init=False)

    @property
    def verdict(self) -> Verdict | None:
        if not self.bounds():
            return None
        if all(map(self.fits, self.runs)):
            return Verdict.OK
        return Verdict.TOO_CLOSE if any(map(self.fits, self.runs)) else Verdict.MISSED


@dataclass(frozen=True)
class Invariant(_Bounded):
    """A count that says whether the run was right, such as dollars spent twice. No machine excuses it."""

    @property
    def verdict(self) -> Verdict:
        return Verdict.OK if all(map(self.fits, self.runs)) else Verdict.WRONG


def report(figures: Iterable[Figure], *, as_json: bool = False) -> int:
    """Print each figure as it comes. Return the exit code."""
    verdicts = set()
    for figure in figures:
        click.echo(json.dumps(figure.fields()) if as_json else figure.line())
        verdicts.add(figure.verdict)
    return 1 if verdicts & {Verdict.MISSED, Verdict.WRONG} else 0


def divided(ours: Iterable[float], theirs: Iterable[float]) -> list[float]:
    """Return the ratio of each round."""
    return [a / b for a, b in zip(ours, theirs, strict=True)]


def seconds(work: Callable[[], object]) -> float:
    """Return how much processor time this takes."""
    started = time.process_time()
    work()
    return time.process_time() - started
