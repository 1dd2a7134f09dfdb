"""A cluster that readers can touch: they kill servers, cut cables and press buttons on phones.

Each action becomes a scene: all that follows from it, until the cluster is quiet. A scene has the messages, a
frame after each change, and one sentence for each moment that matters (sentences.py). All times come from the
simulator. The page plays scenes in slow motion, and can go back. If the reader acts at an earlier moment, we
run the same cluster again up to there, from its seed.
"""

from __future__ import annotations

from typing import Any

import msgspec

from kvlab.facts.server_phrases import they
from kvlab.messages import NodeId
from kvlab.web.cluster import sentences
from kvlab.web.cluster.client import Phone
from kvlab.web.cluster.figure_spec import FigurePlan
from kvlab.web.cluster.scene_schema import (
    Act,
    DrawnFrame,
    DrawnScene,
    Sentence,
)
from kvlab.web.cluster.simulation import HOUR_MS, FigureCluster

QUIET_MS = 1900.0
"""Quiet time that ends a scene. It gives the servers time to notice a dead one."""

LONGEST_MS = 9000.0
"""The longest scene. A cluster with a cut cable may never be quiet."""


class ClusterFigure:
    """A figure with servers. The page calls `begin`, `act` and `turn`."""

    cluster_class = FigureCluster

    def __init__(self, plan: FigurePlan) -> None:
        self.plan = plan
        self.on = bool(plan.switch and plan.switch["starts"])
        self.history: list[tuple[float, Act]] = []
        self._build()
        self.opening = [self._first(), *map(self._scene, msgspec.convert(plan.plays_first, list[Act]))]

    # -- what the page calls -----------------------------------------------------------------------

    def begin(self) -> dict[str, Any]:
        """Return the figure as the reader finds it."""
        plan = self.plan
        controls = {
            name: getattr(plan, name) for name in ("switch", "button", "storm") if getattr(plan, name)
        }
        return {
            "element": "cluster",
            "chapter": plan.chapter,
            "stage": self.shop.config.number,
            "task": plan.task,
            "how": plan.how,
            "key": plan.key,
            "beliefs": plan.beliefs,
            "card": plan.card,
            "versions": plan.versions,
            "tries": [phone.tries for phone in plan.phones if phone.tries],
            **controls,
            **({"logs": True} if self.shop.logs else {}),
            "plays": bool(plan.plays_first),
            **self._scenes(self.opening),
        }

    def act(self, action: dict[str, Any], at_ms: float | None = None, done: int = 0) -> dict[str, Any]:
        """Do this now, or at an earlier moment, after the first `done` actions. Return the new scene."""
        if at_ms is not None:
            self._back_to(at_ms, done)
        return self._scenes([self._scene(msgspec.convert(action, Act))])

    def turn(self, on: bool) -> dict[str, Any]:
        """Change the rule. Repeat all actions with the new rule, and return every scene."""
        self.on = on
        actions, self.history = [action for _, action in self.history], []
        self._build()
        scenes = [self._first(), *map(self._scene, actions)]
        news, said = self.rule()["says"], scenes[-1].said[0]
        if actions:
            news += " Your steps run again."
        said.text = f"{news} {said.text}"
        return self._scenes(scenes)

    def _scenes(self, scenes: list[DrawnScene]) -> dict[str, Any]:
        return {"replicas": self.shop.replicas, "scenes": msgspec.to_builtins(scenes)}

    # -- the cluster -------------------------------------------------------------------------------

    def rule(self) -> dict[str, Any]:
        """Return what the switch does now."""
        return self.plan.switch["on" if self.on else "off"] if self.plan.switch else {}

    def _build(self) -> None:
        """Start the cluster, with the first value stored."""
        self.shop = shop = self.cluster_class(self.plan, self.rule())
        self.todo = [*self.plan.steps]
        self.phones = {plan.owner: Phone(plan, shop) for plan in self.plan.phones}
        shop.promised = [] if self.plan.card else self.plan.value.split()
        self._write_first()
        shop.begin_scene()

    def _write_first(self) -> None:
        shop = self.shop
        first = shop.do(shop.world.put(shop.key, self.plan.value.encode(), via=shop.replicas[0]))
        shop.world.run_to(1500 if self.plan.beliefs else 600)  # then all have heard of all
        for phone in self.phones.values():
            phone.has_seen(first.result(), self.plan.value)

    def _back_to(self, at_ms: float, done: int) -> None:
        del self.history[done:]
        self._build()
        for when, action in self.history:
            self.shop.world.run_to(when)
            self._start(action)
        self.shop.world.run_to(at_ms)

    def _start(self, action: Act) -> str:
        """Begin an action. It goes on while the cluster's time passes. If it's impossible, say why."""
        node = action.node
        is_next = action.button in self.todo[:1] or (action.do != "clock" and node in self._targets())
        match action.do:
            case "restart" if self.shop.servers[node].up:
                return f"{node} is up already."
            case "kill" | "clock" if not self.shop.servers[node].up:
                return f"{node} is dead. Start it first."
            case "press":
                self.phones[action.phone].press(action.button)
            case "kill":
                self.shop.do(self.shop.world.kill(node))
            case "restart":
                self.shop.do(self._restart(node))
            case "cut" | "join":
                for a, b in action.cables:
                    self.shop.do(self.shop.world.lose(a, b, 1.0 if action.do == "cut" else 0.0))
            case "clock":
                self.shop.do(self.shop.world.skew(node, action.hours * HOUR_MS))
        if is_next:
            self.todo.pop(0)
        return ""

    async def _restart(self, node: str) -> None:
        await self.shop.world.restart(node)
        for phone in self.phones.values():
            if phone.plan.refresh:
                await phone.read()

    def _targets(self) -> list[NodeId]:
        """Return the servers that a reader can click for the next step of the plan, [] if it's a button."""
        replicas, servers = self.shop.replicas, self.shop.servers
        match self.todo:
            case ["kill", *_]:
                return [node for node in replicas if servers[node].up]
            case ["start", *_]:
                return [node for node in replicas if not servers[node].up]
            case ["note", *_]:
                return [node for node, server in servers.items() if server.up and server.notes]
        return []

    def _next(self) -> dict[str, str]:
        """Say where to click next, and what that does. {}: it isn't a server.

        Killing the server that Ann's phone talks to also moves her to another one. So we rather show one of
        the others.
        """
        via = next((phone.via() for phone in self.phones.values()), None)
        targets = sorted(self._targets(), key=lambda node: node == via)
        if not targets:
            return {}
        return {
            "who": targets[0],
            "text": f"click to {'kill' if self.shop.servers[targets[0]].up else 'start'}",
        }

    # -- scenes ------------------------------------------------------------------------------------

    def _first(self) -> DrawnScene:
        text = self.plan.opening or f"{they(self.shop.replicas, 'stores', 'store')} {self.plan.thing}."
        return self._told(Act("begin"), self.shop.frame(), [Sentence(self.shop.now, text)])

    def _scene(self, action: Act) -> DrawnScene:
        """Do this, and let the cluster run until it's quiet."""
        shop, started, before = self.shop, self.shop.now, self.shop.frame()
        shop.begin_scene()
        self.history.append((started, action))
        if why := self._start(action):
            still = self._told(action, before, [Sentence(started, why)])
            return msgspec.structs.replace(still, flights=[])  # what is in flight goes on in the next scene
        if action.do != "press":  # then its effect is there at once
            before = shop.frame()
        while (due := shop.world.next_time_ms()) is not None:
            if due > min(shop.last_ms + QUIET_MS, started + LONGEST_MS):
                break
            shop.world.step()
        return self._told(action, before, self._sentences(action, before))

    def _sentences(self, action: Act, before: DrawnFrame) -> list[Sentence]:
        return sentences.SceneNarrator(self.shop, self.phones, action, before).told()

    def _told(self, action: Act, before: DrawnFrame, said: list[Sentence]) -> DrawnScene:
        """Return the scene that began with this frame, and these sentences about it."""
        shop, started = self.shop, before.t
        return DrawnScene(
            act=action,
            from_ms=started,
            to_ms=shop.now,
            gossip=shop.gossip.after(started),
            frames=[before, *shop.frames],
            flights=[one for one in shop.flights.values() if one.due is not None and one.due > started],
            receipts=shop.receipts_since(started),
            said=said,
            next=self._next(),
            timers=shop.timers(started),
        )
