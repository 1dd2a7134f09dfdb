"""The Dynamo page of a release was killed. Its rows and siblings open whole, and its contexts still work."""

import json
import shutil
from pathlib import Path

import pytest

from kvlab import Cluster
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.world.process.disk import erase
from tests.helpers.archives import unpacked_data
from tests.helpers.data_folder import opened
from tests.helpers.operations import ok

pytestmark = pytest.mark.long


@pytest.fixture(params=["41dd21f1", "bb8ca54e", "04043527"])
def then(request, tmp_path, monkeypatch):
    """Go to the data and the design of a release, and return what they have."""
    monkeypatch.chdir(unpacked_data(f"{request.param}-dynamo", tmp_path))
    return json.loads(Path(__file__).with_name(f"expected-{request.param}.json").read_bytes())["dynamo"]


def on_the_killed_page(design, body, notes=0):
    world, said = opened(Path("dynamo"), declared(design), nodes=5)
    assert len(said) == notes

    async def run():
        async with world:
            await body(world)

    world.run(run())


def test_each_node_of_the_killed_page_has_its_own_rows(then):
    """This design sends nothing, so no replica can make up for what another has lost."""

    async def look(world):
        assert sorted(world.members()) == sorted(then["on_each"])
        for node, rows in then["on_each"].items():
            assert json.loads(*ok(await world.get(b"?", via=node))) == rows

    on_the_killed_page("designs/look/shop.py", look)


@pytest.mark.parametrize(
    ("then", "is_updated"),
    [("41dd21f1", False), ("bb8ca54e", False), ("bb8ca54e", True), ("04043527", False), ("04043527", True)],
    indirect=["then"],
)
def test_killed_page_has_its_siblings_and_takes_a_context_from_before(then, is_updated):
    if is_updated:
        shutil.copy(example("dynamo"), "designs/shop.py")
    carts = then["values"]
    contexts = then.get("contexts") or [(*then["context"], ["merged"])]  # 41dd21f1 has only one

    async def read(world):
        for key, values in carts.items():
            assert sorted(map(bytes.decode, ok(await world.get(key.encode())))) == values
            assert list(await world.replicas(key.encode())) == then["where"][key]

    async def read_and_merge(world):
        await read(world)
        for key, context, left in contexts:
            ok(await world.put(key.encode(), b"merged", context=context.encode()))
            carts[key] = left

    on_the_killed_page("designs/shop.py", read_and_merge)
    on_the_killed_page("designs/shop.py", read)


@pytest.mark.parametrize("then", ["bb8ca54e"], indirect=True)
def test_todays_page_loses_no_write_when_a_disk_of_the_killed_page_is_wiped(then):
    shutil.copy(example("dynamo"), "designs/shop.py")
    erase(Path("dynamo/n1.sqlite"))

    async def write_at_once(world):
        for key in then["values"]:
            ok(await world.put(key.encode(), b"new", via="n1"))
        await world.sleep(10)
        for key, values in then["values"].items():
            for node in then["where"][key]:
                stored = await world.peek(node, key.encode())
                assert sorted(map(bytes.decode, stored)) == sorted([*values, "new"])

    on_the_killed_page("designs/shop.py", write_at_once, notes=1)


@pytest.mark.processes
@pytest.mark.parametrize("then", ["04043527"], indirect=True)
def test_file_of_a_removed_node_comes_back_with_its_rows(then):
    """These are the steps of docs/keep-data.md."""
    node = then["removed"]
    with Cluster("designs/shop.py", world="process", data_dir="dynamo") as cluster:
        cluster.add(node)
    shutil.copy(f"dynamo/removed-1/{node}.sqlite", "dynamo")

    async def look(world):
        assert sorted(world.members()) == sorted([*then["members"], node])
        assert json.loads(*ok(await world.get(b"?", via=node))) == then["on_removed"]

    on_the_killed_page("designs/look/shop.py", look)
