"""What the picture and a recording hear of a node: its label, its messages, and its bugs."""

import pytest

from kvlab.trace.events import Labeled, NodeFault, Sent

PUT = "async def put(self, key, value):\n    "
KEEP = "\n\nasync def keep(self, key):\n    pass"


def test_a_label_is_reported_only_when_it_changes(simulate):
    world, told = simulate(f"{PUT}self.show(value)", traffic=True)
    for label in (b"primary", b"primary", b"backup"):
        world.run(world.put(b"k", label, via="n1"))
    assert [event.label for event in told if isinstance(event, Labeled)] == ["primary", "backup"]


@pytest.mark.parametrize(
    ("line", "answer", "expected"),
    [
        ("await self.call('n2', self.ask, key, 7)", "return [1]", [("ask", "'k', 7"), ("ask_ok", "[1]")]),
        ("await self.call('n2', self.ask, key, 7)", "pass", [("ask", "'k', 7"), ("ask_ok", "")]),
        ("await self.majority(self.ask, 1, 2)", "raise No", [("ask", "1, 2"), ("ask_no", "No()")]),
        ("self.send('n2', self.ask, key, 7)", "return [1]", [("ask", "'k', 7")]),
        ("self.send('n1', self.ask, key, 7)", "return [1]", []),
    ],
)  # fmt: skip
def test_a_message_shows_its_arguments_or_its_result(simulate, line, answer, expected):
    body = f"{PUT}{line}\n\nasync def ask(self, a, b):\n    {answer}"
    world, told = simulate(body, "class No(Exception): ...", traffic=True)
    world.run(world.put(b"k", b"v", via="n1"))
    world.run(world.sleep(1))
    assert [(event.kind, event.shown) for event in told if isinstance(event, Sent)] == expected


def test_each_message_has_its_own_name_and_the_line_that_sent_it(simulate):
    body = f"{PUT}self.send('n2', self.keep, key)\n    self.send('n2', self.keep, key){KEEP}"
    world, told = simulate(f"async def run(self):\n    await self.put(1, 2)\n\n{body}", traffic=True)
    world.run(world.sleep(1))
    lines = {event.msg: event.line for event in told if isinstance(event, Sent) and event.node == "n1"}
    assert [*lines.values()] == [16, 17]


def test_a_message_that_nothing_watches_is_not_put_into_words(simulate):
    body = """
    async def put(self, key, value):
        await self.call("n2", self.echo, Loud())

    async def echo(self, thing):
        return thing
    """
    world, told = simulate(body, "class Loud:\n    def __repr__(self):\n        exit()")
    assert world.run(world.put(b"k", b"v", via="n1")).outcome == "ok"
    assert faults(told) == []


def faults(told):
    return [event.error for event in told if isinstance(event, NodeFault)]


def test_a_wrong_call_that_the_code_swallows_is_reported_once(simulate):
    world, told = simulate(f"{PUT}try: self.send('n9', self.keep, key)\n    except Exception: pass{KEEP}")
    assert [world.run(world.put(b"k", b"v", via="n1")).outcome for _ in range(3)] == ["ok"] * 3
    assert faults(told) == ["mine.py, line 13: there is no node 'n9'. The nodes are n1, n2"]


@pytest.mark.parametrize("node", ["n1", "n2"])
def test_a_bug_in_a_called_method_is_reported_and_its_caller_hears_unknown(simulate, node):
    body = f"""
    async def get(self, key):
        try:
            await self.call({node!r}, self.odd)
        except kvlab.Unknown as error:
            return str(error)

    async def odd(self):
        raise KeyError(1)
    """
    world, told = simulate(body)
    assert world.run(world.get(b"k", via="n1")).values == (b"mine.py, line 19: KeyError: 1",)
    assert faults(told) == ["mine.py, line 19: KeyError: 1"]


@pytest.mark.parametrize(
    ("line", "outcome"),
    [
        ("pass", "failed"),
        ("self.store[key] = value", "unknown"),
        ("self.send('n2', self.keep, key)", "unknown"),
    ],
)
def test_an_unwritten_method_means_failed_only_if_it_has_done_nothing(simulate, line, outcome):
    world, _ = simulate(f"{PUT}{line}\n    raise NotImplementedError{KEEP}")
    result = world.run(world.put(b"k", b"v", via="n1"))
    assert (result.outcome, result.text) == (outcome, "mine.py, line 14: Mine.put is not written yet")
