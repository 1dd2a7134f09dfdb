"""A plain run of a scenario, with its events and the lines that ran. It uses nothing of explain/."""

import ast
import math
import re
import sys
from collections import defaultdict, deque
from enum import Enum
from pathlib import Path
from typing import NamedTuple

import kvlab
from kvlab.design.disk.serialize import MODULE
from kvlab.script.run import config_of, run_scenario
from kvlab.trace import events
from kvlab.usercode.settrace_cleanup import stop_tracing
from kvlab.world.sim import START_MS, SimWorld
from kvlab.world.sim.loop import life

ABSENT = type("Absent", (), {"__repr__": lambda _: "ABSENT"})()
SHOWS, LOG = ("shows",), ("log",)


class Ran(NamedTuple):
    """A line has begun, or a function has returned `data`. `lines` and `functions`: the innermost first."""

    ms: float
    node: str
    lines: tuple
    functions: tuple
    data: object = None


class Write(NamedTuple):
    ran: Ran
    name: tuple
    old: object
    new: object
    held: dict


class Evidence:
    """Variables are only looked at around these `times`, because that is slow."""

    def __init__(self, scenario, times):
        self.world = world = SimWorld(config_of(scenario))
        self.file = world.stage.file
        self.source = Path(self.file).read_text(encoding="utf-8").splitlines()
        self.events, self.ran, self.called, self.returned, self.writes = [], [], [], [], []
        self.raised = []
        self.looks = []  # each a time, an event or None, and what all nodes hold
        self.restarts = {}  # by time and node: what it held before
        self._times = {round(ms) for ms in times}
        self._nodes, self._labels, self._before = {}, defaultdict(str), {}
        world.tell_prints()
        world.watch(self._hear)
        for ms in times:
            world.loop.call_at(ms / 1000 + 2e-6, self._look)

        async def main():
            async with world:
                report = await run_scenario(scenario, world)
                self.end_ms, self.end = world.at_ms(), self._all()
                return report

        tracer = sys.gettrace()
        sys.settrace(self._trace)
        try:
            self.report = world.run(main())
        finally:
            sys.settrace(tracer)
        self.sent = {one.msg: one for one in self.of(events.Sent)}
        self.arrivals, self.drops = defaultdict(list), defaultdict(list)
        for one in self.of(events.Delivered):
            self.arrivals[one.msg].append(one.at_ms)
        for one in self.of(events.MessageDropped):
            self.drops[one.msg].append(one)

    def of(self, kind, node=None, ms=None):
        found = [one for one in self.events if isinstance(one, kind) and node in (None, one.node)]
        return [one for one in found if ms is None or near(one.at_ms, ms)]

    def _hear(self, event):
        self.events.append(event)
        if isinstance(event, events.Labeled):
            self._labels[event.node] = event.label
        elif isinstance(event, events.NodeStarting):
            self.restarts[event.at_ms, event.node] = self._held(event.node)
            self._labels[event.node] = ""
        elif isinstance(event, events.OpEnded | events.NodeFault) and round(event.at_ms) in self._times:
            self._look(event)

    def _look(self, event=None):
        self.looks.append((self.world.at_ms(), event, self._all()))

    def _all(self):
        return {node: self._held(node) for node in self.world.nodes}

    def _held(self, name):
        if (node := self._nodes.get(name)) is None:
            return {}
        own = {key: of for key, of in vars(node).items() if key not in ("store", "disk")}
        places = {"self": own, "store": node.store, "disk": node.disk}
        held = {(place, key): plain(of) for place, some in places.items() for key, of in dict.items(some)}
        return held | {LOG: plain(vars(node.disk)["log"]), SHOWS: self._labels[name]}

    def _trace(self, frame, what, result):
        if frame.f_code.co_filename != self.file or life.get() is None:
            return None
        node, ms = life.get().node, self.world.at_ms()
        ran = self._ran(frame, ms, node)
        if what == "line":
            self.ran.append(ran)
        elif what == "return":
            self.returned.append(ran._replace(data=plain(result)))
        elif what == "exception":
            self.raised.append(ran._replace(data=result[1]))
        elif what == "call" and isinstance(this := frame.f_locals.get("self"), kvlab.Node):
            self._nodes[node], code = this, frame.f_code
            if frame.f_lineno == code.co_firstlineno:  # otherwise, it goes on after an await
                given = [frame.f_locals[name] for name in code.co_varnames[1 : code.co_argcount]]
                self.called.append(ran._replace(data=plain(tuple(given))))
        if round(ms) in self._times:
            held, (last, before) = self._held(node), self._before.get(node, (None, {}))
            for name in {**before, **held} if last and last.ms == ms and last.lines else ():
                if (old := before.get(name, ABSENT)) != (new := held.get(name, ABSENT)):
                    self.writes.append(Write(last, name, old, new, held))
            self._before[node] = self._ran(frame.f_back, ms, node) if what == "return" else ran, held
        if what == "return":
            stop_tracing(frame)
            return None
        return self._trace

    def _ran(self, frame, ms, node):
        lines, functions = [], []
        while frame is not None:
            if frame.f_code.co_filename == self.file:
                lines.append(frame.f_lineno)
                functions.append(frame.f_code.co_name)
            frame = frame.f_back
        return Ran(ms, node, tuple(lines), tuple(functions))


