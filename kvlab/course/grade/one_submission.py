"""One submission: grade what one student handed in, where Gradescope or GitHub runs us.

    python -P -m kvlab.course.grade.one_submission SETTINGS FOLDER RESULTS

kvlab/course/grade/autograder.py writes the settings, and the script that calls this.
"""

from __future__ import annotations

import html
import sys
from pathlib import Path

import msgspec

from kvlab.course import pieces, reports
from kvlab.course.grade.batch import Limits, check_text
from kvlab.course.grade.feedback import report
from kvlab.course.grade.submissions import read_one
from kvlab.course.verdict import Failure, Verdict

MEMORY_MB = 512
"""The most memory of a piece. Gradescope gives 768 MB to everything together. With more, it would end us, and
the student wouldn't see which line it was. All our solutions need less than 300."""


class Settings(msgspec.Struct, frozen=True):
    """What an autograder should do."""

    service: str
    """gradescope or github."""
    chapters: tuple[int, ...]
    seed: int = 1


def grade(folder: Path, settings: Settings) -> list[Verdict]:
    """Check the pieces of these chapters. A missing piece has a verdict, too."""
    mine = read_one(folder)
    found = []
    for chapter in map(pieces.chapter, settings.chapters):
        if (text := mine.pieces.get(chapter.number)) is not None:
            found.append(check_text(text, chapter, Limits(settings.seed, memory_mb=MEMORY_MB)))
            continue
        yours = f"You handed in {', '.join(mine.files[:4]) or 'nothing'}"
        missing = Failure(
            got=". ".join(["this file is missing", yours, *mine.unrecognized]), file=chapter.piece
        )
        found.append(Verdict(chapter.number, chapter.title, chapter.piece, settings.seed, (), missing))
    return found


def main(settings_file: str, folder: str, results: str) -> None:
    settings = msgspec.json.decode(Path(settings_file).read_bytes(), type=Settings)
    verdicts = grade(Path(folder), settings)
    text = "\n".join(line for verdict in verdicts for line in [*report(verdict), ""])
    print(text)
    if any(verdict.ours for verdict in verdicts):
        sys.exit(
            "The grader failed, so there are no points. Please tell your teacher, and hand in again later."
        )
    if settings.service == "gradescope":
        Path(results).write_text(reports.gradescope(verdicts), encoding="utf-8")
        return
    most = sum(pieces.chapter(number).points for number in settings.chapters)
    points = f"{sum(verdict.score for verdict in verdicts)} of {most} points"
    # The summary of a run is in Markdown, which keeps what's in <pre> as it is.
    Path(results).write_text(f"## {points}\n\n<pre>\n{html.escape(text)}</pre>\n", encoding="utf-8")
    print(f"::notice title=kvlab::{points}")  # GitHub shows this above the summary
    sys.exit(0 if all(verdict.passed for verdict in verdicts) else 1)


if __name__ == "__main__":
    main(*sys.argv[1:])
