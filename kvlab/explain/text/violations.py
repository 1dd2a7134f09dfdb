"""Put a violation into words. This is the only place that does so for text."""

from __future__ import annotations

from typing import NamedTuple, assert_never

from kvlab.errors import listed
from kvlab.explain import violation as v
from kvlab.explain.text.client_names import CUSTOMER
from kvlab.explain.text.words import SIBLINGS_MAX, short
from kvlab.promises import GUARANTEES

KEY_MAX = 24
"""Characters of a key to show."""
_VERBS = {"get": "read", "put": "write", "delete": "delete"}


class Words(NamedTuple):
    """`got` and `expected` are phrases without a full stop."""

    got: str
    expected: str
    contrast: str = ""
    """What the headline adds to `got`, if the rule doesn't say it."""

    @property
    def headline(self) -> str:
        return f"{self.got}{self.contrast}".rstrip(".") + ("" if self.got.endswith("?") else ".")


def words_for(violation: v.Violation) -> Words:
    key, node = key_text(violation.key), violation.node
    match violation:
        case v.WrongRead(client=client, found=found, allowed=allowed):
            is_part = bool(found) and len(allowed) == 1 and set(found) < set(allowed[0])
            right = " or ".join(map(_values, allowed))
            only = "only " if is_part else ""
            got = f"{_who(client)} read {only}{_values(found)} from {key} at {node}"
            return Words(got, right or "another value", right and f", instead of {right}")
        case v.DivergentReads(found=found, other_node=other, other_found=other_found):
            got = f"Long after the last write, {key} is {_values(other_found)} at {other}"
            return Words(f"{got}, but {_values(found)} at {node}", "the same answer at every server")
        case v.SharedMemory(writer=writer):
            got = f"{node} knows a write that {writer} took on the other side of the cut"
            return Words(
                f"{got}. Your nodes share memory, and real servers can't",
                "servers that learn only from messages",
            )
        case v.NoAnswer(client=client, request=request, outcome=outcome, reason=reason):
            got = f"{_who(client)} tried to {_VERBS[request]} {key} at {node}, and heard {outcome}: {reason}"
            return Words(got, "ok")
        case v.TooSlow(client=client, request=request, took_ms=took_ms, limit_ms=limit_ms):
            got = f"{_who(client)} waited {took_ms:.0f} ms to {_VERBS[request]} {key} at {node}"
            return Words(got, f"an answer within {limit_ms:g} ms", f". The limit is {limit_ms:g} ms")
        case v.WrongOutcome():
            return _wrong_outcome(violation)
        case v.NoRefusal(client=client, outcome=outcome, took_ms=took_ms):
            got = f"{_who(client)} waited {took_ms:.0f} ms at {node}, and heard {outcome}"
            return Words(got, "failed, at once", ". The answer must be failed, at once")
        case v.WrongCas(old=old, current=current) if old == current:
            got = f"A good payment was refused: {node} says that {key} isn't {_values(old, 'missing')}"
            return Words(got, "`cas` returns True")
        case v.WrongCas(old=old, current=current):
            got = f"A card can pay twice: {node} paid from {_values(old)}, but {key} had {_values(current)}"
            return Words(got, "`cas` returns False")
        case v.WrongCopy():
            return _wrong_copy(violation)
        case v.TooManyCopies(stored_on=stored_on):
            return Words(f"{listed(stored_on)} all store {key}", "one copy")
        case v.WrongEviction(evicted=evicted):
            got = f"{node} has evicted {listed(map(key_text, evicted)) if evicted else 'no cart'}"
            return Words(got, f"{key} is evicted", f", and has kept {key}, which was used longest ago")
        case v.WrongKeyCount(found=number, expected=wanted):
            got = f"{node} has {number} {'key' if number == 1 else 'keys'} in `self.store`"
            return Words(got, f"{wanted} in `self.store` of {node}", f", instead of {wanted}")
        case v.Leftovers(copy_in=where, waited_ms=waited_ms) if where:
            got = f"{_after(waited_ms)}{node} still has a copy of {key} in {where}"
            return Words(got, f"no copy on {node}", ", although it isn't one of its replicas")
        case v.Leftovers(count=count, waited_ms=waited_ms):
            carts = f"{count} carts that are gone, such as {key}" if count > 1 else f"{key}, which is gone"
            got = f"{_after(waited_ms)}{node} still has something on its disk about {carts}"
            return Words(got, "nothing left of a cart that is gone")
        case v.WrongReplicas():
            return _wrong_replicas(violation)
        case v.WrongMove(newcomer=newcomer, before=()):
            return Words(
                f"{newcomer} joins, and gets no cart. Do you use `self.nodes`?", f"{newcomer} gets some carts"
            )
        case v.WrongMove(newcomer=newcomer, before=before, after=after):
            got = f"{newcomer} joins, and {key} moves from {listed(before)} to {listed(after)}"
            expected = f"only {newcomer} gets carts that it didn't have"
            return Words(got, expected, f". Only {newcomer} may get carts that it didn't have")
        case v.WrongBelief(peer=peer, believes_alive=believes_alive, waited_ms=waited_ms):
            belief, truth = ("alive", "dead") if believes_alive else ("dead", "alive")
            got = f"{_after(waited_ms)}{node} believes that {peer} is {belief}"
            return Words(got, f"{node} knows that {peer} is {truth}")
        case v.OverBudget(what=what, value=value, limit=limit, unit=unit):
            goal = f"at most {amount(limit, unit)}"
            return Words(
                f"{what[:1].upper()}{what[1:]}: {amount(value, unit)}", goal, f". The goal is {goal}"
            )
        case v.TooFewServed():
            return _too_few_served(violation)
        case v.BrokenPromise(promise=promise, reason=reason):
            meaning = f": {GUARANTEES[promise]}" if promise in GUARANTEES else ""
            return Words(f"This run breaks {promise}: {reason}", f"{promise}{meaning}")
        case v.FailedExpectation(expected=expected, found=found):
            return Words(unmet(expected, found), expected)
        case v.Crash(error=error, is_growing=True):
            return Words(error, "data that grows no faster than requests and messages arrive")
        case v.Crash(error=error):
            return Words(error, "a server that keeps running")
        case v.Unchecked(reason=reason):
            return Words(reason, "")
    assert_never(violation)


