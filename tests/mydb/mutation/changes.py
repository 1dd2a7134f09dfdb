"""Name a situation and a change of one line, for a test."""

from kvlab.course.mydb.mutation.mutants import Mutant
from kvlab.course.mydb.mutation.situations import SITUATIONS

NAMED = {one.steps.__name__: one for one in SITUATIONS}


def mutant_of(text, old, new):
    (line,) = [number for number, row in enumerate(text.split("\n"), 1) if old in row]
    return Mutant(line, old, new)
