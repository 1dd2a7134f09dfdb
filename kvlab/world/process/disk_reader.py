"""Check and read a node's file without changing a byte of it.

SQLite can't be asked to only look. When a connection closes, it moves the log into the file, even a log from
another day. Even a read-only connection may delete the log. So if there is a log, SQLite gets a copy of both.

The log is a second file, n1.sqlite-wal. People copy the first one alone, or put a backup next to the log of a
later run. SQLite opens both without a word, and data is missing. So each log has a random number, in a field
of the file's header that SQLite leaves to us:

    the file without its log    7    "my last changes are in log 7"
    the file with its log      -7    "I am whole"
"""

from __future__ import annotations

import shutil
import sqlite3
import struct
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager
from pathlib import Path
from typing import BinaryIO, NamedTuple

from kvlab.errors import UserError
from kvlab.system import OS, shell

FORMAT = 6
"""The version of what kvlab stores. Formats 0 and 1 have no label: see disk_identity.py. Formats 2 and 3 have
the objects of a design in other forms: see design/disk/old_formats.py. Up to format 4, a design's
members were always n1, n2, ... without a gap, so an older kvlab would start the wrong ones. Format 6
adds sentinels and t-strings to the values of a design."""

LOCK_WAIT_S = 0.5
"""How long to wait for a cluster that is just ending."""

MAGIC = b"SQLite format 3\0"

IN_USE = "another cluster or program is using it. Stop that, or choose another --data-dir"
WHOLE_BACKUP = "To go back to a backup, replace the whole folder with it: later writes are then lost"

_header = struct.Struct(">16s 44x i 4x i")  # the magic, user_version and application_id


class FileHeader(NamedTuple):
    """What a file says without its log: the format of its data, and the number of its log."""

    format: int
    log: int


class DiskRow(NamedTuple):
    table: str
    key: bytes
    data: bytes


class BadFile(UserError):
    """A file isn't what its node left. The text says how to fix that, and recovery_advice.py adds more."""

    def __init__(self, path: Path, text: str) -> None:
        super().__init__(text)
        self.path = path


class LogMissing(BadFile):
    """The file lacks its newest data. With an empty log, it has the older data."""


def log_of(path: Path) -> Path:
    """Return where SQLite has the log of this file. It follows a link."""
    file = path.resolve() if path.is_symlink() else path
    return file.with_name(file.name + "-wal")


def log_number(database: sqlite3.Connection) -> int:
    """Return the number of the log, as the file and its log say it together."""
    return int(database.execute("PRAGMA application_id").fetchone()[0])


def unusable(path: Path, why: str | OSError | sqlite3.DatabaseError) -> UserError:
    """Return the error that explains why this file or folder can't be used."""
    if isinstance(why, OSError):
        why = why.strerror or str(why)
    elif isinstance(why, sqlite3.DatabaseError):
        code = getattr(why, "sqlite_errorcode", 0) & 0xFF
        if code in (sqlite3.SQLITE_NOTADB, sqlite3.SQLITE_CORRUPT):
            return damaged(path)
        why = (
            IN_USE
            if code == sqlite3.SQLITE_BUSY
            else f"{why}. Does the folder exist, and may you write there?"
        )
    return UserError(f"can't store data in {path}: {why}")


def damaged(path: Path) -> BadFile:
    return BadFile(path, f"{path} is damaged. {WHOLE_BACKUP}")


def _foreign(path: Path) -> BadFile:
    return BadFile(
        path, f"kvlab didn't make {path}. Put the node's own file back, or choose another --data-dir"
    )


def too_new(path: Path, found: int, known: int) -> UserError:
    """Return the error for a file whose format has a later number than this kvlab knows."""
    return UserError(
        f"{path} is from a newer kvlab (format {found}, and this one reads up to {known}). "
        "Update kvlab, or choose another --data-dir"
    )


