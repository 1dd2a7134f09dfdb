"""Validate a scenario without running it.

Every stage understands the whole language. But a stage may lack what a command needs, or a node may not exist
at that point of the file. We refuse such lines before anything starts.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterable
from inspect import getmembers, isclass
from pathlib import Path
from types import NoneType
from typing import Any, get_args

import msgspec
from msgspec.structs import replace

from kvlab import errors, messages, stages
from kvlab.config import SERVICE_MS_MAX, ClusterConfig
from kvlab.config_check import checked, load_named_code, named_code, waits_for_disk
from kvlab.design.loader import declared
from kvlab.errors import KvlabError, NoSuchNode, NotInThisStage, Outcome, UserError, listed
from kvlab.messages import NodeId
from kvlab.script import commands, conditions, parse
from kvlab.script.commands import Command, StartCluster
from kvlab.script.conditions import Condition
from kvlab.script.noderef import NodeName, NodeRef, Outside, ReplicaOf, WithRole
from kvlab.script.parse import Problem, Scenario, ScriptError
from kvlab.settings import require_settings
from kvlab.stage import NAME_REPLICAS, Stage
from kvlab.text.script_words import quoted
from kvlab.text.textfile import read_data, unmarked
from kvlab.trace.events import TREE_PARTS, RingPart
from kvlab.trace.recording import RECORDING_BEGINS
from kvlab.world.sim.held_messages import ALL

_NEEDS = {
    "WritesLocked": Stage.mirrored,
    "QuorumNotReached": Stage.quorum,
    "NoLeader": Stage.elections,
    "NotCommitted": Stage.elections,
    "ValueDiffers": Stage.conditions,
}
"""Errors that only some stages can raise, and the feature behind each."""

_ON_THE_NETWORK = (
    commands.Slow | commands.Lose | commands.LoseMessage | commands.Duplicate | commands.DecideMessage
    | commands.Cut | commands.WaitFor | commands.Hold | commands.Release
    | commands.Deliver | commands.LoseOne | commands.Repeat
)  # fmt: skip

_SHOWN = {
    "ring": (Stage.ring, "ring"),
    "quorum": (Stage.quorum, "quorums"),
    "clocks": (Stage.contexts, "vector clocks"),
    "gossip": (Stage.gossip, "gossip"),
    "trees": (Stage.trees, "Merkle trees"),
}
"""The feature that each picture of `show` needs, and its name."""


def read_scenario(path: Path, *, trusted: bool = False) -> Scenario:
    """Read a file and validate it. Raises ScriptError with every problem in it.

    It may be another person's file. Unless it's `trusted`, it must not name code.
    """
    return validated(read_source(path), str(path), trusted=trusted, folder=path.parent)


def read_source(path: Path) -> bytes:
    """Return the text of a scenario's file. Raises UserError."""
    try:
        data = unmarked(read_data(path))
    except OSError as error:
        raise UserError(f"can't read {path}: {error.strerror}. It should be a .scenario file") from None
    recorded = data.startswith(RECORDING_BEGINS)
    if recorded or b"\0" in data or path.suffix == ".py":
        what = "not a scenario: it contains a NUL byte"
        if recorded:
            what = "a recording of a run (kvlab replay shows it), not a scenario"
        elif path.suffix == ".py":
            what = "Python (kvlab lab opens a design), not a scenario"
        raise UserError(
            f"{path} is {what}. A scenario is a text with one command per line. It begins with a line "
            "such as `cluster stage=4`"
        )
    return data


