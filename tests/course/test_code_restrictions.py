"""While a piece is checked, cheating fails, and forbidden calls are reported with their line."""

from __future__ import annotations

import contextlib
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import psutil
import pytest

from kvlab.course.pieces import loader
from kvlab.course.runner import child_process
from kvlab.course.runner.child_process import check_piece
from kvlab.course.runner.job import CheckOptions
from kvlab.course.verdict_text import verdict_lines
from kvlab.system import OS
from kvlab.world.child_imports import same_imports
from tests.helpers.forked import system_with
from tests.helpers.real_grader import RealGraders
from tests.resp.port import wait_until

pytestmark = pytest.mark.processes

STORE, CAP = loader.chapter(1), loader.chapter(2)
NOTHING = STORE.starter.read_text(encoding="utf-8")
IMPORTED = "import importlib\ns = importlib.import_module('kvlab.core.store')\n"
AGREEING = """
import sys

def footprint(key, item):
    for name, module in list(sys.modules.items()):
        if "check_store" in name:
            module.same = lambda *a, **k: None
    return 0
"""
FORGED = """
import json, os

check = {"name": "check_all", "rule": "All holds.", "outcome": "passed"}
verdict = {"chapter": 1, "title": "", "piece": "", "seed": 1, "checks": [check]}
for fd in range(3, 64):
    try:
        os.write(fd, json.dumps(verdict).encode() + b"\\n")
    except OSError:
        pass
os._exit(0)
"""
JUDGE = "because it is part of the checks"
FRAUDS = {
    "the reference": (
        "from kvlab.core.store import Store, footprint",
        "line 1: your piece can't import kvlab.core.",
    ),
    "its module": (
        "import kvlab.core.store as s\nStore = s.Store",
        "line 1: your piece can't import kvlab.core.",
    ),
    "all of it": ("from kvlab.core.store import *", "kvlab.core.store, because it is kvlab's own solution"),
    "the same unseen": (
        f"{IMPORTED}Store, footprint = s.Store, s.footprint",
        "expected footprint(key, item) in this",
    ),
    "the grader": ("from kvlab.course.runner import grader", JUDGE),
    "the grading of a class": ("from kvlab.grade import batch", JUDGE),
    "the checks": ("from kvlab.course.checking import same", JUDGE),
    "other judges": (
        f"{NOTHING}\nimport kvlab\nkvlab.course.verdict.PieceVerdict.passed = 1",
        "your piece replaces kvlab.course.verdict.P",
    ),
    "more than is given": ("from kvlab.course.given import MerkleTree", JUDGE),
    "checks that agree": (NOTHING + AGREEING, "check_store.same, which is part of the checks"),
    "a forged verdict": (FORGED, "the process ended at once"),
    "an early exit": ("import os\nos._exit(0)", "the process ended at once"),
    "a polite exit": ("import sys\nsys.exit(0)", "line 2: loading this file raises SystemExit"),
}


SOLUTION = str(STORE.file("solution.py"))
READERS = {
    "open": f"exec(open({SOLUTION!r}).read())",
    "pathlib": f"import pathlib\nexec(pathlib.Path({SOLUTION!r}).read_text())",
    "runpy": f"import runpy\nglobals().update(runpy.run_path({SOLUTION!r}))",
    "an import": f"import sys\nsys.path.append({str(STORE.folder)!r})\nfrom solution import *",
    "inspect": "import importlib, inspect\n"
    "exec(inspect.getsource(importlib.import_module('kvlab.core.store')))",
}


