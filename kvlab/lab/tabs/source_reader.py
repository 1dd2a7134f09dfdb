"""SourceReader: the file that a cluster runs. A thread reads it, because that would stop the screen."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.lab.tabs.source_lines import Source, source_of
from kvlab.trace.cluster_state import Model


class SourceReader:
    """`begin` does work in the background. `redraw` is called when `source` has changed."""

    def __init__(
        self,
        config: ClusterConfig,
        begin: Callable[[Coroutine[Any, Any, None]], object],
        redraw: Callable[[], None],
    ) -> None:
        self.source: Source | None = None
        self._config, self._begin, self._redraw = config, begin, redraw
        self._restarts: int | None = None  # of all nodes, at the last `follow`

    def refresh(self) -> None:
        """Read the file if that hasn't happened yet, or if it's yours: you may have edited it."""
        if self.source is None or self._config.own_code or not self._config.number:
            self._begin(self._read())

    def follow(self, model: Model) -> None:
        """Refresh it after each start of a node, because that's when a node reads your file."""
        restarts = sum(node.generation for node in model.nodes.values())
        if restarts != self._restarts:
            self._restarts = restarts
            self.refresh()

    async def _read(self) -> None:
        stage = stages.find(self._config.stage)
        self.source = await asyncio.to_thread(source_of, stage, self._config.own_code)
        self._redraw()
