"""The lab shows a failure that its fuzzer has found on the board, and then your cluster again."""

import pytest

from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.lab.defaults import default_config
from kvlab.lab.design import background_fuzz
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.game.screen import GameScreen
from kvlab.world.sim import SimWorld
from tests.lab.pilot import did, lab, shows, text, type_line, until

pytestmark = pytest.mark.long

FORGETFUL = """import kvlab
class Forgetful(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value
    async def get(self, key):
        return self.store.get(key)
"""
CRASHES = FORGETFUL.replace(".get(key)", "[key]")
CANT_RESTART = (
    example("abd")
    .read_text(encoding="utf-8")
    .replace("(kvlab.Node):", "(kvlab.Node):\n    def __init__(self):\n        assert not self.store\n")
)


@pytest.fixture
def fuzzed(tmp_path, monkeypatch):
    """Open the lab at 80x24 on a design, wait until its fuzzer has found a failure, and run the test."""

    async def search(path):
        return next(filter(None, background_fuzz.searching(path)))

    def fuzzed(test, code):
        monkeypatch.chdir(tmp_path)
        (path := tmp_path / "mine.py").write_text(code, encoding="utf-8")

        async def run(pilot, app):
            await shows(pilot, app, "fuzzer: it fails")
            await test(pilot, app)

        monkeypatch.setattr(background_fuzz, "in_a_process", search)
        lab(run, SimDriver(SimWorld(default_config(declared(path)))), size=(80, 24))

    return fuzzed


@pytest.mark.parametrize("code", [FORGETFUL, CRASHES], ids=["wrong read", "crash"])
def test_f_opens_one_board_that_ends_at_the_line_and_esc_returns_to_your_cluster(fuzzed, code):
    async def test(pilot, app):
        own = app.driver
        app.pane.act("counterexample")
        app.pane.act("counterexample")
        await shows(pilot, app, "the fuzzer's run")
        (board,) = [screen.levels for screen in app.screen_stack if isinstance(screen, GameScreen)]
        board.choose("last")
        assert (board.view().outcome, board.view().debugging.frame.line) == ("loss", 6)
        await pilot.press("escape")
        await until(pilot, app, lambda: not isinstance(app.screen, GameScreen), "the cluster")
        await type_line(pilot, "kill n2")
        await did(pilot, app, "kill n2")
        assert app.driver is own
        await pilot.press("f")
        await shows(pilot, app, "the fuzzer's run")

    fuzzed(test, code)


def test_failure_that_the_board_cannot_play_is_not_offered(fuzzed):
    async def test(pilot, app):
        await shows(pilot, app, "AssertionError")
        assert "Watch the run" not in text(app)
        await pilot.press("f")
        await shows(pilot, app, "kvlab fuzz")
        assert not isinstance(app.screen, GameScreen)

    fuzzed(test, CANT_RESTART)
