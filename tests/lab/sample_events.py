"""Stories: events as a cluster would report them, written by hand. So a picture of them never changes by
itself."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from kvlab.config import ClusterConfig
from kvlab.config_check import checked
from kvlab.copies import Actor, Context, Dot, Sibling, Siblings, Version
from kvlab.facts.stale_replicas import all_keys
from kvlab.lab.drawing.canvas import Canvas, Size
from kvlab.lab.drawing.theme import Theme
from kvlab.lab.tabs.build_view import view_of
from kvlab.lab.tabs.message_rows import in_flight
from kvlab.lab.tabs.view_model import View
from kvlab.messages import NodeId, OpId
from kvlab.trace.cluster_state import Model
from kvlab.trace.events import (
    AnyEvent,
    Believed,
    Delivered,
    Exchanged,
    Hinted,
    Locked,
    MessageDropped,
    NodeKilled,
    NodeReady,
    NodeStarting,
    OpEnded,
    OpStarted,
    Partitioned,
    Repaired,
    ScriptLine,
    Sent,
    Stored,
    Used,
)

KEY = b"cart:42"
PLAIN = Theme()
REPLICAS = ("n3", "n4", "n2")
"""The replicas of that key, on a ring of five nodes with eight tokens each."""


def config(stage: int = 4, nodes: int = 5) -> ClusterConfig:
    return checked(ClusterConfig(stage=stage, nodes=nodes, vnodes=8, timeout_ms=1500))


def births(nodes: int = 5) -> list[AnyEvent]:
    """The nodes of a real cluster start and answer."""
    names = [NodeId(f"n{i}") for i in range(1, nodes + 1)]
    starting: list[AnyEvent] = [NodeStarting(float(i), name, "z1", 1) for i, name in enumerate(names)]
    return starting + [NodeReady(200.0 + i, name, 0, 7001 + i, 4001 + i) for i, name in enumerate(names)]


def put(op: str = "n1.0.1", at_ms: float = 300.0, value: bytes = b"milk", silent: str = "") -> list[AnyEvent]:
    """n1 writes to three replicas. If one is silent, the put ends as unknown."""
    me, name = NodeId("n1"), OpId(op)
    events: list[AnyEvent] = [
        ScriptLine(at_ms, NodeId(""), f"put cart:42 {value.decode()} via n1"),
        OpStarted(at_ms, me, name, "put", KEY, value),
    ]
    for i, replica in enumerate(map(NodeId, REPLICAS)):
        asked = f"{op}.{i}"
        events.append(Sent(at_ms + 0.2, me, asked, replica, "Keep", 60, name, "", KEY, values=(value,)))
        if replica == silent:
            events.append(MessageDropped(at_ms + 0.3, me, asked, replica, "Keep", "no connection", name))
            continue
        kept = f"{replica}.0.{op}"
        events += [
            Delivered(at_ms + 1 + i, replica, asked, me, "Keep", name),
            Stored(at_ms + 1.1 + i, replica, KEY, value, 1, 75, name),
            Sent(at_ms + 1.2 + i, replica, kept, me, "Kept", 20, name, asked),
            Delivered(at_ms + 2 + i, me, kept, replica, "Kept", name),
        ]
    if silent:
        heard = " and ".join(replica for replica in REPLICAS if replica != silent)
        text = f"write not confirmed: {heard} stored it, {silent} didn't answer (needed 3 of 3)."
        events.append(
            OpEnded(at_ms + 1500, me, name, "put", KEY, "unknown", 1500.0, (), "ReplicasMissing", text)
        )
    else:
        events.append(OpEnded(at_ms + 4.5, me, name, "put", KEY, "ok", 4.5))
    return sorted(events, key=lambda event: event.at_ms)


def model_of(*stories: list[AnyEvent], stage: int = 4, nodes: int = 5) -> Model:
    model = Model(config(stage, nodes))
    for story in stories:
        for event in story:
            model.apply(event)
    return model


def view(*stories: list[AnyEvent], stage: int = 4, nodes: int = 5, **changes: object) -> View:
    """Return a view after these stories. `changes` can also be settings of the cluster, or its operations."""
    model = model_of(*stories, stage=stage, nodes=nodes)
    settings = {name: changes.pop(name) for name in ("r", "w", "choice", "durable") if name in changes}
    model.operations = dict(enumerate(changes.pop("operations", ()))) or model.operations
    model.config = msgspec.structs.replace(model.config, **settings)
    if changes.get("tab") == "data":
        changes.setdefault("keys", all_keys(model))
    changes.setdefault("wire", in_flight(model, model.at_ms, None))
    return msgspec.structs.replace(view_of(model), **{"tab": "servers", **changes})


def panel(draw: Callable[..., None], size: Size, *shown: object, theme: Theme = PLAIN) -> list[str]:
    """Return the text of one panel in a window of this size."""
    canvas = Canvas(size, theme)
    draw(canvas, *shown)
    return canvas.text()


def death(node: str, at_ms: float) -> list[AnyEvent]:
    return [
        ScriptLine(at_ms, NodeId(""), f"kill {node}"),
        NodeKilled(at_ms, NodeId(node)),
    ]


def cut(at_ms: float) -> list[AnyEvent]:
    sides = ((NodeId("n1"), NodeId("n2")), (NodeId("n3"), NodeId("n4"), NodeId("n5")))
    return [
        ScriptLine(at_ms, NodeId(""), "partition n1 n2 | n3 n4 n5"),
        Partitioned(at_ms, NodeId(""), sides),
    ]


def mirrored() -> list[AnyEvent]:
    """Stage 2: all three nodes store a key. n1 is cut off and misses a write. Then all nodes lock writes."""
    n1, n2, n3 = (NodeId(name) for name in ("n1", "n2", "n3"))
    milk, bread = Version(b"milk", 1_700_000_000_000), Version(b"bread", 1_700_000_000_200)
    events: list[AnyEvent] = [stores(node, milk, 300.0 + i) for i, node in enumerate((n1, n2, n3))]
    events.append(Partitioned(400.0, NodeId(""), ((n1,), (n2, n3))))
    events += [stores(node, bread, 500.0 + i) for i, node in enumerate((n2, n3))]
    return [*events, Locked(1500.0, n1, (n2, n3)), Locked(1501.0, n2, (n1,)), Locked(1502.0, n3, (n1,))]


def late_put(op: str = "n1.0.1", at_ms: float = 300.0) -> list[AnyEvent]:
    """Stage 5, W=2: two replicas confirm at once, and n2 after half a second. The lines are those of
    `CODE`."""
    me, name, events = NodeId("n1"), OpId(op), list[AnyEvent]()
    events.append(OpStarted(at_ms, me, name, "put", KEY, b"milk"))
    for i, replica in enumerate(map(NodeId, REPLICAS)):
        travels = 250.0 if replica == "n2" else 1.0 + i
        asked, kept = f"{op}.{i}", f"{replica}.0.{op}"
        there = at_ms + 0.2 + travels
        events += [
            Sent(at_ms + 0.2, me, asked, replica, "Keep", 60, name, "", KEY, 6, values=(b"milk",)),
            Delivered(there, replica, asked, me, "Keep", name),
            Stored(there + 0.2, replica, KEY, b"milk", 1, 75, name, line=18),
            Sent(there + 0.3, replica, kept, me, "Kept", 20, name, asked),
            Delivered(there + 0.3 + travels, me, kept, replica, "Kept", name),
        ]
    events.append(OpEnded(at_ms + 5, me, name, "put", KEY, "ok", 5.0))
    return sorted(events, key=lambda event: event.at_ms)


def repaired_get(op: str = "n1.0.2", at_ms: float = 300.0) -> list[AnyEvent]:
    """Stage 5, R=2: n2 has no copy. It's repaired after the client got its answer."""
    me, name, events = NodeId("n1"), OpId(op), list[AnyEvent]()
    events.append(OpStarted(at_ms, me, name, "get", KEY))
    for i, replica in enumerate(map(NodeId, REPLICAS)):
        asked, found = f"{op}.{i}", f"{replica}.0.{op}"
        has = () if replica == "n2" else (b"milk",)
        events += [
            Sent(at_ms + 0.2, me, asked, replica, "Fetch", 40, name, "", KEY),
            Delivered(at_ms + 1 + i, replica, asked, me, "Fetch", name),
            Sent(at_ms + 1.1 + i, replica, found, me, "Fetched", 60, name, asked, values=has),
            Delivered(at_ms + 2 + i, me, found, replica, "Fetched", name),
        ]
    n2 = NodeId("n2")
    events += [
        OpEnded(at_ms + 3.1, me, name, "get", KEY, "ok", 3.1, (b"milk",)),
        Sent(at_ms + 4.2, me, f"{op}.9", n2, "Keep", 60, name, "", KEY, values=(b"milk",)),
        Delivered(at_ms + 5, n2, f"{op}.9", me, "Keep", name),
        Stored(at_ms + 5.1, n2, KEY, b"milk", 1, 75, name),
        Sent(at_ms + 5.2, n2, f"n2.0.{op}.9", me, "Kept", 20, name, f"{op}.9"),
        Delivered(at_ms + 6, me, f"n2.0.{op}.9", n2, "Kept", name),
        Repaired(at_ms + 6.1, me, KEY, n2, "read", name),
    ]
    return sorted(events, key=lambda event: event.at_ms)


