"""Raft's figure 8 in five steps: a payment is on two of three servers, and is erased all the same.

Source: Ongaro and Ousterhout 2014, figure 8. The run only cuts cables, and chooses whose timer runs out.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Mapping
from itertools import combinations

from kvlab.messages import NodeId
from kvlab.web.cluster.client import Phone
from kvlab.web.cluster.raft_logs import Logs
from kvlab.web.cluster.scene_schema import (
    Receipt,
)
from kvlab.web.cluster.simulation import FigureCluster

STEPS = ("Ann pays", "Let n3 win", "Let n1 win", "Let n3 try again", "Ben pays")
"""What the figure's button says before each step."""

N1, N2, N3 = map(NodeId, ("n1", "n2", "n3"))
CABLES = [*combinations((N1, N2, N3), 2)]

ANNS = 3
"""The index of Ann's payment: after the first leader's own entry, and the card's."""

SETTLE_MS = 30.0
"""Long enough for some messages and their answers."""


class OverwriteFigure:
    """With `later`, the cable of the third step holds for one more entry."""

    def __init__(self, shop: FigureCluster, logs: Logs, phones: Mapping[str, Phone], *, later: bool) -> None:
        self.shop, self.logs, self.phones, self.later = shop, logs, phones, later
        self.nodes = shop.model.nodes
        self.todo = [self._ann_pays, self._n3_wins, self._n1_wins, self._n3_tries_again, self._ben_pays]
        self._on_event: Callable[[], None] = lambda: None
        shop.world.watch(lambda _: self._on_event())

    def step(self) -> str:
        """Run the next step, and return the sentence that it begins with."""
        if not self.todo:
            return "The storm is over."
        said = self.todo.pop(0)()
        self.shop.world.run_to(self.shop.now + SETTLE_MS)
        return said

    def _ann_pays(self) -> str:
        self._only()
        self._pay("Ann")
        return "A storm cuts all cables, and Ann pays."

    def _n3_wins(self) -> str:
        self._only((N2, N3))
        self._elect(N3)
        self._break_when((N2, N3), lambda: len(self.nodes[N3].votes) > 1)
        return "One cable works, just long enough for a vote."

    def _n1_wins(self) -> str:
        self._only((N1, N2))
        self._hear(N1, of=N2)
        self._elect(N1)
        if self.later:
            self._until(lambda: self.nodes[N2].log.committed > ANNS)
            self._only()
        else:
            self._break_when((N1, N2), lambda: any(len(one.confirmed) > 1 for one in self._waiting()))
        return "Now n1's cable works for a moment."

    def _n3_tries_again(self) -> str:
        self._only((N2, N3))
        self._hear(N3, of=N2)
        self._elect(N3)
        return "n3's cable works again."

    def _ben_pays(self) -> str:
        self._only(*CABLES)
        self._until(lambda: self.logs.leader() is not None and len({*self._ends()}) == 1)
        self._pay("Ben")
        self._until(self.shop.do(self.phones["Ann"].read()).done)
        return "The storm is over, and Ben wants to pay."

    def _ends(self) -> list[tuple[int, int]]:
        return [(node.log.committed, node.log.end) for node in self.nodes.values()]

    def _waiting(self) -> list[Receipt]:
        return [one for one in self.shop.receipts.values() if one.ends is None]

    def _break_when(self, cable: tuple[NodeId, NodeId], arrived: Callable[[], bool]) -> None:
        """Cut a cable in the instant in which a message has arrived, before its receiver can send another."""
        struck = asyncio.Event()

        async def strike() -> None:
            await struck.wait()
            await self.shop.world.lose(*cable, 1.0)

        self._on_event = lambda: struck.set() if arrived() else None
        self._until(self.shop.do(strike()).done)
        self._on_event = lambda: None

    def _only(self, *whole: tuple[NodeId, NodeId]) -> None:
        """Cut all cables but these."""
        for cable in CABLES:
            if (cable in whole) == (cable in self.shop.cuts):
                self.shop.do(self.shop.world.lose(*cable, 0.0 if cable in whole else 1.0))
        self.shop.world.run_to(self.shop.now)

    def _hear(self, node: NodeId, of: NodeId) -> None:
        """Wait until an old leader has heard of the newer term."""
        self._until(lambda: self.nodes[node].term == self.nodes[of].term)

    def _elect(self, node: NodeId) -> None:
        self.shop.world.run_to(self.shop.now + 2)  # so readers see one thing after the other
        self.shop.do(self.shop.world.elect(node))

    def _pay(self, owner: str) -> None:
        phone = self.phones[owner]
        phone.press("pay")
        self._until(lambda: phone.state not in ("idle", "waiting"))

    def _until(self, done: Callable[[], bool]) -> None:
        """Let the cluster run. With a reader's rules it may never get there, and then the storm goes on."""
        world, limit = self.shop.world, self.shop.now + 2 * self.shop.config.patience_ms
        while not done() and (due := world.next_time_ms()) is not None and due <= limit:
            world.step()
