"""Feedback: write the reports that a student may see.

Invariant: they don't have the instructor's seed, and don't say whose code is the same.
"""

from __future__ import annotations

import re
import zipfile
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path

from kvlab.course import reports
from kvlab.course.grade.corrections import Correction
from kvlab.course.grade.submissions import Submission
from kvlab.course.pieces import chapter
from kvlab.course.terminal import verdict_lines
from kvlab.course.verdict import Verdict

KINDS = ("txt", "junit.xml", "gradescope.json")
"""The endings of the reports: a text, JUnit XML and Gradescope's results.json."""


def write_feedback(
    folder: Path,
    name: str,
    submission: Submission,
    verdicts: Sequence[Verdict],
    corrected: Mapping[int, Correction] = {},
) -> Path:
    """Write the reports of one student. Returns the text."""
    folder.mkdir(parents=True, exist_ok=True)
    by_hand = [f"Chapter {number}: {one.said}." for number, one in sorted(corrected.items())]
    text = "\n".join([*by_hand, *[""] * bool(by_hand), *_text(submission, verdicts)])
    points = {number: one.points for number, one in corrected.items()}
    texts = text, reports.junit(verdicts), reports.gradescope(verdicts, points, "\n".join(by_hand))
    for kind, text in zip(KINDS, texts, strict=True):
        (folder / f"{name}.{kind}").write_text(text, encoding="utf-8")
    return folder / f"{name}.{KINDS[0]}"


def _for_moodle(one: Submission) -> str:
    """Return the name of a report for Moodle, which finds the student by the number in a folder's name.

    Its grading worksheet has these numbers, and so have the names of what it delivers.
    """
    sent = one.delivered_by("moodle")
    number = sent.student.ids[0] if sent else one.student.participant
    name = re.sub(r"[_/\\]", " ", one.student.name)  # Moodle splits at the first _
    return number and f"{name}_{number}_assignfeedback_file/feedback.txt"


def _for_canvas(one: Submission) -> str:
    """Return the name that Canvas gave to the student's file. It has the numbers of both."""
    sent = one.delivered_by("canvas")
    return sent.whole if sent and sent.upload else ""


def _for_brightspace(one: Submission) -> str:
    """Return a name in the folder that Brightspace made for the student."""
    sent = one.delivered_by("brightspace")
    return f"{sent.whole}/feedback.txt" if sent and not sent.name else ""


SENDERS = {
    "Moodle": (_for_moodle, "Upload multiple feedback files in a zip"),
    "Canvas": (_for_canvas, "in Grades, the assignment's menu, Re-Upload Submissions"),
    "Brightspace": (_for_brightspace, "in the assignment, Add Feedback Files"),
}
"""The course systems that can send reports: how they name one, or "", and where they take a zip of them."""


def pack(out: Path, texts: Sequence[tuple[Submission, Path]]) -> Iterator[str]:
    """Pack the texts for each course system that has a part in it. Yields what to do with the zip."""
    for system, (name_for, where) in SENDERS.items():
        if not (named := {name: text for one, text in texts if (name := name_for(one))}):
            continue
        path = out / f"{system.lower()}-feedback.zip"
        with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as packed:
            for name, text in named.items():
                if name.lower().endswith(".zip"):  # Canvas shows the text under the name of the student's zip
                    with packed.open(name, "w") as into, zipfile.ZipFile(into, "w") as inner:
                        inner.write(text, "feedback.txt")
                else:
                    packed.write(text, name)
        yield f"{system} can send the reports: {path}, {where}."


def remove_old(folder: Path, names: Collection[str]) -> None:
    """Remove the reports of students that have another name now, such as after you added a class list."""
    for path in folder.glob(f"*.{KINDS[-1]}"):
        name = path.name.removesuffix(f".{KINDS[-1]}")
        if name not in names:
            remove_report(folder, name)


def remove_report(folder: Path, name: str) -> None:
    for kind in KINDS:
        (folder / f"{name}.{kind}").unlink(missing_ok=True)


def _text(submission: Submission, verdicts: Sequence[Verdict]) -> Iterator[str]:
    """Explain the results, and what to do next."""
    if submission.unrecognized:
        yield f"This can't be graded: {'. '.join(submission.unrecognized)}."
        yield "Hand in the file that you completed, such as store.py, or your whole kvlab folder as a zip."
        yield ""
    for verdict in verdicts:
        yield from report(verdict)
        if verdict.problem is not None:
            points = chapter(verdict.chapter).points
            yield f"The checks couldn't start, so this chapter has 0 of {points} points."
        yield ""
    failed = next((verdict for verdict in verdicts if not verdict.passed), None)
    if failed is not None:
        number = failed.chapter
        yield f"To go on, type `kvlab check {number}`, or press Check on the book's site."
        yield f"`kvlab hint {number}` gives you a hint, and so does the site."
        if failed.problem is None:
            yield "Does everything pass there? It tries other examples. Your code fails for those above."
        else:
            yield "Does everything pass there? Then make sure that you handed in the same file."
        yield ""


def report(verdict: Verdict) -> Iterator[str]:
    """Format a verdict as a text that explains every failure."""
    again = f"kvlab check {verdict.chapter}" if verdict.seed == 1 else ""
    return (line for line, _ in verdict_lines(verdict, again, whole=True))
