"""Expectations: what must be true after a step of a tour. If it isn't, they say what is true instead.

They only look at the model, so they ask no node, and change nothing. Servers are named by placeholders.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import NamedTuple, TypeAlias

from kvlab.copies import Key
from kvlab.facts.merkle_exchange import comparison_of
from kvlab.facts.server_phrases import names, they
from kvlab.facts.stale_replicas import all_keys, kept_hints, replicas_of, values_on
from kvlab.lab.captions.words import client, contents, safe, thing, took
from kvlab.lab.drawing.format_values import counted
from kvlab.lab.sample_writes import CART
from kvlab.messages import NodeId
from kvlab.script import conditions
from kvlab.trace.cluster_state import Model
from kvlab.trace.operation import TracedOperation


class Mismatch(NamedTuple):
    """How a step went differently."""

    expected: str
    saw: str

    def __str__(self) -> str:
        return f"The tour expected that {self.expected}.\nIt saw: {self.saw}."


Placeholders: TypeAlias = Mapping[str, str]
Expectation: TypeAlias = Callable[[Model, Placeholders], Mismatch | None]

OUTCOMES = {"ok": "gets an ok", "failed": "is refused", "unknown": "has an unknown outcome"}
KINDS = {"put": "write", "get": "read"}


def _servers(words: str, placeholders: Placeholders) -> list[NodeId]:
    return [NodeId(name) for name in words.format_map(placeholders).split()]


def _last(model: Model, kind: str, who: str) -> TracedOperation | None:
    ended = (op for op in reversed(model.operations.values()) if op.outcome)
    return next((op for op in ended if op.kind == kind and client(op) == who), None)


def _ending(op: TracedOperation | None) -> str:
    if op is None:
        return "no answer"
    if op.kind == "get" and op.outcome == "ok":
        return f"{client(op)} gets {contents(op.values)}"
    return f"the {KINDS[op.kind]} {OUTCOMES[op.outcome]}"


# -- clients -----------------------------------------------------------------------------------------


def reads(*values: bytes, who: str = "Ann") -> Expectation:
    """Expect that this client's last read has returned these values, in any order."""

    def compare(model: Model, _: Placeholders) -> Mismatch | None:
        op = _last(model, "get", who)
        if op is not None and op.outcome == "ok" and sorted(op.values) == sorted(values):
            return None
        return Mismatch(f"{who} gets {contents(values)}", _ending(op))

    return compare


def writes(outcome: str = "ok", who: str = "Ann") -> Expectation:
    """Expect that this client's last write has this outcome."""

    def compare(model: Model, _: Placeholders) -> Mismatch | None:
        op = _last(model, "put", who)
        if op is not None and op.outcome == outcome:
            return None
        return Mismatch(f"{who}'s write {OUTCOMES[outcome]}", _ending(op))

    return compare


def gets_no_ok(kind: str) -> Expectation:
    """Expect that Ann's last operation of this kind has ended with any error."""

    def compare(model: Model, _: Placeholders) -> Mismatch | None:
        op = _last(model, kind, "Ann")
        if op is not None and op.outcome != "ok":
            return None
        return Mismatch(f"Ann's {KINDS[kind]} gets an error", _ending(op))

    return compare


def is_certain(model: Model, _: Placeholders) -> Mismatch | None:
    """Expect that Ann knows what became of her last write. If not, it may turn up later, as a sibling."""
    op = _last(model, "put", "Ann")
    return (
        Mismatch("Ann's write gets an ok", _ending(op))
        if op is not None and op.outcome == "unknown"
        else None
    )


def no_timeout(model: Model, _: Placeholders) -> Mismatch | None:
    """Expect that Ann's last write hasn't waited for a server that can't answer."""
    op = _last(model, "put", "Ann")
    if op is None or op.took_ms is None or op.took_ms < model.config.timeout_ms:
        return None
    return Mismatch("Ann doesn't wait for a timeout", f"her write takes {took(op.took_ms)}")


# -- servers -----------------------------------------------------------------------------------------


def have(servers: str, *values: bytes, key: Key = CART) -> Expectation:
    """Expect that each of these servers stores exactly these values."""

    def compare(model: Model, placeholders: Placeholders) -> Mismatch | None:
        for node in _servers(servers, placeholders):
            if sorted(found := values_on(model, node, key)) != sorted(values):
                return Mismatch(_has(node, values, key), _has(node, found, key))
        return None

    return compare


def _has(node: str, values: tuple[bytes, ...], key: Key) -> str:
    return f"{node} has {contents(values)}" + ("" if key == CART else f" for {thing(key)}")


def keys_follow_the_ring(model: Model, _: Placeholders) -> Mismatch | None:
    """Expect each key on its replicas only. The picture of the ring is drawn with kvlab's code."""
    for copies in all_keys(model):
        if {"extra", "missing"} & set(copies.standings.values()):
            having = [one.node for one in copies.stored if one.values]
            expected = f"{thing(copies.key)} goes to {names(copies.replicas)}"
            return Mismatch(expected, f"{they(having, 'has', 'have')} it")
    return None


