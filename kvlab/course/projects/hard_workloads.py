"""Checks with awkward workloads: repeated values, hundreds of keys, and writes during a repair."""

from __future__ import annotations

from itertools import cycle

from kvlab.course.engine.harness import CheckedCluster, CheckRun
from kvlab.course.projects.project_file import FAULTS, CheckKind, ProjectCheck
from kvlab.course.projects.scripted_checks import (
    KEYS,
    bring_back,
    read_everywhere,
    serve,
    stocked,
    take_away,
    turns,
)
from kvlab.promises import LINEAR, SAME, Fault
from kvlab.script.commands import At, Check, Heal, Kill, Put, Restart, Slow
from kvlab.script.noderef import NodeName

MANY_KEYS = 260
"""More than the usual sizes of a batch: 64, 100, 128, 200 and 256."""

LONG_OUTAGE_MS = 70_000
"""More than a minute, and than a hundred tries that each wait for a timeout and a pause."""

REPAIR_DELAY_MS = 30
"""How long a message of a repair is on its way, while a customer writes again."""


def same_values(check_run: CheckRun, _: ProjectCheck) -> None:
    """A value comes again: under its key, under another key, and after a newer one."""
    with check_run.warmed_up_cluster() as shop:
        pairs = [(node, other) for node, other, *_rest in turns(check_run.nodes)]
        places = dict(zip(shop.new_keys(len(pairs)), pairs, strict=True))
        value = shop.new_value()
        shop.situation = "customers write the same value again"
        for times in (1, 3):
            for key, (node, _other) in [*places.items()] * times:
                shop.write(key, node, value)
            shop.wait_for_convergence()
        if (
            SAME in check_run.requirements.promises
        ):  # equal stores don't show whether the last writes have spread
            shop.wait(1000 * check_run.requirements.agree_s)
        for next_value in (shop.new_value(), value):
            for key, (_node, other) in places.items():
                shop.write(key, other, next_value)
            shop.wait_for_convergence()
            read_everywhere(shop, [*places], check_run.nodes)


def same_payments(check_run: CheckRun, _: ProjectCheck) -> None:
    """Two customers pay the same amount from one card: one after the other, and at once."""
    for gap_ms in (2 * check_run.requirements.answer_ms, 0):
        with check_run.warmed_up_cluster() as shop:
            shop.situation = "two customers pay the same amount from one card, which is then filled again"
            [key] = shop.new_keys(1)
            for node, other, *_rest in turns(check_run.nodes):
                shop.write(key, node, b"100")
                first, second = (Put(key, b"40", via, only_if=(b"100",)) for via in (node, other))
                shop.overlap(At(0, first), At(gap_ms, second))
                shop.do(Check(LINEAR))


def long_outage(check_run: CheckRun, spec: ProjectCheck) -> None:
    """Servers miss hundreds of keys, or are away for long. Each key is written once, so no write heals it."""
    fault = next((fault for fault in spec.faults if fault in FAULTS[CheckKind.RETURNS]), Fault.RESTART)
    gone, rest = check_run.nodes[: spec.away], check_run.nodes[spec.away :]
    for count, outage_ms in ((MANY_KEYS, 500), (KEYS // 2, LONG_OUTAGE_MS)):
        with check_run.warmed_up_cluster() as shop:
            old = stocked(shop, KEYS // 2)
            take_away(shop, fault, gone)
            new = shop.new_keys(count)
            for key, node in zip(new, cycle(rest)):
                shop.write(key, node)
            shop.wait(outage_ms)
            bring_back(shop, fault, gone)
            shop.situation += f" {outage_ms / 1000:g} s after the last of {count} writes"
            shop.wait_for_convergence()
            for key, node in zip([*old, *new], cycle(gone)):
                shop.read(key, node)
            serve(shop, old, check_run.nodes)
            shop.wait_for_convergence()


def one_restart(check_run: CheckRun, _: ProjectCheck) -> None:
    """Only one server restarts, so the others still remember what they knew of it."""
    with check_run.warmed_up_cluster() as shop:
        [key] = shop.new_keys(1)
        for node in check_run.nodes:
            for _again in range(3):
                shop.write(key, node)
            shop.wait_for_convergence()
            shop.do(Kill(node), Restart(node))
            shop.situation = f"only {node} has restarted, and then taken a write"
            shop.recover()
            shop.write(key, node)
            shop.wait_for_convergence()
            read_everywhere(shop, [key], check_run.nodes)


def write_in_repair(check_run: CheckRun, _: ProjectCheck) -> None:
    """A key changes again when its older value has just reached another server, whose answer isn't back."""
    with check_run.warmed_up_cluster() as shop:
        for node, key in zip(check_run.nodes, shop.new_keys(len(check_run.nodes)), strict=True):
            take_away(shop, Fault.PARTITION, [node])
            shop.write(key, node)
            shop.wait(500)
            shop.do(Heal(), Slow(node, None, (REPAIR_DELAY_MS, 0)))
            _until_another_saves(shop, node)
            shop.situation = f"{node} took a write while it was passing on the one before"
            shop.write(key, node)
            shop.do(Heal())
            shop.wait_for_convergence()


def _until_another_saves(shop: CheckedCluster, node: NodeName) -> None:
    shop.saved.clear()
    shop.until(
        lambda: bool(shop.saved - {node.name}), REPAIR_DELAY_MS // 2, within_s=shop.requirements.agree_s
    )
