"""A file in the reader's folder never replaces a module that Python or kvlab imports."""

from __future__ import annotations

import os
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path

import pytest

pytestmark = pytest.mark.processes

ROOT = Path(__file__).parents[2]
LIMIT_S = 60.0
LIBRARIES = {"click", "hypothesis", "msgspec", "psutil", "pytest", "rich", "textual", "uvloop"}
SCENARIO = "cluster stage=4 nodes=3\nput k v\nexpect get k = v\n"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A folder with a file for every module of Python's, and a `kvlab/` of its own."""
    for name in filter(find_spec, LIBRARIES | sys.stdlib_module_names):
        (tmp_path / f"{name}.py").write_text(f"raise SystemExit('imported the {name}.py of the reader')\n")
    (tmp_path / "kvlab").mkdir()
    (tmp_path / "kvlab" / "__init__.py").write_text("raise SystemExit('imported the kvlab of the reader')\n")
    (tmp_path / "x.scenario").write_text(SCENARIO)
    (tmp_path / "mine.py").write_text("def longest(values):\n    return max(values, key=len)\n")
    return tmp_path


def kvlab(folder: Path, *arguments: str, lines: str = "", flag: str = "-P") -> str:
    """Run a command. -P, as in an installed `kvlab`: the folder isn't first on the path."""
    done = subprocess.run(
        [sys.executable, flag, "-m", "kvlab", *arguments], cwd=folder, input=lines, text=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=LIMIT_S, check=False,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
    )  # fmt: skip
    assert done.returncode == 0, done.stdout
    assert "of the reader" not in done.stdout
    return done.stdout


def test_nodes_import_what_the_command_imports(folder: Path) -> None:
    kvlab(folder, "run", "x.scenario", "--world", "process")


def test_nodes_find_a_merge_function_in_the_reader_folder(folder: Path) -> None:
    lines = "put k a via n1 blind\nput k bcd via n1 blind\nget k\n"
    assert "gets bcd for k" in kvlab(folder, "lab", "6", "--plain", "--resolve", "mine:longest", lines=lines)


def test_fuzz_workers_import_what_the_command_imports(folder: Path) -> None:
    assert "20 seeds" in kvlab(folder, "fuzz", "1", "--seeds", "20")


def test_grader_imports_what_the_command_imports(folder: Path) -> None:
    solution = ROOT / "chapters" / "01_hashmap" / "solution.py"
    assert "all 16 checks pass" in kvlab(folder, "check", "1", "--piece", str(solution))


def test_doctor_starts_a_child_that_imports_python_modules(folder: Path) -> None:
    assert "can be started, and answers" in kvlab(folder, "doctor")


def test_python_m_kvlab_finds_python_modules_first(tmp_path: Path) -> None:
    (tmp_path / "random.py").write_text("raise SystemExit('imported the random.py of the reader')\n")
    (tmp_path / "x.scenario").write_text(SCENARIO)
    kvlab(tmp_path, "run", "x.scenario", "--world", "process", flag="-u")
