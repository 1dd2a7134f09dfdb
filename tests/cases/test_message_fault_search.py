"""The opponent plays a teacher's casts against a design whose messages the teacher doesn't know."""

import re
from pathlib import Path

import pytest
from msgspec.structs import replace

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.engine.step_budget import METER
from kvlab.course.projects.attacks import search_space
from kvlab.course.projects.project import find
from kvlab.errors import UserError
from kvlab.explain import violation as v
from tests.cases.fixtures import kvlab
from tests.helpers.variants import edited
from tests.projects.mistakes import assert_violation, like

pytestmark = pytest.mark.long

PROJECT = '''title = "Copies"
piece = "copies.py"
starter = "starter.py"
letter = "Keep the carts."
promises = ["no-lost-writes"]
nodes = 3
recover_s = 0

[[checks]]
name = "keeps"
rule = "Each server finds the last write."
trial = "answers"

[[casts]]
check = "keeps"
about = "Ann writes twice"
faults = ["loss"]
setup = "put cart:7 eggs via n1"
scenario = """
put cart:42 milk via n1 as ann
put cart:42 bread via n1 as ann
wait 20ms
"""
'''

DESIGN = """import kvlab

class Copies(kvlab.Node):
    memory = {{}}

    async def put(self, key, value):
        for node in self.nodes:
            {write}

    async def get(self, key):
        {read}

    async def keep(self, key, value):
        self.store[key] = self.memory[key] = value

    async def insist(self, node, key, value, tries):
        for _ in range(tries):
            if await self.each([node], self.keep, key, value):
                return
"""
WAITS = "await self.call(node, self.keep, key, value)"
HOPES = "await self.insist(node, key, value, tries=1)"
TRIES_TWICE = "await self.insist(node, key, value, tries=2)"
STORED = "return self.store.get(key)"


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return tmp_path


def project(folder, *edits):
    text = edited(PROJECT, edits)
    (folder / "copies.toml").write_text(text)
    (folder / "starter.py").write_text(DESIGN.format(write=HOPES, read=STORED))
    return find(folder / "copies.toml")


def checked(folder, of, write=WAITS, read=STORED, seed=1):
    (piece := folder / "copies.py").write_text(DESIGN.format(write=write, read=read))
    (check,) = run_checks(of, piece, seed)
    return check


def fails_by_itself(folder, failure):
    (folder / "lost.scenario").write_text(failure.scenario)
    return kvlab("run lost.scenario --world sim").exit_code == 1


def test_write_that_waits_for_each_copy_stands(folder):
    assert checked(folder, project(folder)).passed


def test_lost_message_makes_a_short_scenario_that_fails_by_itself_with_any_seed(folder):
    failure = checked(folder, project(folder), HOPES).failure
    assert failure.why.startswith("Ann writes twice. Then `keep` from n1 to n")
    assert_violation(failure, like(v.WrongRead, allowed=(("bread",),)))
    assert failure.counterexample.steps
    assert "cart:7" not in failure.scenario
    assert failure.scenario.count("get cart:42") == 1
    assert fails_by_itself(folder, failure)
    assert checked(folder, project(folder), HOPES, seed=4711).failure == failure


def test_opponent_goes_after_a_retry(folder):
    failure = checked(folder, project(folder), TRIES_TWICE).failure
    assert failure.why.count("gets lost") == 2
    assert fails_by_itself(folder, failure)


def test_cast_of_the_manual_catches_two_writes_that_cross(folder):
    manual = (Path(__file__).parents[2] / "docs" / "own-project.md").read_text(encoding="utf-8")
    cast = re.search(r"\[\[casts\]\]\n[^`]*", manual)[0].replace("survives_a_search", "keeps")
    check = checked(folder, project(folder, (PROJECT[PROJECT.index("[[casts]]") :], cast)))
    assert "comes late" in check.failure.why


@pytest.mark.parametrize(
    ("fault", "read", "line"),
    [("duplication", STORED, "copies as late1"), ("restart", "return self.memory.get(key)", "restart n")],
)
def test_only_a_named_fault_is_used(folder, fault, read, line):
    assert checked(folder, project(folder), read=read).passed
    failure = checked(folder, project(folder, ('"loss"', f'"{fault}"')), read=read).failure
    assert line in failure.scenario
    assert fails_by_itself(folder, failure)


