"""Class page: show on a projector what the class didn't understand, and which question to begin with.

Invariant: it has no names, and no line of a student's code.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from html import escape
from pathlib import Path

import msgspec

from kvlab.course.chapters import Chapter, chapters
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.task import Task
from kvlab.course.verdict import Check, CheckOutcome, Failure, PieceVerdict
from kvlab.grade.batch import Graded
from kvlab.grade.exams.generate import Asked, question, templates
from kvlab.grade.output.html import choices, sentence, write_page

EXAMPLES = 2
"""The examples of a misunderstanding."""
LINES_MAX = 9
"""The most lines of an example. More take too long to read."""
GOT_MAX = 200
"""The most characters of a wrong answer."""
FIGURES = {
    "dead_percent": ("ok, one dead", "{:.0f}%"),
    "cut_percent": ("ok in a cut", "{:.0f}%"),
    "alone_percent": ("ok, all alone", "{:.0f}%"),
    "messages": ("messages a write", "{:.1f}"),
    "idle_messages": ("idle messages a second", "{:.0f}"),
    "ms": ("time", "{:.0f} ms"),
}
"""What is measured of a project's designs: the head of each column, and its format."""


class Missed(msgspec.Struct, frozen=True):
    """A check, and how many students failed it."""

    name: str
    rule: str
    failed: int
    tried: int
    """How many pieces it could judge. The others can't run, or lack the function."""
    likely: str
    """The usual misunderstanding behind it."""
    examples: list[Failure]
    """The most frequent wrong answers first."""


class Understood(msgspec.Struct, frozen=True):
    """What a class understood of a chapter."""

    chapter: Exercise
    handed_in: int
    passed: int
    without_points: int
    missed: list[Missed]
    """The check that most students failed comes first."""
    first: Missed | None
    """The misunderstanding to begin with: most students went wrong there first. What fails later is often a
    consequence."""
    designs: list[PieceVerdict] = []
    """For a project: the verdicts of the designs that could be measured, the most points first."""


def understood(chapter: Exercise, done: Iterable[Graded]) -> Understood:
    """Count what went wrong in this chapter. What a student hasn't written yet doesn't count."""
    verdicts = [one.verdicts[chapter.key] for one in done if chapter.key in one.verdicts]
    wrong = (CheckOutcome.FAILED, CheckOutcome.RAISED, CheckOutcome.ENDLESS)
    failed = [[check for check in one.checks if check.outcome in wrong] for one in verdicts]
    by_name: dict[str, list[Check]] = {}
    for check in (check for every in failed for check in every):
        by_name.setdefault(check.name, []).append(check)
    ran = [one for one in verdicts if one.problem is None]
    skipped = (CheckOutcome.TO_DO, CheckOutcome.NOT_TRIED)
    untried = Counter(check.name for one in ran for check in one.checks if check.outcome in skipped)
    missed = {name: _missed(checks, len(ran) - untried[name]) for name, checks in by_name.items()}
    starts = Counter(every[0].name for every in failed if every)
    ordered = sorted(missed.values(), key=lambda one: -one.failed)
    first = missed[starts.most_common(1)[0][0]] if starts else None
    designs = [one for one in verdicts if one.measured]
    designs.sort(key=lambda one: (-one.score, *one.measured.values()))  # the order must not tell the names
    passed, without_points = sum(one.passed for one in verdicts), sum(not one.score for one in verdicts)
    return Understood(chapter, len(verdicts), passed, without_points, ordered, first, designs)


def _missed(checks: Sequence[Check], tried: int) -> Missed:
    """Put together how students failed a check. All get the same examples, so equal mistakes look alike."""
    failures = [check.failure for check in checks if check.failure is not None]
    counted = Counter(
        Failure(trail=one.trail, expected=one.expected, got=one.got)
        for check in checks
        if check.outcome is CheckOutcome.FAILED and (one := check.failure) and one.expected
        if 0 < len(one.trail) <= LINES_MAX and len(one.got) < GOT_MAX  # it fits on a screen
    )
    likely = next((one.likely for one in failures if one.likely), "")
    examples = [one for one, _ in counted.most_common(EXAMPLES)]
    return Missed(checks[0].name, checks[0].rule, len(checks), tried, likely, examples)


