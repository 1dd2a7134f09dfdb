"""Play back a check on the board: a failed run, or a fault scenario that the code has survived.

The run is recorded as for an explanation. Each frame is a moment of its timeline (explain/timeline.py).
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from kvlab.course.verdict import Check, Failure, PieceVerdict
from kvlab.errors import UserError
from kvlab.explain.analysis.contradiction import node_of
from kvlab.explain.analysis.failure_facts import Findings
from kvlab.explain.explanation import NoSteps
from kvlab.explain.pipeline import replay_of
from kvlab.explain.recording.replay import Replay
from kvlab.explain.recording.steps import StepPhase
from kvlab.explain.text import times
from kvlab.explain.text.headline import headline_of
from kvlab.explain.timeline import Entry, end_of, start_of, timeline_of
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

STEPS_MAX = 15
FAILS = "The check that fails"
GAP = "(Some steps are left out.)"
ANOTHER_WAY = Ending(
    "This time, the run went another way.",
    "Have you changed your file since the check? Or does your code loop over a set? Check it again.",
    outcome="",
)
SURVIVED = Ending("Your code survives this day.", "All went as the check expects.", outcome="win")


def can_be_played(check: Check | None) -> bool:
    """Return whether this check has a run to watch. An error or an endless loop only has a line to fix."""
    return check is not None and (check.has_a_run or (check.passed and bool(check.scenario)))


def check_to_play(verdict: PieceVerdict) -> Check | None:
    """Return the first failure, if it has a run. If all checks pass, return the bad day, if there is one."""
    return next(filter(can_be_played, verdict.checks if verdict.passed else [verdict.first]), None)


def has_a_failing_line(check: Check) -> bool:
    """Return whether the check's scenario alone shows its outcome."""
    return check.has_a_run and isinstance(_scenario_of(check).commands[-1], Expect | WaitUntil | CheckLine)


def film_of_check(
    check: Check, file: Path, frame: View, starter: str, level: Level | None = None
) -> Playback:
    """Run the check's scenario on this file, whichever one it names. Raises KvlabError."""
    if not can_be_played(check):
        raise UserError("This check has no run to watch")
    scenario = _scenario_of(check)
    must_fail = has_a_failing_line(check)
    # Otherwise a failed check has measured something. It's explained if that is how long a customer waits.
    is_slow = not must_fail and check.failure is not None and check.failure.explanation is not None
    config = StartCluster(str(file), scenario.cluster.given).config()
    replay = replay_of(scenario, config, passed=is_slow, follow=None if is_slow else _key_of(check, scenario))
    if not isinstance(replay, Replay) or replay.crash:
        reason = (
            "your file has an error now. Check it again."
            if not isinstance(replay, NoSteps)
            else replay.reason
        )
        raise UserError(f"kvlab can't show this run: {reason}")
    findings = Findings(replay, "" if check.passed else starter)  # only a failure needs your new variables
    pictures = _with_changes_marked([*_pictures(findings, level)])
    if replay.report.holds == must_fail:
        ending = ANOTHER_WAY
    elif check.failure is None:
        ending = SURVIVED
    else:
        pictures[0] = replace(pictures[0], said=_background(check.failure, scenario) + pictures[0].said)
        pictures[-1] = replace(pictures[-1], broken=_contradiction(findings, check.failure.got))
        if findings.wrong is None and isinstance(findings.condition, Sees | HeldIs | KeysAre):
            pictures[-1] = _ending_at(str(findings.condition.node), pictures)
        text = f"Expected: {check.failure.expected}. {_origin(findings, pictures)}"
        ending = Ending("Your code fails this check.", text.strip(), outcome="loss")
    return Playback(frame, pictures, ending)


def frame_for(check: Check, title: str, code: Code, banner: str, way_out: Offer) -> View:
    """Return what stays the same in each step."""
    return View(
        title=title,
        goal=check.rule.replace("`", ""),
        rule=f"These are the main steps of the check {check.name}.",
        phase="replay",
        picture=Picture((), (), ""),
        moves=0,
        par=0,
        code=code,
        whose=f"your {code.file}",
        banner=banner,
        offers=(way_out,),
    )


def _scenario_of(check: Check) -> Scenario:
    """A failure's scenario begins with a `say` that gives away its end. Leave that one out."""
    if check.failure is None:
        return parse(check.scenario, "the check")
    scenario = parse(check.failure.scenario, "the check")
    cluster, first, *rest = scenario.lines
    return replace(scenario, lines=(cluster, *rest)) if rest and isinstance(first.command, Say) else scenario


def _key_of(check: Check, scenario: Scenario) -> bytes:
    """Return the key to show if no line fails: one that the complaint names, or else the most used one."""
    parts = (getattr(one, "command", getattr(one, "condition", one)) for one in scenario.commands)
    used = Counter(key for part in parts if (key := getattr(part, "key", b"")))
    named = re.findall(r"[\w:-]*\w", check.failure.got) if check.failure else []
    return max(used, key=lambda key: (shown(key) in named, used[key]), default=b"")


def _pictures(findings: Findings, level: Level | None) -> Iterator[Picture]:
    cards, customers = Cards(findings, level), Customers(findings)
    subject = f"The cards show {shown(findings.key)}. " if findings.key else ""
    yield Picture(cards.at(start_of(findings)), (), f"{subject}You'll see only the main steps of this run.")
    told_ms, end = 0, end_of(findings)
    ends_with_an_answer = findings.wrong is not None
    for entry in timeline_of(findings, STEPS_MAX if ends_with_an_answer else STEPS_MAX - 1):
        said = _when(entry.moment.at_ms, told_ms) + without_controls(entry.moment.text)
        said, told_ms = f"{GAP} {said}" if entry.follows_a_gap else said, round(entry.moment.at_ms)
        yield Picture(cards.at(entry.position), customers.at(entry.position), said, _lines_of(entry))
    if not ends_with_an_answer:
        yield Picture(
            cards.at(end), customers.at(end), f"{_when(end.ms, told_ms)}The check looks at the result."
        )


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
