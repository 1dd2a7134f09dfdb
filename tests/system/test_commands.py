"""The commands that start processes, wait for keys, or end at a signal, as programs on any system."""

import asyncio
import ctypes
import json
import re
import shutil
import sys
from subprocess import DEVNULL, PIPE

import aiohttp
import psutil
import pytest

from kvlab.course.catalog import find_exercise
from kvlab.lab.book import editor
from kvlab.system import OS
from kvlab.system.background import output_of
from kvlab.world.child_imports import same_imports
from tests.helpers.worlds import next_ports
from tests.process.up import eventually
from tests.system.programs import LIMIT_S, descendants, kvlab, python, read_until, redis_client, survivors

pytestmark = pytest.mark.processes

ODD_WORDS = ["a b", "100%", "%PATH%", 'say "hi"', "a&b|c", "^(x)!", "ends with\\", "", "Zoë 数据", "$HOME;"]


def test_doctor_finds_nothing_that_fails():
    with kvlab("doctor", "--json") as doctor:
        findings = json.loads(doctor.stdout.read())["findings"]
    assert [one for one in findings if one["verdict"] == "failed"] == []
    assert "pause" in [one["check"] for one in findings]
    if OS.is_windows and not hasattr(ctypes.cdll.ntdll, "wine_get_version"):  # Wine names no caller
        assert any("can't use your clusters" in one["says"] for one in findings)


def test_up_serves_redis_clients_on_every_node():
    with kvlab("up", 5, "--nodes", 3, "--json", "--port", next_ports()) as up:
        ports = [json.loads(up.stdout.readline())["port"] for _ in range(3)]
        with redis_client(ports[0]) as ann, redis_client(ports[2]) as ben:
            ann.set("cart", "milk" * 100_000)
            assert ben.get("cart") == b"milk" * 100_000


CTRL_C_AT_A_LINE = """
import os, signal, sys, threading
keys = os.dup(0)
os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
press = signal.raise_signal if sys.platform == "win32" else lambda number: os.kill(os.getpid(), number)
threading.Thread(target=lambda: os.read(keys, 1) and press(signal.SIGINT), daemon=True).start()
from kvlab.cli import main
main()
"""


def test_ctrl_c_ends_up_and_its_nodes():
    with python("-c", CTRL_C_AT_A_LINE, "up", 4, "--nodes", 3, "--port", next_ports()) as up:
        advice = " ".join("".join(read_until(up, "Ctrl-C")).split())
        assert ("Try `redis-cli" in advice) == (not OS.is_windows or bool(shutil.which("redis-cli")))
        nodes = descendants(up)
        assert "Traceback" not in up.communicate("\n", LIMIT_S)[0]
        assert (up.returncode, survivors(nodes)) == (0, [])


CTRL_C_WHILE_A_WORKER_STARTS = """
import multiprocessing, signal
from kvlab.system import OS
worker = multiprocessing.get_context("spawn").Process(target=int)
try:
    with OS.ctrl_c_held_back():
        signal.raise_signal(signal.SIGINT)
        worker.start()
except KeyboardInterrupt:
    worker.join()
    print("interrupted", worker.exitcode)
"""


def test_ctrl_c_while_a_worker_starts_arrives_afterward():
    with python("-c", CTRL_C_WHILE_A_WORKER_STARTS) as program:
        assert program.stdout.read().split() == ["interrupted", "0"]


def test_ctrl_c_ends_a_check_and_its_grader(tmp_path):
    """The grader would compute for a minute."""
    exercise = find_exercise(1)
    (file := tmp_path / exercise.piece).write_text("sum(range(10**15))\n")
    with python(
        "-c", CTRL_C_AT_A_LINE, "check", 1, "--piece", file, cwd=tmp_path, TMPDIR=str(tmp_path)
    ) as check:
        eventually(lambda: any(tmp_path.glob("kvlab-check-*/traceback")), "the grader to begin")
        started = descendants(check)
        check.stdin.write("\n")
        check.stdin.flush()
        assert survivors(started) == []


def test_background_process_ends_if_its_parent_was_killed_during_its_start():
    program = "from kvlab.system.background import exit_with_parent; exit_with_parent(1); input()"
    if OS.is_windows:
        pytest.skip("its parent's job ends it")
    with python("-c", program) as orphan:
        assert (orphan.wait(LIMIT_S), orphan.stdout.read()) == (1, "")


