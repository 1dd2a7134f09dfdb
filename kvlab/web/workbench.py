"""The workbench: run the node that a reader has typed into the page, and let the fuzzer try it.

The page calls `save`, and then `begin` and `act` as for any figure, or `fuzz` for one seed after the other.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from kvlab.errors import KvlabError, Outcome
from kvlab.fuzz import report
from kvlab.fuzz.hunting import hunt
from kvlab.fuzz.judge import Judged, Kind
from kvlab.fuzz.search import hurried, search
from kvlab.own.declaring import WARNINGS, declared
from kvlab.own.files import PieceError
from kvlab.own.guard import Guard
from kvlab.quoting import listed
from kvlab.trace import events as e
from kvlab.web import run
from kvlab.web.cluster.design import PHONES, DesignFigure
from kvlab.web.cluster.drawn import Sentence
from kvlab.web.cluster.filming import PHONE, ScenarioFilm
from kvlab.web.cluster.plan import FigurePlan

FILE = Path("mine.py")
PLAN = FigurePlan(
    task="These servers run your node. Try to break it.",
    how="Click a server to kill or restart it, or a cable to cut it.",
    config={"nodes": 3},
    phones=PHONES,
)
PRINTS_MAX = 200
"""How many of the last printed lines the page shows."""


class Workbench:
    """An answer with a `problem` says why the reader's code can't run, and in which `line`."""

    def __init__(self) -> None:
        self._prints: deque[e.Said] = deque(maxlen=PRINTS_MAX)

    def save(self, text: str) -> dict[str, Any]:
        """Take this text as the design from now on."""
        if not FILE.exists() or FILE.read_bytes() != text.encode():
            FILE.write_bytes(text.encode())
        try:
            declared(FILE)
        except KvlabError as error:
            return _problem(error)
        return next(({"warning": str(one)} for one in WARNINGS.get(FILE.absolute(), ())), {})

    def begin(self) -> dict[str, Any]:
        try:
            self._figure = DesignFigure(replace(PLAN, on_print=self._prints.append), FILE.absolute())
        except KvlabError as error:
            return _problem(error) | self._printed()
        if (fault := self._figure.fault) is not None:
            return {"problem": fault.error, "line": fault.line} | self._printed()
        return self._figure.begin() | self._printed()

    def act(self, **details: Any) -> dict[str, Any]:
        if details.get("at_ms") is not None:  # the cluster starts again, and so do its prints
            self._prints.clear()
        return self._figure.act(**details) | self._printed()

    def _printed(self) -> dict[str, Any]:
        return {"printed": [f"{one.at_ms:6.0f} ms  {one.node}  {one.text}" for one in self._prints]}

    def fuzz(self, seed: int) -> dict[str, Any]:
        """Return how many `runs` passed. If one fails, add its `headline`, `report` and `film`."""
        runs = 0
        for judged in hunt(search(hurried(declared(FILE)), [seed])):
            if judged.kind is Kind.OURS:
                return {"runs": runs, "headline": judged.headline}
            if judged.failed:
                told = report.counterexample(judged, f"kvlab fuzz {FILE} --seeds {seed}..{seed}")
                found = {"runs": runs, "headline": judged.headline, "report": told}
                return found | (_film(judged) if judged.repeats else {})
            runs += judged.kind is Kind.HOLDS
        return {"runs": runs}


def _problem(error: KvlabError) -> dict[str, Any]:
    return {"problem": str(error), "line": error.line if isinstance(error, PieceError) else 0}


def _film(judged: Judged) -> dict[str, Any]:
    """Return the run as one scene, because its operations overlap. A node that can't start has no film."""
    scenario = judged.plan.scenario()
    try:
        with Guard([FILE.absolute()]):
            film = ScenarioFilm(scenario)
            run.play(scenario, film.shop.world)
    except KvlabError as error:
        return _problem(error)
    film.cut("run", "The fuzzer's run begins.")
    scene = film.opening[-1]
    said = [*_sentences(judged)]
    scene.said += [*said, Sentence(max(one.t for one in (*scene.said, *said)), judged.headline)]
    return {"film": film.begin()}


def _sentences(judged: Judged) -> Iterator[Sentence]:
    faults = {str(line.command) for line in judged.plan.fault_lines}
    told = {(op.key, op.start_ms) for op in report.operations(judged)}
    begun = set()
    for event in judged.events:
        match event:
            case e.ScriptLine(line=line) if line in faults:
                yield Sentence(event.at_ms, f"The fuzzer does this: {line}.")
            case e.OpStarted(node=node, value=value) if (event.key, event.at_ms) in told:
                begun.add(event.op)
                asks = event.kind if value is None else f"{event.kind} {value.decode(errors='replace')}"
                yield Sentence(event.at_ms, f"A client asks {node}: {asks}.", PHONE, f"{node}, {asks}")
            case e.OpEnded(node=node) if event.op in begun:
                has_read = event.kind == "get" and event.outcome == Outcome.OK
                answer = listed(event.values) if has_read else str(event.outcome)
                yield Sentence(event.at_ms, f"{node} answers the {event.kind}: {answer}.", node, answer)
