"""Play back a design's run on the board: one that fails, or a fault scenario that the code has survived.

The run is recorded as for an explanation. Each frame is a moment of its timeline (explain/timeline.py).
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.errors import UserError
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.explanation import NoSteps
from kvlab.explain.pipeline import replay_of
from kvlab.explain.recording.replay import Replay
from kvlab.explain.recording.steps import StepOrder, StepPhase
from kvlab.explain.rules import outcome
from kvlab.explain.text import times
from kvlab.explain.text.headline import headline_of
from kvlab.explain.timeline import Entry, Position, end_of, start_of, timeline_of
from kvlab.facts.message_labels import shown
from kvlab.game.level import Level
from kvlab.game.own_code.client_history import Customers
from kvlab.game.own_code.playback import Ending, Playback
from kvlab.game.own_code.server_cards import Cards
from kvlab.game.view_model import Card, Code, Offer, Picture, Ran, View
from kvlab.script.commands import Check as CheckLine
from kvlab.script.commands import Expect, Say, StartCluster, WaitUntil
from kvlab.script.conditions import GetIs, HeldIs, KeysAre, Sees
from kvlab.script.parse import Scenario, parse
from kvlab.text.cells import without_controls
from kvlab.trace import events

STEPS_MAX = 15
FAILS = "The check that fails"
CANT_SHOW = "kvlab can't show this run"
HAS_AN_ERROR = "your file has an error now. Check it again."
NO_REPLAY = "it can't be replayed on your file as it is now."
GAP = "(Some steps are left out.)"
ANOTHER_WAY = Ending(
    "This time, the run went another way.",
    "Have you changed your file since the check? Or does your code loop over a set? Check it again.",
    outcome="",
)
PASSES_NOW = Ending(
    "This time, the run passes.",
    "Have you changed your file since it failed? Or does your code loop over a set?",
    outcome="",
)
CRASHED = Ending("Your code raises an error.", "", outcome="loss")
SURVIVED = Ending("Your code survives this day.", "All went as the check expects.", outcome="win")


def can_be_played(check: Check | None) -> bool:
    """Return whether this check has a run to watch. An endless loop only has a line to fix."""
    return check is not None and (check.has_a_run or (check.passed and bool(check.scenario)))


def check_to_play(verdict: PieceVerdict) -> Check | None:
    """Return the first failure, if it has a run. If all checks pass, return the bad day, if there is one."""
    return next(filter(can_be_played, verdict.checks if verdict.passed else [verdict.first]), None)


def shows_its_failure(check: Check) -> bool:
    """Return whether the check's scenario alone shows that it fails, by a crash or a failing line."""
    if not check.has_a_run:
        return False
    last = _scenario_of(check).commands[-1]
    return check.outcome is CheckOutcome.RAISED or isinstance(last, Expect | WaitUntil | CheckLine)


def film_of_check(
    check: Check, file: Path, frame: View, starter: str, level: Level | None = None
) -> Playback:
    """Run the check's scenario on this file, whichever one it names. Raises KvlabError."""
    if not can_be_played(check):
        raise UserError("This check has no run to watch")
    scenario = _scenario_of(check)
    must_fail = shows_its_failure(check)
    # Otherwise a failed check has measured something. It's explained if that is how long a customer waits.
    is_slow = not must_fail and check.failure is not None and check.failure.explanation is not None
    replay = _replay(scenario, file, passed=is_slow, follow=None if is_slow else _key_of(check, scenario))
    must_crash = check.outcome is CheckOutcome.RAISED
    if replay.crash and not must_crash:
        raise UserError(f"{CANT_SHOW}: {HAS_AN_ERROR}")
    findings = Findings(replay, "" if check.passed else starter)  # only a failure needs your new variables
    pictures = _with_changes_marked([*_pictures(findings, level)])
    if _has_failed(findings) != must_fail or bool(replay.crash) != must_crash:
        return Playback(frame, pictures, ANOTHER_WAY)
    if check.failure is None:
        return Playback(frame, pictures, SURVIVED)
    pictures[0] = replace(pictures[0], said=_background(check.failure, scenario) + pictures[0].said)
    if replay.crash:
        return _ending_in_a_crash(frame, pictures, findings)
    pictures[-1] = _last_picture(pictures, findings, _contradiction(findings, check.failure.got))
    text = f"Expected: {check.failure.expected}. {_origin(findings, pictures)}"
    return Playback(frame, pictures, Ending("Your code fails this check.", text.strip(), outcome="loss"))


def film_of_scenario(scenario: Scenario, file: Path, frame: View) -> Playback:
    """Run a scenario that has failed on this file, up to its first failure. Raises KvlabError."""
    replay = _replay(scenario, file, passed=False, follow=_most_used_key(scenario))
    findings = Findings(replay)
    pictures = _with_changes_marked([*_pictures(findings, None)])
    if not _has_failed(findings):
        for _, died in findings.events(events.NodeDied):  # that fails a run, although no line does
            raise UserError(f"{CANT_SHOW}: {died.node} has stopped: {died.why}")
        return Playback(frame, pictures, PASSES_NOW)
    if replay.crash:
        return _ending_in_a_crash(frame, pictures, findings)
    pictures[-1] = _last_picture(pictures, findings, headline_of(findings))
    ending = Ending("Your code fails in this run.", _origin(findings, pictures), outcome="loss")
    return Playback(frame, pictures, ending)


