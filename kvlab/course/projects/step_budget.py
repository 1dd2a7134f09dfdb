"""Count the steps of the reader's code, and end it when a check has used up its share.

A limit in seconds would give a slow or busy machine another grade. So the file is compiled with a call of
the Meter in each loop, function and await. That number is the same on every machine and every Python.

Deviation: one long call into Python itself, such as sum(range(10**12)), is one step.
"""

from __future__ import annotations

import ast
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import lru_cache
from pathlib import Path
from types import CodeType, ModuleType

from kvlab.config import ClusterConfig
from kvlab.course.projects.project import STRETCHES, WAIT_STEPS
from kvlab.design.disk.serialize import MODULE
from kvlab.design.node_host import NodeHost
from kvlab.design.stdlib_shims import builtins_for, parsed
from kvlab.design.tasks import Tasks, line_in
from kvlab.messages import Frame, NodeId
from kvlab.usercode.load_file import PieceFailed, execute

_STEP, _WAIT = "__kvlab_step__", "__kvlab_wait__"

PULSE_WAITS = 500
"""The awaits and messages between two pulses."""


class Meter:
    """The steps that the running check has left."""

    def __init__(self) -> None:
        self.begin("", 0)
        self._waits = 0
        self._pulse: Callable[[], object] = lambda: None

    def begin(self, file: str, steps: int) -> None:
        self._file, self._steps, self.left = file, steps, steps
        self._stretch = steps // STRETCHES
        self._ends_at = steps - self._stretch
        self.error: PieceFailed | None = None
        """Names the line at which the steps ran out. The reader's code may have caught it."""

    def renew(self) -> None:
        """Give the next part of a check all steps again, unless they have run out."""
        if self.error is None:
            self.begin(self._file, self._steps)

    @property
    def is_half_used(self) -> bool:
        return self.left < self._steps // 2

    @contextmanager
    def pulsing(self, pulse: Callable[[], object]) -> Iterator[None]:
        """Call `pulse` again and again while the checks make progress. So a slow machine isn't given up."""
        before, self._pulse = self._pulse, pulse
        try:
            yield
        finally:
            self._pulse = before

    @contextmanager
    def apart(self) -> Iterator[None]:
        """Give this block its own steps. Whether they run out doesn't matter afterwards."""
        before = vars(self).copy()
        self.begin(self._file, self._steps)
        try:
            yield
        finally:
            vars(self).update(before)

    def step(self) -> bool:
        """Count a call, or a turn of a loop. Raises PieceFailed."""
        self.left -= 1
        if self.left < self._ends_at:
            said = f"{self._stretch:,} steps without an `await`. Is it an endless loop?"
            if self.left < 0:
                said = f"{self._steps:,} steps in one check. Does it work, wake up or send far too often?"
            said = f"customers would wait forever: your code took more than {said}"
            error = PieceFailed(self._file, line_in(self._file), said)
            self.error = self.error or error
            raise error
        return True

    def wait(self) -> bool:
        """Count an `await` or a message."""
        self.left -= WAIT_STEPS
        self._waits += 1
        if self._waits % PULSE_WAITS == 0:
            self._pulse()
        if self.error is None:
            self._ends_at = max(0, self.left - self._stretch)
        return True


METER = Meter()
"""There is only one, because a world makes its own hosts. So a process runs one check at a time."""


class CountedHost(NodeHost):
    """A node whose steps count."""

    @classmethod
    def watchdog(cls, config: ClusterConfig) -> AbstractContextManager[object]:
        return nullcontext()  # it would look at the real clock

    def run_file(self, tasks: Tasks) -> ModuleType:
        return run_counted(Path(self.stage.file), tasks)

    def _send(self, to: NodeId, frame: Frame, question: str = "") -> None:
        if not self.dead:  # after a flood, a loop that only sends must still count as one without an `await`
            METER.wait()
        super()._send(to, frame, question)


def run_counted(path: Path, tasks: Tasks | None = None) -> ModuleType:
    """Run a node's file. Raises PieceError."""
    return execute(path, MODULE, builtins_for(tasks) | {_STEP: METER.step, _WAIT: METER.wait}, _compiled)


@lru_cache(maxsize=4)
def _compiled(text: str, path: str) -> CodeType:
    tree = parsed(text, path)
    for node in list(ast.walk(tree)):
        match node:
            case ast.FunctionDef() | ast.AsyncFunctionDef() | ast.While() | ast.For() | ast.AsyncFor():
                node.body.insert(0, ast.copy_location(ast.Expr(_counting(node)), node))
            case ast.comprehension():
                node.ifs.insert(0, _counting(node.iter))
            case ast.Lambda():
                node.body = ast.BoolOp(ast.And(), [_counting(node), node.body])
            case ast.Await():
                node.value = ast.BoolOp(ast.And(), [_counting(node, _WAIT), node.value])
    return compile(ast.fix_missing_locations(tree), path, "exec", dont_inherit=True)


def _counting(at: ast.AST, name: str = _STEP) -> ast.expr:
    return ast.copy_location(ast.Call(ast.Name(name, ast.Load()), [], []), at)
