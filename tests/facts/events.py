"""Short ways to write the events of a cluster by hand."""

from itertools import count

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.copies import Context, Dot, Sibling, Siblings, Version
from kvlab.trace import events as e
from kvlab.trace.cluster_state import Model

KEY, OP = b"cart:42", "n1.0.1"
"""With five nodes, the key's replicas are n3, n4 and n2."""
MILK, BREAD = Version(b"milk", 1000), Version(b"bread", 2000)
_numbers = count()


def model_of(stage, *events, nodes=5, **settings):
    """Return a cluster whose nodes are up, after these events or lists of events."""
    model = Model(checked(ClusterConfig(stage=stage, nodes=nodes, vnodes=8, timeout_ms=1500, **settings)))
    for member in model.config.members():
        model.apply(e.NodeStarting(0, member.node, member.zone, 1))
        model.apply(e.NodeReady(0, member.node, 0))
    for some in events:
        for event in some if isinstance(some, list) else [some]:
            model.apply(event)
    return model


def stores(node, what, key=KEY, keys=1, op="", at_ms=1):
    """`what` is a value, or a copy with its version."""
    if isinstance(what, bytes):
        return e.Stored(at_ms, node, key, what, keys, 0, op)
    if not what.values:
        return e.Removed(at_ms, node, key, "deleted", keys - 1, 0, op, what, 1)
    return e.Stored(at_ms, node, key, what.values[0], keys, 0, op, what.values[1:], what)


def siblings(*writes, seen=()):
    """Each write is (node, count, value). `seen` has more (node, count)."""
    clock = dict(sorted([*seen, *((node, number) for node, number, _ in writes)]))
    kept = tuple(Sibling(Dot(node, number), value, 0) for node, number, value in writes)
    return Siblings(Context(tuple(clock.items())), kept)


def kill(node, **how):
    return e.NodeKilled(5, node, **how)


def hint(keeper, owner, *values, key=KEY):
    return e.Hinted(2, keeper, owner, key, "kept", 1, "", values)


def begins(kind="put", value=b"milk", op=OP, key=KEY, **more):
    return e.OpStarted(0, "n1", op, kind, key, value if kind == "put" else None, **more)


def ends(at_ms, kind="put", outcome="ok"):
    return e.OpEnded(at_ms, "n1", OP, kind, KEY, outcome, at_ms)


def asks(to, kind="Keep", reply="Kept", *, by="n1", at_ms=0, answered_ms=None, op=OP, **said):
    """Return a request, and its answer if it has one. The answer has `said` this."""
    msg, back = f"m{next(_numbers)}", f"m{next(_numbers)}"
    sent = [e.Sent(at_ms, by, msg, to, kind, 0, op)]
    if answered_ms is None:
        return sent
    halfway = (at_ms + answered_ms) / 2
    return [
        *sent,
        e.Delivered(halfway, to, msg, by, kind, op),
        e.Sent(halfway, to, back, by, reply, 0, op, msg, **said),
        e.Delivered(answered_ms, by, back, to, reply, op),
    ]
