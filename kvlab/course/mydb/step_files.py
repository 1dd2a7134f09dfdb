"""Which step of the reader's database a file belongs to. Only its name says that, so it may be unfinished."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

from kvlab.trace.events import Subject


class MydbFile(NamedTuple):
    step: str  # as `kvlab check` calls it
    picture: Subject  # the one that shows what this step adds
    nodes: int = 5  # as in its task


FILES = (
    MydbFile("mydb-1", "servers", nodes=1),
    MydbFile("mydb-2", "servers", nodes=3),
    MydbFile("mydb-3", "ring"),
    MydbFile("mydb-4", "ring"),
    MydbFile("mydb-5", "quorum"),
    MydbFile("mydb-6", "clocks"),
    MydbFile("mydb-7", "gossip"),
    MydbFile("mydb-8", "servers"),
    MydbFile("mydb-9", "trees"),
    MydbFile("mydb-grows", "trees"),
)


def mydb_file(path: Path | str) -> MydbFile | None:
    """Return the row of a file such as mydb_5.py, or None for any other design."""
    step = Path(path).stem.replace("_", "-")
    return next((row for row in FILES if row.step == step), None)
