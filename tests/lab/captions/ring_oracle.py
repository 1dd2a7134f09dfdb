"""The rules of oracle.py for the sentences below the large ring."""

import re

from msgspec.structs import replace

from kvlab.core.hashing import RING_SIZE, token
from kvlab.core.placement import Placement, preference_list
from kvlab.core.ring import Ring
from kvlab.trace import events as e

NODES = r"(n\d+(?:(?:, | and )n\d+)*)"


def walked(f):
    return f.ever(e.Shown)[-1].about or f.key


def passed(f):
    """Return the owners of the tokens from the key to its last replica."""
    ring = Ring(f.ring)
    owners = list(ring.clockwise(ring.slot(walked(f))))
    return owners[: owners.index(f.replicas(walked(f))[-1]) + 1]


def next_token(f, wraps, place, node):
    point, owner = Ring(f.ring).tokens()[Ring(f.ring).slot(walked(f))]
    return (bool(wraps), place, node) == (point < token(walked(f)), f"{point / RING_SIZE:.3f}", owner)


def in_a_used_zone(f, nodes):
    zones, replicas = {one.node: one.zone for one in f.ring.members}, f.replicas(walked(f))
    skipped = set(passed(f)) - set(replicas)
    return set(re.findall(r"n\d+", nodes)) == skipped and all(
        zones[node] in map(zones.get, replicas) for node in skipped
    )


def moves(f, node, how, *numbers):
    before, after, keys = f.change
    old, new = ([one.node for one in spec.members] for spec in (before, after))
    was, now = (Placement(Ring(spec), f.config.n).replicas for spec in (before, after))
    with_it = Ring(after if how == "joins" else before)

    def by_modulo(nodes, key):
        return set((nodes * 2)[token(key) % len(nodes) :][: f.config.n])

    return (node in old, node in new) == (how == "leaves", how == "joins") and [*map(int, numbers)] == [
        sum(node in preference_list(with_it, slot, f.config.n) for slot in range(len(with_it.tokens()))),
        sum(set(was(key)) != set(now(key)) for key in keys),
        len(keys),
        sum(by_modulo(old, key) != by_modulo(new, key) for key in keys),
    ]


def spread(spec):
    shares = Ring(spec).shares().values()
    return f"{min(shares):.0%} to {max(shares):.0%}"


# fmt: off
RULES = {
    r"The hash of (\S+) is (0\.\d+)(?:\. That's its place on the ring, and from there it walks clockwise)?":
        lambda f, key, place: key.encode() == walked(f) and place == f"{token(walked(f)) / RING_SIZE:.3f}",
    r"The next token clockwise is (past 0, )?at (0\.\d+), so the key belongs to (n\d+)": next_token,
    rf"Clockwise, the copies go to {NODES}":
        lambda f, nodes: re.findall(r"n\d+", nodes) == f.replicas(walked(f)),
    rf"The walk skips {NODES} the second time": lambda f, nodes:
        set(re.findall(r"n\d+", nodes)) == {x for x in f.replicas(walked(f)) if passed(f).count(x) > 1},
    rf"(?:The walk skips )?{NODES}, whose data (?:center has|centers have) a copy": in_a_used_zone,
    rf"(?:The walk skips )?{NODES}, because (z\d+) needs a copy": lambda f, nodes, zone:
        in_a_used_zone(f, nodes) and zone not in [Ring(f.ring).members[x].zone for x in passed(f)[:-1]],
    r"(n\d+) (joins|leaves) and (?:takes|gives up) (\d+) arcs?, so (\d+) of (\d+) keys? ha(?:s|ve) to move\. "
    r"Without a ring \(hash % n\), it would be (\d+)": moves,
    r"A new server brings its own tokens to the ring": lambda f: True,
    r"With one token each, chance decides: (n\d+) owns (\d+%) of the ring, and (n\d+) owns (\d+%)":
        lambda f, *said: f.ring.vnodes == 1
            and all(f"{Ring(f.ring).shares()[node]:.0%}" == share for node, share in (said[:2], said[2:])),
    r"With (\d+) tokens each, many small arcs add up: the shares are (\d+% to \d+%)\. With one, they are "
    r"(\d+% to \d+%)":
        lambda f, *said: said == (str(f.ring.vnodes), spread(f.ring), spread(replace(f.ring, vnodes=1))),
}
# fmt: on
