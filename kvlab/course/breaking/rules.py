"""Rules: judge what happened in a run by the rules of a break-it exercise.

Many commands can do the same harm: `cut`, `lose` and `hold ... lost` all lose messages. So a word in a
chapter's `forbids` stands for the harm that its command does, and the referee looks for that in the events.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from kvlab.check.history import Operation
from kvlab.messages import NodeId
from kvlab.script.step_result import Step
from kvlab.trace import events
from kvlab.world.sim.network import DELAY_MS_MIN, DELAY_MS_SPREAD

RULES = {
    "kill": "no node may die",
    "restart": "no node may restart",
    "pause": "no node may be paused",
    "add": "no node may join",
    "remove": "no node may leave",
    "skew": "all clocks must be right",
    "partition": "no message may be lost in a partition",
    "lose": "no message may be lost",
    "slow": "no message may be slow",
    "duplicate": "no message may arrive twice",
}
"""What each word forbids. Any other word forbids that its command is carried out."""

HEALTHY_MS_MAX = DELAY_MS_MIN + DELAY_MS_SPREAD + 0.01
"""The longest that a message takes on a healthy network. The times of events are rounded."""


class Referee:
    """Watches a simulated world from its start, and notes the first foul against each rule."""

    def __init__(self, forbids: Iterable[str], quorums: Mapping[str, int], first: Iterable[NodeId]) -> None:
        """`quorums` has the least r and w of an operation, and `first` the nodes at the start."""
        self._forbids, self._quorums, self._first = set(forbids), quorums, set(first)
        self._fouls: dict[str, str] = {}
        self.sent: dict[str, events.Sent] = {}
        self._in_flight: set[str] = set()

    @property
    def fouls(self) -> list[str]:
        """Return a sentence for each rule that the run has broken, in the order of time."""
        return list(self._fouls.values())

    def watch(self, event: events.AnyEvent) -> None:
        node, when = event.node, _when(event.at_ms)
        match event:
            case events.Sent() | events.Delivered() | events.MessageDropped():
                self._follow_message(event)
            case events.NodeKilled():
                self._foul("kill", f"{node} was killed {when}")
            case events.NodeReady(generation=generation) if generation > 0:
                self._foul("restart", f"{node} restarted {when}")
            case events.NodeStarting() if node not in self._first:
                self._foul("add", f"{node} joined {when}")
            case events.NodePaused():
                self._foul("pause", f"{node} was paused {when}")
            case events.NodeLeft():
                self._foul("remove", f"{node} left {when}")
            case events.ClockSkewed(skew_ms=skew_ms) if skew_ms:
                self._foul("skew", f"the clock of {node} was set wrong {when}")
            case events.OpStarted(needs=needs) if needs:
                self._check_quorum(event)

    def note_step(self, step: Step) -> None:
        """Judge a command whose harm no event shows, such as `rot`."""
        word = str(step.command).split(maxsplit=1)[0]
        if word in self._forbids and word not in RULES and not step.skipped:
            self._fouls.setdefault(word, f"line {step.line}: this attack can't use `{word}`")

    def in_flight(self, sent_by_ms: float) -> list[events.Sent]:
        """Return the messages that were sent by then, and have neither arrived nor been lost."""
        sent = [self.sent[msg] for msg in sorted(self._in_flight)]
        return [message for message in sent if message.at_ms <= sent_by_ms]

    def give_up_on(self, message: events.Sent) -> None:
        """Count a message as lost, because the run is over and it's still in flight."""
        self._foul("lose", f"{_named(message)} never arrived")

    def _follow_message(self, event: events.Sent | events.Delivered | events.MessageDropped) -> None:
        if isinstance(event, events.Sent):
            self.sent[event.msg] = event
            self._in_flight.add(event.msg)
            return
        sent, when = self.sent[event.msg], _when(event.at_ms)
        if isinstance(event, events.Delivered):
            if event.msg not in self._in_flight:
                self._foul("duplicate", f"{_named(sent)} arrived again {when}")
            if (took_ms := event.at_ms - sent.at_ms) > HEALTHY_MS_MAX:
                self._foul("slow", f"{_named(sent)} took {took_ms:.0f} ms, and arrived {when}")
        elif event.why != "receiver down":  # the rules for nodes judge that
            self._foul("partition" if event.why == "partition" else "lose", f"{_named(sent)} was lost {when}")
        self._in_flight.discard(event.msg)

    def _check_quorum(self, started: events.OpStarted) -> None:
        name, what = ("r", "read") if started.kind == "get" else ("w", "write")
        least = self._quorums.get(name, 0)
        if started.needs < least:
            rule = f"in this attack, each {what} needs at least {name}={least}"
            self._fouls.setdefault(name, f"{rule}. But one had {name}={started.needs} {_when(started.at_ms)}")

    def _foul(self, word: str, what: str) -> None:
        if word in self._forbids:
            self._fouls.setdefault(word, f"in this attack, {RULES[word]}. But {what}")


def is_kept(write: Operation, at_ms: float, happened: Iterable[events.AnyEvent], *, durable: bool) -> bool:
    """Return whether a node had the value of this write up to that time, in its store or in a hint."""
    keepers: dict[tuple[NodeId, NodeId], tuple[bytes, ...]] = {}  # by the node, and whose copy it is
    for event in happened:
        if event.at_ms >= at_ms:
            break
        node = event.node
        wiped = isinstance(event, events.NodeReady) and not event.kept_keys
        if wiped or (isinstance(event, events.NodeKilled) and not durable):
            keepers = {place: values for place, values in keepers.items() if place[0] != node}
        elif isinstance(event, events.Stored) and event.key == write.key:
            keepers[node, node] = (event.value, *event.siblings)
        elif isinstance(event, events.Removed) and event.key == write.key:
            keepers[node, node] = ()
        elif isinstance(event, events.Hinted) and event.key == write.key:
            keepers[node, event.owner] = event.values
    (shown,) = events.preview([write.value or b""])
    return any(shown in values for values in keepers.values())


def _when(at_ms: float) -> str:
    return f"at {at_ms / 1000:.2f}s"


def _named(message: events.Sent) -> str:
    return f"{message.kind} from {message.node} to {message.to}"
