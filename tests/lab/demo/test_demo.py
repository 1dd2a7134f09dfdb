"""Demos: on a screen in both worlds, and as plain text."""

from __future__ import annotations

import asyncio
import io
from collections.abc import Awaitable, Callable
from pathlib import Path
from typing import Any

import psutil
import pytest
from textual.pilot import Pilot

from kvlab.lab.app import LabApp
from kvlab.lab.demo.controller import PACE_S, Talk
from kvlab.lab.demo.plain import PlainDemo
from kvlab.lab.demo.scripts import scripts_of
from kvlab.lab.demo.state_machine import REPEATS
from kvlab.lab.demo.step_result import Checkpoint
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.base import WorldDriver
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.simulated import SPEEDS, SimDriver
from kvlab.script.parse import Scenario, parse, parse_line
from kvlab.script.run import config_of
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from tests.helpers.worlds import next_ports
from tests.lab.pilot import ended, lines_done, shows, text, type_line, until, view_in

pytestmark = pytest.mark.long

TALK = """
cluster stage=4 nodes=5 vnodes=8 timeout=200ms
say     "Three copies of the milk."
put     cart:42 milk via n1
expect  result = ok
predict "One of them dies. Is it gone?" = "No, there are two more."
kill    n3
expect  get cart:42 via n1 = milk
say     "And a second one."
kill    n4
expect  get cart:42 via n1 = milk
say     "That is all."
"""


def sim(scenario: Scenario) -> WorldDriver[Any]:
    return SimDriver(SimWorld(config_of(scenario)))


def scripts_in(talk: str) -> list[Scenario]:
    """Parse a talk, in which a line of dashes begins another script."""
    return [parse(script) for script in talk.split("\n---\n")]


def app_of(talk: Talk, *, animate: bool = False) -> LabApp:
    return LabApp(talk.driver, Theme(ascii=True), animate=animate, talk=talk)


def demo(
    test: Callable[[Pilot[None], LabApp], Awaitable[None]],
    talk: str = TALK,
    make: Callable[[Scenario], WorldDriver[Any]] = sim,
    size: tuple[int, int] = (80, 24),
    animate: bool = False,
) -> None:
    """Run this test on a talk without pauses. Afterward, end all nodes."""
    scripts = scripts_in(talk)

    async def run() -> None:
        app = app_of(Talk(scripts, make, pace=0), animate=animate)
        try:
            async with app.run_test(size=size) as pilot:
                await test(pilot, app)
        finally:
            await app.shut_down()
        assert app.failure is None, app.failure

    asyncio.run(run())


def test_one_key_goes_through_the_steps_and_shows_the_answers() -> None:
    async def present(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "1 of 4", "Three copies of the milk.", "5/5 up", "right arrow: next")
        assert " Ann " in text(app), "the picture"
        await pilot.press("right")
        await shows(pilot, app, "2 of 4", "One of them dies. Is it gone?", "right arrow: see")
        assert "No, there are two more." not in text(app)
        assert "5/5 up" in text(app), "the lines wait until the class has voted"
        await pilot.press("space")
        await shows(pilot, app, "4/5 up", "No, there are two more.", "right arrow: next")
        await pilot.press("pagedown")
        await shows(pilot, app, "3 of 4", "And a second one.", "3/5 up", "right arrow: next")
        await pilot.press("right")
        await shows(pilot, app, "4 of 4", "That is all.", "this was the last step")
        await pilot.press("right")
        await shows(pilot, app, "right (next) doesn't work now: this was the last step.")

    demo(present)


def test_a_step_begins_without_the_request_of_the_step_before() -> None:
    async def present(pilot: Pilot[None], app: LabApp) -> None:
        await pilot.press("7")
        await shows(pilot, app, "1 of 4", "put cart:42 = milk via n1", "right arrow: next")
        await pilot.press("right")
        await shows(pilot, app, "2 of 4", "right arrow: see")
        await until(pilot, app, lambda: "via n1" not in text(app), "an empty place for the next request")
        await pilot.press("right")
        await shows(pilot, app, "No, there are two more.", "get cart:42 via n1", "right arrow: next")

    demo(present)


