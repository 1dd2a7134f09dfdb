"""Task: what one chapter adds to the reader's database, as chapters/mydb/mydb-N.toml says it."""

from __future__ import annotations

import tomllib
from functools import cache
from pathlib import Path
from string import Template

import msgspec

from kvlab.course.chapters import ExerciseHint
from kvlab.course.mydb import check_thresholds
from kvlab.course.mydb.excerpts import about_other_names, changes, definitions
from kvlab.course.mydb.solutions import solution_text
from kvlab.course.projects.project import MYDB, MYDB_STEPS, CheckKind, CheckSpec, Project, Promise
from kvlab.design.examples import AFTER_CHAPTER, example
from kvlab.script.find_demos import chapters_folder

EARLIER = "keeps_earlier_promises"
"""The name of the check that runs those of the chapters before."""

STEPS = 100_000_000
"""The most steps of the reader's code in a part of a run. Only its error names the number."""
TIMEOUT_MS = 200

_TIMES = f"A message takes about 2 ms. A call waits {TIMEOUT_MS} ms, and a customer {4 * TIMEOUT_MS} ms."


class TaskCheck(CheckSpec, frozen=True):
    """One check. It passes if all of its milestones do."""

    trial: CheckKind = CheckKind.SCENARIO
    until: int = 0
    """The last chapter that checks it again. 10 is the finale. 0: none does."""
    group: str = ""
    """The card has a badge with this name, for a file that passes all checks of the group."""


class Milestone(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One situation with one idea. If it has an example, checks/ has a function with its name."""

    name: str
    rule: str
    """What a customer or a server must see."""
    tips: tuple[str, ...]
    check: str = ""
    """The check that it's a part of. Without one, it's optional, and comes last."""
    example: str = ""
    """A few rows of plain text. The fuzzer and EARLIER have none, because they ask for nothing new."""
    api: str = ""
    """What it needs of kvlab, in Markdown."""
    lines: tuple[str, ...] = ()
    """The functions that the last tip shows, if our file needs no change for this milestone."""
    until: int = 0
    """The last chapter that checks it, if a later one covers it better or gives it up. 0: as its check."""


class _TaskFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    title: str
    needs_line: str
    letter: str
    after: str
    bad_day: str
    checks: tuple[TaskCheck, ...]
    milestones: tuple[Milestone, ...]
    promises: tuple[Promise, ...] = ()
    nodes: int = 5
    limits: str = ""
    """How far the checks go, where the letter doesn't say it."""


class Task(Project, frozen=True, kw_only=True):
    """A project whose starter is our file of the chapter before."""

    checks: tuple[TaskCheck, ...]
    milestones: tuple[Milestone, ...]
    """In an order in which you can write the code."""
    step: int
    """Its place in MYDB_STEPS, from 1. Only that of the finale differs from its chapter."""
    chapter: int
    bad_day: str
    """The name of the check whose first run is the chapter's bad day."""
    earlier: tuple[tuple[int, Milestone], ...]
    """The milestones that the file must still pass, each with its chapter."""

    @property
    def solution_file(self) -> Path:
        return example(AFTER_CHAPTER[self.step])

    @property
    def required(self) -> list[Milestone]:
        """Return the milestones without the optional one."""
        return [milestone for milestone in self.milestones if milestone.check]

    def milestone(self, name: str) -> Milestone:
        return next(milestone for milestone in self.milestones if milestone.name == name)

    def check_of(self, milestone: Milestone) -> TaskCheck:
        """Return the check that a milestone is a part of. That of an optional one has no name."""
        if not milestone.check:
            return TaskCheck("", milestone.rule)
        return self.checks[self.check_names.index(milestone.check)]

    def repeated_in(self, step: int) -> list[Milestone]:
        """Return the milestones that the file of this later step must still pass."""
        return [one for one in self.milestones if step <= (one.until or self.check_of(one).until)]

    def tips(self, name: str) -> list[ExerciseHint]:
        """Return the tips of a milestone, the smallest first. The last one has our lines."""
        milestone = self.milestone(name)
        first, *more = milestone.tips
        return [
            ExerciseHint("A nudge", first.strip()),
            *(ExerciseHint("How to do it", tip.strip()) for tip in more),
            ExerciseHint("Our lines", self._our_lines(milestone)),
        ]

    def _our_lines(self, milestone: Milestone) -> str:
        done = self.milestones.index(milestone)
        before, after = solution_text(self.step, done), solution_text(self.step, done + 1)
        if milestone.lines:
            words = "Our file passes this milestone with lines that it already has."
            language, code = "python", definitions(after, milestone.lines)
        else:
            words = "For this milestone, we add the lines with `+`, and remove those with `-`."
            language, code = "diff", changes(before, after)
        sentences = [words, "Your names may differ.", *about_other_names(after, code)]
        return f"{' '.join(sentences)}\n\n```{language}\n{code}\n```"


@cache
def task(step: int) -> Task:
    """Return the task of one of the chapters 1 to 9. Step 10 is that of the finale."""
    name, chapter = MYDB_STEPS[step - 1], min(step, len(MYDB))
    path = chapters_folder() / "mydb" / f"{name}.toml"
    text = Template(path.read_text(encoding="utf-8")).substitute(vars(check_thresholds))
    written = msgspec.convert(tomllib.loads(text), _TaskFile)
    starter = example(AFTER_CHAPTER[step - 1])
    starter_text = starter.read_text(encoding="utf-8")
    fields = msgspec.structs.asdict(written)
    fields |= {"letter": written.letter.strip(), "after": written.after.strip()}
    fine_print = ["**The fine print.**", _TIMES if written.nodes > 1 else "", fields.pop("limits")]
    return Task(
        **fields,
        step=step,
        chapter=chapter,
        chapters=(chapter,),
        earlier=tuple((number, one) for number in range(1, step) for one in task(number).repeated_in(step)),
        piece=f"{name.replace('-', '_')}.py",
        path=path,
        starter=starter.name,
        starter_file=starter,
        starter_text=starter_text,
        fine_print=" ".join(filter(None, fine_print)),
        replicas=1,
        recover_s=0,
        answer_ms=check_thresholds.QUICK_MS,
        timeout_ms=TIMEOUT_MS,
        steps=STEPS,
    )


def task_named(name: str) -> Task:
    return task(MYDB_STEPS.index(name) + 1)
