"""Compare: make the same generated calls on a piece and on a reference, and show the fewest that differ.

Examples only find the mistakes that their author thought of. Hypothesis finds more, but it spends a
millisecond on each call that it makes up. A seeded `Random` tries thousands of calls in the time of a check.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from random import Random
from types import ModuleType
from typing import Any, TypeVar, cast

from kvlab.course.checking import Seen, Watched, as_typed, begin, part, same, seeds, setup, wrong
from kvlab.errors import KvlabError

T = TypeVar("T")
Step = TypeVar("Step")

PYTHONS_HASH = Seen("did you use Python's `hash()`? It differs in each process, so replicas can disagree.")


def for_sequences(
    generate: Callable[[Random], Sequence[Step]], run: Callable[[Sequence[Step]], object], count: int = 40
) -> None:
    """Generate this many sequences of steps, and run each. If one fails, fail with as few steps as possible.

    `run` makes new objects each time. It must accept a sequence from which any steps were left out.
    """

    def error_of(steps: Sequence[Step]) -> Exception | None:
        begin()
        try:
            run(steps)
        except Exception as error:
            return error
        return None

    for seed in seeds(count):
        steps = list(generate(Random(seed)))
        if (error := error_of(steps)) is None:
            continue
        if setup.ours:  # the failure of a second try isn't shown
            raise error
        size = len(steps)
        while size:
            before = len(steps)
            for start in reversed(range(0, len(steps), size)):
                fewer = steps[:start] + steps[start + size :]
                if type(smaller := error_of(fewer)) is type(error):
                    steps, error = fewer, smaller or error
            if size > 1 or len(steps) == before:
                size //= 2
        # Once more, because a failure is shown with the calls that were recorded last.
        raise error_of(steps) or error


def agree(
    yours: Callable[..., Any],
    reference: Callable[..., Any],
    *args: object,
    view: Callable[[Any], object] | None = None,
    why: str = "",
) -> Any:
    """Call both with these arguments. They must return the same, or raise the same error of kvlab's.

    `yours` is a method of a watched object, or `partial(call, function)`. `view` reduces a result to what
    the starter promises: `sorted`, if it names no order. Returns the reference's result, or its error.
    """
    try:
        expected = reference(*args)
    except KvlabError as error:
        try:
            got = yours(*args)
        except type(error):
            return error
        wrong(f"{type(error).__name__} is raised", f"it returned {as_typed(got)}", why)
    if view is None:
        same(yours(*args), expected, why)
    else:
        same(part(view, yours(*args)), view(expected), why)
    return expected


@contextmanager
def other_hashes(piece: ModuleType) -> Iterator[None]:
    """Give the piece the `hash()` of another process. All nodes of the simulator have the same one."""
    if "hash" in vars(piece):  # a function of its own
        yield
        return
    vars(piece)["hash"] = lambda thing: hash(thing) if _is_numeric(thing) else ~hash(thing)
    try:
        yield
    finally:
        del vars(piece)["hash"]


def _is_numeric(thing: object) -> bool:
    """Return whether this has only numbers in it. Their hash is the same in each process."""
    return all(map(_is_numeric, thing)) if isinstance(thing, tuple) else isinstance(thing, int | float)


def unwatched(watched: T) -> T:
    """Return the object itself, to look at it without adding to the calls that a failure shows."""
    return cast(T, cast(Watched, watched)._made)
