"""With the reader's code in the servers, a tour says only what happened.

These tests don't ask the tour what it expects. They compare its run with that of kvlab's own code.
"""

import asyncio
import io
from functools import cache, partial
from typing import NamedTuple

import pytest
from msgspec.structs import replace

from kvlab.course import workspace
from kvlab.course.chapters import chapter, chapters
from kvlab.course.pieces import loader
from kvlab.lab.captions.scene_caption import sentence
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.defaults import default_config
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.plain_text import Plain
from kvlab.lab.tour_runner import TourRunner
from kvlab.trace.events import OpEnded
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from tests.helpers.seeds import FIRST
from tests.helpers.worlds import next_ports
from tests.helpers.wrong_answers import wrong_answer
from tests.lab.pilot import lab, shows, until

STOPS, OVER = "the tour stops here", "This tour is over"
KEYS = (b"cart:42", b"card:7", b"offer:1")


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch):
    monkeypatch.setattr("kvlab.lab.plain_text.SETTLE_MS", 0)
    monkeypatch.setattr("kvlab.lab.tours.run_step.POLL_S", 0)


class Taken(NamedTuple):
    """One step: what was printed, how long it took in the cluster, and what came of it."""

    text: str
    ms: float
    answers: list
    stored: dict


class Tourist(Plain):
    """Types these lines, and then `next` until the tour is over or stops."""

    def __init__(self, driver, lines=()):
        super().__init__(driver, io.StringIO(), io.StringIO())
        self.steps, self.lines, self.answers, self.began = [], list(lines), [], None

    def on_cluster_event(self, event):
        super().on_cluster_event(event)
        if isinstance(event, OpEnded) and event.key in KEYS:
            self.answers.append((event.kind, event.outcome == "ok", sorted(event.values)))

    async def line(self):
        world, text = self.driver.world, self.sink.getvalue()
        if self.began is not None:
            ms = world.at_ms() - self.began.get(world, 0)
            if world.kind == "sim":
                world.run_to(world.at_ms() + 100)  # for the last replica
            held = self.driver.model.holdings
            stored = {(node, key): sorted(held(node).values(key)) for node in world.up() for key in KEYS}
            self.steps.append(Taken(" ".join(text.split()), ms, self.answers, stored))
        self.sink, self.answers, self.began = io.StringIO(), [], {world: world.at_ms()}
        assert len(self.steps) < 20, "the tour goes round in a circle"
        if self.lines:
            return self.lines.pop(0)
        return None if STOPS in text or OVER in text else "next"


def config_with(stage, piece):
    return replace(default_config(stage), own_code=loader.own_code(stage, piece))


def toured(stage, piece=None, lines=()):
    """Return the steps of a tour, simulated as fast as possible."""

    async def run():
        tourist = Tourist(driver := SimDriver(SimWorld(config_with(stage, piece))), lines)
        work = asyncio.ensure_future(tourist.work())
        while not work.done():
            driver.world.run_to(driver.world.at_ms() + 5)
            await asyncio.sleep(0)
        await driver.close()
        await work
        return tourist.steps

    return asyncio.run(run())


ours = cache(toured)


def wrong_piece(folder, stage, name):
    path = folder / chapter(stage).piece
    path.write_text(wrong_answer(chapter(stage), name))
    return path


def changed_piece(folder, stage, old, new):
    path, text = folder / chapter(stage).piece, chapter(stage).file("solution.py").read_text()
    assert old in text
    path.write_text(text.replace(old, new))
    return path


