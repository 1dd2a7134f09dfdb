"""Scene: what there is to see in one frame of the film. It knows no columns, colors or characters.

Painters get only this, never the film or its model.
"""

from __future__ import annotations

from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from kvlab.config import ClusterConfig
from kvlab.copies import Key
from kvlab.facts.design import quorums as design_quorums
from kvlab.facts.gossip import Rumor, in_question, rumor_of
from kvlab.facts.large_cluster import choose_servers, nodes_for_key
from kvlab.facts.merkle_exchange import TreeComparison, comparison_of
from kvlab.facts.quorum_counts import Count
from kvlab.facts.quorum_overlap import Overlap, Quorums, overlap_of, quorums_of
from kvlab.facts.server_phrases import number_of
from kvlab.facts.server_status import Server, cut_cables, servers_of
from kvlab.facts.stale_replicas import copies_of
from kvlab.facts.version_clocks import Versions, versions_of
from kvlab.lab.drivers.customers import ANN, BEN, Customers
from kvlab.lab.picture.animation import Film, Gone
from kvlab.lab.picture.design_facts import DesignFacts, design_facts
from kvlab.lab.picture.gift_card import GiftCard
from kvlab.lab.picture.in_flight_message import CLIENT, Flight
from kvlab.lab.picture.quorum_count import count_shown
from kvlab.lab.picture.ring_focus import RingFocus, ring_focus
from kvlab.messages import NodeId, RingSpec
from kvlab.stages import Stage
from kvlab.trace import events as e
from kvlab.trace.cluster_state import State
from kvlab.trace.operation import TracedOperation

WITH_BEN = (Stage.mirrored, Stage.contexts, Stage.conditions)
"""The tour of a stage that introduces one of these begins with two clients."""
CARDS_MIN, CARDS_MAX = 2, 8
"""In a large cluster. A single card would look like a store with one server."""


class ShownPhone(NamedTuple):
    """A client, and its last operation."""

    name: str
    op: TracedOperation | None
    active: bool  # the scene is about this client
    earlier: bool  # something has happened to the cluster since
    is_chosen: bool = False  # you have chosen that the keys act for this client
    server: NodeId | None = None  # that its next request goes to, once you have chosen anything


class Scene(msgspec.Struct, frozen=True, kw_only=True):
    """One frame."""

    stage: Stage
    config: ClusterConfig
    ring: RingSpec
    key: Key
    shown: e.Shown  # what the picture is about
    ring_focus: RingFocus | None  # if that's the ring
    servers: tuple[Server, ...]  # from left to right
    replicas: tuple[NodeId, ...]  # of the key, in the order of the ring
    phones: tuple[ShownPhone, ...]
    client: str
    op: TracedOperation | None
    count: Count | None
    quorums: Quorums  # for the next request
    overlap: Overlap | None  # while the quorums are shown
    trees: TreeComparison | None  # while they are shown
    versions: Versions  # with their vector clocks, in the stage whose idea those are
    cut: frozenset[frozenset[NodeId]]  # single cables, in one direction or in both
    links: dict[tuple[NodeId, NodeId], e.LinkChanged]  # that are faulty, by sender and receiver
    now_s: float
    busy: bool  # there is something left to watch
    crowded: bool  # too many clients for slow motion
    flights: tuple[Flight, ...]  # also those that have arrived
    chatter: tuple[Flight, ...]  # a design's calls in the background
    rumor: Rumor | None  # while the picture shows gossip
    passing: Flight | None  # its message in flight
    timers: dict[NodeId, float | None]  # how far each election timer has run down, from 0 to 1
    marks: dict[NodeId, str]  # what has just happened to a server: restarted, repaired
    joined: NodeId  # the server that the last change of the ring added
    gone: tuple[Gone, ...]
    erased: dict[NodeId, tuple[e.LogEntry, ...]]  # from logs, since the last operation began
    lives_ms: dict[Key, int]  # of the keys that expire
    gift_card: GiftCard
    design: DesignFacts | None  # in place of `ring_focus`, `trees`, `versions` and `rumor`
    hidden: tuple[Server, ...] = ()  # those that `with_few_cards` has taken out of `servers`

    def gone_from(self, server: Server) -> list[Gone]:
        return [one for one in self.gone if one.node == server.name]

    def having(self) -> list[NodeId]:
        """Return the servers that store a value under the key."""
        return [one.name for one in self.servers if one.values]

    def in_state(self, *states: State) -> list[NodeId]:
        return [one.name for one in self.servers if one.state in states]

    def between_servers(self, *kinds: str) -> list[Flight]:
        """Return the messages between servers of these kinds, or of all kinds."""
        between = (flight for flight in self.flights if CLIENT not in (flight.sender, flight.to))
        return [flight for flight in between if not kinds or flight.kind in kinds]

    def written_ms(self) -> float:
        """Return the timestamp of the last copy that was sent, or 0."""
        return next(
            (flight.timestamp_ms for flight in reversed(self.between_servers("Keep")) if flight.timestamp_ms),
            0.0,
        )


