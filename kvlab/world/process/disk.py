"""The disk of a durable node: one SQLite file. A node writes to it before it confirms anything.

Every call is one transaction in the write-ahead log, and reaches the operating system before `keep`
returns. So confirmed writes survive a SIGKILL at any moment. They survive a power failure only after a sync:
see fsync_thread.py.

If the disk is full, the node refuses the write and keeps the copy that the disk has. If it kept the new copy,
it would confirm it the next time without writing it to disk, and a kill would lose it. Other replicas may
have stored the new copy, so for the client the write is unknown.

Deviation: a database for important data ends its process at the first such error.

The file is locked while the node runs, so two clusters can't use the same data.

The log is a second file, n1.sqlite-wal. It has a number, and disk_reader.py says why. When the file is
closed, SQLite moves the log into it. Then the file alone is whole.
"""

from __future__ import annotations

import contextlib
import os
import secrets
import sqlite3
from collections.abc import Sequence
from contextlib import ExitStack
from itertools import groupby
from pathlib import Path

from kvlab.env import Change
from kvlab.errors import NotKept
from kvlab.world.process import disk_identity
from kvlab.world.process.disk_identity import Label
from kvlab.world.process.disk_reader import FORMAT, LOCK_WAIT_S, log_number, log_of, reading, unusable

LOG_BYTES_MAX = 4 * 1024 * 1024
"""How long a log gets before its changes move into the file. That takes some ms."""

PAGE_BYTES = 4096
"""How much each change adds to the log, besides its data."""

_WRITE = "INSERT OR REPLACE INTO kept VALUES (?, ?, ?)"
_DELETE = "DELETE FROM kept WHERE name = ? AND key = ?"


class SqliteDisk:
    """Tables of bytes. Raises UserError if the file can't be used, and then hasn't changed it."""

    def __init__(self, path: Path, *, large_rows: bool = False, own: Label | None = None) -> None:
        """`large_rows` makes rows of many kB faster, and small ones slower. Either way reads any file.

        With `own`, the file must have this label. A new one gets it.
        """
        self._path = path
        self._log_bytes = LOG_BYTES_MAX  # so the first write begins a new log
        with reading(path, disk_identity.TABLE) as rows:
            first_rows = [own.row()] if own is not None and disk_identity.is_new(path, rows, own) else []
        try:
            with ExitStack() as undo:
                self._file = sqlite3.connect(path, isolation_level=None, timeout=LOCK_WAIT_S)
                undo.callback(self._file.close)
                self._file.execute("PRAGMA locking_mode = EXCLUSIVE")
                self._file.execute("PRAGMA journal_mode = WAL")
                self._file.execute("PRAGMA synchronous = NORMAL")
                # On macOS, a plain fsync leaves the data in the drive's cache, which writes in any order.
                self._file.execute("PRAGMA checkpoint_fullfsync = ON")
                self._file.execute("PRAGMA wal_autocheckpoint = 0")  # because `_begin_log` does more
                if large_rows:  # some systems turn it on, and then SQLite writes zeros over each deleted row
                    self._file.execute("PRAGMA secure_delete = FAST")
                # Without a rowid, the data is in the index, and SQLite reads all of a row to compare its key.
                self._file.execute(
                    "CREATE TABLE IF NOT EXISTS kept (name TEXT, key BLOB, data BLOB, "
                    "PRIMARY KEY (name, key))" + ("" if large_rows else " WITHOUT ROWID")
                )
                for row in first_rows:
                    self.keep(*row)
                undo.pop_all()
        except sqlite3.DatabaseError as error:
            raise unusable(path, error) from error

    def keep(self, table: str, key: bytes, data: bytes | None) -> None:
        """Write or remove a row. Raises NotKept, and then nothing has changed."""
        try:
            if self._log_bytes >= LOG_BYTES_MAX:
                self._begin_log()
            if data is None:
                self._file.execute(_DELETE, (table, key))
            else:
                self._file.execute(_WRITE, (table, key, data))
        except sqlite3.DatabaseError as error:
            raise self._not_kept(error) from error
        self._log_bytes += PAGE_BYTES + len(data or b"")

    def keep_all(self, changes: Sequence[Change]) -> None:
        """Write or remove rows in one transaction. Raises NotKept, and then nothing has changed."""
        if len(changes) == 1:
            self.keep(*changes[0])
            return
        try:
            if self._log_bytes >= LOG_BYTES_MAX:
                self._begin_log()
            with self._file:  # commits, or rolls back
                self._file.execute("BEGIN")
                for removes, rows in groupby(changes, lambda change: change[2] is None):
                    if removes:
                        self._file.executemany(_DELETE, [(table, key) for table, key, _ in rows])
                    else:
                        self._file.executemany(_WRITE, rows)
        except sqlite3.DatabaseError as error:
            raise self._not_kept(error) from error
        self._log_bytes += sum([PAGE_BYTES + len(data or b"") for _, _, data in changes])

    def _not_kept(self, error: sqlite3.DatabaseError) -> NotKept:
        return NotKept(f"can't write to {self._path}: {error}. Free some space there, then try again")

    def kept(self, table: str) -> dict[bytes, bytes]:
        try:
            return dict(self._file.execute("SELECT key, data FROM kept WHERE name = ?", (table,)))
        except sqlite3.DatabaseError as error:
            raise unusable(self._path, error) from error

    def row(self, table: str, key: bytes) -> bytes | None:
        rows = self._file.execute("SELECT data FROM kept WHERE name = ? AND key = ?", (table, key))
        return next((bytes(data) for (data,) in rows), None)

    def close(self) -> None:
        """Move the log into the file. Then a copy of the file alone is whole."""
        with contextlib.suppress(sqlite3.DatabaseError):  # if the disk is full, the log stays
            if log_number(self._file) > 0:  # the disk was full when this log began
                self._begin_log()
        self._file.close()

    def _begin_log(self) -> None:
        """Move the log into the file, and begin a new one.

        Between the two numbers, the file may be whole or not, and any log may belong to it.
        """
        number = secrets.randbelow(2**31 - 1) + 1
        self._file.execute(f"PRAGMA user_version = {FORMAT}")
        self._file.execute(f"PRAGMA application_id = {number}")
        self._file.execute("PRAGMA wal_checkpoint(RESTART)").fetchall()
        self._file.execute(f"PRAGMA application_id = {-number}")
        self._log_bytes = 0


def size_of(path: Path) -> int:
    """Return the bytes in the file and its log."""
    return sum(file.stat().st_size for file in (path, log_of(path)) if file.exists())


def erase(path: Path) -> None:
    """Delete the file, and what SQLite stores next to it. A link stays, and leads to an empty file."""
    log = log_of(path)
    if path.is_symlink() and path.exists():
        os.truncate(path, 0)
    else:
        path.unlink(missing_ok=True)
    for file in (log, log.with_name(log.name.removesuffix("wal") + "shm")):
        file.unlink(missing_ok=True)
