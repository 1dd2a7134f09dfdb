"""What a check can assert about hints, which a stand-in keeps in `store` or in a table of their own.

If a file keeps them in `store`, only `store` is judged. What else it has on its disk is up to the file.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial

from kvlab.course.engine.harness import CheckFailed
from kvlab.course.mydb.check_thresholds import COPY_MS, HANDOFF_S
from kvlab.course.mydb.harness import CART, HOPS_MS, Harness, Run, side_condition
from kvlab.course.mydb.hint_search import HintPlace
from kvlab.explain import violation as v
from kvlab.script.commands import Say
from kvlab.text.script_words import quoted

HANDOFF_MS = 1000 * HANDOFF_S


def leave_hints(run: Run) -> list[str]:
    """Write while the first two replicas are dead. Return the replicas, and then the stand-ins."""
    a, b, c, x, y = run.places()
    run.say(f"{a} and {b} are dead, so {x} and {y} stand in for them.")
    run.kill(a, b)
    run.settle(dead=[a, b])
    with side_condition():
        run.put("milk", x)
        expect_kept(run, [c, x, y], "milk")
    return [a, b, c, x, y]


def find_hint_place(harness: Harness) -> HintPlace:
    """Return where this file keeps its hints. The first call finds that out in a run."""
    if harness.hint_place is None:
        with harness.cluster() as run:
            stand_in = leave_hints(run)[-1]
            table = None if run.stored(stand_in) else run.table_with("milk", stand_in)
            harness.hint_place = table or HintPlace.STORE
    return harness.hint_place


def holder_first(run: Run, value: str, x: str, y: str) -> tuple[str, str]:
    """Order the two servers that can stand in. If one has taken this write, it comes first."""
    if run.stored(x) or (not run.stored(y) and run.table_with(value, x)):
        return x, y
    return (y, x) if run.stored(y) or run.table_with(value, y) else (x, y)


def expect_kept(run: Run, nodes: Sequence[str], value: str, within_ms: int = COPY_MS) -> None:
    """Each replica among these gets the value into its `store`. A stand-in may use a table instead."""
    if run.until(lambda: all(run.stored(node) == [value] for node in nodes), within_ms, HOPS_MS):
        return
    replicas = run.places()[:3]
    for node in nodes:
        if node in replicas or run.stored(node):
            run.compare_copies([node], [value], CART, waited_ms=within_ms)
        elif not run.table_with(value, node):
            raise _missing_hint(run, value, node, within_ms)


def expect_one_hint(run: Run, value: str, x: str, y: str) -> None:
    """One replica has missed a write, COPY_MS ago. Either of these two servers may stand in for it."""
    holder, other = holder_first(run, value, x, y)
    if not run.stored(holder) and not run.table_with(value, holder):
        raise _missing_hint(run, value, holder, COPY_MS, other)
    expect_kept(run, [holder], value, within_ms=0)


def _missing_hint(run: Run, value: str, node: str, waited_ms: int, other: str = "") -> CheckFailed:
    wrong = v.WrongCopy(
        key=CART,
        node=node,
        found=(),
        expected=(value,),
        waited_ms=waited_ms,
        is_a_hint=True,
        other_node=other,
    )
    run.shop.do(
        Say(f"The next line looks only in the store of {node}. The check also looks in other places.")
    )
    return run.wrong(wrong, f"{CART} at {node} = {quoted(value)}")


def expect_no_hints(run: Run, place: HintPlace, *values: str) -> None:
    """Both stand-ins delete the cart in time. It has had these values."""
    expect_gone(run, place, {CART: run.places()[3:]}, *values, within_ms=HANDOFF_MS)


def expect_gone(
    run: Run, place: HintPlace, servers: Mapping[str, Sequence[str]], *values: str, within_ms: int
) -> None:
    """Wait until each key has left these servers: their `store`, and their table if the file uses one."""
    ends_ms = run.world.at_ms() + within_ms
    run.expect_all_stored(servers, within_ms=within_ms)
    if place is HintPlace.STORE:
        return

    def is_gone(key: str, node: str) -> bool:
        return not any(run.table_with(value, node, key, [place]) for value in values)

    where = "`self.disk`" if place is HintPlace.DISK else "memory"
    for key, nodes in servers.items():  # one by one, because each look searches a whole disk
        for node in nodes:
            if not run.until(partial(is_gone, key, node), max(0, round(ends_ms - run.world.at_ms()))):
                raise run.wrong(v.Leftovers(key=key, node=node, count=1, waited_ms=within_ms, copy_in=where))
