"""The figure of a load test: the reader chooses a setting, and new servers get that load for some seconds.

The page calls `start`, and then `advance` until a frame `is_over`. A setting always gives the same frames,
however fast the browser is. All their numbers come from facts/load.py and facts/bottleneck.py.
"""

from __future__ import annotations

import asyncio
import tempfile
from collections.abc import Sequence
from functools import cache
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import replace

from kvlab import config_check
from kvlab.config import BOOK_SERVICE_MS, ClusterConfig
from kvlab.design.examples import example
from kvlab.design.loader import declared
from kvlab.errors import KvlabError
from kvlab.facts.bottleneck import FULL, describe_bottleneck, find_bottleneck
from kvlab.facts.load import LoadFigures, last_samples, percent, summarize
from kvlab.script.commands import At, Command, Load, SetLoad
from kvlab.script.noderef import NodeName
from kvlab.script.parse import parse_line
from kvlab.script.session import ScriptSession
from kvlab.trace.events import SAMPLE_MS, Event, LoadSampled
from kvlab.world.sim import SimWorld

TEST_MS = 6000
WINDOW_MS = 4000
"""A frame sums up this much time. So the last one leaves out the start, when all queues were empty."""
PATIENCE_MS = 300
KEYS = 1000
SENTENCE_FROM_MS = 1000
"""In a shorter time, chance decides which server is full."""


class OurFile(msgspec.Struct, frozen=True):
    """A file of docs/designs. The line `constants` is added at its end, so it can turn an idea off."""

    name: str
    constants: str = ""


@cache
def _path_of(file: OurFile) -> Path:
    path = example(file.name)
    if not file.constants:
        return path
    changed = Path(tempfile.mkdtemp(dir=_scratch_folder().name), path.name)
    changed.write_text(f"{path.read_text(encoding='utf-8')}\n{file.constants}\n", encoding="utf-8")
    return changed


@cache
def _scratch_folder() -> tempfile.TemporaryDirectory[str]:
    """Return a folder that is removed when Python exits."""
    return tempfile.TemporaryDirectory()


class Setting(msgspec.Struct, frozen=True):
    """One position of the slider. `config` has fields of ClusterConfig, and `rate` is requests per second."""

    label: str
    config: dict[str, Any]
    rate: int
    retries: int | None = None
    file: OurFile | None = None
    """It runs in place of a stage."""


class Rush(msgspec.Struct, frozen=True):
    """For a part of each test, `rate` requests per second arrive instead of the setting's."""

    rate: int
    from_ms: int
    until_ms: int

    def commands(self, usual_rate: int) -> list[Command]:
        """Return the commands that begin and end the rush."""
        return [At(self.from_ms, SetLoad(rate=self.rate)), At(self.until_ms, SetLoad(rate=usual_rate))]


class Switch(msgspec.Struct, frozen=True):
    """A second control. While it's on, `command` runs before the load, which gets the last fields."""

    name: str = ""
    """It marks the table's rows with the switch on."""
    label: str = ""
    command: str = ""
    hot: float | None = None
    prefix: bytes | None = None
    avoid: NodeName | None = None


class LoadPlan(msgspec.Struct, frozen=True, kw_only=True):
    """One use of the figure. `slider` names the slider, and `column` its settings in the table."""

    chapter: str = ""
    """Its folder. Without one, the figure offers to run the reader's newest file."""
    task: str
    how: str
    slider: str
    column: str
    settings: tuple[Setting, ...]
    own_settings: tuple[Setting, ...] = ()
    """Those for the reader's file, if they are others. That file replaces their `stage`."""
    switch: Switch = Switch()
    rush: Rush | None = None
    reads: float | None = None
    """In percent of the requests."""
    service_ms: int = BOOK_SERVICE_MS
    test_ms: int = TEST_MS
    window_ms: int = WINDOW_MS
    """No longer than a rush, or the calm time before it makes full servers look as if they had room."""


