"""A teacher's scenario as a check."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from kvlab.course.engine.run_checks import run_checks
from kvlab.course.projects.project import find
from kvlab.course.verdict import Check, CheckOutcome
from kvlab.errors import UserError
from tests.projects.designs import design
from tests.projects.grading import fails_again

MANUAL = (Path(__file__).parents[2] / "docs" / "own-project.md").read_text(encoding="utf-8")
EXAMPLE, _CAST = re.findall(r"```toml\n(.*?)```", MANUAL, re.DOTALL)
TOP = 'title = "Mine"\npiece = "mine.py"\nletter = "Hello"\npromises = ["linearizable"]\n'


def written(folder: Path, scenario: str) -> Path:
    """`scenario` is the setting's value, with its quotes."""
    (path := folder / "mine.toml").write_text(
        f"{TOP}{EXAMPLE.partition('scenario =')[0]}scenario = {scenario}"
    )
    return path


def checked(path: Path, node: str) -> Check:
    (check,) = run_checks(find(path), design(node))
    return check


@pytest.mark.long
def test_example_of_the_manual_tells_designs_apart(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (path := tmp_path / "mine.toml").write_text(TOP + EXAMPLE)
    assert checked(path, "shards").passed
    check = checked(path, "all_on_n1")
    assert check.outcome is CheckOutcome.FAILED
    assert check.failure is not None
    monkeypatch.chdir(design("all_on_n1").parent)
    assert fails_again(check.failure.scenario)


def test_at_lines_run_together(tmp_path: Path) -> None:
    lines = "at 0ms put a 1 via n1\nat 1ms kill n1\nexpect result != ok\nrestart n1\ncheck linearizable"
    assert checked(written(tmp_path, f"'''{lines}'''"), "shards").passed


def test_error_in_the_design_fails_though_each_line_holds(tmp_path: Path) -> None:
    project = find(written(tmp_path, "'''put a 1\ncheck linearizable'''"))
    (piece := tmp_path / "mine.py").write_text(
        project.starter_text.replace("NotImplementedError", "KeyError")
    )
    (check,) = run_checks(project, piece)
    assert check.outcome is CheckOutcome.RAISED


@pytest.mark.parametrize("opening", ['"""\n', '"""'])
@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("cluster stage=code.py", "leave out `cluster`"),
        ("cluster stage=6 resolve=code:run", "leave out `cluster`"),
        ("at 1ms cluster stage=code.py", "can't follow `at`"),
        ("kil n1", "kill"),
        ("kill n6", "n6"),
        ("kill leader", "Name a server"),
        ("at 5ms kill cart:1#1", "Name a server"),
        ("hold keep lost", "`hold all`"),
        ("wait for keep", "not every design"),
        ("rot a at n1", "not every design"),
        ("put a 2 if 1", "writes with an `if`"),
        ("put a 2 ttl=1s", "time to live"),
        ("add n6", "join"),
        ("restart n2", "n2"),
        ("release old", "nothing is held as old"),
    ],
)
def test_mistake_is_named_with_its_line(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, opening: str, line: str, said: str
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("code.py").write_text("open('ran', 'w').close()")
    path = written(tmp_path, f'{opening}put a 1\n\n# now\n{line}\ncheck linearizable"""')
    number = path.read_text().split("\n").index(line) + 1
    with pytest.raises(UserError) as raised:
        find(path)
    where, _, what = str(raised.value).partition(": scenario: ")
    assert where == f"{path}, line {number}"
    assert said in what
    assert not Path("ran").exists()


@pytest.mark.parametrize(
    ("scenario", "said"),
    [("'put a 1'", "every design would pass"), ("''", "needs this"), ('"heal\\nkill n6"', "n6")],
)
def test_mistake_in_a_text_of_one_line_names_the_setting(tmp_path: Path, scenario: str, said: str) -> None:
    with pytest.raises(UserError, match=f"line 9: scenario: .*{said}"):
        find(written(tmp_path, scenario))
