"""Give source code a file, because a design is always loaded from one."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory


@contextmanager
def saved_as(name: str, text: str) -> Iterator[Path]:
    """Keep this source code in a temporary file with this name."""
    with TemporaryDirectory(prefix="kvlab-check-") as folder:
        file = Path(folder, name)
        file.write_text(text, encoding="utf-8-sig", errors="replace")  # as in a Repair
        yield file
