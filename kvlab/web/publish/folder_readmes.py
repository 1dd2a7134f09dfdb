"""Write the README.md of each folder in chapters/, from what the folder declares.

They are read on GitHub and in editors, so their links are paths in the repository. The site leaves them out.
"""

from __future__ import annotations

import inspect
import os
import pkgutil
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

from kvlab import stages
from kvlab.course.catalog import our_cases, our_projects
from kvlab.course.chapters import Chapter, chapters
from kvlab.course.curriculum import Step, Stop, Track, steps_of
from kvlab.course.mydb.checks import modules_of
from kvlab.course.mydb.registry import MYDB, MYDB_STEPS
from kvlab.course.mydb.step import MydbStep, mydb
from kvlab.course.pieces.piece import LEVEL
from kvlab.script.find_demos import chapters_folder

GENERATED = "<!-- `make generated-reference` writes this file. -->"


def _link(text: str, target: Path, here: Path) -> str:
    return f"[{text}]({Path(os.path.relpath(target, here)).as_posix()})"


def _table(*rows: tuple[str, ...]) -> str:
    head, *body = rows
    return "\n".join(f"| {' | '.join(row)} |" for row in (head, ("---",) * len(head), *body))


def _task_links(of: MydbStep, here: Path) -> tuple[str, str, str]:
    """Return the links to a step's task, its checks and our solution."""
    first, *more = (Path(inspect.getfile(module)) for module in modules_of(of.number))
    return (
        _link("the task", of.path, here),
        _link("the checks", first.parent if more else first, here),
        _link("our solution", of.solution_file, here),
    )


def _step_row(of: Chapter, step: Step) -> tuple[str, str, str]:
    """Return the step, what you do in it, and its command."""
    stop, here = Stop(of.number, step), of.folder
    key = stop.key_on(Track.MYDB)
    match step:
        case Step.LEARN:
            lesson = _link("the lesson", of.file("lesson.md"), here)
            return step, f"Read {lesson}, and try it on real servers", f"`kvlab lab {key}`"
        case Step.BREAK:
            node = pkgutil.resolve_name(stages.find(of.number).path)
            stage = _link("our database", Path(inspect.getfile(node)), here)
            level = _link("a level", of.file(LEVEL), here)
            return step, f"Attack {stage} in {level} of the game", f"`kvlab break {key} --play`"
        case Step.REPAIR:
            case = our_cases()[str(key)]
            story = _link(case.title, case.path.with_name("story.md"), here)
            return step, f"Fix the bug in the case {story}", f"`kvlab watch {key}`"
        case _ if stop.has_tracks:
            return step, "Add the chapter's idea to your database", f"`kvlab watch {key}`"
        case _:
            return step, "Write a piece of our database", f"`kvlab watch {key}`"


def chapter_readme(of: Chapter) -> Iterator[str]:
    here, steps = of.folder, steps_of(of.number)
    yield GENERATED
    yield f"# Chapter {of.number}: {of.title}"
    if of.bad_day:
        yield f"> {of.bad_day}"
    yield _table(("step", "what you do", "type"), *(_step_row(of, step) for step in steps))
    if (further := here / "further.md").exists():
        yield f"**To go further**, read {_link('the optional second half', further, here)} of the lesson."
    has_mydb = of.number <= len(MYDB)
    if has_mydb:
        step = mydb(of.number)
        letter, checks, solution = _task_links(step, here)
        file = f"mydb/{MYDB[of.number - 1]}/{step.piece}"
        yield f"**Your database** is `{file}` in your workspace. Here are {letter}, {checks} and {solution}."
    demo = _link("its notes", of.file("demo.md"), here)
    yield f"**In a lecture**, `kvlab demo {of.number}` shows the chapter on real servers. Here are {demo}."
    starter, tips = _link(of.piece, of.starter, here), _link("its tips", of.file("hints.md"), here)
    checks = _link("its checks", of.checks_file, here)
    solution = _link("its solution", of.file("solution.py"), here)
    yield (
        f"**{'The optional piece' if has_mydb else 'The piece'}** is {starter}, a module of our database. "
        f"`kvlab check {of.number}` checks your copy. Here are {checks}, {tips} and {solution}."
    )


def mydb_readme() -> Iterator[str]:
    here = chapters_folder() / "mydb"
    yield GENERATED
    yield "# Your database"
    yield (
        "You grow one file from chapter to chapter, in `mydb/` of your workspace. Here, each `.toml` has the "
        "task and the tips of one step. Each `test_mydb_*.py` is the first test that you get with it."
    )
    rows = [
        (mydb(number).title, f"`kvlab watch {name}`", ", ".join(_task_links(mydb(number), here)))
        for number, name in enumerate(MYDB_STEPS, start=1)
    ]
    yield _table(("step", "type", "read"), *rows)


def cases_readme() -> Iterator[str]:
    here = chapters_folder() / "cases"
    yield GENERATED
    yield "# The cases"
    yield "Each case is a bug like one that a real system had. You make it happen, and then you repair it."
    rows = []
    for name, of in our_cases().items():
        story = _link(of.title, of.path.with_name("story.md"), here)
        code = _link("the code", of.path.with_name(of.piece), here)
        files = f"{code}, {_link('the checks', of.checks_file, here)}"
        commands = f"`kvlab break {name} --play`, then `kvlab watch {name}`"
        rows.append((str(of.chapters[0]), story, commands, files))
    yield _table(("chapter", "case", "type", "read"), *rows)


def projects_readme() -> Iterator[str]:
    here = chapters_folder() / "projects"
    yield GENERATED
    yield "# The projects"
    yield "In a project, you design a store. Its `.toml` has the assignment, the tips and the checks."
    rows = []
    for name, of in our_projects().items():
        letter = _link(of.title, here.parents[1] / "docs" / "letters" / f"{name}.md", here)
        rows.append((letter, f"`kvlab watch {name}`", _link(of.path.name, of.checks_file, here)))
    yield _table(("project", "type", "read"), *rows)
    yield "`released/` lets kvlab recognize the files that earlier versions gave out, also those of `mydb`."


READMES: dict[str, Callable[[], Iterator[str]]] = {
    **{f"{of.place}/README.md": partial(chapter_readme, of) for of in chapters().values()},
    "chapters/mydb/README.md": mydb_readme,
    "chapters/cases/README.md": cases_readme,
    "chapters/projects/README.md": projects_readme,
}
"""Each README by its path, with the function that returns its paragraphs."""
