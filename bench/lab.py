"""Measure the lab as a person uses it: on its own terminal (a pty), from outside.

Only the drawing of a frame is measured in this process. The delay of a key is the time until the first bytes
on the terminal that show its effect. The lab's cost is the processor time of its own process, without its
nodes.
"""

from __future__ import annotations

import asyncio
import fcntl
import itertools
import multiprocessing
import os
import pty
import select
import signal
import socket
import struct
import sys
import tempfile
import termios
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import quantiles

import psutil
from msgspec.structs import replace

from bench.figure import Figure, Ratio, divided
from kvlab.lab.cluster_lifecycle import Runner
from kvlab.lab.defaults import default_config
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.drivers.simulated import SimDriver
from kvlab.lab.input_controller import Controls
from kvlab.trace.events import OpStarted
from kvlab.trace.recording import Recording
from kvlab.world.sim import SimWorld

LIMIT_S = 30.0
AT_REST = "(1 of "
"""The lab shows this when the film of its first write has ended."""
COLUMNS, ROWS = 120, 40
STARTS = 5
EMPTY_APP = """
from textual.app import App
from textual.widgets import Static

class Empty(App):
    def compose(self):
        yield Static("empty")

Empty().run()
"""
START_AT_MOST = 3
"""Times the start of that app. It has the lab's library for terminals, and nothing else."""
KEYS = 40
WATCH_S = 5.0
FRAME_GAP_S = 0.01
"""Output that follows within this time belongs to the same picture."""
QUIET_S = 0.1
"""A program that only draws after a key has finished if it writes nothing for this long."""
LOAD_RATE = 2000  # operations per second
BUSY_RATE = 5000  # events per second
LARGE_RATE = 100  # operations per second, which five servers can serve
LARGE_TABS = {"1": "Many clients", "5": "p99"}
"""The key of each tab, and a text in it."""
LARGE_ROUNDS, LARGE_AT_MOST = 3, 2
PORT = 7431
"""The port of the first node. The writing program uses it, and the other nodes' ports follow."""


class Terminal:
    """A program on a terminal, by default of 120x40. Its output is only read during a wait."""

    def __init__(
        self,
        *arguments: str,
        program: tuple[str, ...] = ("-m", "kvlab"),
        code: Path | None = None,
        size: tuple[int, int] = (COLUMNS, ROWS),
    ) -> None:
        """`code` is a folder with another kvlab."""
        self.started = time.perf_counter()
        self.pid, self.file = pty.fork()
        if self.pid == 0:
            os.environ.update(TERM="xterm-256color", COLORTERM="truecolor", LC_ALL="C.UTF-8")
            if code is not None:
                os.environ.update(PYTHONPATH=str(code), PYTHONSAFEPATH="1")
            os.execv(sys.executable, [sys.executable, *program, *arguments])
        fcntl.ioctl(self.file, termios.TIOCSWINSZ, struct.pack("HHHH", size[1], size[0], 0, 0))
        self.process = psutil.Process(self.pid)

    def press(self, keys: str) -> None:
        os.write(self.file, keys.encode())

    def wait_for(self, text: str, since: float) -> float:
        """Wait for this text on the terminal. Return how many seconds after `since` it came."""
        seen, end = b"", time.perf_counter() + LIMIT_S
        while text.encode() not in seen:
            left_s = end - time.perf_counter()
            if left_s <= 0 or not select.select([self.file], [], [], left_s)[0]:
                raise TimeoutError(f"the lab didn't show {text!r}. It wrote {seen[-2000:]!r}")
            seen += os.read(self.file, 1 << 16)
        return time.perf_counter() - since

    def last_output(self, since: float) -> float:
        """Wait for output, and then for a pause. Return how many seconds after `since` its last byte came."""
        last, pause_s = None, LIMIT_S
        while select.select([self.file], [], [], pause_s)[0]:
            os.read(self.file, 1 << 16)
            last, pause_s = time.perf_counter(), QUIET_S
        if last is None:
            raise TimeoutError("the program drew nothing")
        return last - since

    def watch(self, seconds: float) -> float:
        """Read the output for this long. Return the share of a core that the program used."""
        end = time.perf_counter() + seconds
        before = sum(self.process.cpu_times()[:2])
        while (left := end - time.perf_counter()) > 0:
            if select.select([self.file], [], [], left)[0]:
                os.read(self.file, 1 << 16)
        return (sum(self.process.cpu_times()[:2]) - before) / seconds

    def frames(self, seconds: float) -> float:
        """Read the output for this long. Return how many pictures came per second."""
        end, last, count = time.perf_counter() + seconds, 0.0, 0
        while (left := end - time.perf_counter()) > 0:
            if select.select([self.file], [], [], left)[0]:
                os.read(self.file, 1 << 16)
                count += time.perf_counter() - last > FRAME_GAP_S
                last = time.perf_counter()
        return count / seconds

    def memory_mb(self) -> float:
        """Return how much memory would be free without the program."""
        return float(self.process.memory_full_info().uss) / 1e6

    def close(self) -> None:
        os.kill(self.pid, signal.SIGTERM)
        deadline = time.perf_counter() + LIMIT_S
        while os.waitpid(self.pid, os.WNOHANG)[0] == 0 and time.perf_counter() < deadline:
            if select.select([self.file], [], [], 0.1)[0]:
                try:
                    os.read(self.file, 1 << 16)
                except OSError:  # Linux: the other end is closed
                    continue
        os.close(self.file)


