"""Narrating: the words for a scenario's faults, and for what its customers do."""

from __future__ import annotations

from collections.abc import Sequence

from kvlab.check.history import Operation
from kvlab.facts.message_words import shown, values_shown
from kvlab.game.telling import OPENINGS
from kvlab.game.view import Customer, Errand
from kvlab.script import commands as c
from kvlab.why.contradiction import node_of
from kvlab.why.people import People
from kvlab.why.times import spoken
from kvlab.world.sim.holds import ALL

ERRANDS_SHOWN = 2
"""For each customer: the last ones. Those that contradict each other are there besides."""

PRESENT = {"read": "reads", "heard": "hears", "got": "gets"}

NO_FAULT = (
    c.Put | c.Get | c.Delete | c.Begin | c.Expect | c.Check | c.Say | c.Wait | c.WaitUntil | c.WaitFor
    | c.Inbox | c.Deliver
)  # fmt: skip
"""Lines that get no sentence of their own. What they cause does."""


def told_of_line(command: c.Command) -> str:
    """Say what a line has done to the servers or the network. "" if it isn't a fault."""
    match command:
        case c.Kill(node):
            return OPENINGS["kill"].format(node=node)
        case c.Restart(node, empty, backup=False):
            return OPENINGS["wipe" if empty else "restart"].format(node=node)
        case c.Heal():
            return OPENINGS["heal"]
        case c.Pause(node):
            return f"{node} is paused."
        case c.Resume(node):
            return f"{node} goes on."
        case c.Skew(node, by):
            wrong = f"{spoken(abs(by))} {'fast' if by > 0 else 'slow'}"
            return f"The clock of {node} is now {wrong if by else 'right'}."
        case c.Partition() | c.Cut():
            return f"The network is cut: {str(command).partition(' ')[2]}."
        case c.Slow(node, other, (delay, _)) if delay:
            return f"Messages between {node} and {other or 'the others'} are now slow."
        case c.Hold():
            return _told_of_hold(command)
        case c.Release():
            return "The network lets go of what it has held back."
    return "" if isinstance(command, NO_FAULT) else f"The check does this: {command}."


def _told_of_hold(hold: c.Hold) -> str:
    which = ["some" if hold.percent is not None else "", "" if hold.message == ALL else hold.message]
    way = [f"from {hold.sender}" if hold.sender else "", f"to {hold.receiver}" if hold.receiver else ""]
    does, end = "catches", ", to deliver them later."
    if hold.lost:
        does, end = "loses", "."
    elif hold.copies:
        does, end = "copies", ", to deliver them again."
    when = "From now on" if hold.ms is None else f"For {spoken(hold.ms)}"
    return " ".join(filter(None, [f"{when}, the network", does, *which, "messages", *way])) + end


def is_same(one: Operation, other: Operation) -> bool:
    """Return whether both are one request, maybe before and after its end."""
    return _request(one) == _request(other)


def _request(operation: Operation) -> tuple[object, ...]:
    return operation.kind, operation.key, operation.value, operation.session, operation.start_ms


class Customers:
    """The customers of one key. `people` names them, as it does for the check's text."""

    def __init__(self, history: Sequence[Operation], people: People) -> None:
        """`history`: all that they will do."""
        self._people = people
        self._names = {_request(one): people.of(one) for one in sorted(history, key=lambda one: one.start_ms)}

    def name_of(self, operation: Operation) -> str:
        return self._names.get(_request(operation)) or self._people.of(operation)

    def told_of_start(self, operation: Operation) -> str:
        doing = f"asks {node_of(operation)}" if operation.kind == "get" else _doing(operation)
        return f"{self.name_of(operation)} {doing}."

    def told_of_end(self, operation: Operation) -> str:
        verb, _, rest = _done(operation).partition(" ")
        return f"{self.name_of(operation)} {PRESENT[verb]} {rest}."

    def listed(
        self,
        ended: Sequence[Operation],
        running: Sequence[Operation],
        proof: Sequence[Operation] = (),
        wrong: Operation | None = None,
    ) -> tuple[Customer, ...]:
        """Return each one's last errands, and those of the `proof`."""
        errands: dict[str, list[tuple[Operation, Errand]]] = {name: [] for name in self._names.values()}
        for one in ended:
            errand = Errand(f"{_done(one)} at {node_of(one)}", "ok" if one.outcome == "ok" else "no ok")
            if wrong is not None and is_same(one, wrong):
                errand = Errand(errand.text, "wrong")
            errands.setdefault(self.name_of(one), []).append((one, errand))
        for one in running:
            errands.setdefault(self.name_of(one), []).append(
                (one, Errand(f"{_doing(one)}: waits", "waiting"))
            )
        customers = []
        for name, own in errands.items():
            all_of_them = _numbered(own) if len(own) > ERRANDS_SHOWN else own
            earlier, last = all_of_them[:-ERRANDS_SHOWN], all_of_them[-ERRANDS_SHOWN:]
            needed = [errand for one, errand in earlier if any(is_same(one, other) for other in proof)]
            customers.append(Customer(name, (*needed, *(errand for _, errand in last))))
        return tuple(customers)


def _numbered(errands: Sequence[tuple[Operation, Errand]]) -> list[tuple[Operation, Errand]]:
    """Give each one its number, so that a gap shows."""
    return [
        (operation, Errand(f"{errand.text} (no. {number})", errand.state))
        for number, (operation, errand) in enumerate(errands, start=1)
    ]


def _doing(operation: Operation) -> str:
    verb = {"get": "reads", "delete": "deletes"}.get(operation.kind, f"writes {_written(operation)}")
    return f"{verb} at {node_of(operation)}"


def _done(operation: Operation) -> str:
    if operation.kind == "get":
        return f"read {values_shown(operation.found)}" if operation.outcome == "ok" else "got an error"
    is_written = operation.outcome == "ok" and not operation.mismatch
    return f"{'heard' if is_written else 'got no'} ok for {_written(operation)}"


def _written(operation: Operation) -> str:
    return "the delete" if operation.value is None else shown(operation.value)
