"""The plain lab: one sentence per event, and commands from the input."""

from __future__ import annotations

import asyncio
import io
import os
import signal
import subprocess
import sys
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.lab.crash_report import LabCrashed
from kvlab.lab.drivers.piped_input import ScriptedDriver
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.plain_text import Narrator, Plain, run_plain
from kvlab.messages import NodeId, OpId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import Delivered, OpEnded, OpStarted, Sent, Stored
from kvlab.world.sim import SimWorld
from tests.helpers.nohup import nohup
from tests.lab.headless_lab import Reader
from tests.lab.sample_events import KEY, births, config, put

pytestmark = pytest.mark.long


def printed(*lines: str, stage: int = 4) -> list[str]:
    """Run these commands. Return what the lab prints, without the times."""
    sink = io.StringIO()
    plain = Plain(ScriptedDriver(SimWorld(config(stage))), io.StringIO("\n".join(lines)), sink)
    asyncio.run(plain.run())
    return [line.partition(" s: ")[2] or line for line in sink.getvalue().splitlines()]


def test_each_important_event_is_one_sentence() -> None:
    lines = printed("put k 1 via n1", ":kill n3", "", "# a comment", "get k via n1")
    assert "n1, n2, n3, n4 and n5 are up." in lines
    assert [line for line in lines if line.startswith("n3 is dead")]
    assert [line for line in lines if line.startswith("Ann gets 1 for k")]
    assert not [line for line in lines if "comment" in line]


def test_piped_lines_give_the_same_run_on_a_busy_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    def output() -> str:
        typed = "put k 1\nkill n2\nwait 2s\nget k\nnext\nnext\n"
        return CliRunner().invoke(main, "lab 7 --world sim --plain", input=typed).output

    usual = output()
    assert "Ann gets 1 for k" in usual
    busy = SimpleNamespace(monotonic=count().__next__, perf_counter=count().__next__)  # a second per reading
    monkeypatch.setattr("kvlab.lab.plain_text.time", busy)
    monkeypatch.setattr("kvlab.lab.drivers.piped_input.time", busy)
    assert output() == usual


def test_links_that_slow_down_at_the_same_time_get_one_sentence() -> None:
    lines = printed("slow n1 300ms")
    assert lines.count("From now on, messages to or from n1 take 300 ms longer.") == 1


def test_links_that_recover_at_the_same_time_get_one_sentence() -> None:
    lines = printed("slow n1 300ms", "slow n1 0ms", "wait 10ms", "slow n2 40ms")
    assert not [line for line in lines if "still slow" in line]
    assert lines.count("The network is fast again.") == 1
    assert lines[-1] == "From now on, messages to or from n2 take 40 ms longer."


def test_a_mistake_is_explained_and_the_next_commands_still_run() -> None:
    lines = printed("kil n1", "kill n9", "hold", "expect get k = 1", "put k 2", "help kill")
    assert [line for line in lines if "The nearest is `kill`" in line]
    assert [line for line in lines if "there is no node 'n9'" in line]
    assert "hold: only the lab on a screen can do that." in lines
    assert [line for line in lines if line.startswith("get k = 1: no, found missing")]
    assert [line for line in lines if line.startswith("Saved in") and line.endswith("have 2.")]
    assert "Kills a node's process immediately (SIGKILL). Data that was only in memory is lost." in lines


def test_a_question_in_a_mistake_keeps_its_own_end() -> None:
    assert any("Did you mean ttl? Usage: put" in line for line in printed("put k v tll=3s"))


def test_a_write_names_replicas_that_report_after_its_end() -> None:
    """Each process reports its own events, so those of the coordinator can come first."""
    events = sorted([*births(), *put()], key=lambda event: (event.at_ms >= 300, event.node != "n1"))
    assert isinstance(events[-1], Stored | Sent)  # after the write has ended
    model, narrator, lines = Model(config()), Narrator(), list[str]()
    for event in events:
        model.apply(event)
        lines += narrator.take(model, event)
    assert not [line for line in lines if "Saved" in line]
    assert "n2, n3 and n4 have milk" in narrator.rest()[-1]


def test_a_sentence_is_about_the_operation_of_its_event() -> None:
    """A replica can report a message before we hear from the coordinator that sent it."""
    n3, n4, early, late = NodeId("n3"), NodeId("n4"), OpId("n4.0.1"), OpId("n1.0.1")
    started = OpStarted(301.0, n4, early, "put", b"tea", b"1")
    events = [
        *put()[:2],
        Delivered(302.0, n3, "n4.0.11", n4, "Keep", early),
        OpEnded(304.0, NodeId("n1"), late, "put", KEY, "ok", 4.0),
        started,
    ]
    model, narrator, lines = Model(config()), Narrator(), list[str]()
    for event in [*births(), *events]:
        model.apply(event)
        lines += narrator.take(model, event)
    said = [line.partition(" s: ")[2] for line in (*lines, *narrator.rest())][-3:]
    assert said[0] == "Ann asks n1 to store milk."
    assert said[1] == "Ann asks n4 to store 1."
    assert "milk" in said[2]


class Terminal(io.StringIO):
    """Output that looks like a terminal."""

    def isatty(self) -> bool:
        return True


def test_a_terminal_wraps_sentences_between_words(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "60")
    sink = Terminal()
    asyncio.run(Plain(SimDriver(SimWorld(config(4))), io.StringIO(""), sink).run())
    lines = sink.getvalue().splitlines()
    assert "help lists all commands, save FILE saves what you did, and" in lines
    assert max(map(len, lines)) <= 60
    assert any(
        line.endswith("saves what you did, and quit ends the cluster.") for line in printed()
    )  # a pipe


