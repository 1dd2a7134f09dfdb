"""Batch: grade the submissions of a class. Each piece runs in its own process, on all cores.

Invariant: a verdict is saved as soon as it's there, under a name that depends on everything that it depends
    on. So you can interrupt a run, and a piece is only graded again if it changes.
"""

from __future__ import annotations

import hashlib
import os
import re
import sys
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from functools import lru_cache
from itertools import count
from pathlib import Path

import msgspec
from msgspec.structs import replace

from kvlab import __version__
from kvlab.course.grade.corrections import Correction, Corrections
from kvlab.course.grade.feedback import remove_old, remove_report, write_feedback
from kvlab.course.grade.nested import VERDICTS
from kvlab.course.grade.submissions import Submission
from kvlab.course.grading import LIMIT_S, MEMORY_MB, check_piece
from kvlab.course.pieces import Chapter, described
from kvlab.course.verdict import Check, Verdict
from kvlab.errors import KvlabError, listed


class Limits(msgspec.Struct, frozen=True):
    """How each piece is graded."""

    seed: int = 1
    limit_s: float = LIMIT_S
    memory_mb: int = MEMORY_MB


class Graded(msgspec.Struct, frozen=True):
    """A submission and its verdicts, by chapter."""

    submission: Submission
    verdicts: dict[int, Verdict]
    report: Path | None = None
    """The text for the student. There's none while a chapter is ungraded."""
    ungraded: dict[int, str] = {}
    """The chapters in which the grader itself failed, and why."""
    corrected: Mapping[int, Correction] = {}
    """The points that a person gave. They count, whatever the verdict."""

    @property
    def faults(self) -> list[str]:
        """Return everything that needs a person before this student's grade is complete."""
        failed = "no grade for chapter {}, because the grader failed: {}"
        handed_in = [*self.submission.unrecognized, *filter(None, [self.submission.unlisted])]
        return [*handed_in, *(failed.format(*one) for one in self.ungraded.items())]

    @property
    def scores(self) -> dict[int, float]:
        corrected = {number: one.points for number, one in self.corrected.items()}
        return {number: verdict.score for number, verdict in self.verdicts.items()} | corrected

    @property
    def total(self) -> float | None:
        """Return the sum of the points. None if there's nothing to grade, or a chapter is ungraded."""
        return sum(self.scores.values()) if self.scores and not self.ungraded else None


def file_names(submissions: Sequence[Submission]) -> list[str]:
    """Return a name for the files of each student. File systems take up to 255 bytes, with the ending."""
    taken: dict[str, str] = {}  # macOS and Windows don't tell Ann from ann
    for one in submissions:
        name = re.sub(r'[\x00-\x1f/\\:*?"<>|]+', "_", one.name)[:50].strip(". ") or "_"
        plain, number = name, 1
        while name.casefold() in taken:
            number += 1
            name = f"{plain} {number}"
        taken[name.casefold()] = name
    return list(taken.values())


def grade_all(
    submissions: Sequence[Submission],
    chapters: Sequence[Chapter],
    out: Path,
    limits: Limits,
    *,
    corrections: Corrections | None = None,
    jobs: int | None = None,
    progress: Callable[[int, int], None] = lambda done, of: None,
) -> Iterator[Graded]:
    """Grade what isn't graded yet, and return the students in order. `progress` gets the pieces that are
    done, and how many there are to grade.

    If you leave early, the pieces that are being graded still get their verdict, in the background.
    """
    out.mkdir(mode=0o700, parents=True, exist_ok=True)  # only for you: it has the seed, and everyone's work
    (out / VERDICTS).mkdir(exist_ok=True)
    names = file_names(submissions)
    remove_old(out / "feedback", names)
    pool = ThreadPoolExecutor(jobs or os.cpu_count() or 1)
    tasks: dict[Path, Future[Verdict | None]] = {}
    done = count()

    def begin(text: bytes, chapter: Chapter) -> Path:
        to = out / VERDICTS / f"{fingerprint(text, chapter, limits)}.json"
        if to not in tasks and _saved(to) is None:
            tasks[to] = pool.submit(_grade, text, chapter, to, limits)
            tasks[to].add_done_callback(lambda _: progress(next(done) + 1, len(tasks)))
        return to

    def end(path: Path) -> Verdict:
        """Return the verdict. It's only in memory now: a large class has thousands."""
        failed = tasks[path].result() if path in tasks else None
        verdict = failed or _saved(path)
        assert verdict is not None
        return verdict

    try:
        begun = [
            {
                chapter.number: [begin(text, chapter) for text in one.texts(chapter.number)]
                for chapter in chapters
                if chapter.number in one.pieces
            }
            for one in submissions
        ]
        for one, name, paths in zip(submissions, names, begun, strict=True):
            every = {number: _best(one, number, list(map(end, found))) for number, found in paths.items()}
            for number, verdict in every.items():
                path = out / "graded" / name / verdict.piece
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_bytes(one.pieces[number])
            wanted = {chapter.number for chapter in chapters}
            corrected = {n: by for n, by in (corrections or {}).get(one.student, {}).items() if n in wanted}
            ungraded = {
                n: verdict.ours for n, verdict in every.items() if verdict.ours and n not in corrected
            }
            verdicts = {number: verdict for number, verdict in every.items() if not verdict.ours}
            report = None
            if ungraded:
                remove_report(out / "feedback", name)
            elif verdicts or one.unrecognized or corrected:
                report = write_feedback(out / "feedback", name, one, list(verdicts.values()), corrected)
            short = {number: _short(verdict) for number, verdict in verdicts.items()}
            yield Graded(one, short, report, ungraded, corrected)
        pool.shutdown()  # then `progress` has got every piece
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


