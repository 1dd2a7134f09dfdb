"""The checks that measure: data, messages and time. Only a store that works can pass them."""

from __future__ import annotations

import math
from base64 import urlsafe_b64encode
from collections.abc import Mapping
from itertools import cycle
from statistics import median

from kvlab.copies import Key
from kvlab.course.engine.harness import CALM, CheckedCluster, CheckRun
from kvlab.course.engine.traffic import recording, with_costliest_method
from kvlab.course.projects.project_file import ProjectCheck
from kvlab.course.projects.scripted_checks import read_everywhere, restart_all, stocked
from kvlab.explain import violation as v
from kvlab.script.commands import Delete, Put, Slow
from kvlab.script.noderef import NodeName

CARTS = 400
"""How many keys the data has. Their names are the same for each seed, so a hash has no good or bad day."""
CART_BYTES = 1500
"""The random bytes in each value. No packing makes it smaller than that."""
DELETED = range(11, 17)
"""The numbers of the carts that customers delete."""
IDLE_MS = 3000
REQUESTS_EACH = 7
"""How many requests each server gets when we count messages or take the time."""


def data(check_run: CheckRun, _: ProjectCheck) -> None:
    most, random = check_run.requirements.data_percent, check_run.random
    assert most is not None
    carts = {b"cart:%d" % one: urlsafe_b64encode(random.randbytes(CART_BYTES)) for one in range(1, CARTS + 1)}
    with check_run.warmed_up_cluster() as shop:
        begun = list(shop.lines)
        for (key, value), node in zip(carts.items(), cycle(check_run.nodes)):
            shop.write(key, node, value)
        shop.recover()
        fullest = [_fullest(shop, carts)]
        restart_all(shop)  # or a store could keep its data in memory, where we can't count it
        for key in carts:
            shop.read(key, random.choice(check_run.nodes))
        percent, node = max([*fullest, _fullest(shop, carts)], key=lambda pair: pair[0])
    if percent > most:
        few = [Put(key, b"milk", via) for key, via in zip(list(carts)[:10], cycle(check_run.nodes))]
        what = f"the share of the shop's {CARTS} carts on the disk of {node}"
        full = v.OverBudget(
            cost="data", what=what, value=math.ceil(percent), limit=most, unit="%", node=node.name
        )
        failure = shop.failure(full)
        failure.story, failure.lines, failure.has_other_lines = CALM, (*begun, *few), True
        raise failure


def _fullest(shop: CheckedCluster, carts: Mapping[Key, bytes]) -> tuple[float, NodeName]:
    """Return the largest share of the data that a server has, in percent, and that server.

    A value counts once, however often it's on that disk. All other bytes count too, beyond those allowed for
    notes: they may be values in another form.
    """
    shares = []
    for node in shop.check_run.nodes:
        rows = shop.disk_bytes(node)
        copies = [count for value in carts.values() if (count := rows.count(value))]
        other_bytes = len(rows) - sum(copies) * len(urlsafe_b64encode(bytes(CART_BYTES)))
        hidden = max(0, other_bytes - CARTS * shop.requirements.notes_bytes) / CART_BYTES
        shares.append((min(100, 100 * (len(copies) + hidden) / CARTS), node))
    return max(shares, key=lambda pair: pair[0])


def frees(check_run: CheckRun, _: ProjectCheck) -> None:
    """Deleted keys leave the disks. A note about one or two of them, such as the last one, may stay."""
    keys, free_s = [b"cart:%d" % number for number in DELETED], check_run.requirements.free_s
    with check_run.warmed_up_cluster() as shop:
        for key, node in zip(keys, cycle(check_run.nodes)):
            shop.write(key, node)
            shop.do(Delete(key, node))
        shop.wait(1000 * free_s)
        for node in check_run.nodes:
            left = [key for key in keys if key in shop.disk_bytes(node)]
            if len(left) > len(keys) // 2:
                first, waited_ms = v.text(left[0]), 1000 * free_s
                raise shop.failure(
                    v.Leftovers(key=first, node=node.name, count=len(left), waited_ms=waited_ms)
                )


