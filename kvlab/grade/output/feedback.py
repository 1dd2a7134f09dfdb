"""Feedback: write the reports that a student may see.

Invariant: they don't have the instructor's seed, and don't say whose code is the same.
"""

import os
import re
import zipfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from kvlab.course import verdict_json
from kvlab.course.catalog import label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.mydb.step import mydb
from kvlab.course.verdict import Verdict
from kvlab.course.verdict_text import Layout, challenge_sentence, verdict_lines
from kvlab.errors import listed
from kvlab.grade.batch import Graded
from kvlab.grade.results_writer import Results
from kvlab.grade.submissions import OLDER_ATTEMPT, Submission
from kvlab.grade.uploads.lms_file_names import Upload
from kvlab.grade.uploads.owners import BY_ANSWER
from kvlab.grade.uploads.piece_names import all_chapters
from kvlab.text.paths import is_forbidden
from kvlab.text.wrapping import wrapped

KINDS = ("txt", "junit.xml", "gradescope.json")
"""The endings of the reports: a text, JUnit XML and Gradescope's results.json."""
SENDERS = {
    "moodle": "Upload multiple feedback files in a zip",
    "canvas": "in Grades, the assignment's menu, Re-Upload Submissions",
    "brightspace": "in the assignment, Add Feedback Files",
}
"""The course systems that can send reports, and where they take a zip of them."""


def file_names(submissions: Sequence[Submission]) -> list[str]:
    """Return a name for the files of each student. File systems take up to 255 bytes, with the ending."""
    taken: dict[str, str] = {}  # macOS and Windows don't tell Ann from ann
    for one in submissions:
        plain = re.sub(r'[\x00-\x1f/\\:*?"<>|]+', "_", one.name)[:50].strip(". ") or "_"
        if is_forbidden(plain):  # such as Con
            plain = f"_{plain}"
        name, number = plain, 1
        while name.casefold() in taken:
            name = f"{plain} {(number := number + 1)}"
        taken[name.casefold()] = name
    return [os.fsdecode(name.encode()) for name in taken.values()]  # also where Python expects ASCII


def write_feedback(results: Results, name: str, one: Graded, named: Sequence[Exercise] = ()) -> Path | None:
    """Write the reports of one student, and the code that was graded. Returns the text, if there's one."""
    verdicts = list(one.verdicts.values())
    for graded in (graded for graded in all_chapters(named) if graded.key in one.submission.versions):
        results.write(f"graded/{name}/{graded.piece}", one.submission.pieces[graded.key])
    if one.ungraded or not (one.scores or one.submission.unrecognized):
        return None
    by_hand = [f"{label(key).capitalize()}: {by.said}." for key, by in one.submission.corrected.items()]
    top = [*by_hand, "These points count, whatever the checks say.", ""] if by_hand else []
    text = "\n".join([*top, *_points(one, named), *_text(one.submission, verdicts, named)])
    points = {number: by.points for number, by in one.submission.corrected.items()}
    most = {of.key: of.points for of in named if of.key in (*points, *one.submission.missing)}
    texts = (
        text,
        verdict_json.junit(verdicts),
        verdict_json.gradescope(verdicts, points, "\n".join(by_hand), most),
    )
    for kind, text in zip(KINDS, texts, strict=True):
        results.write(f"feedback/{name}.{kind}", text.encode(), edits_stay=True)
    return results.out / "feedback" / f"{name}.txt"


def _name_in(system: str, one: Submission, has_groups: bool) -> str:
    """Return the name by which a course system finds the student of a report, or "". It's what the system
    called their file or folder. Moodle's number is that of a group, if the assignment has groups."""
    sent = one.last_upload(system)
    if system == "moodle":
        who = sent.students[0] if sent else one.student
        number = who.number(system) if sent or not has_groups else ""
        name = re.sub(r"[_/\\]", " ", who.name)  # Moodle splits at the first _
        return number and f"{name}_{number}_assignfeedback_file/feedback.txt"
    if system == "canvas":
        return sent.whole if sent and sent.number and _has_uploaded(one, sent) else ""
    return f"{sent.whole}/feedback.txt" if sent and not sent.name else ""


