"""The demos of all chapters: every step passes, in both worlds, and the class can see what it is about."""

from __future__ import annotations

import asyncio
from functools import cache, partial
from itertools import pairwise
from pathlib import Path

import pytest
import redis
from click.testing import CliRunner

from kvlab import stages
from kvlab.cli import main
from kvlab.config_check import checked
from kvlab.lab.demo.narration import TEXT_ROWS, narration
from kvlab.lab.demo.screen import compose
from kvlab.lab.demo.scripts import scripts_of
from kvlab.lab.demo.state_machine import CHECKS, Presenter, steps_of
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.tabs.view_model import Narration
from kvlab.script.commands import Delete, Get, Put
from kvlab.script.find_demos import BLACK_FRIDAY, about, chapters_folder, demo, demos
from kvlab.script.parse import Scenario
from kvlab.script.run import config_of, play, run_scenario
from kvlab.script.session import ScriptSession
from kvlab.script.validate import read_scenario
from kvlab.web.publish.demo_pages import page
from kvlab.world.process.supervisor import ProcessWorld
from kvlab.world.world import World
from tests.helpers.seeds import FIRST
from tests.helpers.worlds import failures_on_processes, next_ports, run_in, why
from tests.lab.demo.texts import is_written, narrations
from tests.lab.headless_lab import demo_steps
from tests.lab.legible import DemoProofreader
from tests.lab.sample_events import births, panel, view

STAGES = [stage.number for stage in stages.STAGES]
DEMOS = [*STAGES, BLACK_FRIDAY]
PLAYED = DEMOS if FIRST else STAGES
"""Black Friday takes a minute each time. Outside a sweep, only its command and its generated page play it."""
TALK_S = 15.0
"""Seconds that a presenter talks about one step."""


@cache
def demo_page(stage: int | str) -> list[str]:
    return list(page(stage))


@pytest.mark.long
def test_every_stage_has_a_demo_of_its_own() -> None:
    assert list(demos()) == list(STAGES)
    for number, path in demos().items():
        assert read_scenario(path).cluster.stage == number
        assert about(path).startswith(f"Chapter {number}, ")


@pytest.mark.long
@pytest.mark.parametrize(
    ("stage", "seen"),
    [
        (5, "n2 **butter** · n3 **milk** · n4 **butter**"),  # in the order of the picture, not of the ring
        (5, "allows that: no replica is in both"),
        (10, "n1 (1 in pencil) **100** · n2 **30** · n3 (leader) **30**"),
    ],
)
def test_the_board_shows_what_the_step_is_about_as_the_picture_does(stage: int, seen: str) -> None:
    assert seen in "\n".join(demo_page(stage))


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus(chapter="stage")
@pytest.mark.parametrize("stage", PLAYED)
def test_a_demo_passes_in_the_simulator(stage: int | str) -> None:
    for script in scripts_of(stage):
        assert why(run_in("sim", config_of(script), partial(run_scenario, script))) == ""


@pytest.mark.parametrize("stage", STAGES)
def test_a_demo_says_when_a_request_needs_fewer_replicas_than_usual(stage: int) -> None:
    scenario = read_scenario(demo(stage))
    usual = checked(config_of(scenario))
    for step in steps_of(scenario):
        said = " ".join((*step.texts, step.question, step.answer))
        for command in (line.command for group in step.groups for line in group):
            for name in ("r", "w"):
                needed = getattr(command, name, None)
                if needed is not None and needed < (getattr(usual, name) or usual.n):
                    assert f"{name}={needed}" in said.lower().replace(" = ", "="), command


@pytest.mark.processes
@pytest.mark.corpus
@pytest.mark.parametrize("some", [STAGES[first::3] for first in range(3)])
def test_the_demos_pass_on_real_processes(some: list[int]) -> None:
    scripts = {f"stage {stage}, script {i}": one for stage in some for i, one in enumerate(scripts_of(stage))}
    assert failures_on_processes(scripts) == {}


async def failure(script: Scenario, world: World) -> str:
    """Present a demo, with a pause before each key. Return the line that failed, or ""."""
    presenter, session = Presenter(steps_of(script)), ScriptSession(world)
    while True:
        async for played in play(presenter.groups(), lambda line: session.do(line.command, line.number)):
            if played.failure is not None:
                return str(played.failure)
            presenter.played(played.failure)
        if presenter.why_not_next():
            return ""
        await world.sleep(TALK_S)
        presenter.next()


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus(chapter="stage")
@pytest.mark.parametrize("stage", PLAYED)
def test_a_demo_passes_if_you_talk_between_the_steps(stage: int | str) -> None:
    for script in scripts_of(stage):
        assert run_in("sim", config_of(script), partial(failure, script)) == ""


