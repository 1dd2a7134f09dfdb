"""Break: the reader writes a scenario that makes a stage break a promise.

The chapter says which promise. The scenario runs in the simulator, up to the first line that fails. Then the
checker looks for a proof in what the clients saw, and in what they read at the end.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from enum import StrEnum

import msgspec

from kvlab.check.history import Judgement, Operation, Verdict, known_to
from kvlab.check.siblings import all_siblings
from kvlab.check.writes import no_lost_writes
from kvlab.course.checking import rows
from kvlab.course.pieces import Break, Chapter
from kvlab.course.verdict_text import Line, colored
from kvlab.errors import Outcome, UserError
from kvlab.fuzz.report import drawn, narrowed
from kvlab.promises import SIBLINGS
from kvlab.script.commands import At, StartCluster, kind_of
from kvlab.script.guarantees import judge
from kvlab.script.parse import Problem, Scenario, ScriptError, parse_line
from kvlab.script.run import Report, config_of, run_scenario
from kvlab.script.session import ScriptSession
from kvlab.settings import SETTINGS
from kvlab.text.wrapping import WIDTH_MAX, sentences, wrapped
from kvlab.trace.events import AnyEvent
from kvlab.world.sim import SimWorld
from kvlab.world.world import NodeState

SETTLING = ("heal", "wait 10s")
"""What to do before the last reads. A value that is still in flight, or behind a cut, isn't lost."""

SEEN_MAX = 12
"""Operations to show if nothing was broken: the last ones."""


class Became(StrEnum):
    BROKEN = "broken"  # the promise is broken, as it should be
    HELD = "held"
    UNDECIDED = "undecided"
    ASTRAY = "astray"  # a line of the scenario fails, and that proves nothing


class Broken(msgspec.Struct, frozen=True):
    """The result of one scenario, and why."""

    became: Became
    sentence: str
    proof: Sequence[Operation] = ()
    """The operations that prove it. If nothing was broken, the last ones."""
    diagram: tuple[str, ...] = ()


def objections(chapter: Chapter, scenario: Scenario) -> Iterator[str]:
    """Find out why this scenario can't prove anything, before it runs."""
    breaks, quorums = chapter.breaks, {}
    if scenario.cluster.stage != chapter.number:
        yield f"it runs stage {scenario.cluster.stage}, but you want to break stage {chapter.number}"
        return
    if breaks.cluster:
        asked = parse_line(f"cluster stage={chapter.number} {breaks.cluster}")
        assert isinstance(asked, StartCluster)
        has = SimWorld(config_of(scenario)).config  # with what the stage fills in
        for setting in SETTINGS:
            must, got = asked.given.get(setting.field), getattr(has, setting.field)
            if must not in (None, got):
                its, wanted = (f"{setting.name}={kind_of(setting).write(value)}" for value in (got, must))
                yield f"its cluster has {its}, but it must have {wanted}"
        quorums = {name: asked.given[name] for name in ("r", "w") if name in asked.given}
    for line in scenario.lines:
        command = line.command.command if isinstance(line.command, At) else line.command
        word = str(command).split(maxsplit=1)[0]
        if word in breaks.forbids:
            yield f"line {line.number}: this exercise doesn't allow `{word}`"
        for name, least in quorums.items():
            if (value := getattr(command, name, None)) is not None and value < least:
                yield f"line {line.number}: leave out {name}={value}. It must be at least {least}"


def try_to_break(chapter: Chapter, scenario: Scenario) -> Broken:
    """Run the scenario and judge it. Raises UserError if it can't prove anything."""
    problems = list(objections(chapter, scenario))
    if problems:
        raise UserError(". ".join(problems))
    breaks = chapter.breaks
    noted: list[AnyEvent] = []
    world = SimWorld(config_of(scenario))
    world.watch(noted.append)

    async def main() -> tuple[Report, Judgement]:
        async with world:
            report = await run_scenario(scenario, world)
            judgement = _proven_by_a_read(breaks, report.history)
            if judgement is None:
                _require_a_node(world, scenario, report)
                session = ScriptSession(world)
                session.history = list(report.history)
                for line in ("wait 1ms",) if breaks.by_reading else SETTLING:
                    await session.do(parse_line(line))
                judgement = await judge(session, breaks.guarantee)  # from what the clients read now
            return report, judgement

    report, judgement = world.run(main())
    last = report.history[-SEEN_MAX:]
    if judgement.verdict is Verdict.ILLEGAL:
        diagram = drawn(rows(noted, [operation.start_ms for operation in judgement.witness]))
        return Broken(Became.BROKEN, judgement.sentence, judgement.witness or last, tuple(diagram))
    if (failure := report.failure) is not None:
        sentence = f"line {failure.line} expects {failure.expected}, but finds {failure.found}"
        return Broken(Became.ASTRAY, sentence, last)
    became = Became.UNDECIDED if judgement.verdict is Verdict.UNDECIDED else Became.HELD
    return Broken(became, judgement.sentence, last)


def report_lines(chapter: Chapter, tried: Broken, columns: int = WIDTH_MAX) -> Iterator[Line]:
    """Say whether the promise is broken, and show the proof or, if there is none, what the clients saw."""
    promise = chapter.breaks.guarantee
    match tried.became:
        case Became.BROKEN:
            said = f"{promise} is broken: {tried.sentence}"
        case Became.HELD:
            said = (
                f"Not broken: in this run, the store keeps its promise ({promise}).\n"
                "Change your scenario until it doesn't. break.scenario says at the top what you may use."
            )
        case Became.UNDECIDED:
            said = f"This run can't show whether {promise} is broken: {tried.sentence}."
        case Became.ASTRAY:
            said = f"Your scenario stops before it breaks {promise}: {tried.sentence}."
    broken = tried.became is Became.BROKEN
    yield from colored(sentences(said, columns), "green" if broken else "red")
    if broken:
        yield "You won! The exercise is solved.", "green"
    if tried.proof:
        yield "", ""
        yield "The proof:" if broken else "What your clients did and saw:", ""
        for operation in tried.proof:
            yield from colored(wrapped(str(operation).strip(), "  ", "    ", columns))
    if tried.diagram:
        yield "", ""
        yield from ((line, "") for line in narrowed(tried.diagram, columns))


def _proven_by_a_read(breaks: Break, history: Sequence[Operation]) -> Judgement | None:
    """Look for a read that proves it, if one is enough. None: there's no such read."""
    check = all_siblings if breaks.guarantee == SIBLINGS else no_lost_writes
    for read in history if breaks.by_reading else ():
        if read.kind == "get" and read.outcome is Outcome.OK:
            judgement = check(known_to(read, history), {read.key: read})
            if judgement.verdict is Verdict.ILLEGAL:
                return judgement
    return None


def _require_a_node(world: SimWorld, scenario: Scenario, report: Report) -> None:
    """Refuse a scenario that leaves no node up for the last reads. Raises ScriptError at the last line."""
    if world.up():
        return
    node, info = next(iter(world.nodes.items()))
    back = "resume" if info.state is NodeState.PAUSED else "restart"
    last = next(line for line in scenario.lines if line.number == report.steps[-1].line)
    said = f"kvlab reads each key after your last line, but no node is up. Add `{back} {node}` at the end"
    raise ScriptError(scenario.name, [Problem(last.number, last.text, 0, len(last.text), said)])
