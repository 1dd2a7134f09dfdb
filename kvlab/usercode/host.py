"""OwnHost: run a node with code from the reader's files, and report its errors by file and line."""

from __future__ import annotations

import inspect
from collections.abc import Coroutine
from contextlib import AbstractContextManager
from typing import Any, TypeVar

from kvlab import stages
from kvlab.config import ClusterConfig
from kvlab.copies import Context, Copy, Item, Key
from kvlab.errors import KvlabError, Outcome, OwnCodeFailed
from kvlab.messages import Member, Refused
from kvlab.stages import Stage
from kvlab.usercode import load_file
from kvlab.usercode.load_file import NotWritten, PieceFailed
from kvlab.usercode.loop_guard import Endless, Guard
from kvlab.world.host import Host

T = TypeVar("T")


class OwnHost(Host):
    """A node that runs the reader's code, from its start to its end."""

    shared_types = frozenset()  # the reader may put anything into a message, and only decoding checks it

    def __init__(self, member: Member, stage: Stage, config: ClusterConfig, *rest: Any, **more: Any) -> None:
        self._files = self.files_of(config)
        self._changes = 0
        try:
            super().__init__(member, stage, config, *rest, **more)
        except Exception as error:
            raise self._explained(error) from error

    @staticmethod
    def files_of(config: ClusterConfig) -> list[str]:
        """Return the paths of the reader's files."""
        return [stages.find(config.stage).file]

    @classmethod
    def watchdog(cls, config: ClusterConfig) -> AbstractContextManager[object]:
        return Guard(cls.files_of(config))

    def changed(self, key: Key, copy: Copy | None, why: str) -> None:
        self._changes += 1
        super().changed(key, copy, why)

    # -- errors ----------------------------------------------------------------------------------

    def mistake(self, function: Any, what: str) -> PieceFailed:
        """Return an error that names the line where this function of the reader's begins."""
        code = inspect.unwrap(function).__code__
        return PieceFailed(code.co_filename, code.co_firstlineno, what)

    def _explained(self, error: BaseException) -> BaseException:
        """Turn an error of the reader's code into one that names the line. Keeps errors of kvlab."""
        if isinstance(error, KvlabError):
            return error
        if isinstance(error, Endless):
            return error.error
        return load_file.failed(error, *self._files)

    def refusal(self, error: BaseException) -> Refused:
        explained = self._explained(error)
        if not isinstance(explained, PieceFailed):
            return super().refusal(error)
        self.fault(explained)
        return Refused(OwnCodeFailed.__name__, str(explained), explained.outcome)

    def fault(self, error: BaseException) -> None:
        """Note the reader's mistakes, but not as bugs of kvlab. Those would end a simulation."""
        explained = self._explained(error)
        if isinstance(explained, PieceFailed):
            unwritten = isinstance(explained, NotWritten)
            self.note_fault(str(explained), explained.path.name, explained.line, unwritten)
        else:
            super().fault(explained)

    # -- a client's operations -------------------------------------------------------------------

    async def get(self, key: Key, r: int | None) -> Copy | None:
        found: Any = await self._tried(super().get(key, r))
        if found is not None and not isinstance(found, Copy):  # name the line where the reader's `get` begins
            codes = [getattr(of.get, "__code__", None) for of in (self.node, self.node.store)]
            places = [(code.co_filename, code.co_firstlineno) for code in codes if code is not None]
            file, line = next((place for place in places if place[0] in self._files), (self._files[-1], 0))
            raise PieceFailed(file, line, f"expected a read to return a copy or None, not {found!r}")
        return found

    async def put(self, key: Key, item: Item, w: int | None, context: Context) -> Context | None:
        return await self._tried(super().put(key, item, w, context))

    async def delete(self, key: Key, w: int | None, context: Context) -> bool | tuple[bytes, ...]:
        return await self._tried(super().delete(key, w, context))

    async def _tried(self, work: Coroutine[Any, Any, T]) -> T:
        """Await this. If the reader's code fails, raise an error that names the line."""
        before = self._changes, self._frames
        try:
            return await work
        except Exception as error:
            explained = self._explained(error)
            done_nothing = before == (self._changes, self._frames)
            # In stage 1, the piece is the store itself. It changes first and reports afterwards.
            if isinstance(explained, NotWritten) and done_nothing and self.stage.nodes_max > 1:
                explained.outcome = Outcome.FAILED
            if explained is error:
                raise
            raise explained.with_traceback(error.__traceback__) from error