# -- what the class sees -------------------------------------------------------------------------


@pytest.mark.parametrize("window", [(60, TEXT_ROWS[0]), (120, TEXT_ROWS[1])])
@pytest.mark.parametrize("stage", DEMOS)
def test_all_text_fits_in_ordinary_letters(stage: int | str, window: tuple[int, int]) -> None:
    for one in narrations(stage):
        rows = panel(narration, window, one)
        assert [text for text in (*one.texts, one.question, one.answer) if not is_written(text, rows)] == []


@pytest.mark.parametrize("stage", STAGES)
def test_a_demo_has_6_to_12_steps_and_at_least_2_questions(stage: int) -> None:
    found = steps_of(*scripts_of(stage))
    assert 6 <= len(found) <= 12
    assert sum(bool(step.question) for step in found) >= 2
    assert not found[-1].groups
    assert not found[-1].question
    nodes = checked(config_of(read_scenario(demo(stage)))).nodes
    assert nodes <= 5, "more than five are too small for the last row"


@pytest.mark.parametrize("stage", STAGES)
def test_each_request_of_a_demo_is_checked_before_the_next_one(stage: int) -> None:
    """A request can time out on a busy machine. Then the demo must stop, or it tells a wrong story."""
    for step in steps_of(*scripts_of(stage)):
        for group, after in pairwise((*step.groups, ())):
            if any(isinstance(line.command, Put | Get | Delete) for line in group):
                assert after, f"unchecked: {group[-1].text}"
                assert all(isinstance(line.command, CHECKS) for line in after), f"unchecked: {group[-1].text}"


def test_demo_5_shows_that_the_eggs_are_ok_and_then_that_they_are_gone() -> None:
    """Each one is the last thing on the screen when the demo waits for a key."""
    requests = [
        [line.text for group in step.groups for line in group if "put" in line.text or "get" in line.text]
        for step in steps_of(read_scenario(demo(5)))
    ]
    last = [" ".join(lines[-1].split()) for lines in requests if lines]
    eggs = last.index("put cart:42 eggs via cart:42#2")
    assert last[eggs + 1] == "expect get cart:42 via cart:42#1 = butter"


@pytest.mark.long
def test_demo_2_makes_the_same_two_payments_with_cp_and_with_ap() -> None:
    done = CliRunner().invoke(main, ["demo", "2", "--plain", "--world", "sim"])
    cp, ap = (step for step in done.output.split("QUESTION: ") if "Which payment goes through?" in step)
    for step, outcome in ((cp, "WritesLocked"), (ap, "ok")):
        assert step.partition("ANSWER")[0].count(f"expect result = {outcome}") == 2
    assert done.exit_code == 0


def test_the_footer_of_a_demo_is_one_row_in_the_smallest_window() -> None:
    seen = view(births(), stage=5, tab="cluster", narration=Narration(place=1, of=9))
    rows = compose(seen, (80, 24), Theme()).text()
    assert rows[-1].split()[0] == "→"
    assert "q quit" in rows[-1]


@pytest.mark.long
@pytest.mark.sweep
@pytest.mark.corpus(chapter="stage")
@pytest.mark.parametrize("stage", PLAYED)
def test_the_page_of_a_demo_has_all_texts_in_their_order(stage: int | str) -> None:
    shown = "\n".join(demo_page(stage))
    texts = [
        text
        for step in steps_of(*scripts_of(stage))
        for text in (*step.texts, step.question, step.answer)
        if text
    ]
    places = [shown.index(f":** {text}\n") for text in texts]
    assert places == sorted(places)


def test_the_page_of_demo_5_shows_that_the_eggs_are_ok_and_then_gone() -> None:
    steps = "\n".join(demo_page(5)).split("\n## ")
    eggs = next(i for i, step in enumerate(steps) if "`put cart:42 = eggs` → **eggs: ok**" in step)
    assert "`get cart:42` → **butter**" in steps[eggs + 1]


# -- the command ---------------------------------------------------------------------------------


