"""The autograders run as Gradescope and GitHub run them: from a clean folder, in a new environment.

Only kvlab is installed there. Its dependencies are those of this test, so it needs no network.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import sysconfig
import zipfile
from importlib.util import find_spec
from pathlib import Path

import msgspec
import pytest
from click.testing import CliRunner, Result

from kvlab.cli import main
from kvlab.course.pieces import loader
from kvlab.course.verdict import PieceVerdict
from kvlab.grade import autograder, batch, one_submission
from kvlab.grade.one_submission import Settings
from kvlab.usercode.load_file import NEWEST_PYTHON
from kvlab.web.publish.bundle import pack
from tests.helpers.fake_grading import checked
from tests.helpers.gradescope import Results

STORE, CAP = loader.chapter(1), loader.chapter(2)
SEED = "471147"
GRADESCOPE_MB, OURS_MB = 768, 128
"""The memory that Gradescope gives to an autograder, and what we need next to the piece."""


def grade(*arguments: str | Path) -> Result:
    return CliRunner().invoke(main, ["grade", *map(str, arguments)])


def run(command: str, folder: Path, **variables: str) -> str:
    """Run a shell command with nothing from this environment, except where the dependencies are."""
    offline = {"PIP_NO_INDEX": "1", "PIP_NO_DEPS": "1", "PYTHONPATH": sysconfig.get_path("purelib")}
    offline["PIP_COMPILE"] = "0"  # the grader uses few of the modules
    path = f"{Path(sys.executable).parent}:{os.defpath}"
    done = subprocess.run(
        ["bash", "-c", command], cwd=folder, env={"PATH": path, "HOME": str(folder), **offline, **variables},
        capture_output=True, text=True, timeout=120, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def installers(folder: Path) -> Path:
    """Stand in for Ubuntu's installers. After they have run, python3.15 is the Python of this test."""
    (tools := folder / "tools").mkdir()
    install = f'echo "$@" >> "{tools}/log"'
    python = f'test -e "{tools}/log" && exec "{sys.executable}" "$@"'
    if find_spec("pip"):  # to install another one takes longer than the rest of the test
        pip = (
            """printf '#!/bin/sh\\nexec venv/bin/python -m pip "$@"' > venv/bin/pip; chmod +x venv/bin/pip"""
        )
        venv = f'"{sys.executable}" "$@" --without-pip; {pip}; exit'
        python = f'if [ "$*" = "-m venv venv" ]; then {venv}; fi\n{python}'
    for name, line in {"apt-get": install, "add-apt-repository": install, "python3.15": python}.items():
        (tools / name).write_text(f"#!/bin/sh\n{line}\n")
        (tools / name).chmod(0o755)
    return tools


@pytest.mark.processes
def test_gradescope_gets_a_point_for_each_check(tmp_path: Path) -> None:
    """Gradescope unpacks the zip to /autograder/source, and runs a copy of run_autograder next to it."""
    done = grade(
        "--autograder", "gradescope", "--chapter", "1", "--chapter", "2", "--seed", SEED, "--out", tmp_path
    )
    assert done.exit_code == 0, done.output
    root = tmp_path / "autograder"
    with zipfile.ZipFile(tmp_path / "autograder.zip") as packed:
        packed.extractall(root / "source")
    with zipfile.ZipFile(next(root.glob("source/*.whl"))) as wheel:
        *names, record = wheel.namelist()
        assert [
            line.split(",")[0].strip('"') for line in wheel.read(record).decode().splitlines()[:-1]
        ] == names
        assert not [name for name in names if "__pycache__" in name]
    tools = installers(tmp_path)
    run("bash source/setup.sh", root, PATH=f"{tools}:{os.defpath}")
    assert "install -y python3.15 python3.15-venv" in (tools / "log").read_text()
    shutil.copyfile(root / "source" / "run_autograder", root / "run_autograder")
    (root / "run_autograder").chmod(0o755)
    mine = root / "submission" / "kv" / "chapters" / STORE.folder.name
    mine.mkdir(parents=True)
    wrong = STORE.file("solution.py").read_text(encoding="utf-8").replace("<= now_ms", "< now_ms")
    (mine / STORE.piece).write_text(wrong, encoding="utf-8")
    (root / "submission" / "random.py").write_text("raise SystemExit('mine')")

    said = run("./run_autograder", root)
    text = (root / "results" / "results.json").read_text(encoding="utf-8")
    found = msgspec.json.decode(text, type=Results)
    assert sum(test.max_score or 0 for test in found.tests) == STORE.points + CAP.points
    assert 0 < sum(test.score or 0 for test in found.tests) < STORE.points
    assert found.tests[-1].output == "cap.py: this file is missing. You handed in store.py, random.py"
    assert "at that millisecond" in said
    assert SEED not in text + said