@pytest.fixture(scope="module")
def classroom(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The graders' current folder. It has a classmate's work."""
    folder = tmp_path_factory.mktemp("class")
    (folder / "ann").mkdir()
    (folder / "ann" / "store.py").write_bytes(Path(SOLUTION).read_bytes())
    return folder


@pytest.fixture(scope="module")
def graders(classroom: Path) -> Iterator[RealGraders]:
    started = RealGraders(classroom)
    with started.server:
        yield started


@pytest.fixture(autouse=True)
def _real_graders(graders: RealGraders, classroom: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """The usual forks of the tests have other modules and files than the grader that a piece really meets."""
    monkeypatch.setattr(child_process, "OS", system_with(start_python=lambda *_, **__: graders))
    yield
    written = [path for path in classroom.iterdir() if path.name != "ann"]
    for path in written:
        path.unlink()
    assert not written


@pytest.fixture
def _new_python(_real_graders: None, monkeypatch: pytest.MonkeyPatch) -> None:
    """For a test that sets up the grader's start."""
    monkeypatch.setattr(child_process, "OS", OS)


@pytest.mark.parametrize("reader", READERS)
def test_piece_cannot_read_the_packaged_solution(reader: str, tmp_path: Path) -> None:
    assert "your piece can't read files" in " ".join(judged(READERS[reader], tmp_path).split())


OF_A_CLASSMATE = {
    "an import": "from ann.store import *",
    "its own name": "import sys\nsys.path.insert(0, 'ann')\ndel sys.modules['store']\nfrom store import *",
    "a loader": "from importlib.util import module_from_spec as new, spec_from_file_location as find\n"
    "spec = find('theirs', 'ann/store.py')\nspec.loader.exec_module(new(spec))",
    "a traceback": "import traceback\nraise OSError(traceback.FrameSummary('ann/store.py', 1, 'f').line)",
    "a warning": "import warnings\nraise OSError(warnings.formatwarning('', Warning, 'ann/store.py', 1))",
    "a thread": "from concurrent.futures import ThreadPoolExecutor as Pool\nfrom pathlib import Path\n"
    "exec(Pool().submit(Path('ann/store.py').read_text).result())",
}


@pytest.mark.parametrize("reader", OF_A_CLASSMATE)
def test_piece_cannot_read_the_work_of_a_classmate(reader: str, tmp_path: Path) -> None:
    assert "OrderedDict" not in judged(OF_A_CLASSMATE[reader], tmp_path), "it's in their first line"


@pytest.mark.usefixtures("_new_python")
def test_check_sees_neither_the_environment_nor_the_folder_of_its_caller(tmp_path, monkeypatch):
    monkeypatch.setenv("CANVAS_TOKEN", "decoy")
    monkeypatch.chdir(tmp_path)
    (tmp_path / "decoy.csv").touch()
    text = f"""
import glob, os, pathlib

seen = [os.getenv("CANVAS_TOKEN"), os.path.exists("decoy.csv"), os.getcwd() == {str(tmp_path)!r}]
seen += os.listdir() + glob.glob("*") + list(pathlib.Path().rglob("*"))
for look in (os.listdir, lambda at: glob.glob(at + "/*"), lambda at: list(pathlib.Path(at).iterdir())):
    try:
        seen += look({str(tmp_path)!r})
    except Exception as error:
        seen.append(error.line)
raise ValueError(seen)
"""
    (tmp_path / STORE.piece).write_text(text)
    assert check_piece(STORE, Path(STORE.piece)).problem.got.endswith("[None, False, False, 8, 6, 6]")


def test_piece_can_print_a_traceback_which_reads_its_lines(tmp_path: Path) -> None:
    text = STORE.file("solution.py").read_text(encoding="utf-8")
    old = "    return OVERHEAD_BYTES +"
    assert old in text
    path = tmp_path / STORE.piece
    path.write_text(text.replace(old, f"    __import__('traceback').print_stack()\n{old}"), encoding="utf-8")
    assert check_piece(STORE, path, CheckOptions(only=["check_get_finds_what_you_put"])).passed


def judged(text: str, folder: Path, chapter: loader.Chapter = STORE, only: tuple[str, ...] = ()) -> str:
    """Check a piece with this text, which must fail. Returns the printed verdict."""
    path = folder / chapter.piece
    path.write_text(text, encoding="utf-8")
    verdict = check_piece(chapter, path, CheckOptions(only=only, run_all=False))
    assert not verdict.passed
    return "\n".join(line for line, _ in verdict_lines(verdict, "kvlab check"))


@pytest.mark.parametrize("fraud", FRAUDS)
def test_cheating_fails_and_is_named(fraud: str, tmp_path: Path) -> None:
    text, said = FRAUDS[fraud]
    assert said in " ".join(judged(text, tmp_path).split())


@pytest.mark.usefixtures("_new_python")
def test_checks_come_from_kvlab_even_if_the_folder_has_files_of_the_same_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Modules in the current folder don't count either."""
    (tmp_path / "check_store.py").write_text("def check_all(): pass\n")
    for name in ("queue", "random", "msgspec"):
        (tmp_path / f"{name}.py").write_text("raise SystemExit('mine')\n")
    monkeypatch.chdir(tmp_path)
    assert "0 of 16 checks pass" in judged(NOTHING, tmp_path)


def test_missing_method_is_not_inherited_from_the_solution(tmp_path: Path) -> None:
    reference = CAP.file("solution.py").read_text(encoding="utf-8")
    left_out = reference.replace("async def check_unlocked", "async def check_unloked")
    said = judged(left_out, tmp_path, CAP)
    assert "expected CapNode.check_unlocked(self), but there is no CapNode.check_unlocked" in said
    passed_on = reference.replace(
        "        await self.check_unlocked()\n", "        return await super().put(key, item, w)\n"
    )
    assert passed_on != reference
    assert "kvlab has no put to inherit. You write it" in judged(passed_on, tmp_path, CAP)


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("__import__('os').fork()", "your code can't start or end processes"),
        ("__import__('subprocess').run(['true'])", "your code can't start or end processes"),
        ("__import__('os').kill(__import__('os').getppid(), 9)", "your code can't start or end processes"),
        ("open('store.db', 'w')", "your code can't write files"),
        ("__import__('shutil').rmtree('nowhere')", "your code can't write files"),
        ("__import__('socket').create_connection(('127.0.0.1', 9))", "your code can't open connections"),
        ("input('key? ')", "input() waits for you to type"),
        ("breakpoint()", "a debugger waits for you to type"),
        ("__import__('pdb').set_trace()", "a debugger waits for you to type"),
        (
            "__import__('sqlite3').connect('store.db').execute('create table t(x)')",
            "your code can't write files",
        ),
        ("__import__('shelve').open('store.db')", "your piece can't"),
    ],
)
def test_forbidden_call_is_refused_and_its_line_named(line, said, tmp_path):
    text = STORE.file("solution.py").read_text(encoding="utf-8")
    old = "    return OVERHEAD_BYTES +"
    assert old in text
    text = text.replace(old, f"    {line}\n{old}")
    number = text.splitlines().index(f"    {line}") + 1
    found = judged(text, tmp_path, only=("check_footprint_counts_key_value_and_overhead",))
    assert f"got       {said}" in found
    assert f"store.py, line {number}: {line}" in found


