"""Batch: grade the submissions of a class. Each piece runs in its own process, on all cores.

Invariant: only facts about the code are saved, under a name that changes with all that they depend on. So you
    can interrupt a run, and an accident of the machine is never a grade.
"""

import ast
import hashlib
import re
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from functools import cache, partial
from importlib import metadata
from itertools import count
from pathlib import Path

import msgspec
from msgspec.structs import replace

from kvlab.course.catalog import label
from kvlab.course.exercise_interface import Exercise
from kvlab.course.runner.child_process import challenge_in_a_process, check_piece
from kvlab.course.runner.job import CHALLENGE_LIMIT_S, MEMORY_MB, CheckOptions
from kvlab.course.verdict import Check, Key, Verdict, decode_verdict
from kvlab.errors import KvlabError, listed
from kvlab.explain.counterexample import Counterexample
from kvlab.grade.similarity import parsed, syntax_error
from kvlab.grade.submissions import Submission
from kvlab.system.cores import usable_cores
from kvlab.system.files import write_atomically
from kvlab.usercode.load_file import NEW_BUILTINS, NEW_SYNTAX, NEWEST_PYTHON, described
from kvlab.version import exact_version
from kvlab.world.print_capture import Prints

_SEED = re.compile(r" seed=\d+")


class Limits(msgspec.Struct, frozen=True):
    """How each piece is graded."""

    seed: int = 1
    limit_s: float | None = None
    """None: that of the exercise."""
    memory_mb: int = MEMORY_MB


class Graded(msgspec.Struct, frozen=True):
    """A submission and its verdicts, by chapter."""

    submission: Submission
    verdicts: dict[Key, Verdict]
    ungraded: dict[Key, str] = {}
    """The chapters that have no grade because of the grader or the machine, and why."""

    @property
    def faults(self) -> list[str]:
        """Return everything that needs a person before this student's grade is complete."""
        ungraded = (f"no grade for {label(number)}, because {why}" for number, why in self.ungraded.items())
        return [*dict.fromkeys(self.submission.questions.values()), *ungraded]

    @property
    def scores(self) -> dict[Key, float]:
        corrected = {number: one.points for number, one in self.submission.corrected.items()}
        return {number: verdict.score for number, verdict in self.verdicts.items()} | corrected

    @property
    def total(self) -> float | None:
        """Return the sum of the points. None if there's nothing to grade, or a chapter is ungraded."""
        if not self.scores or self.ungraded:
            return None
        return round(sum(self.scores.values()), 6)  # without it, 1.1 + 2.2 is 3.3000000000000003


def grade_all(
    submissions: Sequence[Submission],
    chapters: Sequence[Exercise],
    saved: Path,
    limits: Limits,
    *,
    jobs: int | None = None,
    has_cap: bool = True,
    challenge: bool = False,
    progress: Callable[[int, int], None] = lambda done, every: None,
) -> Iterator[Graded]:
    """Grade what isn't in the folder `saved` yet, and yield the students in order. `progress` gets the pieces
    that are done, and how many there are. If you leave early, those that have begun are still finished.

    With `challenge`, a file that passes also gets its exercise's open challenge.
    """
    pool = ThreadPoolExecutor(jobs or usable_cores())
    tasks: dict[Path, Future[Verdict | None]] = {}
    done, by_number = count(), {chapter.key: chapter for chapter in chapters}

    def begin(text: bytes, number: Key) -> Path:
        chapter = by_number[number]
        to = saved / f"{fingerprint(text, chapter, limits)}.json"
        if to in tasks:
            return to
        if (known := _saved(to)) is None or (challenge and _lacks_its_challenge(chapter, known)):
            tasks[to] = pool.submit(_grade_and_challenge if challenge else _grade, text, chapter, to, limits)
            tasks[to].add_done_callback(lambda _: progress(next(done) + 1, len(tasks)))
        return to

    def end(path: Path) -> Verdict:
        verdict = (tasks[path].result() if path in tasks else None) or _saved(path)
        assert verdict is not None
        if verdict.challenge and not challenge:
            verdict = replace(verdict, challenge=None)
        return replace(verdict, has_cap=has_cap)  # it isn't saved, so another choice needs no new run

    try:
        begun = [
            {number: [begin(text, number) for text in texts] for number, texts in one.versions.items()}
            for one in submissions
        ]
        for one, paths in zip(submissions, begun, strict=True):
            yield _graded(one, {number: list(map(end, found)) for number, found in paths.items()})
        pool.shutdown()  # then `progress` has got every piece
    finally:
        pool.shutdown(wait=False, cancel_futures=True)