def validated(
    source: str | bytes, name: str = "script", *, trusted: bool = True, folder: Path = Path()
) -> Scenario:
    """Parse and validate a text. Raises ScriptError with every problem in it.

    A program trusts its own text, so this loads the code that the text names. For other text, say that it
    isn't `trusted`. The path of a stage's file starts at `folder`.
    """
    scenario, problems = parse.survey(source, name)
    scenario = replace(scenario, lines=tuple(_placed(line, folder) for line in scenario.lines))
    validator: Validator | None = None  # without a possible cluster, no other line can be judged
    for line in scenario.lines:
        try:
            if isinstance(line.command, StartCluster):
                if not trusted:
                    _refuse_code(line.command)
                validator = Validator.of(line.command)
            elif validator is not None:
                validator.consider(line.command)
        except UserError as error:
            problems.append(Problem(line.number, line.text, 0, len(line.text), str(error)))
    if problems:
        raise ScriptError(name, problems)
    return scenario


understood = rehearsed = validated  # its names in released versions


def _placed(line: parse.Line, folder: Path) -> parse.Line:
    if isinstance(line.command, StartCluster) and isinstance(line.command.stage, str):
        return replace(line, command=replace(line.command, stage=str(folder / line.command.stage)))
    return line


def _refuse_code(cluster: StartCluster) -> None:
    file = [f"stage={Path(cluster.stage).name}"] if isinstance(cluster.stage, str) else []
    if code := [*file, *named_code(cluster.given)]:
        raise UserError(
            f"{code[0]} names code, and only `kvlab run` runs that. Nothing has run. Leave it out. Or read "
            "the code, and use `kvlab run` if you trust it"
        )


def _require_design_picture(stage: Stage, show: commands.Show) -> None:
    """Say what kvlab needs for a picture. The design may well have a ring or gossip without that."""
    if show.what == "ring" and not stage.places:
        raise NotInThisStage(f"kvlab can't see where {stage.short} puts its keys. {NAME_REPLICAS}")
    if show.what == "gossip" and not stage.watches:
        raise NotInThisStage(
            f"kvlab can't see which servers {stage.short} believes alive. If one of its methods says that, "
            "mark it with @kvlab.alive"
        )
    if show.what == "trees" and (show.about, show.part) != (None, None):
        raise UserError(f"kvlab sees the repair of {stage.short} only from outside. Write only: show trees")


def _check_ring_or_servers(show: commands.Show) -> None:
    """Refuse an `of` or a `part=` that the picture can't show."""
    if show.what == "servers" and (show.about, show.part) != (None, None):
        raise UserError("the servers' picture follows the last request. Write only: show servers")
    parts = get_args(RingPart)
    if show.part not in (None, *parts):
        raise UserError(f"the ring has no part {show.part}. Its parts are {errors.listed(parts)}")
    if show.about is not None and show.part not in (None, "walk"):
        raise UserError(f"part={show.part} is about all keys. Leave out `of`, or the part")


