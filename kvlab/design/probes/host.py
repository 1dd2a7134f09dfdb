"""A design's node with all probes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, cast

from kvlab.copies import Context, Copy, Key
from kvlab.core.store import Store
from kvlab.design.disk.serialize import text_of
from kvlab.design.node_host import AsStage, NodeHost
from kvlab.design.previews import in_detail
from kvlab.design.probes.beliefs import BeliefProbe
from kvlab.design.probes.calls import Heard, ProbedCalls
from kvlab.design.probes.checksums import ChecksumProbe
from kvlab.design.probes.placement import is_asked, report_placement
from kvlab.design.probes.saved_rows import SavedRowsProbe
from kvlab.env import Change
from kvlab.messages import Frame, NodeId
from kvlab.stages.protocols import StageNode
from kvlab.trace.events import ContextPassed, Updated, preview
from kvlab.world.host import DISK_EVENTS_MAX

CAUSE_MS = 50.0
"""The longest time from a message to a change that is told together with it."""


class ProbedStage(AsStage):
    """Reports the contexts that a client and the design exchange."""

    def _seen(self, key: Key, context: Context | None) -> list[object]:
        seen = super()._seen(key, context)
        for one in seen:
            self.host.note(ContextPassed, in_detail(one), by_client=True)
        return seen

    def _sealed(self, method: str, key: Key, context: object) -> Context:
        sealed = super()._sealed(method, key, context)
        self.host.note(ContextPassed, in_detail(context), by_client=False)
        return sealed


class ProbedHost(NodeHost):
    calls_class = ProbedCalls

    def __init__(self, *arguments: Any, **more: Any) -> None:
        self._values: dict[Key, list[bytes]] = {}  # what `store` had before its last change
        self._checksums: ChecksumProbe | None = None
        self._rows: SavedRowsProbe | None = None
        self._beliefs: BeliefProbe | None = None
        super().__init__(*arguments, **more)
        yours, copies = self._design.yours, [*self.node.store.items(0)]
        self._values = {key: sorted(copy.values) for key, copy in copies if copy.values}
        if self.stage.places:
            for key, copy in copies[-DISK_EVENTS_MAX:]:  # again, because only now can it name their replicas
                super().note_held(self.node.store, key, copy, "put", 0)
        self.later(self._follow_placement())
        if self.stage.watches:
            peers = [member.node for member in self.ring.members if member.node != self.me]
            self._beliefs = BeliefProbe(self, self._design.belief, peers)
            self.later(self._beliefs.run())
        self._rows = SavedRowsProbe(self, yours.disk, yours.store)
        self._rows.begin(2 * DISK_EVENTS_MAX)

    async def _follow_placement(self) -> None:
        members = tuple(member.node for member in self.ring.members)
        if self.stage.places and is_asked(self.me, members) and not await report_placement(self):
            return
        self._checksums = ChecksumProbe(
            self, self._values, self.placed if self.stage.places else lambda _: members
        )
        await self._checksums.begin()

    def load(self) -> type[StageNode]:
        super().load()
        return cast("type[StageNode]", ProbedStage)

    def receive(self, sender: NodeId, sender_generation: int, data: bytes | memoryview | Frame) -> None:
        beliefs = None if self.dead else self._beliefs
        if beliefs is not None and beliefs.follows_messages:
            beliefs.ask()
            super().receive(sender, sender_generation, data)
            beliefs.ask(told_by=sender)
            return
        super().receive(sender, sender_generation, data)
        if beliefs is not None:
            beliefs.ask_if_due()

    async def sleep(self, ms: float) -> None:
        """A node that is cut off gets no message, but its loops still wake up."""
        await super().sleep(ms)
        if self._beliefs is not None and not self.simulated:
            self._beliefs.ask_if_due()

    def keep_all(self, changes: Sequence[Change]) -> None:
        super().keep_all(changes)
        if self._rows is not None:
            disk = self._design.yours.disk
            self._rows.saved([disk._key(name) for table, name, _ in changes if table == "own"])

    def note_held(self, store: Store[Any], key: Key, copy: Copy | None, why: str, now_ms: int) -> None:
        """Leave out what background work only stores again. Some designs do that all the time."""
        values, before = sorted(copy.values) if copy else [], self._values.pop(key, [])
        if values:
            self._values[key] = values
        if self._checksums is not None and values != before:
            self._checksums.count(key)
        if self._rows is not None:
            self._rows.touch(text_of(key))
        if self.op or values != before:
            super().note_held(store, key, copy, why, now_ms)
        is_own_change = self._has_begun and self._design.values._due  # and not a copy that kvlab lets decay
        if values != before and is_own_change and not self.op:
            heard = self._just_heard()
            cause = (heard.sender, heard.method, heard.is_result) if heard else ()
            self.note(Updated, key, preview(copy.values if copy else ()), *cause)

    def _just_heard(self) -> Heard | None:
        """Return the message that the running code has just got, if any."""
        heard = cast(ProbedCalls, self._design.calls).last_heard
        if heard is None or self.at_ms() > heard.at_ms + CAUSE_MS:
            return None
        return heard if heard.is_result or self._design.tasks.caller in (self.me, heard.sender) else None