class DrawnQueue(msgspec.Struct, frozen=True):
    """A server, with its utilization from 0 to 1, and the jobs that wait for it now."""

    name: str
    busy: float
    queued: int
    is_full: bool


class LoadFrame(msgspec.Struct, frozen=True, kw_only=True):
    """What the page draws. Rates are per second. A latency is None if too few requests were served."""

    seconds: float
    is_over: bool
    offered: float
    served: float
    unserved: float
    waiting: int
    """The requests that have piled up: not a rate."""
    served_share: float | None
    """None if no request has ended or piled up yet. Then there are no latencies either."""
    served_percent: str
    p50_ms: float | None
    p99_ms: float | None
    servers: list[DrawnQueue]
    said: str

    @classmethod
    def of(
        cls, figures: LoadFigures, *, seconds: float, is_over: bool, said: str, is_certain: bool = True
    ) -> LoadFrame:
        """Return the frame of these figures. Unless it `is_certain`, no server is marked as full."""
        return cls(
            seconds=seconds,
            is_over=is_over,
            offered=round(figures.offered_rate, 1),
            served=round(figures.served_rate, 1),
            unserved=round(figures.per_second(figures.unserved), 1),
            waiting=figures.waiting,
            served_share=figures.served_share,
            served_percent=percent(figures.served_share or 0),
            p50_ms=figures.p50_ms,
            p99_ms=figures.p99_ms,
            servers=[
                DrawnQueue(
                    server.node, round(server.busy, 4), server.queued, is_certain and server.busy >= FULL
                )
                for server in figures.servers
            ],
            said=said,
        )


class LoadTest:
    """Simulated servers under a load. No node's events are traced, because that would be slow."""

    def __init__(
        self, config: ClusterConfig, before: str, together: Sequence[Command], plan: LoadPlan
    ) -> None:
        """Run the line `before`, if there is one, and then the commands `together` at the same time."""
        self._plan = plan
        self.samples: list[LoadSampled] = []
        self._world = SimWorld(config_check.checked(config))
        self._world.tell_prints()
        self._world.watch(self._observe, traffic=False)
        self._running = self._world.submit(lambda _: self._run(before, together))

    async def _run(self, before: str, together: Sequence[Command]) -> None:
        await self._world.start()
        session = ScriptSession(self._world)
        if before:
            await session.do(parse_line(before))
        await asyncio.gather(*map(session.do, together))

    def _observe(self, event: Event) -> None:
        if isinstance(event, LoadSampled):
            self.samples.append(event)

    def advance(self) -> LoadFrame:
        """Run to the next sample. Raises KvlabError if the nodes' code fails."""
        world, count = self._world, len(self.samples)
        while len(self.samples) == count:
            if self._running.done():
                self._running.result()
                raise KvlabError("this test is over")
            world.run_to(world.at_ms() + SAMPLE_MS)
            if world.crash:
                raise KvlabError(world.crash)
        measured_ms = round(self.samples[-1].at_ms - self.samples[0].since_ms)
        summary = summarize(last_samples(self.samples, self._plan.window_ms))
        return _frame_of(summary, measured_ms, self._plan)


def _frame_of(summary: LoadFigures, measured_ms: int, plan: LoadPlan) -> LoadFrame:
    is_certain = measured_ms >= SENTENCE_FROM_MS
    said = _sentence_of(summary) if is_certain else "The first customers arrive …"
    if plan.rush and measured_ms > plan.rush.until_ms:
        said = f"The rush is over. {said}"
    elif plan.rush and measured_ms > plan.rush.from_ms:
        said = f"The rush is here: {plan.rush.rate} requests a second."
    is_over = measured_ms >= plan.test_ms
    return LoadFrame.of(
        summary, seconds=measured_ms / 1000, is_over=is_over, said=said, is_certain=is_certain
    )