def events_of(scenario):
    """Return the events of a run that looks at nothing else, which is much faster."""
    world, heard = SimWorld(config_of(scenario)), []
    world.tell_prints()
    world.watch(heard.append)

    async def main():
        async with world:
            await run_scenario(scenario, world)

    world.run(main())
    return heard


def near(one_ms, other_ms):
    return abs(one_ms - other_ms) < 0.006


def plain(value):
    """Copy a value. An object of the design becomes the tuple of its fields."""
    if type(value) in (str, int, float, bytes):  # nearly all of them, so it comes first
        return value
    if isinstance(value, dict):
        return {key: plain(part) for key, part in dict.items(value)}
    if isinstance(value, list | deque):
        return [plain(part) for part in value]
    if isinstance(value, tuple):
        return tuple(plain(part) for part in value)
    if isinstance(value, set):
        return set(value)
    if hasattr(value, "__dataclass_fields__") and not isinstance(value, Enum | type):
        return tuple(plain(getattr(value, name)) for name in value.__dataclass_fields__)
    return value


def has(data, text):
    if isinstance(data, dict):
        data = [*data.items()]
    return any(has(part, text) for part in data) if isinstance(data, tuple | list | set) else data == text


def hides(data, text):
    """Return whether the text is in the data, also as a word of a longer text, of bytes or of an object."""
    if isinstance(data, dict):
        data = [*data.items()]
    if isinstance(data, tuple | list | set):
        return any(hides(part, text) for part in data)
    if isinstance(data, str | bytes):
        written = data if isinstance(data, str) else data.decode(errors="replace")
        return bool(re.search(rf"(?<![\w.-]){re.escape(text)}(?![\w.-])", written))
    return hides(vars(data), text) if type(data).__module__ == MODULE and hasattr(data, "__dict__") else False


def fits(text, value):
    """Return whether this is a fair way to write the value: `...` leaves out parts, and numbers are round."""
    if text == "nothing":
        return value is ABSENT
    if re.fullmatch(r"['\"].*\.\.\.", text):
        return repr(value).startswith(text[:-3])
    text = re.sub(r"T([+-]\d+)(d|h|min)([+-]\d+)", _in_ms, text)
    text = re.sub(r"('\w{32})\.\.\.", r"\1...'", text)
    text = re.sub(r"<(\w+)>", r"\1", re.sub(r"\{\.\.\., (?=[^{}]*?: )", "{...: ..., ", text))
    return _fits(ast.parse(text, mode="eval").body, value)


def _in_ms(time):
    return f"T{int(time[1]) * {'d': 86_400_000, 'h': 3_600_000, 'min': 60_000}[time[2]] + int(time[3]):+}"


def _fits(said, value):
    match said:
        case _ if _is_gap(said):
            return True
        case ast.Call(ast.Name("set" | "frozenset" as name), []):
            return type(value).__name__ == name and not value
        case ast.Tuple(parts) | ast.Call(args=parts):
            return isinstance(value, tuple) and _all_fit(parts, value)
        case ast.List(parts):
            return isinstance(value, list) and _all_fit(parts, value)
        case ast.Set(parts):
            rest = [part for part in parts if not _is_gap(part)]
            whole = isinstance(value, set | frozenset) and (len(rest) < len(value)) == (rest != parts)
            return whole and all(any(_fits(part, one) for one in value) for part in rest)
        case ast.Dict(keys, values):
            if isinstance(value, dict) and keys and _is_gap(keys[0]):
                return len(keys) <= len(value) and all(
                    any(_fits(key, name) and _fits(part, value[name]) for name in value)
                    for key, part in zip(keys[1:], values[1:], strict=True)
                )
            return (
                isinstance(value, dict) and _all_fit(keys, [*value]) and _all_fit(values, [*value.values()])
            )
        case ast.BinOp(ast.Name("T")):
            ms = ast.literal_eval(ast.unparse(said)[1:])
            return isinstance(value, int | float) and abs(value - START_MS - ms) <= 0.5
        case ast.Name(name):
            return type(value).__name__ == name
        case ast.Attribute(attr=name):
            return isinstance(value, Enum) and value.name == name
    literal = ast.literal_eval(said)
    if type(literal) in (int, float) and type(value) in (int, float):
        if type(literal) is int:
            return abs(value - literal) <= 0.5
        return math.isclose(literal, value, rel_tol=0.005)
    if isinstance(literal, str) and literal.endswith("..."):
        return isinstance(value, str) and value.startswith(literal[:-3])
    return type(literal) is type(value) and literal == value


def _is_gap(part):
    return isinstance(part, ast.Constant) and part.value is ...


def _all_fit(parts, values):
    if parts and _is_gap(parts[0]):
        return len(values) >= len(parts) and _all_fit(parts[1:], values[1 - len(parts) :])
    return len(parts) == len(values) and all(map(_fits, parts, values))
