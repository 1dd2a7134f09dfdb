"""A node's file knows its cluster. Files from before the label get one, even if that start is killed."""

from __future__ import annotations

import asyncio
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from kvlab.config import ClusterConfig
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import UserError
from kvlab.stage import Stage
from kvlab.world.process.disk import SqliteDisk, erase
from kvlab.world.process.supervisor import ProcessWorld
from tests.helpers.archives import unpacked_data
from tests.helpers.data_folder import files, opened
from tests.helpers.operations import ok
from tests.helpers.worlds import next_ports

pytestmark = pytest.mark.long

DESIGN = Path(__file__).parents[1] / "stages" / "eleventh.py"


def gift(folder: Path, stage: int | Stage = 10) -> tuple[bytes, ...]:
    """Start the bank, and return what is left on the gift card."""
    world, _ = opened(folder, stage)

    async def body() -> tuple[bytes, ...]:
        async with world:
            await world.sleep(3)
            return ok(await world.get(b"gift"))

    return world.run(body())


@pytest.fixture
def old(tmp_path: Path) -> Path:
    """A killed bank of format 1."""
    unpacked_data("61bfbb8-stage10", tmp_path)
    shutil.copytree(tmp_path / "stage10", tmp_path / "backup")
    return tmp_path / "stage10"


def replace_n3(folder: Path, source: Path) -> None:
    erase(folder / "n3.sqlite")
    for file in source.glob("n3.sqlite*"):
        shutil.copy(file, folder)


@pytest.mark.parametrize("writes", range(6))
def test_start_that_is_killed_while_it_labels_old_files_is_finished_by_the_next(
    old: Path, writes: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    keep, left = SqliteDisk.keep, iter(range(writes))

    def keep_or_die(disk: SqliteDisk, *row: object) -> None:
        if next(left, None) is None:
            raise KeyboardInterrupt
        keep(disk, *row)

    with monkeypatch.context() as patch:
        patch.setattr(SqliteDisk, "keep", keep_or_die)
        with pytest.raises(KeyboardInterrupt):
            gift(old)
    assert gift(old) == (b"40",)
    replace_n3(old, old.parent / "backup")
    with pytest.raises(UserError, match=r"n3\.sqlite is from another cluster than n1\.sqlite and n2\.sqlite"):
        gift(old)


def test_labeled_files_have_a_format_that_an_older_kvlab_refuses(old: Path) -> None:
    gift(old)
    for path in old.iterdir():
        with closing(sqlite3.connect(path)) as file:
            assert file.execute("PRAGMA user_version").fetchone() == (6,)


@pytest.mark.parametrize("is_labeled", [False, True])
def test_node_whose_file_is_gone_joins_its_cluster_again(old: Path, is_labeled: bool) -> None:
    if is_labeled:
        gift(old)
    for node in ("n1", "n3"):
        erase(old / f"{node}.sqlite")
        assert gift(old) == (b"40",)
    assert gift(old) == (b"40",)


def test_node_of_the_bank_that_was_killed_before_it_had_a_log_counts_as_lost(old: Path) -> None:
    with closing(sqlite3.connect(old / "n1.sqlite", isolation_level=None)) as file:
        file.execute("DELETE FROM kept WHERE name != 'node'")
    world, [said] = opened(old, 10)
    world.run(world.close())
    assert "has no data of n1" in said


def test_old_file_of_another_stage_is_named(old: Path) -> None:
    replace_n3(old, unpacked_data("61bfbb8-stage9", old.parent) / "stage9")
    with pytest.raises(UserError, match=r"n3\.sqlite is from another cluster"):
        gift(old)


def test_cluster_that_was_killed_in_its_first_start_begins_again(tmp_path: Path) -> None:
    world, _ = opened(tmp_path, 10)
    world.run(world.close())  # each file has a label, and nothing else
    assert gift(tmp_path) == ()


@pytest.mark.processes
def test_node_refuses_a_file_that_was_replaced_while_it_was_down(tmp_path: Path) -> None:
    folder, other = tmp_path / "data", tmp_path / "other"
    theirs, _ = opened(other, 1)
    theirs.run(theirs.close())

    async def main() -> None:
        async with ProcessWorld(ClusterConfig(stage=1), port=next_ports(), data_dir=folder) as world:
            await world.kill("n1")
            erase(folder / "n1.sqlite")
            shutil.copy(other / "n1.sqlite", folder)
            before = files(folder)
            with pytest.raises(
                UserError, match=r"isn't the file that n1 had in this cluster.*end the cluster"
            ):
                await world.restart("n1")
            assert files(folder) == before
            await world.restart("n1", empty=True)
            ok(await world.put(b"cart", b"milk"))

    asyncio.run(main())
    ours, _ = opened(folder, 1)
    assert list(ours.disks["n1"].kept("store")) == [b"cart"]
    ours.run(ours.close())


@pytest.mark.parametrize(
    ("starting", "advice"),
    [(5, "stage 5, quorum"), ("other.py", "your design, other.py")],
    ids=["stage", "design"],
)
def test_folder_remembers_the_name_of_your_design(tmp_path: Path, starting: int | str, advice: str) -> None:
    folder, mine = tmp_path / "data", declared(DESIGN)
    world, _ = opened(folder, mine)
    world.disks["n1"].keep("log", b"my own table", b"with the name of one of the bank")

    async def put() -> None:
        async with world:
            ok(await world.put(b"gift", b"40"))

    world.run(put())
    other = starting if isinstance(starting, int) else declared(shutil.copy(DESIGN, tmp_path / starting))
    with pytest.raises(UserError) as refusal:
        opened(folder, other)
    assert f"is from eleventh.py, but you're starting {advice}. Start eleventh.py, or" in str(refusal.value)
    erase(folder / "n2.sqlite")
    assert gift(folder, mine) == (b"40",)


def test_your_design_is_refused_in_the_folder_of_a_stage(old: Path) -> None:
    with pytest.raises(UserError, match=r"is from stage 10, but you're starting your design, eleventh\.py"):
        opened(old, declared(DESIGN))


def test_node_of_a_design_with_replicas_gets_no_copies_that_only_the_design_could_place(
    tmp_path: Path,
) -> None:
    stage = declared(example("dynamo"))
    world, _ = opened(tmp_path, stage)
    world.run(world.start())
    assert world.run(world.put(b"cart:42", b"milk")).outcome == "ok"
    world.run(world.sleep(0.1))
    world.run(world.close())
    erase(tmp_path / "n1.sqlite")
    world, [said] = opened(tmp_path, stage)
    world.run(world.start())
    assert [world.run(world.peek(node, b"cart:42")) for node in ("n1", "n2")] == [(), (b"milk",)]
    world.run(world.close())
    assert "has no data of n1. It starts empty." in said