def test_the_list_names_every_demo() -> None:
    for arguments in ([], ["--list"]):
        done = CliRunner().invoke(main, ["demo", *arguments])
        assert done.exit_code == 0
        assert [line.partition(",")[0] for line in done.output.splitlines()[: len(STAGES)]] == [
            f"Chapter {number}" for number in STAGES
        ]


@pytest.mark.long
@pytest.mark.corpus
def test_black_friday_runs_in_the_simulator_and_shows_a_collapse_and_a_recovery() -> None:
    done = CliRunner().invoke(main, ["demo", BLACK_FRIDAY, "--plain"])
    assert done.exit_code == 0, done.output
    *_, down, _, back = (step.partition("ANSWER")[0] for step in done.output.split("QUESTION: "))
    assert "for customers who have left. Retries add" in down
    assert " 0 a second are served" in " ".join(down.split())
    assert "No server is full" in back


def test_black_friday_refuses_pieces() -> None:
    done = CliRunner().invoke(main, ["demo", BLACK_FRIDAY, "--mine"])
    assert (done.exit_code, "Leave out --mine" in done.output) == (2, True)


def test_without_a_terminal_a_demo_says_what_to_do_instead() -> None:
    done = CliRunner().invoke(main, ["demo", "4"])
    assert done.exit_code == 1
    assert "--plain" in done.output


def test_a_demo_takes_plain_like_the_lab() -> None:
    done = CliRunner().invoke(main, ["demo", "1", "--plain", "--world", "sim"], input="q\n")
    assert done.exit_code == 0, done.output
    assert "1 of " in done.output


@pytest.mark.processes
def test_a_demo_serves_redis_clients_on_its_port_also_after_it_has_begun_again(monkeypatch) -> None:
    port, start, answers = next_ports(), ProcessWorld.start, []

    async def start_and_ping(world: ProcessWorld) -> None:
        await start(world)
        with redis.Redis("127.0.0.1", port) as client:
            answers.append(await asyncio.to_thread(client.ping))

    monkeypatch.setattr(ProcessWorld, "start", start_and_ping)
    done = CliRunner().invoke(main, ["demo", "1", "--plain", "--port", str(port)], input="kill n1\n\nq\n")
    assert (done.exit_code, answers) == (0, [True, True]), done.output


@pytest.mark.parametrize(
    ("options", "error"),
    [("--port 7001 --world sim", "The simulator has no ports"), ("--port 80", "a port must be 1024 to")],
)
def test_a_demo_refuses_a_port_that_it_cannot_use(options: str, error: str) -> None:
    done = CliRunner().invoke(main, f"demo 1 --plain {options}")
    assert (done.exit_code, error in done.output) == (2, True), done.output


def test_an_unknown_demo_is_refused_with_a_list_of_demos() -> None:
    done = CliRunner().invoke(main, ["demo", "12"])
    assert done.exit_code == 2
    assert "There are 1, 2, 3, 4, 5, 6, 7, 8, 9" in done.output


def test_demos_are_found_inside_a_wheel(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    inside = tmp_path / "kvlab" / "chapters" / "03_ring"
    inside.mkdir(parents=True)
    (inside / "demo.scenario").write_text("# Stage 3\ncluster stage=3\n", encoding="utf-8")
    monkeypatch.setattr(
        "kvlab.script.find_demos.__file__", str(tmp_path / "kvlab" / "script" / "find_demos.py")
    )
    monkeypatch.setattr("kvlab.script.find_demos.chapters_folder", chapters_folder.__wrapped__)  # it's cached
    assert demos() == {3: inside / "demo.scenario"}


@pytest.mark.long
def test_demo_10_shows_the_old_leader_as_a_follower_when_it_says_so() -> None:
    ends = [step for said, step in demo_steps(10, DemoProofreader) if "and follows" in said]
    assert [step.servers[0].node.role for step in ends] == ["follower"]


@pytest.mark.long
@pytest.mark.parametrize(("stage", "last_seen", "old"), [(5, "milk", "butter"), (8, "butter: ok", "bread")])
def test_the_class_votes_on_an_old_read_with_r_and_w_of_2(stage: int, last_seen: str, old: str) -> None:
    steps = "\n".join(demo_page(stage)).split("\n## ")
    [(before, vote)] = [pair for pair in pairwise(steps) if "**Ask:** R = W = 2" in pair[1]]
    assert f"→ **{last_seen}**" in before
    assert f"`get cart:42` → **{old}**" in vote
