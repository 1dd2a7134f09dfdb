"""Format a verdict for a terminal.

Only the first failure is shown in full, always in this order: the rule, the call, the expected and the real
result, the reason, the usual misunderstanding, the smallest counterexample, and the command to run it again.
A design's failure has another form: see engine/counterexample_text.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from difflib import SequenceMatcher
from itertools import takewhile

import msgspec
from msgspec.structs import replace

from kvlab.course.catalog import label
from kvlab.course.chapters import chapter
from kvlab.course.design_exercise import UNLESS_TURNED_OFF
from kvlab.course.engine.counterexample_text import counterexample_lines, in_color, lines_before_the_trace
from kvlab.course.engine.measurement_text import in_words, measurement_lines
from kvlab.course.engine.status_text import about_hotspot
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb import milestone_text
from kvlab.course.pieces.piece import Part
from kvlab.course.verdict import CallLogKind, Check, CheckOutcome, DesignVerdict, Failure, Key, Verdict
from kvlab.explain.text import report
from kvlab.explain.text.rows import COLUMNS
from kvlab.fuzz.report import narrowed
from kvlab.text.wrapping import WIDTH_MAX, rewrapped, sentences, with_command, wrapped
from kvlab.world.print_capture import Prints

MARKS = {CheckOutcome.PASSED: "ok", CheckOutcome.TO_DO: "..", CheckOutcome.NOT_TRIED: "--"}
COLORS = {CheckOutcome.PASSED: "green", CheckOutcome.TO_DO: "yellow", CheckOutcome.NOT_TRIED: "dim"}

HEADINGS = {
    CallLogKind.CALLS: "the shortest way to see it",
    CallLogKind.LAST_CALLS: "the last calls",
    CallLogKind.SCENARIO: "the scenario that shows it",
    CallLogKind.OPERATIONS: "what the clients did and saw",
}

MEASURED = (
    "These figures are no part of your points. If customers write at every running server, your design "
    "answers {dead_percent:.0f}% while one server is dead, {cut_percent:.0f}% while a minority is cut off, "
    "and {alone_percent:.0f}% while no server reaches any other. On a good day, a write takes {messages:.1f} "
    "messages, and {ms:.0f} ms if each message takes {hop_ms:.0f} ms longer."
)

ROWS = report.ROWS - 1
"""The most lines of a project's verdict with one failure. The next command takes one more."""