def headline_for(violation: v.Violation) -> str:
    if not isinstance(violation, v.Crash):
        return words_for(violation).headline
    verb = "is stuck" if violation.is_endless else "crashes"
    place = f" in line {violation.line}" if violation.line else ""
    if violation.is_growing:
        return f"Your data keeps growing{place}: {violation.error}"
    return f"{violation.node or 'Your code'} {verb}{place}: {violation.error}"


def unmet(expected: str, found: str) -> str:
    """Say that an `expect` line of a scenario has failed. `expected` is its condition."""
    match expected.split():
        case ["result", "=", outcome]:
            return f"The last operation had to end as {outcome}, but it ended as {found}"
        case ["result", "!=", outcome]:
            return f"The last operation must not end as {outcome}, but it ended as {found}"
    return f"Expected {expected}, but found {found}"


def amount(number: float, unit: str) -> str:
    return f"{number:.10g}{'' if unit == '%' else ' '}{unit}"


def unserved_in_words(*, failed: int, late: int) -> str:
    """Say what became of the customers who weren't served."""
    counts = {"heard failed or unknown": failed, "got no answer in time": late}
    return listed([f"{number} {what}" for what, number in counts.items() if number])


def _too_few_served(wrong: v.TooFewServed) -> Words:
    count = wrong.served + wrong.failed + wrong.late
    rest = unserved_in_words(failed=wrong.failed, late=wrong.late)
    served = f"Only {100 * wrong.served // count}%" if wrong.served else "None"
    got = f"{served} of the {count} {wrong.what} were served: {rest}"
    goal = f"at least {wrong.goal_percent}%"
    return Words(got, goal, f". The goal is {goal}")


def _wrong_outcome(wrong: v.WrongOutcome) -> Words:
    told = f"{wrong.node} told {wrong.client.capitalize() or 'a customer'} {wrong.outcome}"
    value, where = short(wrong.value), listed(wrong.stored_on) if wrong.stored_on else ""
    if wrong.outcome == "failed":
        expected = "unknown. Failed means that no server has the write"
        return Words(f"{told}, but {value} is on {where}", expected, ". Failed means that no server has it")
    if wrong.dead_replicas:
        dead = f"{listed(wrong.dead_replicas)} {'are' if len(wrong.dead_replicas) > 1 else 'is'} dead"
        return Words(f"{told} for {value}, but {dead}", "an error")
    got = f"{told}, but {value} is {f'only on {where}' if where else 'on no server'}"
    needs = f"{wrong.copies_needed} servers have the cart"
    return Words(got, f"no ok before {needs}", f". An ok needs {wrong.copies_needed} copies")


def _wrong_copy(wrong: v.WrongCopy) -> Words:
    after, expected = _after(wrong.waited_ms), _values(wrong.expected)
    if wrong.is_a_hint:
        nodes = f"{wrong.node} or {wrong.other_node}" if wrong.other_node else wrong.node
        got = f"{after}kvlab finds no {expected} for {key_text(wrong.key)} on {nodes}"
        where = "in `self.store` or in a table of hints"
        return Words(got, f"{expected} on {nodes}, {where}", f", {where}")
    got = f"{after}{wrong.node} has {_values(wrong.found)} in store[{short(wrong.key, KEY_MAX)}]"
    if wrong.other_node:
        return Words(f"{got}, but {wrong.other_node} has {expected}", "the same value on all replicas")
    return Words(got, f"{expected} in `self.store` of {wrong.node}", f", instead of {expected}")


def _wrong_replicas(wrong: v.WrongReplicas) -> Words:
    got = f"{wrong.node} names {list(wrong.found)} for {key_text(wrong.key)}"
    if wrong.other_node:
        return Words(
            f"{got}, but {wrong.other_node} names {list(wrong.expected)}", "the same list on every server"
        )
    if wrong.expected:
        before = f". Before, it was {list(wrong.expected)}"
        return Words(got, "the same replicas, dead or alive", before)
    servers = f"{wrong.count} different servers" if wrong.count > 1 else "a list with one server"
    return Words(got, servers, f", instead of {servers}")


def _who(client: str) -> str:
    return client.capitalize() or CUSTOMER


def key_text(key: str) -> str:
    return key if key and key.isprintable() and len(key) <= KEY_MAX else short(key, KEY_MAX)


def _values(values: v.Values, nothing: str = "nothing") -> str:
    named = [short(value) for value in values[:SIBLINGS_MAX]]
    if len(values) > SIBLINGS_MAX:
        named.append(f"{len(values) - SIBLINGS_MAX} more")
    return listed(named) if named else nothing


def _after(ms: float) -> str:
    return f"After {ms / 1000:g} s, " if ms else ""
