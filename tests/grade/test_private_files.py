"""Grades, keys, seeds and submissions stay out of git, the site and the wheels."""

import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner

from kvlab.cli import main
from kvlab.errors import UserError
from kvlab.grade import autograder
from kvlab.grade.exams import generate
from kvlab.grade.stray_files import require_no_stray_files
from tests.helpers.fake_grading import grade

__all__ = ["grade"]  # a fixture

ROOT = Path(__file__).parents[2]

OURS = [
    "chapters/README.md",
    "chapters/11_new/lesson.md",
    "chapters/mydb/test_mydb_1.py",
    "chapters/projects/huge.toml",
    "docs/designs/abd.py",
    "docs/week-1.md",
    "kvlab/__init__.py",
]
PRIVATE = [
    "chapters/03_ring/grades.xlsx",
    "chapters/03_ring/key.html",
    "chapters/03_ring/leeann_101_5001_mydb_3.py",
    "chapters/ann.py",
    "chapters/handed-in/Ann/ann.py",
    "docs/designs/mydb_1.py",
    "docs/exam/key.html",
    "docs/grades.csv",
    "kvlab/submissions/ann.py",
]
MISPLACED = [
    "chapters/03_ring/ann.py",
    "chapters/03_ring/class.txt",
    "chapters/03_ring/handins/Ann/ring.py",
    "chapters/projects/leeann_101_5001_too_big.py",
    "docs/assets/key.html",
    "docs/assets/key.pdf",
]
"""Only the rules for git know these. They stop each build for students."""
CACHES = ["chapters/cases/.ruff_cache/x.py", "docs/.DS_Store", "kvlab/__pycache__/x.pyc"]


def git(folder, *words):
    command = ["git", "-c", "core.excludesFile=", *words]
    return subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True).stdout.splitlines()


def put(folder, *names):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text('__version__ = "1"\n')


def stray_in(clone):
    with pytest.raises(UserError) as error:
        require_no_stray_files(clone)
    return [line.strip() for line in str(error.value).splitlines()[1:-1]]


@pytest.fixture
def clone(tmp_path):
    for name in (".gitignore", "pyproject.toml", "README.md", "LICENSE"):
        shutil.copy(ROOT / name, tmp_path)
    put(tmp_path, *OURS, *CACHES)
    return tmp_path


@pytest.mark.processes
@pytest.mark.parametrize("out", [".", "new"])
def test_git_takes_nothing_that_we_write_for_a_teacher_but_the_autograder_for_github(
    out, grade, tmp_path, monkeypatch
):
    monkeypatch.setattr(autograder, "write_wheel", lambda folder: autograder.pack_wheel(folder, "1", {}))
    monkeypatch.setattr(generate, "paper_templates", lambda _: [])
    Path(".gitignore").write_text("/class.zip\n/list.csv")
    for score in (8, 3):  # the second round leaves backups
        work = {"leeann_101_5001_store.py": f"a = 1 #{score}"}
        assert grade(work, "", "--seed", str(score), "--out", out).exit_code == 0
        for command in (
            f"exam 4 --out {out}",
            "grade --autograder gradescope --chapter 1",
            "grade --autograder github --chapter 1",
        ):
            assert CliRunner().invoke(main, command).exit_code == 0
    for own in ("notes.md", "examples.html", "keynote.html", "classes.html"):
        Path(own).touch()
    git(tmp_path, "init")
    assert sorted(git(tmp_path, "ls-files", "--others", "--exclude-standard")) == [
        ".github/kvlab/kvlab-1-py3-none-any.whl",
        ".github/kvlab/settings.json",
        ".github/workflows/kvlab.yml",
        ".gitignore",
        "classes.html",
        "examples.html",
        "keynote.html",
        "notes.md",
    ]


def test_other_users_can_read_no_key_and_no_seed(tmp_path, monkeypatch):
    monkeypatch.setattr(autograder, "write_wheel", lambda folder: autograder.pack_wheel(folder, "1", {}))
    monkeypatch.setattr(generate, "paper_templates", lambda _: [])
    monkeypatch.chdir(tmp_path)
    for command in ("exam 4 --out .", "exam 4 --out new/a", "grade --autograder gradescope --chapter 1"):
        assert CliRunner().invoke(main, command).exit_code == 0
    for name in ("exam.html", "key.html", "new", "autograder.zip"):
        assert Path(name).stat().st_mode & 0o077 == 0, name


@pytest.mark.processes
def test_clone_adds_only_the_book_and_builds_only_what_git_tracks(clone):
    put(clone, *MISPLACED, "tests/gradebook.csv")
    put(clone, *PRIVATE, "gradebook.csv", "hw3/Ann/ring.py", "students.txt", "huge.toml", ".gitlab-ci.yml")
    git(clone, "init")
    git(clone, "add", "-A")
    others = {".gitignore", ".gitlab-ci.yml", "pyproject.toml", "README.md", "LICENSE"}
    assert set(git(clone, "ls-files")) == {*OURS, *others}
    put(clone, "docs/midterm.md")
    (clone / "docs/link").symlink_to(clone / "hw3")
    assert stray_in(clone) == sorted([*PRIVATE, *MISPLACED, "docs/link", "docs/midterm.md"])
    git(clone, "add", "--force", "chapters", "docs", "kvlab")
    require_no_stray_files(clone)


def test_folder_without_git_goes_by_the_rules_for_git(clone):
    require_no_stray_files(clone)
    put(clone, *PRIVATE, "docs/setup/quiz/key.html", "docs/setup/quiz/.gitignore")
    assert stray_in(clone) == sorted([*PRIVATE, "docs/setup/quiz/key.html"])
    put(clone, *(f"docs/{number}.csv" for number in range(20)))
    assert stray_in(clone)[20:] == ["and 10 more"]
    (clone / ".gitignore").unlink()
    with pytest.raises(UserError, match="lacks"):
        require_no_stray_files(clone)


@pytest.mark.processes
def test_wheel_that_pip_builds_has_no_private_files(clone):
    put(clone, *PRIVATE)
    command = [sys.executable, "-m", "hatchling", "build", "-t", "wheel"]
    subprocess.run(command, cwd=clone, check=True, capture_output=True)
    with zipfile.ZipFile(next(clone.glob("dist/*.whl"))) as wheel:
        names = {name.removeprefix("kvlab/") for name in wheel.namelist() if "dist-info" not in name}
    assert names == {name.removeprefix("kvlab/") for name in OURS} - {"docs/week-1.md"}


def test_autograder_from_a_clone_with_private_files_is_refused(clone, monkeypatch):
    put(clone, "chapters/handed-in/ann.py")
    monkeypatch.setattr(autograder, "__file__", str(clone / "kvlab/grade/autograder.py"))
    done = CliRunner().invoke(
        main, ["grade", "--autograder", "github", "--chapter", "1", "--out", str(clone)]
    )
    assert (done.exit_code, "chapters/handed-in/ann.py" in done.output) == (2, True)
    assert not list(clone.rglob("*.whl"))


@pytest.mark.processes
def test_git_ignores_none_of_our_files():
    if not (ROOT / ".git").exists():
        pytest.skip("this copy has no git")
    assert git(ROOT, "ls-files", "--cached", "--ignored", "--exclude-standard") == []
