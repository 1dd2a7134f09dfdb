"""A configuration: one option for each setting, and the resulting cluster."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from itertools import product
from pathlib import Path

from msgspec.structs import replace

from kvlab.game.level import Defense, Dial, Level, Requirement
from kvlab.script.commands import StartCluster
from kvlab.script.parse import parse_line
from kvlab.text.script_words import quoted

Options = tuple[str, ...]
"""One of each dial, in their order."""


@dataclass(frozen=True)
class Configuration:
    level: Level
    options: Options

    @classmethod
    def first(cls, level: Level) -> Configuration:
        """Return the settings of the level itself. A dial that lacks them begins with its first option."""
        start, options = _parsed(level.cluster), []
        for dial in defense_of(level).dials:
            same = (option for option, settings in dial.options.items() if _with(settings, start) == start)
            options.append(next(same, next(iter(dial.options))))
        return cls(level, tuple(options))

    @classmethod
    def each(cls, level: Level) -> Iterator[Configuration]:
        for options in product(*(dial.options for dial in defense_of(level).dials)):
            yield cls(level, options)

    def by_dial(self) -> list[tuple[Dial, str]]:
        return list(zip(defense_of(self.level).dials, self.options, strict=True))

    @property
    def settings(self) -> list[str]:
        return [f"{dial.name} = {option}" for dial, option in self.by_dial()]

    @property
    def name(self) -> str:
        return ", ".join(self.settings)

    @property
    def cluster(self) -> str:
        """Return the settings as a level has them."""
        return str(self._start()).removeprefix("cluster ")

    @property
    def design(self) -> Path | None:
        """Return the file that the servers run. None: they run a stage."""
        stage = self._start().stage
        return Path(self.level.folder, stage) if isinstance(stage, str) else None

    @property
    def can_run(self) -> bool:
        """Return whether its design is there, if it has one. A handout only has the starter."""
        return self.design is None or self.design.is_file()

    def level_for(self, requirement: Requirement) -> Level:
        """Return the level in which kvlab attacks this wish."""
        return replace(self.level.of_requirement(requirement), cluster=self.cluster, piece="")

    def _start(self) -> StartCluster:
        start, chosen = _parsed(self.level.cluster), [dial.options[option] for dial, option in self.by_dial()]
        for settings in sorted(chosen, key=lambda settings: "stage=" not in settings):
            start = _with(settings, start)
        return start


def defense_of(level: Level) -> Defense:
    assert level.defense is not None
    return level.defense


def _with(settings: str, start: StartCluster) -> StartCluster:
    """Put these settings in place of the cluster's. Another stage's number begins with none of them."""
    if "stage=" not in settings:
        settings = f"stage={quoted(str(start.stage))} {settings}"
    own = _parsed(settings)
    if isinstance(own.stage, int) and own.stage != start.stage:
        return own
    return StartCluster(own.stage, start.given | own.given)


def _parsed(settings: str) -> StartCluster:
    start = parse_line(f"cluster {settings}")
    assert isinstance(start, StartCluster)
    return start