class Validator:
    """What a script can know about its cluster before it runs.

    `possible` are the nodes that may exist at this point, and `certain` those that must. They differ because
    an `add` may fail, and because we don't know yet which node `remove cart:42#1` removes.
    """

    def __init__(self, config: ClusterConfig, nodes: Iterable[str]) -> None:
        """`config` must be checked already."""
        self.config = config
        self.stage = stages.find(config.stage)
        self.possible = list(nodes)
        self.certain = set(self.possible)

    @classmethod
    def of(cls, cluster: StartCluster) -> Validator:
        """Start with this command. Raises UserError if there can't be such a cluster."""
        stage = stages.find(declared(cluster.stage))
        require_settings(stage, cluster.given, "{}=")
        config = checked(cluster.config())
        load_named_code(config)
        for name, got in (("nodes", config.nodes), ("n", config.n)):
            if (asked := cluster.given.get(name, got)) != got:
                if name == "n" and stage.calls:
                    raise UserError(f"{stage.title}, chooses its own replicas. Leave out n={asked}")
                raise UserError(f"{stage.title}, always has {name}={got}. Leave out {name}={asked}")
        if "durable" in stage.fixed and cluster.given.get("durable") is False:
            raise UserError(
                f"{stage.title}, is always durable: its nodes rely on what they have saved, such as a "
                "vote. Leave out durable=off. To lose a disk, write `restart n1 empty`"
            )
        if config.sync and cluster.given.get("durable") is False:
            raise UserError("with durable=off, there is no disk to sync. Leave out that, or sync=on")
        if config.disk_ms and not waits_for_disk(config):
            raise UserError("no node waits for its disk, so disk= has no effect. Add sync=on")
        if not stage.replicated and {"r", "w"} & cluster.given.keys():
            raise NotInThisStage(f"{stage.title}, stores one copy of each key. r and w come with stage 4")
        return cls(config, (member.node for member in config.members()))

    def consider(self, command: Command) -> None:
        """Check a command, and assume that it has run. Raises UserError if it makes no sense now."""
        for node in nodes_of(command):
            self._may_exist(node)
        self._require_features(command)
        match command:
            case StartCluster():
                raise UserError(
                    "a cluster is running already. `cluster` can only be the first line of a file"
                )
            case commands.Put(w=int(w)):
                self._replicas_asked("w", w)
            case commands.Get(r=int(r)):
                self._replicas_asked("r", r)
            case commands.Partition():
                self._partition(command)
            case commands.At(command=later) | commands.Then(command=later) | commands.Begin(command=later):
                self.consider(later)
            case commands.LoseMessage(message=message):
                self._message(message)
            case commands.WaitFor() | commands.Deliver() | commands.LoseOne() | commands.Repeat():
                _require_kind(self.stage, command.message)
            case commands.Inbox(messages):
                for message in messages:
                    _require_kind(self.stage, message)
            case commands.Show(what="gossip"):
                self._gossip_shown(command)
            case commands.Show(what="quorum"):
                self._quorum_shown(command)
            case commands.Quorum():
                self._quorum(command)
            case commands.Hold():
                self._hold(command)
            case commands.Show(what="trees"):
                self._trees_shown(command)
            case commands.Load(fill=bytes()) if command.reads or command.keys or command.zipf:
                raise UserError("with fill=, a load writes each key once. Leave out reads=, keys= and zipf")
            case commands.Load(fill=bytes()) if command.hot or command.arrivals == "random":
                raise UserError("with fill=, a load writes each key once. Leave out hot= and arrivals=")
            case commands.Load(fill=bytes()) if command.prefix is not None or command.avoid:
                raise UserError("fill= names the keys, and uses the first node. Leave out prefix= and avoid=")
            case commands.SetLoad() if command == commands.SetLoad():
                raise UserError("say what changes, for example: load set rate=400/s")
            case commands.ServiceTime(ms) if ms > SERVICE_MS_MAX:
                raise UserError(
                    f"a service time is at most {SERVICE_MS_MAX}ms: it's the time for one message"
                )
            case commands.Backup() | commands.Restart(backup=True) if not self.config.durable:
                raise UserError("the nodes have no disks. Begin the script with `cluster ... durable=on`")
            case commands.Show("clocks", about, part) if (about, part) != (None, None):
                raise UserError("the clocks are those of the last request's key. Write only: show clocks")
            case commands.Restart(empty=True, backup=True):
                raise UserError("an empty disk has no backup. Write `empty` or `backup`, not both")
            case commands.Show(what="ring" | "servers"):
                _check_ring_or_servers(command)
            case commands.Add(NodeName(name), zone, weight):
                self.stage.require_ring("join")
                self.stage.require_plain_member(zone, weight)
                if name in self.certain:
                    raise UserError(f"{name} exists already")
                if name not in self.possible:
                    self.possible.append(name)
            case commands.Remove(node):
                self.stage.require_ring("leave")
                if isinstance(node, NodeName):
                    self.certain.discard(node.name)
                else:
                    self.certain.clear()
            case commands.Expect(condition) | commands.WaitUntil(condition):
                self._condition(condition)

    def _require_features(self, command: Command) -> None:
        if isinstance(command, _ON_THE_NETWORK) and self.stage.nodes_max == 1:
            raise NotInThisStage(f"{self.stage.title}, has only one node, so it has no network")
        match command:
            case commands.Elect() | commands.Check(guarantee="one-leader"):
                self.stage.require(Stage.elections, "elections")
            case commands.Check(guarantee="exact-trees"):
                self.stage.require(Stage.trees, "Merkle trees")
            case commands.Show() if self.stage.calls:
                _require_design_picture(self.stage, command)
            case commands.Show(what=what) if what in _SHOWN:
                self.stage.require(*_SHOWN[what])
            case commands.Put(blind=blind, roaming=roaming, ttl=ttl, only_if=only_if):
                if only_if is not None:
                    self.stage.require(Stage.conditions, "writes with an `if`")
                if ttl is not None:
                    self.stage.require_expiry()
                if blind or roaming:
                    self.stage.require(Stage.contexts, "contexts (every put is blind)")
            case commands.Check(guarantee="all-siblings"):
                self.stage.require(Stage.contexts, "siblings")

    def _may_exist(self, node: NodeRef) -> None:
        match node:
            case NodeName(name):
                if name not in self.possible:
                    raise NoSuchNode(name, self.possible)
            case ReplicaOf(place=place):
                if place > self.config.n and not self.stage.places:  # a design says it only when it runs
                    raise UserError(
                        f"{node} doesn't exist. A key has {self.config.n} replica{'s'[: self.config.n > 1]} "
                        f"here, so #{self.config.n} is the last"
                    )
            case WithRole():
                self.stage.require(Stage.elections, "leader")
            case Outside():
                if len(self.possible) <= self.config.n and not self.stage.places:
                    raise UserError(
                        f"{node} doesn't exist. All {len(self.possible)} nodes are replicas of every key"
                        + (f". {NAME_REPLICAS}" if self.stage.calls else "")
                    )

    def _trees_shown(self, show: commands.Show) -> None:
        if show.part is not None and show.part not in TREE_PARTS:
            raise UserError(f"the trees have no part {show.part}. Their parts are {listed(TREE_PARTS)}")
        if show.about is not None and re.fullmatch(rb"n\d+", show.about):  # anything else is a key
            self._may_exist(NodeName(NodeId(show.about.decode())))

    def _quorum_shown(self, show: commands.Show) -> None:
        if self.stage.has_clocks:
            raise NotInThisStage(
                f"only stage 5 has the picture of the quorums, and this is {self.stage.title}"
            )
        if (show.about, show.part) != (None, None):
            raise UserError("the quorums are those of the last request's key. Write only: show quorum")

    def _quorum(self, quorum: commands.Quorum) -> None:
        self.stage.require(Stage.quorum, "quorums")
        if quorum.r is None and quorum.w is None:
            raise UserError("say which number changes, for example: quorum r=1 w=1")
        for name, number in (("r", quorum.r), ("w", quorum.w)):
            if number is not None:
                self._replicas_asked(name, number)

    def _replicas_asked(self, name: str, number: int) -> None:
        """Check that `r` or `w` can have this value."""
        if self.stage.replicated:
            checked(replace(self.config, **{name: number}))
        elif number != 1:
            raise NotInThisStage(
                f"{self.stage.title}, stores one copy of each key, so {name}={number} is impossible"
            )

    def _partition(self, partition: commands.Partition) -> None:
        everyone = [node for group in partition.groups for node in group]
        names = {node.name for node in everyone if isinstance(node, NodeName)}
        if len(names) == len(everyone) and (left_out := self.certain - names):
            missing = ", ".join(name for name in self.possible if name in left_out)
            raise UserError(f"a partition must name every node. Add {missing} to a group")

    def _message(self, name: str) -> None:
        """Check that a script can name single messages, and that this type exists."""
        if self.config.chance != "named":
            raise UserError(
                "messages only have names in the simulator. Begin the script with `cluster ... chance=named`"
            )
        _require_kind(self.stage, name)

    def _gossip_shown(self, show: commands.Show) -> None:
        if show.part is not None:
            raise UserError(f"the picture of gossip has no parts. Leave out part={show.part}")
        if show.about is not None and show.about.decode(errors="replace") not in self.possible:
            raise UserError(
                f"the picture of gossip is about a node, and there is no node {quoted(show.about)}. "
                f"The nodes are {', '.join(self.possible)}"
            )

    def _hold(self, hold: commands.Hold) -> None:
        if hold.message != ALL:
            _require_kind(self.stage, hold.message)
        if hold.lost and (hold.late or hold.copies):
            raise UserError("a lost message doesn't arrive at all. Leave out `lost`, or `late` and `copies`")
        if not (hold.lost or hold.late or hold.name):
            raise UserError(
                "say when these messages arrive: add `as NAME` and release them, `late=` or `lost`"
            )

    def _condition(self, condition: Condition) -> None:
        match condition:
            case conditions.GetIs(values=values) | conditions.HeldIs(values=values) if len(values) > 1:
                if not self.stage.calls:  # a design may grow, so show what it finds until then
                    self.stage.require(Stage.contexts, "siblings (a key has at most one value)")
            case conditions.SiblingsAre():
                self.stage.require(Stage.contexts, "siblings")
            case conditions.RepairsAre():
                self.stage.require(Stage.quorum, "repairs")
            case conditions.HintsAre():
                self.stage.require(Stage.hints, "hints")
            case conditions.Sees(belief=belief) if self.stage.calls:
                self._belief_of_a_design(belief)
            case conditions.Sees() if not self.stage.watches:
                self.stage.require(Stage.gossip, "gossip (no node knows which others are alive)")
            case conditions.OverwrittenAre():
                self.stage.require(Stage.mirrored, "report of overwritten values")
            case conditions.LeaderIs() | conditions.TermIs() | conditions.EntriesAre():
                self.stage.require(Stage.elections, "leader")
            case conditions.ResultIs(what=what):
                self._result(what)
            case _:
                pass

    def _belief_of_a_design(self, belief: str) -> None:
        if not self.stage.watches:
            how = "Mark a method such as `def alive(self, node)` with @kvlab.alive"
            raise NotInThisStage(f"{self.stage.title}, doesn't say which nodes it believes alive. {how}")
        if belief == "suspect":
            raise NotInThisStage(f"{self.stage.title}, sees a node as alive or failed, never as suspect")

    def _result(self, what: str) -> None:
        if feature := _NEEDS.get(what):
            self.stage.require(feature, what)
        if what in _GONE:
            raise UserError(f"{what} no longer exists: {_GONE[what]}")
        known = [name for name, kind in getmembers(errors, isclass) if issubclass(kind, KvlabError)]
        if what not in (*Outcome, *known):
            raise UserError(f"there is no error {what}. The errors are {', '.join(known)}")


def _require_kind(stage: Stage, name: str) -> None:
    if name not in (known := list(stage.messages) if stage.file else messages.kinds()):
        close = difflib.get_close_matches(name, known, n=1)
        meant = f"Did you mean {close[0]}?" if close else f"There are {', '.join(known)}"
        raise UserError(f"there is no message {name}. {meant}")


_GONE = {"InDoubt": "the node returns its copy, also of a write that is still unknown. Expect that value"}
"""Errors that scenarios of the first releases could expect, and what happens instead."""

_REFERENCES = {NodeName, ReplicaOf, Outside, WithRole}
_WITHOUT_NODES = {commands.Add, NoneType, bool, int, str, bytes}


def nodes_of(command: Command) -> list[NodeRef]:
    """Return the nodes that a command names, except the new one of `add`, which doesn't exist yet."""
    found: list[NodeRef] = []
    waiting: list[Any] = [command]
    while waiting:
        if (kind := type(part := waiting.pop())) in _REFERENCES:
            found.append(part)
        elif kind is tuple:
            waiting += part[::-1]
        elif kind not in _WITHOUT_NODES and isinstance(part, msgspec.Struct):
            waiting += msgspec.structs.astuple(part)[::-1]
    return found
