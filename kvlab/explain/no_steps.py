"""The reasons why kvlab can't show the lines of a failure."""

from __future__ import annotations

import msgspec

from kvlab.usercode.load_file import described


class NoSteps(msgspec.Struct, frozen=True):
    """Why a failure has no explanation. The failure itself is certain."""

    reason: str

    def __str__(self) -> str:
        return f"No steps: {self.reason}"

    @classmethod
    def after(cls, error: Exception) -> NoSteps:
        """Return the reason for an error in our own code."""
        return cls(f"kvlab's explanation has a bug ({described(error).splitlines()[0]}).")


ANOTHER_WAY = NoSteps("the replay went another way than the run that failed.")
TOO_COSTLY = NoSteps("this run does too much for kvlab to follow it line by line.")
ENDLESS = NoSteps("kvlab doesn't replay an endless loop.")
SHARED = NoSteps("one node reaches into another, so kvlab would blame the wrong lines.")
LOST_TRACK = NoSteps("a value in a large `disk` has changed, and kvlab didn't see where.")
NONE_FOUND = NoSteps("kvlab has found none that leads to this failure.")