SAMPLE = {
    (1, "never_makes_room"): "n1 has nothing for cart:1. It saw: n1 has bread for cart:1",
    (2, "without_the_idea"): "Ann's write is refused. It saw: the write gets an ok",
    (3, "takes_the_token_before"): "Ann's cart goes to n1. It saw: n4 has it",
    (4, "places_one_copy_too_few"): "goes to n2, n3 and n4. It saw: n3 and n4 have it",
    (5, "without_the_idea"): "Ann gets milk and bread. It saw: Ann gets milk.",
    (5, "waits_for_all"): "It saw: her write takes 1.5 s",
    (5, "forgets_the_ttl"): "This tour found no mistake",
    (6, "written_crashes_without_a_copy"): "It saw: clocks.py, line",
    (7, "suspects_without_accusing"): "Waiting until n1 sees n3 as failed, for 10 s at most",
    (7, "newer_compares_ages"): "It saw: n1 reports n3 as failed",
    (7, "exchange_raises_for_a_silent_peer"): "It saw: members.py, line",
    (8, "one_stand_in_for_all"): "It saw: n1 reports 2 hints for n3 and n4",
    (10, "drops_the_orders"): "n5 has milk. It saw: n5 has nothing",
    (10, "without_the_idea"): "Ann's write gets an error. It saw: the write gets an ok",
}
"""Wrong pieces for each commit, with words of their last step."""
ALL = [(n, path.stem) for n, of in chapters().items() for path in sorted(of.wrong_folder.glob("*.py"))]
STEP_MS_MAX = 25_000


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus
@pytest.mark.parametrize(("stage", "name"), ALL if FIRST else SAMPLE)
def test_a_tour_stops_where_a_wrong_piece_changes_it(stage, name, tmp_path):
    steps = toured(stage, piece := wrong_piece(tmp_path, stage, name))
    last = steps[-1].text
    for step, right in zip(steps[:-1] if STOPS in last else steps, ours(stage), strict=False):
        assert (step.answers, step.stored) == (right.answers, right.stored), step.text
    assert "Fixed" not in last
    assert max(step.ms for step in steps) < STEP_MS_MAX
    assert (f"kvlab check {stage} --piece" in last and piece.name in last) == (STOPS in last)
    assert SAMPLE.get((stage, name), "") in last


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus
@pytest.mark.parametrize("stage", chapters() if FIRST else [3, 6, 9])
def test_a_tour_ends_with_a_right_piece_but_only_calls_our_code_fixed(stage):
    assert "found no mistake" in toured(stage, chapter(stage).file("solution.py"))[-1].text
    assert "Fixed: " in ours(stage)[-1].text


@pytest.mark.processes
@pytest.mark.sweep
@pytest.mark.parametrize("stage", chapters() if FIRST else [1])
def test_a_right_piece_is_not_stopped_on_real_processes(stage, monkeypatch):
    monkeypatch.setattr("kvlab.lab.tours.run_step.POLL_S", 0.02)
    make = partial(ProcessWorld, port=next_ports())
    tourist = Tourist(LiveDriver(make(config_with(stage, chapter(stage).file("solution.py"))), make))
    asyncio.run(tourist.run())
    assert "found no mistake" in tourist.steps[-1].text


@pytest.mark.long
@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
def test_a_hint_that_is_deleted_but_never_sent_stops_the_tour(tmp_path):
    last = toured(8, changed_piece(tmp_path, 8, "await send(", "send("))[-1].text
    assert "expected that n3 has milk and bread. It saw: n3 has nothing" in last
    assert "has delivered" not in last


@pytest.mark.long
def test_neither_next_nor_a_step_by_hand_gets_past_a_stop(tmp_path):
    piece = wrong_piece(tmp_path, 6, "merged_keeps_replaced_siblings")
    by_hand = ["get cart:42 via n4 as ben", "put cart:42 milk,bread via n3"]
    steps = toured(6, piece, ["next", *by_hand, *["next"] * 6])
    assert sum(STOPS in step.text for step in steps) == 3
    assert not any("step 2 of" in step.text for step in steps)


@pytest.mark.long
def test_a_step_that_your_own_read_has_changed_is_not_blamed_on_your_code():
    lines = ["next", "next", "get cart:42 as ben", "next", "next"]
    steps = toured(6, chapter(6).file("solution.py"), lines)
    assert "Go back to the tour" in steps[3].text
    assert not any("kvlab check" in step.text for step in steps)
    assert OVER in steps[-1].text


def in_the_lab(walk, stage, piece, **options):
    driver = SimDriver(SimWorld(config_with(stage, piece)))
    driver.change_speed(9)
    lab(walk, driver, size=(80, 24), **options)


