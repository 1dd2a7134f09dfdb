"""A project's file: ours, and a teacher's copy with a change or a mistake."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from kvlab.course.catalog import our_projects
from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.attacks.schema import AttackSpec
from kvlab.course.projects.project import Project, find
from kvlab.course.projects.project_file import NUMBERS, CheckKind, ProjectCheck, ProjectFile
from kvlab.course.projects.registry import CASES
from kvlab.course.projects.run_trials import TRIALS
from kvlab.errors import UserError
from kvlab.explain.violation import TooSlow
from tests.projects.designs import design
from tests.projects.mistakes import assert_violation, like

TEXT = find("too-big").path.read_text(encoding="utf-8")
DEMANDS = {
    **NUMBERS,
    CheckKind.DATA: ("data_percent", "notes_bytes"),
    CheckKind.TIME: ("hop_ms", "best_ms", "worst_ms"),
    CheckKind.BAD_NETWORK: ("loss_percent", "agree_s"),
    CheckKind.CLOCKS: ("skew_s",),
}


def copy(folder: Path, old: str = "", new: str = "") -> Path:
    assert old in TEXT
    (path := folder / "mine.toml").write_text(TEXT.replace(old, new, 1), encoding="utf-8")
    return path


@pytest.mark.parametrize("project", our_projects().values(), ids=our_projects())
def test_letter_has_each_number_that_a_check_demands(project: Project) -> None:
    letter = re.search(r'letter = """(.*?)"""', project.path.read_text(encoding="utf-8"), re.DOTALL)
    assert letter is not None
    numbers = ["nodes", "answer_ms", *(() if project.always_open else ("ok_percent", "recover_s"))]
    numbers += [number for check in project.checks for number in DEMANDS.get(check.trial, ())]
    assert [number for number in numbers if f"{{{number}}}" not in letter[1]] == []
    assert "{" not in project.letter + project.needs_line + "".join(check.rule for check in project.checks)
    assert "50,000,000 steps" in project.fine_print
    assert len(project.hints) == 3


@pytest.mark.long
def test_each_trial_is_in_a_project_and_in_the_manual() -> None:
    checks = [check for name in (*our_projects(), *CASES) for check in find(name).checks]
    assert {trial for check in checks for trial in (check.trial, *check.also)} == {*CheckKind}
    assert {*TRIALS, CheckKind.RANDOM} == set(CheckKind)
    manual = (Path(__file__).parents[2] / "docs" / "own-project.md").read_text(encoding="utf-8")
    names = [
        *CheckKind,
        *ProjectFile.__struct_fields__,
        *ProjectCheck.__struct_fields__,
        *AttackSpec.__struct_fields__,
    ]
    assert [name for name in names if not re.search(rf"`(\[\[)?{name}(\]\])?`", manual)] == []


@pytest.mark.long
def test_changed_number_changes_the_letter_and_the_check(tmp_path: Path) -> None:
    project = find(str(copy(tmp_path, "answer_ms = 100", "answer_ms = 1")))
    assert (project.name, project.points) == ("mine", 11)
    assert "within 1 ms" in project.letter
    (check,) = run_checks(project, design("shards"), only=["answers"])
    assert check.failure is not None
    assert_violation(check.failure, like(TooSlow, limit_ms=1))


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_file_from_windows_is_the_same(tmp_path: Path, encoding: str) -> None:
    (path := tmp_path / "Mine.TOML").write_bytes(TEXT.replace("\n", "\r\n").encode(encoding))
    assert find(path).letter == find("too-big").letter


def test_doubled_braces_are_text(tmp_path: Path) -> None:
    assert find(copy(tmp_path, "Dear engineer", "Dear {{name}}")).letter.startswith("Dear {name},")


@pytest.mark.parametrize(
    ("old", "new", "at", "said"),
    [
        ("nodes = 5", "node = 5", "node = 5", "node: there is no such setting. Did you mean `nodes`?"),
        ("nodes = 5", 'nodes = "5"', "nodes =", "nodes: expected a whole number, got a text"),
        ("nodes = 5", "nodes = 500", "nodes =", "nodes: expected a whole number <= 9"),
        ("nodes = 5", "always_open = true", "always_open", "no store is linearizable and also answers"),
        ('["linearizable"]', '["fast"]', "promises =", "expected one of "),
        ('["linearizable"]', "[]", "promises =", "or any read would be right"),
        ('["linearizable"]', '["convergence"]\ncas = true', "cas =", "`cas` needs linearizable"),
        ('"too_big.py"', '"../a.py"', "piece =", "without a folder"),
        ("Dear engineer", "{speed}", "letter =", "{speed} isn't one of this project's numbers"),
        ("Right after a write", "{messages}", "{messages}", "{messages} isn't one of"),
        ('name = "shares"', "name = 'answers'", "'answers'", "an earlier check is called answers too"),
        ('name = "shares"', 'name = "a b"', '"a b"', "expected small letters"),
        ('trial = "data"', 'trial = "size"', '"size"', "trial: expected one of answers, shares, "),
        ('trial = "data"', 'trial = "pays"', '"pays"', "needs `cas = true`"),
        ('trial = "data"', 'trial = "alone"', '"alone"', "needs `always_open = true`"),
        ('["cut-off"]', '["survivors"]', '"survivors"', "also: survivors needs `always_open = true`"),
        ('["cut-off"]', '["random"]', '["random"]', "also: random has settings of its own"),
        ('["linearizable"]', '["convergence"]', '["cut-off"]', "cut-off needs linearizable"),
        ('trial = "data"', 'trial = "data"\nscenario = "heal"', '"heal"', "no other takes it"),
        ('trial = "data"', 'trial = "time"', '"time"', "needs a number for `best_ms`"),
        ('trial = "data"', 'trial = "data"\nseeds = 2', "seeds = 2", "only the trial random"),
        (
            'trial = "data"',
            'trial = "data"\naway = 2',
            "away = 2",
            "only the trials away, returns and last-copy",
        ),
        ('trial = "data"', 'trial = "data"\nhop_ms = 2', "hop_ms = 2", "stands above the first [[...]]"),
        ('["death"]', '["loss"]', '["loss"]', "takes some of these faults: death, partition, pause"),
        (
            "[[checks]]",
            "[[checks]] # no faults\nname = 'a'\nrule = 'b'\ntrial = 'away'\n[[checks]]",
            "# no",
            "takes",
        ),
        ('["death"]', "[]", "faults = []", "takes some of these faults"),
        ('["death"]', '["death"]\naway = 3', "away = 3", "at most 2 of the 5 servers"),
        ('[[checks]]\nname = "shares"', "[[checks]] # this", "# this", "`name` is missing"),
    ],
)
def test_mistake_is_named_with_its_line(tmp_path: Path, old: str, new: str, at: str, said: str) -> None:
    path = copy(tmp_path, old, new)
    line = path.read_text(encoding="utf-8").partition(at)[0].count("\n") + 1
    with pytest.raises(UserError) as raised:
        find(path)
    assert str(raised.value).startswith(f"{path}, line {line}: ")
    assert said in str(raised.value)


def test_one_server_of_an_open_shop_must_stay(tmp_path: Path) -> None:
    (path := tmp_path / "mine.toml").write_text(find("always-open").path.read_text().replace("= 4", "= 5"))
    with pytest.raises(UserError, match="at most 4 of the 5 servers"):
        find(path)


def test_file_that_is_no_project_is_refused(tmp_path: Path) -> None:
    with pytest.raises(UserError, match=r"isn't valid TOML: .*line 9"):
        find(copy(tmp_path, "nodes = 5", "nodes = five"))
    with pytest.raises(UserError, match=r"mine\.toml: `promises` is missing"):
        find(copy(tmp_path, TEXT, ""))
    with pytest.raises(UserError, match=r"can't read .*none\.toml"):
        find(tmp_path / "none.toml")
    with pytest.raises(UserError, match="Choose one of always-open, too-big, gift-card"):
        find("gift")