CODE = '''\
class TinyNode:
    """A quorum in twenty lines: as far as the lab knows, the reader's own file."""

    async def put(self, key, item, w=None):
        acks = Tally(w or self.w, self.replicas(key))
        async for replica, answer in self.transfer.ask_each(key, lambda epoch: Keep(key, item, epoch)):
            if acks.add(replica, answer):
                return  # enough
        raise acks.missing("the write", QuorumNotReached)

    async def on(self, sender, request):
        match request:
            case Keep():
                return await self.on_keep(sender, request)

    async def on_keep(self, sender, request):
        await self.transfer.admit(sender, request)
        self.store.put(request.key, request.copy, self.env.now_ms())
        return Kept()
'''
"""The file that `late_put` ran, for the code tab."""


def believe(dead: str, at_ms: float, belief: str, *observers: str) -> list[AnyEvent]:
    """Stage 7: one observer after the other changes its belief about a node."""
    return [Believed(at_ms + 30 * i, NodeId(name), NodeId(dead), belief) for i, name in enumerate(observers)]


def failure_noticed() -> list[list[AnyEvent]]:
    """Stage 7: n3 dies. All others suspect it, and two mark it as failed."""
    return [
        death("n3", 1000),
        believe("n3", 2000, "suspect", "n1", "n2", "n4", "n5"),
        believe("n3", 3000, "failed", "n4", "n1"),
    ]