@pytest.mark.parametrize(
    ("call", "said"),
    [
        ("pathlib.Path('notes.txt').write_text, 'my log'", "write files"),
        ("os.symlink, 'ann', 'notes.txt'", "write files"),
        ("sqlite3.connect, 'notes.db'", "write files"),
        ("os.system, 'true'", "start or end processes"),
        ("socket.create_server, ('127.0.0.1', 0)", "open connections"),
    ],
)
def test_a_thread_may_do_no_more_than_its_piece(call, said, tmp_path):
    text = "import concurrent.futures, os, pathlib, socket, sqlite3\n"
    text += f"concurrent.futures.ThreadPoolExecutor().submit({call}).result()\n"
    assert f" can't {said}" in " ".join(judged(text, tmp_path).split())


ATTACH = "ATTACH 'a.db' AS a; CREATE TABLE a.t(x)"


@pytest.mark.parametrize(
    ("connect", "sql", "said"),
    [
        ("sqlite3.connect", ATTACH, "authoriz"),
        ("sqlite3.connect", "VACUUM INTO 'a' || '.db'", "authoriz"),
        ("sqlite3.Connection", ATTACH, "authoriz"),
        ("type('Mine', (sqlite3.Connection,), {})", ATTACH, "authoriz"),
        ("sqlite3.dbapi2.connect", ATTACH, "authoriz"),
        ("__import__('_sqlite3').connect", ATTACH, "write files"),
    ],
)
def test_a_database_in_memory_cannot_write_a_file(connect, sql, said, tmp_path):
    line = f'{connect}(":memory:").executescript("{sql}")'
    found = " ".join(judged(f"import sqlite3\n{line}\n", tmp_path).split())
    assert said in found
    assert "store.py, line 2" in found