def test_what_you_try_between_two_steps_is_undone_before_the_next_question() -> None:
    async def improvise(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("g", "k", "3")
        await shows(pilot, app, "4/5 up")
        await type_line(pilot, "put cart:42 tea via n1")
        await ended(pilot, app, "put", "tea", outcome="unknown")
        tried = app.driver
        await pilot.press("right")
        await shows(pilot, app, "2 of 4", "Changed: n3 and cart:42")
        await shows(pilot, app, "5/5 up", "milk", "right arrow: see")
        assert app.driver is not tried
        await pilot.press("k", "4")
        await shows(pilot, app, "4/5 up")
        await pilot.press("right")
        await shows(pilot, app, "4/5 up", "No, there are two more.")
        assert app.driver.model.nodes["n3"].state == "down"

    demo(improvise)


def test_looking_between_two_steps_changes_nothing() -> None:
    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        asked = app.driver
        await pilot.press("g")
        await ended(pilot, app, "get")
        await pilot.press("right")
        await shows(pilot, app, "2 of 4", "right arrow: see")
        assert app.driver is asked

    demo(look)


def test_a_failed_step_can_be_tried_again() -> None:
    async def fail(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("c")
        await shows(pilot, app, "Now Ben writes and reads")
        await pilot.press("right")
        await shows(pilot, app, "This step failed", "Expected: kill n9", "r: try again, c: skip")
        failed = app.driver
        await pilot.press("r")
        await shows(pilot, app, "A new cluster repeats")
        await shows(pilot, app, "2 of 3", "5/5 up", "This step failed")
        assert app.driver is not failed

    demo(fail, 'cluster stage=4 nodes=5\nsay "One."\nput k a\nsay "Two."\nkill n9\nsay "End."\n')


def test_a_failed_step_can_be_skipped() -> None:
    async def skip(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "Expected: get k = a", "Found: missing")
        await pilot.press("r")
        await shows(pilot, app, "Expected: get k = a", "Found: missing")
        await pilot.press("c")
        await shows(pilot, app, "right arrow: next", "What?")

    demo(skip, 'cluster stage=4\nsay "What?"\nexpect get k = a\nsay "End."\n')


def test_q_asks_before_it_ends_a_demo() -> None:
    async def quit_twice(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("y", "q", "q")
        await shows(pilot, app, "End the demo? y: yes, other keys: no")
        await pilot.press("right")
        await shows(pilot, app, "2 of 4", "right arrow: see")
        await pilot.press("y")
        assert app.is_running
        await pilot.press("q", "y")
        await until(pilot, app, lambda: not app.is_running, "the end of the demo")

    demo(quit_twice)


def test_r_restarts_a_node_if_no_step_failed() -> None:
    async def restart(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("k", "5")
        await shows(pilot, app, "4/5 up")
        await pilot.press("r", "5")
        await shows(pilot, app, "5/5 up")

    demo(restart)


def test_going_back_repeats_the_earlier_steps_on_a_new_cluster() -> None:
    async def back(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        first = app.driver
        for wanted in ("right arrow: see", "two more", "3/5 up"):
            await pilot.press("right")
            await shows(pilot, app, wanted)
        await pilot.press("left")
        await shows(pilot, app, "2 of 4", "Is it gone?", "5/5 up", "right arrow: see")
        assert app.driver is not first
        await pilot.press("right")
        await shows(pilot, app, "4/5 up", "No, there are two more.")
        await pilot.press("right")
        await shows(pilot, app, "3 of 4", "right arrow: next")
        await pilot.press("left", "left", "left")
        await shows(pilot, app, "1 of 4", "5/5 up", "right arrow: next")

    demo(back)


def test_a_line_that_ends_as_you_go_back_is_repeated_too() -> None:
    async def back(pilot: Pilot[None], app: LabApp) -> None:
        for turns in range(5, 10):
            await shows(pilot, app, "1 of 4", "right arrow: next")
            await pilot.press("right")
            await shows(pilot, app, "2 of 4", "right arrow: see")
            await pilot.press("right")
            await shows(pilot, app, "2 of 4", "two more")
            await pilot.press("right")
            await shows(pilot, app, "3 of 4", "right arrow: next")
            app.action_act("back")
            for _ in range(turns):
                await asyncio.sleep(0)
            app.action_act("back")

    demo(back)


def test_you_can_jump_to_any_step_and_look_at_the_past() -> None:
    async def jump(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        first = app.driver
        await pilot.press("j")
        await shows(pilot, app, "jump to which step? 1 2 3 4")
        await pilot.press("3")
        await shows(pilot, app, "3 of 4", "And a second one.", "3/5 up", "right arrow: next")
        assert app.driver is first, "a jump ahead needs no new cluster"
        await pilot.press("less_than_sign", "less_than_sign", "less_than_sign", "less_than_sign")
        await shows(pilot, app, "End: back to the present", "4/5 up")
        await pilot.press("k")
        await shows(
            pilot,
            app,
            "k (kill) doesn't work now: press End first.",
        )
        await pilot.press("right")
        await shows(pilot, app, "4 of 4", "That is all.", "3/5 up")
        await pilot.press("j", "2")
        await shows(pilot, app, "2 of 4", "Is it gone?", "5/5 up", "right arrow: see")
        assert app.driver is not first
        await pilot.press("j", "9")
        await shows(pilot, app, "jump 9: that's not possible. Choose one of 1 2 3 4")

    demo(jump)


def test_enter_names_the_key_for_the_next_step() -> None:
    async def enter(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("enter")
        await shows(pilot, app, "1 of 4", "In a demo, the right arrow goes on.")

    demo(enter)


def test_minus_slows_the_picture_and_leaves_the_cluster_alone() -> None:
    async def slow(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("minus", "minus")
        await shows(pilot, app, "The picture is 4 times slower.")
        player = app.controls.runner.player
        assert (player.rate, app.driver.speed, app.driver.model.links) == (0.25, 1, {})
        await pilot.press("plus")
        assert player.rate == 1

    demo(slow)


def test_the_answer_waits_for_the_end_of_its_film() -> None:
    async def watch(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up", "Well?")
        app.controls.runner.player.rate = 1e-6
        await pilot.press("right")
        await ended(pilot, app, "put")
        app.controls.runner.player.film.advance(0.5)
        await shows(pilot, app, "slow motion", "running")
        assert "It is saved." not in text(app)
        await pilot.press("right")
        await shows(pilot, app, "It is saved.", "1 of 2")

    demo(watch, 'cluster stage=4\npredict "Well?" = "It is saved."\nput k a\nsay "End."\n', animate=True)


def test_a_demo_keeps_its_cluster() -> None:
    async def renew(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        log = app.driver.timeline
        await type_line(pilot, "cluster nodes=3")
        await shows(pilot, app, "This cluster stays: a demo")
        await pilot.press("escape", "escape")
        assert (app.driver.timeline, len(app.screen_stack)) == (log, 1)

    demo(renew)


class Unhurried(Talk):
    """A demo without pauses. It notes after which line each pause would be."""

    async def pause(self, seconds: float) -> None:
        if seconds == PACE_S:
            self.paused = [*getattr(self, "paused", []), self.driver.transcript.scenario().splitlines()[-1]]


def test_no_pause_comes_before_a_check() -> None:
    """In chapter 1, a value expires after half a second. After a pause, the check would fail."""
    talk = """
cluster stage=1
say     "A value that does not live long."
put     k v ttl=500ms
expect  get k = v
wait    until get k = missing within 5s
put     other v
put     third v
"""
    scenario = parse(talk)

    async def run() -> list[str]:
        app = app_of(Unhurried([scenario], sim))
        try:
            async with app.run_test(size=(80, 24)) as pilot:
                await shows(pilot, app, "this was the last step")
        finally:
            await app.shut_down()
        return [line.split("  #")[0] for line in app.talk.paused]

    paused = asyncio.run(run())
    assert [" ".join(line.split()[:3]) for line in paused] == ["wait until get", "put other v", "put third v"]


def test_the_help_has_the_keys_of_a_demo() -> None:
    async def read(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right arrow: next")
        await pilot.press("question_mark")
        await shows(pilot, app, "Go to the next step", "Go back one step")

    demo(read)


def test_an_early_next_skips_the_pauses_of_that_step() -> None:
    async def hurried(pilot: Pilot[None], app: LabApp) -> None:
        app.talk.pace = 1e6  # the first pause would never end
        await shows(pilot, app, "5/5 up", "running")
        await pilot.press("right")
        await shows(pilot, app, "1 of 4", "right arrow: next")
        await pilot.press("right", "right")
        await shows(pilot, app, "4/5 up", "2 of 4", "running")  # the next step has pauses again

    demo(hurried)


@pytest.mark.processes
def test_real_processes_run_a_demo_and_all_end() -> None:
    def live(scenario: Scenario) -> WorldDriver[Any]:
        return LiveDriver(ProcessWorld(config_of(scenario), port=next_ports()))

    pids: set[int] = set()

    async def back(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up", "real processes", "right arrow: next")
        pids.update(node.pid for node in app.driver.model.nodes.values())
        await pilot.press("right", "right")
        await shows(pilot, app, "4/5 up", "right arrow: next")
        await pilot.press("right")
        await shows(pilot, app, "3 of 4", "3/5 up", "right arrow: next")
        await pilot.press("left")
        await shows(pilot, app, "2 of 4", "A new cluster repeats")
        await shows(pilot, app, "2 of 4", "5/5 up", "right arrow: see")
        pids.update(node.pid for node in app.driver.model.nodes.values())

    # On busy cores, a real node can need more than 200 ms to answer.
    demo(back, TALK.replace("timeout=200ms", "timeout=1s"), make=live)
    assert len(pids) == 10
    assert not [pid for pid in pids if psutil.pid_exists(pid)]


TWO_SCRIPTS = """
cluster stage=2 choice=cp
say "First."
put card:7 100
say "Second."
put card:7 90
---
cluster stage=2 choice=ap
say "Third."
put card:8 50
say "Fourth."
put card:8 40
"""


def test_each_script_of_a_talk_has_its_own_cluster_whichever_way_you_get_there() -> None:
    async def test(pilot: Pilot[None], app: LabApp) -> None:
        for keys, said, choice, lines in (
            ((), "First.", "cp", ["put card:7 100"]),
            (("j", "4"), "Fourth.", "ap", ["put card:8 50", "put card:8 40"]),
            (("left",), "Third.", "ap", ["put card:8 50"]),
            (("left",), "Second.", "cp", ["put card:7 100", "put card:7 90"]),
            (("right",), "Third.", "ap", ["put card:8 50"]),
        ):
            await pilot.press(*keys)
            await until(pilot, app, lambda lines=lines: lines_done(app) == lines, str(lines))
            await until(pilot, app, lambda: not view_in(app).narration.busy, "the end of the step")
            await shows(pilot, app, said)
            assert app.driver.config.choice == choice

    demo(test, TWO_SCRIPTS)


# -- without a screen ----------------------------------------------------------------------------


def printed(talk: str, *lines: str) -> tuple[bool, str]:
    """Present a talk in the simulator, with this input. Returns whether it passed, and the output."""
    scripts, sink = scripts_in(talk), io.StringIO()
    typed = io.StringIO("".join(f"{line}\n" for line in lines))
    demo = PlainDemo(scripts, sim, typed, sink)
    asyncio.run(demo.run())
    return demo.passed, sink.getvalue()


def test_in_a_plain_demo_the_answer_comes_after_its_lines() -> None:
    passed, output = printed(TALK)
    assert passed
    places = [
        output.index(word) for word in ("QUESTION: One", "[Enter: see", "kill n3", "ANSWER: No", "4 of 4")
    ]
    assert places == sorted(places)


def test_plain_demo_prints_then_lines_in_the_order_in_which_they_ran() -> None:
    _, output = printed('cluster stage=5\nsay "Go."\nthen expect get k via n1 = missing\nthen kill n1\n')
    assert output.index("get k") < output.index("kill n1")
    assert output.count("kill n1") == 1


def test_in_a_plain_demo_a_failed_step_asks_what_to_do() -> None:
    wrong = 'cluster stage=4\nsay "What?"\nexpect get k = a\nsay "End."\n'
    passed, output = printed(wrong, "r", "", "c", "")
    assert not passed
    assert output.count("expected  get k = a") == 2, "once, and after r"
    assert "End." in output
    passed, output = printed(wrong)
    assert not passed
    assert output.endswith("[r: try again, c: skip it, q: quit] \n")


def test_in_a_plain_demo_try_again_repeats_the_step_on_a_new_cluster() -> None:
    once = 'cluster stage=4\nsay "One."\nput k a\nsay "Two."\nput k b\nexpect get k = c\nsay "End."\n'
    passed, output = printed(once, "", "r", "q")
    assert not passed
    assert [output.count(line) for line in ("put k a", "put k b", "2 of 3")] == [1, 2, 2]
    assert REPEATS in output


def test_leaving_a_plain_demo_early_is_no_failure() -> None:
    passed, output = printed(TALK, "q")
    assert passed
    assert "2 of 4" not in output


def test_a_plain_demo_restores_what_you_changed_between_two_steps() -> None:
    passed, output = printed(TALK, "get cart:42", "", "put cart:42 tea", "kill n3", "")
    assert passed, output
    tried, restored = (
        output.index("put cart:42 tea   ok"),
        output.index(f"Changed: n3 and cart:42. {REPEATS}"),
    )
    assert tried < restored < output.index("ANSWER: No")
    assert output.count(REPEATS) == 1, "reading changes nothing"


# -- the demos of the chapters -------------------------------------------------------------------


class Hurried(SimDriver):
    """A simulator that runs as fast as the machine can, and only while a command waits for it."""

    speeds = (*SPEEDS[:-1], 100.0)
    commands = ()

    def do(self, command):
        self.commands = (*self.commands, super().do(command))
        return self.commands[-1]

    def tick(self, elapsed_s):
        return not all(command.done() for command in self.commands) and super().tick(elapsed_s)


async def end_of_the_step(pilot, app) -> None:
    """Wait as long as the simulator goes on. A thousand writes take many seconds on a busy machine."""
    presenter, world = app.talk.presenter, app.talk.driver.world
    began_ms = world.at_ms()
    while presenter.phase == "doing":
        now_ms = world.at_ms()
        assert now_ms - began_ms < 600_000, f"the step never ends:\n{text(app)}"
        await until(
            pilot, app, lambda ms=now_ms: presenter.phase != "doing" or world.at_ms() > ms, "time to pass"
        )


class Slowly(Talk):
    """A demo whose pauses take only simulated time."""

    async def pause(self, seconds: float) -> None:
        assert isinstance(self.driver, SimDriver)
        until_ms = self.driver.world.at_ms() + seconds * 1000
        while self.driver.world.at_ms() < round(until_ms, 3):  # as the world rounds its time
            self.driver.world.run_to(min(until_ms, self.driver.world.at_ms() + 100))
            await asyncio.sleep(0)


@pytest.mark.corpus
@pytest.mark.parametrize(
    "path", sorted(Path("chapters").glob("*/demo.scenario")), ids=lambda path: path.parent.name
)
def test_every_demo_still_works_with_its_pauses(path: Path) -> None:
    def fast(scenario: Scenario) -> WorldDriver[Any]:
        driver = Hurried(SimWorld(config_of(scenario)))
        driver.change_speed(+len(SPEEDS))
        return driver

    async def run() -> None:
        app = app_of(Slowly(scripts_of(int(path.parent.name[:2])), fast))
        try:
            async with app.run_test(size=(80, 24)) as pilot:
                while True:
                    await end_of_the_step(pilot, app)
                    assert app.talk.presenter.failure is None, text(app)
                    if app.talk.presenter.why_not_next():
                        break
                    await pilot.press("right")
        finally:
            await app.shut_down()
        assert app.failure is None, app.failure
        assert app.talk.presenter.at == len(app.talk.presenter.steps) - 1

    asyncio.run(run())


def test_in_ascii_the_arrow_keys_have_names() -> None:
    """The arrows would become question marks, and ? is another key."""

    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "right next", "left back", "? help")
        await pilot.press("question_mark")
        await shows(pilot, app, "right  next ", "left  back ")

    demo(look)


@pytest.mark.parametrize("line", ["show ring", "get k"])
def test_a_line_asks_for_its_picture_even_if_no_time_has_passed_since_the_step(line):
    async def run():
        driver = sim(parse(TALK))
        await driver.start()
        await driver.do_at_once(parse_line("show ring"))
        checkpoint = Checkpoint.now(driver)
        before = checkpoint.asked_to_see()
        await driver.do_at_once(parse_line(line))
        await driver.close()
        return before, checkpoint.asked_to_see()

    assert asyncio.run(run()) == (False, True)


@pytest.mark.parametrize("line", ["show ring", "get k"])
def test_during_a_vote_you_get_the_picture_that_you_ask_for(line):
    async def present(pilot, app):
        await shows(pilot, app, "clockwise", "right arrow: next")
        await pilot.press("right")
        await shows(pilot, app, "right arrow: see")
        assert "clockwise" not in text(app)
        await type_line(pilot, line)
        await shows(pilot, app, "clockwise", "right arrow: see")

    demo(present, TALK.replace("predict", "show ring\npredict"))
