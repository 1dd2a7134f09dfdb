"""The finale on the site: the fuzzer attacks the reader's database, a shop runs on it, and it gets a card.

For the attack, the page calls `start`, then `attack` until it `is_over`, and then `card`. For the shop, it
calls `save`, and then `begin` and `act` as for any figure.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from kvlab import stages
from kvlab.course.exercise_interface import exercise, mydb
from kvlab.course.finale.check_groups import passed_groups
from kvlab.course.finale.final_fuzz import LAST_CHAPTER, LAST_STEP, SEEDS, Survived, cluster_of
from kvlab.course.finale.result_image import Card, design_card, drawn, parts_of
from kvlab.errors import KvlabError, UserError
from kvlab.explain.pipeline import Recording, collecting_recordings
from kvlab.fuzz import report
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.web.cluster.design_figure import PHONES, DesignFigure
from kvlab.web.cluster.figure_spec import FigurePlan
from kvlab.web.cluster.fuzz_playback import film_of
from kvlab.web.debugger.api import problem_of
from kvlab.web.own_code import own_code
from kvlab.web.workbench import Workbench, view_of_fuzzing

DAYS_PER_FILM = 11
"""The fewest bad days from one film to the next, because a film costs a replay."""

SHOP = FigurePlan(
    task="Plum's shop runs on your database. Kill two servers that have the cart, and go on shopping.",
    how="Click a server to kill or restart it, or a cable to cut it.",
    config={"nodes": mydb(LAST_CHAPTER).project.nodes},
    phones=PHONES,
)


class Finale(Workbench):
    """An answer with a `problem` or a `headline` ends the attack, and there is no card."""

    def __init__(self, step: str = LAST_STEP) -> None:
        self._step, self.file = step, Path(exercise(step).piece)

    def begin(self) -> dict[str, Any]:
        try:
            self._shop = DesignFigure(SHOP, self.file.absolute())
        except KvlabError as error:
            return problem_of(error)
        if (fault := self._shop.fault) is not None:
            return {"problem": fault.error, "line": fault.line}
        return self._shop.begin()

    def act(self, **details: Any) -> dict[str, Any]:
        return self._shop.act(**details)

    def start(self, text: str = "", pieces: dict[str, str] | None = None) -> dict[str, Any]:
        """Take the text of the step's file, and return that `file`. Or else take the pieces, by chapter."""
        try:
            if pieces is None:
                self.save(text)
                self._config, self._command = cluster_of(self.file, self._step), f"kvlab fuzz {self._step}"
            elif own := own_code(LAST_CHAPTER, {int(number): piece for number, piece in pieces.items()}):
                self._config = replace(hurried(LAST_CHAPTER), own_code=own)
                self._command = f"kvlab fuzz {LAST_CHAPTER} --mine"
            else:
                raise UserError("none of your pieces has code of yours")
        except KvlabError as error:
            return problem_of(error)
        self._tally, self._survived = FuzzStatistics(stages.find(self._config.stage)), Survived()
        self._text, self._runs = text, self._all_runs()
        self._is_over = self._has_failed = False
        self._next_film_day = 1
        return {"file": self.file.name} if pieces is None else {}

    def _all_runs(self) -> Iterator[Judged]:
        for seed in SEEDS:
            yield from find_counterexample(search(self._config, [seed], sizes=()))

    def attack(self, with_film: bool = False) -> dict[str, Any]:
        """Make one more run. Return how many bad `days` it has survived, or the `headline` of a failure.

        `share` is the part of the seeds that is done.
        `with_film`: add the `film` of this run, if it's a bad day with something to draw.
        """
        with collecting_recordings() as recordings:
            run = next(self._runs, None)
        if run is None:
            self._is_over = True
            return {"days": self._survived.days, "share": 1, "is_over": True}
        if run.failed or run.kind is Kind.OURS:
            return self._failure(run, recordings)
        before = self._survived.days
        self._tally.add(run)
        self._survived.add(run)
        days = self._survived.days
        film = film_of(run.plan) if with_film and days > before and days >= self._next_film_day else None
        if film:
            self._next_film_day = days + DAYS_PER_FILM
        share = SEEDS.index(run.plan.seed) / len(SEEDS)
        return {"days": days, "share": share} | ({"film": film} if film else {})

    def _failure(self, run: Judged, recordings: Sequence[Recording]) -> dict[str, Any]:
        """A file's failure also has its `run` and that run's `scenario`. That of pieces has a `diagram`."""
        self._has_failed = True
        if not run.failed:
            return {"headline": run.headline}
        if self._config.own_code:
            replay = f"{self._command} --seeds {run.plan.seed}..{run.plan.seed}"
            return {"headline": run.headline, "diagram": report.counterexample(run, replay)}
        view = view_of_fuzzing(run, self.file, recordings)
        return {"headline": run.headline, "run": view, "scenario": run.plan.text()}

    def card(self) -> dict[str, Any]:
        """Return the card as `svg`, its number of `days`, and its badges as `passed_groups`."""
        if self._has_failed or not self._is_over:
            return {"problem": "This isn't a pass. A run has failed, or the attack isn't over."}
        if self._tally.inconclusive:
            return {"problem": f"This isn't a pass. {self._tally.inconclusive}."}
        survived, command = self._survived, f"{self._command} --seeds {SEEDS[-1]}"
        if own := self._config.own_code:
            card = Card(survived.days, survived.struck, parts_of(LAST_CHAPTER, own), command)
        else:
            card = design_card(survived, self._text, self._config.nodes, command, passed_groups(self.file))
        return {"svg": drawn(card), "days": card.survived, "passed_groups": card.passed_groups}
