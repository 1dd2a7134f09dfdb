"""The end of the course: a last fuzzing run on the reader's database, and an image of its result."""

from kvlab.course.curriculum import FINALE, Track
from kvlab.course.projects.project import MYDB


def finale_command(track: Track) -> str:
    """Return what attacks the database of a reader on this track, and draws its card."""
    store = MYDB[-1] if track is Track.MYDB else f"{FINALE.chapter} --mine --seeds 40"
    return f"kvlab fuzz {store} --card my-store.svg"
