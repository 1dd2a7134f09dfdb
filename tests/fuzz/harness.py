"""The parts of the search around a small simulated cluster, without an adversary. A test takes its place."""

from __future__ import annotations

from random import Random
from textwrap import dedent, indent

from kvlab.design.loader import declared
from kvlab.fuzz.attack.clients import Clients
from kvlab.fuzz.attack.faults import LiveFaults
from kvlab.fuzz.attack.incremental_scenario import Timeline, sleep
from kvlab.fuzz.attack.instrumentation import Probe
from kvlab.fuzz.attack.run_options import Habits, Options
from kvlab.fuzz.attack.targeted_reads import TargetedReads
from kvlab.fuzz.attack.triggered_faults import TriggeredFaults
from kvlab.fuzz.plan import empty_plan
from kvlab.fuzz.search import hurried, sized
from kvlab.promises import Fault
from kvlab.script.session import ScriptSession
from kvlab.world.sim import SimWorld

PLAIN = '''import kvlab

class Plain(kvlab.Node):
    """Tells its peers of each write, once. Reads its own copy."""

    async def put(self, key, value):
        await self.keep(key, value)
        for peer in self.peers:
            self.send(peer, self.keep, key, value)

    async def get(self, key):
        return self.store.get(key)

    async def keep(self, key, value):
        self.store[key] = value

class Mine(Plain):
'''

ALONE = "async def put(self, key, value): await self.keep(key, value)"
DELETES = "async def delete(self, key): return self.store.pop(key, None) is not None"
REFUSES = "async def put(self, key, value): raise kvlab.Failed('no')"
BEATS = """
    async def run(self):
        while self.me == "n2":
            await self.sleep(50)
            self.send("n1", self.beat)

    async def beat(self): pass
"""
USUAL = (Fault.DELAY, Fault.LOSS, Fault.DUPLICATION, Fault.PARTITION, Fault.PAUSE, Fault.RESTART)


def plan_for(folder, *methods, nodes=3):
    """Return an empty plan for a design that is `Plain`, except for these methods."""
    body = "\n".join(dedent(method).strip() for method in methods) or "pass"
    path = folder / f"mine{len([*folder.iterdir()])}.py"
    path.write_text(PLAIN + indent(body, "    ") + "\n", encoding="utf-8")
    return empty_plan(sized(hurried(declared(path)), 1, [nodes]), 1, 0, [Fault.RESTART])[0]


class Parts:
    """Time passes only in `run` and `wait`. `options` are fields of Options."""

    def __init__(self, plan, *, memory=False, faults=USUAL, tour=False, **options):
        self.world = world = SimWorld(plan.config())
        self.signals, self.heard, self.listeners = [], [], []
        self.probe = Probe(world, self.notice, memory=memory)
        world.run(world.__aenter__())
        chosen, random = Options(faults=tuple(faults), tour=tour, **options), Random(1)
        self.habits = Habits([], [10])
        self.session = ScriptSession(world)
        self.timeline = Timeline(self.session)
        self.faults = LiveFaults(world, self.timeline, chosen, random)
        shared = (self.timeline, self.probe, self.faults)
        self.clients = Clients(world, *shared, chosen, random, lambda *heard: self.heard.append(heard))
        self.reactions = TriggeredFaults(*shared, self.clients, chosen, random)
        self.audit = TargetedReads(*shared, self.clients, chosen, self.habits, random)

    def notice(self, *signal):
        self.signals.append(signal)
        for listener in self.listeners:
            listener(*signal)

    def run(self, work):
        return self.world.run(work)

    def wait(self, ms=10):
        self.run(sleep(ms))

    def do(self, *commands):
        """Run commands that the search knows nothing of, and let their messages arrive."""
        for command in commands:
            self.run(self.session.do(command))
            self.wait()

    def write(self, via="n1", **how):
        """Let a client of the search write, and let the messages arrive. Return its line."""
        self.clients.write(via, **how)
        self.wait()
        return self.timeline.operations[-1].command

    def operations(self, kind=object):
        return [at.command for at in self.timeline.operations if isinstance(at.command, kind)]

    def commands(self, kind=object):
        """Return the commands of all episodes."""
        lines = [at for episode in self.timeline.episodes for at in episode.lines]
        return [at.command for at in lines if isinstance(at.command, kind)]

    def lines(self):
        return [str(command) for command in self.commands()]

    def kinds(self):
        return {episode.fault for episode in self.timeline.episodes}

    def close(self):
        self.timeline.close()
        self.run(self.world.__aexit__(None, None, None))
