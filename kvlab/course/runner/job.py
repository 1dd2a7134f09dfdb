"""The options of a check, and the job that carries them to a grader's process."""

from __future__ import annotations

from collections.abc import Sequence
from enum import Enum, auto

import msgspec

from kvlab.course.mydb.mutation.question import Wanted
from kvlab.course.verdict import Checkpoint, Key, PartResults
from kvlab.usercode.loop_guard import TICK_S

MEMORY_MB = 1024
CHALLENGE_LIMIT_S = 900.0


class Caching(Enum):
    """What to do with the stored results of a design's checks."""

    OFF = auto()
    REFRESH = auto()  # run everything, and store the results
    REUSE = auto()


class CheckOptions(msgspec.Struct, frozen=True, kw_only=True):
    """How to check one file. The defaults are those of a grade."""

    seed: int = 1
    only: Sequence[str] = ()
    """The names of the checks to run. Empty: all."""
    run_all: bool = True
    """Go on after the first failure of a design, or an endless loop of a piece, and shrink every failure."""
    restricted: bool = True
    """False for a debugger, which reads files and the keyboard, and prints. Then the verdict is no grade."""
    skips_breakpoints: bool = False
    """A breakpoint() does nothing. Otherwise, it fails its check."""
    limit_s: float | None = None
    """The most CPU time of the process. None: that of the exercise."""
    memory_mb: int = MEMORY_MB
    """0: no limit."""

    # Only for a piece:
    shrink: bool = True
    """Make counterexamples small. That takes time, and changes no outcome."""
    tick_s: float = TICK_S
    """The CPU time between two looks for an endless loop. 0: code may run forever."""

    # Only for a design:
    previous_text: str = ""
    """The text that the file began as. A report prefers the lines that are new since then."""
    checkpoint: Checkpoint | None = None
    """That of the last check. With one, the verdict says whether its milestone is begun or has regressed."""
    run_optional: bool = True
    """Also run the milestone that has no points."""
    cores: int = 1
    caching: Caching = Caching.OFF
    challenge_limit_s: float = CHALLENGE_LIMIT_S
    """The most CPU time of the challenge. It has its own process, so `limit_s` doesn't include it."""


class Job(msgspec.Struct, frozen=True):
    """What a grader's process should do."""

    exercise: Key
    """The argument of `find_exercise`."""
    files: dict[str, CheckOptions]
    """The path of each file to check, and how."""
    limit_s: float
    """The most CPU time for all of them. This limit and the next count, and not those of their options."""
    memory_mb: int = 0
    """0: no limit."""
    known: PartResults | None = None
    """Results that needn't be computed again. None: the caller keeps no results of parts."""
    questions: Wanted | None = None
    """Search for these questions about the file, and don't check it."""
    passed_digest: str = ""
    """The text with this digest has passed its checks. Run the open challenge on it, and don't check it."""

    # GraderProcess.run sets the others.
    folder: str = ""
    """Its file `answer` gets each `Answer`. `traceback` gets the place of the code when the time is up."""
    secret: str = ""
    """It begins each line of the answer, so the reader's code can't write a verdict."""
    wait_s: float = 0
    """The most time by the clock."""
