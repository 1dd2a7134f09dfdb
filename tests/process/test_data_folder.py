"""A data folder: a refused start changes no byte of it, and kvlab opens only its own files."""

from __future__ import annotations

import asyncio
import shutil
import socket
import sqlite3
import subprocess
import sys
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from kvlab.config import ClusterConfig
from kvlab.course.pieces import loader
from kvlab.errors import UserError
from kvlab.world.process.disk import SqliteDisk, erase
from kvlab.world.process.supervisor import ProcessWorld
from tests.helpers.data_folder import files, opened
from tests.helpers.worlds import next_ports

KEYS = [b"k%d" % i for i in range(20)]


def run(folder: Path, value: bytes | None, killed: Path | None = None) -> None:
    """Write or delete all keys in stage 4. `killed` gets the files as a SIGKILL would leave them."""
    world, _ = opened(folder, 4)

    async def body() -> None:
        async with world:
            for key in KEYS:
                await (world.delete(key) if value is None else world.put(key, value))
            await world.sleep(0.1)
            if killed is not None:
                shutil.copytree(folder, killed)

    world.run(body())


def sql(file: Path, statement: str) -> None:
    with closing(sqlite3.connect(file, isolation_level=None)) as other:
        other.execute(statement)


class Start:
    """A start that would be fine: the cluster was killed, and n1's file is gone. A method spoils it."""

    def __init__(self, top: Path, stack: ExitStack) -> None:
        self.folder, self.backup, self.stack = top / "data", top / "backup", stack
        self.file, self.log = self.folder / "n4.sqlite", self.folder / "n4.sqlite-wal"
        self.port, self.settings = next_ports(), {"stage": 4}
        run(self.backup, b"monday")
        shutil.copytree(self.backup, top / "later")
        run(top / "later", b"tuesday" * 100, killed=self.folder)
        erase(self.folder / "n1.sqlite")

    def another_stage(self) -> None:
        self.settings["stage"] = 5

    def another_n(self) -> None:
        self.settings["n"] = 2

    def backup_next_to_a_later_log(self) -> None:
        shutil.copy(self.backup / self.file.name, self.file)

    def missing_log(self) -> None:
        self.log.unlink()

    def newer_format(self) -> None:
        sql(self.file, "PRAGMA user_version = 99")

    def text_file(self) -> None:
        self.file.write_text("dear diary, " * 100)

    def database_of_another_program(self) -> None:
        erase(self.file)
        sql(self.file, "CREATE TABLE notes (text)")

    def cut_off_file(self) -> None:
        SqliteDisk(self.file).close()
        self.file.write_bytes(self.file.read_bytes()[:-4096])
        self.log.touch()

    def damaged_copy(self) -> None:
        sql(self.file, "UPDATE kept SET data = x'c1' WHERE name = 'store'")

    def damaged_ring(self) -> None:
        sql(self.file, "UPDATE kept SET data = x'c1' WHERE name = 'node'")

    def folder_with_the_name_of_a_file(self) -> None:
        erase(self.file)
        self.file.mkdir()

    def link_to_nothing(self) -> None:
        erase(self.file)
        self.file.symlink_to(self.folder.parent / "unplugged" / self.file.name)

    def link_to_the_file_of_another_node(self) -> None:
        erase(self.file)
        self.file.symlink_to("n3.sqlite")

    def file_open_in_another_program(self) -> None:
        code = "import sqlite3, sys; c = sqlite3.connect(sys.argv[1]); c.execute('SELECT * FROM kept'); "
        command = [sys.executable, "-c", code + "print(flush=True); sys.stdin.read()", self.file]
        other = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.stack.enter_context(other).stdout.readline()

    def taken_port(self) -> None:
        self.stack.enter_context(socket.create_server(("127.0.0.1", self.port + 2)))

    def unwritten_piece(self) -> None:
        of = loader.chapter(1)
        self.settings["own_code"] = loader.own_code(1, of.file(of.piece))
        self.settings["stage"], self.folder = 1, self.folder.with_name("one")
        world, _ = opened(self.folder, 1)

        async def body() -> None:
            async with world:
                await world.put(b"k", b"v")

        world.run(body())


