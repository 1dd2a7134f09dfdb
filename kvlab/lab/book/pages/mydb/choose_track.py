"""The question what you write in Build. It stands in for your code until you have answered."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from kvlab.course.curriculum import TRACKS, WHICH_TRACK, Track
from kvlab.lab.book.base_page import BookPage
from kvlab.lab.book.blocks import Button, Group, said
from kvlab.lab.book.links import BookLink, ChooseTrack


class TrackPage(BookPage):
    """Enter never answers for you."""

    def __init__(self, now: Track, follow: Callable[[BookLink], None]) -> None:
        buttons = [
            Button(f"{number}  {about}", ChooseTrack(track), "✓ now" if track is now else "")
            for number, (track, about) in enumerate(TRACKS.items(), start=1)
        ]
        question = WHICH_TRACK if now is Track.UNDECIDED else "What do you want to write in Build?"
        later = 'Press 1 or 2. All your files stay, and you can change it later, under "Go further".'
        super().__init__(blocks=[said(question, "bold"), Group(buttons, tight=True), said(later)])
        for number, track in enumerate(TRACKS, start=1):
            self.keys[str(number)] = track.value, partial(follow, ChooseTrack(track))
