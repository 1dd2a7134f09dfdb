"""The guard ends a reader's code that never returns, and names its line."""

from __future__ import annotations

import time
from itertools import count
from pathlib import Path
from types import ModuleType

import pytest

from kvlab.config import ClusterConfig
from kvlab.course.pieces import loader
from kvlab.errors import Outcome
from kvlab.lab.tabs.source_lines import source_of
from kvlab.script.run import Report, run_scenario
from kvlab.script.validate import validated
from kvlab.stages import find
from kvlab.trace import events
from kvlab.usercode.load_file import PieceFailed, execute
from kvlab.usercode.loop_guard import Guard
from kvlab.world.sim import SimWorld
from tests.helpers.worlds import run_in

SOURCE = """
def endless():
    while True: pass

def outer():
    for _ in range(10**12):
        inner()

def inner():
    return 1

def quick():
    return 1

def ticking():
    import signal
    for _ in range(100): signal.raise_signal(signal.SIGALRM)
"""


@pytest.fixture
def theirs(tmp_path: Path) -> ModuleType:
    path = tmp_path / "theirs.py"
    path.write_text(SOURCE)
    return execute(path, "theirs")


with_and_without_signals = pytest.mark.parametrize("signals", [True, False])


@with_and_without_signals
@pytest.mark.parametrize(("name", "lines"), [("endless", (3,)), ("outer", (6, 7))])
def test_endless_loop_is_ended_at_its_line(
    name: str, lines: tuple[int, ...], theirs: ModuleType, signals: bool
) -> None:
    with (
        pytest.raises(PieceFailed, match="this never returns") as caught,
        Guard([theirs.__file__ or ""], tick_s=0.01, signals=signals),
    ):
        getattr(theirs, name)()
    assert caught.value.line in lines, "the line of the loop, not of the function that it calls"


@pytest.mark.long
@with_and_without_signals
def test_calls_that_return_may_go_on_until_the_time_is_up(theirs: ModuleType, signals: bool) -> None:
    def call_again_and_again() -> None:
        while True:
            theirs.quick()

    guard = Guard([theirs.__file__ or ""], tick_s=0.01, limit_s=0.1, signals=signals)
    with pytest.raises(PieceFailed, match="goes on forever") as caught, guard:
        call_again_and_again()
    assert caught.value.line == 0


@pytest.mark.parametrize(("part", "ticks"), [(0.3, 12), (0.02, 5)])
def test_call_has_more_time_on_a_busy_machine_but_not_to_wait(
    theirs: ModuleType, monkeypatch: pytest.MonkeyPatch, part: float, ticks: int
) -> None:
    """`part`: for how much of each tick the process computes. A loop that sleeps needs nearly nothing.

    The call makes the ticks itself. On a busy machine, one tick of a timer can come inside another.
    """
    clock = count(0, part)
    monkeypatch.setattr(time, "process_time", lambda: next(clock) * 1000)
    with pytest.raises(PieceFailed, match="this never returns"), Guard([theirs.__file__ or ""], tick_s=1000):
        theirs.ticking()
    assert next(clock) / part == pytest.approx(ticks, abs=1)


STORE = loader.chapter(1).file("solution.py").read_text(encoding="utf-8")


@pytest.mark.processes
def test_node_that_hangs_names_the_line_and_goes_on(tmp_path: Path) -> None:
    """On a real process, where nothing else runs meanwhile."""
    path = tmp_path / "store.py"
    old = "    def get(self, key: Key, now_ms: int) -> Item | None:\n"
    path.write_text(STORE.replace(old, f"{old}        import time; time.sleep(1000)\n"))
    line = path.read_text().splitlines().index("        import time; time.sleep(1000)") + 1
    told: list[events.AnyEvent] = []
    scenario = validated("cluster stage=1\nput k v\nget k\nput k w\nexpect result = ok\n")

    async def body(world: object) -> Report:
        return await run_scenario(scenario, world)  # type: ignore[arg-type]

    report = run_in(
        "process", ClusterConfig(stage=1, own_code=loader.own_code(1, path), timeout_ms=5000), body, told
    )
    assert report.steps[1].outcome is Outcome.UNKNOWN
    assert f"store.py, line {line}: this never returns" in report.steps[1].text
    assert report.holds
    assert any(isinstance(event, events.NodeFault) for event in told)


def test_store_that_never_removes_expired_keys_does_not_stop_time(tmp_path: Path) -> None:
    path = tmp_path / "store.py"
    path.write_text(STORE.replace("item.expires_ms <= now_ms", "False"))
    world = SimWorld(ClusterConfig(stage=1, own_code=loader.own_code(1, path)))

    async def main() -> float:
        async with world:
            await world.put(b"k", b"v", expires_ms=world.now_ms() + 10)
            await world.sleep(0.1)
        return world.at_ms()

    assert world.run(main()) == 100


@pytest.mark.long
def test_code_tab_shows_the_reader_file(tmp_path: Path) -> None:
    path = tmp_path / "store.py"
    path.write_text(STORE)
    source = source_of(find(1), loader.own_code(1, path))
    assert source is not None
    assert source.path.endswith("store.py")
    assert source.named("put") is not None
