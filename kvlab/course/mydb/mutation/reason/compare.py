"""Compare a mutant's run with that of the unchanged file, and say why it gives its answer."""

from __future__ import annotations

from kvlab.course.mydb.mutation.mutants import Mutant
from kvlab.course.mydb.mutation.reason.answer_origin import way_to_the_answer
from kvlab.course.mydb.mutation.reason.first_difference import first_difference
from kvlab.course.mydb.mutation.reason.propagation import Comparison
from kvlab.course.mydb.mutation.reason.recorded_story import RecordedStory, record_story
from kvlab.course.mydb.mutation.runs import Runs
from kvlab.course.mydb.mutation.situations import Situation
from kvlab.course.mydb.mutation.story import Topic
from kvlab.explain.no_steps import NoSteps


def reason_for(runs: Runs, mutant: Mutant, situation: Situation) -> tuple[str, ...]:
    """Return the steps from the first difference to the answer, or one sentence on why there are none."""
    try:
        changed = _recorded(runs, mutant, situation)
        usual = changed if isinstance(changed, NoSteps) else _recorded(runs, None, situation)
        if isinstance(changed, RecordedStory) and isinstance(usual, RecordedStory):
            first = first_difference(changed, usual, mutant.line)
            return first.words, *filter(None, way_to_the_answer(Comparison(changed, usual, first.at)))
        problem = usual
    except Exception as error:  # the answer is certain, and must not get lost
        problem = NoSteps.after(error)
    assert isinstance(problem, NoSteps)
    return (f"The reason is missing: {problem.reason}",)


def _recorded(runs: Runs, mutant: Mutant | None, situation: Situation) -> RecordedStory | NoSteps:
    played = runs.played(mutant, situation)
    assert played is not None
    passes = played.ending.answer == situation.usual or played.ending.topic is Topic.TRAFFIC
    return record_story(played, runs.file_of(mutant), passes=passes)
