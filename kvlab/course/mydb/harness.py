"""The test harness: a simulated cluster of the reader's nodes, and what a check can assert about it.

All that happens is a line of a scenario, and an assertion that fails ends the run with a line that fails.
So the reader can watch it again.

Invariant: a check waits only as long as it must, and never demands more speed than its task states.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import wraps
from itertools import cycle, product
from typing import NamedTuple, TypeAlias

from msgspec.structs import replace

from kvlab import stages
from kvlab.course.engine.harness import CheckedCluster, CheckFailed, CheckRun, no_answer, too_slow
from kvlab.course.engine.step_budget import METER
from kvlab.course.engine.traffic import Message, with_costliest_method
from kvlab.course.mydb.check_thresholds import COPY_MS, NOTICE_S, QUICK_MS
from kvlab.course.mydb.hint_search import TABLES, HintPlace, has_hint
from kvlab.course.verdict import CheckOutcome, Measurement
from kvlab.errors import Outcome, OwnCodeFailed
from kvlab.explain import violation as v
from kvlab.messages import NodeId
from kvlab.script.commands import Command, Delete, Get, Put, Say
from kvlab.script.noderef import NodeName
from kvlab.script.parse import parse_line
from kvlab.text.script_words import listed, quoted
from kvlab.world import node_calls
from kvlab.world.control_messages import Result

CART = "cart:42"
EMPTY = ""
"""An emptied cart. It's a value like any other, but `if value:` takes it for none."""
ODD = "2 Milk, 1:1 | crème "
"""A value that `split`, `strip` or `lower` would damage."""
LOOK_MS = 100
"""How often to look at a condition that takes seconds."""
HOPS_MS = 20
"""The time for a few messages in a row, on a healthy network."""
FIRST_WITH_HINTS = 8
"""The chapter."""


class Sample(NamedTuple):
    """What stands behind a measured number: a run, and a key or the messages to look at."""

    run: Run
    key: str = ""
    messages: Sequence[Message] = ()
    smaller: Sample | None = None
    """An earlier part of that run, with less data. If it has the same cause, it's quicker to replay."""


class Harness:
    """All runs of one milestone."""

    def __init__(self, check_run: CheckRun, chapter: int) -> None:
        self.check_run, self.chapter = check_run, chapter
        self.requirements, self.config = check_run.requirements, check_run.config
        self.random = check_run.random
        self.stage = stages.find(check_run.config.stage)
        self.nodes = [node.name for node in check_run.nodes]
        self.first_run: Sequence[Command] = ()
        self.hint_place: HintPlace | None = None

    @contextmanager
    def cluster(self, nodes: int = 0) -> Iterator[Run]:
        """Start new servers with empty disks: as many as the task has, unless you say otherwise."""
        config = replace(self.config, nodes=nodes or self.requirements.nodes)
        check_run = CheckRun(self.requirements, config)
        METER.renew()
        try:
            with check_run.new_cluster() as shop:
                try:
                    run = Run(shop, has_hints=self.chapter >= FIRST_WITH_HINTS)
                    with side_condition():
                        run.settle(within_s=NOTICE_S)
                    yield run
                except OwnCodeFailed:  # in a marked method
                    shop.raise_if_failed()
                    raise
                self.first_run = self.first_run or shop.lines
        except CheckFailed as failure:
            failure.config = config
            raise
        finally:
            self.check_run.printed += check_run.printed

    def carts(self, count: int) -> list[str]:
        """Return keys that the seed chooses. Use them only where it doesn't matter which they are."""
        return [f"cart:{number}" for number in self.random.sample(range(100, 1000), count)]

    def measured(self, measurement: Measurement, cost: v.Cost, sample: Sample) -> None:
        """Keep a number for the report, and raise CheckFailed if it's above its goal."""
        self.check_run.measurement = measurement
        if measurement.value > measurement.goal:
            budget = v.OverBudget(
                key=sample.key,
                node=sample.run.nodes[0],
                cost=cost,
                what=measurement.what,
                value=measurement.value,
                limit=measurement.goal,
                unit=measurement.unit,
            )
            budget = with_costliest_method(budget, sample.messages)
            if sample.smaller is not None:
                early = with_costliest_method(budget, sample.smaller.messages)
                if (early.method, early.is_answer) == (
                    budget.method,
                    budget.is_answer,
                ) and sample.smaller.messages:
                    budget = replace(budget, key=sample.smaller.key, at_ms=early.at_ms)
            raise sample.run.wrong(budget)


CheckFunction: TypeAlias = Callable[[Harness], None]


