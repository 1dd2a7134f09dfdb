"""Count the steps of the reader's code, and end it when a check has used up its share.

A limit in seconds would give a slow or busy machine another grade. So the file is compiled with a
counter in each loop, function and await. That number is the same on every machine and every Python.

Deviation: one long call into Python itself, such as sum(range(10**12)), is one step.
"""

from __future__ import annotations

import ast
import sys
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from itertools import chain, compress, cycle, repeat
from pathlib import Path
from types import CodeType, ModuleType
from typing import NoReturn

from kvlab.course.engine.data_growth import Growth, GrowthMeter
from kvlab.course.engine.growth_sites import MEASURE, SCAN, add_growth_sites
from kvlab.course.engine.loop_muter import MUTING_NAMES, LoopMuter, skip_muted_output
from kvlab.course.engine.requirements import STRETCHES, WAIT_STEPS
from kvlab.course.verdict import Hotspot
from kvlab.design.disk.serialize import MODULE
from kvlab.design.stdlib_shims import builtins_for, parsed
from kvlab.design.tasks import Tasks, line_in
from kvlab.usercode.load_file import PieceFailed, execute
from kvlab.world.print_capture import MUTE

_TICKS, _STEP, _LOOP = "__kvlab_ticks__", "__kvlab_step__", "__kvlab_loop__"
_WAIT, _CALLS = "__kvlab_wait__", "__kvlab_calls__"

BATCH_MAX = 997
"""The most steps that are counted at once. It's a prime, so a loop doesn't end each batch in one place."""
PULSE_WAITS = 500
"""The most awaits and messages between two pulses. Each batch of steps also ends with one."""
HOT_STEPS = 100
"""The steps of one function for each await or message, above which it's a hotspot."""


class RanAway(PieceFailed):
    """The design's data keeps growing."""