def scene_of(film: Film, customers: Customers | None = None) -> Scene:
    """Return the frame. With `customers`, it shows whom the keys act for."""
    model, key = film.model, film.key
    copies = copies_of(model, key)
    servers = servers_of(model, copies)
    settled = not film.busy and (film.op is None or bool(film.op.outcome))
    if not settled or copies.version is None:  # a copy is on its way, or no server could tell which is old
        servers = tuple(replace(one, old=False) for one in servers)
    design = design_facts(film, copies)
    subject = "servers" if design else model.shown.what
    with_clocks = subject == "clocks" or (film.stage.has_clocks and not film.stage.gossip)
    find_overlap = design_quorums.overlap_of if design else overlap_of
    clocked = [one.copy for one in servers if with_clocks]
    return Scene(
        stage=film.stage,
        config=model.config,
        ring=model.ring,
        key=key,
        shown=film.shown,
        ring_focus=None if design else ring_focus(film),
        servers=tuple(sorted(servers, key=lambda one: (one.side, one.zone, int(one.name[1:])))),
        replicas=copies.replicas or tuple(one.name for one in servers),
        phones=_chosen_phones(film, customers) if customers and customers.are_chosen else _phones(film),
        client=film.client,
        op=film.op,
        count=count_shown(film),
        quorums=quorums_of(model),
        overlap=find_overlap(model, key) if model.shown.what == "quorum" else None,
        trees=comparison_of(model, model.shown) if subject == "trees" else None,
        versions=versions_of(model, key, clocked),
        cut=cut_cables(model),
        links=dict(model.links),
        now_s=film.now_s,
        busy=film.busy,
        crowded=film.crowded,
        flights=tuple(film.flights),
        chatter=tuple(film.chatter),
        rumor=rumor_of(model, about) if not design and (about := in_question(model)) else None,
        passing=film.passing if film.passing and film.passing.progress(film.now_s) < 1 else None,
        timers={one.name: film.waited(one.node) for one in servers},
        marks=film.marks,
        joined=film.joined,
        gone=tuple(film.gone),
        erased=film.erased,
        lives_ms=film.lives_ms,
        gift_card=film.gift_card,
        design=design,
    )


def with_few_cards(scene: Scene) -> Scene:
    """Return the scene of a large cluster with only the servers that the key and its requests touch."""
    touched, others = touched_servers(scene), sorted((one.name for one in scene.servers), key=number_of)
    servers = choose_servers(scene.servers, [*touched, *others], min(max(CARDS_MIN, len(touched)), CARDS_MAX))
    drawn = {one.name for one in servers}
    return replace(
        scene,
        servers=servers,
        hidden=tuple(one for one in scene.servers if one.name not in drawn),
        chatter=tuple(flight for flight in scene.chatter if {flight.sender, flight.to} <= drawn),
        cut=frozenset(pair for pair in scene.cut if pair <= drawn),
    )


def touched_servers(scene: Scene) -> list[str]:
    """Return those servers, the most important first. Some may be hidden."""
    everyone = (*scene.servers, *scene.hidden)
    asked = [phone.op.via for phone in scene.phones if phone.op is not None]
    connected = [phone.server for phone in scene.phones if phone.server is not None]
    called = [end for one in scene.between_servers() if one.op for end in (one.sender, one.to)]
    members = {one.name for one in everyone}
    touched = dict.fromkeys([*asked, *connected, *nodes_for_key(scene.key, everyone), *called])
    return [name for name in touched if name in members]


def _phones(film: Film) -> tuple[ShownPhone, ...]:
    """Return Ann, and the other client that came last."""
    others = [name for name in (*film.asked, film.client) if name != ANN]
    if not others and any(map(film.stage.introduces, WITH_BEN)):
        others = [BEN]
    names = [ANN, *others[-1:]]
    if film.stage.calls and ANN not in (*film.asked, film.client):  # named operations have other clients
        names = sorted(list(dict.fromkeys(others))[-2:])
    return tuple(_phone(film, name) for name in names)


def _chosen_phones(film: Film, customers: Customers) -> tuple[ShownPhone, ...]:
    """Return Ann and Ben with their servers, unless a typed line has just named a third client."""
    if film.op is not None and film.client not in (ANN, BEN):
        return _phones(film)
    return tuple(
        _phone(film, name)._replace(
            is_chosen=name == customers.active, server=customers.server(film.model, name)
        )
        for name in (ANN, BEN)
    )


def _phone(film: Film, name: str) -> ShownPhone:
    op = film.asked.get(name)
    return ShownPhone(name, op, name == film.client, op is not None and op.started_ms < film.fault_ms)