def rule_forbids(*kinds: type[v.Violation]) -> Callable[[CheckFunction], CheckFunction]:
    """Say which violations break a milestone's own rule. For any other, a report names a more basic rule."""

    def decorate(check: CheckFunction) -> CheckFunction:
        @wraps(check)
        def run(harness: Harness) -> None:
            try:
                check(harness)
            except CheckFailed as failure:
                failure.rule_forbids = () if failure.is_in_a_side_condition else kinds
                raise

        return run

    return decorate


@contextmanager
def side_condition() -> Iterator[None]:
    """The check needs this block to pass, but its own rule is about something else."""
    try:
        yield
    except CheckFailed as failure:
        failure.is_in_a_side_condition = True
        raise


def to_do(what: str) -> CheckFailed:
    """Return the failure about something that the file doesn't have yet."""
    failure = CheckFailed(v.Unchecked(reason=what))
    failure.outcome = CheckOutcome.TO_DO
    return failure


def _is_same(found: Sequence[str], right: Sequence[str]) -> bool:
    """Equal siblings may be shown as one."""
    return set(found) == set(right) and Counter(found) <= Counter(right)


class Run:
    """One cluster. Each method raises CheckFailed if it finds something wrong."""

    def __init__(self, shop: CheckedCluster, *, has_hints: bool) -> None:
        self.shop, self.world, self._has_hints = shop, shop.world, has_hints
        self.nodes = [node.name for node in shop.check_run.nodes]

    def say(self, story: str) -> None:
        """Tell what happens next. A failure repeats it. Each such part of a run gets all steps again."""
        METER.renew()
        self.shop.situation = story.removesuffix(".")
        self.shop.do(Say(story))

    def do(self, *lines: str) -> None:
        for line in lines:
            self.shop.do(parse_line(line))
            self.shop.raise_if_failed(self.shop.last_step.failure)

    def wrong(self, violation: v.Violation, condition: str = "") -> CheckFailed:
        """Return a failure. `condition` should be true now, and isn't."""
        failure = self.shop.failure(violation, *([parse_line(f"expect {condition}")] if condition else []))
        failure.config = self.world.config
        return failure

    # -- time and faults -------------------------------------------------------------------------

    def wait(self, ms: int = HOPS_MS) -> None:
        self.shop.wait(ms)

    def until(self, is_true: Callable[[], bool], within_ms: int, step_ms: int = LOOK_MS) -> bool:
        """Wait until this is true. Return False if the time is up first."""
        for _ in range(within_ms // step_ms):
            if is_true():
                return True
            self.wait(step_ms)
        return is_true()

    def running(self) -> list[str]:
        return sorted(self.world.up(), key=self.nodes.index)

    def kill(self, *nodes: str) -> None:
        self.do(*(f"kill {node}" for node in nodes))

    def restart(self, *nodes: str) -> None:
        """Start these servers again. Those that still run are killed first."""
        self.kill(*(node for node in nodes if node in self.running()))
        self.do(*(f"restart {node}" for node in nodes))

    def replace_disk(self, node: str) -> None:
        """Start this server with an empty disk. If it still runs, it's killed first."""
        if node in self.running():
            self.kill(node)
        self.do(f"restart {node} empty")

    def add(self, node: str) -> None:
        self._change_members(f"add {node}")
        self.nodes.append(node)

    def remove(self, node: str) -> None:
        self._change_members(f"remove {node}")
        self.nodes.remove(node)

    def _change_members(self, line: str) -> None:
        self.do(line)
        try:
            self.do("expect result = ok")
        except CheckFailed as failure:
            # The crash was in a trial on copies of the disks, which no replay shows.
            failure.replays = False
            raise

    @contextmanager
    def cut_off(self, *nodes: str) -> Iterator[None]:
        """Cut these servers off from the others, until the messages of this block are lost."""
        self.do(f"partition {' '.join(nodes)} | others")
        yield
        self.wait()
        self.do("heal")

    def cut_cable(self, one: str, other: str) -> None:
        self.do(f"cut from {one} to {other}", f"cut from {other} to {one}")

    # -- customers -------------------------------------------------------------------------------

    def try_put(self, value: str, via: str, key: str = CART, by: str = "ann") -> Result:
        """Write, whatever the answer. It waits first, so no two writes have the same timestamp."""
        self.wait(2)
        return self.shop.ask(Put(key.encode(), value.encode(), NodeName(via), name=by))

    def try_get(self, via: str, key: str = CART, by: str | None = None) -> Result:
        return self.shop.ask(Get(key.encode(), NodeName(via), name=by))

    def put(self, value: str, via: str, key: str = CART, by: str = "ann") -> Result:
        return self._answered(self.try_put(value, via, key, by))

    def try_delete(self, via: str, by: str = "ann", key: str = CART) -> Result:
        """Delete, whatever the answer."""
        return self.shop.ask(Delete(key.encode(), NodeName(via), name=by))

    def delete(self, via: str, by: str = "ann", key: str = CART) -> None:
        self._answered(self.try_delete(via, by, key))

    def fill(self, carts: Iterable[str]) -> None:
        """Save milk in these carts, at all servers but the first."""
        for cart, via in zip(carts, cycle(self.nodes[1:])):
            self.put("milk", via, cart)
        self.wait(COPY_MS)

    def put_at_once(self, ann_via: str, ben_via: str) -> None:
        """Ann and Ben begin to write at one moment. Their messages may overtake each other."""
        self.do(f"slow {ann_via} 20ms+-15ms")
        self.do(f"begin put {CART} milk via {ann_via} as ann", f"begin put {CART} eggs via {ben_via} as ben")

    def get(self, via: str, key: str = CART, by: str | None = None) -> v.Values:
        return v.texts(self._answered(self.try_get(via, key, by)).values)

    def expect_read(self, via: str, *values: str, key: str = CART, by: str | None = None) -> None:
        """Read, and find exactly these values."""
        self._compare(self._answered(self.try_get(via, key, by)), values)

    def expect_read_or_error(self, via: str, *values: str, key: str = CART) -> None:
        if (result := self.try_get(via, key)).outcome is Outcome.OK:
            self._compare(result, values)

    @property
    def _client(self) -> str:
        """The name in the request of the last line."""
        return getattr(self.shop.lines[-1], "name", "") or ""

    def _answered(self, result: Result) -> Result:
        if result.outcome is not Outcome.OK:
            raise self.wrong(no_answer(result, self._client), "result = ok")
        return result

    def _compare(self, read: Result, values: Sequence[str]) -> None:
        if not _is_same(found := v.texts(read.values), right := tuple(sorted(values))):
            key, client = read.key.decode(), self._client
            self.shop.lines.pop()  # the `expect` is that read. A second one might find it repaired
            wrong = v.WrongRead(key=key, node=read.via, client=client, found=found, allowed=(right,))
            raise self.wrong(wrong, f"get {quoted(key)} via {read.via} = {listed(values)}")

    def expect_quick(self) -> None:
        """The request of the last line has waited for no timeout."""
        result = self.shop.session.last
        assert isinstance(result, Result)
        if result.took_ms > QUICK_MS:
            raise self.shop.failure(too_slow(result, QUICK_MS, self._client), key=result.key)

    def expect_refused(self, result: Result) -> None:
        """The request of the last line, which has this result, has failed without waiting for a timeout."""
        if result.outcome is not Outcome.FAILED:
            key, outcome, took_ms = v.text(result.key), str(result.outcome), result.took_ms
            wrong = v.NoRefusal(
                key=key, node=result.via, client=self._client, outcome=outcome, took_ms=took_ms
            )
            raise self.wrong(wrong, "result = failed")
        self.expect_quick()

    def expect_honest_put(self, value: str, via: str, copies: int) -> None:
        """Write. After an ok, so many servers have the value. A "failed" leaves no first copy."""
        had = self._keepers(value, via)
        outcome, have = self.try_put(value, via).outcome, self._keepers(value, via)
        if outcome is Outcome.FAILED and have == (via,) and value not in self.stored(via):
            return  # a coordinator's note about a request needn't be a hint
        if (outcome is Outcome.OK and len(have) < copies) or (outcome is Outcome.FAILED and have and not had):
            wrong = v.WrongOutcome(
                key=CART,
                node=via,
                client="ann",
                value=value,
                outcome=str(outcome),
                stored_on=have,
                copies_needed=copies,
            )
            raise self.wrong(wrong, f"result != {outcome}")

    def expect_honest_tries(self, value: str, via: str, copies: int) -> None:
        """A customer who gets no ok tries the same again. The first try may have left a copy."""
        for _ in range(2):
            self.expect_honest_put(value, via, copies)

    def _keepers(self, value: str, via: str) -> tuple[str, ...]:
        """The coordinator may still have the request in its memory. That's no copy."""
        places = {node: [HintPlace.DISK] if node == via else TABLES for node in self.running()}
        return tuple(node for node, among in places.items() if self.keeps(node, value, among))

    # -- copies ----------------------------------------------------------------------------------

    def stored(self, node: str, key: str = CART) -> list[str]:
        copy = self.world.host(NodeId(node)).node.store.peek(key.encode(), 0)
        return [*v.texts(copy.values if copy else ())]

    def table_with(
        self, value: str, node: str, key: str = CART, among: Sequence[HintPlace] = TABLES
    ) -> HintPlace | None:
        """Return where a server has this value outside its `store`."""
        host = self.world.host(NodeId(node))
        return next((place for place in among if has_hint(host, place, key, value)), None)

    def keeps(self, node: str, value: str, among: Sequence[HintPlace] = TABLES) -> bool:
        """Return whether a server has this value of the cart: in its `store`, or as a stand-in's hint."""
        if value in self.stored(node):
            return True
        return (
            self._has_hints and bool(self.table_with(value, node, CART, among)) and node in self.places()[3:]
        )

    def expect_stored(
        self,
        nodes: Sequence[str],
        *values: str,
        key: str = CART,
        within_ms: int = COPY_MS,
        already_waited_ms: int = 0,
    ) -> None:
        """Wait until each of these servers has exactly these values in its `store`."""
        self.expect_all_stored(
            {key: nodes}, *values, within_ms=within_ms, already_waited_ms=already_waited_ms
        )

    def expect_all_stored(
        self, keepers: Mapping[str, Sequence[str]], *values: str, within_ms: int, already_waited_ms: int = 0
    ) -> None:
        """Wait until each of these keys has exactly these values, at each of its servers."""

        def is_done() -> bool:
            return all(_is_same(self.stored(node, key), values) for key in keepers for node in keepers[key])

        if not self.until(is_done, within_ms, step_ms=LOOK_MS if within_ms > COPY_MS else HOPS_MS):
            for key, nodes in keepers.items():
                self.compare_copies(nodes, values, key, waited_ms=already_waited_ms + within_ms)

    def compare_copies(self, nodes: Sequence[str], values: Sequence[str], key: str, waited_ms: int) -> None:
        for node in nodes:
            if not _is_same(found := tuple(self.stored(node, key)), expected := tuple(sorted(values))):
                wrong = v.WrongCopy(key=key, node=node, found=found, expected=expected, waited_ms=waited_ms)
                raise self.wrong(wrong, f"{quoted(key)} at {node} = {listed(values)}")

    def placement(self, keys: Iterable[str], at: str = "") -> list[Sequence[str]]:
        """Return what a server's marked method answers for each key."""
        if not self.world.stage.places:
            raise to_do("Write a method that returns a key's servers, and put `@kvlab.replicas` above it")
        node = NodeId(at or self.running()[0])

        async def ask() -> list[Sequence[str]]:
            answers: list[Sequence[str]] = []
            for key in keys:
                METER.charge_wait()  # it's our idea to ask so often without an `await`
                self.shop.question = node, key, ""
                answers.append(await self.world.at(node, node_calls.replicas, key.encode()))
            self.shop.question = None
            return answers

        return self.world.run(ask())

    def places(self, key: str = CART, replicas: int = 3) -> list[str]:
        """Return all servers: first the key's replicas, which must be so many, and then the others."""
        (named,) = self.placement([key])
        if len(named) != replicas:
            raise self.wrong(
                v.WrongReplicas(key=key, node=self.running()[0], found=tuple(named), count=replicas)
            )
        return [*named, *(node for node in self.nodes if node not in named)]

    # -- beliefs ---------------------------------------------------------------------------------

    def wrong_belief(self, dead: Sequence[str] = (), about: Sequence[str] = ()) -> v.WrongBelief | None:
        """Find a server that thinks a running one dead, or a dead one alive. `about` narrows the question."""
        running = self.running()

        async def ask() -> v.WrongBelief | None:
            for observer, node in product(running, about or [*running, *dead]):
                if observer != node:
                    self.shop.question = observer, "", node
                    believes_alive = await self.world.belief(observer, node) == "alive"
                    self.shop.question = None
                    if believes_alive != (node in running):
                        return v.WrongBelief(node=observer, peer=node, believes_alive=believes_alive)
            return None

        return self.world.run(ask())

    def expect_right_beliefs(
        self, dead: Sequence[str] = (), about: Sequence[str] = (), waited_ms: int = 0
    ) -> None:
        if wrong := self.wrong_belief(dead, about):
            truth = "failed" if wrong.believes_alive else "alive"
            raise self.wrong(replace(wrong, waited_ms=waited_ms), f"{wrong.node} sees {wrong.peer} = {truth}")

    def settle(
        self, dead: Sequence[str] = (), about: Sequence[str] = (), within_s: int = 2 * NOTICE_S
    ) -> None:
        """Wait until all running servers know of each other, and of these deaths. Or only `about` some.

        Gossip is slower while several servers are dead. So this is patient, unless the time is the point.
        """
        if not self.world.stage.watches:
            self.wait(1000 * NOTICE_S if dead else 0)
        elif not self.until(lambda: self.wrong_belief(dead, about) is None, 1000 * within_s):
            self.expect_right_beliefs(dead, about, waited_ms=1000 * within_s)
