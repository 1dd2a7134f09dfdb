"""Find the milestone at which a file is stuck."""

from kvlab.course.engine.check_parts import Part
from kvlab.course.engine.run_checks import PartRunner
from kvlab.course.mydb.step import mydb
from kvlab.course.mydb.task import EARLIER
from kvlab.course.verdict import CheckOutcome


def scripted(step):
    """Return the step's own milestones: not the earlier chapters and the fuzzer, which take seconds."""
    of = mydb(step)
    return [one for one in of.milestones if one.name != EARLIER and of.check_of(one).trial != "random"]


def milestone_results(step, text, folder):
    """Run this text through them in order, and yield each result. A milestone only runs when it's needed."""
    of = mydb(step)
    (piece := folder / of.piece).write_text(text, encoding="utf-8")
    runner = PartRunner(of, piece, seed=1)
    for milestone in scripted(step):
        result = runner.run(Part(milestone.check, milestone.name, milestone.rule))
        assert result.outcome is not CheckOutcome.OURS, result.failure.got
        yield result


def first_failure(step, text, folder):
    """Return the name of the first of them that this text fails, or None."""
    return next((one.milestone for one in milestone_results(step, text, folder) if not one.passed), None)


def replaced(text, edits):
    for old, new in edits.items():
        assert old in text, old
        text = text.replace(old, new)
    return text