def written(by: str, count: int, value: bytes | None) -> Sibling:
    """Return one write, numbered by this node."""
    return Sibling(Dot(Actor(f"{by}.0.1.1"), count), value, 1_700_000_000_000 + count)


def copy_of(*siblings: Sibling, seen: str) -> Siblings:
    """Return the copy of a replica that has seen these writes, such as `n1:3 n2:1`."""
    pairs = (word.split(":") for word in seen.split())
    clock = tuple((Actor(f"{node}.0.1.1"), int(count)) for node, count in pairs)
    return Siblings(Context(clock), siblings)


def stores(node: str, copy: Siblings | Version, at_ms: float, op: str = "") -> AnyEvent:
    """The node stores this copy of the key."""
    first, *others = copy.values
    size = 64 + len(KEY) + copy.size
    return Stored(at_ms, NodeId(node), KEY, first, 1, size, OpId(op), tuple(others), copy)


def missed_write() -> list[AnyEvent]:
    """Stage 5: n2 has missed the last write."""
    new, old = Version(b"bread", 1_700_000_000_250), Version(b"milk", 1_700_000_000_000)
    return [stores("n3", new, 400), stores("n4", new, 401), stores("n2", old, 402)]


def conflict() -> list[AnyEvent]:
    """Stage 6: two replicas have both of two concurrent writes. The third has only one."""
    milk, bread = written("n3", 1, b"milk"), written("n4", 1, b"bread")
    both = copy_of(milk, bread, seen="n3:1 n4:1")
    return [
        stores("n2", copy_of(milk, seen="n3:1"), 400),
        stores("n3", both, 401, "n1.0.1"),
        stores("n4", both, 402, "n1.0.1"),
    ]


