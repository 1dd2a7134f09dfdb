"""Put the list of a run's events into sentences.

The steps tell each event. The story leaves out the messages, and tells a request, its answer and its copies
together: "Ann writes 'milk' at n2, and hears ok. n4 and n5 store it."
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from kvlab.design.disk.serialize import text_of
from kvlab.errors import listed
from kvlab.explain.counterexample import RunStep, SceneEvent
from kvlab.explain.events.event import Event, EventKind, Fate, sentence_of
from kvlab.explain.events.event_list import EventList
from kvlab.explain.events.node_events import AT_ONCE_MS, answer_of
from kvlab.explain.events.selection import Selection
from kvlab.explain.recording.replay import MARGIN_MS
from kvlab.explain.recording.requests import Request
from kvlab.explain.recording.steps import LABEL, Assignment, CallMessage, NodeStep, StepKind
from kvlab.explain.recording.value_snapshots import MISSING, is_stored
from kvlab.explain.text import times
from kvlab.explain.text.executions import AGE_SHOWN_FROM_MS
from kvlab.explain.text.violations import key_text
from kvlab.explain.text.words import name_of, short, spelled


@dataclass
class _Passage:
    """The sentences of the story that have one time."""

    event: Event
    text: str = ""
    is_needed: bool = True
    request: Request | None = None
    has_the_answer: bool = False
    changes: list[Assignment] = field(default_factory=list)

    @property
    def ms(self) -> float:
        return self.event.ms if self.text else self.changes[0].step.ms


def steps_of(run: EventList) -> Iterator[RunStep]:
    for event in run.events:
        changes = _about_changes(event.changes, run.selection)
        text = " ".join([sentence_of(event), *changes, *_about_unchanged_copies(event)])
        executions = filter(None, [event.stop.place.execution, *(change.by for change in event.changes)])
        lines = dict.fromkeys(execution.statement.line for execution in executions)
        changed = dict.fromkeys(name_of(change.variable) for change in event.changes)
        yield RunStep(event.ms, text, event.node, tuple(lines), tuple(changed))


def story_of(run: EventList) -> Iterator[SceneEvent]:
    story = _Story(run.selection)
    for event in run.events:
        story.add(event)
        if event.is_wrong:
            break
    for passage in sorted(story.passages, key=lambda passage: passage.ms):
        changes = [*_about_changes(passage.changes, run.selection, passage.request)]
        if passage.request and passage.has_the_answer and _changes_nothing(passage.request, run.selection):
            changes.append("No server changes its value.")
        text = " ".join([passage.text or _cause_of(passage.changes), *changes]).strip()
        yield SceneEvent(passage.ms, passage.event.stop.order.step + 1, text, 0 if passage.is_needed else 1)


class _Story:
    def __init__(self, selection: Selection) -> None:
        self._selection = selection
        self.passages: list[_Passage] = []
        self._open: _Passage | None = None  # it may still get an answer, or copies

    def add(self, event: Event) -> None:
        request, is_needed = event.request, event.request in self._selection.in_the_headline
        match event.kind:
            case EventKind.REQUEST if request is not None:
                error = answer_of(request) if request.is_abandoned else ""
                self._begin(_Passage(event, f"{event.label} at {event.node}{error}.", is_needed, request))
            case EventKind.REPLY if request is not None and not request.is_abandoned:
                self._add_answer(event, request, is_needed)
            case EventKind.MESSAGE if request is not None and is_needed and not request.is_a_read:
                waiting = [one.node for one in event.receivers if one.fate is Fate.IN_FLIGHT]
                if waiting and request is not self._selection.wrong:  # the run ends with that one
                    message = f"{event.node}'s {event.label}"
                    text = f"{message} doesn't reach {listed(waiting, 'or')} before the failure."
                    self.passages.append(_Passage(event, text))
            case EventKind.ANSWER if event.is_in_the_story:
                text = f"On {event.node}, {event.label}."
                if all(passage.text != text for passage in self.passages):
                    self.passages.append(_Passage(event, text, is_needed=False))
            case EventKind.FAULT if event.is_a_loss:
                self.passages.append(_Passage(event, sentence_of(event)))
            case EventKind.FAULT:
                self._begin(_Passage(event, sentence_of(event)))
            case EventKind.GAP | EventKind.VERDICT if event.is_in_the_story:
                self._begin(_Passage(event, sentence_of(event)))
        if not self._selection.knows_the_copies:
            return
        for change in event.changes:
            if change.variable.place == "store" or change.variable == LABEL:
                self._passage_for(change, event).changes.append(change)

    def _begin(self, passage: _Passage) -> _Passage:
        self.passages.append(passage)
        self._open = passage
        return passage

    def _add_answer(self, event: Event, request: Request, is_needed: bool) -> None:
        if self._open is not None and self._open.request is request and not request.is_late:
            self._open.has_the_answer = True
            self._open.text = f"{self._open.text.removesuffix('.')}{answer_of(request)}."
        else:
            value = request.started.value
            of = "" if value is None else f" for {spelled([value])}"
            self._begin(
                _Passage(
                    event, f"{event.label} from {event.node}{of}.", is_needed, request, has_the_answer=True
                )
            )

    def _passage_for(self, change: Assignment, event: Event) -> _Passage:
        """A change belongs to its request or its restart, if it follows at once. Equal ones are told once."""
        last, step = self._open, change.step
        if last is not None and step.ms - last.ms < AT_ONCE_MS:
            is_its_request = last.request is not None and last.request is self._selection.request_of(step)
            is_its_restart = step.is_start and last.event.kind is EventKind.FAULT
            is_alike = not last.text and last.changes[0].new == change.new
            is_again = any(
                (one.step.node, one.variable) == (step.node, change.variable) for one in last.changes
            )
            if (is_its_request or is_its_restart or is_alike) and not is_again:
                return last
        return self._begin(_Passage(event, is_needed=step.kind is StepKind.ROT))


def _changes_nothing(request: Request, selection: Selection) -> bool:
    """Return whether a write gets its ok, and no copy of the key changes from its start on."""
    is_a_write = request.is_ok and not request.is_a_read and request.key == selection.key
    return is_a_write and selection.keeps_its_copies(request.start.ms - MARGIN_MS, math.inf)


def _about_unchanged_copies(event: Event) -> Iterator[str]:
    nodes: dict[str, list[str]] = defaultdict(list)
    for copy in event.copies:
        if not copy.is_change:
            nodes[listed(copy.text.split("\n"))].append(copy.node)
    for text, those in nodes.items():
        yield f"{listed(sorted(those))} {'have' if len(those) > 1 else 'has'} {text} in `store`."


def _cause_of(changes: Sequence[Assignment]) -> str:
    """Say what has led to the first of these changes, if that's a new copy."""
    step = changes[0].step
    if step.kind is StepKind.ROT:
        return f"{step.node} has a bad disk."
    message = step.trigger if step.earlier is None else _awaited_answer(step)
    if message is None or changes[0].variable == LABEL or (sender := message.step).node == step.node:
        return ""
    what = f"the answer to `{message.method}`" if message.question else f"`{step.method}`"
    again = " again" if step.is_repeat else ""
    late = (
        f", sent {times.spoken(step.ms - sender.ms)} ago" if step.ms - sender.ms >= AGE_SHOWN_FROM_MS else ""
    )
    return f"{step.node} gets {what} from {sender.node}{again}{late}."


