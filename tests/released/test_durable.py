"""Data that durable clusters stored opens whole: every key reads as its clients were told.

These clusters were killed while they wrote, or stopped with hints. Here, simulated nodes use the files.
"""

from __future__ import annotations

import json
import time
from pathlib import Path

import msgspec
import pytest

from kvlab.copies import Copy
from kvlab.messages import NodeId
from tests.helpers.archives import DURABLE, unpacked_data
from tests.helpers.data_folder import opened
from tests.helpers.operations import ok
from tests.helpers.worlds import until

pytestmark = pytest.mark.long


@pytest.mark.parametrize("name", [path.stem for path in sorted(DURABLE.glob("*-stage*.txz"))])
def test_every_key_reads_as_it_was_acknowledged(name: str, tmp_path: Path) -> None:
    stage = name.partition("-")[2]
    told = json.loads((unpacked_data(name, tmp_path) / f"{stage}.json").read_text())
    told = told.get("must", told)  # since 61bfbb8, the writes that were in flight are listed too
    told = {key: sorted(values) for key, values in told.items() if not key.startswith("short")}  # expired
    world, said = opened(tmp_path / stage, int(stage.removeprefix("stage")))
    assert not said

    async def body() -> dict[str, list[str]]:
        async with world:
            found = {key: ok(await world.get(key.encode())) for key in told}
            return {key: sorted(value.decode() for value in values) for key, values in found.items()}

    assert world.run(body()) == told


def test_bank_agrees_on_what_was_uncommitted_and_goes_on(tmp_path: Path) -> None:
    maybe = json.loads((unpacked_data("61bfbb8-stage10", tmp_path) / "stage10.json").read_text())["maybe"]
    world, _ = opened(tmp_path / "stage10", 10)

    async def body() -> None:
        async with world:
            assert world.up() == ["n1", "n2", "n3"]
            for key, value in maybe.items():
                found = {ok(await world.get(key.encode(), via=node)) for node in world.up()}
                assert found in ({()}, {(value.encode(),)})
            ok(await world.put_if(b"gift", b"5", (b"40",)))
            ok(await world.put_if(b"visits", b"76", (b"75",)))

    world.run(body())


@pytest.mark.parametrize("release", ["ac4810b7", "0df62988"])
def test_bank_goes_on_with_its_gift_card_and_its_counter(release: str, tmp_path: Path) -> None:
    world, _ = opened(unpacked_data(f"{release}-stage10", tmp_path) / "stage10", 10)

    async def body() -> None:
        async with world:
            ok(await world.put_if(b"gift", b"5", (b"40",)))
            ok(await world.put_if(b"visits", b"21", (b"20",)))

    world.run(body())


@pytest.mark.parametrize("release", ["61bfbb8", "ac4810b7", "0df62988"])
def test_keys_keep_their_expiry(release: str, tmp_path: Path) -> None:
    world, _ = opened(unpacked_data(f"{release}-stage9", tmp_path) / "stage9", 9)
    rows = [row for disk in world.disks.values() if (row := disk.row("store", b"ttl:1"))]
    world.run(world.close())
    ends = {one.expires_ms for row in rows for one in msgspec.msgpack.decode(row, type=Copy).siblings}
    assert {time.gmtime(ms / 1000)[:2] for ms in ends} == {(2056, 12)}


@pytest.mark.parametrize(
    ("release", "away", "count"),
    [("53ca71a", "n5", 181), ("61bfbb8", "n4", 35), ("ac4810b7", "n4", 26), ("0df62988", "n4", 11)],
)
def test_hints_of_a_killed_cluster_are_all_there(release: str, away: str, count: int, tmp_path: Path) -> None:
    world, _ = opened(unpacked_data(f"{release}-stage9", tmp_path) / "stage9", 9)
    rows = [row for disk in world.disks.values() for row in disk.kept("hints").values()]
    hints = [msgspec.msgpack.decode(row, type=tuple[str, bytes, Copy]) for row in rows]
    assert [owner for owner, _, _ in hints] == [away] * count

    async def body() -> None:
        async with world:

            async def all_are_delivered() -> bool:
                return not any(disk.kept("hints") for disk in world.disks.values())

            await until(world, all_are_delivered)

    world.run(body())


@pytest.mark.parametrize("stage", [8, 9])
def test_hints_still_reach_the_node_that_was_away(stage: int, tmp_path: Path) -> None:
    world, _ = opened(unpacked_data("2070343-hints", tmp_path) / f"graceful{stage}", stage)

    async def body() -> None:
        async with world:
            keys = [b"cart:%d" % i for i in range(12)]
            away = [key for key in keys if NodeId("n3") in await world.replicas(key)]
            assert away
            assert await world.keys("n3") == ()
            for key in keys:
                assert ok(await world.get(key)) == (b"milk",)

            async def has_all() -> bool:
                return set(await world.keys("n3")) == set(away)

            await until(world, has_all)

    world.run(body())