class Meter:
    """The steps that the running check has left.

    A step takes one item from `ticks`, which runs no Python code. Only after each batch does the chain call
    `_end_batch`. So a limit may be noticed one batch late, but never early.
    """

    def __init__(self) -> None:
        """Create a counter of steps: the calls and loop iterations of a design. `begin` sets its budget."""
        self._batch: list[bool] = []
        # An `__iter__` of ours could meet a RecursionError, which would end the chain for good.
        in_turns: list[Iterable[bool]] = [self._batch, map(Meter._end_batch, repeat(self))]
        self.ticks = chain.from_iterable(cycle(in_turns))
        self.calls: defaultdict[str, int] = defaultdict(int)
        self._steps_by_code: Counter[str] = Counter()
        self._waits = 0
        self._pulse: Callable[[], object] = lambda: None
        self.growth = self.new_growth_meter()
        """That of the cluster in which a node has started last."""
        self.muter = LoopMuter(is_enabled=False)
        """Only a caller that asks it afterward whether it `was_wrong` may give us an enabled one."""
        self.begin("", 0)

    def begin(self, file: str, steps: int) -> None:
        """Reset the budget to `steps` calls and loop iterations, for the code in the file with this path."""
        self._file, self._steps, self.left = file, steps, steps
        self._stretch = steps // STRETCHES
        self._batch_size = max(1, min(BATCH_MAX, self._stretch // 100))
        self._batch.clear()
        self._ends_at = steps - self._stretch
        self.muter.unmute()
        self.error: PieceFailed | None = None
        """Names the line at which the steps ran out or the data ran away. The design may have caught it."""

    def renew(self) -> None:
        """Refill the step budget for the next phase of a check, unless it has already run out."""
        if self.error is None:
            self.begin(self._file, self._steps)

    @property
    def is_half_used(self) -> bool:
        """Return whether more than half of the step budget is spent."""
        return self.left < self._steps // 2

    @contextmanager
    def pulsing(self, pulse: Callable[[], object]) -> Iterator[None]:
        """Call `pulse` regularly while the design's code runs in this block, such as to report progress."""
        before, self._pulse = self._pulse, pulse
        try:
            yield
        finally:
            self._pulse = before

    @contextmanager
    def separate_budget(self) -> Iterator[None]:
        """Give a `with` block a fresh budget of steps, and restore the old budget afterwards."""
        before = vars(self).copy()
        self.begin(self._file, self._steps)
        try:
            yield
        finally:
            vars(self).update(before, _waits=self._waits)
            self._batch.clear()

    def _end_batch(self) -> NoReturn:
        """Charge the finished batch of steps to the budget. Raises PieceFailed if that exceeds a limit.

        For speed, a step only takes an item from `ticks`, which calls this when the batch is used up.
        Within the limits, refill the batch and raise StopIteration, so that `ticks` reads the batch again.
        """
        self.left -= len(self._batch)
        self._steps_by_code[sys._getframe(1).f_code.co_qualname] += len(self._batch)
        self._batch.clear()
        if self.left < self._ends_at:
            self.blame_a_runaway()
            said = f"{self._stretch:,} steps without an `await`. Is it an endless loop?"
            if self.left < 0:
                said = f"{self._steps:,} steps in one check. Does it work, wake up or send far too often?"
            elif (growth := self.growth.growing_at_once()) and growth.line:
                said += f" In line {growth.line}, {growth.text}"
            said = f"customers would wait forever: your code took more than {said}"
            error = PieceFailed(self._file, line_in(self._file), said)
            self.error = self.error or error
            raise error
        self.muter.mute_or_unmute(self._waits, self._stretch, self.left - self._ends_at)
        self._pulse()
        self._batch[:] = [True] * self._batch_size
        raise StopIteration

    def new_growth_meter(self) -> GrowthMeter:
        """Return a meter for the values of one cluster. If they run away, it ends the check."""
        return GrowthMeter(lambda: self._waits, self._end_for_growth)

    def blame_a_runaway(self, *, is_memory_full: bool = False) -> None:
        """Call this when the check fails. If a value is running away, that becomes its `error`.

        It's the likely cause, and a replay that explains the failure would take very long.
        """
        if self.error is not None:
            return
        if growth := self.growth.runaway() or (self.growth.memory_hog() if is_memory_full else None):
            self._end_for_growth(growth)

    def _end_for_growth(self, growth: Growth) -> None:
        """Take away all steps, so the design's next one raises. This may be called during a save."""
        self.error = self.error or RanAway(self._file, growth.line, growth.text)
        self.left = -1
        self._batch.clear()

    def charge_wait(self) -> bool:
        """Charge an `await` or a sent message to the step budget, and reset the endless loop detector.

        Return True, so that the instrumented code can put `charge_wait() and` before an operand.
        """
        self.left -= WAIT_STEPS
        self._waits += 1
        MUTE.is_on = False
        if self._waits % PULSE_WAITS == 0:
            self._pulse()
        if self.left < 0:
            self._batch.clear()  # so the next step raises
        if self.error is None:
            self._ends_at = max(0, self.left - self._stretch - self._batch_size)
        return True

    def reset_profile(self) -> None:
        """Forget the counts that `hotspot` uses, and the values of the last cluster."""
        self.growth = self.new_growth_meter()
        self.calls.clear()
        self._steps_by_code.clear()
        self._waits = 0

    def hotspot(self) -> Hotspot | None:
        """Return the reader's function with the most steps since `reset_profile`.

        Return None unless it took more than `HOT_STEPS` steps per `await` or message.
        """
        by_function: Counter[str] = Counter()
        for qualified, steps in self._steps_by_code.items():
            # A comprehension or a lambda counts for the function around it.
            if names := [name for name in qualified.split(".") if name in self.calls]:
                by_function[names[-1]] += steps
        for name, steps in by_function.most_common(1):
            if steps > HOT_STEPS * self._waits:
                return Hotspot(name, self.calls[name], steps)
        return None


METER = Meter()
"""There is only one, because a world makes its own hosts. So a process runs one check at a time."""


def run_counted(path: Path, tasks: Tasks | None = None, growth: GrowthMeter | None = None) -> ModuleType:
    """Execute a design's file with step counters compiled in, and return its module. Raises PieceError.

    `tasks` manages the coroutines of the node that will run it. Pass None if you only inspect the module.
    `growth` measures the values of that node's cluster.
    """
    growth = growth or METER.new_growth_meter()
    counters = {
        _TICKS: METER.ticks,
        _STEP: METER.ticks.__next__,
        _LOOP: compress,  # it takes one tick with each item of the loop
        _WAIT: METER.charge_wait,
        _CALLS: METER.calls,
        MEASURE: growth.measure,
        SCAN: growth.scan,
        **MUTING_NAMES,
    }
    return execute(path, MODULE, builtins_for(tasks) | counters, _compile_with_counters)


@lru_cache(maxsize=4)
def _compile_with_counters(text: str, path: str) -> CodeType:
    """Compile this source with a call to the step counter in each function, loop and `await`.

    The code also measures each value that it makes larger.
    """
    tree = parsed(text, path)
    skip_muted_output(tree)
    add_growth_sites(tree)
    for node in list(ast.walk(tree)):
        match node:
            case ast.FunctionDef() | ast.AsyncFunctionDef():
                calls = ast.Subscript(ast.Name(_CALLS, ast.Load()), ast.Constant(node.name), ast.Store())
                count = ast.AugAssign(calls, ast.Add(), ast.Constant(1))
                step = ast.Expr(_call_ast(_STEP, node))
                node.body[:0] = ast.copy_location(count, node), ast.copy_location(step, node)
            case ast.For() | ast.comprehension(is_async=0):
                node.iter = _call_ast(_LOOP, node.iter, node.iter, ast.Name(_TICKS, ast.Load()))
            case ast.While() | ast.AsyncFor():
                node.body.insert(0, ast.copy_location(ast.Expr(_call_ast(_STEP, node)), node))
            case ast.comprehension():
                node.ifs.insert(0, _call_ast(_STEP, node.iter))
            case ast.Lambda():
                node.body = ast.BoolOp(ast.And(), [_call_ast(_STEP, node), node.body])
            case ast.Await():
                node.value = ast.BoolOp(ast.And(), [_call_ast(_WAIT, node), node.value])
    return compile(ast.fix_missing_locations(tree), path, "exec", dont_inherit=True)


def _call_ast(name: str, at: ast.AST, *arguments: ast.expr) -> ast.expr:
    """Return the syntax tree of a call to `name`, with the source position of `at`."""
    return ast.copy_location(ast.Call(ast.Name(name, ast.Load()), [*arguments], []), at)
