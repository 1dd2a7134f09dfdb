"""The end of the course: a last fuzzing run on the reader's database, and an image of its result."""

from itertools import pairwise

from kvlab.course.curriculum import FINALE, Noted, Track
from kvlab.course.mydb.registry import MYDB, OPTIONAL_STEPS, STEPS, StepEntry


def newest_step(noted: Noted) -> str:
    """Return the reader's newest finished file. It stays that while they fix what the fuzzer has found."""
    return next((name for name in reversed(OPTIONAL_STEPS) if (name, "build") in noted), MYDB[-1])


def next_optional_step(noted: Noted) -> StepEntry | None:
    """Return the optional step that follows the reader's newest finished file, or None after the last."""
    newest = newest_step(noted)
    return next((after for before, after in pairwise(STEPS) if before.name == newest), None)


def finale_command(track: Track, noted: Noted) -> str:
    """Return what attacks the database of a reader on this track, and draws its card."""
    store = newest_step(noted) if track is Track.MYDB else f"{FINALE.chapter} --mine --seeds 40"
    return f"kvlab fuzz {store} --card my-store.svg"