@pytest.mark.processes
def test_enter_leads_from_a_stop_to_the_failing_check(tmp_path, monkeypatch):
    folder = tmp_path / "chapters" / chapter(4).folder.name
    folder.mkdir(parents=True)
    (tmp_path / workspace.PROGRESS).touch()
    monkeypatch.chdir(tmp_path)

    async def walk(pilot, app):
        await shows(pilot, app, "It saw: n3 and n4 have it.", "Check your code.")
        await pilot.press("enter")
        await shows(pilot, app, "Build", "✗", "checks pass")

    in_the_lab(walk, 4, wrong_piece(folder, 4, "places_one_copy_too_few"), with_book=True)


@pytest.mark.long
def test_a_piece_outside_your_folder_gets_the_command_that_checks_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    async def walk(pilot, app):
        await shows(pilot, app, "Check your code.")
        await pilot.press("enter")
        await shows(pilot, app, "kvlab check 4 --piece placement.py")
        await pilot.press("k", "1")
        await shows(pilot, app, "n1 is dead", "Try this step again")

    in_the_lab(walk, 4, wrong_piece(tmp_path, 4, "places_one_copy_too_few"), with_book=True)


@pytest.mark.long
def test_a_kill_in_the_middle_of_a_step_ends_its_wait_and_blames_no_code():
    async def walk(pilot, app):
        await shows(pilot, app, "(1 of 7)")
        app.driver.change_speed(-6)
        await pilot.press("enter")
        await until(pilot, app, lambda: app.driver.model.log[-1].line.startswith("wait until n1"), "a wait")
        began_ms = app.driver.shown_ms()
        await pilot.press("k", "1")
        await shows(pilot, app, "Go back to the tour")
        assert app.driver.shown_ms() - began_ms < 5000

    in_the_lab(walk, 8, chapter(8).file("solution.py"))


@pytest.mark.long
def test_a_piece_that_fails_while_a_fresh_cluster_starts_stops_the_tour(tmp_path):
    piece = tmp_path / "store.py"
    fails = "\nclass Store(Store):\n    def __init__(self, *given, **named):\n"
    fails += (
        "        assert 1024 not in (*given, *named.values())\n        super().__init__(*given, **named)\n"
    )
    piece.write_text(chapter(1).file("solution.py").read_text() + fails)
    steps = toured(1, piece)
    assert "only 13 carts" in steps[-1].text
    assert STOPS in steps[-1].text


FILM_S_MAX = 40
FRAME_S = 0.1


def in_slow_motion(stage, piece, steps):
    """Return the lab's sentence after each of the first steps. Fail if the film of one doesn't end."""

    async def play(runner, work):
        work = asyncio.ensure_future(work)
        for _ in range(int(FILM_S_MAX / FRAME_S)):
            runner.tick(FRAME_S)
            await asyncio.sleep(0)
            if work.done():
                return await work
        work.cancel()
        pytest.fail("the tour stalls")

    async def run():
        runner, said = Runner(SimDriver(SimWorld(config_with(stage, piece)))), []
        try:
            await play(runner, runner.start())
            touring = TourRunner(runner)
            for _ in range(steps):
                await play(runner, touring.take())
                said.append(sentence(runner.player.film))
                await play(runner, runner.player.watched(2))  # only a still picture offers the next step
        finally:
            await runner.close()
        return said

    return asyncio.run(run())


@pytest.mark.long
def test_beliefs_that_change_without_end_stop_the_tour_and_do_not_stall_its_film(tmp_path):
    piece = changed_piece(tmp_path, 7, "self.heartbeat += 1", "pass")
    assert in_slow_motion(7, piece, steps=1)
    assert "It saw: n1 suspected n3 a moment ago" in toured(7, piece)[-1].text


@pytest.mark.long
@pytest.mark.parametrize(
    ("waits", "steps", "said"),
    [
        ("> self.need", 2, "as soon as n2 and n4 have confirmed"),
        (">= 1", 4, "heard ok before 2 replicas had confirmed"),
        (">= self.need", 2, "n2 was too late to count"),
    ],
)
def test_sentences_count_the_answers_that_your_code_waited_for(waits, steps, said, tmp_path):
    assert said in in_slow_motion(5, changed_piece(tmp_path, 5, ">= self.need", waits), steps)[-1]
