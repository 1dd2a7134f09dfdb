"""A node's file: what happens when it's copied, restored or newer than kvlab."""

from __future__ import annotations

import shutil
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from kvlab.errors import UserError
from kvlab.world.process import disk
from kvlab.world.process.disk import SqliteDisk
from kvlab.world.process.disk_reader import log_of


@pytest.fixture
def file(tmp_path: Path) -> Path:
    return tmp_path / "n1.sqlite"


@pytest.fixture
def running(file: Path) -> Iterator[SqliteDisk]:
    """A disk that is still open. A copy of its files is what a SIGKILL leaves."""
    running = SqliteDisk(file)
    running.keep("store", b"k", b"milk")
    yield running
    running.close()


def copied(file: Path, to: str, *, log: bool) -> Path:
    """Copy the file to another folder, with or without its log."""
    folder = file.parent / to
    folder.mkdir(exist_ok=True)
    shutil.copy(file, folder)
    if log:
        shutil.copy(log_of(file), folder)
    return folder / file.name


def stored(file: Path) -> dict[bytes, bytes]:
    disk = SqliteDisk(file)
    try:
        return disk.kept("store")
    finally:
        disk.close()


def test_a_killed_nodes_file_is_whole_with_its_log_and_refused_without(
    file: Path, running: SqliteDisk
) -> None:
    assert stored(copied(file, "both", log=True)) == {b"k": b"milk"}
    alone = copied(file, "alone", log=False)
    with pytest.raises(UserError, match=r"lacks its newest data. That was in n1\.sqlite-wal"):
        stored(alone)
    log_of(alone).touch()  # the last resort
    assert stored(alone) == {}


@pytest.mark.long
def test_a_file_is_whole_or_refused_however_long_its_log_gets(
    file: Path, running: SqliteDisk, monkeypatch: pytest.MonkeyPatch
) -> None:
    """From time to time, a log moves into the file, and the next one begins."""
    monkeypatch.setattr(disk, "LOG_BYTES_MAX", 10_000)
    for i in range(20):
        running.keep("store", b"k", b"%d" % i)
        assert stored(copied(file, "both", log=True)) == {b"k": b"%d" % i}
        with pytest.raises(UserError, match="lacks its newest data"):
            stored(copied(file, "alone", log=False))
        log_of(file.parent / "both" / file.name).unlink(missing_ok=True)


def test_a_closed_file_is_whole_without_a_log(file: Path, running: SqliteDisk) -> None:
    running.close()
    assert not log_of(file).exists()
    assert stored(copied(file, "backup", log=False)) == {b"k": b"milk"}


def test_another_program_may_open_the_file_of_a_killed_node(file: Path, running: SqliteDisk) -> None:
    """SQLite then moves the log into the file, and deletes it."""
    killed = copied(file, "killed", log=True)
    other = sqlite3.connect(killed)
    assert other.execute("SELECT count(*) FROM kept").fetchone() == (1,)
    other.close()
    assert not log_of(killed).exists()
    assert stored(killed) == {b"k": b"milk"}


@pytest.mark.parametrize("killed", [True, False], ids=["of a running node", "of a stopped node"])
def test_a_backup_is_not_mixed_with_the_log_of_a_later_run(file: Path, killed: bool) -> None:
    node = SqliteDisk(file)
    node.keep("store", b"k", b"milk")
    if not killed:
        node.close()
    backup = copied(file, "backup", log=False)
    node.close()
    later = SqliteDisk(file)
    later.keep("store", b"k", b"bread")
    crashed = copied(file, "crashed", log=True)
    later.close()
    shutil.copy(backup, crashed)
    for _ in range(2):  # a node can also be restarted while its cluster runs
        with pytest.raises(UserError, match=r"n1\.sqlite-wal belongs to another copy of n1\.sqlite"):
            stored(crashed)
    assert crashed.read_bytes() == backup.read_bytes()


def test_a_checkpoint_waits_for_the_drive_on_macos(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    connections, connect = [], sqlite3.connect
    monkeypatch.setattr(
        sqlite3, "connect", lambda *a, **k: connections.append(connect(*a, **k)) or connections[-1]
    )
    with closing(SqliteDisk(file)):
        assert connections[-1].execute("PRAGMA checkpoint_fullfsync").fetchone() == (1,)


def test_data_of_a_newer_kvlab_is_refused_and_not_changed(file: Path, running: SqliteDisk) -> None:
    running.close()
    newer = sqlite3.connect(file)
    newer.execute("PRAGMA user_version = 7")
    newer.close()
    before = file.read_bytes()
    with pytest.raises(UserError) as refused:
        stored(file)
    assert str(refused.value) == (
        f"{file} is from a newer kvlab (format 7, and this one reads up to 6). Update kvlab, or choose "
        "another --data-dir"
    )
    assert file.read_bytes() == before


def test_a_damaged_file_is_named(file: Path, running: SqliteDisk) -> None:
    for i in range(100):
        running.keep("store", b"%d" % i, b"v" * 1000)
    running.close()
    data = bytearray(file.read_bytes())
    data[8192:] = b"\xff" * (len(data) - 8192)
    file.write_bytes(data)
    with pytest.raises(UserError, match="sqlite is damaged"):
        stored(file)
