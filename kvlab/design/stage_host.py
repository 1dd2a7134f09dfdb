"""Run a stage from a file that is written like the ten: a class, its messages, and `STAGE = Stage(...)`."""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from pathlib import Path
from types import ModuleType

from kvlab import messages
from kvlab.stage import Stage
from kvlab.stages.protocols import StageNode
from kvlab.usercode.host import OwnHost
from kvlab.usercode.load_file import PieceError, execute, file_state


@lru_cache(maxsize=4)
def stage_module(path: Path, state: object) -> ModuleType:
    """Run the file once. A new `state` means that it was saved again."""
    return execute(path, "your_stage")


def _part(stage: Stage, name: str) -> type | None:
    path = Path(stage.file)
    return getattr(stage_module(path, file_state(path)), name, None)


class StageHost(OwnHost):
    @staticmethod
    def decoder(stage: Stage) -> Callable[[bytes | memoryview], messages.Frame]:
        own = [_part(stage, name) for name in stage.messages if name not in messages.kinds()]
        return messages.decoder(filter(None, own))

    def load(self) -> type[StageNode]:
        self.sources = {self.stage.file: ""}
        if (found := _part(self.stage, self.stage.path)) is None:
            raise PieceError(self.stage.file, 0, f"expected a class {self.stage.path}, but there is none")
        return found