def _has_uploaded(one: Submission, sent: Upload) -> bool:
    """Return False for the other members of a team. Canvas has no file of theirs to comment on."""
    by_answer = [file for file in one.files if file.upload == sent and file.why == BY_ANSWER]
    is_shared = any(len(file.group) > 1 for file in by_answer)
    return not is_shared or one.student.number("canvas") == sent.students[0].number("canvas")


def pack(out: Path, texts: Sequence[tuple[Submission, Path]]) -> Iterator[str]:
    """Pack the texts for each course system that has a part in it. Yields what to do with the zip."""
    folders = [(one.student, sent.students[0]) for one, _ in texts if (sent := one.last_upload("moodle"))]
    has_groups = any(student.number("moodle") != sender.number("moodle") for student, sender in folders)
    for system, where in SENDERS.items():
        (path := out / f"{system}-feedback.zip").unlink(missing_ok=True)
        if named := {name: text for one, text in texts if (name := _name_in(system, one, has_groups))}:
            with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as packed:
                for name, text in named.items():
                    if name.lower().endswith(".zip"):  # Canvas shows the text as the student's zip
                        with packed.open(name, "w") as into, zipfile.ZipFile(into, "w") as inner:
                            inner.write(text, "feedback.txt")
                    else:
                        packed.write(text, name)
            others = "; ".join(one.name for one, _ in texts if not _name_in(system, one, has_groups))
            rest = others and f" Send these yourself: {others}."
            yield f"{system.capitalize()} can send the reports: {path}, {where}.{rest}"


def _points(one: Graded, named: Sequence[Exercise]) -> Iterator[str]:
    """Say what each exercise has earned, and for which file."""
    mine = one.submission
    checked = [of for of in all_chapters(named) if of.key in one.verdicts and of.key not in mine.corrected]
    for of in checked:
        best, *others = mine.versions[of.key].values()
        yield f"You get {one.scores[of.key]:g} of {of.points} points for {best}."
        if (verdict := one.verdicts[of.key]).score < verdict.count and verdict.missed_idea:
            yield "A check of the main idea fails, so some checks that pass earn no point yet."
        if mine.is_starter(of):
            yield f"That file is {'the unchanged starter' if mine.pieces[of.key].strip() else 'empty'}."
        if others:
            yield f"We also checked {listed(others)}. The version with the most points counts."
    if checked and any(file.result == OLDER_ATTEMPT for file in mine.files):
        yield "You handed in more than once. Your last attempt with work in it counts."
    if checked:
        yield ""


def _text(submission: Submission, verdicts: Sequence[Verdict], named: Sequence[Exercise]) -> Iterator[str]:
    """Explain the results, and what to do next."""
    if submission.unrecognized:
        yield f"This can't be graded: {'. '.join(submission.unrecognized.values())}."
        piece = named[0].piece if named else mydb(1).piece
        yield f"Hand in the file that you completed, such as {piece}, or your whole kvlab folder as a zip."
        yield ""
    for verdict in verdicts:
        yield from report(verdict)
        if verdict.problem is not None:
            yield f"The checks couldn't finish, so they give 0 of {verdict.points} points."
        yield ""
    if failed := next((verdict for verdict in verdicts if not verdict.passed), None):
        of = next(one for one in all_chapters(named) if one.key == failed.chapter)
        site = "" if of.is_teachers else ", or press Check on the book's site"
        yield f"To go on, type `kvlab check {of.key}`{site}."
        if of.hints:
            yield f"`kvlab hint {of.key}` gives you a tip{site and ', and so does the site'}."
        yield "Do all checks pass for you? Then make sure that you handed in the same file."
        if failed.problem is None and failed.seed != 1 and not submission.is_starter(of):
            yield "If you did, its bug only shows with other random inputs, like those that we graded with."
        yield ""


def report(verdict: Verdict) -> Iterator[str]:
    """Format a verdict as a text that explains every failure."""
    again = f"kvlab check {verdict.chapter}" if verdict.seed == 1 else ""
    layout = Layout(whole=True, brief=True)
    yield from (line for line, _ in verdict_lines(verdict, again, layout))
    if said := challenge_sentence(verdict):
        yield from ["", *wrapped(said, columns=layout.columns).splitlines()]