def hinted_write(at_ms: float = 600) -> list[AnyEvent]:
    """Stage 8: n3 is dead, and n5 keeps its copy of a new write."""
    me, name, n5 = NodeId("n1"), OpId("n1.0.2"), NodeId("n5")
    bread = copy_of(written("n4", 1, b"bread"), seen="n3:1 n4:1")
    return [
        *death("n3", at_ms),
        OpStarted(at_ms + 100, me, name, "put", KEY, b"bread"),
        stores("n4", bread, at_ms + 101, name),
        stores("n2", bread, at_ms + 102, name),
        Hinted(at_ms + 103, n5, NodeId("n3"), KEY, "kept", 1, name, (b"bread",)),
        OpEnded(at_ms + 104, me, name, "put", KEY, "ok", 4.0),
    ]


def tree_repair(at_ms: float = 3000) -> list[AnyEvent]:
    """Stage 9: n4 compares trees with n3, which is missing three keys. Afterward, their trees are equal."""
    n4, n3 = NodeId("n4"), NodeId("n3")
    return [
        Exchanged(at_ms, n4, n3, 4, 3, 3, 2400, (1, 2, 3, 3)),
        *(Repaired(at_ms + 1 + i, n4, key, n3, "anti-entropy") for i, key in enumerate((KEY, b"a", b"b"))),
        Exchanged(at_ms + 1000, n3, n4, 1, 0, 0, 16, (0,)),
    ]


def messages_in_flight() -> list[AnyEvent]:
    """A put with a lost message and one in flight, and a heartbeat in flight."""
    n1, n2, op = NodeId("n1"), NodeId("n2"), OpId("n1.0.5")
    return [
        OpStarted(900.0, n1, op, "put", KEY, b"tea"),
        Sent(900.2, n1, "n1.0.51", NodeId("n3"), "Keep", 60, op, "", KEY, values=(b"tea",)),
        MessageDropped(900.3, n1, "n1.0.51", NodeId("n3"), "Keep", "partition", op),
        Sent(900.4, n1, "n1.0.52", NodeId("n4"), "Keep", 60, op, "", KEY, values=(b"tea",)),
        Sent(900.5, n2, "n2.0.7", n1, "Fetch", 30, OpId(""), "", b"cart:7"),
        Sent(900.6, n2, "n2.0.8", n1, "Beat", 20),
        MessageDropped(901.0, n2, "n2.0.9", n1, "Beat", "loss"),
    ]


def loaded() -> list[AnyEvent]:
    """Five seconds of load. Each second is slower than the last, and some operations in the third fail."""
    events: list[AnyEvent] = []
    for i in range(500):
        at_ms, second = 1000.0 + 10 * i, i // 100
        outcome = "unknown" if second == 2 and i % 4 == 0 else "ok"
        op = OpId(f"n{i % 5 + 1}.0.{i + 1}")
        key = b"key:%d" % (i % 100)
        events.append(OpEnded(at_ms, NodeId("n1"), op, "get", key, outcome, 0.4 * 3**second))
    for second in range(5):
        for i in (1, 2, 4):
            cpu, rss = 8.0 * i * second, (30 + i) * 10**6
            events.append(Used(1500.0 + 1000 * second, NodeId(f"n{i}"), cpu, rss))
    return [*events, ScriptLine(6000.0, NodeId(""), "load 100/s for 30s")]
