"""A check mutes the middle of an endless loop that prints. Its verdict and its last lines stay true."""

import pytest

from kvlab.course.catalog import find_exercise
from kvlab.course.engine import step_budget
from kvlab.course.engine.loop_muter import LOUD_WRITES
from kvlab.course.engine.run_checks import PartRunner, run_checks
from kvlab.course.verdict import CheckOutcome
from kvlab.explain.text.report import print_rows
from kvlab.world.print_capture import MUTE

pytestmark = pytest.mark.long

DESIGN = """import io, logging, sys

import kvlab

log = logging.getLogger("mine")
log.addHandler(logging.StreamHandler())


class Countdown(list):
    def info(self):
        self.pop()

    def __str__(self):
        self.append(0)
        return str(len(self))


class Loud(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value
        turn, left, text = 0, Countdown(range(3000, 0, -1)), io.StringIO()
        while {condition}:
            turn += 1
            {line}

    async def get(self, key):
        return self.store.get(key)
"""


@pytest.fixture(autouse=True)
def _short_stretches(monkeypatch):
    """End a loop after 50,000 steps."""
    monkeypatch.setattr(step_budget, "STRETCHES", 2000)


def first_result(folder, condition, line):
    (file := folder / "loud.py").write_text(DESIGN.format(condition=condition, line=line))
    exercise = find_exercise("mydb-1")
    return PartRunner(exercise, file, 1).run(exercise.check_parts([exercise.checks[0].name])[0])


@pytest.mark.parametrize(
    "line",
    [
        "print(turn, *list(self.disk))",
        "print(turn, file=sys.stderr)",
        "sys.stdout.write(f'{turn}\\n')",
        "log.warning('%s', turn)",
    ],
)
def test_only_the_ends_of_an_endless_loop_are_printed(tmp_path, line):
    before = MUTE.writes
    result = first_result(tmp_path, "True", line)
    printed = result.failure.counterexample.printed
    assert result.outcome is CheckOutcome.ENDLESS
    assert MUTE.writes - before < 8 * LOUD_WRITES
    assert not MUTE.is_on
    turns = [int(one.text.removeprefix("...")) for one in printed.lines]
    assert turns == list(range(turns[0], turns[-1] + 1))
    assert len(turns) > 500
    assert turns[-1] > 49_000
    assert printed.uncounted
    assert "more than" in print_rows(printed, 80, 20, "")[0].text


@pytest.mark.parametrize(
    ("condition", "line"),
    [
        ("turn < 3000", "print(turn)"),
        ("left", "print(left.pop())"),
        ("left", "print(turn); left.info()"),
        ("text.tell() < 3000", "print(turn); print(file=text)"),
    ],
)
def test_loop_that_ends_passes_with_all_its_lines_counted(tmp_path, condition, line):
    result = first_result(tmp_path, condition, line)
    assert result.passed
    assert result.printed.lines[-1].text == "3000"
    assert (result.printed.dropped + len(result.printed.lines)) % 3000 == 0
    assert not result.printed.uncounted


def test_part_runs_only_once_for_a_debugger(tmp_path, monkeypatch):
    (file := tmp_path / "loud.py").write_text(DESIGN.format(condition="turn < 3000", line="print(turn)"))
    exercise, attempts, attempt = find_exercise("mydb-1"), [], PartRunner._attempt  # noqa: SLF001
    monkeypatch.setattr(PartRunner, "_attempt", lambda *given: attempts.append(given[1]) or attempt(*given))
    next(run_checks(exercise, file, shrinks=False, mutes_loops=False))
    assert len(attempts) == len(set(attempts)) > 0


def test_loop_that_an_error_in_its_print_ends_passes(tmp_path):
    line = "try: print(left[turn])\n            except IndexError: break"
    assert first_result(tmp_path, "True", line).printed.lines[-1].text == "1"


def test_muted_print_does_not_even_write_its_values(tmp_path):
    printed = first_result(tmp_path, "True", "print(left)").failure.counterexample.printed
    assert int(printed.lines[-1].text) - 3000 < 3 * LOUD_WRITES


def test_last_lines_before_a_silent_end_are_shown(tmp_path):
    printed = first_result(tmp_path, "True", "if turn <= 3000: print(turn)").failure.counterexample.printed
    assert (printed.lines[-1].text, printed.dropped, printed.uncounted) == ("3000", 2000, False)