_known: dict[Check, Check] = {}
"""The checks that passed, once each. All students have the same."""


def _short(verdict: Verdict) -> Verdict:
    """Return a verdict without what only the student's report shows."""
    checks = []
    for check in verdict.checks:
        failure = check.failure and replace(check.failure, diagram=(), printed=(), scenario="")
        short = replace(check, seconds=0, failure=failure)
        checks.append(_known.setdefault(short, short))
    return replace(verdict, checks=tuple(checks))


def _best(mine: Submission, number: int, verdicts: Sequence[Verdict]) -> Verdict:
    """Choose the student's best version of a piece, and note that there are others."""
    if failed := next((verdict for verdict in verdicts if verdict.ours), None):
        return failed
    best = max(verdicts, key=lambda verdict: verdict.score)  # of equal ones, the first
    if len(verdicts) > 1:
        texts = mine.versions[number]
        said = [f"{name} ({verdict.score} points)" for name, verdict in zip(texts, verdicts, strict=True)]
        chosen = said.pop(verdicts.index(best))
        mine.pieces[number] = list(texts.values())[verdicts.index(best)]
        mine.notes.append(f"graded {chosen}, not {listed(said, 'or')}")
    return best


def fingerprint(text: bytes, chapter: Chapter, limits: Limits) -> str:
    """Return a name that changes whenever the verdict could."""
    checks = _read(chapter.checks)
    whole = msgspec.json.encode((__version__, sys.version_info[:2], chapter.number, limits, checks, text))
    return hashlib.sha256(whole).hexdigest()[:24]


@lru_cache(maxsize=16)
def _read(path: Path) -> bytes:
    return path.read_bytes()


def _saved(path: Path) -> Verdict | None:
    try:
        verdict = msgspec.json.decode(path.read_bytes(), type=Verdict)
    except (OSError, msgspec.MsgspecError):
        return None
    return None if verdict.ours else verdict


def _grade(text: bytes, chapter: Chapter, to: Path, limits: Limits) -> Verdict | None:
    """Grade a piece, and save the verdict. If the grader failed, return it, and don't save it."""
    verdict = check_text(text, chapter, limits)
    if verdict.ours:
        return verdict
    part = to.with_suffix(".part")
    part.write_bytes(msgspec.json.encode(verdict))
    part.replace(to)
    return None


def check_text(text: bytes, chapter: Chapter, limits: Limits) -> Verdict:
    """Check a piece in a folder of its own. The folder names no student: another one may have the same code,
    and see the path in what it prints.

    If the grader fails, the verdict says so. The other pieces still get theirs.
    """
    try:
        with tempfile.TemporaryDirectory(prefix="kvlab-piece-") as folder:
            path = Path(folder).resolve() / chapter.piece
            path.write_bytes(text)
            verdict = check_piece(chapter, path, **msgspec.structs.asdict(limits))
    except Exception as error:
        said = (str(error) if isinstance(error, KvlabError) else described(error)).splitlines()[-1]
        return Verdict(chapter.number, chapter.title, chapter.piece, limits.seed, (), broken=said)
    return replace(verdict, piece=chapter.piece)
