"""Edited results: write the results of a run, and never lose what a person has changed in the last ones."""

import hashlib
import os
from pathlib import Path

import msgspec

from kvlab.course.workspace import free_name
from kvlab.grade.private_folder import gitignore_patterns, make_private
from kvlab.grade.uploads.archives import VERDICTS
from kvlab.text.paths import is_forbidden

_PATTERNS = (
    *("feedback/", "graded/", "kept/", f"{VERDICTS}/", "*.csv", "*-feedback.zip"),
    *gitignore_patterns("seed.json", "class.html", "questions.html", "questions-key.html", "similar.html"),
)
"""All that grading writes, with the backups."""


class Results:
    """The results in a folder, and what they looked like when we wrote them."""

    def __init__(self, out: Path) -> None:
        self.out, self._path = out, out / VERDICTS / "written.json"
        self._fresh: set[str] = set()
        self.changed: dict[str, Path] = {}
        """Where the files are now that a person has changed."""
        self.unknown: dict[str, Path] = {}
        """The same for files without a digest. Version 0.2 saved none for its reports."""
        try:
            saved = msgspec.json.decode(self._path.read_bytes(), type=dict[str, str])
        except OSError, msgspec.MsgspecError:
            saved = {}
        self._written = {os.fsdecode(name.encode()): digest for name, digest in saved.items()}

    def write(self, name: str, data: bytes, *, edits_stay: bool = False) -> Path:
        """Write a result. With `edits_stay`, an edited file stays in its place until we have news for it."""
        path, digest = self.out / name, hashlib.sha256(data).hexdigest()
        self._fresh.add(name)
        stays = edits_stay and self._written.get(name) == digest
        if not (path.is_file() and (stays or path.read_bytes() == data)):
            self._clear(name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)
        self._written[name] = digest
        return path

    def remove_stale(self, *patterns: str) -> None:
        """Remove what an earlier run wrote and this one didn't. `patterns` find what has no digest."""
        found = {path.relative_to(self.out).as_posix() for one in patterns for path in self.out.glob(one)}
        fresh = {name.casefold(): self.out / name for name in self._fresh}
        for name in sorted((found | self._written.keys()) - self._fresh):
            if is_forbidden(name):  # another system wrote it, and this one would take it for a device
                continue
            path, twin = self.out / name, fresh.get(name.casefold())
            if twin and path.exists() and path.samefile(twin):  # ann is Ann now, and the disk ignores case
                self._written.pop(name, None)
            else:
                self._clear(name)

    def __enter__(self) -> None:
        make_private(self.out, _PATTERNS)
        self._path.parent.mkdir(exist_ok=True)

    def __exit__(self, *_: object) -> None:
        self._path.write_bytes(
            msgspec.json.encode({os.fsencode(name).decode(): one for name, one in self._written.items()})
        )

    def _clear(self, name: str) -> None:
        """Remove a file. If it isn't ours any more, keep it: a table beside the new one, others in kept/."""
        path, digest = self.out / name, self._written.pop(name, None)
        if path.is_file() and digest != hashlib.sha256(path.read_bytes()).hexdigest():
            backup = self.out / "kept" / name if "/" in name else path
            backup.parent.mkdir(parents=True, exist_ok=True)
            (self.changed if digest else self.unknown)[name] = path.rename(free_name(backup, path.suffix))
        path.unlink(missing_ok=True)
