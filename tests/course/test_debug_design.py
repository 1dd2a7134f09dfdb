"""`kvlab check --pdb` stops a design in the call that its report shows."""

from __future__ import annotations

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.processes

COPIES = """import kvlab


class Copies(kvlab.Node):
    def __init__(self):
        self.ready = True

    async def put(self, key, value):
        others = [node for node in self.nodes if node != self.me]
        await self.each(others, self.keep, key, value)
        self.store[key] = value

    async def get(self, key):
        value = self.store.get(key)
        return value

    async def keep(self, key, value):
        self.store[key] = value
"""
WRONG = COPIES.replace("return value", "return value and 'eggs'")
COMMAND = [sys.executable, "-m", "kvlab", "check", "--piece", "mine.py"]
SHARES = "always-open --only shares"


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PYTHONHASHSEED", "5")


def check(text: str, line: str, *typed: str) -> str:
    Path("mine.py").write_text(text)
    keys = "".join(f"{one}\n" for one in typed)
    done = subprocess.run([*COMMAND, *line.split()], input=keys, capture_output=True, text=True, check=False)
    assert not done.stderr
    return done.stdout


def debug(text: str, *typed: str, line: str = SHARES) -> list[str]:
    """Return what stands before the first prompt, and then the answer to each command."""
    return check(text, f"{line} --pdb", *typed).split("(Pdb) ")


def with_breakpoint(text: str, before: str) -> str:
    return text.replace(before, f"breakpoint()\n        {before}", 1)


def test_debugger_shows_the_usual_report_and_stops_in_its_call() -> None:
    text = WRONG.replace("others = ", "await self.get(key)\n        others = ")  # an earlier call
    report = check(text, SHARES).rpartition("\nStep through")[0]
    start, answer, end = debug(text, "p self.me, key", "q")
    ms, node, key = re.findall(r"(\d+) ms .* asks (n\d): get\('(.*)'\)", report)[-1]
    assert start.startswith(report)
    assert f"Stopped on {node} at {ms} ms" in start
    assert start.endswith("-> return value and 'eggs'\n")
    assert answer == f"{(node, key)}\n"
    assert "isn't noted in your progress" in end


def test_debugger_stops_before_the_line_of_the_report_has_run() -> None:
    text = COPIES.replace("return value", "return self.store.pop(key) and 'eggs'")
    assert debug(text, "p key in self.store", "q")[1] == "True\n"


def test_continue_after_a_breakpoint_runs_up_to_the_next_one() -> None:
    stop = debug(with_breakpoint(WRONG, "others = "), "tbreak 12", "c", "q")[2]
    assert stop.endswith("-> self.store[key] = value\n")


def test_debugger_stops_at_an_error_in_the_turn_that_raises_it() -> None:
    loop = "for turn in range(5):\n            value = 1 / (3 - turn)"
    start, turn, _ = debug(COPIES.replace("return value", loop), "p turn", "q")
    assert "ZeroDivisionError" in start.partition("Stopped on")[2]
    assert turn == "3\n"


def test_debugger_stops_at_an_error_in_init() -> None:
    start, name, _ = debug(COPIES.replace("= True", "= 1 / (self.me != 'n2')"), "p self.me", "q")
    assert "ZeroDivisionError" in start.partition("Stopped on n2 at 0 ms")[2]
    assert name == "'n2'\n"


def test_debugger_stops_in_an_endless_loop_and_the_guard_ends_it_afterwards() -> None:
    loop = "turn = 0\n        while True:\n            turn += 1"
    _, has_turned, end = debug(COPIES.replace("return value", loop), "p turn > 0", "c")
    assert has_turned == "True\n"
    assert "The run has ended." in end


def test_debugger_stops_in_a_marked_method_that_only_the_check_calls() -> None:
    marked = "\n    @kvlab.replicas\n    def owners(self, key):\n        return [self.me]\n"
    assert debug(COPIES + marked, "q", line="mydb-3")[0].endswith("-> return [self.me]\n")


@pytest.mark.parametrize("command", ["n", "s"])
def test_step_over_an_await_stays_in_its_call(command: str) -> None:
    text, to_the_await = with_breakpoint(WRONG, "others = "), ("tbreak 11", "c")
    *_, before, step, after, end, _ = debug(text, *to_the_await, *["p self.me", command] * 2, "q")
    assert re.fullmatch(r"Stopped on n\d at \d+ ms.\n.*put\(\)\n-> self.store\[key\] = value\n", step)
    assert before == after
    assert end.startswith("--Return--")


def test_debugger_goes_on_from_breakpoints_to_the_line_of_the_report() -> None:
    stops = debug(with_breakpoint(WRONG, "value = self.store.get"), *["c"] * 20)
    assert "at your breakpoint()" in stops[0]
    assert stops[-2].endswith("-> return value and 'eggs'\n")


def test_breakpoint_stops_in_checks_that_pass_and_an_expression_may_take_many_steps() -> None:
    text = with_breakpoint(COPIES, "return value") + "\n\ndef one():\n    return 1\n"
    start, answer, *_ = debug(text, "p sum(one() for _ in range(3_000_000))", "q")
    assert "at your breakpoint()" in start
    assert answer == "3000000\n"


def test_set_has_the_order_that_it_had_in_the_report() -> None:
    text = COPIES.replace("return value", "return ''.join(set('abcdefghij'))")
    start, order, _ = debug(text, "p ''.join(set('abcdefghij'))", "q")
    assert f"read {order.strip()}" in start


def test_debugger_says_if_the_run_differs_from_the_reported_one() -> None:
    wait = (
        "await self.sleep(9 if 'debug_process' in str(__import__('sys').orig_argv) else 1)\n        value ="
    )
    (said,) = debug(WRONG.replace("value =", wait))
    assert "has gone another way" in said


def test_file_with_a_syntax_error_gets_its_report_and_no_debugger() -> None:
    (said,) = debug(COPIES.replace("return value", "return ("))
    assert "line 15" in said
    assert "the debugger doesn't open" in said


def test_debugger_without_a_keyboard_says_so() -> None:
    assert "has no keyboard" in debug(WRONG)[1]


def test_ctrl_c_cancels_a_command_and_keeps_the_debugger() -> None:
    Path("mine.py").write_text(
        WRONG + "\n\ndef spin():\n    print('spins', flush=True)\n    while True: pass\n"
    )
    command, pipe = [*COMMAND, *SHARES.split(), "--pdb"], subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, start_new_session=True) as process:
        assert process.stdin is not None
        assert process.stdout is not None
        process.stdin.write("p spin()\np 6 * 7\nq\n")
        process.stdin.close()
        next(line for line in process.stdout if line.endswith("spins\n"))
        os.killpg(process.pid, signal.SIGINT)
        rest = process.stdout.read()
    assert "(Pdb) 42\n" in rest
    assert "isn't noted in your progress" in rest
