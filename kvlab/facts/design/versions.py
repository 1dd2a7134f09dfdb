"""What each server of a design has of one key, and the contexts of the last request for it."""

from __future__ import annotations

import msgspec

from kvlab.copies import Key
from kvlab.facts.stale_replicas import KeyCopies
from kvlab.messages import NodeId
from kvlab.trace import events as e
from kvlab.trace.cluster_state import ITEMS_MAX, Model
from kvlab.trace.operation import TracedOperation

SEPARATORS = (b":", b"/", b"|", b"#", b"_", b"-", b" ")
"""What may join a key and a word in the name of a row, as in "clock:cart:42"."""


class SavedCopy(msgspec.Struct, frozen=True):
    """Servers that have the same of the key."""

    nodes: tuple[NodeId, ...]
    values: tuple[bytes, ...] | None  # in `store`. None: not reported
    rows: tuple[tuple[str, str], ...]  # of `disk`: its name and its value, as Python
    role: str  # "replica", "no replica", or "" if the design names none


class SavedVersions(msgspec.Struct, frozen=True):
    copies: tuple[SavedCopy, ...]
    op: TracedOperation | None
    sent: str | None  # the context that came with `op`
    returned: str | None
    forgets: bool  # a server has more keys than the model remembers

    @property
    def siblings(self) -> SavedCopy | None:
        """The first copy with the most values, if it has several."""
        most = max(self.copies, key=lambda one: len(one.values or ()), default=None)
        return most if most and len(most.values or ()) > 1 else None


def saved_versions(model: Model, copies: KeyCopies) -> SavedVersions:
    own = {one.node: one for one in copies.stored}
    alike: dict[SavedCopy, list[NodeId]] = {}
    for name in dict.fromkeys([*own, *(name for name, node in model.nodes.items() if node.state != "left")]):
        rows, held = _rows(model, name, copies.key), model.holdings(name)
        values = held.values(copies.key) or (() if held.complete else None)
        role = "" if not copies.replicas else "replica" if name in copies.replicas else "no replica"
        if name in own or rows:
            alike.setdefault(SavedCopy((), values, rows, role), []).append(name)
    op = next((op for op in reversed(model.operations.values()) if op.key == copies.key), None)
    passed = [one for one in op.probed if isinstance(one, e.ContextPassed)] if op else []
    contexts = {one.by_client: one.shown for one in passed}
    found = (msgspec.structs.replace(copy, nodes=tuple(nodes)) for copy, nodes in alike.items())
    forgets = any(model.holdings(name).keys > ITEMS_MAX for name in model.nodes)
    return SavedVersions(tuple(found), op, contexts.get(True), contexts.get(False), forgets)


def _rows(model: Model, node: NodeId, key: Key) -> tuple[tuple[str, str], ...]:
    """A name that also fits a longer key is about that one: "clock:cart:42" isn't about the key "42"."""
    longer = [other for other in model.holdings(node).items if key in other and other != key]

    def is_about(text: bytes) -> bool:
        return _names(text, key) and not any(_names(text, other) for other in longer)

    saved = model.design.rows.get(node, {}).values()
    rows = [(row.name, row.shown) for row in saved if any(map(is_about, row.about))]
    return tuple(sorted(rows, key=lambda row: (len(row[0]), row[0])))


def _names(text: bytes, key: Key) -> bool:
    """Return whether the text is the key, maybe with a word before or after it."""
    return text == key or any(text.endswith(sign + key) or text.startswith(key + sign) for sign in SEPARATORS)
