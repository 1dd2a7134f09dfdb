"""LiveRun: what a reader does to live servers with the page's buttons, and a headline for each result."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

import msgspec
from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig, usual_for
from kvlab.config_check import checked
from kvlab.course.exercise_interface import ProjectExercise, exercise
from kvlab.course.projects.run_checks import cluster_of
from kvlab.course.verdict import Key
from kvlab.design.loader import WARNINGS, declared
from kvlab.errors import Outcome, listed
from kvlab.explain.events.selection import Recording
from kvlab.explain.pipeline import collecting_recordings, counterexample_of, without_a_step_budget
from kvlab.explain.text.words import short, spelled
from kvlab.explain.violation import Crash
from kvlab.lab.defaults import DEFAULT_KEY
from kvlab.script import commands
from kvlab.script.noderef import NodeName, Others
from kvlab.script.parse import parse_line
from kvlab.script.step_result import Step
from kvlab.text.cells import without_controls
from kvlab.trace.events import PREVIEW
from kvlab.web.debugger.failure_summary import summary_of
from kvlab.web.debugger.live_cluster import LiveCluster
from kvlab.web.debugger.schema import RunView
from kvlab.web.design_pictures.schema import Pictures

NODES, NODES_TO_PLACE = 3, 5
"""The servers of the workbench. A design that names its replicas gets more, so some are none."""
START_MS, SETTLE_MS, WAIT_MS = 1000, 100, 2000
"""The time that passes before the first action, after each one, and for the action `wait`."""
ACTIONS_MAX = 50
BYTES_MAX = PREVIEW
"""Of a key or a value. The events that the diagram is drawn from have no more."""


class Action(msgspec.Struct, frozen=True):
    do: Literal["put", "get", "kill", "restart", "cut", "join", "cut_cable", "fix_cable", "wait"]
    node: str = ""
    peer: str = ""  # the other end of a cable
    client: Literal["Ann", "Ben"] = "Ann"
    key: str = ""
    value: str = ""


class LiveServer(msgspec.Struct, frozen=True):
    node: str
    is_dead: bool
    is_cut_off: bool
    cut_cables: list[str]  # their other ends


def config_for(file: Path, chapter: Key | None) -> ClusterConfig:
    """Return the cluster that an exercise's checks use. Raises KvlabError."""
    if chapter is not None and isinstance(of := exercise(chapter), ProjectExercise):
        return without_a_step_budget(cluster_of(of.project, file, 1))
    stage = declared(file)
    nodes = NODES_TO_PLACE if stages.find(stage).places else NODES
    return checked(ClusterConfig(stage=stage, nodes=nodes, durable=True, **usual_for(stage)))


