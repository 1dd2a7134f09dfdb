"""Find out whether a condition of `expect` or `wait until` holds now."""

from __future__ import annotations

import math
import operator
from collections.abc import Callable, Sequence

from kvlab.check.history import abbreviate_list
from kvlab.errors import NoSuchReplica, OperationError, Outcome, UserError
from kvlab.script import conditions
from kvlab.script.client import Client
from kvlab.script.commands import Get
from kvlab.script.step_result import Finding
from kvlab.world.control_messages import Changed, Result

_COMPARE: dict[str, Callable[[float, float], bool]] = {
    "=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt,
    ">=": operator.ge,
}  # fmt: skip


async def find(client: Client, condition: conditions.Condition) -> Finding:
    """Return whether the condition holds. It doesn't if a node that we ask doesn't answer."""
    try:
        return await _find(client, condition)
    except OperationError as error:
        return Finding(False, str(error))
    except NoSuchReplica as error:
        if not client.world.stage.places:
            raise
        return Finding(False, f"that {error}")  # the design has named them, so the line isn't to blame


async def _find(client: Client, condition: conditions.Condition) -> Finding:
    world, resolve = client.world, client.places.resolve
    if isinstance(condition, conditions.OfLoad):
        return await _of_load(client, condition)
    if not world.up() and not isinstance(condition, conditions.ResultIs | conditions.Existed):
        return Finding(False, "no node is up")
    match condition:
        case conditions.GetIs(key, via, op, values):
            result = await client.operate(Get(key, via))
            if result.outcome is not Outcome.OK:
                return Finding(False, f"the read via {result.via} ended as {_ended(result)}")
            return _same_values(op, values, result.values, f" via {result.via}")
        case conditions.HeldIs(key, node, op, values):
            name = await resolve(node)
            return _same_values(op, values, await world.peek(name, key), f" at {name}")
        case conditions.ReplicasAre(key, op, nodes):
            wanted = tuple([await resolve(node) for node in nodes])
            replicas = await client.places.replicas(key)
            return Finding((replicas == wanted) is (op == "="), " ".join(replicas))
        case conditions.OverwrittenAre(key, op, values):
            return _same_values(op, values, client.overwritten.get(key, []), "")
        case conditions.LeaderIs(op, node):
            named, leader = node and await resolve(node), await world.leader()
            return Finding((leader == named) is (op == "="), f"{leader or 'no node'} leads")
        case conditions.ResultIs(op, what):
            return _result_is(client, op, what)
        case conditions.Existed(op, answer):
            return _existed(client, op, answer)
        case conditions.SiblingsAre(key, op, count):
            result = await client.operate(Get(key))
            if result.outcome is not Outcome.OK:
                return Finding(False, f"the read via {result.via} ended as {_ended(result)}")
            return _counted(op, len(result.values), count, f"({abbreviate_list(result.values)})")
        case conditions.Sees(node, other, op, belief):
            observer, observed = await resolve(node), await resolve(other)
            seen = await world.belief(observer, observed)
            return Finding((seen == belief) is (op == "="), f"{observer} sees {observed} as {seen}")
    return await _count(client, condition)


async def _count(client: Client, condition: conditions.Condition) -> Finding:
    """Find the answer to a condition about a number that nodes know."""
    world, resolve = client.world, client.places.resolve
    match condition:
        case conditions.KeysAre(node, op, count):
            name = await resolve(node)
            return _counted(op, (await world.count(name)).keys, count, f"keys at {name}")
        case conditions.TermIs(node, op, count):
            name = await resolve(node)
            term = (await world.standing(name)).term
            return Finding(_COMPARE[op](term, count), f"{name} is in term {term}")
        case conditions.EntriesAre(node, op, count):
            name = await resolve(node)
            return _counted(op, (await world.standing(name)).entries, count, f"entries at {name}")
        case conditions.HintsAre(node, op, count):
            keepers = [await resolve(node)] if node is not None else world.up()
            hints = sum([sum((await world.hints(keeper)).values()) for keeper in keepers])
            return _counted(op, hints, count, "hints")
        case conditions.RepairsAre(node, op, count):
            repairers = [await resolve(node)] if node is not None else world.up()
            repairs = sum([(await world.count(repairer)).repairs for repairer in repairers])
            return _counted(op, repairs, count, "repairs")
    raise AssertionError(f"{condition} is declared, but nothing finds its answer")


async def _of_load(client: Client, condition: conditions.OfLoad) -> Finding:
    """Find the answer to a condition about the figures of the last load."""
    figures = client.last_load
    if figures is None:
        raise UserError(f"`{condition.called}` is a figure of the last load, but no load has ended yet")
    compare = _COMPARE[condition.op]
    if not figures.offered and isinstance(condition, conditions.ServedIs | conditions.LatencyIs):
        return Finding(False, "that the load had no requests")
    served = f"{figures.served} of {figures.offered} requests served"
    match condition:
        case conditions.OfferedAre(op, count):
            return _counted(op, figures.offered, count, "requests")
        case conditions.ServedIs(percent=percent):
            return Finding(compare(round(100 * (figures.served_share or 0), 9), percent), served)
        case conditions.LatencyIs(which, ms=ms):
            found_ms = {"mean": figures.mean_ms, "p50": figures.p50_ms, "p99": figures.p99_ms}[which]
            if found_ms is None:
                return Finding(compare(math.inf, ms), f"no {which}, with only {served}")
            return Finding(compare(found_ms, ms), f"{found_ms:g} ms")
        case conditions.BusyIs(node, percent=percent):
            if figures.busiest is None:
                raise UserError(
                    "no node is ever busy without a service time. Add service-time=5ms to `cluster`"
                )
            name = figures.busiest if node is None else await client.places.resolve(node)
            busy = round(100 * figures.busy.get(name, 0.0), 2)
            return Finding(compare(busy, percent), f"{name} {busy:g}% busy")


def _counted(op: str, found: int, wanted: int, what: str) -> Finding:
    return Finding(_COMPARE[op](found, wanted), f"{found} {what}")


def _same_values(op: str, wanted: Sequence[bytes], found: Sequence[bytes], where: str) -> Finding:
    """Compare the values as sets, because siblings have no order."""
    return Finding((set(wanted) == set(found)) is (op == "="), f"{abbreviate_list(found)}{where}")


def _ended(result: Result) -> str:
    return f"{result.outcome}: {result.text}"


def _existed(client: Client, op: str, answer: str) -> Finding:
    last = client.last
    if not isinstance(last, Result) or last.kind != "delete":
        raise UserError("`existed` is the answer of a `del`, but that wasn't the last operation")
    if last.outcome is not Outcome.OK:
        return Finding(False, f"the delete via {last.via} ended as {_ended(last)}")
    found = "true" if last.existed else "false"
    return Finding((found == answer) is (op == "="), found)


def _result_is(client: Client, op: str, what: str) -> Finding:
    match client.last:
        case None:
            raise UserError("`result` is the outcome of the last operation, but there was none yet")
        case Changed():
            outcome, error, text = "ok", "", ""
        case Result() as result:
            outcome, error, text = str(result.outcome), result.error, result.text
        case OperationError() as failed:
            outcome, error, text = str(failed.outcome), type(failed).__name__, str(failed)
    found = f"{outcome}: {text}" if text else outcome
    if error and what not in tuple(Outcome):  # the line asks for an error by its name
        found = f"{error}, {found}"
    return Finding((what in (outcome, error)) is (op == "="), found)
