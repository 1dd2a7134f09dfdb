"""ReaderHost: run a node of one of the ten stages with the reader's own pieces in it."""

from __future__ import annotations

from pathlib import Path

from kvlab.config import ClusterConfig
from kvlab.course.pieces import loader
from kvlab.stages.protocols import StageNode
from kvlab.usercode import load_file
from kvlab.usercode.host import OwnHost


class ReaderHost(OwnHost):
    @staticmethod
    def files_of(config: ClusterConfig) -> list[str]:
        assert config.own_code is not None
        return list(config.own_code.files.values())

    def fault(self, error: BaseException) -> None:
        """If a piece doesn't catch an error of kvlab, such as a timeout, that's the piece's mistake too."""
        _, _, line = load_file.place_of(error, *self._files)
        super().fault(load_file.failed(error, *self._files) if line else error)

    def load(self) -> type[StageNode]:
        assert self.config.own_code is not None
        super().load()  # an event that has no line of the reader's has one of kvlab's
        *earlier, last = self._files
        self.sources = {**{file: Path(file).name for file in (*self.sources, *earlier)}, last: ""}
        self.preferred = self._files
        own = self.config.own_code
        # With `completed`, the files decide again: the reader may have written a function since the start.
        without = () if own.completed else tuple(name for names in own.replaced.values() for name in names)
        return loader.node_with(self.stage, own.files, completed=own.completed, without=without)
