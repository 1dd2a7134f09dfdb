"""Let the reader try to keep a write quorum and a read quorum apart. Chapter 5."""

from __future__ import annotations

from itertools import combinations
from typing import Any

from kvlab.copies import Version
from kvlab.core.quorum import Answers
from kvlab.core.versions import newest
from kvlab.errors import listed
from kvlab.messages import Fetched, NodeId

REPLICAS = [NodeId("n1"), NodeId("n2"), NodeId("n3")]
OLD, NEW = Version(b"milk", 1), Version(b"milk, bread", 2)


def begin() -> dict[str, Any]:
    """Return what Ann sees for each choice of replicas that wrote and of replicas that are read."""
    groups = [group for size in range(1, len(REPLICAS) + 1) for group in combinations(REPLICAS, size)]
    return {
        "element": "overlap",
        "chapter": "05_quorum",
        "task": "Can Ann open her cart, and not see the bread?",
        "how": "Replicas with a loaf have her bread. Replicas with a phone answer her. Try to keep them "
        "apart: drag each sticker to a replica, or click it and then the replica.",
        "replicas": REPLICAS,
        "w": 2,
        "r": 2,
        "start": "W replicas have the bread, and R replicas answer Ann. Place the stickers.",
        "twice": "A replica counts once, however often it answers. Put this sticker somewhere else.",
        "ends": {
            f"{' '.join(wrote)}|{' '.join(read)}": _read(wrote, read) for wrote in groups for read in groups
        },
    }


def _read(wrote: tuple[NodeId, ...], read: tuple[NodeId, ...]) -> dict[str, Any]:
    """Read the cart from these replicas, after a write that those confirmed."""
    answers = Answers[Version](len(read), REPLICAS, newest)
    for replica in read:
        answers.add(replica, Fetched(NEW if replica in wrote else OLD))
    found = answers.agreed() == NEW
    both = [replica for replica in read if replica in wrote]
    n, w, r = len(REPLICAS), len(wrote), len(read)
    if not found:
        answer = "answers" if r == 1 else "answer"
        said = f"Apart! {listed(read)} {answer} with the old cart, and Ann's bread is missing. "
        said += f"R + W is {r + w}, and that isn't more than N = {n}."
        return {"found": found, "said": said}
    have, answer = ("has", "answers") if len(both) == 1 else ("have", "answer")
    said = f"{listed(both)} {have} the bread and {answer}, so Ann sees it. "
    if r + w > n:
        said += f"{r + w} stickers on {n} replicas: one always gets both. R + W > N."
    else:
        said += f"That was luck: R + W is {r + w}, and N is {n}. Can you keep them apart?"
    return {"found": found, "said": said}
