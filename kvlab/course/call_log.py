"""Record what a check does with a piece, as lines of Python that the reader can run again.

A check makes thousands of calls, and shows a few. So a call becomes text only when a failure needs it.
"""

from __future__ import annotations

import inspect
import math
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from enum import Enum
from functools import cache
from pathlib import Path
from types import CoroutineType
from typing import Any, TypeVar, cast

import msgspec

from kvlab.course.verdict import CallLogKind, Failure
from kvlab.moved import also_takes
from kvlab.usercode.load_file import execute, signature_of

T = TypeVar("T")

CALL_LOG_MAX = 30
"""The most calls to show: the last ones."""

REPR_MAX = 200
"""The most characters to show of a value that we can't take apart."""

_STRUCT_REPR: object = msgspec.Struct.__repr__


class Setup(msgspec.Struct):
    """What the grader tells the checks: the file to check, and the seed of all random numbers."""

    piece: str | None = None
    seed: int = 1
    apart: bool = False
    """Make each object from its own copy of the piece, so they can't share anything."""
    shrink: bool = True
    """Make a failing workload small. That takes long, so it's only for a failure that will be shown."""
    ours: tuple[str, ...] = ()
    """The functions of the piece for which our solution stands in, at a check's second try."""
    known_wrong: bool = False
    """An earlier check has found a mistake in a function that this one is about."""
    traced: float = math.inf
    """How many more scenarios run as in the lab: the nodes report all they do, and that is slow."""
    names: Mapping[str, object] = {}
    """What the file of the checks defines. A value that can't be typed goes by its name there."""


setup = Setup()


class Unwritten(BaseException):
    """The reader hasn't written this yet. It isn't an Exception, so hypothesis doesn't try smaller
    examples."""

    def __init__(self, error: BaseException) -> None:
        super().__init__()
        self.error = error


class Use(msgspec.Struct):
    """One line of the trail."""

    name: str
    args: tuple[object, ...] | None = None
    """None: an attribute is read or set."""
    kwargs: dict[str, object] = {}
    function: Callable[..., object] | None = None
    result: object = None
    makes: str = ""
    """The name that the result gets."""
    assigned: tuple[object, ...] = ()
    """The attribute's new value, if it's set."""
    comment: str = ""
    part: tuple[object, ...] = ()
    """If only a part of the result is judged: the function that finds it, and its other arguments."""


class CallLog(msgspec.Struct):
    """One example of a check, so far."""

    number: int = 0
    """How many examples came before it."""
    uses: list[Use] = []
    script_lines: int = 0
    """How many lines of a scenario have ended."""


_trail = CallLog()


def begin() -> None:
    """Start a new example: forget the earlier calls."""
    global _trail
    _trail = CallLog(_trail.number + 1)


def current() -> CallLog:
    return _trail


# -- recording -----------------------------------------------------------------------------------


class Watched:
    """An object of the reader's class, or one that a check gives to it. Every use of it is recorded."""

    _made: Any
    _name: str
    _noted: CallLog

    def __init__(self, made: object, name: str, noted: CallLog) -> None:
        vars(self).update(_made=made, _name=name, _noted=noted)

    def __getattr__(self, attribute: str) -> Any:
        found, name, uses = getattr(self._made, attribute), f"{self._name}.{attribute}", self._noted.uses
        if callable(found):
            return lambda *args, **kwargs: _noted(self._noted, name, found, args, kwargs)
        if not uses or uses[-1].name != name or uses[-1].assigned:
            uses.append(Use(name, result=found))
        return found

    def __setattr__(self, attribute: str, value: object) -> None:
        self._noted.uses.append(Use(f"{self._name}.{attribute}", assigned=(_as_now(value),)))
        setattr(self._made, attribute, _plain(value))

    def __len__(self) -> int:
        return _noted(self._noted, "len", len, (self,), {})


@also_takes(beside="after")
def watch(kind: Callable[..., T], *args: object, name: str = "", after: object = None, **kwargs: object) -> T:
    """Make an object, and record every use of it.

    Forgets earlier calls. To keep them, pass an object from these calls as `after`.
    """
    if not isinstance(after, Watched):
        begin()
    name, noted = name or kind.__name__.lower(), _trail
    made = _noted(noted, kind.__name__, _own_copy(kind), args, kwargs, makes=name)
    return cast(T, Watched(_plain(made), name, noted))