def measure() -> Iterator[Figure]:
    yield from _starting()
    yield from _at_rest(4)
    yield from _at_rest(9)
    yield from _moving()
    yield from _loaded()
    yield from _frames()


def _starting() -> Iterator[Figure]:
    paints, ready, empty = [], [], []
    for _ in range(STARTS):
        app = Terminal("-c", EMPTY_APP, program=())
        empty.append(app.wait_for("empty", app.started))
        app.close()
        lab = Terminal("lab", "4")
        paints.append(lab.wait_for("chapter 4", lab.started))
        ready.append(lab.wait_for("5/5 up", lab.started))
        lab.close()
    yield Ratio("start to first picture, lab / empty app", divided(paints, empty), at_most=START_AT_MOST)
    yield Figure("lab: start to first picture", paints, "s")
    yield Figure("lab: start to five nodes ready", ready, "s")


def key_to_paint(lab: Terminal, keys: int = KEYS) -> list[float]:
    """Open and close the help, again and again."""
    took = []
    for _ in range(keys):
        pressed = time.perf_counter()
        lab.press("?")
        took.append(1000 * lab.wait_for("End all servers, and quit", pressed))
        lab.watch(0.05)
        lab.press("\x1b")
        lab.wait_for("╭", pressed)  # the picture is back. Before that, Escape and ? could be read as one key
        lab.watch(0.1)
    return took


def _at_rest(stage: int) -> Iterator[Figure]:
    lab = Terminal("lab", str(stage))
    lab.wait_for(AT_REST, lab.started)
    lab.watch(2)
    shares = [lab.watch(WATCH_S) for _ in range(3)]
    yield Figure(f"lab: at rest at stage {stage}, share of a core", shares, "")
    yield _slowest(f"lab: key to paint at rest at stage {stage}, p95 of 40", key_to_paint(lab))
    lab.close()


def _moving() -> Iterator[Figure]:
    """Measure the second in which the copies of a write travel. Only pictures that differ are sent."""
    lab = Terminal("lab", "4")
    lab.wait_for(AT_REST, lab.started)
    rates, shares = [], []
    for _ in range(5):
        lab.press("w")
        lab.wait_for(" sends ", lab.started)
        rates.append(lab.frames(0.8))
        shares.append(lab.watch(1.0))
        lab.watch(2)
    yield Figure("lab: pictures while values travel", rates, "per s")
    yield Figure("lab: values travel, share of a core", shares, "")
    yield Figure("lab: memory", [lab.memory_mb()], "MB")
    lab.close()


def _loaded() -> Iterator[Figure]:
    lab = Terminal("lab", "4")
    lab.wait_for(AT_REST, lab.started)
    lab.press(f":load {LOAD_RATE}/s for 60s\r")
    lab.watch(3)
    yield _slowest(f"lab: key to paint in a load of {LOAD_RATE:,}/s, p95 of 40", key_to_paint(lab))
    lab.close()


