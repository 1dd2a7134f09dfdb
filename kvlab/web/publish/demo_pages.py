"""The site's page for each demo: what to say, what the class sees, and how long it takes.

The page is made from the script, and the script runs in the simulator. So a page can't say what the demo
doesn't show. `python -m kvlab.web.publish.reference` writes the pages.
"""

from __future__ import annotations

from collections.abc import Iterator
from math import ceil

import msgspec
from msgspec.structs import replace

from kvlab.config_check import checked
from kvlab.course.curriculum import BLACK_FRIDAY
from kvlab.course.pieces.loader import chapter
from kvlab.lab.captions.merkle_trees import trees_shown
from kvlab.lab.captions.quorum import last_request
from kvlab.lab.captions.ring import ring_shown
from kvlab.lab.demo.controller import PACE_S, READ_S, narration_of
from kvlab.lab.demo.replica_table import ServerColumn, columns, others, outcome, request
from kvlab.lab.demo.scripts import scripts_of
from kvlab.lab.demo.state_machine import DemoStep, Presenter, steps_of
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.drivers.base import Run
from kvlab.lab.picture.animation import Film
from kvlab.lab.screen.last_load import at_last_load, last_load_report
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.event_rows import title
from kvlab.lab.tabs.servers_panels import network
from kvlab.lab.tabs.view_model import View
from kvlab.script.find_demos import about, demo
from kvlab.script.parse import Scenario
from kvlab.script.run import config_of, play
from kvlab.world.sim import SimWorld

WORDS_A_MINUTE = 120
"""A slow speaker. Many of the listeners hear a second language."""
VOTE_S = 60
"""Seconds for the class to think and to raise their hands."""


class Shown(msgspec.Struct, frozen=True):
    """One step of a demo, as it went in the simulator."""

    step: DemoStep
    view: View  # when its lines have run
    ran_s: float  # for its lines, and for the pauses between them

    @property
    def seconds(self) -> float:
        """How long the step takes in class."""
        step = self.step
        words = len(" ".join((*step.texts, step.question, step.answer)).split())
        return words / WORDS_A_MINUTE * 60 + (VOTE_S if step.question else 0) + self.ran_s


def validated(stage: int | str) -> list[Shown]:
    """Run the demo of this stage in the simulator. Raises AssertionError if a line fails."""
    return [shown for script in scripts_of(stage) for shown in _played(script)]


def _played(scenario: Scenario) -> list[Shown]:
    world, presenter = SimWorld(checked(config_of(scenario))), Presenter(steps_of(scenario))
    run, shown = Run(world), list[Shown]()

    async def present() -> None:
        await run.start()
        while True:
            begun_ms, before = world.at_ms(), next(reversed(run.timeline.model.operations), None)
            if not presenter.step.question:
                await world.sleep(READ_S)
            async for played in play(presenter.groups(), lambda line: run.do(line.command)):
                assert played.failure is None, played.failure
                if presenter.pauses:
                    await world.sleep(PACE_S)
                presenter.played(played.failure)
            if presenter.phase == "done":
                talk = replace(narration_of(presenter), before=before)
                view = replace(view_of(run.timeline.model.copy(), now_ms=world.at_ms()), narration=talk)
                shown.append(Shown(presenter.step, view, (world.at_ms() - begun_ms) / 1000))
            if presenter.why_not_next():
                return
            presenter.next()

    async def main() -> None:
        try:
            await present()
        finally:
            await world.close()

    world.run(main())
    return shown


def minutes(seconds: float) -> str:
    """Round up to half a minute."""
    halves = max(1, ceil(seconds / 30))
    whole = f"{halves // 2}" if halves > 1 else ""
    return f"{whole}{'½' if halves % 2 else ''} min"


def screen(view: View) -> Iterator[str]:
    """Say what the board of the demo shows, and what is below it."""
    if (then := at_last_load(view)) is not None:
        yield f"**They see:** charts of throughput and latency. {last_load_report(then)}"
        return
    if view.model.shown.what == "ring":
        yield f"**They see:** the ring. {ring_shown(Film(view.model), view.model.shown)}"
        return
    if view.model.shown.what == "quorum" and (op := request(view)) is not None:
        yield f"**They see:** the quorums. {last_request(view.model, op.started_ms)}"
        return
    if view.model.shown.what == "trees":
        yield f"**They see:** the trees. {trees_shown(view.model)}"
        return
    yield f"**They see:** {' · '.join(map(_column, columns(view)))}"
    below = [f"{node.node} ({unusual})" for node, unusual in others(view) if unusual]
    below += [" ".join(line.split()) for line in network(view)]
    if (op := request(view)) is not None:
        below.append(f"`{title(op)}` → **{outcome(op)[0]}**")
    if below:
        yield f"**And:** {' · '.join(below)}"


def _column(column: ServerColumn) -> str:
    """Return a column of the board: `n2 (repaired) **bread**`, or `n2 **22 keys**`."""
    text, about = " ".join(column.texts), column.about.removesuffix(":")
    if column.counts_keys and column.node.state == "up":
        text = counted(column.node.keys, "key")
    news = f" ({about})" if about not in ("", "up", text) else ""
    return f"{column.node.node}{news} **{text}**"


def step(number: int, of: int, shown: Shown) -> Iterator[str]:
    said = shown.step
    yield f"## {number} of {of} · {minutes(shown.seconds)}"
    for text in said.texts:
        yield f"**Say:** {text}"
    if said.question:
        yield f"**Ask:** {said.question}"
        yield "Let them vote. Then press **→**."
    if said.groups:
        yield from screen(shown.view)
    if said.answer:
        yield f"**Answer:** {said.answer}"


def page(stage: int | str) -> Iterator[str]:
    """Return the paragraphs of the page about one demo."""
    path, shown = demo(stage), validated(stage)
    what = about(path).partition(": ")[2]
    questions = sum(bool(one.step.question) for one in shown)
    if isinstance(stage, int):
        title, lesson = f"Demo {stage}: {chapter(stage).title}", f"[chapter {stage}](lesson.md)"
    else:
        title, lesson = f"Demo: {BLACK_FRIDAY.title}", f"[the lesson]({BLACK_FRIDAY.page}.md)"
    yield f"# {title}"
    yield f"{what[0].upper()}{what[1:]}"
    yield f"    kvlab demo {stage}"
    yield (
        f"{counted(len(shown), 'step')} with {counted(questions, 'question')}, about "
        f"**{minutes(sum(one.seconds for one in shown))}**. Read {lesson} first."
    )
    keys = "**→** is the next step, and **←** goes back. If a step fails, **r** tries it again."
    if all(at_last_load(one.view) for one in shown if one.step.groups):
        yield f'{keys} "They see" is how the step ends. Your numbers will differ a little.'
    else:
        yield (
            f"{keys} The picture plays each step in slow motion, and **→** skips that. "
            '"They see" is how the step ends: **7** shows it in large letters, and **1** the picture again.'
        )
    if any(node.role for one in shown for node in one.view.nodes):
        yield "Chance decides an election, so your leader may differ from the one on this page."
    for number, one in enumerate(shown, start=1):
        yield from step(number, len(shown), one)
    yield "## How long it takes"
    yield (
        f"We count {WORDS_A_MINUTE} spoken words a minute and {VOTE_S} seconds for each vote. To that we add "
        "what the script takes in the simulator, with its pauses. Each step is rounded up. Questions from "
        "the class come on top, and real processes can take some seconds more."
    )