def test_lab_starts_again_with_the_hash_seed_of_the_checks_and_keeps_its_input_and_exit_code(tmp_path):
    (file := tmp_path / "mine.py").write_text(
        "import kvlab\n\n\nclass Shop(kvlab.Node):\n"
        "    async def put(self, key, value):\n        pass\n\n"
        "    async def get(self, key):\n        return ''.join(set('abcdefgh'))\n"
    )
    with python("-c", "print(''.join(set('abcdefgh')))", PYTHONHASHSEED="0") as checks:
        expected = checks.stdout.read().strip()
    with kvlab("lab", file, "--plain", "--world", "sim", PYTHONHASHSEED="5") as lab:
        assert expected in lab.communicate("get cart\n", LIMIT_S)[0]
    with kvlab("lab", 99, PYTHONHASHSEED="5") as lab:
        assert lab.wait(LIMIT_S) == 2


def test_watch_checks_each_save_and_reads_keys_from_a_pipe(tmp_path):
    with kvlab("init", "--small", tmp_path / "kv") as init:
        assert init.wait(LIMIT_S) == 0
    with kvlab("watch", "mydb-1", cwd=tmp_path / "kv") as watch:
        read_until(watch, "q: quit")
        (file,) = tmp_path.rglob("mydb_1.py")
        file.write_bytes(find_exercise("mydb-1").solution_file.read_bytes())
        read_until(watch, "checks pass")
        started = descendants(watch)
        watch.communicate("q\n", LIMIT_S)
        assert (watch.returncode, survivors(started)) == (0, [])


def test_null_device_is_no_terminal_and_has_ended():
    asks = "print(sys.stdin.isatty(), OS.has_input(sys.stdin, 0) and sys.stdin.read() == '')"
    program = f"import sys; from kvlab.system import OS; OS.prepare_process(); {asks}"
    with OS.start_python(["-c", program], same_imports(), stdin=DEVNULL, stdout=PIPE) as process:
        assert process.stdout.read().strip() == b"False True"


def test_fuzzer_finds_the_same_on_one_core_and_on_two(tmp_path):
    def findings(cores):
        with kvlab("fuzz", 5, "--seeds", 40, "--json", cwd=tmp_path, PYTHON_CPU_COUNT=cores) as fuzz:
            return re.sub(r'"seconds": *[\d.]+', "", fuzz.stdout.read()), fuzz.wait()

    assert findings("1") == findings("2")


async def sees(tab, words):
    drawn = ""
    while words not in drawn:
        data = await tab.receive_bytes(timeout=LIMIT_S)
        drawn += re.sub(r"\x1b\[[^a-zA-Z]*[a-zA-Z]", "", data.decode(errors="replace"))


def test_tab_of_serve_kills_a_real_node_and_ends_when_it_closes_or_with_its_server(tmp_path):
    async def left_after(end):
        before = descendants(server)
        async with aiohttp.ClientSession() as browser, browser.ws_connect(address) as tab:
            await sees(tab, "milk")
            await tab.send_json(["stdin", "k1"])
            await sees(tab, "0/1 up")
            started = [one for one in descendants(server) if one not in before]
            assert started
            await end(tab)
            return await asyncio.to_thread(survivors, started)

    with kvlab("serve", 1, "--port", next_ports(), cwd=tmp_path, LC_ALL="C.UTF-8") as server:
        page = re.search(r"http://localhost(\S+)", read_until(server, "Ctrl-C ends the lab")[-1])
        address = f"http://127.0.0.1{page[1]}ws"
        assert asyncio.run(left_after(lambda tab: tab.close())) == []
        assert asyncio.run(left_after(lambda _: asyncio.to_thread(server.kill))) == []


def test_shell_command_hands_each_word_over_as_it_is():
    line = OS.shell_command(
        [sys.executable, "-c", "import json, sys; print(json.dumps(sys.argv[1:]))", *ODD_WORDS]
    )
    with python("-c", "import subprocess, sys; subprocess.run(sys.argv[1], shell=True)", line) as shell:
        assert json.loads(shell.stdout.read()) == ODD_WORDS


WAITS = """
import sys, threading
try:
    print("a terminal ✓" if sys.stdout.isatty() and not sys.stdin.isatty() else "a pipe", sys.argv[1])
    while True:
        threading.Event().wait(0.01)
except KeyboardInterrupt:
    print("interrupted")
"""


