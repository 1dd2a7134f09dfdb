"""Explain Python's errors in the reader's own code.

Each check explains the usual misunderstandings of its own task. It can't explain a forgotten import.
"""

from __future__ import annotations

import ast
import inspect
import re
from collections.abc import Callable, Iterator
from textwrap import dedent

import msgspec

from kvlab import messages

_AWAIT = "An `await` is missing. Without it, calling an async method does nothing."
_NONE = "Something is None here: maybe a missing key, no limit, or a method without `return`. Check for None."

_MEANINGS = [
    (
        r"NameError: name '(\w+)'",
        "This file doesn't know `{0}`. Is it spelled differently elsewhere, or did you forget an import?",
    ),
    (
        r"UnboundLocalError: .*'(\w+)'",
        "`{0}` gets a value on one path through the method, but this is another path.",
    ),
    (
        r"KeyError: ",
        "If the key is missing, `d[key]` and `d.pop(key)` raise an error. "
        "`d.get(key)` and `d.pop(key, None)` return None.",
    ),
    (
        r"IndexError: .*(list|tuple) ",
        "This position is outside the {0}. Is it one too far, or is the {0} empty?",
    ),
    (
        r"IndexError: there is no entry",
        "This index is past the end of the log, or a snapshot has replaced its entry. "
        "`log.has(place)` works in both cases.",
    ),
    (r"AttributeError: immutable type: '(\w+)'", "You can't change a {0}. Make a new one: `{0}(...)`."),
    (r"RecursionError", "A method calls itself, directly or through another one, and never stops."),
    (r"coroutine", _AWAIT),
    (
        r"'async_generator' object is not iterable|async_generator can't be used in 'await'",
        "The answers come one by one. Use `async for`.",
    ),
    (r"NoneType can't be used in 'await'", "This call isn't async: it returns at once. Remove the `await`."),
    (
        r"'(?:function|method)' object has no attribute 'send'",
        "Call the method that you give to `later`, with its arguments: `later(method(...))`.",
    ),
    (r"NoneType|needs a key and a Version, not None", _NONE),
    (
        r"TypeError: tuple indices must be integers or slices, not \w+",
        "This is a tuple of pairs, so you can't look up a name in it. dict(pairs) can.",
    ),
    (
        r"expected a read to return a copy",
        "Return the whole copy, with its timestamp and expiry. The node gives the client only the value.",
    ),
    (r"'super' object has no attribute '(\w+)'", "kvlab has no {0} to inherit. You write it."),
    (
        r"TypeError: tell\(\) ",
        "Say three things: the key, what it has now (None if it's gone), and why, as in "
        '`self.tell(key, item, "put")`.',
    ),
    (r"SystemExit", "This ends the whole process, and a node mustn't do that. Return, or raise an error."),
    (
        r"time\.sleep stops",
        "While a node sleeps, its clients wait too. And in the simulator, no time passes while it sleeps.",
    ),
    (
        r"AttributeError: '(\w+)' object has no attribute '(?:tell|bytes|env|r|w|_Given__whole)'",
        "The class that you inherit from sets this. Call super().__init__ first in `{0}.__init__`.",
    ),
]


def likely(said: str) -> str:
    """Explain an error from its type and message. "" if they don't say enough."""
    for pattern, meaning in _MEANINGS:
        found = re.search(pattern, said)
        if found is not None:
            return meaning.format(*found.groups())
    found = re.search(r"AttributeError: '(\w+)' object has no attribute", said)
    kind = getattr(messages, found[1], None) if found is not None else None
    if found is None or not (isinstance(kind, type) and issubclass(kind, msgspec.Struct)):
        return ""
    return f"A {found[1]} has these fields: {', '.join(kind.__struct_fields__) or 'none'}."


def returned(function: Callable[..., object], got: object) -> str:
    """Explain a result that is always a mistake, such as a generator. "" for any other."""
    if inspect.isgenerator(got):
        return "A method with `yield` in it returns a generator. It does nothing until you loop over it."
    if got is None and not _returns_something(function):
        return f"{function.__name__} returns nothing. It has no `return` with a value."
    return ""


def of_another_kind(got: object, expected: object) -> str:
    """Explain a result that has the wrong type, or whose items have. "" for any other."""
    differences = list(_differences(got, expected))
    if differences and all({kind, other} == {list, tuple} for _, kind, other in differences):
        place, kind, other = differences[0]
        if not place:
            return f"The content is right, but it's a {kind.__name__}. Return a {other.__name__}."
        return f"The content is right, but {place} is a {kind.__name__}. Make it a {other.__name__}."
    if isinstance(got, list | tuple) and isinstance(expected, list | tuple):
        kinds = {type(item) for item in got}
        if len(kinds) == 1 and expected and all(isinstance(item, str) for item in expected):
            (kind,) = kinds
            return f"Return names, not {kind.__name__} objects." if issubclass(kind, msgspec.Struct) else ""
    return ""


def _differences(got: object, expected: object, place: str = "") -> Iterator[tuple[str, type, type]]:
    """Yield where two values differ, at any depth, and their types there: `object` if the content differs."""
    if isinstance(got, list | tuple) and isinstance(expected, list | tuple) and len(got) == len(expected):
        if isinstance(got, list) != isinstance(expected, list):
            yield (place, list, tuple) if isinstance(got, list) else (place, tuple, list)
        for item, wanted in zip(got, expected, strict=True):
            yield from _differences(item, wanted, f"an item of {place or 'the result'}")
    elif isinstance(expected, msgspec.Struct) and type(got) is type(expected):
        for field in expected.__struct_fields__:
            yield from _differences(getattr(got, field), getattr(expected, field), f"`{field}`")
    elif got != expected:
        yield place, object, object


def _returns_something(function: Callable[..., object]) -> bool:
    """Return whether the function can return a value. True if we can't read its source."""
    try:
        tree = ast.parse(dedent(inspect.getsource(function)))
    except OSError, TypeError, SyntaxError:
        return True
    values = [node.value for node in ast.walk(tree) if isinstance(node, ast.Return) and node.value]
    values += [node.body for node in ast.walk(tree) if isinstance(node, ast.Lambda)]
    return any(ast.unparse(value) != "None" for value in values)
