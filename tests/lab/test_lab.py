"""The lab under Textual's Pilot, mostly on the simulator."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path

import msgspec
import psutil
import pytest
from textual.pilot import Pilot

from kvlab.course.pieces import loader
from kvlab.errors import UserError
from kvlab.lab.app import LabApp, run_lab
from kvlab.lab.crash_report import LabCrashed
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.live import LiveDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.script.commands import USAGE, Wait
from kvlab.script.help import OVERVIEW
from kvlab.script.parse import parse_line
from kvlab.script.validate import read_scenario
from kvlab.trace.recording import Recorder, Recording
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.sim import SimWorld
from tests.lab.pilot import (
    did,
    ended,
    everything,
    lab,
    lines_done,
    paste,
    scroll_up,
    shows,
    sim,
    text,
    type_line,
    until,
    view_in,
)
from tests.lab.sample_events import config

pytestmark = pytest.mark.long


def test_keys_write_read_kill_and_cut() -> None:
    async def keys(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("w")
        await ended(pilot, app, "put", "milk")
        await pilot.press("k")
        await shows(pilot, app, "kill which node? 1 2 3 4 5")
        await pilot.press("3")
        await shows(pilot, app, "4/5 up")
        await pilot.press("g")
        await ended(pilot, app, "get", "milk")
        await pilot.press("r", "3")
        await shows(pilot, app, "5/5 up")
        await pilot.press("p")
        await shows(pilot, app, "CUT", "h heal")
        await pilot.press("h")
        await shows(pilot, app, "p cut")
        await pilot.press("7", "z", "2")
        await shows(pilot, app, "‖ paused", "pause n2")
        await pilot.press("z", "2")
        await shows(pilot, app, "resume n2")
        await pilot.press("s", "5")
        await shows(pilot, app, "LINKS of n5: 500 ms")

    lab(keys, first_put=False)


def test_keys_add_and_remove_nodes() -> None:
    async def change(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("a")
        await shows(pilot, app, "6/6 up")
        await until(pilot, app, lambda: len(app.driver.transcript) == 1, "the end of the command")
        await pilot.press("x", "6")
        await shows(pilot, app, "5/5 up")

    lab(change, first_put=False)


def test_a_key_that_does_not_work_says_why() -> None:
    async def refuse(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("r")
        await shows(pilot, app, "r (restart) doesn't work now: no node is dead")
        await pilot.press("k", "9")
        await shows(pilot, app, "kill n9: that's not possible. Choose one of 1 2 3 4 5")
        await pilot.press("k", "escape", "1", "w")
        await ended(pilot, app, "put")
        assert "5/5 up" in text(app)

    lab(refuse, first_put=False)


def test_the_command_line_runs_commands_and_explains_mistakes() -> None:
    async def type_lines(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await type_line(pilot, "put k wkqx via n2")
        await ended(pilot, app, "put", "wkqx")
        await type_line(pilot, "expect get k = wkqx")
        await shows(pilot, app, "expect get k = wkqx: yes")
        await type_line(pilot, "expect get k = other")
        await shows(pilot, app, "no, found wkqx")
        await type_line(pilot, "kil n1")
        await shows(pilot, app, "The nearest is `kill`")
        await type_line(pilot, "kill n77")
        await shows(pilot, app, "there is no node 'n77'")
        await pilot.press("colon", "up", "up", "up", "up", "enter")
        await until(pilot, app, lambda: "expect get k = wkqx: yes" in text(app), "the old line, done again")

    lab(type_lines, first_put=False)


def test_fast_typing_goes_into_the_line_that_the_first_key_opened(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """On a busy machine, several keys arrive at once. With `focus()`, this test failed."""

    async def at_once(*_: float) -> None:
        pass

    async def typing(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        monkeypatch.setattr("textual.app.wait_for_idle", at_once)
        await type_line(pilot, "put k a:b")
        await type_line(pilot, "put q c")
        await pilot.press("colon", "x", "escape", "g")
        await until(pilot, app, lambda: len(lines_done(app)) == 3, "three lines")
        get, *puts = sorted(lines_done(app))
        assert puts == ["put k a:b", "put q c"]
        assert get.startswith("get ")  # of the key on the screen, and the picture may not have the writes yet

    lab(typing, first_put=False)


LONG = "putt k " + " ".join(f"value-{i}" for i in range(40))


def test_v_shows_a_long_notice_in_full() -> None:
    async def read(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await paste(pilot, LONG)
        await pilot.press("enter")
        await shows(pilot, app, "value-1 ", "… (v: all)")
        assert "Usage: put" not in text(app)
        await pilot.press("v")
        await shows(pilot, app, "WHAT THE LAB SAID", "Usage: put KEY VALUE")
        app.say("Said while you read.")
        await shows(pilot, app, "WHAT THE LAB SAID", "Said while you read.")
        await pilot.press("v")
        await until(pilot, app, lambda: "WHAT THE LAB SAID" not in text(app), "the panels to be back")
        await pilot.press("v", "escape")
        await until(pilot, app, lambda: "WHAT THE LAB SAID" not in text(app), "the panels to be back")

    lab(read, size=(80, 24), first_put=False)


def test_help_lists_all_commands_and_explains_each() -> None:
    async def read(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await type_line(pilot, "help")
        await shows(pilot, app, "LINES YOU CAN TYPE")
        page = "".join(text(app).split())
        assert [usage for usage in OVERVIEW.values() if "".join(usage.split()) not in page] == []
        assert USAGE.keys() - OVERVIEW.keys() == {"cluster", "message"}
        await type_line(pilot, "help put")
        await shows(pilot, app, "HELP ON put", "put KEY VALUE [via NODE]", "Writes a value")
        await type_line(pilot, "help putt")
        await shows(pilot, app, "help putt: there is no command putt. The nearest is `put`")
        await pilot.press("escape")
        await until(pilot, app, lambda: "HELP ON" not in text(app), "the picture")
        assert len(app.driver.model.log) == 1  # only the start of the cluster: help isn't a command for it

    lab(read, size=(80, 24), first_put=False)


def test_a_refused_command_is_marked_in_the_script() -> None:
    async def refuse(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("k", "2")
        await shows(pilot, app, "4/5 up")
        await pilot.press("7")
        await type_line(pilot, "kill n2")
        await shows(pilot, app, "cannot kill n2: it is dead", "kill n2  ✗ not done")

    lab(refuse, first_put=False)


def test_a_paused_simulator_goes_on_step_by_step() -> None:
    async def step(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("2", "space")
        await shows(pilot, app, "SIM step", "PAUSED")
        await pilot.press("w")
        await did(pilot, app, "put cart:42 milk")
        steps = app.driver.moment().steps
        while not view_in(app).op.outcome:
            await pilot.press("n")
            steps += 1
            await shows(pilot, app, f"SIM step {steps} PAUSED")
        await pilot.press("space")
        await until(pilot, app, lambda: "PAUSED" not in text(app), "time going on")

    lab(step, first_put=False)


def test_a_crashed_simulation_stops_and_the_lab_says_why() -> None:
    class Broken(SimDriver):
        broken = False

        def tick(self, elapsed_s: float) -> bool:
            if self.broken and not self.paused:
                raise ValueError("a bug of the world")
            return super().tick(elapsed_s)

    driver = Broken(SimWorld(config()))

    async def fail(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        driver.broken = True
        await shows(pilot, app, "The simulation stopped: ValueError: a bug of the world", "PAUSED")

    lab(fail, driver, first_put=False)


def test_stage_1_shows_its_only_node_and_its_keys() -> None:
    async def hashmap(pilot: Pilot[None], app: LabApp) -> None:
        await ended(pilot, app, "put", "milk")
        assert "p cut" not in text(app)
        await pilot.press("p")
        await shows(pilot, app, "is one node: there is no network")
        await pilot.press("4")
        await shows(pilot, app, "4 (messages) doesn't work now", "sends no messages")
        await pilot.press("k", "1")
        await shows(pilot, app, "0/1 up")
        await pilot.press("w")
        await shows(pilot, app, "no node is up. Press r to restart one")
        await pilot.press("r", "1")
        await shows(pilot, app, "1/1 up")
        await pilot.press("z", "1")
        await shows(pilot, app, "0/1 up")
        await pilot.press("w")
        await shows(pilot, app, "no node is up. Press z to resume one")

    lab(hashmap, sim(1, 1))


def test_you_can_look_at_earlier_operations() -> None:
    async def leaf(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("2")
        for value in ("milk", "milk,bread"):
            await pilot.press("w")
            await ended(pilot, app, "put", value)
        await pilot.press("left_square_bracket")
        await shows(pilot, app, "1/2")
        await pilot.press("right_square_bracket")
        await shows(pilot, app, "2/2")
        await pilot.press("left_square_bracket", "w")
        await shows(pilot, app, "3/3")

    lab(leaf, first_put=False)


def test_help_shows_every_key_at_every_size() -> None:
    async def read(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("question_mark")
        await shows(pilot, app, "Kill a server", "?: all keys")
        await pilot.press("question_mark")
        await pilot.resize_terminal(50, 10)
        await shows(pilot, app, "needs 60 columns")
        await pilot.resize_terminal(120, 40)
        await shows(pilot, app, "end all servers, and quit", "lose a message")

    lab(read, size=(80, 24), first_put=False)


def test_a_number_answers_an_open_question_before_it_opens_a_tab() -> None:
    async def leaf(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up", "1 cluster  2 operation")
        await pilot.press("3")
        await shows(pilot, app, "DATA")
        await pilot.press("k", "2")
        await shows(pilot, app, "4/5 up", "DATA")
        await pilot.press("6")
        await shows(pilot, app, "kvlab/stages/s04_replication.py")
        await pilot.press("m")
        await shows(pilot, app, "OPERATION")
        await pilot.press("m")
        await shows(pilot, app, "kvlab/stages/s04_replication.py")
        await pilot.press("7")
        await shows(pilot, app, "NODE STATE")

    lab(leaf, first_put=False)


def test_the_palette_does_the_same_as_the_key() -> None:
    async def choose(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("ctrl+p", *"kill")
        await until(pilot, app, lambda: "kill a server" in everything(app), "what is found")
        await until(pilot, app, lambda: "after (.)" not in everything(app), "nothing else to be found")
        await pilot.press("enter")
        await shows(pilot, app, "kill which node? 1 2 3 4 5")
        await pilot.press("2")
        await shows(pilot, app, "4/5 up")

    lab(choose, first_put=False)


def test_keys_change_the_speed_of_the_simulator() -> None:
    async def change(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("minus", "minus")
        await shows(pilot, app, "0.25 simulated seconds per second", " x0.25 ")
        await pilot.press("plus", "plus", "plus")
        await shows(pilot, app, "2 simulated seconds per second", " x2 ")

    lab(change, first_put=False)


def test_escape_closes_the_help_and_a_question() -> None:
    async def leave(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("question_mark")
        await shows(pilot, app, "Kill a server")
        await pilot.press("escape")
        await until(pilot, app, lambda: "Kill a server" not in text(app), "the picture")
        await pilot.press("k")
        await shows(pilot, app, "kill which node?")
        await pilot.press("escape")
        await until(pilot, app, lambda: "which node?" not in text(app), "no question")

    lab(leave, first_put=False)


def test_q_closes_a_question_and_not_the_lab() -> None:
    async def leave(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("k")
        await shows(pilot, app, "kill which node?", "(Esc or q: none)")
        await pilot.press("q")
        await until(pilot, app, lambda: "which node?" not in text(app), "no question")
        assert app.is_running
        await pilot.press("k", "2")
        await shows(pilot, app, "4/5 up")

    lab(leave, first_put=False)


def test_a_run_can_be_recorded(tmp_path: Path) -> None:
    path = tmp_path / "run.kvlab"
    driver = sim()

    async def write(pilot: Pilot[None], app: LabApp) -> None:
        await ended(pilot, app, "put")

    app = lab(write, driver, recorder=Recorder(path, config(), "sim"))
    assert len(list(Recording(path))) >= app.driver.model.count


def test_a_cluster_that_cannot_start_ends_the_lab_with_a_reason(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))

    class Broken(SimDriver):
        async def start(self) -> str:
            raise OSError("no more processes")

    async def run() -> None:
        await run_lab_headless(LabApp(Broken(SimWorld(config())), Theme()))

    with pytest.raises(LabCrashed, match="OSError: no more processes"):
        asyncio.run(run())
    assert "in start" in next((tmp_path / "kvlab").glob("crash-*.txt")).read_text()


def test_an_error_with_an_explanation_is_not_a_crash() -> None:
    class Taken(SimDriver):
        async def start(self) -> str:
            raise UserError("port 7001 is taken")

    async def run() -> None:
        await run_lab_headless(LabApp(Taken(SimWorld(config())), Theme()))

    with pytest.raises(UserError, match="port 7001 is taken"):
        asyncio.run(run())


async def run_lab_headless(app: LabApp) -> None:
    """`run_lab`, without a terminal."""
    run_async = app.run_async

    async def headless(**_: object) -> None:
        await run_async(headless=True)

    app.run_async = headless  # type: ignore[method-assign]  # as run_test does
    await run_lab(app)


def test_save_writes_a_script_and_never_replaces_another_file(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)  # with a long path, its length would decide where the notices wrap
    path = Path("mine.scenario")

    async def save(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("ctrl+s")
        await shows(pilot, app, "^s (save) doesn't work now: you haven't done anything yet")
        await pilot.press("w")
        await ended(pilot, app, "put")
        await type_line(pilot, "kill n9")
        await pilot.press("ctrl+s", *str(path), "enter")
        await shows(pilot, app, "1 line saved. Repeat them with: kvlab run ")
        await type_line(pilot, f"save {path}")
        await shows(pilot, app, "already exists. To replace it, type save! ")
        await pilot.press("k", "3")
        await shows(pilot, app, "4/5 up")
        await type_line(pilot, f"save! {path}")
        await shows(pilot, app, "2 lines saved")
        await type_line(pilot, "save")
        await shows(pilot, app, "expected the name of a file")

    lab(save, size=(200, 60), first_put=False)
    assert [str(command) for command in read_scenario(path).commands if not isinstance(command, Wait)] == [
        "cluster stage=4 vnodes=8 timeout=1500ms", "put cart:42 milk", "kill n3"
    ]  # fmt: skip


def test_actions_without_a_command_can_be_typed_too() -> None:
    async def type_words(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await type_line(pilot, "show code")
        await shows(pilot, app, "kvlab/stages/s04_replication.py")
        await type_line(pilot, "hold")
        await shows(pilot, app, "PAUSED")
        await type_line(pilot, "earlier")
        await shows(pilot, app, "there is no other operation yet")
        await type_line(pilot, "help lab")
        await shows(pilot, app, "IN THE LAB YOU CAN ALSO TYPE", "save FILE: save everything you did")
        await type_line(pilot, "quit")
        await until(pilot, app, lambda: not app.is_running, "the end")

    lab(type_words, first_put=False)


@pytest.mark.processes
def test_real_processes_keep_running_while_you_look_back() -> None:
    world = ProcessWorld(config())
    seen: list[int] = []

    async def watch(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await ended(pilot, app, "put", "milk")
        seen.extend(node.pid for node in app.driver.model.nodes.values())
        await pilot.press("space", "w")
        await shows(pilot, app, "w (write) doesn't work now: you are looking at the past")
        await app.driver.do(parse_line("put cart:42 bread"))  # as another client would
        await until(
            pilot, app, lambda: "PAUSED +" in text(app) and "PAUSED +0" not in text(app), "events missed"
        )
        assert "bread" not in text(app).rpartition("n1")[0]
        await pilot.press("space")
        await ended(pilot, app, "put", "bread")
        await shows(pilot, app, "real processes", "bread")
        await pilot.press("k", "3")
        await shows(pilot, app, "4/5 up")
        await pilot.press("g")
        await ended(pilot, app, "get", "bread")

    lab(watch, LiveDriver(world))
    assert len(seen) == 5
    assert os.getpid() not in seen
    assert not [pid for pid in seen if psutil.pid_exists(pid)]


def test_keys_go_through_the_events_of_an_operation() -> None:
    async def walk(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("comma")
        await shows(pilot, app, ", (before) doesn't work now: only tabs 2 and 6 show events")
        await pilot.press("w")
        await ended(pilot, app, "put")
        await pilot.press("2")
        await shows(pilot, app, "ANSWERED", "the client hears ok", "WHAT HAPPENED")
        op = view_in(app).op
        assert op is not None
        for _ in op.events:
            await pilot.press("comma")
        await until(pilot, app, lambda: chosen_row(app).endswith("gets the request"), "the first event")
        await pilot.press("full_stop")
        await until(pilot, app, lambda: "→ n3  Keep" in chosen_row(app), "the second event")
        await pilot.press("6")
        await shows(pilot, app, "kvlab/stages/s04_replication.py", "ReplicationNode.put", "is sent from here")
        assert "async for replica, answer in self.transfer.ask" in chosen_row(app)
        await pilot.press("g")
        await shows(pilot, app, "get cart:42", "answers: ok")
        await pilot.press("left_square_bracket")
        await shows(pilot, app, "put cart:42 = milk")
        assert view_in(app).chosen == -1  # of another operation, its last event

    lab(walk, first_put=False)


def test_the_code_tab_shows_your_own_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    path = tmp_path / "quorum.py"
    solution = loader.chapter(5).file("solution.py").read_text(encoding="utf-8")
    path.write_text(f"# wkqx\n{solution}", encoding="utf-8")
    own = SimDriver(SimWorld(msgspec.structs.replace(config(5), own_code=loader.own_code(5, path))))

    async def look(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up", "your quorum.py")
        await pilot.press("6")
        await shows(pilot, app, "quorum.py", "# wkqx")
        await pilot.press("w")
        await shows(pilot, app, "CODE  quorum.py  line", "QuorumNode.write")

    lab(look, own, first_put=False)


def test_a_restarted_node_runs_your_new_code(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    path = tmp_path / "quorum.py"
    piece = loader.chapter(5)
    path.write_text(piece.file("quorum.py").read_text(encoding="utf-8"), encoding="utf-8")
    own = SimDriver(SimWorld(msgspec.structs.replace(config(5), own_code=loader.own_code(5, path))))

    async def fix(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("6", "w")
        await shows(pilot, app, "is not written yet", "then k and r to load it.")
        path.write_text(f"# wkqx\n{piece.file('solution.py').read_text(encoding='utf-8')}", encoding="utf-8")
        await pilot.press("k", "1")
        await shows(pilot, app, "4/5 up")
        await pilot.press("r", "1")
        await shows(pilot, app, "5/5 up")
        await pilot.press("w", "6")
        await ended(pilot, app, "put")
        await shows(pilot, app, "CODE  quorum.py  line", "QuorumNode.write")
        assert "wkqx" in str(view_in(app).source)

    lab(fix, own, first_put=False)


def chosen_row(app: LabApp) -> str:
    """Return the marked row, without the list next to it."""
    marked = [line for line in text(app).splitlines() if line.startswith("▶")]
    assert len(marked) == 1, text(app)
    return marked[0].split("│")[0].strip()


def test_stage_1_has_operations_and_code_too() -> None:
    async def alone(pilot: Pilot[None], app: LabApp) -> None:
        await ended(pilot, app, "put")
        await pilot.press("2")
        await shows(pilot, app, "n1  itself", "No other node was asked", "stores milk")
        await pilot.press("6")
        await shows(pilot, app, "s01_hashmap.py", "HashmapNode.put")
        await pilot.press("g")
        await shows(pilot, app, "HashmapNode.get", "answers: ok")

    lab(alone, driver=sim(1, 1))


def test_the_mouse_opens_tabs_presses_keys_and_scrolls() -> None:
    async def clicks(pilot: Pilot[None], app: LabApp) -> None:
        await ended(pilot, app, "put")
        rows = text(app).splitlines()
        await pilot.click(offset=(rows[1].index("operation") + 3, 1))
        assert app.controls.tab == "operation"
        events = view_in(app).op
        assert events is not None
        scroll_up(app)
        await until(pilot, app, lambda: view_in(app).chosen == len(events.events) - 2, "the event before")
        y = next(y for y, row in enumerate(rows) if "w write" in row)
        await pilot.click(offset=(rows[y].index("kill") + 1, y))
        await shows(pilot, app, "kill which node?")
        await pilot.click(offset=(5, 10))  # nothing is there
        assert app.controls.tab == "operation"
        await pilot.press("escape")
        await type_line(pilot, "put tea:1 x")
        await pilot.press("3")
        await shows(pilot, app, "2 keys")
        chosen = view_in(app).key
        scroll_up(app)
        await until(pilot, app, lambda: view_in(app).key != chosen, "the key before")

    lab(clicks)


def test_in_ascii_the_palette_is_ascii_too() -> None:
    async def search(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("ctrl+p")
        await until(pilot, app, lambda: "add a server (a)" in everything(app), "the palette")
        assert everything(app).isascii()
        await pilot.press(*"kill")
        await until(pilot, app, lambda: "after (.)" not in everything(app), "what was searched for")
        assert "kill a server (k)" in everything(app)
        assert everything(app).isascii()

    lab(search, size=(80, 24), theme=Theme(ascii=True))


def test_commands_typed_early_run_once_the_nodes_are_up() -> None:
    async def early(pilot: Pilot[None], app: LabApp) -> None:
        # What is typed before the lab has the terminal ends with a line feed.
        await type_line(pilot, "put k early", enter="ctrl+j")
        await type_line(pilot, "get k")
        await shows(pilot, app, "get k: this will run as soon as the nodes are up.")
        driver.may_start.set()
        await ended(pilot, app, "get", "early")
        assert lines_done(app) == ["put k early", "get k"]  # and not the lab's own first put

    class Late(SimDriver):
        may_start = asyncio.Event()

        async def start(self) -> str:
            await self.may_start.wait()
            return await super().start()

    driver = Late(SimWorld(config()))
    lab(early, driver)


def test_pasted_commands_run_one_after_the_other() -> None:
    async def pasting(pilot: Pilot[None], app: LabApp) -> None:
        await shows(pilot, app, "5/5 up")
        await pilot.press("colon")
        await paste(pilot, "put k 1\nslow n1 20ms\n\nput k 2\nget k")
        await ended(pilot, app, "get", "2")
        await pilot.press("escape")
        await paste(pilot, "get ")  # opens the line
        await pilot.press("q", "enter")
        await did(pilot, app, "get q")
        done = ["put k 1", "slow n1 20ms", "put k 2", "get k", "get q"]
        assert lines_done(app) == done

    lab(pasting, first_put=False)
