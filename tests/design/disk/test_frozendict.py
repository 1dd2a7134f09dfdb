"""Python 3.15's frozendict can be sent and saved, and can be a context."""

import sys

import pytest

pytestmark = pytest.mark.skipif(sys.version_info < (3, 15), reason="frozendict is new in Python 3.15")

CLOCK = "class Clock(frozendict): ..."


@pytest.mark.parametrize(
    "value", ["frozendict()", "frozendict(n1=[1])", "{frozendict(n1=1): 2}", "Clock(n1=frozendict(a=1))"]
)
def test_frozendict_is_the_same_in_a_context_in_a_message_and_after_a_restart(start, value):
    body = f"""
    async def put(self, key, value, context):
        self.disk[frozendict(key=key)] = await self.call("n2", self.echo, context)

    async def echo(self, context):
        return context

    async def get(self, key):
        saved = self.disk.get(frozendict(key=key))
        return [str(saved == {value} and repr(saved) == repr({value}))], {value}
    """
    cluster = start(body, CLOCK)
    assert cluster.get("cart", via="n1").values == ["False"]
    assert cluster.put("cart", "milk", via="n1").ok
    cluster.kill("n1")
    cluster.restart("n1")
    assert cluster.get("cart", via="n1").values == ["True"]


@pytest.mark.parametrize("kind", ["frozendict", "Clock"])
@pytest.mark.parametrize("carts", ["self.alias", "self.disk['saved']['carts']"])
def test_change_of_a_list_inside_a_frozendict_is_saved(start, kind, carts):
    body = f"""
    def __init__(self):
        saved = self.disk.setdefault("saved", {kind}(carts=[]))
        self.alias = saved["carts"] if "alias" in "{carts}" else None

    async def put(self, key, value):
        {carts}.append(value)

    async def get(self, key):
        return " ".join(self.disk["saved"]["carts"])
    """
    cluster = start(body, CLOCK, nodes=1)
    assert all(cluster.put("cart", value).ok for value in ("milk", "eggs"))
    cluster.kill("n1")
    cluster.restart("n1")
    assert cluster.get("cart").value == "milk eggs"
