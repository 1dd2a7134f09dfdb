"""Read a workspace from a zip, made by the site's "Download my work" or by any program that zips.

Invariant: a zip is read and tried out as a whole before anything is written, and nothing is ever overwritten.
"""

from __future__ import annotations

import os
import tempfile
import zipfile
import zlib
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

from kvlab.course.catalog import exercises, our_mydb
from kvlab.course.curriculum import AT
from kvlab.course.progress.edits import EDITS, edits_in
from kvlab.course.progress.file import PROGRESS, done_in, with_entry
from kvlab.course.progress.git_merge_rules import RULES, add_lines
from kvlab.course.workspace import Updated, Workspace, begin_bare
from kvlab.errors import UserError
from kvlab.text.paths import is_forbidden
from kvlab.text.textfile import read_text, text_of

UNPACKED_BYTES_MAX = 100_000_000
WORKBENCH = "workbench"
"""The folder with the designs that the reader wrote in the site's workbench."""
_NOT_YOURS = ("__MACOSX", "__pycache__", ".DS_Store")
"""What other programs add to a folder or a zip."""


def read(path: Path) -> dict[str, bytes]:
    """Return the files of a zipped workspace, by their paths in it. Raises UserError if it isn't one."""
    try:
        with zipfile.ZipFile(path) as packed:
            if sum(entry.file_size for entry in packed.infolist()) > UNPACKED_BYTES_MAX:
                most = UNPACKED_BYTES_MAX // 1_000_000
                raise UserError(
                    f"{path.name} has more than {most} MB in it, so it isn't only your kvlab work"
                )
            found = {
                PurePosixPath(entry.filename.replace("\\", "/")): packed.read(entry)
                for entry in packed.infolist()
                if not entry.is_dir()
            }
    except OSError as error:
        raise UserError(f"can't read {path}: {error.strerror}") from None
    except (zipfile.BadZipFile, zlib.error, EOFError, NotImplementedError, RuntimeError) as error:
        raise UserError(f"{path.name} isn't a zip file that kvlab can read: {error}") from None
    for name in found:
        if name.is_absolute() or ".." in name.parts or ":" in name.parts[0]:
            raise UserError(f"{path.name} has a file outside of its folder: {name}. It isn't from kvlab")
    # A zip that you make yourself often has the folder around the files.
    roots = sorted((name.parent for name in found if name.name == PROGRESS), key=lambda root: len(root.parts))
    if not roots:
        raise UserError(
            f"{path.name} isn't a kvlab workspace: it has no {PROGRESS}. The site makes such a file when you "
            "choose `Download my work`"
        )
    files = {
        str(name.relative_to(roots[0])): data
        for name, data in found.items()
        if name.is_relative_to(roots[0]) and not set(name.parts) & set(_NOT_YOURS)
    }
    _require_possible_names(files, path)
    done_in(text_of(files[PROGRESS]), f"{path.name}, {PROGRESS}")
    return files


def _require_possible_names(names: Iterable[str], path: Path) -> None:
    """Raise UserError if this machine can't have a file of each name."""
    seen: dict[str, str] = {}
    for name in names:
        if is_forbidden(name):
            why = "Windows doesn't allow that name"
        elif (other := seen.setdefault(os.path.normcase(name), name)) != name:
            why = f"Windows can't tell it from {other}"
        else:
            continue
        raise UserError(
            f"can't import {name} from {path.name}: {why}. Nothing was written. Rename that file in the zip, "
            "and try again"
        )


def unpack(path: Path, folder: Path) -> Workspace:
    """Make a new workspace, with the reader's files and progress from this zip. Raises UserError.

    Lessons and scripts that came with kvlab stay as they are in the new workspace.
    """
    files = read(path)
    with tempfile.TemporaryDirectory(prefix="kvlab-import-") as trial:
        empty = begin_bare(Path(trial))
        try:
            tried = _fill(empty, files)
            tried.handed_out()
            for of in exercises().values():
                tried.version(of)  # this reads the reader's file, as the next command will
        except OSError as error:
            if error.filename is None:  # the disk is full
                raise
            raise UserError(
                f"can't import {os.path.relpath(error.filename, trial)} from {path.name}: {error.strerror}. "
                "Nothing was written. Take that file out of the zip, and try again"
            ) from None
    return _fill(begin_bare(folder), files)


def _fill(mine: Workspace, files: dict[str, bytes]) -> Workspace:
    yours = {PROGRESS, EDITS, "break.scenario", *(of.piece for of in exercises().values())}
    for of in exercises().values():
        if any(name.startswith(f"{of.place}/") for name in files):
            mine.add(of)
    for name, data in files.items():
        target = mine.folder / name
        if name in RULES:  # a class's template may have brought rules too
            add_lines(target, data.splitlines())
        elif target.name in yours or not target.exists():
            target.parent.mkdir(parents=True, exist_ok=True)
            target.write_bytes(data)
    for of in our_mydb().values():
        if mine.chapter_folder(of).is_dir():
            mine.give(of, Updated())
    mine.add_first_files(mine.track())
    _name_passed_code(mine, files)
    if EDITS not in files and any(word == AT for _, word in mine.noted()):
        edits_in(mine.folder).save_all()  # the progress says where the reader is, whatever they have begun
    return mine


def _name_passed_code(mine: Workspace, files: dict[str, bytes]) -> None:
    """Add its file's digests to each pass from the site, so a later edit counts as a change."""
    noted, path = mine.noted(), mine.folder / PROGRESS
    for of in exercises().values():
        if noted.get((of.key, "build")) == "" and f"{of.place}/{of.piece}" in files:
            path.write_bytes(with_entry(read_text(path), of.key, "build", mine.version(of)).encode())
