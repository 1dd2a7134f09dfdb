"""Compare a mutant's run with that of the unchanged file, and say why it gives its answer."""

from __future__ import annotations

from typing import NamedTuple

from kvlab.course.mydb.mutation.mutants import Mutant
from kvlab.course.mydb.mutation.reason.answer_origin import answering_lines, way_to_the_answer
from kvlab.course.mydb.mutation.reason.effects import EITHER_WAY
from kvlab.course.mydb.mutation.reason.first_difference import first_difference
from kvlab.course.mydb.mutation.reason.propagation import Comparison
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory, record_story
from kvlab.course.mydb.mutation.reason.relevant_difference import relevant_differences
from kvlab.course.mydb.mutation.reason.same_outcome import same_outcome
from kvlab.course.mydb.mutation.reason.values import with_dots_named
from kvlab.course.mydb.mutation.runs import Runs
from kvlab.course.mydb.mutation.situations import Situation
from kvlab.course.mydb.mutation.story import Topic
from kvlab.explain.no_steps import NoSteps

WORDS_MAX = 220
"""A tutor has about a minute for a reason."""


class Reason(NamedTuple):
    steps: tuple[str, ...]
    is_complete: bool = False
    """It gets from the changed line to the answer, or shows why that line has no effect."""

    @property
    def is_good(self) -> bool:
        return self.is_complete and len(" ".join(self.steps).split()) <= WORDS_MAX


def reason_for(runs: Runs, mutant: Mutant, situation: Situation) -> Reason:
    """Return the steps from the changed line to the answer, or one sentence on why there are none."""
    try:
        changed = _recorded(runs, mutant, situation)
        usual = changed if isinstance(changed, NoSteps) else _recorded(runs, None, situation)
        if isinstance(changed, RecordedStory) and isinstance(usual, RecordedStory):
            return _compared(changed, usual, mutant.line)
        problem = usual
    except Exception as error:  # the answer is certain, and must not get lost
        problem = NoSteps.after(error)
    assert isinstance(problem, NoSteps)
    return Reason((f"The reason is missing: {problem.reason}",))


def _compared(changed: RecordedStory, usual: RecordedStory, line: int) -> Reason:
    first = first_difference(changed, usual, line)
    runs = Comparison(changed, usual, first.at if first else None)
    is_harmless = changed.played.ending.answer == usual.played.ending.answer
    if first is None:
        change = same_outcome(runs, line) if is_harmless else []
        is_complete = bool(change)
    else:
        relevant = [] if is_harmless else relevant_differences(runs, answering_lines(runs), line)
        told = relevant or [first]
        change, is_complete = [one.words for one in told], bool(relevant)
        runs = runs._replace(first=told[-1].at, told=" ".join(change))
    steps = [*filter(None, way_to_the_answer(runs, change))]
    if steps and steps[0].startswith(EITHER_WAY):  # the reader hasn't heard of two ways yet
        steps[0] = "With or without the change" + steps[0].removeprefix(EITHER_WAY)
    return Reason(tuple(with_dots_named(steps, (changed, usual))), is_complete)


def _recorded(runs: Runs, mutant: Mutant | None, situation: Situation) -> RecordedStory | NoSteps:
    played = runs.played(mutant, situation)
    assert played is not None
    passes = played.ending.answer == situation.usual or played.ending.topic is Topic.TRAFFIC
    return record_story(played, runs.file_of(mutant), passes=passes)
