"""The data for each chapter's diagram ("sketch"), such as the ring. from_facts.py computes it."""

from __future__ import annotations

from typing import NamedTuple, TypeAlias

import msgspec

from kvlab.facts.quorum_overlap import Quorums
from kvlab.facts.version_clocks import Versions
from kvlab.messages import RingSpec


class Sketch(msgspec.Struct, frozen=True, kw_only=True, tag_field="kind", tag=str.lower):
    in_words: tuple[str, ...]
    """The same facts as sentences, for a player who can't see it."""


# -- the ring ------------------------------------------------------------------------------------


class Token(NamedTuple):
    place: float
    """As a share of a full turn, clockwise from the top."""
    node: str


class Cart(msgspec.Struct, frozen=True):
    key: str
    owner: str
    """The customer."""
    place: float
    walk: tuple[Token, ...] = ()
    """The tokens from it to its last replica. () while that's for the player to find out."""
    replicas: tuple[str, ...] = ()
    story: str = ""
    """The walk in words."""


class Ring(Sketch, frozen=True, kw_only=True):
    spec: RingSpec
    tokens: tuple[Token, ...]
    spare: tuple[Token, ...]
    """Where each server that the player may add would land."""
    zones: dict[str, str]
    """The data center of each server. {}: there is only one."""
    dead: tuple[str, ...]
    carts: tuple[Cart, ...]
    offers: dict[str, str] = {}
    """By server: the id of the offer that a click on its token chooses."""


# -- quorums -------------------------------------------------------------------------------------


class Overlap(Sketch, frozen=True, kw_only=True):
    """The quorums of a client's last write, and of the last read after it."""

    replicas: tuple[str, ...]
    quorums: Quorums
    confirmed: tuple[str, ...]
    """The replicas that have counted for the write so far."""
    answered: tuple[str, ...]
    both: tuple[str, ...] | None
    """None until the write and the read have ended."""
    caption: str = ""
    """Which write and which read these are. "": there are no others."""


# -- vector clocks -------------------------------------------------------------------------------


class Version(msgspec.Struct, frozen=True):
    value: str
    counts: tuple[str, ...]
    """For each of the `names`."""
    ahead: tuple[bool, ...]
    """Whether that count has a write that another version hasn't seen."""
    stays: bool


class Clocks(Sketch, frozen=True, kw_only=True):
    """The newest versions on all servers, side by side. The columns are in `versions`."""

    facts: Versions
    names: tuple[str, ...]
    versions: tuple[Version, ...]
    signs: tuple[tuple[str, ...], ...]
    """Between each version and the next: >, <, = or ≠ for each of the `names`."""
    verdict: str
    """Such as "neither dominates". "": there is only one version."""


# -- gossip --------------------------------------------------------------------------------------


class Beat(msgspec.Struct, frozen=True):
    """One server's gossip entry for another server."""

    node: str
    about: str
    heartbeat: int | None
    age_ms: int | None
    brought_by: str
    belief: str
    """alive, suspect or failed."""


class Cable(msgspec.Struct, frozen=True):
    ends: tuple[str, str]
    cut: bool
    offer: str = ""
    """The id of the offer that cuts it, while there is one."""


class Heartbeats(Sketch, frozen=True, kw_only=True):
    nodes: tuple[str, ...]
    beats: tuple[Beat, ...]
    cables: tuple[Cable, ...]
    suspect_ms: int
    fail_ms: int
    dead: tuple[str, ...] = ()
    offers: dict[str, str] = {}
    """By server: the id of the offer that a click on it chooses."""


# -- hints ---------------------------------------------------------------------------------------


class Hint(msgspec.Struct, frozen=True):
    keeper: str
    owner: str
    value: str


class Hints(Sketch, frozen=True, kw_only=True):
    """The servers in the order of the ring, from the key on."""

    replicas: tuple[str, ...]
    stand_ins: tuple[str, ...]
    hints: tuple[Hint, ...]


# -- Merkle trees --------------------------------------------------------------------------------


class Branch(msgspec.Struct, frozen=True):
    """One bucket of all trees, or one key."""

    hashes: tuple[str, ...]
    """Their beginnings, in the order of the `nodes`. "": that tree has nothing here."""
    opened: bool = False
    """The next row is below it."""
    key: str = ""
    offer: str = ""
    """The id of the offer that looks below it, while there is one."""


class Trees(Sketch, frozen=True, kw_only=True):
    """The replicas' Merkle trees, as far as the player has expanded them."""

    nodes: tuple[str, ...]
    rows: tuple[tuple[Branch, ...], ...]
    """The top, and then the 16 hashes below each opened one. After three such rows come a bucket's keys."""
    keys: int
    """In the largest tree."""
    can_open: bool
    """False: the level only ever shows the top."""


AnySketch: TypeAlias = Ring | Overlap | Clocks | Heartbeats | Hints | Trees