def write_class_page(path: Path, found: Iterable[Understood]) -> None:
    write_page(path, "What was difficult", (line for one in found for line in _chapter(one)))


def _most_needed(chapter: Chapter, found: Understood) -> Asked:
    """Return a question about where most went wrong first, else about another mistake, else the first one."""
    every = templates(chapter.file("exam.toml"))
    missed = [found.first, *found.missed] if found.first else []
    return next((asked for one in missed for asked in every if one.name in asked.checks), every[0])


def _question(chapter: Chapter, found: Understood) -> Iterator[str]:
    asked = question(chapter, _most_needed(chapter, found), seed=1)
    yield f"<h3>First, a question</h3><p>{sentence(asked.text)}</p>{choices(asked.choices)}"
    yield f"<details><summary>Answer</summary><p><b>{escape(asked.choices[asked.right])}</b>. "
    yield f"{sentence(asked.why)}</p></details>"
    if found.passed == found.handed_in:
        yield "<p>No check failed. Go on with “Still broken”, at the end of the lesson.</p>"


def _designs(found: Understood) -> Iterator[str]:
    """Set the designs side by side. The bar behind a number is its part of the largest one."""
    if not found.designs:
        return
    yield '<h3>The designs, side by side</h3><table class="designs"><tr><th>design<th>points<th>main promise'
    yield "".join(f"<th>{head}" for head, _ in FIGURES.values())
    most = {name: max(one.measured[name] for one in found.designs) or 1 for name in FIGURES}
    for number, one in enumerate(found.designs, start=1):
        yield f"<tr><td>{number}<td>{one.score} of {one.points}<td>{'broken' if one.missed_idea else 'kept'}"
        for name, (_, form) in FIGURES.items():
            value = one.measured[name]
            yield f'<td style="--part: {value / most[name]:.0%}">{form.format(value)}'
    hop_ms = found.designs[0].measured["hop_ms"]
    yield (
        "</table><p><b>Ok</b>: the writes that get an ok in time, through any running server. "
        f"<b>Time</b>: the median of a write, if each message takes {hop_ms:.0f} ms longer.</p>"
    )
    if left := found.handed_in - len(found.designs):
        yield f"<p>{left} more couldn't be measured: they crash, or give wrong answers on a good day.</p>"


def _chapter(found: Understood) -> Iterator[str]:
    yield f"<h2>{found.chapter.label.capitalize()}: {escape(found.chapter.title)}</h2>"
    points = f"{found.passed} with all points, and {found.without_points} with none"
    yield f"<p>{found.handed_in} handed in <code>{found.chapter.piece}</code>: {points}.</p>"
    if isinstance(found.chapter, Chapter):
        yield from _question(found.chapter, found)
    elif isinstance(found.chapter.project, Task):
        yield from _question(chapters()[found.chapter.project.chapter], found)
    else:
        yield from _designs(found)
    if found.first is None:
        return
    yield f"<h3>Where most went wrong first</h3><p>{sentence(found.first.rule)}</p>"
    for example in found.first.examples:
        yield f"<pre>{escape(chr(10).join(example.trail))}</pre>"
        if isinstance(found.chapter, Chapter):
            yield f"<p>Right: <code>{escape(example.expected)}</code>. "
            yield f"Some got <code>{escape(example.got)}</code>.</p>"
        else:
            yield f"<p><b>What the shop noticed:</b> {escape(example.got)}.</p>"
    if likely := found.first.likely:
        yield f"<p><b>Ask yourself:</b> {sentence(likely[0].upper() + likely[1:])}</p>"
    yield "<h3>All checks that failed</h3><p>Each counts the pieces that got far enough to try it.</p><table>"
    for one in found.missed:
        part = f"--part: {one.failed / one.tried:.0%}"
        yield f'<tr><td style="{part}">{one.failed} of {one.tried}<td>{sentence(one.rule)}'
    yield "</table>"