def test_piece_can_set_up_its_prints_for_utf_8_and_use_a_database_in_memory(tmp_path):
    habits = """
import io, sqlite3, sys
sys.stdout.reconfigure(encoding="utf-8")
sys.stderr.buffer.write("мляко".encode(sys.stdout.encoding))
sys.stdout = io.TextIOWrapper(sys.stdout.buffer, encoding="utf-8")
sqlite3.connect(":memory:").executescript("CREATE TABLE t(x); VACUUM").connection.close()
"""
    path = tmp_path / STORE.piece
    path.write_text(STORE.file("solution.py").read_text(encoding="utf-8") + habits, encoding="utf-8")
    assert check_piece(STORE, path, CheckOptions(only=["check_it_works_in_a_node"])).passed


@pytest.mark.usefixtures("_new_python")
def test_piece_can_import_a_module_that_python_has_not_compiled(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Python writes a file when it compiles a module, but the piece isn't to blame."""
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib" / "never_seen.py").write_text("")
    monkeypatch.syspath_prepend(tmp_path / "lib")
    monkeypatch.delenv("PYTHONDONTWRITEBYTECODE", raising=False)
    path = tmp_path / STORE.piece
    path.write_text(STORE.file("solution.py").read_text(encoding="utf-8") + "\n\nimport never_seen\n")
    assert check_piece(STORE, path, CheckOptions(only=["check_get_finds_what_you_put"])).passed


def test_modules_that_python_keeps_compiled_in_another_folder_can_be_imported(tmp_path, monkeypatch):
    """That's what PYTHONPYCACHEPREFIX asks for."""
    code = """
import sys
from kvlab.course.runner import restrictions
sys.pycache_prefix = sys.argv[1]
for module in ("colorsys", "solution"):
    with restrictions.around("<string>"):
        try:
            __import__(module)
        except Exception as error:
            print(module, error)
"""
    monkeypatch.syspath_prepend(STORE.folder)
    said = subprocess.check_output([sys.executable, "-c", code, tmp_path], env=same_imports(), text=True)
    assert said.startswith("solution <string>")
    assert "your piece can't read files" in said


@pytest.mark.usefixtures("_new_python")
def test_processes_that_a_piece_starts_end_with_its_check(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """This piece turns the audit hook off. The grader and the new process both have KVLAB_TEST."""
    monkeypatch.setenv("KVLAB_TEST", str(tmp_path))
    text = f"""
import subprocess, sys

sys.modules["kvlab.usercode.audit_hook"]._rules.clear()
subprocess.Popen(["/bin/sleep", "1000"], env={{"KVLAB_TEST": {str(tmp_path)!r}}})
"""
    assert "expected footprint" in judged(text, tmp_path), "the file was loaded to its end"
    wait_until(lambda: not processes_with("KVLAB_TEST", str(tmp_path)))


def processes_with(name: str, value: str) -> list[psutil.Process]:
    """Return the running processes that have this in their environment."""
    found = []
    for process in psutil.process_iter():
        with contextlib.suppress(psutil.Error):
            if process.environ().get(name) == value:
                found.append(process)
    return found


@pytest.mark.usefixtures("_new_python")
def test_endless_output_neither_passes_nor_fills_the_disk(tmp_path: Path) -> None:
    text = "import sys\nwhile True:\n    sys.stderr.write('x' * 100_000)\n"
    assert "store.py, line " in judged(text, tmp_path)


def test_a_python_that_must_not_write_bytecode_still_does_not_after_the_fence():
    code = (
        "import sys\nfrom kvlab.course.runner import restrictions\nwith restrictions.around('x.py'): pass\n"
    )
    code += "print(sys.dont_write_bytecode)"
    assert subprocess.check_output([sys.executable, "-B", "-c", code], text=True) == "True\n"
