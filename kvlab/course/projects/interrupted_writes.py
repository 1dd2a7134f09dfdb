"""Checks that interrupt a write. What nodes send and save triggers the fault, but is never judged."""

from __future__ import annotations

from itertools import product

from kvlab.course.engine.harness import CheckedCluster, CheckRun, Nodes
from kvlab.course.projects.project_file import ProjectCheck
from kvlab.course.projects.scripted_checks import bring_back, serve
from kvlab.promises import LINEAR, Fault
from kvlab.script import commands
from kvlab.script.commands import At, Check, Get, Heal, Hold, Kill, Pause, Put, Release, Restart, Skew, Wait
from kvlab.script.noderef import NodeName

KEY, FIRST, SECOND, LAST = b"account:42", b"100", b"70", b"40"
"""The last value is less than the one before it, so it loses if two versions are equal."""


def half_write(check_run: CheckRun, _: ProjectCheck) -> None:
    """One type of message reaches only the busiest server. The writer restarts, and may write again."""
    (busiest, *others, writer), kinds = _validate(check_run)
    for kind, writes_again in product(kinds, (False, True)):
        with check_run.warmed_up_cluster() as shop:
            shop.do(Skew(busiest, 1000 * check_run.requirements.skew_s))
            shop.retry(Put(KEY, FIRST, busiest))
            shop.situation = f"a write's `{kind}` has reached only {busiest}, and {writer} has restarted"
            for node in (*others, writer):
                shop.do(Hold(kind, receiver=node, lost=True, name="half"))
            shop.do(Put(KEY, SECOND, writer), Kill(writer), Restart(writer), Release("half"))
            if writes_again:
                shop.cut([busiest])
                shop.retry(Put(KEY, LAST, writer))
                shop.do(Get(KEY, writer), Heal())
            shop.retry(Get(KEY, busiest))
            _read_apart(shop, [busiest], writer)  # a repair that the read didn't wait for is lost


def second_fault(check_run: CheckRun, _: ProjectCheck) -> None:
    """One type of message reaches only the busiest server, and the repair of that goes wrong too."""
    ranked, kinds = _validate(check_run)
    for kind, mishap in product(kinds, (_failed_write_back, _overtaken_retry)):
        with check_run.warmed_up_cluster() as shop:
            shop.retry(Put(KEY, FIRST, ranked[0]))
            shop.wait(check_run.requirements.answer_ms)
            mishap(shop, kind, ranked)


def _failed_write_back(shop: CheckedCluster, kind: str, ranked: Nodes) -> None:
    busiest, *others, writer = ranked
    shop.situation = f"`{kind}` reaches only {busiest}, during a write and during the read after it"
    for node in (*others, writer):
        shop.do(Hold(kind, receiver=node, lost=True, name="half"))
    shop.do(Put(KEY, SECOND, writer), Get(KEY, busiest), Release("half"))
    _read_apart(shop, [busiest], writer)


