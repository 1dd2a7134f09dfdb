"""The cluster of a figure that runs the reader's own file. Its nodes have probes."""

from __future__ import annotations

from typing import Any

from msgspec.structs import asdict

from kvlab.trace import events as e
from kvlab.web.cluster.scene_schema import DrawnFrame
from kvlab.web.cluster.simulation import FigureCluster
from kvlab.web.design_pictures.pictures import pictures_of
from kvlab.web.design_pictures.schema import Pictures

NEWS = e.NodeKilled | e.NodeReady | e.Believed
"""Events that change the picture of the gossip."""
NEWS_MAX = 40
"""How many of them get pictures in one scene. A wrong design may change its beliefs all the time."""


class PicturedFrame(DrawnFrame, frozen=True, kw_only=True):
    pictures: Pictures


class ProbedCluster(FigureCluster):
    def open(self, rule: dict[str, Any]) -> None:
        self.world.probed = True
        super().open(rule)

    def begin_scene(self) -> None:
        super().begin_scene()
        self._news = 0

    def observe(self, event: e.AnyEvent) -> None:
        super().observe(event)
        if isinstance(event, e.Believed):  # so a scene goes on while the news spreads
            self.last_ms = max(self.last_ms, event.at_ms)
        if isinstance(event, NEWS) and self.screens:  # the phones come after the start, which no scene shows
            self._news += 1
            self.frames.append(self.frame_with_pictures() if self._news <= NEWS_MAX else self.frame())

    def frame_with_pictures(self) -> PicturedFrame:
        return PicturedFrame(**asdict(self.frame()), pictures=pictures_of(self.model, self.key))