def call(function: Callable[..., T], *args: object) -> T:
    """Call a function, and record the call."""
    return _noted(_trail, function.__name__, _own_copy(function), args, {})


def part(view: Callable[..., T], result: object, *args: object) -> T:
    """Return the part of the last call's result that is judged next. A failure shows `view(call, *args)`."""
    _trail.uses[-1].part = (view, *args)
    return view(result, *args)


def regarding(what: str) -> None:
    """Add a comment to the last call. Checks of released versions call this. New ones call `part`."""
    _trail.uses[-1].comment = what


def _own_copy(function: Callable[..., T]) -> Callable[..., T]:
    """Return this function or class of the piece from a copy of the piece, if objects should be apart."""
    if not setup.apart or setup.piece is None or function.__module__ not in sys.modules:
        return function
    before = sys.modules[function.__module__]
    if getattr(before, "__file__", None) != setup.piece:
        return function  # it belongs to the check
    copy = execute(Path(setup.piece), function.__module__)
    sys.modules[function.__module__] = before
    return cast("Callable[..., T]", getattr(copy, function.__name__))


def _noted(
    noted: CallLog,
    name: str,
    function: Callable[..., T],
    args: Sequence[object],
    kwargs: dict[str, object],
    makes: str = "",
) -> T:
    """Call this function, and record the call under this name."""
    noted.uses.append(use := Use(name, tuple(map(_as_now, args)), kwargs, function, makes=makes))
    try:
        use.result = got = function(*map(_plain, args), **{k: _plain(v) for k, v in kwargs.items()})
    except NotImplementedError as error:
        raise Unwritten(error) from error
    return got


def _plain(value: object) -> object:
    return value._made if type(value) is Watched else value


def _as_now(value: Any) -> object:
    """Copy a list, a dict or a set, because the check or the piece may change it later."""
    return value.copy() if type(value) in (list, dict, set) else value


# -- as text -------------------------------------------------------------------------------------


def with_call_log(failure: Failure, likely: str = "") -> Failure:
    """Add the calls that led to the failure."""
    left_out, shown = _trail.uses[:-CALL_LOG_MAX], _trail.uses[-CALL_LOG_MAX:]
    lines = _lines(shown)
    # Plain functions get all that they need as arguments. An object needs its history.
    kind = CallLogKind.LAST_CALLS if any(use.makes for use in left_out) else CallLogKind.CALLS
    before = [f"# ... {len(left_out)} earlier calls"] if left_out else []
    last = lines[-1] if lines else ""
    return msgspec.structs.replace(failure, call=last, trail=(*before, *lines), kind=kind, likely=likely)


def _lines(uses: Sequence[Use]) -> list[str]:
    """Write these uses as Python. A result gets a name if a later call needs it, and it can't be typed."""
    names = [use.makes for use in uses]

    def name_of(value: object) -> str:
        for index, use in enumerate(uses[: len(lines)]):
            if use.result is value:
                names[index] = names[index] or f"{type(value).__name__.strip('_').lower()}{index + 1}"
                return names[index]
        return _name_in_checks(value)

    lines: list[str] = []
    for use in uses:
        line = _line(use, name_of)
        if use.part and use is uses[-1]:
            line = _part_of(line, *use.part)
        lines.append(f"{line}  # {use.comment}" if use.comment else line)
    return [f"{name} = {line}" if name else line for name, line in zip(names, lines, strict=True)]


def _line(use: Use, name_of: Callable[[object], str]) -> str:
    if use.args is None:
        return " = ".join([use.name, *(as_typed(value, name_of) for value in use.assigned)])
    given = [as_typed(value, name_of) for value in use.args]
    given += [f"{key}={as_typed(value, name_of)}" for key, value in use.kwargs.items()]
    line = f"{use.name}({', '.join(given)})"
    return f"done({line})" if isinstance(use.result, CoroutineType) and _is_async(use) else line