@pytest.mark.long
def test_piece_that_uses_all_memory_hears_about_it_before_gradescope_ends_the_autograder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    limits = {}

    def check_piece(chapter: loader.Chapter, piece: Path, options) -> PieceVerdict:
        limits["memory_mb"] = options.memory_mb
        return PieceVerdict(1, "", str(piece), 1, ())

    monkeypatch.setattr(batch, "check_piece", check_piece)
    (tmp_path / STORE.piece).touch()
    one_submission.grade(tmp_path, Settings("gradescope", (1,)))
    assert limits["memory_mb"] < GRADESCOPE_MB - OURS_MB


@pytest.mark.processes
def test_github_shows_the_points_of_each_push(tmp_path: Path) -> None:
    """GitHub runs the commands of the workflow in a clone, and shows a file as the summary."""
    repository = tmp_path / "template"
    assert grade("--autograder", "github", "--chapter", "1", "--out", repository).exit_code == 0
    workflow = (repository / ".github" / "workflows" / "kvlab.yml").read_text(encoding="utf-8")
    run(f"python -m venv {'--without-pip' if find_spec('pip') else ''} new", tmp_path)  # ours is ready to run
    summary, path = tmp_path / "summary", f"{tmp_path / 'new' / 'bin'}:{os.defpath}"
    install, check = re.findall(r"^ +run: (.+)$", workflow, re.MULTILINE)
    run(install, repository, PATH=path)
    right = STORE.file("solution.py").read_text(encoding="utf-8")
    (repository / STORE.piece).write_text(right.replace("<= now_ms", "< now_ms"), encoding="utf-8")
    said = run(f"! {check}", repository, PATH=path, GITHUB_STEP_SUMMARY=str(summary))
    text = summary.read_text(encoding="utf-8")
    assert "::notice title=kvlab::15 of 16 points" in said
    assert text.startswith("## 15 of 16 points\n\n<pre>\n")
    assert "  no  An item is there until its expires_ms, and at that millisecond it&#x27;s gone." in text


@pytest.mark.long
def test_push_with_all_points_is_green(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(batch, "check_piece", checked)
    monkeypatch.chdir(tmp_path)
    Path(STORE.piece).write_text("a = 1 #16")
    Path("settings.json").write_bytes(msgspec.json.encode(Settings("github", (1,))))
    with pytest.raises(SystemExit, match=r"^0$"):
        one_submission.main("settings.json", ".", "summary")
    assert "all 16 checks pass" in Path("summary").read_text(encoding="utf-8")


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["github", "--chapter", "1", "--seed", "7"], "your seed wouldn't be secret"),
        (["gradescope"], "which chapter is the assignment about?"),
        (["gradescope", "--chapter", "1", "."], "so leave out ."),
    ],
)
def test_autograder_says_what_is_missing_or_too_much(arguments: list[str], said: str, tmp_path: Path) -> None:
    done = grade("--out", tmp_path / "out", "--autograder", *arguments)
    assert done.exit_code == 2
    assert said in " ".join(done.output.split())
    assert not (tmp_path / "out").exists()


def test_workflow_is_written_again_with_only_the_new_wheel(tmp_path: Path, monkeypatch) -> None:
    for name in ("kvlab-1.whl", "kvlab-2.whl"):

        def write_wheel(folder: Path, name: str = name) -> Path:
            (folder / name).touch()
            return folder / name

        monkeypatch.setattr(autograder, "write_wheel", write_wheel)
        assert grade("--autograder", "github", "--chapter", "1", "--out", tmp_path).exit_code == 0
        assert [path.name for path in tmp_path.rglob("*.whl")] == [name]
    assert grade("--autograder", "gradescope", "--chapter", "1", "--out", tmp_path / "new").exit_code == 0


