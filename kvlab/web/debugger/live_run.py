"""LiveRun: what a reader does to live servers with the page's buttons, and a headline for each result."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

import msgspec
from msgspec.structs import replace

from kvlab import stages
from kvlab.config import ClusterConfig, usual_for
from kvlab.config_check import checked
from kvlab.course.catalog import find_design_exercise, find_exercise
from kvlab.course.engine.run_checks import cluster_of
from kvlab.course.mydb.contract import contract_for
from kvlab.course.projects.project import Project
from kvlab.course.verdict import Key
from kvlab.design.loader import WARNINGS, declared
from kvlab.errors import Outcome, listed
from kvlab.explain.events.selection import Recording
from kvlab.explain.pipeline import collecting_recordings, counterexample_of, without_a_step_budget
from kvlab.explain.text.words import short, spelled
from kvlab.explain.violation import Crash
from kvlab.lab.defaults import DEFAULT_KEY
from kvlab.monitor import sentences
from kvlab.monitor.contract import Contract
from kvlab.monitor.fault_log import DATA_LOSS
from kvlab.promises import Promised
from kvlab.script import commands
from kvlab.script.noderef import NodeName, Others
from kvlab.script.parse import parse_line
from kvlab.script.step_result import Step
from kvlab.text.cells import without_controls
from kvlab.trace.events import PREVIEW
from kvlab.web.debugger.failure_summary import summary_of
from kvlab.web.debugger.live_cluster import LiveCluster
from kvlab.web.debugger.live_shop import SHOPPING, Phone, Shop, drawn_server
from kvlab.web.debugger.schema import RunView
from kvlab.web.design_pictures.schema import Pictures

NODES, NODES_TO_PLACE = 3, 5
"""The servers of the workbench. A design that names its replicas gets more, so some are none."""
NODES_MAX = 7
"""No server joins so many, because their cards would cover the cables on a phone."""
START_MS, SETTLE_MS, WAIT_MS = 1000, 100, 2000
"""The time that passes before the first action, after each one, and for the action `wait`."""
ACTIONS_MAX = 50
BYTES_MAX = PREVIEW
"""Of a key or a value. The events that the diagram is drawn from have no more."""

REQUESTS = ("put", "get", "delete")


class Action(msgspec.Struct, frozen=True):
    do: Literal[
        "put", "get", "delete", "kill", "restart", "wipe", "add", "retire",
        "cut", "join", "cut_cable", "fix_cable", "wait",
    ]  # fmt: skip
    node: str = ""
    peer: str = ""  # the other end of a cable
    client: Literal["Ann", "Ben"] = "Ann"
    key: str = ""
    value: str = ""


def config_for(file: Path, chapter: Key | None) -> ClusterConfig:
    """Return the cluster that an exercise's checks use. Raises KvlabError."""
    if chapter is not None and find_exercise(chapter).is_design:
        config = without_a_step_budget(cluster_of(find_design_exercise(str(chapter)), file, 1))
        return replace(config, chance="stream")  # with "named", Ann and Ben would be one client
    stage = declared(file)
    nodes = NODES_TO_PLACE if stages.find(stage).places else NODES
    return checked(ClusterConfig(stage=stage, nodes=nodes, durable=True, **usual_for(stage)))


def project_of(chapter: Key | None) -> Project | None:
    """Return the project or the case. A chapter's task is neither."""
    of = None if chapter is None else find_exercise(chapter)
    return of if isinstance(of, Project) else None


def _contract_of(project: Project) -> Contract:
    """Return the project's promises, under the faults that its checks name."""
    faults = tuple(fault for check in project.checks for fault in check.faults)
    promises = tuple(Promised(name, faults) for name in project.promises)
    return Contract(promises, 1000 * (project.recover_s + project.agree_s), has_sessions=True)


