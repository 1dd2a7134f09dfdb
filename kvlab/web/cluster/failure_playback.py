"""Film a design's failure with the sentences of its explanation. docs/live/figures/steps.js lists them."""

from __future__ import annotations

from typing import Any

from kvlab.explain.explanation import Explanation, KeyMoment
from kvlab.script.parse import Scenario
from kvlab.text.script_words import listed
from kvlab.trace import events as e
from kvlab.web import run_scenario
from kvlab.web.cluster.scenario_playback import ScenarioFilm
from kvlab.web.cluster.scene_schema import Sentence


def film_of(scenario: Scenario, why: Explanation, key: str = "") -> dict[str, Any]:
    """Return the run as one scene, because its operations overlap. It ends with the wrong answer or crash."""
    film = ScenarioFilm(scenario, key=key)
    shop = film.shop
    shop.clients = why.clients
    for last in why.moments[-1:]:
        shop.stop_node, shop.stop_ms = last.node, last.at_ms
    run_scenario.play(scenario, shop.world)
    if not key and isinstance(shop.stop, e.OpEnded) and shop.stop.key != shop.key:  # it shows only one key
        return film_of(scenario, why, shop.stop.key.decode(errors="replace"))
    film.cut("run", "The run begins.")
    said = film.opening[-1].said
    said += [Sentence(moment.at_ms, moment.text) for moment in why.moments]
    match shop.stop:
        case e.OpEnded(kind="get", outcome="ok", node=node, values=values):
            said[-1].who, said[-1].aloud = node, f"I answer: {listed(values) if values else 'nothing'}."
        case e.NodeFault(node=node):
            said[-1].who, said[-1].aloud = node, "I crash!"
    return film.begin()


def steps_of(why: Explanation, source: str) -> dict[str, Any]:
    """Return what stands under the film. Each step has its main `line` of this source, and the `code`."""
    lines = dict(enumerate(source.split("\n"), start=1))

    def step(moment: KeyMoment) -> dict[str, Any]:
        line = next(iter(moment.lines), 0)
        return {"at_ms": moment.at_ms, "text": moment.text, "line": line, "code": lines.get(line, "").strip()}

    legend = f"{why.legend} {why.others}".strip()
    return {"legend": legend, "steps": [*map(step, why.moments)], "ending": why.ending}