def test_quit_ends_the_lab_before_the_input_does() -> None:
    assert not [line for line in printed("quit", "put k 1") if "to store 1" in line]


def test_a_plain_lab_can_save_a_script(tmp_path: Path) -> None:
    path = tmp_path / "mine.scenario"
    assert f"1 line saved. Repeat them with: kvlab run {path}" in printed("put k 1", f"save {path}")
    assert "put k 1" in path.read_text()


def test_an_unexpected_error_leaves_a_report(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    class Broken(SimDriver):
        def tick(self, elapsed_s: float) -> bool:
            raise ValueError("a bug")

    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    with pytest.raises(LabCrashed, match="ValueError: a bug"):
        asyncio.run(run_plain(Plain(Broken(SimWorld(config())), io.StringIO("wait 10s\n"), io.StringIO())))
    assert "in tick" in next((tmp_path / "kvlab").glob("crash-*.txt")).read_text()


def test_closed_output_ends_the_lab() -> None:
    class Deaf(io.StringIO):
        def write(self, text: str) -> int:
            raise BrokenPipeError

    plain = Plain(SimDriver(SimWorld(config())), io.StringIO("put k 1\n"), Deaf())
    asyncio.run(plain.run())
    assert isinstance(plain.output_error, BrokenPipeError)


@pytest.mark.processes
def test_a_lab_that_nohup_started_goes_on_after_a_hang_up(tmp_path):
    command = [sys.executable, "-m", "kvlab", "lab", "1", "--plain", "--world", "sim"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    environment = {**os.environ, "XDG_STATE_HOME": str(tmp_path)}
    with nohup(), subprocess.Popen(command, env=environment, **pipes) as lab:
        assert any("n1 is up" in line for line in lab.stdout)
        lab.send_signal(signal.SIGHUP)
        said, _ = lab.communicate("wait 100ms\nput k 1\n", timeout=30)
    assert "n1 has 1 in its memory" in said


def test_next_takes_the_tour_with_the_sentences_of_the_picture():
    with Reader(
        7, timeout_ms=500, vnodes=config(7).vnodes, gossip_ms=50, suspect_ms=150, fail_ms=300
    ) as reader:
        offers = [reader.enter() for _ in range(4)]
    sink = io.StringIO()
    asyncio.run(Plain(SimDriver(SimWorld(reader.model.config)), io.StringIO("next\n" * 4), sink).run())
    assert f"Type next for step 1 of 8: {offers[1].text}" in sink.getvalue()
    (killed,) = (text for text in reader.said if " is dead" in text)
    assert killed in sink.getvalue()


def test_a_byte_that_is_not_utf8_is_explained_and_the_next_line_runs():
    source = io.TextIOWrapper(io.BytesIO(b"put caf\xe9 1\n\xff\nhelp \xe9\nput k 2\n"), "utf-8")
    sink = io.TextIOWrapper(output := io.BytesIO(), "utf-8")
    asyncio.run(asyncio.wait_for(Plain(SimDriver(SimWorld(config(1, nodes=1))), source, sink).run(), 60))
    said = output.getvalue().decode()
    assert "UTF-8" in said
    assert "n1 has 2" in said


@pytest.mark.parametrize(("keys", "key"), [("reads=0% keys=1", "key:1"), ("fill=cart:", "cart:1")])
def test_a_load_gets_one_line_and_a_read_of_one_of_its_keys_another(keys, key):
    lines = printed(f"load 100/s for 200ms {keys}", f"get {key}")
    assert sum("asks" in line for line in lines) == 1
    assert [line.split()[0] for line in lines[-3:]] == ["load", "Ann", "Ann"]
    assert not [line for line in lines if line.startswith("Saved")]


def test_a_copy_that_arrives_in_the_background_gets_its_sentence():
    lines = printed("put k 1", "kill n3", "restart n3", "wait until k at n3 = 1", stage=2)
    assert [line for line in lines if line.startswith("n3 was behind, so")]


def test_a_write_is_told_after_a_replica_that_reports_late_even_if_another_begins():
    end_ms = max(event.at_ms for event in put())
    events = [*put(), OpStarted(end_ms + 1, NodeId("n2"), OpId("n2.0.1"), "get", b"other")]
    model, narrator, lines = Model(config()), Narrator(), []
    for event in [*births(), *sorted(events, key=lambda event: isinstance(event, Stored))]:
        lines += narrator.take(model, event)
    assert [line for line in (*lines, *narrator.rest()) if "n2, n3 and n4 have milk" in line]


def test_a_line_as_ann_has_the_context_of_the_lines_without_a_name() -> None:
    siblings = ("put cart:42 milk", "put cart:42 eggs as ben", "get cart:42 via n2")
    lines = printed(*siblings, "put cart:42 tea as ann", "get cart:42", stage=6)
    assert [line for line in lines if line.startswith("Ann gets tea")]


def test_a_line_without_a_name_has_anns_context_at_any_server() -> None:
    lines = printed("put cart:42 milk", "get cart:42", "put cart:42 eggs via n2", "get cart:42", stage=6)
    assert [line for line in lines if line.startswith("Ann gets eggs")]
    assert not [line for line in lines if "hadn't seen" in line]


def test_an_answer_that_was_not_checked_says_so() -> None:
    lines = printed("get cart:42", "put cart:42 milk ttl=1m", "kill n1", "restart n1", "get cart:42", stage=1)
    assert ["couldn't check" in line for line in lines if line.startswith("Ann gets")] == [False, True]