@pytest.fixture
def no_wheel(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(autograder, "write_wheel", lambda folder: autograder.pack_wheel(folder, "1", {}))


@pytest.mark.usefixtures("no_wheel")
def test_gradescope_gets_a_secret_seed_for_each_assignment_and_no_zip_is_lost():
    def seed_in(name):
        with zipfile.ZipFile(name) as packed:
            return msgspec.json.decode(packed.read("settings.json"), type=Settings).seed

    def write(*options):
        done = grade("--autograder", "gradescope", "--chapter", *options)
        assert str(seed_in("autograder.zip")) in done.output
        return seed_in("autograder.zip")

    Path("autograder.zip").write_text("my own")
    assert write("1", "--seed", "1") == 1
    first = write("1")
    assert len(str(first)) == 12
    assert write("1", "--no-cap") == first
    assert write("2") != first
    assert Path("autograder.1.zip").read_text() == "my own"
    assert seed_in("autograder.4.zip") == first
    assert write("1") == first


@pytest.mark.usefixtures("no_wheel")
def test_github_has_seed_1_and_an_edited_workflow_is_kept():
    workflow = Path(".github/workflows/kvlab.yml")
    for _ in range(2):
        assert grade("--autograder", "github", "--chapter", "1").exit_code == 0
    assert msgspec.json.decode(Path(".github/kvlab/settings.json").read_bytes(), type=Settings).seed == 1
    ours = workflow.read_text()
    workflow.write_text(f"{ours}      - run: ruff check\n")
    assert "kvlab.1.bak" in grade("--autograder", "github", "--chapter", "1").output
    found = {path.name: path.read_text() for path in workflow.parent.iterdir()}
    assert found == {"kvlab.yml": ours, "kvlab.1.bak": f"{ours}      - run: ruff check\n"}
    assert "only mydb-2." in " ".join(grade("--autograder", "github", "--chapter", "mydb-2").output.split())


def test_student_hears_if_the_grader_has_failed(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(batch, "check_piece", lambda *_, **__: PieceVerdict(1, "", "", 1, (), broken="a bug"))
    (tmp_path / STORE.piece).touch()
    (tmp_path / "settings").write_bytes(msgspec.json.encode(Settings("gradescope", (1,))))
    with pytest.raises(SystemExit, match="Please tell your teacher"):
        one_submission.main(str(tmp_path / "settings"), str(tmp_path), str(tmp_path / "results"))


def test_workflow_of_somebody_else_is_not_replaced(tmp_path: Path) -> None:
    workflow = tmp_path / ".github" / "workflows" / "kvlab.yml"
    workflow.parent.mkdir(parents=True)
    workflow.write_text("name: Mine\n")
    assert "isn't from kvlab" in grade("--autograder", "github", "--chapter", "1", "--out", tmp_path).output
    assert [path.name for path in (tmp_path / ".github").rglob("*") if path.is_file()] == ["kvlab.yml"]


def test_autograders_have_no_older_python_than_the_site() -> None:
    assert tuple(map(int, pack.PYTHON.split("."))) <= NEWEST_PYTHON


@pytest.mark.parametrize(
    "prints", [["é<" * 300_000] * 2, ["é<" * 100] * 5000], ids=["long lines", "many lines"]
)
def test_summary_stays_within_githubs_limit(prints):
    summary = one_submission.github_summary("3 of 8 points", "\n".join(["first line", *prints]))
    assert len(summary.encode()) <= 1024 * 1024
    assert summary.startswith("## 3 of 8 points\n\nThis report is shortened.")
    assert "<pre>\nfirst line\né&lt;" in summary
    assert summary.endswith(("&lt;\n</pre>\n", "&lt; ...\n</pre>\n"))


def test_summary_that_fits_is_whole():
    line = "x" * 5000
    assert (
        one_submission.github_summary("8 of 8 points", line) == f"## 8 of 8 points\n\n<pre>\n{line}</pre>\n"
    )
