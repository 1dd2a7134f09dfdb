"""The steps of a failed run in the lab: where `f` rests, and what each key shows from there."""

import re
from pathlib import Path

import pytest

from kvlab.design.loader import declared
from kvlab.explain.pipeline import explain
from kvlab.lab.defaults import default_config
from kvlab.lab.design import background_fuzz
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.script.parse import parse
from kvlab.world.sim import SimWorld
from tests.helpers.variants import design_file
from tests.lab.pilot import lab, shows, text, until

pytestmark = pytest.mark.long

FORGETFUL = """import kvlab
class Forgetful(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value
        self.disk["last"] = value
    async def get(self, key):
        return self.store.get(key)
"""
CUT = """cluster stage=mine.py nodes=3 chance=named
at 100ms partition n1 | n2 n3
at 200ms put cart:42 milk via n1 as w1
at 300ms get cart:42 via n2 as r2
heal
wait 1s
check linearizable
"""
BUGS = Path(__file__).parents[1] / "real_bugs"
RAFT = design_file(BUGS / "wrong/raft_vote_cleared").read_text(encoding="utf-8")
VOTES = re.sub(r"stage=\S+", "stage=mine.py", (BUGS / "proofs/raft_vote_cleared.scenario").read_text("utf-8"))


@pytest.fixture
def watch(tmp_path, monkeypatch):
    """Open the lab at 80x24 on a design whose fuzzer finds this scenario, press f, and run the test."""

    def watch(test, code=FORGETFUL, scenario=CUT, **options):
        monkeypatch.chdir(tmp_path)
        (path := tmp_path / "mine.py").write_text(code, encoding="utf-8")
        why = explain(parse(scenario))

        async def found(_):
            return background_fuzz.FuzzResult("failure", why.headline, scenario, why)

        async def run(pilot, app):
            await shows(pilot, app, "fuzzer: it fails")
            await pilot.press("f")
            await shows(pilot, app, "the fuzzer's run")
            await test(pilot, app, why)

        monkeypatch.setattr(background_fuzz, "in_a_process", found)
        lab(run, SimDriver(SimWorld(default_config(declared(path)))), size=(80, 24), **options)

    return watch


def words(app):
    return " ".join(text(app).split())


def at(why, step):
    return f"step {step % len(why.moments) + 1} of {len(why.moments)})"


def test_the_film_rests_on_the_wrong_answer_with_the_cut_still_in_place(watch):
    async def test(pilot, app, why):
        await shows(pilot, app, "Skip to the end", "slow motion")
        await pilot.press("space")
        assert not app.controls.runner.player.playing
        await pilot.press("space", "enter")
        await shows(pilot, app, at(why, -1), "CUT", "got nothing")
        assert why.moments[-1].text in words(app)
        assert why.headline in words(app)
        assert re.findall(r"─ (\w+) cart:42", text(app)) == [why.clients["n1"], why.clients["n2"]]

    watch(test, animate=True)


@pytest.mark.parametrize("design", [(FORGETFUL, CUT), (RAFT, VOTES)], ids=["small", "raft"])
def test_each_step_has_its_time_its_sentence_and_its_line(watch, design):
    async def test(pilot, app, why):
        assert any(moment.lines for moment in why.moments)
        for step, moment in reversed(list(enumerate(why.moments))):
            await shows(pilot, app, at(why, step))
            assert moment.text in words(app)
            assert app.driver.model.at_ms == pytest.approx(moment.at_ms, abs=0.01)
            for line in moment.lines[:1]:
                assert " ".join([f"line {line}:", *design[0].splitlines()[line - 1].split()[:3]]) in words(
                    app
                )
            await pilot.press("left")
        assert at(why, 0) in text(app)
        await pilot.press("right")
        assert at(why, 1) in text(app)

    watch(test, *design)


def test_d_shows_each_nodes_variables_and_marks_those_that_have_changed(watch):
    async def test(pilot, app, why):
        step, moment = [one for one in enumerate(why.moments) if one[1].changed][-1]
        await pilot.press(*["left"] * (len(why.moments) - 1 - step), "d")
        assert f"{moment.node} at {moment.at_ms:.0f} ms" in text(app)
        for name, value in moment.held[moment.node].items():
            assert f"{name} {value[:8].strip()}" in words(app)
            assert (f"▶ {name} " in text(app)) == (name in moment.changed)
        await pilot.press("d")
        assert re.search(rf"(?!{moment.node})n\d at \d+ ms", text(app))
        assert "has just changed" not in text(app)
        await pilot.press("escape")
        await shows(pilot, app, "Ann", at(why, step))
        await pilot.press("escape")
        await until(pilot, app, lambda: not app.controls.runner.visiting, "your own cluster")

    watch(test, RAFT, VOTES)


def test_an_arrow_returns_to_the_step_unless_you_have_changed_the_past(watch):
    async def test(pilot, app, why):
        await pilot.press("left", "b", "2")
        assert at(why, -2) not in text(app)
        await pilot.press("right")
        assert at(why, -2) in text(app)
        await pilot.press("k", "3")
        await shows(pilot, app, "A new branch begins")
        await pilot.press("left")
        await shows(pilot, app, "doesn't work now")

    watch(test)
