"""Comments, docstrings and layout change nothing in a run. Reused results rely on that."""

from pathlib import Path

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.mydb.step import mydb
from kvlab.design.disk.write_barrier import may_thaw
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.fuzz.adversary import Adversary
from kvlab.fuzz.attack.design_constants import timers_of

DESIGN = """
import kvlab

class Shop(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value

    async def get(self, key):
        return self.store.get(key)

WAIT = 2
"""
STAGE = (Path(__file__).parents[1] / "stages" / "eleventh.py").read_text(encoding="utf-8")


@pytest.fixture
def load(tmp_path):
    def loaded(text):
        (path := tmp_path / "mine.py").write_text(text, encoding="utf-8")
        return declared(path)

    return loaded


@pytest.mark.parametrize(
    "words",
    [
        "# Each node handles one request at a time.",
        '"""It needs no asyncio."""',
        "# seconds * 1000",
        "REFUSAL = 'Try it another time.'",
    ],
)
def test_words_about_time_make_no_number_a_timer(load, words):
    assert timers_of(load(f"{DESIGN}{words}\n")) == []


@pytest.mark.parametrize(
    "seconds",
    [
        "WAIT * 1000",
        "WAIT * (\n    1000\n)",
        "(1000\n    * WAIT)",
        "WAIT * 1e3",
        "clock / 1_000",
        "clock // 1000",
        "time.time()",
        "(time\n    .time())",
        "(asyncio).sleep(WAIT)",
        "clock.time * WAIT",
    ],
)
def test_code_that_counts_in_seconds_has_its_timer_in_any_layout(load, seconds):
    assert 2000 in timers_of(load(f"{DESIGN}def wait(clock, time, asyncio):\n    return {seconds}\n"))


@pytest.mark.parametrize("other", ["WAIT + 1000", "WAIT * 100", "clock.now()", "1000.0"])
def test_other_code_counts_in_milliseconds(load, other):
    assert 2000 not in timers_of(load(f"{DESIGN}def wait(clock):\n    return {other}\n"))


@pytest.mark.long
@pytest.mark.parametrize("docstring", ["One idea at a time.", "My shop."])
def test_readers_database_keeps_its_released_runs_with_any_docstring(tmp_path, monkeypatch, docstring):
    seen = []

    def adversary(plan, options, habits, *rest):
        seen.append(habits)
        return Adversary(plan, options, habits, *rest)

    monkeypatch.setattr("kvlab.fuzz.search.Adversary", adversary)
    code = solution_text(3).partition("\n")[2]
    (path := tmp_path / "mydb_3.py").write_text(f'"""{docstring}"""\n{code}WAIT = 7\n', encoding="utf-8")
    (check,) = run_checks(mydb(3), path, only=["survives_the_fuzzer"])
    assert check.passed
    assert seen
    assert all(7000 in habits.timers_ms and 7000 in habits.long_waits_ms for habits in seen)


def test_docstring_that_quotes_a_stage_leaves_a_design_a_design(load):
    assert load(f'"""Unlike a file with\nSTAGE = Stage(...)\n"""{DESIGN}').path == "Shop"


def test_stage_is_a_stage_in_any_layout(load):
    assert load(STAGE.replace("STAGE = Stage(", "STAGE=Stage (")).host == "file"


def test_stage_with_a_syntax_error_names_the_line(load):
    with pytest.raises(UserError, match=r"mine\.py.*\b1\b"):
        load(f"def\n{STAGE}")


def test_docstring_is_no_way_around_the_write_barrier():
    assert not may_thaw('def show(entry):\n    """Print its vars."""', frozenset())
    assert may_thaw('def show(entry):\n    getattr(entry, "__dict__")', frozenset())
