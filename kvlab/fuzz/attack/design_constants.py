"""Guess a design's waits and counts from its file, so a run can go beyond them.

A wrong guess only costs time.

Invariant: the same code gives the same numbers, because a seed's runs depend on them. So we read only the
syntax tree. The text has comments, and results are reused when only those change. The constants of compiled
code depend on the Python: 3.14 leaves out most integers below 256.
"""

from __future__ import annotations

import ast
import math
import operator
from collections.abc import Callable
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from kvlab.stage import Stage
from kvlab.text.textfile import read_text

TIMER_MS_MIN, TIMER_MS_MAX = 100, 60_000
"""The waits that may set the pace of a run."""
WAIT_MS_MAX = 600_000
"""The longest wait that a run outlasts."""
COUNT_MIN, COUNT_MAX = 3, 500
"""The numbers that may be the size of a batch, or how often a node tries again."""

_ARITHMETIC: dict[type[ast.AST], Callable[..., float]] = {
    ast.USub: operator.neg,
    ast.Add: operator.add,
    ast.Sub: operator.sub,
    ast.Mult: operator.mul,
    ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv,
    ast.Pow: operator.pow,
    ast.LShift: operator.lshift,
}
_POWER_MAX = 1024
"""The largest base, exponent or shift that we compute. `9**9**9` would take hours."""


def timers_of(stage: Stage, longest_ms: int = TIMER_MS_MAX, *, assume_seconds: bool = False) -> list[int]:
    """Return the numbers in a design's file that may be times in ms.

    Each also counts as seconds, if the code works with seconds or you `assume_seconds`.
    """
    numbers = _numbers_of(stage)
    if numbers and (assume_seconds or _uses_seconds(read_text(Path(stage.file)), stage.file)):
        numbers += [1000 * number for number in numbers]
    return sorted({int(number) for number in numbers if TIMER_MS_MIN <= number <= longest_ms})


def counts_of(stage: Stage) -> list[int]:
    whole = {number for number in _numbers_of(stage) if isinstance(number, int)}
    return sorted(number for number in whole if COUNT_MIN <= number <= COUNT_MAX)


def waits_of(stage: Stage, timeout_ms: int, *, assume_seconds: bool = False) -> list[int]:
    """Return how long a design may wait: for a timer, or for a count of rounds that each have a timeout."""
    timers_ms = timers_of(stage, WAIT_MS_MAX, assume_seconds=assume_seconds)
    rounds_ms = [count * (ms + timeout_ms) for count in counts_of(stage) for ms in (0, *timers_ms)]
    return sorted({ms for ms in (*timers_ms, *rounds_ms) if ms <= WAIT_MS_MAX})


def _numbers_of(stage: Stage) -> list[float]:
    if not stage.file:
        return []
    return [*_numbers_in(read_text(Path(stage.file)), stage.file)]


@lru_cache(maxsize=16)
def _uses_seconds(text: str, file: str) -> bool:
    """Return whether the code has something like `time.time()`, `asyncio.sleep(2)` or `wait * 1000`."""
    for node in ast.walk(ast.parse(text, file)):
        match node:
            case ast.Attribute(owner) if _is_a_clock(owner):
                return True
            case ast.BinOp(left, ast.Mult() | ast.Div() | ast.FloorDiv(), right):
                if _is_a_clock(left) or _is_1000(left) or _is_1000(right):
                    return True
    return False


def _is_a_clock(node: ast.expr) -> bool:
    match node:
        case ast.Name(name) | ast.Attribute(attr=name):
            return name in ("time", "asyncio")
    return False


def _is_1000(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and node.value == 1000


@lru_cache(maxsize=16)
def _numbers_in(text: str, file: str) -> tuple[float, ...]:
    numbers: dict[ast.AST, float] = {}
    for node in reversed([*ast.walk(ast.parse(text, file))]):  # children first
        match node:
            case ast.Constant(int() | float() as number) if not isinstance(number, bool):
                numbers[node] = number
            case ast.UnaryOp(op, operand) if operand in numbers:
                numbers[node] = _computed(op, numbers.pop(operand))
            case ast.BinOp(left, op, right) if left in numbers and right in numbers:
                numbers[node] = _computed(op, numbers.pop(left), numbers.pop(right))
    return tuple(numbers.values())


def _computed(op: ast.AST, *operands: float) -> float:
    """Return the value of an expression such as `2 * 1500`. Without one, return NaN, which is in no range."""
    is_huge = isinstance(op, ast.Pow | ast.LShift) and max(map(abs, operands)) > _POWER_MAX
    if type(op) in _ARITHMETIC and not is_huge:
        with suppress(ArithmeticError, TypeError, ValueError):  # the design raises it if it gets there
            if isinstance(value := _ARITHMETIC[type(op)](*operands), int | float):
                return value
    return math.nan