def has_joined(server: str) -> Expectation:
    """Expect that this server is on the ring."""

    def compare(model: Model, placeholders: Placeholders) -> Mismatch | None:
        (node,), members = _servers(server, placeholders), [member.node for member in model.ring.members]
        return None if node in members else Mismatch(f"{node} joins", f"the ring has only {names(members)}")

    return compare


def sees(observer: str, server: str, belief: str) -> Expectation:
    """Expect that the observer has reported this belief. At first, all servers count as alive."""

    def compare(model: Model, placeholders: Placeholders) -> Mismatch | None:
        node, peer = _servers(f"{observer} {server}", placeholders)
        if (found := model.nodes[node].beliefs.get(peer, "alive")) == belief:
            return None
        return Mismatch(f"{node} reports {peer} as {belief}", f"{node} reports {peer} as {found}")

    return compare


def keeps_trusting(observer: str, server: str) -> Expectation:
    """Expect that the observer has seen this server as alive for a while, and not just between suspicions."""

    def compare(model: Model, placeholders: Placeholders) -> Mismatch | None:
        if mismatch := sees(observer, server, "alive")(model, placeholders):
            return mismatch
        node, peer = _servers(f"{observer} {server}", placeholders)
        since_ms = model.nodes[node].believed_ms.get(peer)
        if since_ms is None or model.at_ms - since_ms > model.config.fail_ms:
            return None
        return Mismatch(f"{node} never suspects {peer}", f"{node} suspected {peer} a moment ago")

    return compare


def hints_for(owners: str, on: str) -> Expectation:
    """Expect one hint for each of these replicas, and one on each of these stand-ins."""

    def compare(model: Model, placeholders: Placeholders) -> Mismatch | None:
        hints = kept_hints(model)
        wanted = sorted(_servers(on, placeholders)), sorted(_servers(owners, placeholders))
        found = sorted(hint.keeper for hint in hints), sorted(hint.owner for hint in hints)
        return None if found == wanted else Mismatch(_standing_in(*wanted), _standing_in(*found))

    return compare


def _standing_in(keepers: list[NodeId], owners: list[NodeId]) -> str:
    if not keepers:
        return "no server reports a hint"
    return f"{they(keepers, 'reports', 'report')} {counted(len(keepers), 'hint')} for {names(owners)}"


def trees_are_equal(model: Model, _: Placeholders) -> Mismatch | None:
    """Expect that the comparison in the picture has ended at the top."""
    found, expected = comparison_of(model, model.shown), "equal replicas have the same top hash"
    if found is None:
        return Mismatch(expected, "no server reports how many hashes differ")
    if found.equal_since or not any(level.differed for level in found.levels):
        return None
    return Mismatch(expected, f"those of {names(found.nodes)} differ")


def trees_lead_to_one_key(model: Model, _: Placeholders) -> Mismatch | None:
    """Expect that the comparison in the picture has followed one hash on each level."""
    found, expected = comparison_of(model, model.shown), "one hash differs on each level"
    if found is None:
        return Mismatch(expected, "no server reports how many hashes differ")
    odd = next((level for level in found.levels if level.differed != 1), None)
    return odd and Mismatch(expected, f"{odd.differed} differ on level {odd.number}")


def error_in_piece(model: Model) -> Mismatch | None:
    """Return an error that a piece has caused, on a node that still runs it."""
    if not model.config.own_code:
        return None
    for node in model.nodes.values():
        if node.fault is not None:
            return Mismatch(f"{node.node} runs your code without an error", safe(node.fault.error))
    return None


def with_names(line: str, model: Model) -> str:
    """Replace each place in a tour's line, such as `cart:42#1`, by the server that has it now."""
    replicas = replicas_of(model, CART)
    others = [name for name in model.nodes if name not in replicas]
    places = {"out": next(iter(others), ""), **{str(at): name for at, name in enumerate(replicas, start=1)}}
    return re.sub(r"cart:42#(\w+)", lambda place: places.get(place[1]) or "a missing replica", line)


def in_words(condition: conditions.Condition, model: Model) -> str:
    """Say what a tour's `wait until` waits for."""
    match condition:
        case conditions.Sees(node, other, "=", belief):
            return f"{node} sees {other} as {belief}"
        case conditions.HeldIs(key, node, "=", values):
            return _has(with_names(str(node), model), values, key)
        case conditions.KeysAre(node, "=", count):
            return f"{node} has {counted(count, 'key')}"
        case conditions.HintsAre(None, "=", count):
            return f"the servers keep {counted(count, 'hint')}"
        case conditions.LeaderIs("!=", None):
            return "a server leads"
        case conditions.LeaderIs("=", leader):
            return f"{leader or 'no server'} leads"
    return str(condition)