def test_opponent_stops_after_its_games(folder):
    assert checked(folder, project(folder, ('["loss"]', '["loss"]\ngames = 1')), HOPES).passed


def test_move_that_causes_no_new_message_gets_no_second_one(folder, monkeypatch):
    games, play = [], search_space.play
    monkeypatch.setattr(
        search_space, "play", lambda shop, lines, moves: games.append(moves) or play(shop, lines, moves)
    )
    assert checked(folder, project(folder)).passed
    assert {len(moves) for moves in games} == {0, 1}


def test_dead_server_is_not_restarted(folder):
    of = project(folder, ('"loss"', '"restart"'), ("put cart:42 bread", "kill n3\nput cart:42 bread"))
    assert checked(folder, of).passed


def test_servers_take_turns(folder):
    write = f'await self.insist(node, key, value, 1) if self.me == "n3" else {WAITS}'
    assert checked(folder, project(folder), write).passed
    failure = checked(folder, project(folder, ('["loss"]', '["loss"]\nturns = ["n1", "n3"]')), write).failure
    assert "put cart:42 bread via n3 as ann" in failure.scenario


def test_servers_must_agree_on_two_writes_at_once(folder):
    lines = "begin put cart:42 milk via n1 as ann\nbegin put cart:42 bread via n2 as ben"
    written = "put cart:42 milk via n1 as ann\nput cart:42 bread via n1 as ann"
    failure = checked(folder, project(folder, (written, lines), ('"loss"', '"delay"'))).failure
    assert_violation(failure, like(v.DivergentReads, key="cart:42"))
    assert fails_by_itself(folder, failure)


@pytest.mark.parametrize(("back_ms", "passes"), [(20_000, True), (60_000, False)])
def test_server_has_half_a_minute_to_answer_again(folder, back_ms, passes):
    read = f"""if self.me == "n3" and key == "cart:42" and self.uptime() < {back_ms}:
            raise kvlab.Failed("not yet")
        {STORED}"""
    check = checked(folder, project(folder, ('["loss"]', "[]")), read=read)
    assert check.passed is passes
    assert passes or fails_by_itself(folder, check.failure)


def test_ending_is_judged(folder):
    ending = ('["loss"]', '[]\nending = "expect cart:7 at n2 = milk"')
    wrong = like(v.WrongCopy, key="cart:7", node="n2", found=("eggs",), expected=("milk",))
    assert_violation(checked(folder, project(folder, ending)).failure, wrong)


def test_many_games_dont_use_up_the_steps_of_a_right_design(folder):
    of = project(folder, ('"answers"', '"scenario"\nscenario = "expect get a = missing"'))
    assert checked(folder, replace(of, steps=10_000)).passed


def test_check_shows_that_it_makes_progress(folder):
    pulses = []
    with METER.pulsing(lambda: pulses.append(1)):
        checked(folder, project(folder, ('["loss"]', '["loss"]\nturns = ["n1", "n2", "n3"]')))
    assert pulses


@pytest.mark.parametrize(
    ("old", "new", "at", "said"),
    [
        ('check = "keeps"', 'check = "keep"', "check =", "expected the name of a check: keeps"),
        ('["loss"]', '["skew"]', "faults =", "Write others as lines"),
        ('["loss"]', '[]\nturns = ["n1", "n4"]', "turns =", "expected some of n1, n2, n3"),
        ("wait 20ms", "at 5ms kill n1", "at 5ms", "a cast has no `at`"),
        ("wait 20ms", "hold keep as a", "hold keep", "You can use `hold all`"),
        ("eggs via n1", "eggs via n9", "setup =", "n9"),
        ('["loss"]', '[]\nending = """\nwait 1s\nrestart n2\n"""', "restart n2", "n2"),
    ],
)
def test_mistake_in_a_cast_is_named_with_its_line(folder, old, new, at, said):
    with pytest.raises(UserError) as raised:
        project(folder, (old, new))
    line = (folder / "copies.toml").read_text().partition(at)[0].count("\n") + 1
    assert f"copies.toml, line {line}: " in str(raised.value)
    assert said in str(raised.value)


def test_cast_without_a_write_is_refused(folder):
    edits = [(f"put cart:{line}", "get cart:1") for line in ("7 eggs", "42 milk", "42 bread")]
    with pytest.raises(UserError, match="no customer writes"):
        project(folder, *edits)