class LiveRun:
    """The servers that are cut off still reach each other."""

    def __init__(self, config: ClusterConfig, project: Project | None) -> None:
        self._cluster = LiveCluster(config, (lambda _: _contract_of(project)) if project else contract_for)
        self._project = project
        self._phones: dict[tuple[str, str], Phone] = {}  # by customer and key
        self._cut_off: set[str] = set()
        self._cut_cables: set[tuple[str, str]] = set()  # in both directions
        self._count, self._headline = 0, "Your servers are running."
        self.key = ""
        """That of the last request."""
        self._pass(START_MS)

    @property
    def crash(self) -> Crash | None:
        return self._cluster.crash

    def shop(self) -> Shop | None:
        """Return the picture of the last request's key. After a crash, there is none."""
        if self.crash is not None:
            return None
        model, key = self._cluster.model, self.key or DEFAULT_KEY.decode()
        phones = [self._phone(owner, key) for owner in SHOPPING]
        counts = list(sentences.count_texts(model.tally).values())
        return Shop(
            key=key,
            servers={node: drawn_server(model, node, _encoded(key)) for node in self._cluster.members},
            phones={phone.owner: phone.drawn() for phone in phones},
            offers={phone.owner: phone.offer() for phone in phones},
            cut_off=sorted(self._cut_off),
            cut_cables=sorted(self._cut_cables),
            tally=" · ".join(counts if model.tally.is_complete else [*counts, sentences.INCOMPLETE]),
            optional_actions=[do for do in ("delete", "add", "retire") if not self._why_unsupported(do)],
        )

    def pictures(self) -> Pictures | None:
        return self._cluster.pictures(_encoded(self.key) or DEFAULT_KEY)

    def why_not(self, action: Action) -> str:
        """Return why this action makes no sense now, or ""."""
        is_a_request = action.do in REQUESTS
        nodes, dead = self._cluster.members, self._dead()
        if self.crash is not None:
            return "A server has crashed, so this run is over. Undo your last action, or start again."
        if self._count >= ACTIONS_MAX:
            return f"A run ends after {ACTIONS_MAX} actions. Undo one, or start again."
        if why := self._why_unsupported(action.do):
            return why
        if is_a_request and not action.key:
            return "Type a key first, such as cart:42."
        if is_a_request and max(len(_encoded(action.key)), len(_encoded(action.value))) > BYTES_MAX:
            return f"Here, a key or a value has at most {BYTES_MAX} bytes. Nothing was sent."
        if action.do not in ("wait", "add") and action.node not in nodes:
            return f"There is no server {action.node}."
        if action.do in ("cut_cable", "fix_cable") and action.peer not in {*nodes} - {action.node}:
            return f"There is no cable from {action.node} to {action.peer}."
        if action.node in dead and (is_a_request or action.do == "kill"):
            return f"{action.node} is dead. Restart it, or choose another server."
        if action.do == "restart" and action.node not in dead:
            return f"{action.node} is running already."
        if action.do == "cut" and len({*self._cut_off, action.node}) > len(nodes) // 2:
            return "You can cut off at most half of the servers. The others are the other side of the cut."
        if action.do in ("add", "retire") and self._cut_off:
            return f"Rejoin {listed(sorted(self._cut_off))} first. Here, servers don't change during a cut."
        return ""

    def do(self, action: Action) -> None:
        """Ignore an action that makes no sense. After an edit, the cluster may have other servers."""
        if self.why_not(action):
            return
        self._count += 1
        node = action.node
        match action.do:
            case "put" | "get" | "delete":
                self._request(action)
            case "kill":
                self._cluster.do(commands.Kill(NodeName(node)))
                self._headline = f"{node} is dead."
            case "restart":
                self._cluster.do(commands.Restart(NodeName(node)))
                self._headline = f"{node} is back, with what it had saved."
            case "wipe":
                self._wipe(node)
            case "add":
                self._change_members(commands.Add(NodeName(self._cluster.next_name)))
            case "retire":
                self._change_members(commands.Remove(NodeName(node)))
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

    def _why_unsupported(self, do: str) -> str:
        stage, count = stages.find(self._cluster.config.stage), len(self._cluster.members)
        if do == "delete" and not stage.deletes:
            return "These servers take no deletes."
        if do in ("add", "retire") and not stage.resizes:
            return "Servers can only join or leave a design with @kvlab.replicas."
        if do == "add" and count >= NODES_MAX:
            return f"Here, you can add servers until there are {NODES_MAX}."
        if do == "retire" and count == 1:
            return "The last server can't leave."
        return ""

    def _dead(self) -> list[str]:
        return [name for name, node in self._cluster.model.nodes.items() if node.state == "down"]

    def _phone(self, owner: str, key: str) -> Phone:
        return self._phones.get((owner, key), Phone(owner))

    def _request(self, action: Action) -> None:
        self.key, key, via = action.key, _encoded(action.key), NodeName(action.node)
        key_text = repr(action.key) if "`" in action.key else action.key  # the page would show it as code
        client, name, where = action.client, action.client.lower(), f"{key_text} at {action.node}"
        cluster, phone = self._cluster, self._phone(client, action.key)
        if action.do == "put":
            step = cluster.do(commands.Put(key, _encoded(action.value), via, name))
            self._headline = f"{client} wrote {short(action.value)} to {where}, and heard {_outcome(step)}"
            if_ok = phone.after_ok("saved", (_encoded(action.value),))
        elif action.do == "delete":
            step = cluster.do(commands.Delete(key, via, name))
            self._headline = f"{client} asked to delete {where}, and heard {_outcome(step)}"
            if_ok = phone.after_ok("deleted", ())
        elif (step := cluster.do(commands.Get(key, via, name))) and step.outcome is Outcome.OK:
            found = cluster.last_found
            self._headline = f"{client} read {spelled(found)} from {where}.{self._what_is_wrong()}"
            if_ok = phone.after_read(found, cluster.last_request)
        else:
            self._headline = f"{client} asked for {where}, and heard {_outcome(step)}"
        if step is not None and step.outcome is Outcome.OK:
            self._phones[client, action.key] = if_ok
        elif step is not None:
            is_unsure = action.do != "get" and step.outcome is Outcome.UNKNOWN
            self._phones[client, action.key] = phone.after_error(may_be_written=is_unsure)

    def _what_is_wrong(self) -> str:
        if (read := self._cluster.last_request) is None or (anomaly := read.anomaly) is None:
            return ""
        wrong = sentences.what_is_wrong(anomaly, str.capitalize, lambda value: spelled([value]))
        # A letter may demand more than its promises say, such as surviving two lost disks.
        if self._project and (anomaly.excuse == "no promise" or anomaly.detail == DATA_LOSS):
            return f" {wrong}"
        return f" {wrong} {sentences.verdict(anomaly, self._cluster.config)}"

    def _wipe(self, node: str) -> None:
        if node not in self._dead():
            self._cluster.do(commands.Kill(NodeName(node)))
        if self.crash is None:
            self._cluster.do(commands.Restart(NodeName(node), empty=True))
        self._headline = f"{node} has restarted with an empty disk."

    def _change_members(self, command: commands.Add | commands.Remove) -> None:
        """The change may fail. The step's text says why, or what kvlab has done."""
        if (step := self._cluster.do(command)) is None:
            return
        members = {*self._cluster.members}
        self._cut_cables = {ends for ends in self._cut_cables if members.issuperset(ends)}
        text = step.text.removeprefix(f"{step.outcome}").lstrip(",: ").removesuffix(".")
        self._headline = f"{text}." if step.outcome is Outcome.OK else f"That didn't work: {text}."

    def _split(self, cut_off: set[str]) -> None:
        self._cut_off, side = cut_off, [node for node in self._cluster.members if node in cut_off]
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