def idle(check_run: CheckRun, _: ProjectCheck) -> None:
    most = check_run.requirements.idle_messages
    assert most is not None
    with check_run.warmed_up_cluster() as shop:
        read_everywhere(shop, stocked(shop, CARTS // 2)[:2], check_run.nodes)
        with recording(shop.world) as traffic:
            sent = idle_messages(shop)
        if sent > most:
            what = "the traffic in a second, without any customer"
            busy = v.OverBudget(
                cost="messages", what=what, value=math.ceil(sent), limit=most, unit="messages"
            )
            raise shop.failure(
                with_costliest_method(
                    busy, [one for one in traffic if one.at_ms > shop.world.at_ms() - IDLE_MS]
                )
            )


def messages(check_run: CheckRun, _: ProjectCheck) -> None:
    most = check_run.requirements.messages
    assert most is not None
    with check_run.warmed_up_cluster() as shop:
        with recording(shop.world) as traffic:
            sent = round(messages_of_a_change(shop), 1)
        if sent > most:
            what = "the traffic for each change, with the answers"
            busy = v.OverBudget(cost="messages", what=what, value=sent, limit=most, unit="messages")
            changes = shop.write_ops
            raise shop.failure(with_costliest_method(busy, [one for one in traffic if one.op in changes]))


def time(check_run: CheckRun, _: ProjectCheck) -> None:
    best_ms, worst_ms = check_run.requirements.best_ms, check_run.requirements.worst_ms
    assert best_ms is not None
    assert worst_ms is not None
    with check_run.warmed_up_cluster() as shop:
        took = times_of_a_change(shop)
        fastest, slowest = min(took, key=took.__getitem__), max(took, key=took.__getitem__)
        for node, which, limit_ms in ((fastest, "fastest", best_ms), (slowest, "slowest", worst_ms)):
            if took[node] > limit_ms:
                what, key = (
                    f"the usual wait for a change at {node}, the {which} server",
                    v.text(shop.last_key),
                )
                ms = math.ceil(took[node])
                failure = shop.failure(
                    v.OverBudget(
                        cost="time", what=what, value=ms, limit=limit_ms, unit="ms", node=node.name, key=key
                    )
                )
                # A report shows the last requests of a run. So end it with a change at that server.
                last = max(
                    at for at, one in enumerate(shop.lines) if isinstance(one, Put) and one.via == node
                )
                failure.lines, failure.has_other_lines = failure.lines[: last + 1], True
                raise failure


# -- measuring -------------------------------------------------------------------------------------


def idle_messages(shop: CheckedCluster) -> float:
    """Return the messages in a second without customers."""
    shop.wait(1000)
    before = shop.world.network.messages
    shop.wait(IDLE_MS)
    return (shop.world.network.messages - before) * 1000 / IDLE_MS


def messages_of_a_change(shop: CheckedCluster) -> float:
    """Return the messages of one change, without those that an idle cluster sends in that time."""
    key, world = _used_key(shop), shop.world
    per_second = idle_messages(shop)
    before, began_ms, nodes = world.network.messages, world.at_ms(), shop.check_run.nodes * REQUESTS_EACH
    for node in nodes:
        shop.update(key, node)
        shop.wait(10)
    anyway = per_second * (world.at_ms() - began_ms) / 1000
    sent = max(0, world.network.messages - before - anyway) / len(nodes)
    _still_right(shop, key)
    return sent


def times_of_a_change(shop: CheckedCluster) -> dict[NodeName, float]:
    """Return the median ms of a change at each server, on a network so slow that only its hops count."""
    key, hop_ms = _used_key(shop), shop.requirements.hop_ms
    for node in shop.check_run.nodes:
        shop.do(Slow(node, None, (hop_ms, 0)))
    shop.situation, shop.answer_ms = f"each message takes {hop_ms} ms longer", shop.world.call_timeout_ms
    shop.recover()
    took: dict[NodeName, list[float]] = {node: [] for node in shop.check_run.nodes}
    for node in shop.check_run.nodes * REQUESTS_EACH:
        took[node].append(shop.update(key, node).took_ms)
        shop.wait(shop.check_run.random.randint(hop_ms, 5 * hop_ms))  # out of step with any heartbeat
    _still_right(shop, key)
    return {node: median(times) for node, times in took.items()}


def _used_key(shop: CheckedCluster) -> Key:
    (key,) = shop.new_keys(1)
    shop.write(key, shop.check_run.nodes[0])
    return key


def _still_right(shop: CheckedCluster, key: Key) -> None:
    shop.wait_for_convergence()
    read_everywhere(shop, [key], shop.check_run.nodes)
