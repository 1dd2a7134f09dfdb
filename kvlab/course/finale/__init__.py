"""The end of the course: a last fuzzing run on the reader's database, and an image of its result."""

from kvlab.course.curriculum import FINALE, Noted, Track
from kvlab.course.projects.project import GROWS, MYDB


def newest_step(noted: Noted) -> str:
    """Return the reader's newest finished file. It stays that while they fix what the fuzzer has found."""
    return GROWS if (GROWS, "build") in noted else MYDB[-1]


def finale_command(track: Track, noted: Noted) -> str:
    """Return what attacks the database of a reader on this track, and draws its card."""
    store = newest_step(noted) if track is Track.MYDB else f"{FINALE.chapter} --mine --seeds 40"
    return f"kvlab fuzz {store} --card my-store.svg"
