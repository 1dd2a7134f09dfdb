"""Choose the events of a recorded run, and draw the board's picture for each.

Each event is a moment of the run's timeline (explain/timeline.py).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from kvlab.course.verdict import Check
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.counterexample import Counterexample
from kvlab.explain.recording.steps import NodeStep, StepOrder, StepPhase
from kvlab.explain.rules import outcome
from kvlab.explain.text import times
from kvlab.explain.timeline import Entry, Position, end_of, start_of, timeline_of
from kvlab.explain.violation import Crash
from kvlab.facts.message_labels import shown
from kvlab.game.level import Level
from kvlab.game.own_code.client_history import Customers
from kvlab.game.own_code.node_state import Moment, NodeState
from kvlab.game.own_code.playback import Ending, Playback
from kvlab.game.own_code.recorded_run import RecordedRun, Result
from kvlab.game.own_code.server_cards import Cards
from kvlab.game.view_model import Card, Code, Offer, Picture, Ran, View
from kvlab.text.cells import without_controls

STEPS_MAX = 15
FAILS = "The check that fails"
GAP = "(Some steps are left out.)"
ANOTHER_WAY = Ending(
    "This time, the run went another way.", "Does your code loop over a set? Check it again.", outcome=""
)
PASSES = Ending("This run passes.", "All went as its scenario expects.", outcome="")
SURVIVED = Ending("Your code survives this day.", "All went as the check expects.", outcome="win")


class RunEvent(NamedTuple):
    position: Position
    text: str
    ran: Ran | None = None
    step: NodeStep | None = None
    """The step of a node that the text is about."""
    follows_a_gap: bool = False


class Pictures:
    """Draws the board for any moment of a run. A case's `level` adds roles and variables."""

    def __init__(self, findings: Findings, level: Level | None) -> None:
        self.state = NodeState(findings.record)
        self._cards, self._customers = Cards(findings, level), Customers(findings)

    def at(self, moment: Moment, said: str, ran: Ran | None) -> Picture:
        cards = self._cards.at(moment.position, self.state.at(moment))
        return Picture(cards, self._customers.at(moment.position), said, ran)


def frame_for(check: Check | None, title: str, code: Code, banner: str, way_out: Offer) -> View:
    """Return what stays the same in each step. Without a `check`, the run is a scenario of its own."""
    run = "the run" if check is None else f"the check {check.name}"
    found = check.failure.counterexample if check and check.failure else None
    rule = (found and found.rule) or (check and check.rule)
    return View(
        title=title,
        goal=(rule or "Follow what your code does.").replace("`", ""),
        rule=f"These are the main steps of {run}.",
        phase="replay",
        picture=Picture((), (), ""),
        moves=0,
        par=0,
        code=code,
        whose=f"your {code.file}",
        banner=banner,
        offers=(way_out,),
    )


def events_of(run: RecordedRun) -> Iterator[RunEvent]:
    """Yield at most STEPS_MAX events, in the order of the run."""
    findings, end = run.findings, end_of(run.findings)
    ends_with_an_answer = findings.wrong is not None
    limit = STEPS_MAX if ends_with_an_answer else STEPS_MAX - 1
    has_begun = bool(findings.event_of_line) or findings.crash is not None
    if has_begun and not findings.record.is_partial:
        for entry in timeline_of(findings, limit):
            text, step = without_controls(entry.moment.text), entry.statements[0].step
            yield RunEvent(entry.position, text, _lines_of(entry), step, entry.follows_a_gap)
    if run.found is not None and isinstance(crash := run.found.violation, Crash):
        step = findings.last_step or next(reversed(findings.steps), None)
        node = crash.node or (step.node if step else "")
        text = f"{node or 'A server'} {'gets stuck' if crash.is_endless else 'crashes'}."
        if not crash.is_endless:
            text = next((one.text for one in outcome.crash(findings)), text)
        ran = Ran((crash.line,), node, crash.line) if crash.line else None
        yield RunEvent(end, without_controls(text), ran, step)
    elif not ends_with_an_answer:
        yield RunEvent(end, "The run ends here.")


