"""Our files of the chapters, under the names of the reader's, and wrong ones that differ by one edit."""

from kvlab.course.mydb.registry import SOLUTION_NAMES, STEPS
from kvlab.design.examples import example
from kvlab.design.loader import declared

READS_ONE = 5, "N, R, W = 3, 2, 2", "N, R, W = 3, 1, 2"
FORGETS_THE_CONTEXT = 6, "joined(context or NOTHING, ({}, [dot]))", "joined(NOTHING, ({}, [dot]))"
KEEPS_ONE_SIBLING = (
    6,
    "return dict(sorted(kept.items())), context",
    "return dict(sorted(kept.items())[-1:]), context",
)
INVENTS_A_VALUE = 5, "        return value\n", "        return value and 'v999'\n"
STORES_NOTHING = 5, "await self.ask(W,", "if False: await self.ask(W,"
WRONG = READS_ONE, FORGETS_THE_CONTEXT, KEEPS_ONE_SIBLING, INVENTS_A_VALUE, STORES_NOTHING


def saved(folder, step, old="", new="", name=""):
    """Save our file of this step with an edit, and return its stage."""
    path = folder / (name or f"{STEPS[step - 1].name.replace('-', '_')}.py")
    text = example(SOLUTION_NAMES[step]).read_text(encoding="utf-8")
    assert old in text
    path.write_text(text.replace(old, new), encoding="utf-8")
    return declared(path)