class LiveRun:
    """The servers that are cut off still reach each other."""

    def __init__(self, config: ClusterConfig) -> None:
        self._cluster = LiveCluster(config)
        self._nodes = [str(member.node) for member in config.members()]
        self._dead: set[str] = set()
        self._cut_off: set[str] = set()
        self._cut_cables: set[tuple[str, str]] = set()  # in both directions
        self._count, self._headline = 0, "Your servers are running."
        self.key = ""
        """That of the last request."""
        self._pass(START_MS)

    @property
    def crash(self) -> Crash | None:
        return self._cluster.crash

    def servers(self) -> list[LiveServer]:
        return [
            LiveServer(
                node,
                node in self._dead,
                node in self._cut_off,
                [peer for peer in self._nodes if (node, peer) in self._cut_cables],
            )
            for node in self._nodes
        ]

    def pictures(self) -> Pictures | None:
        return self._cluster.pictures(_encoded(self.key) or DEFAULT_KEY)

    def why_not(self, action: Action) -> str:
        """Return why this action makes no sense now, or ""."""
        is_a_request = action.do in ("put", "get")
        if self.crash is not None:
            return "A server has crashed, so this run is over. Undo your last action, or start again."
        if self._count >= ACTIONS_MAX:
            return f"A run ends after {ACTIONS_MAX} actions. Undo one, or start again."
        if is_a_request and not action.key:
            return "Type a key first, such as cart:42."
        if is_a_request and max(len(_encoded(action.key)), len(_encoded(action.value))) > BYTES_MAX:
            return f"Here, a key or a value has at most {BYTES_MAX} bytes. Nothing was sent."
        if action.do != "wait" and action.node not in self._nodes:
            return f"There is no server {action.node}."
        if action.do in ("cut_cable", "fix_cable") and action.peer not in {*self._nodes} - {action.node}:
            return f"There is no cable from {action.node} to {action.peer}."
        if action.node in self._dead and (is_a_request or action.do == "kill"):
            return f"{action.node} is dead. Restart it, or choose another server."
        if action.do == "restart" and action.node not in self._dead:
            return f"{action.node} is running already."
        if action.do == "cut" and len({*self._cut_off, action.node}) > len(self._nodes) // 2:
            return "You can cut off at most half of the servers. The others are the other side of the cut."
        return ""

    def do(self, action: Action) -> None:
        """Ignore an action that makes no sense. After an edit, the cluster may have other servers."""
        if self.why_not(action):
            return
        self._count += 1
        node = action.node
        match action.do:
            case "put" | "get":
                self._request(action)
            case "kill":
                self._cluster.do(commands.Kill(NodeName(node)))
                self._dead.add(node)
                self._headline = f"{node} is dead."
            case "restart":
                self._cluster.do(commands.Restart(NodeName(node)))
                self._dead.remove(node)
                self._headline = f"{node} is back, with what it had saved."
            case "cut" | "join":
                self._split(self._cut_off | {node} if action.do == "cut" else self._cut_off - {node})
            case "cut_cable" | "fix_cable":
                self._set_cable(node, action.peer, is_cut=action.do == "cut_cable")
            case "wait":
                self._headline = f"{WAIT_MS // 1000} seconds have passed."
        self._pass(WAIT_MS if action.do == "wait" else SETTLE_MS)

    def shown(self) -> tuple[Recording | None, RunView]:
        """Return the record so far, and the words above its picture. A crash is explained like any other."""
        cluster = self._cluster
        if (crash := self.crash) is None:
            recording = cluster.recording()
            warnings = WARNINGS.get(Path(recording.record.file), ())
            return recording, RunView(
                headline=without_controls(self._headline),
                has_failed=False,
                notes=tuple(f"Warning: {warning}" for warning in warnings[:1]),
                printed=cluster.printed,
            )
        with collecting_recordings() as recordings:
            found = counterexample_of(crash, cluster.scenario(), cluster.config)
        return next(iter(recordings), None), replace(summary_of(found), printed=cluster.printed)

    def _request(self, action: Action) -> None:
        self.key, key, via = action.key, _encoded(action.key), NodeName(action.node)
        key_text = repr(action.key) if "`" in action.key else action.key  # the page would show it as code
        name, where = action.client.lower(), f"{key_text} at {action.node}"
        if action.do == "put":
            step = self._cluster.do(commands.Put(key, _encoded(action.value), via, name))
            did = f"{action.client} wrote {short(action.value)} to {where}"
            self._headline = f"{did}, and heard {_outcome(step)}"
        elif (step := self._cluster.do(commands.Get(key, via, name))) and step.outcome is Outcome.OK:
            self._headline = f"{action.client} read {spelled(self._cluster.last_found)} from {where}."
        else:
            self._headline = f"{action.client} asked for {where}, and heard {_outcome(step)}"

    def _split(self, cut_off: set[str]) -> None:
        self._cut_off, side = cut_off, [node for node in self._nodes if node in cut_off]
        if side:
            self._cluster.do(commands.Partition((tuple(map(NodeName, side)), (Others(),))))
            reach = "reach only each other" if len(side) > 1 else "is cut off from the others"
            self._headline = f"{listed(side)} {reach}."
        else:
            self._cluster.do(commands.Heal())
            self._headline = "The network has healed."
            for node, peer in sorted(self._cut_cables):  # `heal` has fixed them too
                if node < peer:
                    self._set_cable(node, peer, is_cut=True)
                    self._headline = "No server is cut off, but the cables that you cut stay cut."

    def _set_cable(self, node: str, peer: str, *, is_cut: bool) -> None:
        ends = {(node, peer), (peer, node)}
        self._cut_cables = self._cut_cables | ends if is_cut else self._cut_cables - ends
        self._cluster.do(parse_line(f"lose {node} {peer} {100 if is_cut else 0}%"))
        self._headline = f"You have {'cut' if is_cut else 'fixed'} the cable between {node} and {peer}."

    def _pass(self, ms: int) -> None:
        if self.crash is None:
            self._cluster.do(commands.Wait(ms))


def _encoded(text: str) -> bytes:
    return text.encode(errors="replace")


def _outcome(step: Step | None) -> str:
    if step is None:
        return "nothing."
    return "ok." if step.outcome is Outcome.OK else f"{step.text.removesuffix('.')}."
