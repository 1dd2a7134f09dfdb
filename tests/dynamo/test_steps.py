"""The steps of the lesson: each one ends its bad day, and keeps what it promises."""

import ast
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.path import LAST_LESSON
from kvlab.design.declaring import WARNINGS, declared
from kvlab.design.examples import DAYS, STEPS, example, growth_folder
from kvlab.fuzz.search import hurried, search
from kvlab.promises import LINEAR, LOST, OWN, Fault
from tests.dynamo.days import failure_of
from tests.helpers.sweeping import each_seed

PAGE = example("dynamo").read_text(encoding="utf-8")
FAILS_AT = {
    1: "get cart:42 via n2 = milk",
    2: "get cart:42 = milk",
    3: "result = ok",
    4: 'get cart:42 = "milk, bread, butter" "milk, eggs"',
    5: "result != unknown",
    6: "result = ok",
    7: "convergence",
}
GIVES_UP = {
    1: {Fault.DEATH: "when a server died", Fault.DUPLICATION: "arrives twice"},
    2: {LINEAR: "was linearizable"},
    3: {Fault.SKEW: "no longer survive a wrong clock"},
    6: {OWN: "miss her own write", Fault.DEATH: "dies for good"},
}
"""What each step no longer promises or survives, and the words in which the lesson says so."""


def test_page_has_at_most_200_plain_lines_and_imports_only_kvlab_itself():
    assert len(PAGE.splitlines()) < 200
    assert max(map(len, PAGE.splitlines())) <= 100
    assert re.findall(r"^(?:from|import) (kvlab\S*)", PAGE, re.MULTILINE) == ["kvlab"]


@pytest.mark.parametrize("name", STEPS)
def test_step_gets_no_warning(name):
    declared(example(name))
    assert not WARNINGS[example(name).absolute()]


@pytest.mark.long
@each_seed(10)
@pytest.mark.parametrize("day", DAYS)
def test_day_fails_before_its_step_and_passes_after_it(day, seed):
    assert failure_of(day, example(STEPS[day - 1]), seed).expected == FAILS_AT[day]
    assert failure_of(day, example(STEPS[day]), seed) is None


@pytest.mark.long
@each_seed(5)
@pytest.mark.parametrize("step", DAYS[1:])
def test_step_still_passes_all_earlier_days(step, seed):
    assert not any(failure_of(day, example(STEPS[step]), seed) for day in range(1, step))


def kept_by(step):
    """Return the promises of a step, and the faults that it survives. Linearizable includes two more."""
    promises = declared(example(STEPS[step])).promises
    names = {promise.guarantee for promise in promises}
    return names | {*promises[0].under} | ({LOST, OWN} if LINEAR in names else set())


@pytest.mark.parametrize("day", DAYS)
def test_lesson_says_what_a_step_gives_up(day):
    section = LAST_LESSON.file.read_text(encoding="utf-8").split("\n## Day ")[day]
    given_up = GIVES_UP.get(day, {})
    assert kept_by(day - 1) - kept_by(day) == set(given_up)
    assert not [words for words in given_up.values() if words not in section]


@pytest.mark.long
@each_seed(2, fixed=())
@pytest.mark.parametrize("name", STEPS[:-1])
def test_step_keeps_its_own_promises(name, seed):
    runs = search(hurried(declared(example(name)), {"nodes": 5}), [seed], sizes=())
    assert not [run.headline for run in runs if run.failed]


def test_lesson_shows_the_promises_of_the_page():
    declarations = re.findall(r"^    (?:promises|survives) = .*\n", PAGE, re.MULTILINE)
    assert len(declarations) == 2
    assert "".join(declarations) in LAST_LESSON.file.read_text(encoding="utf-8")


def definitions(text):
    """Return each import, constant, function and member of the class by its name. The last one counts."""
    found = {}
    for top in ast.parse(text).body:
        for part in top.body if isinstance(top, ast.ClassDef) else [top]:
            match part:
                case ast.FunctionDef(name=name) | ast.AsyncFunctionDef(name=name) | ast.ImportFrom(name):
                    found[name] = ast.dump(part)
                case ast.Assign(targets=[target]):
                    found[ast.unparse(target)] = ast.dump(part)
    return found


@pytest.mark.parametrize("day", DAYS)
def test_our_lines_are_all_that_the_file_before_lacks(day):
    before, after = (definitions(example(STEPS[at]).read_text(encoding="utf-8")) for at in (day - 1, day))
    lines = (growth_folder() / f"lines_{day}.txt").read_text(encoding="utf-8")
    assert after.items() <= (before | definitions(lines)).items()


def kvlab(*words):
    return CliRunner().invoke(main, words)


def test_new_writes_a_step_and_days_that_run_that_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("work").mkdir()
    done = kvlab("new", "work/my shop.py", "--from", "dynamo_1")
    assert done.output.endswith("  kvlab run 'work/my shop-days/2.scenario' --world sim\n")
    assert kvlab("run", "work/my shop-days/1.scenario", "--world", "sim").exit_code == 0
    failed = kvlab("run", "work/my shop-days/2.scenario", "--world", "sim")
    assert (failed.exit_code, "  n2 is dead.\n" in failed.output) == (1, True)
    assert "Lines are in my shop.py" in failed.output


@pytest.mark.parametrize("there", ["mine.py", "mine-days"])
def test_new_writes_nothing_if_the_file_or_its_days_are_there(there, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path(there).touch()
    done = kvlab("new", "mine.py", "--from", "dynamo_0")
    assert (done.exit_code, f"{there} exists already" in done.output) == (2, True)
    assert [path.name for path in Path().iterdir()] == [there]