def measure_large() -> Iterator[Figure]:
    """Compare a key on 100 simulated servers with one on 5, under the same load. It draws the open tab."""
    slowest_ms: defaultdict[tuple[str, int], list[float]] = defaultdict(list)
    for nodes in (5, 100) * LARGE_ROUNDS:
        lab = Terminal("lab", "9", "--world", "sim", "--nodes", str(nodes), "--service-time", "5ms")
        lab.wait_for(AT_REST, lab.started)
        lab.press(f":load {LARGE_RATE}/s for 10m arrivals=random reads=80%\r")
        lab.watch(2)
        for tab, sign in LARGE_TABS.items():
            lab.press(tab)
            lab.watch(1)
            slowest_ms[tab, nodes].append(quantiles(_returns(lab, sign), n=20)[-1])
        lab.close()
    for tab in LARGE_TABS:
        few, many, what = slowest_ms[tab, 5], slowest_ms[tab, 100], f"lab: key to tab {tab} in a load"
        yield Figure(f"{what}, 5 servers, p95 of 40", few, "ms")
        yield Figure(f"{what}, 100 servers, p95 of 40", many, "ms")
        yield Ratio(f"{what}, 100 servers / 5", divided(many, few), at_most=LARGE_AT_MOST)


def _returns(lab: Terminal, sign: str) -> list[float]:
    """Open the help, and time the key that brings the tab back. Only the tab has this `sign`."""
    took = []
    for number in range(KEYS):
        lab.press("?")
        lab.wait_for("End all servers, and quit", lab.started)
        lab.watch(0.1 + number % 7 / 100)  # so keys come at all moments between two ticks
        pressed = time.perf_counter()
        lab.press("\r")
        took.append(1000 * lab.wait_for(sign, pressed))
        lab.watch(0.1)
    return took


def measure_busy() -> Iterator[Figure]:
    """Measure the lab while another program writes, and the nodes report 5,000 events per second."""
    with tempfile.TemporaryDirectory() as folder:
        recording = Path(folder) / "writes.kvrec"
        lab = Terminal("lab", "4", "--port", str(PORT), "--record", str(recording))
        lab.wait_for(AT_REST, lab.started)
        with _writing(100):
            lab.watch(5)
        lab.close()
        operations = [event for event in Recording(recording) if isinstance(event, OpStarted)]
        first_ms = operations[1].at_ms  # the very first operation is the lab's own
        told = sum(1 for event in Recording(recording) if event.at_ms >= first_ms)
    rate = round(BUSY_RATE * (len(operations) - 1) / told)
    lab = Terminal("lab", "4", "--port", str(PORT))
    lab.wait_for(AT_REST, lab.started)
    with _writing(rate):
        lab.watch(3)
        shares = [lab.watch(WATCH_S) for _ in range(3)]
        yield Figure("lab: folding 5,000 events/s, share of a core", shares, "")
        yield _slowest("lab: key to paint at 5,000 events/s, p95 of 40", key_to_paint(lab))
        before = lab.memory_mb()
        lab.watch(6 * WATCH_S)
        after = lab.memory_mb()
    yield Figure("lab: memory at 5,000 events/s", [after], "MB")
    yield Ratio("lab: memory growth in 30 s at 5,000 events/s", [after / before], at_most=1.1)
    lab.close()


@contextmanager
def _writing(rate: int) -> Iterator[None]:
    """In the meantime, let a process write at this rate to the node at PORT."""
    writer = multiprocessing.get_context("spawn").Process(target=_write, args=(rate,), daemon=True)
    writer.start()
    try:
        yield
    finally:
        writer.terminate()
        writer.join()


def _write(rate: int) -> None:
    with socket.create_connection(("127.0.0.1", PORT)) as connection:
        begun = time.perf_counter()
        for number in itertools.count():
            time.sleep(max(0.0, begun + number / rate - time.perf_counter()))
            connection.sendall(b"SET key:%d v%d\r\n" % (number % 97, number))
            connection.recv(100)


def _slowest(what: str, took_ms: list[float]) -> Figure:
    return Figure(what, [quantiles(took_ms, n=20)[-1]], "ms")


def _frames() -> Iterator[Figure]:
    yield Figure("lab: one frame, 5 nodes, 120x40", _draw(5, (120, 40)), "ms")
    yield Figure("lab: one frame, 12 nodes, 200x60", _draw(12, (200, 60)), "ms")


def _draw(nodes: int, size: tuple[int, int]) -> list[float]:
    """Draw each frame of the film of a write."""

    async def film() -> list[float]:
        runner = Runner(SimDriver(SimWorld(replace(default_config(4), nodes=nodes))))
        controls, took = Controls(runner, Theme(), asyncio.ensure_future), []
        controls.size = size
        await runner.start()
        controls.press("w")
        for _ in range(60):
            await asyncio.sleep(0)
            runner.tick(0.05)
            began = time.process_time()
            controls.draw().rows()
            took.append(1000 * (time.process_time() - began))
        await runner.close()
        return took

    return asyncio.run(film())
