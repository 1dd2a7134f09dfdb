"""Record a question for the "Make a guess" of each chapter, with its answer as a film.

The questions are those of `kvlab predict`, which asks four more.
"""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from kvlab.course import predict
from kvlab.course.pieces import loader
from kvlab.script.commands import Predict
from kvlab.script.parse import Scenario
from kvlab.script.validate import read_scenario
from kvlab.web.cluster.scenario_playback import ScenarioFilm
from kvlab.web.cluster.scene_schema import Act

ASKED = {number: chapter.guess for number, chapter in loader.chapters().items()}
"""The number of the question, for each chapter."""


GOSSIP = 7
"""The chapter whose question is about what a server believes."""


def guess(chapter: int) -> dict[str, Any]:
    """Return the question, the answer to each choice, what explains it, and the film."""
    scenario = _until(read_scenario(loader.chapter(chapter).file("predict.scenario")), ASKED[chapter])
    film, told = ScenarioFilm(scenario, beliefs=chapter == GOSSIP), list[str]()

    def ask(question: predict.Question) -> None:
        film.cut("", "What happened before.")

    def tell(found: predict.Answered) -> None:
        film.cut("press", found.question.text)
        told.clear()

    *_, last = predict.ask_all(scenario, ask, tell, told.append, film.shop.world)
    before, answer = film.opening[-2:]
    now, first = before.to_ms, replace(answer.frames[0], t=before.to_ms)
    film.opening = [
        replace(before, act=Act("begin"), from_ms=now, frames=[first], flights=[], receipts=[]),
        answer,
    ]
    return {
        "text": last.question.text,
        "choices": last.question.choices,
        "answer": last.answer,
        "told": told,
        "film": film.begin(),
    }


def _until(scenario: Scenario, asked: int) -> Scenario:
    """Return the scenario as far as the answer to this question."""
    begins = [i for i, line in enumerate(scenario.lines) if isinstance(line.command, Predict)]
    end = begins[asked] if asked < len(begins) else len(scenario.lines)
    return replace(scenario, lines=scenario.lines[:end])
