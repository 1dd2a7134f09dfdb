"""How far the finale's attack is, run by run. A card may claim that much and no more."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.course.finale.final_fuzz import Survived
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.plan import death_plans
from kvlab.fuzz.search import RUNS_WITH_MORE
from kvlab.fuzz.statistics import FuzzStatistics

NOT_KEPT = "a card shows a store that has kept its promises"
TOO_EARLY = "the attack ended before your database had survived a bad day"


def seeds_option(first: int, last: int) -> str:
    return f"--seeds {last}" if first == 1 else f"--seeds {first}..{last}"


def run_count(config: ClusterConfig, seeds: Sequence[int]) -> int:
    """Return how many runs `search` makes in a finale: with the pieces, or with a file on five nodes."""
    if not stages.find(config.stage).fixed_members:
        return len(seeds)
    calm = [seed for seed in (0, 1) if seed in seeds]
    deaths = list(death_plans(config, 1, None, None)) if 1 in seeds else []
    return len(calm) + len(deaths) + len(seeds) * RUNS_WITH_MORE


def why_no_card(days: int, tally: FuzzStatistics, *, has_failed: bool) -> str:
    """Return the reason, or "" if these runs have earned a card."""
    if has_failed:
        return NOT_KEPT
    if tally.runs and tally.inconclusive:
        return f"{NOT_KEPT}. {tally.inconclusive}"
    return "" if days else TOO_EARLY


class AttackProgress:
    """Takes the runs in the order of the search."""

    def __init__(self, config: ClusterConfig, seeds: Sequence[int]) -> None:
        self.survived = Survived()
        self.is_over = False
        """Whether all runs are made. The caller sets it."""
        self._tally = FuzzStatistics(stages.find(config.stage))
        self._run_count = run_count(config, seeds)
        self._first_seed = self._last_seed = seeds[0]
        self._has_failed = False

    def add(self, run: Judged) -> None:
        self._has_failed |= run.kind not in (Kind.HOLDS, Kind.UNDECIDED)
        self._last_seed = run.plan.seed
        self._tally.add(run)
        self.survived.add(run)

    @property
    def share(self) -> float:
        """Return the part of the runs that is done."""
        return self._tally.runs / self._run_count

    @property
    def why_no_card(self) -> str:
        return why_no_card(self.survived.days, self._tally, has_failed=self._has_failed)

    def with_seeds(self, command: str) -> str:
        """Return the command that repeats these days. Its last seed may have more, so a stop is noted."""
        stop = "" if self.is_over else f" # stopped after bad day {self.survived.days}"
        return f"{command} {seeds_option(self._first_seed, self._last_seed)}{stop}"