def hold(path: Path, lock: Callable[[], AbstractContextManager[None]], stack: ExitStack) -> None:
    """Take this lock of a file or folder, until `stack` closes. Raises UserError if it's in use."""
    deadline = time.monotonic() + LOCK_WAIT_S
    while True:
        try:
            return stack.enter_context(lock())
        except BlockingIOError:
            if time.monotonic() > deadline:
                raise unusable(path, IN_USE) from None
            time.sleep(0.02)


@contextmanager
def reading(path: Path, table: str = "") -> Iterator[Iterator[DiskRow]]:
    """Yield the rows of a node's file, or of one table. Raises UserError unless the file is whole."""
    if not path.exists() and path.is_symlink():
        raise BadFile(path, f"{path} is a link to {path.readlink()}, which is missing. Bring it back")
    query, values = "SELECT name, key, data FROM kept", [table] if table else []
    if table:
        query += " WHERE name = ?"
    try:
        with ExitStack() as stack:
            database = _opened(path, stack) if path.exists() else None
            # A cursor with unread rows would keep the copy open, and Windows can't delete an open file.
            rows = () if database is None else stack.enter_context(closing(database.execute(query, values)))
            yield map(DiskRow._make, rows)
    except (OSError, sqlite3.DatabaseError) as error:
        raise unusable(path, error) from error


def _opened(path: Path, stack: ExitStack) -> sqlite3.Connection | None:
    """Check the file, and return a connection that can't change it. None: it has no data yet."""
    file = stack.enter_context(path.open("r+b"))  # the lock needs the right to write, and so will the node
    hold(path, lambda: OS.lock_database(file), stack)
    if (alone := _read_header(path, file)) is None:
        return None
    if alone.format > FORMAT:
        raise too_new(path, alone.format, FORMAT)
    log = log_of(path)
    if has_log := log.exists():
        address = _uri(_copied(path, file, stack))
    else:
        address = _uri(path.absolute()) + "?immutable=1"
    database = stack.enter_context(closing(sqlite3.connect(address, uri=True)))
    database.execute("PRAGMA locking_mode = EXCLUSIVE")  # so it needs no shared memory
    database.execute("PRAGMA synchronous = OFF")  # the copy is thrown away
    if (whole := log_number(database)) < 0 and abs(alone.log) != -whole:
        raise BadFile(
            path, f"{log} belongs to another copy of {path.name}. Put that one back. {WHOLE_BACKUP}"
        )
    tables = {name for (name,) in database.execute("SELECT name FROM sqlite_master WHERE type = 'table'")}
    if tables and "kept" not in tables:
        raise _foreign(path)
    # Format 0 has no numbers. But if such a file is empty, all data was in its log.
    if not has_log and (alone.log > 0 or not tables):
        raise LogMissing(
            path, f"{path} lacks its newest data. That was in {log.name}, which is missing. Copy it, too"
        )
    return database if tables else None


def _uri(path: Path) -> str:
    """Return a file's address for SQLite, which wants the server of a network drive as a part of the path."""
    uri = path.as_uri()
    return uri if uri.startswith("file:///") else uri.replace("file:", "file://", 1)


def _read_header(path: Path, file: BinaryIO) -> FileHeader | None:
    """Read the header. None: the file is empty. Raises UserError if SQLite didn't write it."""
    if not (data := file.read(_header.size)):
        return None
    magic, *numbers = _header.unpack(data.ljust(_header.size, b"\0"))
    if magic != MAGIC:
        raise _foreign(path)
    return FileHeader(*numbers)


def _copied(path: Path, file: BinaryIO, stack: ExitStack) -> Path:
    """Copy the open file and its log to a temporary folder. Opening it again would end its lock."""
    with log_of(path).open("r+b") as log:
        try:
            copy = Path(stack.enter_context(tempfile.TemporaryDirectory()), "copy").absolute()
            for source, name in ((file, copy), (log, log_of(copy))):
                source.seek(0)
                with name.open("wb") as target:
                    shutil.copyfileobj(source, target)
        except OSError as error:
            raise UserError(
                f"can't copy {path} to the temporary folder, to check it there: {error.strerror}. Nothing "
                f"was changed. Free some space, or set {shell.temporary_folder_variable()} to another folder"
            ) from error
    return copy
