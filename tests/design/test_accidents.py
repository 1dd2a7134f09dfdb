"""Outside of checks too, an accident in a reader's file damages nothing. Other code keeps its rights."""

import io
import logging.handlers
import pdb
import runpy
import signal
import subprocess
import sys
import tempfile

import pytest

import kvlab
from kvlab.course.pieces import loader
from kvlab.usercode.audit_hook import FILES, NETWORK, PROCESSES
from kvlab.usercode.load_file import PieceFailed, execute
from kvlab.world.child_imports import same_imports

IMPORTS = "import concurrent.futures, logging, os, pathlib, shelve, shutil, socket, sqlite3\n"
ACCIDENTS = {
    "shutil.rmtree('reports', ignore_errors=True)": FILES,
    "shutil.move('reports', 'old')": FILES,
    "shutil.copy(__file__, 'reports/grades.csv')": FILES,
    "os.remove('reports/grades.csv')": FILES,
    "os.replace('reports/grades.csv', 'old')": FILES,
    "os.truncate('reports/grades.csv', 0)": FILES,
    "os.chmod('reports/grades.csv', 0)": FILES,
    "open('reports/grades.csv', 'w')": FILES,
    "open(b'reports/grades.csv', 'r+')": FILES,
    "pathlib.Path('reports/grades.csv').write_text('')": FILES,
    "logging.FileHandler('reports/grades.csv', 'w')": FILES,
    "sqlite3.connect('new.db')": FILES,
    "shelve.open('reports/grades.csv', 'n')": FILES,
    "exec('import os; os.remove(\"reports/grades.csv\")', {})": FILES,
    "eval('os.remove(\"reports/grades.csv\")')": FILES,
    "concurrent.futures.ThreadPoolExecutor().submit(shutil.rmtree, 'reports').result()": FILES,
    "os.kill(os.getpid(), 0)": PROCESSES,
    "with socket.socket() as one: one.bind(('127.0.0.1', 0))": NETWORK,
}
DESIGN = """import asyncio, atexit, shutil, weakref

import kvlab

class Tidy(kvlab.Node):
    async def put(self, key, value):
        LINE

    async def get(self, key):
        await self.sleep(1)
"""


@pytest.fixture(autouse=True)
def _decoys(tmp_path, monkeypatch):
    """Run in a teacher's folder, which must be the same afterward."""
    (folder := tmp_path / "teacher" / "reports").mkdir(parents=True)
    (grades := folder / "grades.csv").write_text("decoy")
    mode = grades.stat().st_mode
    monkeypatch.chdir(folder.parent)
    yield
    assert sorted(folder.parent.rglob("*")) == [folder, grades]
    assert (grades.read_text(), grades.stat().st_mode) == ("decoy", mode)


def written(folder, text, name="mine.py"):
    (folder / name).write_text(text)
    return folder / name


@pytest.mark.parametrize("line", ACCIDENTS)
def test_accident_is_refused_with_its_line(line, tmp_path):
    with pytest.raises(PieceFailed) as raised:
        execute(written(tmp_path, IMPORTS + line), "mine")
    assert (raised.value.line, raised.value.what) == (2, ACCIDENTS[line])


@pytest.mark.parametrize("world", ["sim", "process"])
def test_method_of_a_design_deletes_nothing_and_its_host_keeps_all_rights(world, tmp_path):
    file = written(tmp_path, DESIGN.replace("LINE", "shutil.rmtree('reports')"))
    with kvlab.Cluster(file, nodes=1, world=world) as cluster:
        with pytest.raises(kvlab.KvlabError, match=f"line 7: {FILES}"):
            cluster.put("cart", "milk")
        written(tmp_path, "").unlink()


def test_callback_of_a_design_deletes_nothing(tmp_path):
    line = "asyncio.get_running_loop().call_soon(shutil.rmtree, 'reports'); await self.sleep(1)"
    file = written(tmp_path, DESIGN.replace("LINE", line))
    with pytest.raises(kvlab.KvlabError, match=FILES), kvlab.Cluster(file, nodes=1) as cluster:
        cluster.put("cart", "milk")


