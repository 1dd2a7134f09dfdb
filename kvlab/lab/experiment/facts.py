"""LoadFacts: everything that the charts and the bars of a load show, at one moment."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import pairwise
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from kvlab.facts.bottleneck import FULL
from kvlab.facts.load import LoadFigures, ServerLoad, last_samples
from kvlab.lab.drawing.server_clicks import click_on
from kvlab.lab.experiment import traffic
from kvlab.lab.experiment.setting_words import change_between
from kvlab.lab.experiment.settings import Period, Setting, periods_of
from kvlab.lab.experiment.traffic import COLUMN_MS, Traffic
from kvlab.messages import NodeId
from kvlab.trace.cluster_state import Model, State

RECENT_MS = 2000
"""The time that "now" stands for, in the bars, the legends and the sentence."""
OUTDATED_MS = 1000
"""After this long without a sample, nothing is measured any more."""


class Mark(NamedTuple):
    """A change on the time axis."""

    age: int  # columns before the newest one
    label: str
    is_fault: bool


class ServerBar(msgspec.Struct, frozen=True, kw_only=True):
    node: NodeId
    zone: str
    state: State
    click: str
    busy: float | None = None  # from 0 to 1. None: it isn't measured
    queued: int = 0
    cpu: tuple[float, ...] = ()  # in percent, for each second of a real process
    memory: int = 0  # in bytes


class LoadFacts(msgspec.Struct, frozen=True, kw_only=True):
    setting: Setting
    columns: list[Traffic]  # oldest first
    now: Traffic
    marks: list[Mark]
    servers: list[ServerBar]
    busiest: str = ""
    work: list[tuple[str, float]] = []  # the shares of the busiest server's work, by type of message
    takes_clicks: bool = False
    duration_ms: float = 0  # of a whole run, whose columns then fill the chart. 0: they end now

    @property
    def has_bars(self) -> bool:
        return any(server.busy is not None for server in self.servers)


def recent_summary(model: Model, now_ms: float) -> LoadFigures | None:
    """Return the last seconds of the load, with the servers that are still up. None if it isn't sampled."""
    if not model.load_samples or now_ms - model.load_samples[-1].at_ms > OUTDATED_MS:
        return None
    summary = traffic.summary_of(last_samples(model.load_samples, RECENT_MS))
    up = {name for name, node in model.nodes.items() if node.state == "up"}
    return replace(summary, servers=tuple(server for server in summary.servers if server.node in up))


def facts_of(model: Model, now_ms: float, *, takes_clicks: bool = False) -> LoadFacts:
    periods, end = periods_of(model, now_ms), traffic.end_of_columns(model, now_ms)
    summary = recent_summary(model, now_ms)
    loads = {server.node: server for server in summary.servers} if summary else {}
    busiest = busiest_of(loads.values())
    if summary is not None and (summary.offered or summary.ended):
        now = traffic.traffic_of(summary)
    else:
        now = traffic.traffic_of_quarters(traffic.last_second(model, now_ms), 1000)
    return LoadFacts(
        setting=periods[-1].setting,
        columns=traffic.columns_of(model, end),
        now=now,
        marks=_marks(periods, end),
        servers=_bars(model, loads, takes_clicks=takes_clicks),
        busiest=busiest.node if busiest else "",
        work=work_of(busiest) if busiest else [],
        takes_clicks=takes_clicks,
    )


def _marks(periods: list[Period], end: int) -> list[Mark]:
    """Return a mark for each new setting. One in the column that still runs stands at the newest."""
    marks = []
    for (_, before), (at_ms, after) in pairwise(periods):
        age = max(0, end - 1 - int(at_ms // COLUMN_MS))
        is_fault = any(fault not in before.faults for fault in after.faults)
        marks.append(Mark(age, change_between(before, after), is_fault))
    return marks


def _bars(model: Model, loads: dict[NodeId, ServerLoad], *, takes_clicks: bool) -> list[ServerBar]:
    bars = []
    for name, node in model.nodes.items():
        if node.state == "left":
            continue
        click = click_on(name, node.state) if takes_clicks else ""
        bar = ServerBar(node=name, zone=node.zone, state=node.state, click=click)
        if name in loads:
            bar = replace(bar, busy=loads[name].busy, queued=loads[name].queued)
        if used := model.used.get(name):
            bar = replace(bar, cpu=tuple(one.cpu for one in used), memory=used[-1].rss)
        bars.append(bar)
    return bars


def busiest_of(servers: Iterable[ServerLoad]) -> ServerLoad | None:
    """Return the server with the highest utilization. Among full ones, the longest queue decides."""
    return max(servers, key=lambda server: (min(server.busy, FULL), server.queued), default=None)


def work_of(server: ServerLoad) -> list[tuple[str, float]]:
    """Return the share of each type of message in a server's work, the largest first."""
    kinds = sorted(server.kinds.items(), key=lambda kind: -kind[1])
    return [(kind, ms / server.work_ms) for kind, ms in kinds if ms]
