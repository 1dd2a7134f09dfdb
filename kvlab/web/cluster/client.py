"""A phone in a figure: Ann's or Ben's. It talks to one server, and shows what that server answered."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from enum import Enum

import msgspec

from kvlab.errors import Outcome
from kvlab.messages import NodeId
from kvlab.web.cluster.figure_spec import PhonePlan
from kvlab.web.cluster.raft_logs import as_text
from kvlab.web.cluster.scene_schema import (
    DrawnButton,
    DrawnPhone,
)
from kvlab.web.cluster.simulation import TRAVEL_MS, FigureCluster, together
from kvlab.world.control_messages import Result

REFRESH_MS = 40.0
"""How long after a write the phone looks at the cart again, if it does."""


class Reason(Enum):
    """Why a phone couldn't do what its owner wanted. The value is what its screen says."""

    NO_ANSWER = "✕ no answer"
    EMPTY = "✕ empty"
    CARD_TOO_LOW = "✕ card too low"
    REFUSED = "✕ refused"
    CARD_CHANGED = "✕ not paid"


class Phone:
    """One phone. `items` is the cart as its owner sees it, `wrote` the last one that it tried to store, and
    `wanted` what was new in that, "" in a new cart."""

    def __init__(self, plan: PhonePlan, shop: FigureCluster) -> None:
        self.plan, self.shop = plan, shop
        self.items = self.wrote = self.wanted = self.adding = self.status = ""
        self.state = "idle" if plan.pays else "saved"
        self.context = b""
        self.paid = self.unsure = 0  # dollars. Of `unsure`, the phone can't say whether it has paid it
        self.carts_read = 0  # how many siblings the last read found
        self.reason: Reason | None = None
        shop.screens[plan.owner] = self.screen

    def has_seen(self, result: Result, value: str) -> None:
        """Take over what the phone has read or written."""
        self.items, self.context = "" if self.plan.pays else value, result.context or self.context

    def via(self) -> NodeId | None:
        """Return the server that the phone talks to."""
        names = list(self.shop.servers)
        near = names if self.plan.asks == "first" else names[::-1]
        up = [name for name in near if self.shop.servers[name].up]
        if self.plan.tries in up:
            wrong = bool(self.shop.servers[NodeId(self.plan.tries)].clock_h)
            up = [name for name in up if (name == self.plan.tries) == wrong] or up
        replicas = [name for name in up if name in self.shop.replicas]
        return next(iter(replicas or up), None)

    def next_item(self) -> str:
        """Return what the button adds next, "" if the cart has everything."""
        return next((item for item in self.plan.shopping if item not in self.items.split()), "")

    def screen(self) -> DrawnPhone:
        """Return what the page draws."""
        labels = {
            "add": f"Add {self.next_item()}" if self.next_item() else "New cart",
            "read": "Open cart",
            "pay": f"Pay ${self.plan.pays}",
        }
        waits = self.state == "waiting"
        status = {"idle": "", "saved": "✓ saved", "waiting": "saving …", "failed": "✕ error"}
        status["unknown"] = "? not sure"
        return DrawnPhone(
            title=f"{self.plan.owner}'s {'cart' if len(self.shop.plan.phones) == 1 else 'phone'}",
            items=self.items,
            adding=self.adding,
            state=self.state,
            status=self.status or status[self.state],
            via=self.via(),
            paid=self.paid,
            unsure=self.unsure,
            buttons=[
                DrawnButton(name, "Wait …" if waits else labels[name], waits) for name in self.plan.buttons
            ],
        )

    # -- buttons -------------------------------------------------------------------------------------

    def press(self, button: str) -> None:
        """Start what the button does."""
        work = {"add": self._add, "read": self.read, "pay": self._pay}[button]
        self.shop.world.submit(lambda _: work())

    async def _add(self) -> None:
        item = self.next_item()
        self.wanted = item
        value = self.wrote = f"{self.items} {item}".strip() if item else self.plan.shopping[-1]
        self._show("waiting", adding=item)
        if not item:
            self.shop.promised = []
        result = await self._ask(item or value, lambda via: self._put(value, via))
        if result is None:
            return self._fail(Reason.NO_ANSWER)
        if result.outcome is not Outcome.OK:
            return self._show(result.outcome)
        self.has_seen(result, value)
        self.shop.promised = [*dict.fromkeys([*self.shop.promised, item or value])]
        self._show("saved")
        if self.plan.refresh:
            await self.shop.world.sleep(REFRESH_MS / 1000)
            await self.read()

    async def read(self) -> None:
        """Open the cart."""
        self._show("waiting", "reading …")
        promised = self.shop.promised
        result = await self._ask("", lambda via: self.shop.world.get(self.shop.key, via=via))
        if result is None or result.outcome is not Outcome.OK:
            return self._fail(Reason.NO_ANSWER)
        self.has_seen(result, together(result.values))
        self.carts_read = len(result.values)
        if not self.items:
            return self._fail(Reason.EMPTY)
        read = "just read" if self.carts_read < 2 else f"{self.carts_read} carts, merged"
        items = self.items.split()
        if missing := [item for item in promised if item in self.shop.promised and item not in items]:
            self._show("failed", f"✕ no {missing[-1]}")
        elif set(items) <= set(self.shop.promised):
            self._show("saved", f"✓ {read}")
        else:  # a gift card, or an item from a write without an ok, or from an earlier cart
            self._show("idle", read)

    async def _pay(self) -> None:
        """Let the server check the gift card, and write what is left on it."""
        self._show("waiting", "paying …")
        price, left = self.plan.pays, 0

        async def pay(via: NodeId) -> Result:
            nonlocal left
            found = await self.shop.world.get(self.shop.key, via=via)
            if found.outcome is not Outcome.OK:
                return found
            left = int(together(found.values).lstrip("$") or 0) - price
            if left < 0:
                return msgspec.structs.replace(found, outcome=Outcome.FAILED)
            self.wrote = f"${left}"
            return await self._put(self.wrote, via)

        result = await self._ask(f"${price}", pay)
        if result is None:
            return self._fail(Reason.NO_ANSWER)
        if result.outcome is Outcome.UNKNOWN:
            self.unsure += price
            return self._show("unknown")
        if result.outcome is Outcome.FAILED:
            return self._fail(Reason.CARD_TOO_LOW if left < 0 else Reason.REFUSED)
        self.paid += price
        self.items = f"{self.items} \N{MINUS SIGN}${price}".strip()
        self._show("saved", f"✓ paid ${price}")

    async def _put(self, value: str, via: NodeId) -> Result:
        return await self.shop.world.put(self.shop.key, value.encode(), via=via, context=self.context)

    async def _ask(self, value: str, work: Callable[[NodeId], Awaitable[Result]]) -> Result | None:
        """Send a request to the nearest server, let it work, and bring back the answer.

        Return None if no server is up. If this one goes down before it can answer, the outcome is unknown.
        """
        via = self.via()
        if via is None:
            return None
        await self._travel("ask", self.plan.owner, via, value)
        result = await work(via)
        if not self.shop.servers[via].up:
            return msgspec.structs.replace(result, outcome=Outcome.UNKNOWN)
        kind = "saved" if value else "cart"
        found = () if value else result.values
        answer = kind if result.outcome is Outcome.OK else result.outcome.value
        await self._travel(answer, via, self.plan.owner, *map(as_text, found))
        return result

    async def _travel(self, kind: str, start: str, end: str, *values: str) -> None:
        self.shop.fly(self.shop.now, kind, start, end, *values)
        await self.shop.world.sleep(TRAVEL_MS / 1000)

    def _fail(self, reason: Reason) -> None:
        self._show("failed", reason.value)
        self.reason = reason

    def _show(self, state: str, status: str = "", adding: str = "") -> None:
        self.state, self.status, self.adding, self.reason = state, status, adding, None
        self.shop.changed()
