"""Python's errors in the reader's file are explained in plain words."""

from __future__ import annotations

from collections.abc import Iterator
from types import ModuleType

import pytest

from kvlab.course.pieces.error_hints import likely, returned
from kvlab.course.pieces.loader import chapters
from kvlab.course.runner.silent_mistakes import shared, uncalled
from kvlab.usercode.load_file import execute


@pytest.mark.parametrize(
    ("error", "said"),
    [
        ("NameError: name 'token' is not defined", "This file doesn't know `token`"),
        (
            "UnboundLocalError: cannot access local variable 'n' where it is not",
            "`n` gets a value on one path",
        ),
        ("KeyError: b'a'", "`d.pop(key, None)` return None"),
        ("IndexError: list index out of range", "outside the list"),
        ("AttributeError: immutable type: 'Ballot'", "Make a new one: `Ballot(...)`"),
        ("IndexError: there is no entry 3: the log has 8 to 9", "a snapshot has replaced"),
        ("RecursionError: maximum recursion depth exceeded", "calls itself"),
        ("AttributeError: 'coroutine' object has no attribute 'alive'", "An `await` is missing"),
        ("TypeError: Encoding objects of type coroutine is unsupported", "An `await` is missing"),
        ("TypeError: 'async_generator' object is not iterable", "`async for`"),
        ("TypeError: object async_generator can't be used in 'await' expression", "`async for`"),
        ("TypeError: object NoneType can't be used in 'await' expression", "Remove the `await`"),
        ("AttributeError: 'function' object has no attribute 'send'", "`later(method(...))`"),
        ("TypeError: '>' not supported between instances of 'int' and 'NoneType'", "is None here"),
        ("TypeError: ask_to_keep needs a key and a Version, not None", "is None here"),
        (
            "AttributeError: 'Store' object has no attribute 'tell'",
            "Call super().__init__ first in `Store.__init__`",
        ),
        ("TypeError: tuple indices must be integers or slices, not str", "dict(pairs) can"),
        ("AttributeError: 'Fetched' object has no attribute 'version'", "A Fetched has these fields: copy."),
        ("store.py, line 3: expected a read to return a copy or None, not b'v'", "Return the whole copy"),
        ("TypeError: tell() missing 2 required positional arguments: 'item' and 'why'", "Say three things"),
        ("SystemExit: 0", "ends the whole process"),
        ("time.sleep stops the whole node. In a node, use", "While a node sleeps, its clients wait too"),
        ("quorum.py, line 3: NameError: name 'n' is not defined", "This file doesn't know `n`"),
        ("quorum.py, line 3: AttributeError: 'Tally' object has no attribute 'ad'", ""),
        ("ValueError: 3", ""),
    ],
)
def test_python_error_is_explained(error: str, said: str) -> None:
    assert said in likely(error)
    assert bool(said) == bool(likely(error))


def prints(held: int) -> None:
    print(held)


def finds_nothing(held: int) -> int | None:
    if held < 0:
        return held
    return None


def one_by_one(held: int) -> Iterator[int]:
    yield held


def test_missing_return_is_explained_but_a_returned_none_is_not() -> None:
    assert returned(prints, None) == "prints returns nothing. It has no `return` with a value."
    assert returned(finds_nothing, None) == ""
    assert returned(dict[str, int]().get, None) == "", "its source cannot be read"
    assert "generator" in returned(one_by_one, one_by_one(1))


class Given:
    def missing(self) -> list[str]:
        return []


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("if self.missing: pass", "Line 3: self.missing is a method. To call it, write `self.missing()`."),
        ("return self.ready and not self.missing", "Line 3: self.missing"),
        ("while 0 < self.missing: pass", "Line 3: self.missing"),
        ("if self.missing(): pass", ""),
        ("if self.ready: later(self.missing)", ""),
    ],
)
def test_method_without_parentheses_is_found(line: str, said: str) -> None:
    module = ModuleType("cap")
    vars(module)["Given"] = Given
    exec(text := f"class Node(Given):\n  def put(self):\n    {line}", vars(module))
    assert said in uncalled(text, module)
    assert bool(said) == bool(uncalled(text, module))


@pytest.mark.long
def test_no_solution_lacks_parentheses() -> None:
    for chapter in chapters().values():
        solution = chapter.file("solution.py")
        assert uncalled(solution.read_text(encoding="utf-8"), execute(solution, chapter.module)) == ""


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (
            "class Store:\n    def __init__(self, held={}):\n        pass",
            "Line 2: Python makes held={} only once",
        ),
        ("def f(a, *, seen=set()):\n    pass", "Line 1: Python makes seen=set() only once"),
        ("def f(a, b=1, order=OrderedDict()):\n    pass", "Write order=None"),
        (
            "class Store:\n    held: dict = {}\n    def put(self, k):\n        self.held[k] = 1",
            "Line 2: held belongs to the class Store, so all its objects share it",
        ),
        (
            "class Store:\n    order = []\n    def put(self, k):\n        self.order.append(k)",
            "as self.order.",
        ),
        ("class Store:\n    WHY = {'put': 1}\n    def put(self, k):\n        return self.WHY[k]", ""),
        (
            "class Store:\n    held = {}\n    def __init__(self):\n        self.held = {}\n"
            "    def put(self, k):\n        self.held[k] = 1",
            "",
        ),
        ("def f(a, b=None, c=(1, 2)):\n    held = {}", ""),
        ("held = {}\ndef put(k):\n    held[k] = 1", "Line 1: held is outside of all classes"),
        ("held = {}\ndef put(k):\n    held = {}\n    held[k] = 1", ""),
        ("PRIMES = [2, 3]\ndef third():\n    return PRIMES[1] + 2", ""),
        ("count = 0\ndef put(k):\n    global count\n    count += 1", "as self.count"),
        ("class Store:\n    held = {}\n    def put(self, k):\n        Store.held[k] = 1", "as self.held."),
        ("def (", ""),
    ],
)
def test_data_shared_by_all_objects_is_found(text: str, said: str) -> None:
    assert said in shared(text)
    assert bool(said) == bool(shared(text))
