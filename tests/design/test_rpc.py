"""A message is a call of a method on another node."""

import pytest

import kvlab

WORLDS = ["sim", pytest.param("process", marks=pytest.mark.processes)]

COPIES = """
async def put(self, key, value):
    await self.majority(self.keep, key, value)

async def get(self, key):
    return await self.call("n3", self.read, key)

async def keep(self, key, value):
    self.store[key] = value

async def read(self, key):
    return self.store.get(key)
"""

VOTES = """
async def vote(self, no):
    if self.me in no:
        raise kvlab.Failed("no")
    return self.me

async def never(self):
    await self.until(lambda: False)
"""


def asking(expression, more=VOTES):
    """Return a node whose `get` says what comes of the expression, and after how many tenths of a second."""
    return f"""
async def get(self, key):
    began = self.uptime()
    try:
        result = {expression}
    except Exception as error:
        result = error
    return f"{{(self.uptime() - began) // 100:.0f}} {{result!r}}"
{more}"""


@pytest.mark.parametrize("world", WORLDS)
def test_a_majority_stores_a_write_and_keeps_it_over_a_kill(start, world):
    cluster = start(COPIES, world=world)
    cluster.kill("n2")
    assert cluster.put("cart:42", "milk", via="n1").ok
    cluster.kill("n3")
    assert cluster.get("cart:42", via="n1").outcome == "unknown"
    cluster.restart("n3")
    assert cluster.get("cart:42", via="n3").value == "milk"


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ('await self.call("n2", self.vote, [])', "0 'n2'"),
        ('await self.call("n3", self.vote, [])', '5 Unknown("n3 didn\'t answer within 500 ms")'),
        ('await self.call("n3", self.vote, [], timeout_ms=120.4)', '1 Unknown("n3 didn\'t answer within 120'),
        ('await self.call("n1", self.never, timeout_ms=220)', '2 Unknown("n1 didn\'t answer within 220 ms")'),
        ('await self.call("n1", self.never)', '5 Unknown("n1 didn\'t answer within 500 ms")'),
        ('await self.call("n3", self.never, timeout_ms=1)', '0 Unknown("n3 didn\'t answer within 1 ms")'),
        ('await self.call("n3", self.never, timeout_ms=0.5)', '0 ValueError("timeout_ms is in milliseconds'),
        ('await self.call("n2", self.vote, ["n2"])', "0 Failed('no')"),
        ("await self.each(['n2', 'n1'], self.vote, [], need=2)", "0 {'n1': 'n1', 'n2': 'n2'}"),
        ("await self.each(self.nodes, self.vote, [])", "5 {'n1': 'n1', 'n2': 'n2'}"),
        ("await self.each(self.nodes, self.vote, ['n1'], timeout_ms=150)", "1 {'n2': 'n2'}"),
        ("await self.each(['n3', 'n2', 'n2'], self.vote, [], need=1)", "0 {'n2': 'n2'}"),
        ("await self.each([], self.vote, [])", "0 {}"),
        ("await self.each(self.peers, self.vote, [], need=0)", "0 {}"),
        ("await self.majority(self.vote, [])", "0 ['n1', 'n2']"),
        ("await self.majority(self.vote, ['n2'], timeout_ms=250)", '2 Unknown("`vote` needs 2 of 3'),
        ("await self.majority(self.vote, ['n1', 'n2'])", '0 Unknown("`vote` needs 2 of 3 nodes, but n'),
    ],
)  # fmt: skip
def test_what_a_call_returns_and_when_while_n3_is_dead(start, expression, expected):
    cluster = start(asking(expression))
    cluster.kill("n3")
    assert cluster.get("k", via="n1").value.startswith(expected)


TYPES = """
import collections, dataclasses, enum, typing

@dataclasses.dataclass
class Entry:
    term: int

class Pair(typing.NamedTuple):
    a: int

class Role(enum.Enum):
    LEADER = 1

class NotLeader(Exception):
    __slots__ = ("leader",)

    def __init__(self, *, leader):
        super().__init__(f"ask {leader}")
        self.leader = leader
"""


@pytest.mark.parametrize(("nodes", "needed"), [(1, 1), (2, 2), (3, 2), (4, 3), (5, 3)])
def test_a_majority_is_more_than_half(start, nodes, needed):
    cluster = start(asking("len(await self.majority(self.vote, []))"), nodes=nodes)
    assert cluster.get("k").value == f"0 {needed}"