_TOKEN = re.compile(r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|#.*|, |.""")
"""A string, a comment, a comma or another character of a line of Python."""

_WORD = re.compile(r"""b?'(?:[^'\\]|\\.)*'|[\w.]+|\S""")
"""A string, a name, a number or another character of a value. It's marked as a whole, or not at all."""

LIKE_STARTER = "The starter passes the same checks, so as homework, this gets 0 points"

Line = tuple[str, str]
"""A line and its color."""


def colored(text: str, color: str = "") -> list[Line]:
    """Give all lines of a text this color."""
    return [(line, color) for line in text.splitlines()]


def _wrap_all(paragraphs: Sequence[Line], columns: int) -> list[Line]:
    """Wrap each of these paragraphs, and keep its color."""
    return [line for text, color in paragraphs for line in milestone_text.wrap_in_color(text, color, columns)]


class Layout(msgspec.Struct, frozen=True, kw_only=True):
    """How much of a verdict to show, and the room for it."""

    whole: bool = False
    """Show every failure, not only the first."""
    brief: bool = False
    """With `whole`, each report of a design still has to fit into `rows`."""
    folded: bool = False
    """Leave out the list of checks, because there's no room for it."""
    columns: int = WIDTH_MAX
    rows: int = ROWS
    """The room for a design's verdict."""
    report_columns: int = 0
    """The width of a design's report, if a terminal gives one."""


def verdict_lines(
    verdict: Verdict,
    again: str,
    layout: Layout = Layout(),  # noqa: B008  # it's frozen
    *,
    piece: str = "",
    tracing: bool = False,
) -> list[Line]:
    """Format a verdict as lines with their colors.

    `again` is the command to check again. `piece` is the file, if it isn't the one in the reader's workspace.
    With `tracing`, the failure has no trace yet.
    """
    whole, brief, folded, columns, rows = (
        layout.whole,
        layout.brief,
        layout.folded,
        layout.columns,
        layout.rows,
    )
    report_columns = layout.report_columns or min(columns, COLUMNS)
    title = f"{label(verdict.chapter)}: {verdict.title}"
    lines: list[Line] = [(title, "bold"), ("", "")]
    if verdict.broken:
        said = f"the check has a bug. It isn't your fault: {verdict.broken}"
        return [*lines, *colored(sentences(said, columns), "red")]
    if verdict.problem is not None:
        lines += _problem(verdict.problem, columns)
        command = with_command("again    ", again, columns) if again else ""
        return [*lines, ("", ""), *colored(command)]
    if isinstance(verdict, DesignVerdict) and verdict.first is not None and not whole:
        layout = replace(layout, report_columns=report_columns)
        return _first_failure_of_a_design(verdict, title, again, layout, tracing=tracing)
    if verdict.progress.current is not None and verdict.first is not None:
        lines += [*_wrap_all(milestone_text.place_paragraphs(verdict), columns), ("", "")]
    elif skipped := [*milestone_text.skipped_lines(verdict, columns, 0 if folded else None)]:
        lines += [*skipped, ("", "")]
    if folded:
        listing = again if verdict.passed else f"{again} --all"
        lines.append((f"  {listing} lists all {len(verdict.checks)} checks", ""))
    else:
        lines += _list(verdict, whole, columns)
    lines.append(("", ""))
    explained = _different(verdict.failures) if whole else verdict.failures[:1]
    paste = paste_line(verdict.chapter, piece)
    for check in explained:
        lines += [
            *_heading(check, columns),
            *failure_lines(
                check, again, verdict.seed, columns, paste, rows if brief else None, report_columns
            ),
            ("", ""),
        ]
    if whole and verdict.first is not None and verdict.count:
        passed = [
            line for check in verdict.checks if check.passed for line in _with_measurement(check, columns)
        ]
        lines += [("These pass:", "bold"), *passed, ("", "")]
    for note, color in _notes(verdict, len(explained), whole, folded, columns):
        lines += [*colored(sentences(note, columns), color), ("", "")]
    printed = prints_of(verdict) if verdict.passed else Prints()
    return [
        *_above(print_lines(printed, columns, again, whole=whole and not brief)),
        *lines,
        (summary(verdict), "green" if verdict.passed else ""),
        *milestone_text.optional_lines(verdict, columns),
    ]


def challenge_sentence(verdict: Verdict) -> str:
    """Return the result of the open challenge for a graded file, or "" if that hasn't run."""
    if (found := verdict.challenge) is None:
        return ""
    if (day := found.through) is None:
        return f"The open challenge has no number, because {found.why_no_number}. That costs no points."
    return (
        f"The open challenge has no points. Your file gets through its day with {day.servers} servers, a p99 "
        f"of {day.p99_ms:,.0f} ms, and {day.messages_per_request:g} messages for each request."
    )


def _heading(check: Check, columns: int) -> list[Line]:
    """Name the check above a design's report that names only another rule, such as that of a promise.

    Prints need that too, or they would seem to belong to the report before.
    """
    if not (check.failure and (found := check.failure.counterexample)):
        return []
    if check.rule in (found.rule or found.check) and not check.failure.printed:
        return []
    return colored(wrapped(f"Check: {check.rule}", columns=columns))


def _first_failure_of_a_design(
    verdict: Verdict, title: str, again: str, layout: Layout, *, tracing: bool
) -> list[Line]:
    """The prints stand above the report, so that its rows are the last ones on the screen."""
    check, columns, rows = verdict.first, layout.report_columns, layout.rows
    assert check is not None
    assert check.failure is not None
    found, room = check.failure.counterexample, min(columns, COLUMNS)
    prints = _above(print_lines(found.printed, columns, again, whole=False)) if found else []
    states = [*_states(verdict, check, again, has_prints=bool(prints))]
    state = next((one for one in states if len(f"{title}  {one}") <= room), states[-1])
    gap = room - len(title) - len(state)
    heading = [(f"{title}{' ' * gap}{state}", "")] if gap > 1 else [(title, ""), (state, "")]
    slow = colored(wrapped(about_hotspot(verdict.hotspot), columns=room), "yellow") if verdict.hotspot else []
    if milestone_text.shows_task(verdict):
        for_task = rows - len(heading) - len(slow) if layout.folded else None
        return [*prints, *heading, *milestone_text.next_lines(verdict, room, for_task), *slow]
    heading += _wrap_all(milestone_text.report_heading(verdict), room)
    if found is None:
        return [*heading, ("", ""), *failure_lines(check, "", verdict.seed, columns)]
    if tracing:
        return [*prints, *heading, *lines_before_the_trace(check, columns)]
    return [*prints, *heading, *counterexample_lines(check, columns, rows - len(heading) - len(slow)), *slow]


def _states(verdict: Verdict, check: Check, again: str, *, has_prints: bool) -> Iterator[str]:
    """Yield ways to say how far a design has come, for less and less room."""
    if verdict.progress.milestones:
        state = milestone_text.position(verdict)
    else:
        verb = "is next" if check.outcome is CheckOutcome.TO_DO else "fails"
        state = f"check {verdict.checks.index(check) + 1} of {len(verdict.checks)} {verb}"
    if has_prints:
        yield f"{state} (your prints are above)"
    elif verdict.progress.milestones:
        yield f"{milestone_text.progress_bar(verdict)} {state}"
        yield f"{milestone_text.progress_bar(verdict)} {state.replace('milestone', 'no.', 1)}"
    elif verdict.stopped_early and again:
        yield f"{state} (--all tries the rest)"
    yield state


def prints_of(verdict: Verdict) -> Prints:
    """Return what a design has printed in its first failure, or in all checks if they pass."""
    if verdict.passed:
        return sum((check.printed for check in verdict.checks), Prints())
    failure = verdict.first and verdict.first.failure
    return failure.counterexample.printed if failure and failure.counterexample else Prints()


def print_lines(printed: Prints, columns: int, again: str, *, whole: bool) -> list[Line]:
    """Return a title, and then one line for each print."""
    to_see_more = again and f"To see more, add --all to `{again}`."
    rows = report.print_rows(printed, columns, None if whole else report.PRINTS_SHOWN, to_see_more)
    return in_color(rows)


def rows_of_prints(verdict: Verdict, columns: int) -> int:
    """Return how many rows stand above the report of a design's first failure."""
    return len(
        _above(print_lines(prints_of(verdict), columns, f"kvlab check {verdict.chapter}", whole=False))
    )


def _above(prints: list[Line]) -> list[Line]:
    return [*prints, ("", "")] if prints else []


def _notes(verdict: Verdict, explained: int, whole: bool, folded: bool, columns: int) -> Iterator[Line]:
    if whole and (others := len(verdict.failures) - explained):
        yield f"For the same reasons, {others} more {'fails' if others == 1 else 'fail'}.", ""
    if (
        not folded
        and not verdict.stopped_early
        and CheckOutcome.NOT_TRIED in {one.outcome for one in verdict.checks}
    ):
        yield "Your code never returned, so the checks marked -- weren't tried.", ""
    if not folded and any(check.isolated for check in verdict.checks):
        yield (
            "A mistake counts once. So in checks about other functions, ours stood in for the wrong one.",
            "",
        )
    if part := last_part_that_works(verdict):
        yield with_command(f"{part.title} works. Watch it:", part.watch, columns), "bold"
    if verdict.older and not verdict.passed:
        yield f"{chapter(int(verdict.chapter)).outdated_starter_advice}.", ""
    measurements = [in_words(check.measurement) for check in verdict.checks if check.measurement]
    if folded and verdict.passed and measurements:
        yield "\n".join(measurements), ""
    if verdict.hotspot:
        yield about_hotspot(verdict.hotspot), "yellow"
    if verdict.measured:
        yield MEASURED.format_map(verdict.measured), ""
    if verdict.like_starter:
        yield f"{LIKE_STARTER}.", ""
    elif cap := about_cap(verdict):
        yield cap, ""


def about_cap(verdict: Verdict) -> str:
    """Say that a failed main check costs more than its own point. Return "" unless the points are counted."""
    if verdict.like_starter or verdict.stopped_early or verdict.score == verdict.count:
        return ""
    fails = "A check of the main idea fails, so as homework, this gets"
    points = "1 point" if verdict.score == 1 else f"{verdict.score} points"
    unless = "" if verdict.has_cap else f", {UNLESS_TURNED_OFF}"
    return f"{fails} {points}{unless}. Start with: {verdict.missed_idea[0].rule}"


def last_part_that_works(verdict: Verdict) -> Part | None:
    """Return the last part that passes, with all before it. While any check finds a mistake, none is known to
    work: the checks of a later part also run the code of the earlier ones."""
    if any(check.found_mistake for check in verdict.checks):
        return None
    done = list(takewhile(lambda found: all(check.passed for check in found[1]), in_parts(verdict)))
    return done[-1][0] if done else None


def in_parts(verdict: Verdict) -> list[tuple[Part | None, list[Check]]]:
    """Divide the checks into the parts of the chapter. Without parts, or if all pass, they stay together."""
    parts = () if isinstance(verdict, DesignVerdict) else chapter(int(verdict.chapter)).parts
    checks = list(verdict.checks)
    names = [check.name for check in checks]
    if verdict.passed or not parts or not all(part.last in names for part in parts):
        return [(None, checks)]
    ends = [0, *(names.index(part.last) + 1 for part in parts)]
    return [(part, checks[begin:end]) for part, begin, end in zip(parts, ends, ends[1:], strict=False)]


def _list(verdict: Verdict, whole: bool, columns: int) -> Iterator[Line]:
    """List the checks. Those that pass are only counted, if a failure has to be read after them.

    A part that's done takes one line. So does one that isn't begun, unless you want the `whole` list.
    """
    for part, checks in in_parts(verdict):
        outcomes = {check.outcome for check in checks}
        if part and (outcomes == {CheckOutcome.PASSED} or (outcomes == {CheckOutcome.TO_DO} and not whole)):
            mark, color = MARKS[checks[0].outcome], COLORS[checks[0].outcome]
            yield f"  {mark}  {part.title}: {len(checks)} checks", color
            continue
        if part:
            yield f"      {part.title}:", ""
        counted = [check for check in checks if check.passed] if verdict.first is not None else []
        if counted:
            yield f"  ok  {len(counted)} {'check' if len(counted) == 1 else 'checks'}", "green"
        for check in checks:
            if check not in counted:
                yield from _with_measurement(check, columns)


def _with_measurement(check: Check, columns: int) -> Iterator[Line]:
    """That of a failed check stands in its failure."""
    yield from list_line(check, columns)
    if check.passed and check.measurement is not None:
        yield from measurement_lines(check.measurement, columns)


def list_line(check: Check, columns: int) -> list[Line]:
    mark, color = f"  {MARKS.get(check.outcome, 'no')}  ", COLORS.get(check.outcome, "red")
    return colored(wrapped(check.rule, mark, columns=columns), color)


def _different(failures: Sequence[Check]) -> list[Check]:
    """Leave out what has the same reason as a failure before it: the same error in the same line, or another
    function that isn't written yet."""
    found: dict[object, Check] = {}
    for check in failures:
        assert check.failure is not None
        raised = (check.failure.line, check.failure.got) if check.failure.line else check.name
        found.setdefault(CheckOutcome.TO_DO if check.outcome is CheckOutcome.TO_DO else raised, check)
    return list(found.values())


def summary(verdict: Verdict) -> str:
    """Say how many checks pass."""
    if verdict.stopped_early and verdict.progress.milestones:
        return milestone_text.position(verdict)
    if verdict.stopped_early:
        return f"check {verdict.count + 1} of {len(verdict.checks)} is the first that doesn't pass"
    score = "all" if verdict.passed else f"{verdict.count} of"
    return f"{score} {len(verdict.checks)} checks pass ({verdict.seconds:.1f} s)"


def afterword(of: Exercise) -> Iterator[Line]:
    """Yield the closing text of an exercise that passes, and which file is the homework."""
    if of.after:
        yield from (*colored(rewrapped(of.after)), ("", ""))
    yield f"Is it homework? Then hand in {of.place}/{of.piece}", ""


def _problem(problem: Failure, columns: int) -> Iterator[Line]:
    first, *others = problem.got.splitlines()
    yield from colored(sentences(f"{problem.place}: {first}", columns), "red")
    for line in others:
        yield line, ""
    if problem.code and not others:
        yield f"    {problem.code}", ""


def paste_line(number: Key, piece: str = "") -> str:
    """Return the line of Python that defines the names in the calls of a failure. Only a piece has calls."""
    return f"from kvlab.course import paste; paste.names({number}{f', {piece!r}' if piece else ''})"


def failure_lines(
    check: Check,
    again: str,
    seed: int,
    columns: int = WIDTH_MAX,
    paste: str = "",
    rows: int | None = ROWS,
    report_columns: int = 0,
) -> Iterator[Line]:
    """Explain why one check failed. `again`: as in `verdict_lines`, or "" to leave it out. `paste`: from
    `paste_line`, or "" where the reader has no Python to paste into. `rows`: the room for a
    design's report, without its prints. None: all of it. `report_columns`: its width, if a terminal
    gives one."""
    found = check.failure
    assert found is not None
    command = again if found.shared else f"{again} --only {check.name}"
    command += f" --seed {seed}" if seed != 1 else ""
    end = [("", ""), *colored(with_command("  again    ", command, columns))] if again else []
    if found.counterexample is not None:
        yield from _above(print_lines(found.counterexample.printed, columns, again, whole=rows is None))
        yield from (*counterexample_lines(check, report_columns or min(columns, COLUMNS), rows), *end)
        return
    yield from colored(wrapped(check.rule, columns=columns), "bold")
    if check.outcome is CheckOutcome.TO_DO:
        place = f" ({found.place})" if found.line else ""
        yield from colored(wrapped(f"{found.got}{place}. Start here.", "  ", columns=columns), "yellow")
        return
    yield from (*_details(found, columns, paste), *end)


def page_lines(check: Check, columns: int, paste: str) -> list[Line]:
    """Explain a failure without a design's prints. A page of the lab has its own place for them."""
    if check.failure is not None and check.failure.counterexample is not None:
        return counterexample_lines(check, columns, ROWS)
    return list(failure_lines(check, "", 1, columns, paste))


def _details(found: Failure, columns: int, paste: str = "") -> Iterator[Line]:
    yield "", ""
    yield from colored(wrapped(found.call, "  call      ", columns=columns))
    yield from _results(found, columns)
    if found.line:
        yield f"  at        {found.place}: {found.code}", "red"
    yield from colored(wrapped(found.why, "  because   ", columns=columns))
    if found.likely:
        yield "", ""
        yield from colored(wrapped(found.likely, "  likely    ", columns=columns), "cyan")
    if found.trail not in ((), (found.call,)):
        yield "", ""
        yield from ((line, "") for line in _trail(found, paste, columns))
    yield from _printed(found)
    if found.diagram:
        yield "", ""
        for line in narrowed(found.diagram, columns - 2):
            yield f"  {line}", ""


def _printed(found: Failure) -> Iterator[Line]:
    if found.printed:
        yield "", ""
        yield "  the last lines your code printed:", ""
        for line in found.printed:
            yield f"    {line}", ""


def _results(found: Failure, columns: int) -> Iterator[Line]:
    """Show what was expected, and what came. Of two values, mark what differs."""
    expected, got = _differences(found.expected, found.got) if found.values else ([], [])
    yield from _marked(wrapped(found.expected, "  expected  ", columns=columns), expected, "green")
    labels = ["  got       ", *[" " * 12] * found.got.count("\n")]
    lines = [wrapped(*line, columns=columns) for line in zip(found.got.split("\n"), labels, strict=True)]
    yield from _marked("\n".join(filter(None, lines)), got, "red")


def _differences(one: str, other: str) -> tuple[list[bool], list[bool]]:
    """Return, for each character of two values that isn't a space, whether it differs from the other value.

    If they have nothing in common, such as True and False, marks wouldn't help.
    """
    words = _WORD.findall(one), _WORD.findall(other)
    marks: tuple[list[bool], list[bool]] = [], []
    blocks = SequenceMatcher(None, *words, autojunk=False).get_opcodes()
    changes = [block for block in blocks if block[0] != "equal"]
    if len(changes) > 1 and "..." in (one[-3:], other[-3:]):
        changes.pop()  # they were cut off at different places
    for block in blocks:
        for side, (start, end) in enumerate((block[1:3], block[3:])):
            text = "".join(words[side][start:end])
            marks[side].extend(block in changes for char in text if not char.isspace())
    return ([], []) if all(marks[0]) else marks


def _marked(text: str, differences: Sequence[bool], color: str) -> Iterator[Line]:
    """Put ^ below the characters that differ. Each line of the text has a label or an indent before them."""
    differs = iter(differences)
    for line in text.splitlines():
        yield line, color
        marks = "".join("^" if not char.isspace() and next(differs, False) else " " for char in line[12:])
        if marks.strip():
            yield " " * 12 + marks.rstrip(), color


def _trail(found: Failure, paste: str, columns: int) -> Iterator[str]:
    """Show what led to the failure. Lines to paste have no indent, because Python would refuse it."""
    if found.kind is CallLogKind.CALLS and paste:
        yield from (f"  {HEADINGS[found.kind]}, to paste into python:", "", paste)
        for call in found.trail:
            yield from _python_lines(call, columns)
        return
    yield f"  {HEADINGS[found.kind]}:"
    for line in found.trail:
        whole = found.kind is CallLogKind.SCENARIO  # a command of a scenario is one line
        yield from [f"    {line}"] if whole else wrapped(line, "    ", " " * 8, columns).splitlines()


def _python_lines(call: str, columns: int) -> list[str]:
    """Wrap a line of Python after its commas. They are all in brackets, so it means the same afterwards."""
    words = [""]
    for token in _TOKEN.findall(call):
        words[-1] += token
        words += [""] if token == ", " else []
    lines = words[:1]
    for word in words[1:]:
        if len(lines[-1] + word.rstrip()) <= columns:
            lines[-1] += word
        else:
            lines.append(f"    {word}")
    return [line.rstrip() for line in lines]