def _part_of(line: str, *part: object) -> str:
    if part[0] is getattr:
        return f"{line}.{part[1]}"
    view, *others = map(as_typed, part)
    return f"{view}({', '.join([line, *others])})"


def _is_async(use: Use) -> bool:
    """Return False for a plain function that returns a coroutine: that's a missing `await`."""
    return inspect.iscoroutinefunction(use.function)


def _name_in_checks(value: object) -> str:
    return next((name for name, known in setup.names.items() if known is value), "")


def as_typed(value: Any, name_of: Callable[[object], str] = _name_in_checks) -> str:
    """Format a value in one line, as you would type it. `name_of` may know one that can't be typed."""
    kind = type(value)
    if kind is Watched:
        return cast(str, value._name)
    if isinstance(value, Enum):
        return f"{kind.__name__}.{value.name}"
    if isinstance(value, bytes | str):
        repeats = len(value) > 20 and len(set(value)) == 1
        return f"{value[:1]!r} * {len(value)}" if repeats else repr(value)
    if isinstance(value, msgspec.Struct) and kind.__repr__ is _STRUCT_REPR:
        return f"{kind.__name__}({', '.join(_fields(value, name_of))})"
    if kind in (list, tuple, dict, set, frozenset) and value:
        return _collection(value, name_of)
    if isinstance(value, BaseException):
        return _error(value, name_of)
    if inspect.ismethod(value) and (owner := name_of(value.__self__)):
        return f"{owner}.{value.__name__}"
    if callable(value) and hasattr(value, "__name__"):
        return str(value.__name__)
    return _repr_or_name(value, name_of)


def _collection(values: Any, name_of: Callable[[object], str]) -> str:
    items = [as_typed(value, name_of) for value in values]
    match values:
        case list():
            return f"[{', '.join(items)}]"
        case tuple():
            return f"({items[0]},)" if len(items) == 1 else f"({', '.join(items)})"
        case dict():
            stored = [as_typed(value, name_of) for value in values.values()]
            return "{" + ", ".join(f"{key}: {value}" for key, value in zip(items, stored, strict=True)) + "}"
    braced = "{" + ", ".join(sorted(items)) + "}"
    return braced if isinstance(values, set) else f"frozenset({braced})"


def _error(error: BaseException, name_of: Callable[[object], str]) -> str:
    parameters = list(signature_of(type(error).__init__).parameters)[1:]
    if "args" in parameters or not all(hasattr(error, name) for name in parameters):
        return name_of(error) or repr(error)
    given = [as_typed(getattr(error, name), name_of) for name in parameters]
    return f"{type(error).__name__}({', '.join(given)})"


def _repr_or_name(value: object, name_of: Callable[[object], str]) -> str:
    try:
        said = repr(value)
    except Exception:  # the reader's own __repr__ has a mistake, and the failure is about another one
        said = f"<{type(value).__name__}>"
    if len(said) > REPR_MAX:
        return name_of(value) or f"{said[:REPR_MAX]}..."
    if said.startswith("<"):
        return name_of(value) or said
    return said


def _fields(value: Any, name_of: Callable[[object], str]) -> Iterator[str]:
    """Format the arguments that make this struct, without the defaults that they can leave out."""
    defaults = dict(zip(reversed(value.__struct_fields__), reversed(value.__struct_defaults__), strict=False))
    changed = [name for name in value.__struct_fields__ if getattr(value, name) != defaults.get(name, ...)]
    kind: Any = type(value)
    in_order = list(_positional(kind))
    while in_order and in_order[-1] not in changed:
        in_order.pop()
    yield from (as_typed(getattr(value, name), name_of) for name in in_order)
    yield from (
        f"{name}={as_typed(getattr(value, name), name_of)}" for name in changed if name not in in_order
    )


@cache
def _positional(kind: Any) -> tuple[str, ...]:
    """Return the fields of this struct that need no keyword."""
    try:
        parameters = inspect.signature(kind).parameters.values()
    except NameError:  # msgspec looks up the annotations, and the reader's may name anything
        return tuple(kind.__struct_fields__)
    return tuple(one.name for one in parameters if one.kind is not one.KEYWORD_ONLY)