def _sentence_of(summary: LoadFigures) -> str:
    """Name the bottleneck. Servers may also have room because they refuse, hang or forget, so say that."""
    bottleneck = find_bottleneck(summary)
    said = [describe_bottleneck(bottleneck)]
    if summary.late and bottleneck.cause == "none":
        said.append(f"{percent(summary.late / summary.requests)} of requests got no answer in time.")
    if summary.failed:
        said.append(f"{percent(summary.failed / summary.requests)} of requests got an error.")
    if summary.stale_share:
        said.append(f"{percent(summary.stale_share)} of reads missed a write.")
    return " ".join(said)


class LoadFigure:
    """An answer with a `problem` says why the reader's file can't run."""

    _test: LoadTest

    def __init__(self, plan: LoadPlan) -> None:
        self._plan = plan
        self._own_settings = plan.own_settings or plan.settings
        self._own_file = Path(f"mydb_{int(plan.chapter[:2])}.py" if plan.chapter else "mydb.py")

    def begin(self) -> dict[str, Any]:
        """Return the controls, and the last frame of the first setting."""
        plan = self._plan
        return {
            "element": "load-test",
            "chapter": plan.chapter,
            "task": plan.task,
            "how": plan.how,
            "slider": plan.slider,
            "column": plan.column,
            "switch": plan.switch.label,
            "switch_name": plan.switch.name,
            "settings": [setting.label for setting in plan.settings],
            "own_settings": [setting.label for setting in self._own_settings],
            "rate_max": max(setting.rate for setting in plan.settings),
            "service_ms": plan.service_ms,
            "patience_ms": PATIENCE_MS,
            "frame_ms": SAMPLE_MS,
            "seconds": plan.test_ms // 1000,
            "window_s": plan.window_ms // 1000,
            "frame": self.result(0),
        }

    def result(self, position: int, is_on: bool = False) -> LoadFrame:
        """Run a whole test of our database, and return its last frame."""
        return self.frames(position, is_on)[-1]

    def frames(self, position: int, is_on: bool = False) -> list[LoadFrame]:
        """Run a whole test of our database, and return all its frames."""
        test = self._test_of(self._plan.settings[position], is_on)
        frames = [test.advance()]
        while not frames[-1].is_over:
            frames.append(test.advance())
        return frames

    def start(self, position: int, is_on: bool = False, text: str | None = None) -> dict[str, str]:
        """Start the test of a setting, with the switch on or off. `text` is the reader's file."""
        try:
            setting = self._plan.settings[position] if text is None else self._own_setting(position, text)
            self._test = self._test_of(setting, is_on)
        except KvlabError as error:
            return {"problem": str(error)}
        return {}

    def advance(self) -> LoadFrame | dict[str, str]:
        """Return the next frame."""
        try:
            return self._test.advance()
        except KvlabError as error:
            return {"problem": str(error)}

    def _own_setting(self, position: int, text: str) -> Setting:
        file = self._own_file
        if not file.exists() or file.read_bytes() != text.encode():
            file.write_bytes(text.encode())
        setting = self._own_settings[position]
        return replace(setting, config=setting.config | {"stage": declared(file)}, file=None)

    def _test_of(self, setting: Setting, is_on: bool) -> LoadTest:
        plan = self._plan
        switch = plan.switch if is_on else Switch()
        ours: dict[str, Any] = {"stage": declared(_path_of(setting.file))} if setting.file else {}
        config = ClusterConfig(service_ms=plan.service_ms, **setting.config, **ours)
        # The load outlasts the test, so the last frame still has its queues.
        load = Load(
            setting.rate,
            2 * plan.test_ms,
            reads=plan.reads,
            keys=KEYS,
            arrivals="random",
            patience=PATIENCE_MS,
            retries=setting.retries,
            hot=switch.hot,
            prefix=switch.prefix,
            avoid=switch.avoid,
        )
        rush = plan.rush.commands(setting.rate) if plan.rush else []
        return LoadTest(config, switch.command, [load, *rush], plan)