def _awaited_answer(step: NodeStep) -> CallMessage | None:
    """Return the answer with which a method goes on, if it has asked only one node."""
    question = step.calls[0] if step.calls else None
    return question.answers.get(question.asked[0]) if question and len(question.asked) == 1 else None


def _about_changes(
    changes: Iterable[Assignment], selection: Selection, request: Request | None = None
) -> Iterator[str]:
    """Servers that do the same share a sentence."""
    nodes: dict[tuple[str, str], set[str]] = defaultdict(set)
    for change in changes:
        nodes[_verb_and_object(change, selection, request)].add(change.step.node)
    if len(selection.record.watches) == 1:  # there, it goes without saying
        nodes.pop(("store", "it"), None)
    for (verb, what), those in nodes.items():
        yield f"{listed(sorted(those))} {verb}{'' if len(those) > 1 else 's'} {what}."


def _verb_and_object(change: Assignment, selection: Selection, request: Request | None) -> tuple[str, str]:
    place, name = change.variable
    if change.variable == LABEL:
        return "show", short(change.new)
    if place != "store":
        return "set", f"{name_of(change.variable)} to {short(change.new)}"
    if change.new is MISSING:
        return "lose" if change.step.is_start else "delete", name_of(change.variable)
    values = change.new if isinstance(change.new, tuple) else (change.new,)
    written = request.started.value if request is not None and request.key == name else None
    if written is not None and values == (text_of(written),):
        what = "it"
    else:
        what = (listed(map(short, values)) if values else "no value") + (
            "" if name == selection.key else f" in {key_text(name)}"
        )
    lacking = sorted(selection.lacking) if name == selection.key else []
    lost = [short(one) for one in lacking if is_stored(one, change.old) and one not in values]
    return "store", f"{what} in place of {listed(lost)}" if lost else what
