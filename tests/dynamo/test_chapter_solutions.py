"""Our files: each one ends its bad day, and keeps what it promises."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.course.mydb.registry import SOLUTION_NAMES
from kvlab.course.mydb.solutions import solution_text
from kvlab.design.examples import DAYS, STEPS, example
from kvlab.design.loader import WARNINGS, declared
from kvlab.fuzz.search import hurried, search
from tests.dynamo.lesson_scenarios import failure_of
from tests.helpers.seeds import each_seed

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


def test_page_has_at_most_230_lines_and_imports_only_kvlab_itself():
    assert len(PAGE.splitlines()) <= 230
    assert re.findall(r"^(?:from|import) (kvlab\S*)", PAGE, re.MULTILINE) == ["kvlab"]


@pytest.mark.parametrize("name", SOLUTION_NAMES)
def test_step_fits_80_columns_and_gets_no_warning(name):
    assert max(map(len, example(name).read_text(encoding="utf-8").splitlines())) <= 80
    declared(example(name))
    assert not WARNINGS[example(name).absolute()]


@pytest.mark.long
@pytest.mark.corpus
@each_seed(10)
@pytest.mark.parametrize("day", DAYS)
def test_day_fails_before_its_step_and_passes_after_it(day, seed):
    assert failure_of(day, example(STEPS[day - 1]), seed).expected == FAILS_AT[day]
    assert failure_of(day, example(STEPS[day]), seed) is None


@pytest.mark.long
@pytest.mark.corpus
@each_seed(5)
@pytest.mark.parametrize("step", DAYS[1:])
def test_step_still_passes_all_earlier_days(step, seed):
    assert not any(failure_of(day, example(STEPS[step]), seed) for day in range(1, step))


@pytest.mark.long
@pytest.mark.corpus
@each_seed(2, fixed=())
@pytest.mark.parametrize("name", STEPS)
def test_step_keeps_its_own_promises(name, seed):
    runs = search(hurried(declared(example(name)), {"nodes": 5}), [seed], sizes=())
    assert not [run.headline for run in runs if run.failed]


def kvlab(*words):
    return CliRunner().invoke(main, words)


@pytest.mark.long
def test_new_writes_a_step_and_days_that_run_that_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("work").mkdir()
    done = kvlab("new", "work/my shop.py", "--from", "dynamo_1")
    assert done.output.endswith("  kvlab run 'work/my shop-days/2.scenario' --world sim\n")
    assert kvlab("run", "work/my shop-days/1.scenario", "--world", "sim").exit_code == 0
    failed = kvlab("run", "work/my shop-days/2.scenario", "--world", "sim")
    assert (failed.exit_code, "  n2 is killed.\n" in failed.output) == (1, True)
    assert "self.each(self.replicas(key), self.fetch" in failed.output
    whole = kvlab("run", "work/my shop-days/2.scenario", "--world", "sim", "--all")
    assert "Step by step:" in whole.output


def test_new_writes_our_file_of_a_chapter_and_nothing_else(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert "kvlab lab mine.py" in kvlab("new", "mine.py", "--from", "chapter_5").output
    assert [path.name for path in Path().iterdir()] == ["mine.py"]
    assert Path("mine.py").read_text(encoding="utf-8") == solution_text(5)


@pytest.mark.parametrize("there", ["mine.py", "mine-days"])
def test_new_writes_nothing_if_the_file_or_its_days_are_there(there, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path(there).touch()
    done = kvlab("new", "mine.py", "--from", "dictionary")
    assert (done.exit_code, f"{there} exists already" in done.output) == (2, True)
    assert [path.name for path in Path().iterdir()] == [there]
