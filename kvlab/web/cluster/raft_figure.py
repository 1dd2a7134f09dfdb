"""The figures of stage 10: Ann and Ben pay with one gift card, and three servers keep one log."""

from __future__ import annotations

from msgspec.structs import replace

from kvlab.errors import Outcome
from kvlab.messages import NodeId, OpId
from kvlab.web.cluster.client import Phone, Reason
from kvlab.web.cluster.figure import ClusterFigure
from kvlab.web.cluster.figure_spec import PhonePlan
from kvlab.web.cluster.raft_logs import Logs, Payment
from kvlab.web.cluster.raft_overwrite import OverwriteFigure
from kvlab.web.cluster.raft_sentences import RaftNarrator
from kvlab.web.cluster.scene_schema import (
    Act,
    DrawnFrame,
    DrawnPhone,
    DrawnScene,
    Sentence,
)
from kvlab.web.cluster.simulation import FigureCluster
from kvlab.world.control_messages import Result


class CardPhone(Phone):
    """A phone that shows what it has last read on the card, and pays by writing what is left of that."""

    def __init__(self, plan: PhonePlan, shop: FigureCluster, *, only_if: bool) -> None:
        super().__init__(plan, shop)
        assert shop.logs is not None
        self.logs, self.only_if, self.items = shop.logs, only_if, shop.plan.value

    def screen(self) -> DrawnPhone:
        """Return what the page draws. A payment in ink counts, even if the phone doesn't know it."""
        return replace(super().screen(), paid=self.logs.paid(self.plan.owner))

    def has_seen(self, result: Result, value: str) -> None:
        self.items = value

    async def _pay(self) -> None:
        world, key, price = self.shop.world, self.shop.key, self.plan.pays
        seen, left = self.items, int(self.items.lstrip("$")) - price
        if left < 0:
            return self._fail(Reason.CARD_TOO_LOW)
        op = OpId(f"pay{len(self.logs.payments)}")
        self.logs.payments[op] = Payment(self.plan.owner, price)

        async def pay(via: NodeId) -> Result:
            if self.only_if:
                return await world.put_if(key, f"${left}".encode(), (seen.encode(),), via=via, op=op)
            return await world.put(key, f"${left}".encode(), via=via, op=op)

        self._show("waiting", "paying …")
        result = await self._ask(f"${price}", pay)
        if result is None:
            self._fail(Reason.NO_ANSWER)
        elif result.outcome is Outcome.OK:
            self.items = f"${left}"
            self._show("saved", f"✓ paid ${price}")
        elif result.outcome is Outcome.UNKNOWN:
            self._show("unknown")
        elif op in self.logs.found:
            self.items = self.logs.found[op]
            self._fail(Reason.CARD_CHANGED)
        else:
            self._fail(Reason.REFUSED)


class RaftFigure(ClusterFigure):
    """A figure of stage 10. It has two more actions: `pay` on all phones, and the storm's next `step`."""

    logs: Logs

    def _build(self) -> None:
        rule = self.rule()
        self.shop = shop = FigureCluster(self.plan, rule)
        assert shop.logs is not None
        self.logs, self.todo = shop.logs, []
        only_if = rule.get("only_if", True)
        self.phones = {plan.owner: CardPhone(plan, shop, only_if=only_if) for plan in self.plan.phones}
        self.storm = OverwriteFigure(shop, self.logs, self.phones, later=rule.get("later", False))
        shop.do(shop.world.put(shop.key, self.plan.value.encode(), via=shop.replicas[0]))
        shop.world.run_to(600)
        shop.begin_scene()

    def _start(self, action: Act) -> str:
        if action.do == "pay":
            for phone in self.phones.values():
                if phone.state != "waiting":
                    phone.press("pay")
        return super()._start(action)

    def _scene(self, action: Act) -> DrawnScene:
        if action.do != "step":
            return super()._scene(action)
        before = self.shop.frame()
        self.shop.begin_scene()
        self.history.append((self.shop.now, action))
        opening = Sentence(round(before.t, 3), self.storm.step())
        return self._told(action, before, [opening, *self._sentences(action, before)])

    def _sentences(self, action: Act, before: DrawnFrame) -> list[Sentence]:
        return RaftNarrator(self.shop, self.logs, self.phones, action, before).told()
