"""A figure whose servers run a `kvlab.Node`. Its sentences say what happened, but never why."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from msgspec.structs import replace

from kvlab.config import usual_for
from kvlab.design.examples import EXAMPLES, example
from kvlab.design.loader import declared
from kvlab.errors import Outcome
from kvlab.facts.server_phrases import they
from kvlab.trace import events as e
from kvlab.usercode.loop_guard import Endless, Guard
from kvlab.web.cluster.figure import ClusterFigure
from kvlab.web.cluster.figure_spec import FigurePlan, PhonePlan
from kvlab.web.cluster.scene_schema import Act, DrawnFrame, DrawnScene, Sentence
from kvlab.web.cluster.sentences import SceneNarrator, arrival, items_in
from kvlab.web.cluster.simulation import FigureCluster

if TYPE_CHECKING:
    from kvlab.web.design_pictures.shop import ProbedCluster

PHONES = (
    PhonePlan("Ann", "first", ("add", "read"), ("bread", "butter", "eggs", "milk")),
    PhonePlan("Ben", "last", ("add", "read"), ("eggs", "butter", "bread", "milk")),
)
FIRST_WRITE_TRIES, TRY_MS = 10, 1000
"""A design may have to elect a leader before it takes a write."""


class DesignFigure(ClusterFigure):
    """The design in this file. Raises PieceError if it can't start.

    If it's the reader's, the last frame of each scene has its pictures, and so do some others.
    """

    def __init__(self, plan: FigurePlan, path: Path) -> None:
        self._is_yours = path not in map(example, EXAMPLES)
        if self._is_yours:
            from kvlab.web.design_pictures.shop import ProbedCluster  # a lesson doesn't download it

            self.cluster_class = ProbedCluster
        self._guard = Guard([path], error=Endless)  # a probe would go on after an ordinary error
        with self._guarded():
            stage = declared(path)
            super().__init__(replace(plan, config=usual_for(stage) | plan.config | {"stage": stage}))

    def act(self, action: dict[str, Any], at_ms: float | None = None, done: int = 0) -> dict[str, Any]:
        with self._guarded():
            return super().act(action, at_ms, done)

    @contextmanager
    def _guarded(self) -> Iterator[None]:
        """In a browser, a guard for each step of the simulator would be slow."""
        try:
            with self._guard:
                yield
        except Endless as endless:
            raise endless.error from None

    def _write_first(self) -> None:
        shop, value = self.shop, self.plan.value
        ann, ben = self.phones.values()
        self._opening = f"The first write gets no ok, also after {FIRST_WRITE_TRIES} tries."
        for _ in range(FIRST_WRITE_TRIES):
            first = shop.do(shop.world.put(shop.key, value.encode(), via=shop.replicas[0]))
            shop.world.run_to(shop.now + TRY_MS)
            if first.done() and first.result().outcome is Outcome.OK:
                ann.has_seen(first.result(), value)
                shop.do(ben.read())  # his server may never hear of her write
                shop.world.run_to(shop.now + TRY_MS)
                self._opening = f"Ann has saved {value}. {they(_storing(shop, value), 'stores', 'store')} it."
                break
            if _first_fault(shop) is not None:  # in an endless loop, each further try would take seconds
                self._opening = "The first write gets no ok, and a server has raised an error."
                break
        else:
            ann.state = ben.state = "idle"
        self.fault = _first_fault(shop)
        """The first error that the design has raised, before the reader did anything."""

    def _first(self) -> DrawnScene:
        return self._told(Act("begin"), self.shop.frame(), [Sentence(self.shop.now, self._opening)])

    def _told(self, action: Act, before: DrawnFrame, said: list[Sentence]) -> DrawnScene:
        scene = super()._told(action, before, said)
        if self._is_yours:
            scene.frames.append(cast("ProbedCluster", self.shop).frame_with_pictures())
        return scene

    def _sentences(self, action: Act, before: DrawnFrame) -> list[Sentence]:
        return DesignNarrator(self.shop, self.phones, action, before).told()


class DesignNarrator(SceneNarrator):
    """What happened after one action, whatever the design."""

    def told(self) -> list[Sentence]:
        getattr(self, self.action.do)()
        for node, event in {event.node: event for event in self._all(e.Labeled)}.items():
            if event.label and event.label != self.before.servers[node].label:
                self.say(event.at_ms, f"{node} now says “{event.label}”.", node, f"Now: {event.label}")
        self.raised()
        return sorted(self.said, key=lambda one: one.t)

    def press(self) -> None:
        owner, writes = self.action.phone, self.action.button == "add"
        phone, via = self.phones[owner], self.before.phones[owner].via
        if via is None:
            return super().press()
        does = f"adds {phone.wanted or 'a new cart'}" if writes else "opens the cart"
        self.say(self.started, f"{owner} {does}. The phone asks {via}.")
        if (answer := self._answer(owner)) is None:
            self.say(self.shop.last_ms, f"{via} hasn't answered.", owner, "No answer.")
        elif answer.kind == "saved":
            text = (
                f"{owner} hears ok. {they(_storing(self.shop, phone.wrote), 'stores', 'store')} the new cart."
            )
            self.say(arrival(answer), text, via, "Saved!")
        elif answer.kind == "cart":
            self._saw(owner, phone.items, arrival(answer))
        else:
            self.say(arrival(answer), f"{owner} hears “{answer.kind}”.", owner, "What's wrong?")

    def _saw(self, owner: str, cart: str, at_ms: float) -> None:
        text, operations = f"{owner} sees {items_in(cart)}.", reversed(self.shop.model.operations.values())
        saved = next((self.shop.cart_of(op.op) for op in operations if op.value and op.outcome == "ok"), "")
        if (carts := self.phones[owner].carts_read) > 1:
            text = f"{owner} gets {carts} carts, and the phone puts them together: {items_in(cart)}."
        elif saved and saved != cart:
            text += f" But the last write that got an ok was {items_in(saved)}."
        self.say(at_ms, text, owner, f"I see {items_in(cart)}.")

    def kill(self) -> None:
        self.say(self.started, f"{self.action.node} is dead.")

    def restart(self) -> None:
        node = self.action.node
        back = "is back, with what it had saved" if self.servers[node].up else "can't start"
        self.say(self.started, f"{node} {back}.")


def _first_fault(shop: FigureCluster) -> e.NodeFault | None:
    return next((event for event in shop.events if isinstance(event, e.NodeFault)), None)


def _storing(shop: FigureCluster, cart: str) -> list[str]:
    return [node for node, server in shop.servers.items() if server.up and cart in server.has]
