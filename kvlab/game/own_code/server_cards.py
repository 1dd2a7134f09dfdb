"""Build the servers' cards for any position in a recorded run."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping

from msgspec.structs import replace

from kvlab.explain.analysis.describe_faults import Harm
from kvlab.explain.analysis.failure_facts import Findings, Variables
from kvlab.explain.events.event import siblings_in
from kvlab.explain.events.node_state import Position
from kvlab.explain.recording.record import Record
from kvlab.explain.recording.steps import LABEL, Transit, Variable
from kvlab.explain.recording.value_snapshots import MISSING, contains, entry_for
from kvlab.explain.text.words import ROOM, arguments, name_of, short
from kvlab.game import view_model
from kvlab.game.level import Level
from kvlab.game.node_variables import ADDED_MAX, in_python, in_words, part_for, with_short_times
from kvlab.game.view_model import Card, Message
from kvlab.script.conditions import Sees
from kvlab.text.cells import without_controls
from kvlab.trace import events

KEYS_NAMED = 5
"""With more keys than this, a card only counts them."""
ENDED = ("dead", "removed")
"""The troubles of a node that has no process."""


class Cards:
    """The cards show the key of the findings. A case's `level` adds roles and variables."""

    def __init__(self, findings: Findings, level: Level | None) -> None:
        self._findings, self._level, self._key = findings, level, findings.place.key
        late = {one for fault in findings.faults if fault.plural == Harm.HELD.plural for one in fault.hit}
        self._held_back = [
            transit
            for transit in findings.record.transits.values()
            if (transit in late or transit.sent.kind in findings.inbox)
            and contains((transit.message.question or transit.message).data, self._key)
        ]

    def at(self, position: Position, state: Mapping[str, Variables]) -> tuple[Card, ...]:
        troubles, cards = troubles_at(self._findings.record, position), []
        for node, variables in state.items():
            values = siblings_in(variables.get(self._findings.place, MISSING))
            ended = troubles[node] if troubles.get(node) in ENDED else ""
            if self._findings.record.is_partial:
                cards.append(Card(node, not ended, ended, (), hidden=True))
            elif ended:
                notes = (f"its disk has {' and '.join(values)}",) if values and ended == "dead" else ()
                cards.append(Card(node, False, ended, (), notes))
            else:
                card = Card(node, True, self._role(node), values, trouble=troubles.get(node, ""))
                cards.append(
                    replace(self._with_variables(card, variables), inbox=self._inbox(node, position))
                )
        return tuple(cards)

    def _role(self, node: str) -> str:
        if self._level is not None:
            return self._level.roles.get(node, "")
        return "replica" if node in self._findings.replicas else ""

    def _with_variables(self, card: Card, variables: Variables) -> Card:
        keys = [variable.key for variable in variables if variable.place == "store"]
        named = {label: without_controls(words) for label, words in self._named(variables)}
        if self._level and (label := self._level.shows.get(self._level.decides, "")) in named:
            card = replace(card, decides=view_model.Variable(label, named.pop(label)))
        notes = [f"{label}: {words}" for label, words in named.items() if words]
        if variables.get(LABEL):
            notes.insert(0, without_controls(variables[LABEL]))
        if not self._findings.key:
            card = replace(card, values=(_counted(keys),) if keys else ())
        if len(self._findings.nodes) == 1 and keys and keys != [self._key]:
            notes.insert(
                0,
                f"store: {' '.join(siblings_in(tuple(keys))) if len(keys) <= KEYS_NAMED else _counted(keys)}",
            )
        return replace(card, notes=tuple(notes), empty="not in store" if keys else "empty store")

    def _named(self, variables: Variables) -> Iterator[tuple[str, str]]:
        """Yield what a wrong belief may rest on, or else what the level shows and what a repair adds."""
        if isinstance(sees := self._findings.condition, Sees):
            for variable, value in variables.items():
                entry = entry_for(str(sees.other), value)
                if entry is not MISSING and not isinstance(entry, dict):
                    row = f"[{sees.other}]" if isinstance(value, dict) else ""
                    yield _label(variable) + row, short(entry if row else value)
        if self._level is None:
            return
        for attribute, label in self._level.shows.items():
            value = variables.get(Variable("self", attribute), MISSING)  # the record has no property
            if attribute in ("store", "disk"):
                value = {row.key: value for row, value in variables.items() if row.place == attribute}
            if value is not MISSING:
                yield label, with_short_times(in_words(part_for(self._key, value, self._findings.nodes)))
        added = [variable for variable in variables if self._findings.added.has(variable)]
        added = [one for one in added if type(one.key) is not tuple or self._key in one.key]
        for variable in added[:ADDED_MAX]:
            yield _label(variable), in_python(variables[variable], self._key)

    def _inbox(self, node: str, position: Position) -> tuple[Message, ...]:
        waiting = [one for one in self._held_back if one.sent.to == node and _is_in_flight(one, position)]
        counts = Counter((transit.sent.node, _words_on(transit)) for transit in waiting)
        return tuple(Message(sender, words, count) for (sender, words), count in counts.items())


def troubles_at(record: Record, position: Position) -> dict[str, str]:
    """Return which nodes are "dead", "removed", "paused" or "cut off"."""
    stopped: dict[str, str] = {}
    cut_off: dict[str, str] = {}
    for _, event in record.events[: position.events]:
        match event:
            case events.NodeKilled() | events.NodeDied():
                stopped[event.node] = "dead"
            case events.NodeLeft():
                stopped[event.node] = "removed"
            case events.NodePaused():
                stopped[event.node] = "paused"
            case events.NodeStarting() | events.NodeResumed():
                stopped.pop(event.node, None)
            case events.Partitioned(groups=groups):
                smaller = sorted(groups, key=len)[:-1]
                cut_off = {node: "cut off" for side in smaller for node in side}
    return cut_off | stopped


def _label(variable: Variable) -> str:
    return name_of(variable).removeprefix("self.")


def _counted(keys: list[str]) -> str:
    return "1 key" if len(keys) == 1 else f"{len(keys)} keys"


def _is_in_flight(transit: Transit, position: Position) -> bool:
    ends_ms = [*transit.arrivals_ms, transit.lost.at_ms] if transit.lost else transit.arrivals_ms
    return transit.message.step.index <= position.order.step and all(ms > position.ms for ms in ends_ms)


def _words_on(transit: Transit) -> str:
    message = transit.message
    if message.question is None:
        return message.method + arguments(message.data, ROOM)
    return f"{'raises' if message.is_error else 'returns'} {short(message.data)}"
