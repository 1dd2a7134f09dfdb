"""The settings of the load and the cluster over time, from a model's lines and its nodes' states."""

from __future__ import annotations

import math
from functools import lru_cache
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from kvlab import stages
from kvlab.errors import UserError
from kvlab.messages import NodeId
from kvlab.script import commands
from kvlab.script.commands import Command, Load
from kvlab.script.load_generator import KEYS, READS_PERCENT
from kvlab.script.parse import parse_line
from kvlab.trace import events as e
from kvlab.trace.cluster_state import LINES_MAX, Model


class Demand(msgspec.Struct, frozen=True, kw_only=True):
    """What the clients of a load ask for. Shares are in percent."""

    rate: int
    hot: float = 0
    retries: int = 0
    patience: int = 0  # in ms. 0: they never leave
    reads: float = READS_PERCENT
    keys: int = KEYS


class Setting(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that you can choose, at one moment."""

    store: str
    servers: int
    has_processes: bool = False
    zones: int = 1
    zone_delay_ms: int = 0
    service_ms: int = 0  # 0: the model is off
    quorums: tuple[int, int] | None = None  # W and R, if the stage has them
    faults: tuple[str, ...] = ()
    demand: Demand | None = None  # of the oldest load that runs
    rush: int = 0  # requests a second of the other loads
    is_after_rush: bool = False  # the last change was the end of one


class Period(NamedTuple):
    """A setting, and its start. It lasts until the next period."""

    since_ms: float
    setting: Setting


def periods_of(model: Model, now_ms: float) -> list[Period]:
    """Return each setting up to this time, oldest first. The first one is that of the cluster's start."""
    lines = tuple(entry for entry in model.log if isinstance(entry, e.ScriptLine))
    first, *later = _periods(_setting_of_config(model), tuple(model.nodes), lines, tuple(model.state_changes))
    return [first, *(period for period in later if period.since_ms <= now_ms)]


def setting_of(model: Model, now_ms: float) -> Setting:
    return periods_of(model, now_ms)[-1].setting


@lru_cache(maxsize=4)
def _periods(
    first: Setting,
    nodes: tuple[NodeId, ...],
    lines: tuple[e.ScriptLine, ...],
    changes: tuple[e.AnyEvent, ...],
) -> list[Period]:
    """Return all periods, also those that begin when the running loads end. `nodes` has all that ever ran."""
    given = [_parsed(line.line) for line in reversed(lines)]
    first_changes = {str(one.node): one for one in given if isinstance(one, commands.Add | commands.Remove)}
    founders = [node for node in nodes if not isinstance(first_changes.get(node), commands.Add)]
    history = _History(replace(first, servers=len(founders)))
    for event in sorted((*lines, *changes), key=lambda event: event.at_ms):
        history.end_loads(event.at_ms)
        history.take(event.at_ms, _parsed(event.line) if isinstance(event, e.ScriptLine) else event)
    history.end_loads(math.inf)
    return history.periods


@lru_cache(maxsize=2 * LINES_MAX)
def _parsed(line: str) -> Command | None:
    """Return the command of a line, or None: a `cluster` line is none, and a recording may have any text."""
    try:
        return parse_line(line)
    except UserError:
        return None


def _setting_of_config(model: Model) -> Setting:
    config, stage = model.config, stages.find(model.config.stage)
    return Setting(
        store=f"{stage.label} {config.choice.upper()}" if stage.mirrored else stage.label,
        servers=config.nodes,
        has_processes=any(node.port for node in model.nodes.values()),
        zones=config.zones,
        zone_delay_ms=config.zone_delay_ms,
        service_ms=config.service_ms,
        quorums=(config.w or config.n, config.r or 1) if stage.quorum else None,
    )


class _History:
    """Follows the commands, and begins a period for each that changes the setting."""

    def __init__(self, first: Setting) -> None:
        self.periods = [Period(0.0, first)]
        self._loads: list[tuple[float, Demand]] = []  # with their ends, oldest first
        self._faults: dict[tuple[str, str], str] = {}  # by their kind and place

    def end_loads(self, now_ms: float) -> None:
        """End the loads whose time is up."""
        for end_ms in sorted(end_ms for end_ms, _ in self._loads if end_ms <= now_ms):
            first_goes_on = bool(self._loads) and self._loads[0][0] > end_ms
            self._loads = [load for load in self._loads if load[0] > end_ms]
            self._begin(end_ms, self.periods[-1].setting, ends_rush=first_goes_on and len(self._loads) == 1)

    def take(self, at_ms: float, command: Command | e.AnyEvent | None) -> None:
        setting = self.periods[-1].setting
        match command:
            case Load():
                self._loads.append((at_ms + command.ms, _changed(Demand(rate=command.rate), command)))
            case commands.SetLoad():
                self._loads = [(end_ms, _changed(demand, command)) for end_ms, demand in self._loads]
            case commands.StopLoad():
                self._loads = []
            case commands.ServiceTime(ms=ms, node=None):
                setting = replace(setting, service_ms=ms)
                self._end_faults("service")
            case commands.Quorum() if setting.quorums is not None:
                w, r = setting.quorums
                setting = replace(setting, quorums=(command.w or w, command.r or r))
            case commands.Add():
                setting = replace(setting, servers=setting.servers + 1)
            case commands.Remove():
                setting = replace(setting, servers=setting.servers - 1)
            case _:
                self._take_fault(command)
        self._begin(at_ms, setting)

    def _take_fault(self, command: Command | e.AnyEvent | None) -> None:
        """Take a node's state from its events, because it can die without a command."""
        match command:
            case e.NodeKilled() | e.NodeDied():
                self._faults["node", command.node] = f"{command.node} down"
                self._faults.pop(("service", command.node), None)
            case e.NodePaused():
                self._faults["node", command.node] = f"{command.node} paused"
            case e.NodeReady() | e.NodeResumed() | e.NodeLeft():
                self._faults.pop(("node", command.node), None)
            case commands.ServiceTime(ms=ms, node=node):
                self._faults["service", str(node)] = f"{node} takes {ms} ms"
            case commands.Partition():
                self._faults["network", "partition"] = "cut"
            case commands.Cut() | commands.Slow() | commands.Lose() | commands.Duplicate():
                self._faults["network", str(command)] = str(command)
            case commands.Heal():
                self._end_faults("network")

    def _end_faults(self, kind: str) -> None:
        self._faults = {place: fault for place, fault in self._faults.items() if place[0] != kind}

    def _begin(self, at_ms: float, setting: Setting, *, ends_rush: bool = False) -> None:
        demand = self._loads[0][1] if self._loads else None
        rush = sum(other.rate for _, other in self._loads[1:])
        setting = replace(setting, faults=tuple(self._faults.values()), demand=demand, rush=rush)
        if setting != self.periods[-1].setting:
            self.periods.append(Period(at_ms, replace(setting, is_after_rush=ends_rush)))


def _changed(demand: Demand, line: Load | commands.SetLoad) -> Demand:
    """Return the demand with the options that this line has."""
    given = {field: getattr(line, field, None) for field in Demand.__struct_fields__}
    return replace(demand, **{field: value for field, value in given.items() if value is not None})