REFUSALS = {
    Start.another_stage: "is from stage 4, but you're starting stage 5",
    Start.another_n: "has n=3 replicas, but you're starting with n=2",
    Start.backup_next_to_a_later_log: "n4.sqlite-wal belongs to another copy",
    Start.missing_log: "n4.sqlite lacks its newest data",
    Start.newer_format: "n4.sqlite is from a newer kvlab",
    Start.text_file: "kvlab didn't make .*n4.sqlite",
    Start.database_of_another_program: "kvlab didn't make .*n4.sqlite",
    Start.cut_off_file: "n4.sqlite is damaged",
    Start.damaged_copy: "n4.sqlite is damaged",
    Start.damaged_ring: "n4.sqlite is damaged",
    Start.folder_with_the_name_of_a_file: "n4.sqlite: Is a directory",
    Start.link_to_nothing: "n4.sqlite is a link to .*unplugged",
    Start.link_to_the_file_of_another_node: "n3.sqlite and .*n4.sqlite are the same file",
    Start.file_open_in_another_program: "n4.sqlite: another cluster or program is using it",
    Start.taken_port: "n3 needs port",
    Start.unwritten_piece: "n1 couldn't start",
}


@pytest.mark.processes
@pytest.mark.parametrize("spoil", REFUSALS, ids=lambda spoil: spoil.__name__)
def test_a_refused_start_changes_no_file(tmp_path: Path, spoil) -> None:
    with ExitStack() as stack:
        start = Start(tmp_path, stack)
        spoil(start)
        before = files(start.folder)
        world = ProcessWorld(ClusterConfig(**start.settings), port=start.port, data_dir=start.folder)

        async def main() -> None:
            async with world:
                pass

        with pytest.raises(UserError, match=REFUSALS[spoil]):
            asyncio.run(main())
        assert files(start.folder) == before


@pytest.mark.processes
def test_a_folder_belongs_to_its_cluster_even_while_all_nodes_are_down(tmp_path: Path) -> None:
    async def main() -> None:
        async with ProcessWorld(ClusterConfig(stage=1), port=next_ports(), data_dir=tmp_path) as world:
            await world.kill("n1")
            before = files(tmp_path)
            with pytest.raises(UserError, match="another cluster or program is using it"):
                async with ProcessWorld(ClusterConfig(stage=1), port=next_ports(), data_dir=tmp_path):
                    pass
            assert files(tmp_path) == before

    asyncio.run(main())


@pytest.mark.processes
def test_other_files_stay_as_they_are_from_start_to_end(tmp_path: Path) -> None:
    """The cluster runs a reader's piece, so it starts on a copy first."""
    folder = tmp_path / "data"
    with closing(sqlite3.connect(tmp_path / "notes.sqlite", isolation_level=None)) as notes:
        notes.executescript("PRAGMA journal_mode = WAL; CREATE TABLE notes (text)")
        shutil.copytree(tmp_path, folder, ignore=shutil.ignore_patterns("data"))
    before = files(folder)
    config = ClusterConfig(stage=1, own_code=loader.own_code(1, loader.chapter(1).file("solution.py")))

    async def main() -> None:
        async with ProcessWorld(config, port=next_ports(), data_dir=folder) as world:
            await world.put(b"k", b"v")

    asyncio.run(main())
    after = files(folder)
    assert after.pop("n1.sqlite")
    assert after == before


@pytest.mark.long
@pytest.mark.parametrize("name", ["n2 (copy).sqlite", "n2.sync-conflict.sqlite", "n02.sqlite", "n20.sqlite"])
def test_a_stray_copy_brings_no_deleted_key_back(tmp_path: Path, name: str) -> None:
    run(tmp_path, b"old")
    shutil.copy(tmp_path / "n2.sqlite", tmp_path / name)
    run(tmp_path, None)
    erase(tmp_path / "n1.sqlite")
    world, _ = opened(tmp_path, 4)

    async def body() -> None:
        async with world:
            assert await world.keys("n1") == ()

    world.run(body())


def test_the_file_of_a_node_may_be_a_link(tmp_path: Path) -> None:
    """SQLite has the log next to the file itself."""
    link, elsewhere = tmp_path / "n1.sqlite", tmp_path / "other disk"
    with closing(SqliteDisk(tmp_path / "running.sqlite")) as running:
        running.keep("hints", b"k", b"v")
        shutil.copytree(tmp_path, elsewhere, ignore=shutil.ignore_patterns(elsewhere.name))
    link.symlink_to(elsewhere / "running.sqlite")
    with closing(SqliteDisk(link)) as disk:
        assert list(disk.kept("hints")) == [b"k"]
    erase(link)
    with closing(SqliteDisk(link)) as disk:
        assert disk.kept("hints") == {}
    assert link.is_symlink()
