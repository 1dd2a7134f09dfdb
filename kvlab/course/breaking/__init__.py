"""Break: the reader writes a scenario that makes a stage break a promise.

The chapter says which promise. The scenario runs in the simulator, up to the first line that fails. Then the
checker looks for a proof in what the clients saw, and in what they read at the end.
"""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from kvlab.course.breaking.attempt import Attempt, refuse, settings_of
from kvlab.course.breaking.attempt import Became as Became
from kvlab.course.breaking.attempt import Broken as Broken
from kvlab.course.breaking.diagnostics import look_inside
from kvlab.course.exercise_interface import Exercise
from kvlab.course.pieces.loader import Chapter
from kvlab.course.verdict_text import Line, colored
from kvlab.fuzz.report import narrowed
from kvlab.script.commands import kind_of
from kvlab.script.parse import Scenario
from kvlab.script.run import config_of
from kvlab.settings import SETTINGS
from kvlab.text.wrapping import WIDTH_MAX, sentences, with_command, wrapped
from kvlab.world.sim import SimWorld


def objections(chapter: Chapter, scenario: Scenario) -> Iterator[str]:
    """Say why this scenario's cluster isn't that of the exercise."""
    if scenario.cluster.stage != chapter.number:
        yield f"it runs stage {scenario.cluster.stage}, but you want to break stage {chapter.number}"
        return
    has, asked = (
        SimWorld(config_of(scenario)).config,
        settings_of(chapter.breaks),
    )  # with what the stage fills in
    for setting in SETTINGS:
        must, got = asked.get(setting.field), getattr(has, setting.field)
        if must not in (None, got):
            its, wanted = (f"{setting.name}={kind_of(setting).write(value)}" for value in (got, must))
            yield f"its cluster has {its}, but it must have {wanted}"


def try_to_break(chapter: Chapter, scenario: Scenario) -> Broken:
    """Run the scenario and judge it. Raises UserError if it can't prove anything, or breaks a rule."""
    refuse(list(objections(chapter, scenario)))
    with Attempt(chapter.breaks, scenario) as attempt:
        attempt.run(scenario.lines)
        history, count = attempt.session.all_begun(), len(attempt.events)
        tried = replace(attempt.finish(), promise=chapter.breaks.guarantee)
        if tried.became is Became.BROKEN:
            return tried
        during, after = attempt.events[:count], attempt.events[count:]
        return replace(tried, inside=look_inside(attempt.world.config, history, during, after))


def report_lines(of: Exercise, tried: Broken, columns: int = WIDTH_MAX) -> Iterator[Line]:
    """Say whether the promise is broken, and show the proof or, if there is none, what happened inside."""
    promise = tried.promise
    match tried.became:
        case Became.BROKEN:
            said = f"{promise} is broken: {tried.sentence}"
        case Became.HELD:
            said = f"Not broken: in this run, the store keeps its promise ({promise})."
            if of.breaks:
                said += "\nChange your scenario until it doesn't. "
                said += "break.scenario says at the top what you may use."
        case Became.UNDECIDED:
            said = f"This run can't show whether {promise} is broken: {tried.sentence}."
        case Became.ASTRAY:
            said = f"Your scenario stops before it breaks {promise}: {tried.sentence}."
    broken = tried.became is Became.BROKEN
    yield from colored(sentences(said, columns), "green" if broken else "red")
    if broken:
        onward = "Your attack works on the starter." if of.needs_repair else "You have broken it."
        yield f"You won! {onward}", "green"
        yield from _proof_lines(tried, columns)
        return
    yield from _inside_lines(tried, columns)
    if of.has_level:
        yield "", ""
        is_the_second = of.has_second_level and of.breaks and promise == of.breaks.guarantee
        game = f"kvlab break {of.key} --play{' --second' if is_the_second else ''}"
        yield from colored(with_command("To play it as a game, with tips:", game, columns))


def _inside_lines(tried: Broken, columns: int) -> Iterator[Line]:
    if tried.inside:
        yield "", ""
        yield "What happened:", ""
    for passage in tried.inside:
        yield from colored(wrapped(passage.title, "  ", "      ", columns), "bold")
        for sentence in passage.sentences:
            yield from colored(wrapped(sentence, "    ", "    ", columns))


def _proof_lines(tried: Broken, columns: int) -> Iterator[Line]:
    if tried.proof:
        yield "", ""
        yield "The proof:", ""
        for operation in tried.proof:
            yield from colored(wrapped(str(operation).strip(), "  ", "    ", columns))
    if tried.diagram:
        yield "", ""
        yield from ((line, "") for line in narrowed(tried.diagram, columns))
