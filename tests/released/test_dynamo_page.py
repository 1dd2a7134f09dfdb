"""The Dynamo page of a release was killed. Its rows and siblings open whole, and its contexts still work."""

import json
from pathlib import Path

import pytest

from kvlab.design.loader import declared
from tests.helpers.archives import unpacked_data
from tests.helpers.data_folder import opened
from tests.helpers.operations import ok

pytestmark = pytest.mark.long


@pytest.fixture(params=["41dd21f1", "bb8ca54e"])
def then(request, tmp_path, monkeypatch):
    """Go to the data and the design of a release, and return what they have."""
    monkeypatch.chdir(unpacked_data(f"{request.param}-dynamo", tmp_path))
    return json.loads(Path(__file__).with_name(f"expected-{request.param}.json").read_bytes())["dynamo"]


def on_the_killed_page(design, body):
    world, said = opened(Path("dynamo"), declared(design), nodes=5)
    assert not said

    async def run():
        async with world:
            await body(world)

    world.run(run())


def test_each_node_of_the_killed_page_has_its_own_rows(then):
    """This design sends nothing, so no replica can make up for what another has lost."""

    async def look(world):
        for node, rows in then["on_each"].items():
            assert json.loads(*ok(await world.get(b"?", via=node))) == rows

    on_the_killed_page("designs/look/shop.py", look)


def test_killed_page_has_its_siblings_and_takes_a_context_from_before(then):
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
