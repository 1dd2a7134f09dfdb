"""Class page: show on a projector where the class went wrong, and which question to begin with.

Invariant: it has no names. Students' code only comes from the examples of class_statistics.py.
Invariant: it asks no question that an exam asks.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from html import escape

from kvlab.course.chapters import chapters
from kvlab.course.finale.fewest_servers import OURS
from kvlab.errors import listed
from kvlab.grade.class_statistics import CommonFailure, Topic, Understood
from kvlab.grade.exams.generate import Asked, question, templates
from kvlab.grade.output.html import choices, colored_lines, page, sentence

FIGURES = {
    "dead_percent": ("ok, one dead", "{:.0f}%"),
    "cut_percent": ("ok in a cut", "{:.0f}%"),
    "alone_percent": ("ok, all alone", "{:.0f}%"),
    "messages": ("messages a write", "{:.1f}"),
    "idle_messages": ("idle messages a second", "{:.0f}"),
    "ms": ("time", "{:.0f} ms"),
}
"""What is measured of a project's designs: the head of each column, and its format."""
_ABOUT_NAMES = "Ann and Ben are the shop's customers. x1 or x2 replaces a word that may be a student's name."


def class_page(found: Sequence[Understood]) -> str:
    lines = [line for one in found for line in _chapter(one)]
    if any(failure.example for one in found for failure in one.common):
        lines.append(f"<hr><p><small>{_ABOUT_NAMES}</small></p>")
    return page("What was difficult", lines)


def _fitting_question(topic: Topic) -> Asked | None:
    """Return a question about this check, if it has one that no exam asks."""
    if topic.is_crash or not topic.chapter:
        return None
    every = templates(chapters()[topic.chapter].file("exam.toml"))
    return next((asked for asked in every if topic.check in asked.checks and not asked.on_paper), None)


def _question(found: Understood) -> Iterator[str]:
    """Ask about the commonest failure that has a question."""
    for number, failure in enumerate(found.common, start=1):
        if template := _fitting_question(failure.topic):
            asked = question(chapters()[failure.topic.chapter], template, seed=1)
            yield f"<h3>First, a question about failure {number}</h3>"
            yield f"<p>{sentence(asked.text)}</p>{choices(asked.choices)}"
            yield f"<details><summary>Answer</summary><p><b>{escape(asked.choices[asked.right])}</b>. "
            yield f"{sentence(asked.why)}</p></details>"
            return
    if not found.common and found.handed_in and found.passed == found.handed_in:
        go_on = " Go on with “Still broken”, at the end of the lesson." if found.chapter.build_chapter else ""
        yield f"<p>No check failed.{go_on}</p>"


def _failure(number: int, failure: CommonFailure, found: Understood) -> Iterator[str]:
    yield f"<h3>Failure {number}: {failure.students} of {found.handed_in} went wrong here first</h3>"
    crash = "The code crashes or hangs in this check: " if failure.topic.is_crash else ""
    yield f"<p>{crash}{sentence(failure.topic.rule)}</p>"
    if failure.example:
        yield colored_lines(failure.example)
    if likely := failure.likely:
        yield f"<p><b>Ask yourself:</b> {sentence(likely[0].upper() + likely[1:])}</p>"


def _milestones(found: Understood) -> Iterator[str]:
    stuck = sum(files for _, files in found.stuck)
    if not stuck:
        return
    yield "<h3>Where the class is stuck</h3><p>Each file counts at the first milestone that it fails.</p>"
    yield "<table>"
    for number, (rule, files) in enumerate(found.stuck, start=1):
        if files:
            yield f'<tr><td style="--part: {files / found.handed_in:.0%}">{files} of {found.handed_in}'
            yield f"<td>Milestone {number} of {len(found.stuck)}: {sentence(rule)}"
    yield "</table>"
    if others := found.handed_in - found.passed - stuck:
        yield f"<p>On {others} more, no milestone could run.</p>"


def _fewest_servers(found: Understood) -> Iterator[str]:
    """Draw a histogram of the open challenge. The bar behind a count is its part of the largest one."""
    if not found.challenges:
        return
    yield "<h3>How few servers?</h3>"
    files = Counter(one.through.servers for one in found.challenges if one.through)
    if files:
        yield "<p>Each file with all points counts at the fewest servers that get it through the busy day."
        yield "Luck with the ring can change that by a server or two.</p>"
        yield '<table class="histogram"><tr><th>servers<th>files'
        for servers in range(min(files), max(files) + 1):
            bar = f'<td style="--part: {files[servers] / max(files.values()):.0%}">'
            yield f"<tr><td>{servers}{bar}{files[servers] or ''}"
        ours = listed(f"{name} needs {day.servers}" for name, day in OURS.items())
        yield f"</table><p>To compare: {ours}.</p>"
    if left := len(found.challenges) - files.total():
        yield f"<p>The search found no number for {left} of {len(found.challenges)}.</p>"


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
    name = found.chapter.label
    if name != found.chapter.key:  # a key is what you type, so it keeps its case
        name = name.capitalize()
    yield f"<h2>{name}: {escape(found.chapter.title)}</h2>"
    points = f"{found.passed} with all points, and {found.without_points} with none"
    teams = " A team counts once." if found.has_teams else ""
    yield f"<p>{found.handed_in} handed in <code>{found.chapter.piece}</code>: {points}.{teams}</p>"
    if found.chapter.solution_file is not None:
        yield from _milestones(found)
        yield from _question(found)
        yield from _fewest_servers(found)
    else:
        yield from _designs(found)
    for number, failure in enumerate(found.common, start=1):
        yield from _failure(number, failure, found)
    if not found.missed:
        return
    yield "<h3>All checks that failed</h3><p>Each counts the files that got far enough to try it.</p><table>"
    for one in found.missed:
        part = f"--part: {one.failed / one.tried:.0%}"
        yield f'<tr><td style="{part}">{one.failed} of {one.tried}<td>{sentence(one.rule)}'
    yield "</table>"