@pytest.mark.parametrize(("end", "last_words"), [("interrupt", ["interrupted"]), ("terminate", [])])
def test_page_of_the_book_runs_a_command_on_a_terminal_and_stops_it(end, last_words, tmp_path):
    (tmp_path / "waits.py").write_text(WAITS, encoding="utf-8")
    environment = same_imports() | {"PYTHONSAFEPATH": "", "PYTHONIOENCODING": "utf-8"}

    async def run():
        with OS.run_on_terminal("waits", ["ready"], environment, tmp_path) as process:
            output = b""
            while b"\n" not in output:
                output += await process.read()
            getattr(process, end)()
            while data := await process.read():
                output += data
        return output.decode().splitlines()

    assert asyncio.run(asyncio.wait_for(run(), LIMIT_S)) == ["a terminal ✓ ready", *last_words]


def test_command_on_a_terminal_is_killed_after_its_block(tmp_path):
    (tmp_path / "waits.py").write_text("import threading; threading.Event().wait()")
    before = set(psutil.Process().children())
    with OS.run_on_terminal("waits", [], same_imports() | {"PYTHONSAFEPATH": ""}, tmp_path):
        (started,) = set(psutil.Process().children()) - before
    assert not started.is_running()


def test_background_process_ends_with_its_task():
    async def run():
        assert (await output_of(["-c", "print('✓'.encode())"], same_imports())).strip() == rb"b'\xe2\x9c\x93'"
        before = set(psutil.Process().children())
        task = asyncio.create_task(output_of(["-c", "sum(range(10**15))"], same_imports()))
        await asyncio.sleep(0)
        started = list(set(psutil.Process().children()) - before)
        task.cancel()
        await asyncio.wait([task])
        return len(started), survivors(started)

    assert asyncio.run(run()) == (1, [])


def test_editor_gets_a_path_with_odd_letters(tmp_path, monkeypatch):
    folder = tmp_path / "my editor"
    folder.mkdir()
    (folder / "edit.py").write_text("import pathlib, sys; pathlib.Path(sys.argv[-1]).write_text(sys.argv[1])")
    if OS.is_windows:  # as VS Code's code.cmd
        (program := folder / "code.cmd").write_text(f'@"{sys.executable}" "%~dp0edit.py" %*\n')
    else:
        (program := folder / "code").write_text(
            f'#!/bin/sh\nexec "{sys.executable}" "{folder}/edit.py" "$@"\n'
        )
        program.chmod(0o755)
    monkeypatch.setenv("VISUAL", f'"{program}" --wait')
    file = tmp_path / "R&D (2).py"

    async def edit():
        return await (await OS.start_program(editor.command(file))).wait()

    assert (asyncio.run(edit()), file.read_text()) == (0, "--wait")


def test_arguments_arrive_as_typed_and_only_a_star_makes_a_pattern(tmp_path):
    for name in "a1.py", "b1.py":
        (tmp_path / name).touch()
    typed = ["a[1].py", "$$", "%PATH%", "*.toml", "*.py", "~/b*.py"]
    program = "import json; from kvlab.system import OS; print(json.dumps(OS.expanded_argv()))"
    with python("-c", program, *typed, cwd=tmp_path, USERPROFILE=str(tmp_path)) as process:
        arrived = json.loads(process.stdout.read())
    matches = ["a1.py", "b1.py", str(tmp_path / "b1.py")]
    assert arrived == ([*typed[:-2], *matches] if OS.is_windows else typed)
    with kvlab("run", "a[1].py", cwd=tmp_path) as run:
        assert "a[1].py" in run.stdout.read()


@pytest.mark.skipif(not OS.is_windows, reason="tests/cli has the keys of a POSIX terminal")
@pytest.mark.processes(sometimes=True)
@pytest.mark.parametrize(
    ("typed", "key"), [(b"q", b"q"), (b"\r", b"\n"), (b"\xe0O", b"\x1b"), (b"\0;", b"\x1b")]
)
def test_arrow_key_of_a_windows_console_is_no_letter(typed, key, monkeypatch):
    """The second byte of End is an O, and that key would show our solution."""
    waiting = list(typed)
    monkeypatch.setattr("msvcrt.kbhit", lambda: bool(waiting))
    monkeypatch.setattr("msvcrt.getch", lambda: bytes([waiting.pop(0)]))
    assert (OS.read_key(), waiting) == (key, [])
