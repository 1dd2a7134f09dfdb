"""The checks that follow a script. Each one raises CheckFailed, or returns."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import combinations, cycle, product

from kvlab.copies import Key
from kvlab.course.engine.harness import AS_WRITTEN, CALM, CheckedCluster, CheckRun, Nodes
from kvlab.course.projects.project_file import ProjectCheck
from kvlab.course.projects.scenario_variants import varied
from kvlab.course.projects.teacher_scenario import parsed
from kvlab.explain import violation as v
from kvlab.promises import LINEAR, Fault
from kvlab.script import commands
from kvlab.script.commands import Expect, Get, Heal, Kill, Partition, Pause, Put, Restart, Resume, Skew, Slow
from kvlab.script.conditions import GetIs
from kvlab.script.noderef import NodeName
from kvlab.script.parse import Scenario
from kvlab.script.run import run_scenario

KEYS = 10
"""How many keys a run has. With fewer, a dead server might have none of them."""

MANY_KEYS = 900
"""With so many, some lie in each small part of a ring."""

OUTAGE_MS = 5000
"""How long an outage lasts at least. By then, a design has noticed it, and a few retries are used up."""


def answers(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        for key, node in zip(shop.new_keys(KEYS), cycle(check_run.nodes)):
            shop.read(key, node)
            for _again in range(2):
                shop.write(key, node)
                shop.read(key, node)


def shares(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        keys = shop.new_keys(2)
        for node in [*check_run.nodes, *reversed(check_run.nodes)]:
            for key in keys:
                shop.write(key, node)
            shop.wait_for_convergence()
            read_everywhere(shop, keys, check_run.nodes)


def pays(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        for (node, other, *_rest), key in zip(turns(check_run.nodes), shop.new_keys(KEYS), strict=False):
            shop.try_stale_cas(key, node, (b"50.00",))
            for _again in range(3):
                before = shop.allowed_reads(key)[0]
                shop.update(key, node)
                shop.try_stale_cas(key, other, before)
                shop.read(key, node)


def restart(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        places = list(zip(shop.new_keys(KEYS), cycle(check_run.nodes)))
        for key, node in places * 2:
            shop.update(key, node)
        restart_all(shop)
        for key, node in places:
            shop.read(key, node)
            shop.update(key, node)
            shop.read(key, node)


def away(check_run: CheckRun, spec: ProjectCheck) -> None:
    for fault in spec.faults:
        for gone, rest in _splits(check_run.nodes, spec.away, every=fault is Fault.DEATH):
            with check_run.warmed_up_cluster() as shop:
                keys = stocked(shop)
                take_away(shop, fault, gone)
                sides = (
                    [rest, gone]
                    if fault is Fault.PARTITION and check_run.requirements.always_open
                    else [rest]
                )
                for pause_ms in (0, OUTAGE_MS) if check_run.requirements.always_open else (0,):
                    shop.wait(pause_ms)
                    for number, side in enumerate(sides):
                        serve(shop, keys[number :: len(sides)], side)
                if fault is Fault.PARTITION:
                    _nothing_crosses(shop, gone[0], rest[0])


def alone(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        keys = stocked(shop)
        isolate(shop)
        serve(shop, keys, check_run.nodes)
        shop.wait(OUTAGE_MS)
        serve(shop, keys, check_run.nodes)
        _nothing_crosses(shop, *check_run.nodes[:2])


def returns(check_run: CheckRun, spec: ProjectCheck) -> None:
    for fault in spec.faults:
        for gone, rest in _splits(check_run.nodes, spec.away):
            with check_run.warmed_up_cluster() as shop:
                keys = stocked(shop)
                take_away(shop, fault, gone)
                _write_apart(shop, keys, rest, gone if fault is Fault.PARTITION else ())
                bring_back(shop, fault, gone)
                shop.wait_for_convergence()
                serve(
                    shop, shop.new_keys(len(check_run.nodes)), check_run.nodes
                )  # other keys, or it would repair
                take_away(shop, Fault.DEATH, rest[:1], before=f"{shop.situation}. Now ")
                for key, node in zip(keys, cycle(gone)):
                    shop.read(key, node)


def cut_and_restart(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        keys, few = stocked(shop), (len(check_run.nodes) - 1) // 2
        take_away(shop, Fault.PARTITION, check_run.nodes[:few])
        _write_apart(shop, keys, check_run.nodes[few:], check_run.nodes[:few])
        restart_all(shop)
        shop.do(Heal())
        shop.situation = "all servers have restarted during a cut, and then it has healed"
        shop.recover()
        shop.wait_for_convergence()
        read_everywhere(shop, keys, check_run.nodes)
        shop.situation = CALM
        restart_all(shop)  # a write must also replace the values from before a restart
        serve(shop, keys, check_run.nodes)
        shop.wait_for_convergence()


def survivors(check_run: CheckRun, _: ProjectCheck) -> None:
    for count in range(1, len(check_run.nodes) - 1):
        for gone, rest in _splits(check_run.nodes, count, every=True):
            with check_run.warmed_up_cluster() as shop:
                take_away(shop, Fault.DEATH, gone)
                serve(shop, shop.new_keys(len(rest)), rest)
                shop.wait_for_convergence()


def cut_and_death(check_run: CheckRun, _: ProjectCheck) -> None:
    """A write reaches some servers, and then its own server dies. Those that have it must pass it on."""
    for nodes in turns(check_run.nodes):
        with check_run.warmed_up_cluster() as shop:
            keys, (writer, *others) = stocked(shop), nodes
            side = len(nodes) // 2 + 1
            take_away(shop, Fault.PARTITION, nodes[side:])
            for key in keys[:2]:
                if (
                    LINEAR not in check_run.requirements.promises
                ):  # the write may have been on the dead server only
                    shop.maybe[key] += shop.allowed_reads(key)
                shop.update(key, writer)
            shop.wait(1000)
            shop.do(Kill(writer), Heal())
            shop.situation = f"{writer} took a write during a cut and died. Then the cut has healed"
            shop.recover()
            shop.wait_for_convergence()
            read_everywhere(shop, keys[:2], others)


def bad_network(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        keys, percent = stocked(shop), check_run.requirements.loss_percent
        for node in check_run.nodes:
            shop.do(commands.Lose(node, None, percent), commands.Duplicate(node, None, 30))
            shop.do(Slow(node, None, (100, 100)))
        shop.situation = f"{percent}% of the messages get lost, and others come late or twice"
        for _again in range(3):
            serve(shop, keys, check_run.nodes)
        shop.wait(500)
        shop.do(Heal())
        shop.situation = "messages got lost, or came late or twice. Now the network is healthy again"
        shop.wait_for_convergence()
        read_everywhere(shop, keys, check_run.nodes)


def clocks(check_run: CheckRun, _: ProjectCheck) -> None:
    with check_run.warmed_up_cluster() as shop:
        fast, slow, *others = check_run.random.sample(check_run.nodes, len(check_run.nodes))
        skew_s, keys = check_run.requirements.skew_s, shop.new_keys(2)
        shop.do(Skew(fast, 1000 * skew_s), Skew(slow, -1000 * skew_s))
        shop.situation = f"the clock of {fast} is {skew_s} s fast, and that of {slow} is {skew_s} s slow"
        shop.recover()
        for node in (fast, *others, slow):
            serve(shop, keys, [node])
            shop.wait_for_convergence()
        read_everywhere(shop, keys, check_run.nodes)


def last_copy(check_run: CheckRun, spec: ProjectCheck) -> None:
    """Look for the key with the fewest copies, and kill the servers that have it."""
    with check_run.warmed_up_cluster() as shop:
        keys = stocked(shop, MANY_KEYS)
        shop.recover()
        key = min(keys, key=lambda key: len(shop.keepers(key)))
        gone = shop.keepers(key)[: spec.away]
        if gone:
            take_away(shop, Fault.DEATH, gone)
        read_everywhere(shop, [key], [node for node in check_run.nodes if node not in gone])


def scenario(check_run: CheckRun, spec: ProjectCheck) -> None:
    written = parsed(spec.scenario, check_run.requirements.nodes)
    _play(check_run, written, AS_WRITTEN)
    for _again in range(spec.seeds if spec.vary else 0):
        other = varied(written, check_run.random, check_run.requirements.nodes)
        _play(check_run, other, "the scenario of this check, with other keys and values")


def _play(check_run: CheckRun, lines: Scenario, situation: str) -> None:
    with check_run.warmed_up_cluster() as shop:
        shop.situation = situation
        run = run_scenario(lines, shop.world, begin=lambda line: shop.lines.append(line.command))
        shop.raise_if_failed(shop.world.run(run).failure)


# -- what customers do -----------------------------------------------------------------------------


def stocked(shop: CheckedCluster, count: int = KEYS) -> list[Key]:
    """Write some keys on a good day, and return them."""
    keys = shop.new_keys(count)
    for key, node in zip(keys, cycle(shop.check_run.nodes)):
        shop.write(key, node)
    shop.wait_for_convergence()
    return keys


def read_everywhere(shop: CheckedCluster, keys: Sequence[Key], nodes: Nodes) -> None:
    for key, node in product(keys, nodes):
        shop.read(key, node)


def serve(shop: CheckedCluster, keys: Sequence[Key], nodes: Nodes) -> None:
    """Read, change and read each key. If reads are never old, the last one asks another server."""
    for key, (node, *others) in zip(keys, cycle(turns(nodes))):
        shop.read(key, node)
        shop.update(key, node)
        shop.read(key, others[0] if others and LINEAR in shop.requirements.promises else node)


def _write_apart(shop: CheckedCluster, keys: Sequence[Key], rest: Nodes, gone: Nodes) -> None:
    """Change all keys. If both sides of a cut must answer, a third is changed here, there and on both."""
    third = len(keys) // 3 if gone and shop.requirements.always_open else 0
    for key, node in zip(keys[third:], cycle(rest)):
        shop.update(key, node)
    for key, node in zip(keys[: 2 * third], cycle(gone)):
        shop.update(key, node)
    shop.wait(OUTAGE_MS)


def _nothing_crosses(shop: CheckedCluster, one: NodeName, other: NodeName) -> None:
    """Only this shows that nodes share memory: they know what no message can have told them."""
    for key, (writer, reader) in zip(shop.new_keys(2), ((one, other), (other, one)), strict=True):
        value = shop.new_value()
        shop.ask(Put(key, value, writer))
        shop.wait(200)
        if shop.ask(Get(key, reader)).values == (value,):
            shop.lines.pop()
            shared = v.SharedMemory(key=v.text(key), node=reader.name, writer=writer.name)
            raise shop.failure(shared, Expect(GetIs(key, reader, "!=", (value,))), key=key)


# -- what goes wrong -------------------------------------------------------------------------------


def take_away(shop: CheckedCluster, fault: Fault, gone: Nodes, before: str = "") -> None:
    """Kill, pause or cut off these servers, and give the others time to notice."""
    if fault is Fault.PARTITION:
        shop.cut(gone)
    else:
        shop.do(*map(Pause if fault is Fault.PAUSE else Kill, gone))
    how = {Fault.PARTITION: "cut off from the others", Fault.PAUSE: "paused"}.get(fault, "dead")
    shop.situation = f"{before}{' and '.join(map(str, gone))} {'is' if len(gone) == 1 else 'are'} {how}"
    shop.recover()


def isolate(shop: CheckedCluster) -> None:
    shop.do(Partition(tuple((node,) for node in shop.check_run.nodes)))
    shop.situation = "no server can reach any other"
    shop.recover()


def restart_all(shop: CheckedCluster) -> None:
    shop.do(*map(Kill, shop.check_run.nodes), *map(Restart, shop.check_run.nodes))
    before = "" if shop.situation == CALM else f"{shop.situation}, and "
    shop.situation = f"{before}all servers have restarted. Only `self.store` and `self.disk` survive that"
    shop.recover()


def bring_back(shop: CheckedCluster, fault: Fault, gone: Nodes) -> None:
    if fault is Fault.PARTITION:
        shop.do(Heal())
    else:
        shop.do(*map(Resume if fault is Fault.PAUSE else Restart, gone))
    shop.situation = f"{' and '.join(map(str, gone))} missed some writes, and came back"
    shop.recover()


def turns(nodes: Nodes) -> Iterator[list[NodeName]]:
    """Yield all nodes, once with each of them first."""
    return ([*nodes[first:], *nodes[:first]] for first in range(len(nodes)))


def _splits(nodes: Nodes, count: int, *, every: bool = False) -> list[tuple[Nodes, Nodes]]:
    """Return `count` servers and the rest: neighbors in turn, or `every` choice if there are few enough."""
    if every and len(choices := list(combinations(nodes, count))) <= 2 * len(nodes):
        return [(gone, [node for node in nodes if node not in gone]) for gone in choices]
    return [(turn[:count], turn[count:]) for turn in turns(nodes)]
