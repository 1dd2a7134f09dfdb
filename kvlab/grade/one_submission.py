"""One submission: grade what one student handed in, where Gradescope or GitHub runs us.

    python -P -m kvlab.grade.one_submission SETTINGS FOLDER RESULTS

kvlab/grade/autograder.py writes the settings, and the script that calls this.
"""

import html
import sys
import tempfile
from pathlib import Path

import msgspec

from kvlab.course import verdict_json
from kvlab.course.catalog import find_exercise
from kvlab.course.projects.registry import PROJECT_ENDING
from kvlab.course.verdict import Failure, Key
from kvlab.grade.batch import Graded, Limits, grade_all, with_challenge
from kvlab.grade.manual_review import SavedAnswers
from kvlab.grade.output.feedback import report
from kvlab.grade.roster.lookup import Student
from kvlab.grade.saved_games import replay_all, wins_in
from kvlab.grade.submissions import submission
from kvlab.grade.tracks import required
from kvlab.grade.uploads.archives import files_in
from kvlab.grade.uploads.owners import SubmittedFile

MEMORY_MB = 512
"""The most memory of a piece. Gradescope gives 768 MB to everything together. With more, it would end us, and
the student wouldn't see which line it was. All our solutions need less than 300."""
AUTOGRADER_CHALLENGE_S = 600
"""Its CPU time. By the clock, it may take twice that. Gradescope ends us after 40 minutes, without points."""

SUMMARY_MAX = 1024 * 1024
"""The most bytes in the summary of a step. GitHub drops a larger one."""
LONG_LINE = 1000
"""In a summary that is too large, a line keeps this many characters."""


class Settings(msgspec.Struct, frozen=True):
    """What an autograder should do."""

    service: str  # gradescope or github
    chapters: tuple[Key, ...]
    """A teacher's project file lies next to the settings."""
    seed: int = 1
    has_cap: bool = True
    challenge: bool = False


def grade(folder: Path, settings: Settings, home: Path = Path()) -> Graded:
    """Find and check the pieces as `kvlab grade` does. A missing piece has a verdict, too."""
    chapters = [
        find_exercise(str(home / key) if key.endswith(PROJECT_ENDING) else key)
        for key in map(str, settings.chapters)
    ]
    files = [SubmittedFile(file, folder, file.path) for file in files_in(folder)]
    mine = submission(Student(""), files, chapters, SavedAnswers())
    mine.advice.clear()  # a student reads this
    with tempfile.TemporaryDirectory() as saved:
        limits = Limits(settings.seed, memory_mb=MEMORY_MB)
        (done,) = grade_all([mine], chapters, Path(saved), limits, jobs=1, has_cap=settings.has_cap)
        wins = list(wins_in(mine, chapters))
        replay_all(wins, Path(saved), Limits(memory_mb=MEMORY_MB), jobs=1)
    for one in (one for one in chapters if settings.challenge and one.key in done.verdicts):
        text, verdict = done.submission.pieces[one.key], done.verdicts[one.key]  # only the best version
        done.verdicts[one.key] = with_challenge(text, one, verdict, MEMORY_MB, AUTOGRADER_CHALLENGE_S)
    done.submission.notes += [f"{win.name}: {win.ruling.result} ({win.ruling.why})" for win in wins]
    got = f"this file is missing. You handed in {mine.handed_in or 'nothing'}"
    for one in required(chapters, mine.versions):
        why = Failure(got=got, file=one.piece)
        missing = one.empty_verdict(one.piece, settings.seed, why)
        done.verdicts[one.key] = done.verdicts.pop(one.key, missing)
    return done


def github_summary(points: str, text: str) -> str:
    """Return a report as Markdown, which keeps what's in <pre> as it is. Shorten it if GitHub needs that."""
    whole = f"## {points}\n\n<pre>\n{html.escape(text)}</pre>\n"
    if len(whole.encode()) <= SUMMARY_MAX:
        return whole
    head = f"## {points}\n\nThis report is shortened. The log of this run has all of it.\n\n<pre>\n"
    end = "</pre>\n"
    lines = [line if len(line) <= LONG_LINE else f"{line[:LONG_LINE]} ..." for line in text.split("\n")]
    body = html.escape("\n".join([*lines, ""])).encode()[: SUMMARY_MAX - len(head.encode()) - len(end)]
    whole_lines = body[: body.rindex(b"\n") + 1]
    return head + whole_lines.decode() + end


def main(settings_file: str, folder: str, results: str) -> None:
    settings = msgspec.json.decode(Path(settings_file).read_bytes(), type=Settings)
    if (done := grade(Path(folder), settings, Path(settings_file).parent)).ungraded:
        sys.exit(f"There's {'. '.join(done.faults)}. Please tell your teacher, and hand in again later.")
    verdicts = list(done.verdicts.values())
    notes = [f"Note: {one}." for one in done.submission.notes + done.faults]
    text = "\n".join([*notes, *(line for verdict in verdicts for line in [*report(verdict), ""])])
    print(text)
    if settings.service == "gradescope":
        results_json = verdict_json.gradescope(verdicts, message="\n".join(notes))
        Path(results).write_text(results_json, encoding="utf-8")
        return
    most = sum(verdict.points for verdict in verdicts)
    points = f"{sum(verdict.score for verdict in verdicts)} of {most} points"
    Path(results).write_text(github_summary(points, text), encoding="utf-8")
    print(f"::notice title=kvlab::{points}")  # GitHub shows this above the summary
    sys.exit(0 if all(verdict.passed for verdict in verdicts) else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