def _no_grade(verdict: Verdict) -> str:
    """Return why this verdict isn't a fact about the code, or ""."""
    if verdict.passed and verdict.like_starter:
        return "the starter passes all checks too, so no repair could get a point. Try another --seed"
    return verdict.accident or (verdict.ours and f"the grader failed: {verdict.ours}")


def _graded(mine: Submission, found: dict[Key, list[Verdict]]) -> Graded:
    """Let the best version of each piece count: of equal ones, the first. If one has no verdict, it might be
    the best, unless another has all points."""
    done = Graded(replace(mine, versions={}, notes=list(mine.notes)), {})
    for number, verdicts in found.items():
        ranked = list(zip(verdicts, mine.versions[number].items(), strict=True))
        ranked.sort(key=lambda one: (bool(_no_grade(one[0])), -one[0].score))
        done.submission.versions[number] = dict(version for _, version in ranked)
        if (why := _no_grade(ranked[-1][0])) and (_no_grade(ranked[0][0]) or not ranked[0][0].passed):
            if number not in mine.corrected:
                done.ungraded[number] = why
            continue
        done.verdicts[number] = ranked[0][0]
        best, *others = (f"{name} ({in_points(verdict.score)})" for verdict, (_, name) in ranked)
        if others:
            done.submission.notes.append(f"graded {best}, not {listed(others, 'or')}")
    return done


def in_points(score: float) -> str:
    return "1 point" if score == 1 else f"{score:g} points"


def fingerprint(text: bytes, chapter: Exercise, limits: Limits) -> str:
    """Return a name that changes whenever the verdict could."""
    whole = (
        grader_version(),
        sys.version_info[:2],
        chapter.key,
        chapter.idea,
        chapter.checks_file.read_bytes(),
        chapter.starter_text if chapter.is_design else "",
        limits,
        text,
    )
    return hashlib.sha256(msgspec.json.encode(whole)).hexdigest()[:24]


@cache
def grader_version() -> tuple[str, str]:
    return exact_version(), metadata.version("hypothesis")  # it chooses the examples


def _saved(path: Path) -> Verdict | None:
    try:
        return decode_verdict(path.read_bytes())
    except OSError, msgspec.MsgspecError, RecursionError:
        return None


def _grade(text: bytes, chapter: Exercise, to: Path, limits: Limits) -> Verdict | None:
    """Grade a piece, and save the verdict. If it isn't a grade, return it instead."""
    verdict = _check(text, chapter, limits)
    if verdict.accident:
        verdict = _check(text, chapter, limits)
    if verdict.problem and sys.version_info < NEWEST_PYTHON and NEW_SYNTAX.search(syntax_error(text)):
        said = "this Python can't read line {}, but a newer one may. Grade with Python {}.{}"
        return replace(verdict, accident=said.format(verdict.problem.line, *NEWEST_PYTHON))
    if not verdict.passed and sys.version_info < NEWEST_PYTHON and (name := _new_builtin_in(text)):
        said = "this Python has no builtin {}. Grade with Python {}.{}"
        return replace(verdict, accident=said.format(name, *NEWEST_PYTHON))
    if _no_grade(verdict):
        return verdict
    _save(verdict, to)
    return None


