"""Compare what a chapter's file declares with its task. Only `kvlab fuzz` reads those lines."""

from __future__ import annotations

import json

from kvlab import stages
from kvlab.course.mydb.registry import step_of_file
from kvlab.course.mydb.step import mydb_step
from kvlab.design.loader import declared
from kvlab.promises import DENIED
from kvlab.stage import Stage


def lines_to_declare(stage: Stage) -> list[str]:
    """Return the task's `promises` and `survives` lines where a file such as mydb_5.py has others."""
    file = step_of_file(stage.file)
    if file is None or not (task := mydb_step(file.name)).promises:  # in chapter 2, the reader chooses them
        return []
    yours, ours = _lists(stage), _lists(stages.find(declared(task.solution_file)))
    ours["promises"] = sorted(task.promises)  # our file may promise more than the task asks for
    return [f"{name} = {json.dumps(words)}" for name, words in ours.items() if words != yours[name]]


def _lists(stage: Stage) -> dict[str, list[str]]:
    return {
        "promises": sorted(one.guarantee for one in stage.promises if one.guarantee != DENIED),
        "survives": list(stage.promises[0].under or ()),
    }
