"""Read the files in students/.

Each has a student's chapter 5, and then their edits for each milestone at which they were stuck. A line
`=== MILESTONE` begins those, in the format of tests/helpers/variants.py.
"""

from pathlib import Path

from tests.helpers.variants import patched

STUDENTS = Path(__file__).with_name("students")


def steps_of(student):
    """Yield each milestone at which the student wrote code, with their file before and after."""
    _, chapter_5, *steps = (STUDENTS / f"{student}.txt").read_text(encoding="utf-8").split("\n=== ")
    before = chapter_5.partition("\n")[2] + "\n"
    for step in steps:
        milestone, *hunks = step.split("\n@@\n")
        after = patched(before, hunks)
        yield milestone, before, after
        before = after
