from contextlib import ExitStack
from textwrap import dedent, indent

import pytest

import kvlab
from kvlab.config import ClusterConfig
from kvlab.design.loader import declared
from kvlab.world.sim import SimWorld

PLAIN = """
class Plain(kvlab.Node):
    async def put(self, key, value):
        self.store[key] = value

    async def get(self, key):
        return self.store.get(key)
"""


@pytest.fixture
def design(tmp_path):
    """Write a node with these methods. Those that it leaves out use only its own store."""

    def write(body, top="", name="mine.py"):
        mine = f"class Mine(Plain):\n{indent(dedent(body).strip(), '    ')}\n"
        (path := tmp_path / name).write_text(
            f"import kvlab\n{dedent(top)}\n{PLAIN}\n{mine}", encoding="utf-8"
        )
        return path

    return write


@pytest.fixture
def start(design):
    """Start three nodes with these methods."""
    with ExitStack() as clusters:
        yield lambda body, top="", **settings: clusters.enter_context(
            kvlab.Cluster(design(body, top), **{"nodes": 3} | settings)
        )


@pytest.fixture
def simulate(design):
    """Start a world with these methods. Return it, and the list that gets its events.

    Unlike a Cluster, it goes on after a node's bug. Without `traffic`, its nodes report only their bugs.
    """

    def started(body, top="", *, nodes=2, traffic=False, **settings):
        stage = declared(design(body, top))
        world, told = SimWorld(ClusterConfig(stage=stage, nodes=nodes, n=nodes, durable=True, **settings)), []
        world.watch(told.append, traffic=traffic)
        world.run(world.start())
        ends.callback(lambda: world.run(world.close()))
        return world, told

    with ExitStack() as ends:
        yield started
