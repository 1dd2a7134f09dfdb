"""Find the cluster that an earlier run left in a data folder, without changing a byte of it.

Invariant: a file that isn't called n1.sqlite, n2.sqlite, ... is never opened.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import combinations
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from kvlab.config import ClusterConfig
from kvlab.copies import Copy
from kvlab.core.raft_state_machine import Ledger
from kvlab.core.store import Store
from kvlab.errors import UserError, listed
from kvlab.messages import NodeId, RingSpec
from kvlab.services import raft_storage_rows
from kvlab.stages import Stage
from kvlab.world.machine_interfaces import Past
from kvlab.world.process import disk_identity
from kvlab.world.process.disk_identity import Label
from kvlab.world.process.disk_reader import BadFile, damaged, reading, too_new
from kvlab.world.process.recovery_advice import Remains, refusal

_NODE_FILE = re.compile(r"n(0|[1-9][0-9]*)\.sqlite")
_copy_decoder: msgspec.msgpack.Decoder[Any] = msgspec.msgpack.Decoder(Copy)


class NodeFile(NamedTuple):
    """What a file with data says about its cluster."""

    path: Path
    label: Label | None
    design: str
    n: int
    ring: RingSpec
    is_recovering: bool
    """Its node of stage 10 has lost an earlier file, and doesn't have all of the log again yet."""
    keys_in_log: int
    """How many keys all of its log makes, in stage 10."""

    @property
    def node(self) -> NodeId:
        return NodeId(self.path.stem)


class Earlier(NamedTuple):
    """The files of an earlier cluster. There is at least one."""

    files: list[NodeFile]

    @property
    def ring(self) -> RingSpec:
        """Return its last ring."""
        return max((file.ring for file in self.files), key=lambda ring: ring.epoch)

    @property
    def members(self) -> list[NodeId]:
        return [member.node for member in self.ring.members]

    @property
    def nodes(self) -> list[NodeId]:
        """Return the members that have data. The file of a node that left has missed every later delete."""
        return [file.node for file in self.files if file.node in self.members]

    @property
    def remains(self) -> Remains:
        whole = [file.node for file in self.files if not file.is_recovering]
        newest = max(self.files, key=lambda file: file.ring.epoch)
        return Remains(self.members, [node for node in self.members if node not in whole], newest.n)


def design_of(stage: Stage) -> str:
    """Return the text by which a folder knows what wrote its data."""
    return str(stage.number) if stage.number else stage.name


def file_of(folder: Path, node: NodeId) -> Path:
    """Return where this node's data is."""
    return folder / f"{node}.sqlite"


def node_files(folder: Path) -> list[Path]:
    return sorted(path for path in folder.glob("n*") if _NODE_FILE.fullmatch(path.name))


def earlier_cluster(folder: Path, config: ClusterConfig, stage: Stage) -> Earlier | None:
    """Return what is in this folder. Raises UserError unless this cluster can go on with all of it.

    It looks at all files first, because the advice about one depends on how many others are whole.
    """
    bad = {one.path: one for one in _links_to_each_other(node_files(folder))}
    files = []
    for path in node_files(folder):
        try:
            if path not in bad and (file := _read(path, stage)) is not None:
                files.append(file)
        except BadFile as error:
            bad[path] = error
    bad |= {one.path: one for one in _strangers(folder, files)}
    earlier = Earlier(own) if (own := [file for file in files if file.path not in bad]) else None
    if earlier is not None:
        _require_same_settings(folder, earlier.files[0], config, stage)
    if bad:
        raise refusal(folder, list(bad.values()), stage, None if earlier is None else earlier.remains)
    return earlier


def _require_same_settings(folder: Path, file: NodeFile, config: ClusterConfig, stage: Stage) -> None:
    if file.design != design_of(stage):
        found = f"stage {file.design}" if file.design.isdecimal() else file.design
        raise UserError(
            f"the data in {folder} is from {found}, but you're starting {stage.title}. Start {found}, or "
            "choose another --data-dir"
        )
    if file.n != config.n and stage.ring:  # without a ring, n is the number of nodes, which the folder knows
        raise UserError(
            f"the data in {folder} has n={file.n} replicas, but you're starting with n={config.n}. "
            f"Start with `{options_for(file.n, config)}`, or choose another --data-dir"
        )


def options_for(n: int, config: ClusterConfig) -> str:
    """Return what to type for n replicas. There must be as many nodes, before the folder is even read."""
    return f"--n {n} --nodes {n}" if n > config.nodes else f"--n {n}"


