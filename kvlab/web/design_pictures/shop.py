"""The cluster of a figure that runs the reader's own file. Its nodes have probes."""

from __future__ import annotations

from typing import Any

from msgspec.structs import asdict

from kvlab.trace import events as e
from kvlab.web.cluster.scene_schema import DrawnFrame
from kvlab.web.cluster.simulation import FigureCluster
from kvlab.web.design_pictures.pictures import pictures_of
from kvlab.web.design_pictures.schema import Pictures


class PicturedFrame(DrawnFrame, frozen=True):
    pictures: Pictures


class ProbedCluster(FigureCluster):
    def open(self, rule: dict[str, Any]) -> None:
        self.world.probed = True
        super().open(rule)

    def observe(self, event: e.AnyEvent) -> None:
        super().observe(event)
        if isinstance(event, e.Believed):  # so a scene goes on while the news spreads
            self.last_ms = max(self.last_ms, event.at_ms)

    def frame_with_pictures(self) -> PicturedFrame:
        return PicturedFrame(**asdict(self.frame()), pictures=pictures_of(self.model, self.key))
