"""While the class votes, it can read the question, and sees neither the answer nor the step before."""

import re

import pytest
from msgspec.structs import replace

from kvlab.lab.demo.controller import narration_of
from kvlab.lab.demo.narration import TEXT_ROWS
from kvlab.lab.demo.screen import compose
from kvlab.lab.demo.state_machine import Presenter, steps_of
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.picture.scene import scene_of
from kvlab.lab.tabs.build_view import view_of
from kvlab.script.find_demos import demos
from kvlab.script.parse import parse
from kvlab.script.run import config_of
from kvlab.script.validate import read_scenario
from tests.lab.demo.texts import is_written
from tests.lab.headless_lab import Reader

WINDOWS = [(80, 24), (100, 28), (120, 40)]
RULES = "stays|dominates|refuse writes|needs|stand-ins|deliver later|compare trees|erased|accuse|old copy"
STEP_BEFORE = "Ann|Ben|[◀▶✓]|token|hash|expired|evicted|ignored|repaired|restarted"

OWN = """
cluster stage=4 nodes=4 zones=2
put     cart:42 milk
put     cart:7 eggs
partition n1 | others
show    ring
say     "Back to Ann."
predict "The cut heals, and she looks at her cart. Does she still have the milk?" = "Yes."
at 0ms  heal
at 1ms  expect get cart:42 = milk
"""


def votes(scenario):
    """Yield the view and the scene of each open question."""
    presenter = Presenter(steps_of(scenario))
    with Reader(scenario.cluster.stage) as reader:
        reader.start(config_of(scenario))
        while not presenter.why_not_next() or presenter.due:
            if presenter.phase == "asked":
                seen = replace(view_of(reader.model.copy()), tab="cluster", narration=narration_of(presenter))
                yield seen, scene_of(reader.film)
            presenter.next()
            if presenter.due:
                reader.play(presenter.step.groups)
            while presenter.due:
                presenter.played()


@pytest.mark.long
@pytest.mark.corpus
@pytest.mark.parametrize("stage", demos())
def test_each_vote_has_its_question_above_nothing_but_the_servers(stage):
    scenario, asked = read_scenario(demos()[stage]), []
    for seen, scene in votes(scenario):
        asked.append(seen.narration.question)
        for size in WINDOWS:
            rows = compose(seen, size, Theme(), scene).text()
            shown = "\n".join(rows[1 + TEXT_ROWS[0] : -2])
            assert not re.search(f"{RULES}|{STEP_BEFORE}", shown), shown
            assert is_written(asked[-1], rows), shown
            assert re.findall(r"[│╎] (n\d)  ", shown) == [server.name for server in scene.servers], shown
    assert asked == [step.question for step in steps_of(scenario) if step.question]


def test_a_teachers_own_vote_shows_the_key_of_its_lines_with_the_zones_and_the_cut():
    [(seen, scene)] = votes(parse(OWN))
    rows = compose(seen, (80, 24), Theme(ascii=True), scene).text()
    assert rows[7:20] == [
        "                    cart:42 until now   CUT   n1 | n2 n3 n4",
        "  + zone z1 .......+   + zone z1 .......+  + zone z2 ........................+",
        "  :.--------------.:_|_:.--------------.:  :.--------------. .--------------.:",
        "  :| n1      * up |:CUT:| n3      * up |:  :| n2      * up | | n4      * up |:",
        "  :|              |:_|_:|              |:  :|              | |              |:",
        "  :|              |:|__:|              |:  :|              | |              |:",
        "  :|     milk     |:_|_:|     milk     |:  :|              | |              |:",
        "  :| 1 other key  |:|__:| 1 other key  |:  :| 1 other key  | |     milk     |:",
        "  :|              |:_|_:|              |:  :|              | |              |:",
        "  :|              |:|__:|              |:  :|              | |              |:",
        "  :|              |:_|_:|              |:  :|              | |              |:",
        "  :'--------------':|__:'--------------':  :'--------------' '--------------':",
        "  +................+_|_+................+  +.................................+",
    ]
    for tab in ("cluster", "servers"):
        rows = compose(replace(seen, tab=tab), (80, 24), Theme(), scene).text()
        assert is_written(seen.narration.question, rows)
        assert ("until now" in "".join(rows)) == (tab == "cluster")


def test_the_steps_that_repeat_before_a_question_stay_hidden():
    presenter = Presenter(steps_of(parse(OWN)))
    assert not narration_of(presenter).voting
    presenter.go_to(1)
    assert presenter.due
    assert narration_of(presenter).voting


def test_a_vote_in_the_smallest_window_names_each_of_many_zones():
    [(seen, scene)] = votes(parse(OWN.replace("nodes=4 zones=2", "nodes=6 zones=6")))
    shown = "\n".join(compose(seen, (60, 20), Theme(ascii=True), scene).text())
    assert "+z2...++ zone z3 ++z4...++z5...++ zone z6 +" in shown


def test_a_vote_shows_a_wrong_clock_and_can_begin_before_its_servers():
    [(seen, scene)] = votes(parse(OWN.replace("show    ring", "skew n2 -60m")))
    assert "wrong clock" in "".join(compose(seen, (80, 24), Theme(), scene).text())
    rows = compose(seen, (80, 24), Theme(), replace(scene, servers=())).text()
    assert is_written(seen.narration.question, rows)