@pytest.mark.processes
@pytest.mark.parametrize("register", ["atexit.register(", "weakref.finalize(Tidy, "])
def test_exit_handler_of_a_design_deletes_nothing_but_that_of_its_host_may(register, tmp_path):
    file = written(tmp_path, DESIGN.replace("LINE", f"{register}shutil.rmtree, 'reports')"))
    program = """
import atexit, os, sys, kvlab
with kvlab.Cluster(sys.argv[1], nodes=1) as cluster:
    cluster.put("cart", "milk")
atexit.register(os.remove, sys.argv[1])
"""
    done = subprocess.run([sys.executable, "-c", program, file], env=same_imports(), capture_output=True)
    assert f"mine.py, line 7: {FILES}" in done.stderr.decode()
    assert not file.exists()


@pytest.mark.processes
def test_piece_starts_no_process(tmp_path):
    """This needs a new Python. Ours wraps these functions, and a wrapper has the rights of its program."""
    text = """
import multiprocessing, os, shutil, subprocess
for start in (
    lambda: os.system("rm -r reports"),
    lambda: subprocess.run(["rm", "-r", "reports"]),
    multiprocessing.get_context("spawn").Process(target=shutil.rmtree, args=["reports"]).start,
):
    try:
        start()
    except Exception as error:
        print(error.what)
"""
    program = (
        "import pathlib, sys, kvlab.usercode.load_file as f; f.execute(pathlib.Path(sys.argv[1]), 'mine')"
    )
    command = [sys.executable, "-c", program, written(tmp_path, text)]
    assert subprocess.check_output(command, env=same_imports(), text=True).splitlines() == 3 * [PROCESSES]


def test_module_that_a_piece_imports_has_no_more_rights(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    written(tmp_path, "import shutil\nshutil.rmtree('reports')", "tidy_helper.py")
    piece = written(tmp_path, "import tidy_helper")
    with pytest.raises(PieceFailed, match=FILES):
        loader.load_piece(loader.chapter(1), piece, loader.Copies({}))


def test_piece_can_still_read_print_and_import(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "dont_write_bytecode", False)
    monkeypatch.setattr(sys, "pycache_prefix", None)
    written(tmp_path, "", "never_compiled.py")
    text = """
import never_compiled
grades = pathlib.Path("reports/grades.csv").read_text()
open(os.devnull, "w").close()
open(1, "w", closefd=False).close()
sqlite3.connect(":memory:").close()
"""
    assert execute(written(tmp_path, IMPORTS + text), "mine").grades == "decoy"
    assert list(tmp_path.glob("__pycache__/never_compiled*"))


def test_same_file_has_all_rights_as_a_program(tmp_path):
    file = written(tmp_path, "import os\nif __name__ == '__main__':\n    os.remove(__file__)")
    execute(file, "mine")
    runpy.run_path(str(file), run_name="__main__")
    assert not file.exists()


def test_code_of_the_host_keeps_its_rights_inside_a_call_of_the_piece(tmp_path):
    text = """
import logging, signal
def call(garbage):
    signal.raise_signal(signal.SIGUSR1)
    garbage.clear()
    for _ in range(2):
        logging.getLogger("piece").warning("rotate")
"""
    call = execute(written(tmp_path, text), "mine").call
    garbage = [tempfile.TemporaryDirectory(dir=tmp_path, prefix="garbage")]
    handler = logging.handlers.RotatingFileHandler(tmp_path / "log", maxBytes=1, backupCount=1)
    logging.getLogger("piece").addHandler(handler)
    before = signal.signal(signal.SIGUSR1, lambda *_: written(tmp_path, "", "saved"))
    try:
        with pytest.warns(ResourceWarning):
            call(garbage)
    finally:
        signal.signal(signal.SIGUSR1, before)
        logging.getLogger("piece").removeHandler(handler)
        handler.close()
    assert {path.name for path in tmp_path.iterdir()} == {"teacher", "mine.py", "saved", "log", "log.1"}


def test_what_you_type_in_a_debugger_has_all_rights(tmp_path):
    call = execute(written(tmp_path, "def call(stop):\n    stop()\n    return 1"), "mine").call
    typed = io.StringIO("!import os; os.remove(__file__)\nc\n")
    tracer = sys.gettrace()
    try:
        call(pdb.Pdb(stdin=typed, stdout=io.StringIO(), nosigint=True, readrc=False).set_trace)
    finally:
        sys.settrace(tracer)
    assert not (tmp_path / "mine.py").exists()
