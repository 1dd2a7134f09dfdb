"""Mute the middle of an endless loop that prints. Its millions of lines would take far longer than its steps.

A report shows only the last lines. The step budget says when the loop will be ended, so the output returns in
time for those. Muting is a bet that the loop is endless. If it isn't, the check runs again without it.
"""

import ast
import copy
from functools import lru_cache
from typing import TypeGuard

from kvlab.world.event_emitter import current_op
from kvlab.world.print_capture import MUTE, Split

LOUD_WRITES = 1500
"""The writes without an `await` after which a loop is muted. A `print` takes two or more."""

_OUTPUTS = ("print", "write", "debug", "info", "warning", "error", "exception", "critical", "log")
_PURE_CALLS = ("len", "list", "dict", "set", "tuple", "sorted", "str", "repr")
_PURE_METHODS = ("keys", "values", "items")


class LoopMuter:
    """Watches each stretch of steps: those for one request, between two `await`s."""

    def __init__(self, *, is_enabled: bool = True) -> None:
        self._is_enabled = is_enabled
        self._writes_when_muted: int | None = None
        self._has_seen_an_end = False
        self.unmute()

    def unmute(self) -> None:
        """Let all output through, until another stretch has printed a lot."""
        MUTE.is_on = False
        self._stretch: object = None
        self._writes_before = 0
        self._loud_steps: int | None = None
        """The steps that this stretch took for LOUD_WRITES writes. So many at its end stay audible."""

    def mute_or_unmute(self, waits: int, steps_max: int, steps_left: int) -> None:
        """Turn the output off or on. Call this regularly while the design runs. `waits` counts its awaits."""
        if (stretch := (waits, current_op.get())) != self._stretch:
            self._has_seen_an_end = self._writes_when_muted is not None
            self.unmute()
            self._stretch, self._writes_before = stretch, MUTE.writes
        if self._loud_steps is None:
            if not self._is_enabled or MUTE.writes - self._writes_before < LOUD_WRITES:
                return
            self._loud_steps = steps_max - steps_left
        MUTE.is_on = steps_left > self._loud_steps
        if MUTE.is_on:
            MUTE.has_left_a_gap, self._writes_when_muted = True, MUTE.writes

    def was_wrong(self, *, was_endless: bool) -> bool:
        """Return whether it has muted a loop that ended, or that had stopped printing before its end."""
        if self._writes_when_muted is None:
            return False
        if self._has_seen_an_end or not was_endless:
            return True
        return MUTE.writes - self._writes_when_muted < LOUD_WRITES // 2


@lru_cache(maxsize=16)
def _is_output(function: object) -> bool:
    """Return whether this is `print`, the `write` of stdout or stderr, or a function of `logging`."""
    return function is print or getattr(function, "__module__", "") in ("logging", Split.__module__)


MUTING_NAMES = {"__kvlab_mute__": MUTE, "__kvlab_is_output__": _is_output}
"""The builtins that the rewritten code needs."""


def skip_muted_output(tree: ast.Module) -> None:
    """Change this tree in place, so a muted print evaluates only the arguments that may change something."""
    for parent in list(ast.walk(tree)):
        for field in ("body", "orelse", "finalbody"):
            if isinstance(block := getattr(parent, field, None), list):
                block[:] = map(_unless_muted, block)


def _unless_muted(statement: ast.stmt) -> ast.stmt:
    if not (isinstance(statement, ast.Expr) and _may_be_output(call := statement.value)):
        return statement
    arguments = [*call.args, *(keyword.value for keyword in call.keywords)]
    is_on = ast.Attribute(ast.Name("__kvlab_mute__"), "is_on")
    is_output = ast.Call(ast.Name("__kvlab_is_output__"), [copy.deepcopy(call.func)])
    effects = ast.Tuple([copy.deepcopy(one) for one in arguments if not _is_pure(one)])
    choice = ast.If(ast.BoolOp(ast.And(), [is_on, is_output]), [ast.Expr(effects)], [statement])
    choice.lineno = choice.end_lineno = statement.lineno
    choice.col_offset = choice.end_col_offset = statement.col_offset
    return choice


def _may_be_output(call: ast.expr) -> TypeGuard[ast.Call]:
    match call:
        case ast.Call(ast.Name(name) | ast.Attribute(attr=name) as function, _, keywords) if name in _OUTPUTS:
            files = [ast.unparse(one.value) for one in keywords if one.arg in ("file", None)]
            return _is_pure(function) and {*files} <= {"sys.stdout", "sys.stderr"}
    return False


def _is_pure(expression: ast.expr) -> bool:
    """Return whether this only looks at values. `queue.pop()` doesn't, and a loop may depend on it."""
    for part in ast.walk(expression):
        match part:
            case ast.Call(ast.Name(name)) if name in _PURE_CALLS:
                pass
            case ast.Call(ast.Attribute(attr=name)) if name in _PURE_METHODS:
                pass
            case ast.Call() | ast.Await() | ast.NamedExpr() | ast.Yield() | ast.YieldFrom():
                return False
    return True