def test_each_calls_a_node_once_and_a_set_of_nodes_in_order(start):
    body = """
    async def get(self, key):
        self.calls = 0
        await self.each(["n1", "n1"], self.note)
        try:
            await self.each(Backward(), self.note)
        except Exception as error:
            return f"{self.calls} {error}"

    async def note(self):
        self.calls += 1
    """
    top = "class Backward(set):\n    def __iter__(self):\n        return iter(['n9', 'n8'])"
    with pytest.raises(kvlab.UserError, match="there is no node 'n8'"):
        start(body, top).get("k")
    assert start(body, "class Backward:\n    pass").get("k").value.startswith("1 ")


def test_values_travel_as_copies_with_their_types(start):
    body = """
    async def get(self, key):
        sent = [(1, "a"), {2}, b"x", Entry(3), Pair(4), Role.LEADER, collections.defaultdict(list, a=[None])]
        for node in ("n1", "n2"):
            back = await self.call(node, self.echo, sent)
            assert (back, [*map(type, back)]) == (sent, [*map(type, sent)]) and back is not sent
        return "same"

    async def echo(self, thing):
        return thing
    """
    assert start(body, TYPES).get("k").value == "same"


def test_an_exception_of_your_file_keeps_its_class_and_its_fields(start):
    body = """
    async def get(self, key):
        try:
            await self.call("n2", self.refuse)
        except NotLeader as error:
            return f"{error.leader}, {error}"

    async def refuse(self):
        raise NotLeader(leader="n3")
    """
    assert start(body, TYPES).get("k").value == "n3, ask n3"


@pytest.mark.parametrize(
    ("line", "outcome"),
    [
        ("raise kvlab.Failed('full')", "failed"),
        ("raise kvlab.Unknown('maybe')", "unknown"),
        ("await self.call('n2', self.vote, ['n2'])", "unknown"),
        ("await self.call('n1', self.vote, ['n1'])", "unknown"),
        ("await self.majority(self.vote, self.nodes)", "unknown"),
    ],
)
def test_a_client_hears_failed_only_from_the_node_that_it_asked(start, line, outcome):
    cluster = start(f"async def put(self, key, value):\n    {line}\n{VOTES}")
    assert cluster.put("k", "v", via="n1").outcome == outcome


def test_a_method_knows_its_caller_also_after_it_has_waited(start):
    body = """
    async def get(self, key):
        self.send("n2", self.note)
        self.send("n1", self.note)
        found = await self.call("n3", self.relay)
        return f"{self.caller} {found} {self.store['noted']}"

    async def relay(self):
        inner = await self.call("n2", self.note)
        return f"{self.caller}>{inner}"

    async def note(self):
        await self.sleep(10)
        self.store["noted"] = self.caller
        return self.caller
    """
    assert start(body).get("k", via="n1").value == "None n1>n3 n1"


def test_a_condition_sees_the_caller_of_its_method(start):
    body = """
    async def get(self, key):
        self.allowed = []
        self.send("n1", self.allow)
        return await self.call("n1", self.wait)

    async def wait(self):
        await self.until(lambda: self.caller in self.allowed)
        return "allowed"

    async def allow(self):
        self.allowed.append("n1")
    """
    assert start(body).get("k", via="n1").value == "allowed"


def test_a_doubled_message_runs_its_method_twice(start):
    body = """
    async def put(self, key, value):
        self.send("n2", self.add, key)

    async def add(self, key):
        self.store[key] = self.store.get(key, "") + "x"
        raise kvlab.Failed("no one hears this")
    """
    cluster = start(body)
    cluster.run("duplicate n2 100%\nput k v via n1\nwait 1s")
    assert cluster.stored("k", at="n2") == ["xx"]


def test_delete_and_cas_are_optional(start):
    with pytest.raises(kvlab.UserError, match="has no writes with an `if`"):
        start("pass").put("k", "v", only_if="u")
    assert "has no `delete`" in start("pass").delete("k").why
    cluster = start("""
    async def delete(self, key):
        return self.store.pop(key, None) is not None

    async def cas(self, key, old, new):
        if fits := self.store.get(key) == old:
            self.store[key] = new
        return fits
    """)
    tried = [cluster.put("k", "a", if_missing=True), *(cluster.put("k", "b", only_if=old) for old in "xa")]
    assert [answer.outcome for answer in tried] == ["ok", "failed", "ok"]
    assert (cluster.get("k").value, cluster.delete("k").ok, cluster.get("k").value) == ("b", True, None)


def test_your_own_names_win(start):
    body = """
    def __init__(self):
        self.majority, self.caller, self.log = 2, "mine", []

    def hash(self):
        return "own"

    async def get(self, key):
        return await self.call("n2", self.until)

    async def until(self):
        return f"{self.majority} {self.caller} {self.hash()}"
    """
    assert start(body).get("k").value == "2 mine own"
