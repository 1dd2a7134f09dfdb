"""The table of wins: what the instructor reads about the games that were handed in."""

from collections.abc import Iterator, Sequence

from kvlab.course.catalog import short_label
from kvlab.grade.saved_games import Win

FILE = "wins.csv"


def rows(wins: Sequence[Win]) -> Iterator[list[str]]:
    yield ["student", "id", "exercise", "result", "why", "file"]
    for win in wins:
        student, label = win.submission.student, win.of.label if win.of else ""
        yield [student.name, "".join(student.ids[:1]), label, win.ruling.result, win.ruling.why, win.name]


def counts(wins: Sequence[Win]) -> Iterator[str]:
    """Say for each exercise how many of the students that handed in a game have won."""
    keys = {win.of.key for win in wins if win.of}
    for key in sorted(keys, key=lambda key: (isinstance(key, str), key)):
        theirs = [win for win in wins if win.of and win.of.key == key]
        students = {win.submission.name for win in theirs}
        winners = {win.submission.name for win in theirs if win.ruling.result == "won"}
        yield f"{short_label(key)}: {len(winners)} of {len(students)} won"
    for win in wins:
        if win.ruling.result == "not judged":
            yield f"{win.submission.name}: {win.name} isn't judged, because {win.ruling.why}"


def as_fields(win: Win) -> dict[str, object]:
    key = win.of.key if win.of else None
    return {"chapter": key, "file": win.name, "result": win.ruling.result, "why": win.ruling.why}