def _overtaken_retry(shop: CheckedCluster, kind: str, ranked: Nodes) -> None:
    busiest, *others, writer = ranked
    step_ms = max(1, shop.requirements.timeout_ms // 8)
    shop.situation = f"a write's first `{kind}` has reached only {busiest}, and a newer write follows at once"
    for node in others:
        shop.do(Hold(kind, writer, node, ms=step_ms, lost=True))
    requests = [Put(KEY, SECOND, writer), Get(KEY, busiest), Put(KEY, LAST, busiest), Get(KEY, busiest)]
    shop.overlap(*(At(number * step_ms, request) for number, request in enumerate(requests)))
    shop.retry(Get(KEY, busiest))
    shop.do(Check(LINEAR))


def old_value(check_run: CheckRun, _: ProjectCheck) -> None:
    """One replica misses a write. Then its old value is written again, and reaches only a second replica.

    These two have the same value now, under different versions. A third one has the value in between.
    """
    _ranked, kinds = _validate(check_run)
    for kind in kinds:
        with check_run.warmed_up_cluster() as shop:
            shop.retry(Put(KEY, FIRST, check_run.nodes[0]))
            shop.wait(check_run.requirements.answer_ms)
            behind, ahead, third, *_rest = dict.fromkeys([*shop.keepers(KEY), *check_run.nodes])
            shop.situation = (
                f"{behind} has missed a write, and the next write's `{kind}` reached only {ahead}"
            )
            shop.cut([behind])
            shop.retry(Put(KEY, SECOND, ahead))
            shop.wait(check_run.requirements.answer_ms)
            for node in check_run.nodes:
                if node != ahead:
                    shop.do(Hold(kind, receiver=node, lost=True, name="half"))
            shop.do(Put(KEY, FIRST, ahead), Release("half"))
            _read_apart(shop, [third], ahead)
            _read_apart(shop, [ahead], third)


def late_copy(check_run: CheckRun, _: ProjectCheck) -> None:
    """All messages of a change arrive once more, when the key has its earlier value again."""
    (busiest, *_others, quietest), _kinds = _validate(check_run)
    conditions = [None, (FIRST,)] if check_run.requirements.cas else [None]
    answer_ms = check_run.requirements.answer_ms
    for via, only_if in product((quietest, busiest), conditions):
        with check_run.warmed_up_cluster() as shop:
            shop.retry(Put(KEY, FIRST, via))
            shop.situation = "the messages of a change arrive a second time, after the next change"
            shop.do(Hold("all", ms=answer_ms, copies=True, name="late"))
            shop.do(Put(KEY, SECOND, via, only_if=only_if), Wait(answer_ms))
            shop.retry(Put(KEY, FIRST, via))
            shop.do(Release("late"), Wait(answer_ms))
            shop.retry(Get(KEY, via))
            shop.do(Check(LINEAR))


def cut_off(check_run: CheckRun, _: ProjectCheck) -> None:
    """Ask a server that was just cut off, as soon as the others have taken a write."""
    ranked, _kinds = _validate(check_run)
    for old, pays, paused in product(ranked[:2], sorted({False, check_run.requirements.cas}), (False, True)):
        with check_run.warmed_up_cluster() as shop:
            few, rest = _cut_minority(shop, old, ranked)
            sleepers = [old] if paused else []
            shop.do(
                *(Skew(node, -1000 * check_run.requirements.skew_s) for node in sleepers),
                *map(Pause, sleepers),
            )
            shop.retry(Put(KEY, SECOND, rest[0]))
            shop.do(*map(commands.Resume, sleepers))
            shop.do(Put(KEY, LAST, old, only_if=(SECOND,)) if pays else Get(KEY, old), Check(LINEAR))
            if not paused:
                bring_back(shop, Fault.PARTITION, few)
                serve(shop, shop.new_keys(len(check_run.nodes)), check_run.nodes)


def takeover(check_run: CheckRun, _: ProjectCheck) -> None:
    """Two majorities share a server, which restarts between them: after a takeover, or during one."""
    ranked, _kinds = _validate(check_run)
    with check_run.warmed_up_cluster() as shop:
        few, rest = _cut_minority(shop, ranked[0], ranked)
        shop.do(*(Put(key, FIRST, few[0], within=5) for key in shop.new_keys(10)))  # many, and none counts
        shop.retry(Put(KEY, SECOND, rest[0]))
        stay, move = (busiest := _busiest_first(shop, rest))[: len(few)], busiest[len(few) :]
        shop.situation += f". Then {move[0]} has restarted, and changed sides"
        shop.do(*map(Kill, move), *map(Restart, move))
        _read_apart(shop, stay, few[0])
    left, shared, right = (
        check_run.nodes[: len(few)],
        check_run.nodes[len(few) : -len(few)],
        check_run.nodes[-len(few) :],
    )
    with check_run.warmed_up_cluster() as shop:
        shop.write(KEY, ranked[0], FIRST)
        shop.situation = f"all have restarted, and {shared[0]} again in the middle of its work"
        shop.do(Wait(300), *map(Kill, check_run.nodes))
        _start(shop, [*left, *shared])
        shop.saved.clear()
        shop.until(lambda: shared[0].name in shop.saved, step_ms=1)  # no reply to its answer takes only 1 ms
        shop.do(*map(Kill, shared), Wait(5))  # its answer still arrives
        shop.cut(left)
        _start(shop, [*right, *shared])
        shop.retry(Put(KEY, SECOND, right[0]))
        _read_apart(shop, right, left[0])


def _validate(check_run: CheckRun) -> tuple[Nodes, list[str]]:
    """Return the servers, the busiest first, and the types of message that they send during a write."""
    with check_run.warmed_up_cluster() as shop:
        shop.sent.clear()
        for node in check_run.nodes:
            shop.write(KEY, node)
        kinds = {kind for _, kind in shop.sent if kind in shop.world.stage.messages}
        return _busiest_first(shop, check_run.nodes), sorted(kinds)


def _busiest_first(shop: CheckedCluster, nodes: Nodes) -> Nodes:
    return sorted(nodes, key=lambda node: -[sender for sender, _ in shop.sent].count(node.name))


def _cut_minority(shop: CheckedCluster, old: NodeName, ranked: Nodes) -> tuple[Nodes, Nodes]:
    """Write, and cut `old` off with as many of the quietest as a majority can spare. Return both sides."""
    shop.write(KEY, old, FIRST)
    shop.wait(300)
    nodes, count = [old, *(node for node in reversed(ranked) if node != old)], (len(ranked) - 1) // 2
    shop.cut(nodes[:count])
    shop.situation = f"{old} was cut off, and the other side has taken a write"
    shop.sent.clear()
    return nodes[:count], nodes[count:]


def _start(shop: CheckedCluster, nodes: Nodes) -> None:
    """Start dead servers. The first one begins alone, so its first messages are the first that all hear."""
    shop.sent.clear()
    shop.do(Hold("all", sender=nodes[0], name="first"), Restart(nodes[0]))
    shop.until(lambda: any(sender == nodes[0].name for sender, _ in shop.sent), step_ms=20)
    shop.do(Wait(5), *map(Restart, nodes[1:]), Release("first"))


def _read_apart(shop: CheckedCluster, away: Nodes, via: NodeName) -> None:
    """Cut these servers off, read at another one, and judge all that customers have heard."""
    shop.cut(away)
    shop.retry(Get(KEY, via))
    shop.do(Check(LINEAR))
