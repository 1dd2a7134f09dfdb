"""kvlab looks through a design's names. That must work whatever objects they have."""

from pathlib import Path

import pytest

from tests.cases.fixtures import kvlab

ODD = {
    "answers None": "class Odd(dict):\n    __slots__ = ()\n    __getattr__ = dict.get",
    "raises KeyError": "class Odd(dict):\n    __slots__ = ()\n    __getattr__ = dict.__getitem__",
    "answers itself": "class Odd:\n    __slots__ = ()\n    def __getattr__(self, name): return self",
    "is callable": "class Odd(dict):\n    __getattr__ = __call__ = dict.__getitem__",
    "hides its class": "class Odd:\n    def __getattribute__(self, name): raise KeyError(name)",
    "hides its dict": "class Odd:\n    __dict__ = property(lambda self: 1 / 0)",
    "can't be compared": "class Odd(list):\n    __eq__ = __bool__ = __iter__ = __repr__ = lambda *_: 1 / 0",
    "needs an object": "class Odd:\n    def __get__(self, node, kind): return node.me.lower",
    "is a class": "class Meta(type):\n    __getattr__ = {}.__getitem__\nOdd = lambda: Meta('Made', (), {})",
}
TOP = """
ODD = Odd()

class Entry:
    odd = Odd()
"""
BODY = """
unused = Odd()
called = Odd()

async def put(self, key, value):
    await self.call("n1", self.keep, key, value, Entry())

async def keep(self, key, value, entry):
    self.store[key], self.disk[key] = value, entry

def never(self):
    self.called()
"""


@pytest.mark.long
@pytest.mark.parametrize("odd", ODD)
def test_design_with_such_an_object_runs_and_its_failure_is_explained(design, monkeypatch, odd):
    monkeypatch.chdir(design(BODY, ODD[odd] + TOP).parent)
    Path("a.scenario").write_text("cluster stage=mine.py nodes=2\nput k v via n2\nexpect get k via n2 = v")
    result = kvlab("run a.scenario --world sim --all")
    assert result.exit_code == 1
    assert "return self.store.get(key)  -> None" in result.output
    assert "return self.store.get(key) -> None" in " ".join(result.output.split()), result.output


@pytest.mark.long
def test_fuzzer_looks_into_a_node_with_such_an_object(design, monkeypatch):
    body = """
    promises = ["failed-is-failed"]
    survives = ["restart"]

    def __init__(self):
        self.settings = Odd()

    async def put(self, key, value):
        await self.call("n1", self.keep, key, value)

    async def get(self, key):
        return await self.call("n1", self.read, key)

    async def keep(self, key, value):
        self.store[key] = value

    async def read(self, key):
        return self.store.get(key)
    """
    monkeypatch.chdir(design(body, ODD["answers None"]).parent)
    result = kvlab("fuzz mine.py nodes=2 --seeds 1")
    assert result.exit_code == 0, result.output
