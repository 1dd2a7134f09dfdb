"""Placeholders: which server a step of a tour means. It follows from the settings, because the ring does."""

from __future__ import annotations

from functools import lru_cache
from itertools import count

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.core.placement import Placement
from kvlab.core.ring import Ring
from kvlab.lab.sample_writes import CART
from kvlab.messages import Member, NodeId, RingSpec

WITHIN_MS_MIN = 10_000
"""Time that a wait gets even with quick heartbeats, because the machine may be slow."""


def placeholders_of(config: ClusterConfig) -> dict[str, str]:
    """Return the words that a step of a tour can have in braces.

    front    the server that Ann talks to. If possible it's no replica, so you see each copy travel
    ann      `via` that server, or nothing if her keys go there anyway
    a, b, c  the replicas of her cart. `a` is the one that `front` asks first, and only `c` can be `front`
    not_a    all servers but `a`
    keeper   the stand-in for `a`
    covered  those of `a` and `b` that get a stand-in while both are dead, and `keepers` these stand-ins
    zone     the zone of `a`, and `mate` its other server
    new      the next free name
    moving   another customer's cart, which moves to `new` if that server joins
    left     one half of the servers, with `front`. `right` is the other half, and `far` a server in it
    empty    what makes `restart` wipe a disk, if there is one
    round    a time in which a heartbeat gets around
    notice   a time after which all servers have noticed a failure, and `within` a generous limit for that
    compared the same limit for a comparison of trees
    """
    fail_ms = notice_ms(config)
    ring = RingSpec(0, config.members(), config.vnodes)
    return _servers(ring, config.n, stages.find(config.stage).ring) | {
        "empty": "empty" if config.durable else "",
        "round": f"{3 * config.gossip_ms}ms",
        "notice": f"{fail_ms}ms",
        "within": f"within {max(3 * fail_ms, WITHIN_MS_MIN)}ms",
        "compared": f"within {3 * fail_ms + 10 * config.antientropy_ms}ms",
    }


def notice_ms(config: ClusterConfig) -> int:
    """Return a time after which all servers have noticed a failure."""
    return config.fail_ms + 5 * config.gossip_ms


@lru_cache(maxsize=8)
def _servers(spec: RingSpec, n: int, on_ring: bool) -> dict[str, str]:
    zones = {member.node: member.zone for member in spec.members}
    names, placement = list(zones), Placement(Ring(spec), n)
    replicas = placement.replicas(CART) if on_ring else names[::-1]
    front = next((name for name in names if name not in replicas), names[0])
    order = sorted(replicas, key=lambda name: name == front)
    a, b, c = (order * 3)[:3]
    others = [name for name in names if name != a]
    halves = sorted(names, key=lambda name: name != front)
    middle, new = len(names) // 2, NodeId(f"n{len(names) + 1}")
    places = placement.stand_ins(CART, [name for name in others if name != b])
    keepers = {owner: node for owner, node in places if node != owner}
    return {
        "front": front,
        "ann": "" if front == names[0] else f"via {front}",
        "a": a,
        "b": b,
        "c": c,
        "not_a": " ".join(others),
        "keeper": dict(placement.stand_ins(CART, others)).get(a, a),
        "covered": " ".join(keepers),
        "keepers": " ".join(keepers.values()),
        "zone": zones[a],
        "mate": next((name for name in names if name != a and zones[name] == zones[a]), a),
        "new": new,
        "moving": _cart_for(new, spec),
        "left": " ".join(halves[:middle]),
        "right": " ".join(halves[middle:]),
        "far": halves[-1],
    }


def _cart_for(new: NodeId, spec: RingSpec) -> str:
    """Return a cart that this server would take. Its arc can be so short that no other key is on it."""
    ring = Ring(RingSpec(spec.epoch, (*spec.members, Member(new)), spec.vnodes))
    carts = (b"cart:%d" % number for number in count(1))
    return next(cart for cart in carts if cart != CART and ring.owner(cart) == new).decode()
