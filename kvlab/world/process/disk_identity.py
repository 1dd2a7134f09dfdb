"""Label: the row in a node's file that says whose file it is.

Without it, a node would take any n3.sqlite for its own, and serve the values of another cluster.

Files of format 0 and 1 have none. The first start gives them one in two rounds, because it may be killed at
any moment. Until `everywhere` is set in one file, a file without a label may be one that the first round
hasn't reached. From then on, it came from elsewhere.

Limit: a copy of a folder has the same labels. So they can't tell a node's file from its own old backup.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

import msgspec

from kvlab.env import Change
from kvlab.messages import NodeId
from kvlab.world.process.disk_reader import BadFile, DiskRow, damaged

TABLE, KEY = "node", b"label"


class Label(msgspec.Struct, frozen=True):
    """The cluster, the design and the node that a file belongs to."""

    cluster: str
    """A random text, chosen at the cluster's first start."""
    design: str
    """What wrote the data, by a text: the number of a stage, or the name of a design without one."""
    node: NodeId
    everywhere: bool = True
    """All files of this cluster have a label."""

    def row(self) -> Change:
        return TABLE, KEY, msgspec.msgpack.encode(self)


def is_new(path: Path, rows: Iterable[DiskRow], own: Label) -> bool:
    """Return whether no node has used this file yet. Raises BadFile if one without this label has.

    `rows` are those of TABLE. The start of a cluster has looked at all files, but you can replace one later.
    """
    found = {key: data for _, key, data in rows}
    try:
        is_own = KEY in found and msgspec.msgpack.decode(found[KEY], type=Label) == own
    except msgspec.MsgspecError as error:
        raise damaged(path) from error
    if found and not is_own:
        raise BadFile(path, f"{path} isn't the file that {own.node} had in this cluster. Put that one back")
    return not found
