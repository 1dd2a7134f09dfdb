"""Redis clients of a design."""

import pytest
import redis

pytestmark = pytest.mark.processes

CAS = """
async def cas(self, key, old, new):
    if self.store.get(key) != old:
        return False
    self.store[key] = new
    return True

async def delete(self, key):
    return self.store.pop(key, None) is not None
"""

REFUSED = {
    "DEL a": "has no `delete`. Write that method",
    "SET a 1 NX": "If your node has a method `cas`",
    "INCR a": "can't do INCR",
    "EXPIRE a 5": "has no time to live",
    "KV.WHERE a": "only your design knows",
    "KV.RING": "places keys by itself",
    "KV.GET a R 10": "chooses its own quorums",
    "KV.PUT a 1 W 0": "chooses its own quorums",
}


def test_a_client_hears_which_method_is_missing(start):
    with redis.Redis(port=start("pass", world="process", nodes=1).ports["n1"]) as client:
        for command, advice in REFUSED.items():
            with pytest.raises(redis.ResponseError, match=advice):
                client.execute_command(*command.split())
        assert b"DEL calls your `delete`, once you have written it." in client.execute_command("KV.HELP")


def test_commands_call_the_methods(start):
    with redis.Redis(port=start(CAS, world="process", nodes=1).ports["n1"]) as client:
        sets = ["1 NX", "2 NX", "3 IFEQ 2", "4 IFEQ 1"]
        done = [bool(client.execute_command("SET", "a", *words.split())) for words in sets]
        assert done == [True, False, False, True]
        for command in ("SET a 5 XX", "SET a 5 GET", "SET a 5 IFEQ 4 GET", "INCR a", "GETDEL a"):
            with pytest.raises(redis.ResponseError, match="has only `cas`"):
                client.execute_command(*command.split())
        assert (client.get("a"), client.dbsize(), client.delete("a"), client.get("a")) == (b"4", 1, 1, None)
        assert b"SET with IFEQ or NX calls your `cas`." in client.execute_command("KV.HELP")


def test_a_call_that_has_returned_is_saved_on_a_real_process(start):
    """Both nodes have changes when they send, so their messages wait for the disk."""
    body = """
    async def put(self, key, value):
        self.store[key] = value
        await self.call("n2", self.keep, key, value)

    async def keep(self, key, value):
        self.store[key] = value
    """
    cluster = start(body, world="process", nodes=2)
    with redis.Redis(port=cluster.ports["n1"]) as client, client.pipeline(transaction=False) as pipe:
        for number in range(20):
            pipe.set(f"k{number}", "v")
        assert all(pipe.execute())
    cluster.kill("n2")
    cluster.restart("n2")
    assert [cluster.get(f"k{number}", via="n2").value for number in range(20)] == ["v"] * 20


def test_the_messages_of_one_step_wait_for_one_save_on_a_real_process(start):
    top = "PACKED = []\n\nclass Box:\n    def __getstate__(self):\n        PACKED.append(1)\n"
    body = """
    async def put(self, key, value):
        self.disk["sent"] = sent = [Box()]
        PACKED.clear()
        for number in range(20):
            sent.append(number)
            self.send("n2", self.add, key)
        self.store["early"] = str(len(PACKED))

    async def add(self, key):
        self.store[key] = self.store.get(key, "") + "x"
    """
    cluster = start(body, top, world="process", nodes=2)
    assert cluster.put("k", "v", via="n1").ok
    assert cluster.stored("early", at="n1") == ["0"]
    cluster.wait_until(f"k at n2 = {'x' * 20}", within="20s")


def test_a_message_from_a_condition_leaves_without_another_step(start):
    body = """
    async def run(self):
        await self.until(self.report)

    def report(self):
        if self.store and not self.disk:
            self.disk["reported"] = True
            self.send("n2", self.put, "heard", "yes")
    """
    cluster = start(body, world="process", nodes=2)
    assert cluster.put("k", "v", via="n1").ok
    cluster.wait_until("heard at n2 = yes", within="10s")