def frame_for(check: Check | None, title: str, code: Code, banner: str, way_out: Offer) -> View:
    """Return what stays the same in each step. Without a `check`, the run is a scenario of its own."""
    run = "the run that fails" if check is None else f"the check {check.name}"
    return View(
        title=title,
        goal="Find the step at which it goes wrong." if check is None else check.rule.replace("`", ""),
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


def _replay(scenario: Scenario, file: Path, *, passed: bool, follow: bytes | None) -> Replay:
    config = StartCluster(str(file), scenario.cluster.given).config()
    replay = replay_of(scenario, config, passed=passed, follow=follow)
    if not isinstance(replay, Replay):
        raise UserError(f"{CANT_SHOW}: {replay.reason if isinstance(replay, NoSteps) else NO_REPLAY}")
    return replay


def _has_failed(findings: Findings) -> bool:
    return findings.crash is not None or not findings.report.holds


def _last_picture(pictures: Sequence[Picture], findings: Findings, broken: str) -> Picture:
    if findings.wrong is None and isinstance(findings.condition, Sees | HeldIs | KeysAre):
        return replace(_ending_at(str(findings.condition.node), pictures), broken=broken)
    return replace(pictures[-1], broken=broken)


def _ending_in_a_crash(frame: View, pictures: Sequence[Picture], findings: Findings) -> Playback:
    """Let the last picture point at the node that has raised the error, and at the line."""
    assert findings.crash is not None
    (_, fault), last = findings.crash, pictures[-1]
    servers = tuple(
        replace(card, changed=True, trouble="error") if card.name == fault.node else card
        for card in last.servers
    )
    ran = Ran((fault.line,), fault.node, fault.line) if fault.line else None
    last = replace(last, servers=servers, ran=ran, broken=without_controls(headline_of(findings)))
    return Playback(frame, [*pictures[:-1], last], CRASHED)


def _scenario_of(check: Check) -> Scenario:
    """A failure's scenario begins with a `say` that gives away its end. Leave that one out."""
    if check.failure is None:
        return parse(check.scenario, "the check")
    scenario = parse(check.failure.scenario, "the check")
    cluster, first, *rest = scenario.lines
    return replace(scenario, lines=(cluster, *rest)) if rest and isinstance(first.command, Say) else scenario


def _key_of(check: Check, scenario: Scenario) -> bytes:
    """Return the key to show if no line fails: one that the complaint names, or else the most used one."""
    named = re.findall(r"[\w:-]*\w", check.failure.got) if check.failure else []
    return _most_used_key(scenario, named)


def _most_used_key(scenario: Scenario, preferred: Collection[str] = ()) -> bytes:
    parts = (getattr(one, "command", getattr(one, "condition", one)) for one in scenario.commands)
    used = Counter(key for part in parts if (key := getattr(part, "key", b"")))
    return max(used, key=lambda key: (shown(key) in preferred, used[key]), default=b"")


def _pictures(findings: Findings, level: Level | None) -> Iterator[Picture]:
    cards, customers = Cards(findings, level), Customers(findings)
    subject = f"The cards show {shown(findings.key)}. " if findings.key else ""
    yield Picture(cards.at(_start_of(findings)), (), f"{subject}You'll see only the main steps of this run.")
    told_ms, end = 0, end_of(findings)
    ends_with_an_answer = findings.wrong is not None
    for entry in timeline_of(findings, STEPS_MAX if ends_with_an_answer else STEPS_MAX - 1):
        said = _when(entry.moment.at_ms, told_ms) + without_controls(entry.moment.text)
        said, told_ms = f"{GAP} {said}" if entry.follows_a_gap else said, round(entry.moment.at_ms)
        yield Picture(cards.at(entry.position), customers.at(entry.position), said, _lines_of(entry))
    if findings.crash is not None:
        fault = findings.crash[1]
        said = next((one.text for one in outcome.crash(findings)), f"{fault.node} crashes.")
        yield Picture(cards.at(end), customers.at(end), _when(fault.at_ms, told_ms) + without_controls(said))
    elif not ends_with_an_answer:
        yield Picture(
            cards.at(end), customers.at(end), f"{_when(end.ms, told_ms)}The check looks at the result."
        )


def _start_of(findings: Findings) -> Position:
    """A crash may come before any line of the scenario has ended."""
    return start_of(findings) if findings.event_of_line else Position(0.0, StepOrder(-1), 0)


def _when(ms: float, told_ms: int) -> str:
    return "" if round(ms) == told_ms else f"{times.at(ms, told_ms).capitalize()}: "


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


def _ending_at(node: str, pictures: Sequence[Picture]) -> Picture:
    """Let the last picture point at the server that the check looks into, and at its last change."""
    lines = [replace(one.ran, node="") for one in pictures if one.ran and one.ran.node == node]
    servers = tuple(replace(card, changed=card.name == node) for card in pictures[-1].servers)
    return replace(pictures[-1], servers=servers, ran=lines[-1] if lines else None)


def _background(failure: Failure, scenario: Scenario) -> str:
    """Return what the reader must know of the check, as far as its last `say` line doesn't tell it."""
    story = [command.text for command in scenario.commands if isinstance(command, Say)]
    rest = failure.why.removesuffix(story[-1].removesuffix(".") if story else "").strip(" .")
    return f"{rest[0].upper()}{rest[1:]}. " if rest and failure.needs_why else ""


def _contradiction(findings: Findings, got: str) -> str:
    """The headline is best for what the clients saw. For anything else, a check may have its own words."""
    failure = findings.report.failure
    is_one_value = isinstance(findings.condition, GetIs) and len(findings.condition.values) < 2
    if failure and (findings.condition is None or is_one_value or got == failure.found):
        return headline_of(findings)
    return got.partition("\n")[0].rstrip(".") + "."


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
