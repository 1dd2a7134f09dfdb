"""Requests: pass each request of a client on to a `kvlab.Node`, and check what it returns."""

from __future__ import annotations

import inspect
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Any

from kvlab.copies import NOTHING, Context, Item, Key, Siblings
from kvlab.design.class_checks import takes_a_context
from kvlab.design.contexts.encoding import opened, sealed
from kvlab.design.decorators import ALIVE, REPLICAS, marked, wrong_with
from kvlab.design.disk.serialize import DEPTH_CERTAIN, Packer, text_of
from kvlab.design.node import Node
from kvlab.design.siblings import siblings_of
from kvlab.env import Work
from kvlab.errors import NotInThisStage, ValueDiffers
from kvlab.messages import Decided, NodeId, Verdict, Write
from kvlab.stage import TAKE_A_CONTEXT
from kvlab.text.script_words import to_bytes
from kvlab.usercode.host import OwnHost
from kvlab.usercode.load_file import PieceError, PieceFailed, failed

MODELED_CHECK_EVERY = 16
"""With a service time, a node checks its @kvlab.replicas at its first request, and then at one in this many.
Such a run has thousands of requests, and that method may go through all servers."""


class Requests(ABC):
    """What stages/protocols.py asks of a stage for its clients. Your Node does it."""

    def __init__(self, host: OwnHost, yours: Node, packer: Packer) -> None:
        self.host, self.yours, self._packer = host, yours, packer
        self._nodes = [member.node for member in host.ring.members]
        self._requests = 0
        self._placing = next(iter(marked(type(yours), REPLICAS)), "")
        self._believing = next(iter(marked(type(yours), ALIVE)), "")
        if (takes_a_context(type(yours)), bool(self._placing)) != (host.stage.contexts, host.stage.places):
            what = "a context or @kvlab.replicas has come or gone. Start the whole cluster again"
            raise PieceError(host.stage.file, 0, what)

    @abstractmethod
    async def serve(self, method: Callable[..., Work[Any]], *args: object) -> Any:
        """Run a method of your node for a client, and return its result."""

    def replicas(self, key: Key) -> list[NodeId]:
        """Ask your marked method. Raises PieceFailed if its answer can't be right."""
        named = getattr(self.yours, self._placing)(text_of(key))
        if wrong := wrong_with(named, self._nodes, self.host.stage.replicas_min):
            said = f"`{self._placing}` has returned {named!r} for {text_of(key)!r}, but {wrong}"
            raise self.host.mistake(getattr(self.yours, self._placing), said)
        return sorted(named) if isinstance(named, set | frozenset) else [*named]

    def belief(self, peer: NodeId) -> str:
        """Ask your method with @kvlab.alive. Raises PieceFailed if it doesn't say True or False."""
        if peer == self.host.me:
            return "alive"
        if not self._believing:
            raise PieceFailed(self.host.stage.file, 0, "no method has @kvlab.alive any more")
        if self._believing in vars(self.yours):
            said = f"`self.{self._believing} = ...` has replaced this method. Rename one of the two"
            raise self.host.mistake(getattr(type(self.yours), self._believing), said)
        method = getattr(self.yours, self._believing)
        try:
            is_alive = method(peer)
        except (Exception, SystemExit) as error:  # also Failed and Unknown: no client is asking
            raise failed(error, self.host.stage.file) from error
        if not isinstance(is_alive, bool):
            said = f"`{self._believing}` has returned {is_alive!r} for {peer!r}"
            raise self.host.mistake(method, f"{said}, but must return True or False")
        return "alive" if is_alive else "failed"

    async def put(
        self, key: Key, item: Item, w: int | None = None, context: Context = NOTHING
    ) -> Context | None:
        result = await self._for_client(self.yours.put, key, text_of(item.value), *self._seen(key, context))
        if result is False or inspect.iscoroutine(result):
            expected = "a context or nothing" if self.host.stage.contexts else "nothing"
            raise self._wrong("put", result, f"{expected}, which means ok. To say no, raise kvlab.Failed")
        return self._sealed("put", key, result) if self.host.stage.contexts and result is not None else None

    async def get(self, key: Key, r: int | None = None) -> Item | Siblings | None:
        found = await self._for_client(self.yours.get, key)
        if self.host.stage.contexts:
            return self._siblings_in(found, key)
        if not isinstance(found, str | None):
            more = f". {TAKE_A_CONTEXT}" if _is_list_and_context(found) else ""
            raise self._wrong("get", found, f"a str, or None{more}")
        return None if found is None else Item(to_bytes(found))

    async def delete(self, key: Key, w: int | None = None, context: Context | None = None) -> bool:
        if not self.host.stage.deletes:
            raise NotInThisStage(
                f"{self.host.stage.title}, has no `delete`. Write that method, and start the cluster again"
            )
        existed = await self._for_client(self.yours.delete, key, *self._seen(key, context))
        if not isinstance(existed, bool):
            raise self._wrong("delete", existed, "True or False: whether the key had a value")
        return existed

    def _seen(self, key: Key, context: Context | None) -> list[object]:
        """Return the last argument of a write, or none if your node takes no context."""
        return [opened(context or NOTHING, key, self._packer)] if self.host.stage.contexts else []

    def _siblings_in(self, found: Any, key: Key) -> Siblings:
        if not _is_list_and_context(found):
            raise self._wrong("get", found, "a list of values and a context, such as ['milk', 'eggs'], clock")
        values, context = found
        for value in values:
            if not isinstance(value, str):
                fix = "Each value must be a str"
                if value is None:
                    fix = "If the key has no value, the list must be empty: []"
                said = f"`get` has returned {found!r}, with {value!r} in its list. {fix}"
                raise self.host.mistake(self.yours.get, said)
        return siblings_of(values, self._sealed("get", key, context))

    def _sealed(self, method: str, key: Key, context: object) -> Context:
        try:
            return sealed(context, key, self._packer)
        except (TypeError, ValueError) as error:
            raise self.host.mistake(getattr(self.yours, method), f"its context: {error}") from None
        except RecursionError:
            said = f"its context is nested too deeply to be sent. Use at most {DEPTH_CERTAIN} levels"
            raise self.host.mistake(getattr(self.yours, method), said) from None

    async def write(self, write: Write) -> Decided:
        if write.value is None or write.only_if is None or write.returns_old:
            raise NotInThisStage(
                f"{self.host.stage.title}, has only `cas`: a write if the key has a certain value, or none. "
                "Nothing was written"
            )
        old = text_of(write.only_if[0]) if write.only_if else None
        done = await self._for_client(self.yours.cas, write.key, old, text_of(write.value))
        if not isinstance(done, bool):
            raise self._wrong("cas", done, "True or False: whether it has written")
        if not done:
            raise ValueDiffers(b"")  # `cas` doesn't say which value was in the way
        return Decided(Verdict.DONE)

    def _for_client(self, method: Callable[..., Work[Any]], key: Key, *args: object) -> Work[Any]:
        if self._placing and (self.host.queue is None or self._requests % MODELED_CHECK_EVERY == 0):
            self.replicas(key)  # so a mistake in it shows in each run, also if no picture or check asks
        self._requests += 1
        return self.serve(method, text_of(key), *args)

    def _wrong(self, method: str, result: object, expected: str) -> PieceFailed:
        said = f"`{method}` has returned {result!r}, but must return {expected}"
        if inspect.iscoroutine(result):
            result.close()  # or Python warns that it never ran
            said = f"`{method}` has returned a call of `{result.__name__}` that hasn't run. Add `await`"
        return self.host.mistake(getattr(self.yours, method), said)


def _is_list_and_context(found: object) -> bool:
    """Return whether `get` has returned a list or tuple, and a context."""
    match found:
        case tuple((list() | tuple(), _)):
            return True
    return False
