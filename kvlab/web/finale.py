"""The finale on the site: the fuzzer attacks the reader's database, a shop runs on it, and it gets a card.

For the attack, the page calls `start`, then `attack` until it `is_over`, and then `try_group` for each badge.
Each answer has the card so far, so Stop can end Python in the middle of a run.
For the shop, the page calls `save`, and then `begin` and `act` as for any figure.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from kvlab.course.catalog import find_exercise
from kvlab.course.finale.attack_progress import AttackProgress
from kvlab.course.finale.check_groups import checks_by_group, passed_groups
from kvlab.course.finale.final_fuzz import LAST_CHAPTER, LAST_STEP, SEEDS, cluster_of
from kvlab.course.finale.result_image import Card, design_card, drawn, parts_of
from kvlab.course.mydb.step import mydb
from kvlab.course.verdict import DayAttempt
from kvlab.errors import KvlabError, UserError
from kvlab.explain.pipeline import collecting_recordings
from kvlab.fuzz import report
from kvlab.fuzz.judge import Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import hurried, search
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
    config={"nodes": mydb(LAST_CHAPTER).nodes},
    phones=PHONES,
)


class Finale(Workbench):
    """An answer with a `problem` or `has_failed` ends the attack, and there is no card."""

    def __init__(self, step: str = LAST_STEP, *continued: str) -> None:
        """`continued` are the optional steps whose work the step's file began with."""
        self._step, self._continued, self.file = step, continued, Path(find_exercise(step).piece)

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

    def start(
        self, text: str = "", pieces: dict[str, str] | None = None, fewest: dict[str, Any] | None = None
    ) -> dict[str, Any]:
        """Take the text of the step's file, and return that `file`. Or else take the pieces, by chapter.

        `fewest` is the DayAttempt with which this text has got through the open challenge.
        """
        try:
            if pieces is None:
                self.save(text)
                self._config = cluster_of(self.file, self._step, *self._continued)
                self._command = f"kvlab fuzz {self._step}"
            elif own := own_code(LAST_CHAPTER, {int(number): piece for number, piece in pieces.items()}):
                self._config = replace(hurried(LAST_CHAPTER), own_code=own)
                self._command = f"kvlab fuzz {LAST_CHAPTER} --mine"
            else:
                raise UserError("none of your pieces has code of yours")
        except KvlabError as error:
            return problem_of(error)
        self._progress = AttackProgress(self._config, SEEDS)
        self._text, self._runs = text, search(self._config, SEEDS, sizes=())
        self._passed_groups: dict[str, bool] = {}
        self._fewest = msgspec.convert(fewest, DayAttempt) if fewest else None
        self._next_film_day = 1
        return {"file": self.file.name} if pieces is None else {}

    def attack(self, with_film: bool = False) -> dict[str, Any]:
        """Make one more run. Return how many bad `days` it has survived and their `card`, or `has_failed`.

        `share` is the part of the runs that is done. The last answer names the `groups` of the badges.
        `with_film`: add the `film` of this run, if it's a bad day with something to draw.
        """
        progress = self._progress
        before = progress.survived.days
        run = next(self._runs, None)
        if run is None:
            progress.is_over = True
            groups = [] if self._config.own_code else list(checks_by_group())
            return {"days": before, "share": 1, "card": self.card(), "is_over": True, "groups": groups}
        progress.add(run)
        if run.failed or run.kind is Kind.OURS:
            self._failed_run = run
            return {"has_failed": True}
        days = progress.survived.days
        film = film_of(run.plan) if with_film and days > before and days >= self._next_film_day else None
        if film:
            self._next_film_day = days + DAYS_PER_FILM
        return {"days": days, "share": progress.share, "card": self.card()} | ({"film": film} if film else {})

    def failure(self) -> dict[str, Any]:
        """Shrink the run that has failed, which takes long, and return its `headline`.

        A file's failure also has its `run` and that run's `scenario`. That of pieces has a `diagram`.
        """
        with collecting_recordings() as recordings:
            [run] = find_counterexample(failed for failed in [self._failed_run])
        if not run.failed:
            return {"headline": run.headline}
        if self._config.own_code:
            replay = f"{self._command} --seeds {run.plan.seed}..{run.plan.seed}"
            return {"headline": run.headline, "diagram": report.counterexample(run, replay)}
        view = view_of_fuzzing(run, self.file, recordings)
        return {"headline": run.headline, "run": view, "scenario": run.plan.text()}

    def try_group(self, group: str) -> dict[str, Any]:
        """Run the checks of one badge, and return the card with it."""
        self._passed_groups = self._passed_groups | passed_groups(self.file, group)
        return self.card()

    def card(self) -> dict[str, Any]:
        """Return the card so far as `svg`, its number of `days`, and its badges as `passed_groups`."""
        if reason := self._progress.why_no_card:
            return {"problem": f"There is no card: {reason}."}
        survived, command = self._progress.survived, self._progress.with_seeds(self._command)
        if own := self._config.own_code:
            card = Card(survived.days, survived.struck, parts_of(LAST_CHAPTER, own), command)
        else:
            card = design_card(
                survived, self._text, self._config.nodes, command, self._passed_groups, self._fewest
            )
        servers = {"fewest_servers": card.fewest.servers} if card.fewest else {}
        return {"svg": drawn(card), "days": card.survived, "passed_groups": card.passed_groups} | servers