def start_event(run: RecordedRun) -> RunEvent:
    """A crash may come before any line of the scenario has ended."""
    findings = run.findings
    position = start_of(findings) if findings.event_of_line else Position(0.0, StepOrder(-1), 0)
    return RunEvent(position, run.story)


def ending_of(run: RecordedRun) -> Ending:
    if run.result is Result.ANOTHER_WAY:
        return ANOTHER_WAY
    if run.result is Result.PASSES:
        return SURVIVED if run.is_a_check else PASSES
    return Ending(f"Your code fails {'this check' if run.is_a_check else 'in this run'}.", "", outcome="loss")


def film_of(run: RecordedRun, frame: View, level: Level | None) -> Playback:
    """Return the events as steps to watch."""
    pictures = _with_changes_marked([*_pictures(run, Pictures(run.findings, level))])
    if run.found is None:
        return Playback(frame, pictures, ending_of(run))
    pictures[-1] = _last_picture(pictures, run.findings, run.found)
    return Playback(frame, pictures, ending_of(run)._replace(text=_origin(run.findings, pictures)))


def _pictures(run: RecordedRun, pictures: Pictures) -> Iterator[Picture]:
    start, key = start_event(run), run.findings.key
    opening = start.text, f"The cards show {shown(key)}." if key else "", "You'll see only the main steps."
    first = pictures.at(pictures.state.moment_at(start.position), " ".join(filter(None, opening)), None)
    yield replace(first, customers=())
    told_ms = 0
    for event in events_of(run):
        ms = event.position.ms
        when = "" if round(ms) == told_ms else f"{times.at(ms, told_ms).capitalize()}: "
        said, told_ms = f"{GAP} {when}" if event.follows_a_gap else when, round(ms)
        yield pictures.at(pictures.state.moment_at(event.position), said + event.text, event.ran)


def _last_picture(pictures: Sequence[Picture], findings: Findings, found: Counterexample) -> Picture:
    """Let it point at the server that has crashed, or at the one that the check looks into."""
    last = replace(pictures[-1], broken=without_controls(found.headline))
    node = found.violation.node
    if isinstance(found.violation, Crash):
        servers = (
            replace(card, changed=True, trouble="error") if card.name == node else card
            for card in last.servers
        )
        return replace(last, servers=tuple(servers))
    if findings.wrong is not None or not node:
        return last
    lines = [one.ran.line for one in pictures if one.ran and one.ran.node == node]
    line = found.first_line.number if found.first_line else next(reversed(lines), 0)
    servers = (replace(card, changed=card.name == node) for card in last.servers)
    return replace(last, servers=tuple(servers), ran=Ran((line,), "", line) if line else None)


def _lines_of(entry: Entry) -> Ran | None:
    """Only a change cites a line that its node has certainly just run. An answer may cite that of a peer."""
    lines, first = entry.moment.lines, entry.statements[0]
    if not lines and first.step is not None and first.order.phase is StepPhase.ANSWER:
        lines = first.step.last_stack[-1:]
    return Ran(tuple(sorted(lines)), first.node if first.changes else "", lines[0]) if lines else None


def _with_changes_marked(pictures: Sequence[Picture]) -> list[Picture]:
    def marked(before: Card, card: Card) -> Card:
        return replace(card, changed=replace(card, inbox=()) != replace(before, inbox=()))

    return [
        replace(picture, servers=tuple(map(marked, before.servers, picture.servers)))
        for before, picture in zip([pictures[0], *pictures], pictures, strict=False)
    ]


def _origin(findings: Findings, pictures: Sequence[Picture]) -> str:
    """Say since which step the server's card has shown its wrong answer. "": it doesn't show that."""
    wrong = findings.wrong
    if wrong is None or wrong.kind != "get" or len(wrong.found) != 1 or findings.report.holds:
        return ""
    node, value, since = node_of(wrong), shown(wrong.found[0]), len(pictures)
    for picture in reversed(pictures):
        card = next(card for card in picture.servers if card.name == node)
        if value not in card.values and (card.decides is None or card.decides.words != value):
            break
        since -= 1
    return f"{node} has had {value} since step {since}." if since < len(pictures) - 1 else ""
