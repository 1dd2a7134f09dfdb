"""The finale on the site: the fuzzer attacks the reader's database, a shop runs on it, and it gets a card.

For the attack, the page calls `start`, then `attack` for each seed, and then `card`. For the shop, it calls
`save`, and then `begin` and `act` as for any figure.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

from msgspec.structs import replace

from kvlab import stages
from kvlab.course.exercise_interface import mydb
from kvlab.course.finale.final_fuzz import LAST_CHAPTER, LAST_STEP, SEEDS, Survived, cluster_of
from kvlab.course.finale.result_image import Card, design_card, drawn, parts_of
from kvlab.errors import KvlabError, UserError
from kvlab.explain.pipeline import collecting_recordings
from kvlab.fuzz import report
from kvlab.fuzz.judge import Kind
from kvlab.fuzz.pipeline import find_counterexample
from kvlab.fuzz.search import hurried, search
from kvlab.fuzz.statistics import FuzzStatistics
from kvlab.web.cluster.design_figure import PHONES, DesignFigure
from kvlab.web.cluster.figure_spec import FigurePlan
from kvlab.web.debugger.api import problem_of
from kvlab.web.own_code import own_code
from kvlab.web.workbench import Workbench, view_of_fuzzing

SHOP = FigurePlan(
    task="Plum's shop runs on your database. Kill two servers that have the cart, and go on shopping.",
    how="Click a server to kill or restart it, or a cable to cut it.",
    config={"nodes": mydb(LAST_CHAPTER).project.nodes},
    phones=PHONES,
)


class Finale(Workbench):
    """An answer with a `problem` or a `headline` ends the attack, and there is no card."""

    file = Path(mydb(LAST_CHAPTER).piece)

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
        """Take the text of mydb_9.py, or else the pieces by chapter. Return the `seeds` to attack with."""
        try:
            if pieces is None:
                self.save(text)
                self._config, self._command = cluster_of(self.file), f"kvlab fuzz {LAST_STEP}"
            elif own := own_code(LAST_CHAPTER, {int(number): piece for number, piece in pieces.items()}):
                self._config = replace(hurried(LAST_CHAPTER), own_code=own)
                self._command = f"kvlab fuzz {LAST_CHAPTER} --mine"
            else:
                raise UserError("none of your pieces has code of yours")
        except KvlabError as error:
            return problem_of(error)
        self._tally, self._survived = FuzzStatistics(stages.find(self._config.stage)), Survived()
        self._text, self._last_seed, self._has_failed = text, 0, False
        return {"seeds": [*SEEDS]}

    def attack(self, seed: int) -> dict[str, Any]:
        """Return how many bad `days` it has survived so far, or the `headline` of a failure.

        A file's failure also has its `run` and that run's `scenario`. That of pieces has a `diagram`.
        """
        replay = f"{self._command} --seeds {seed}..{seed}"
        with collecting_recordings() as recordings:
            runs = [*find_counterexample(search(self._config, [seed], sizes=()))]
        for run in runs:
            if run.failed or run.kind is Kind.OURS:
                self._has_failed = True
                if not run.failed:
                    return {"headline": run.headline}
                if self._config.own_code:
                    return {"headline": run.headline, "diagram": report.counterexample(run, replay)}
                view = view_of_fuzzing(run, self.file, recordings)
                return {"headline": run.headline, "run": view, "scenario": run.plan.text()}
            self._tally.add(run)
            self._survived.add(run)
        self._last_seed = seed
        return {"days": self._survived.days}

    def card(self) -> dict[str, Any]:
        """Return the card as `svg`, and its number of `days`."""
        if self._has_failed or self._tally.inconclusive:
            return {"problem": f"This isn't a pass. {self._tally.inconclusive or 'A run has failed'}."}
        survived, command = self._survived, f"{self._command} --seeds {self._last_seed}"
        if own := self._config.own_code:
            card = Card(survived.days, survived.struck, parts_of(LAST_CHAPTER, own), command)
        else:
            card = design_card(survived, self._text, self._config.nodes, command)
        return {"svg": drawn(card), "days": card.survived}