# -- files that don't belong here ----------------------------------------------------------------


def _links_to_each_other(paths: list[Path]) -> Iterator[BadFile]:
    for one, other in combinations([path for path in paths if path.exists()], 2):
        if one.samefile(other):
            link = one if one.is_symlink() else other
            yield BadFile(
                link,
                f"{one} and {other} are the same file, but each node needs its own. Put {link.name} back",
            )


def _strangers(folder: Path, files: list[NodeFile]) -> Iterator[BadFile]:
    """Yield the files of other clusters and other nodes. The folder's cluster is the one with most files."""
    if not files:
        return
    own, *others = sorted(_by_cluster(files), key=len, reverse=True)
    if others and len(others[0]) == len(own):
        raise UserError(
            f"{folder} has files of different clusters: {_names(own)} of one, and {_names(others[0])} of "
            "another. Nothing was changed. Put your cluster's own files back. If you can't, move the others "
            "out of the folder. The writes that only the missing files had are then lost"
        )
    for file in (file for cluster in others for file in cluster):
        yield BadFile(
            file.path,
            f"{file.path} is from another cluster than {_names(own)}, or one of them is an old backup. If "
            f"those are the right files, put their {file.path.name} back",
        )
    members = Earlier(own).members
    for file in own:
        if file.node in members and file.label is not None and file.label.node != file.node:
            yield BadFile(
                file.path,
                f"{file.path} is a file of {file.label.node}, but each node needs its own. Put "
                f"{file.path.name} back",
            )


def _by_cluster(files: list[NodeFile]) -> list[list[NodeFile]]:
    """Group the files. One without a label joins a cluster that was killed while it wrote its labels."""
    labels = [file.label for file in files if file.label is not None]
    finished = {one.cluster for one in labels if one.everywhere}
    unfinished = next((one.cluster for one in labels if one.cluster not in finished), "")
    clusters: dict[tuple[str, str, int], list[NodeFile]] = {}
    for file in files:
        cluster = unfinished if file.label is None else file.label.cluster
        is_stage = file.design.isdecimal()
        n = file.n if is_stage else 0  # that of a design changes with its members
        clusters.setdefault((cluster, file.design, n), []).append(file)
    return list(clusters.values())


def _names(files: list[NodeFile]) -> str:
    return listed(file.path.name for file in files)


# -- one file ------------------------------------------------------------------------------------


def _read(path: Path, stage: Stage) -> NodeFile | None:
    """Return None if the file's node was killed before it was ready. Raises BadFile if it couldn't start.

    This reads all rows. If only the node found the damage, the others would have begun to write by then.
    """
    tables: dict[str, dict[bytes, bytes]] = {table: {} for table in ("node", *raft_storage_rows.TABLES)}
    try:
        with reading(path) as rows:
            for table, key, data in rows:
                if table == "store":
                    _copy_decoder.decode(data)
                elif table in tables:
                    tables[table][key] = data
        about = tables.pop("node")
        if b"past" not in about or b"ring" not in about:
            return None
        past = msgspec.msgpack.decode(about[b"past"], type=Past)
        ring = msgspec.msgpack.decode(about[b"ring"], type=RingSpec)
        found = (
            msgspec.msgpack.decode(about[disk_identity.KEY], type=Label)
            if disk_identity.KEY in about
            else None
        )
        design = str(past.stage) if found is None else found.design
        is_recovering, keys = False, 0
        if stage.journal and design == design_of(stage):  # in other designs, these tables can be anything
            if not any(tables.values()):
                return None
            is_recovering, keys = _read_journal(path, tables)
    except (msgspec.MsgspecError, TypeError, ValueError, KeyError) as error:
        raise damaged(path) from error
    return NodeFile(path, found, design, past.n, ring, is_recovering, keys)


def _read_journal(path: Path, tables: dict[str, dict[bytes, bytes]]) -> tuple[bool, int]:
    """Read the rows of stage 10. Return whether their node may lack what it once confirmed, and its keys."""
    if (number := int(tables["raft"][b"format"])) > raft_storage_rows.FORMAT:
        raise too_new(path, number, raft_storage_rows.FORMAT)
    saved = raft_storage_rows.read(tables.__getitem__)
    ledger, promises = Ledger(Store()), saved.promises or raft_storage_rows.Promises()
    if saved.snapshot:
        ledger.become(saved.snapshot)
    for entry in saved.log.after(saved.log.base.index):
        if entry.order is not None:
            ledger.carry_out(entry.order)
    return promises.lost or saved.log.last < promises.owed, len(ledger.store)
