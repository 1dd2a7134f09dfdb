"""The end of the course: a last fuzzing run on the reader's database, and an image of its result."""

from kvlab.course.curriculum import FINALE, Noted, Track
from kvlab.course.mydb.registry import STEPS, StepEntry
from kvlab.course.progress.newest_file import newest_step as newest_step


def optional_steps_left(noted: Noted) -> list[StepEntry]:
    """Return the optional steps that haven't passed."""
    return [step for step in STEPS if step.is_optional and (step.name, "build") not in noted]


def finale_command(track: Track, noted: Noted) -> str:
    """Return what attacks the database of a reader on this track, and draws its card."""
    store = newest_step(noted) if track is Track.MYDB else f"{FINALE.chapter} --mine --seeds 40"
    return f"kvlab fuzz {store} --card my-store.svg"