def _new_builtin_in(text: bytes) -> str | None:
    """Return one of the NEW_BUILTINS that this code uses, and doesn't define itself."""
    if syntax_error(text):
        return None
    used, defined = set(), set()
    for node in ast.walk(parsed(text)):
        match node:
            case ast.Name(name, ast.Load()):
                used.add(name)
            case ast.Name(name) | ast.arg(name) | ast.alias(name):
                defined.add(name)
            case ast.FunctionDef(name) | ast.ClassDef(name):
                defined.add(name)
    return next((name for name in NEW_BUILTINS if name in used - defined), None)


def _save(verdict: Verdict, to: Path) -> None:
    write_atomically(to, msgspec.json.encode(verdict))


def _lacks_its_challenge(chapter: Exercise, verdict: Verdict) -> bool:
    return chapter.has_challenge and verdict.passed and verdict.challenge is None


def _grade_and_challenge(text: bytes, chapter: Exercise, to: Path, limits: Limits) -> Verdict:
    """Grade a piece unless its verdict is saved, and add the challenge. Save that if its search has ended."""
    verdict = _saved(to) or _grade(text, chapter, to, limits) or _saved(to)
    assert verdict is not None
    verdict = with_challenge(text, chapter, verdict, limits.memory_mb)
    if verdict.challenge and not verdict.challenge.problem:
        _save(verdict, to)
    return verdict


def with_challenge(
    text: bytes, chapter: Exercise, verdict: Verdict, memory_mb: int, limit_s: float = CHALLENGE_LIMIT_S
) -> Verdict:
    """Return the verdict of this text with the result of the open challenge, if it passes and has one."""
    if not _lacks_its_challenge(chapter, verdict):
        return verdict
    options = CheckOptions(memory_mb=memory_mb, challenge_limit_s=limit_s)
    with tempfile.TemporaryDirectory(prefix="kvlab-piece-") as folder:
        (path := Path(folder).resolve() / chapter.piece).write_bytes(text)
        found = challenge_in_a_process(chapter, replace(verdict, piece=str(path)), options)
    return replace(verdict, challenge=found)


def _check(text: bytes, chapter: Exercise, limits: Limits) -> Verdict:
    """Check a piece in a folder that names no student: another one may have the same code, and see the path
    in what it prints. If the grader fails, the verdict says so, and the other pieces still get theirs."""
    try:
        with tempfile.TemporaryDirectory(prefix="kvlab-piece-") as folder:
            path = Path(folder).resolve() / chapter.piece
            path.write_bytes(text)
            # A report of mydb prefers the lines that are new in this chapter.
            earlier = chapter.starter_text if chapter.starts_as_copy else ""
            options = CheckOptions(
                previous_text=earlier, run_optional=False, **msgspec.structs.asdict(limits)
            )
            verdict = check_piece(chapter, path, options)
    except Exception as error:
        said = (str(error) if isinstance(error, KvlabError) else described(error)).splitlines()[-1]
        return replace(chapter.empty_verdict(chapter.piece, limits.seed), broken=said)
    if chapter.is_design and limits.seed != 1:
        verdict = replace(verdict, checks=tuple(map(_without_seed, verdict.checks)))
    return replace(verdict, piece=chapter.piece)


def _without_seed(check: Check) -> Check:
    """Students see the run of a project's failure. It must not tell them the secret seed."""
    if (found := check.failure) is None:
        return replace(check, scenario="", printed=Prints())
    hidden = partial(_SEED.sub, "")
    if (run := found.counterexample) is not None:
        run = msgspec.convert(_hidden_in(msgspec.to_builtins(replace(run, scenario=""))), Counterexample)
    expected, got, *trail = map(hidden, (found.expected, found.got, *found.trail))
    found = replace(found, expected=expected, got=got, trail=tuple(trail), scenario="", counterexample=run)
    return replace(check, failure=replace(found, printed=tuple(map(hidden, found.printed))))


def _hidden_in(data: object) -> object:
    """Take the seed out of each text in this JSON value. The reader's own lines stay as they are."""
    if isinstance(data, dict):
        return {name: part if name == "code" else _hidden_in(part) for name, part in data.items()}
    if isinstance(data, list | tuple):
        return [_hidden_in(part) for part in data]
    return _SEED.sub("", data) if isinstance(data, str) else data
