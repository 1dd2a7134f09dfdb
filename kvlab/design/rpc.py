"""Remote procedure calls between the nodes of a design. Each has a method's name and its arguments."""

from __future__ import annotations

import asyncio
import inspect
from collections.abc import Callable, Coroutine, Iterable, Sequence
from functools import partial
from typing import Any, TypeAlias

from kvlab.design.disk.serialize import Packer, sendable
from kvlab.design.previews import briefly, quickly
from kvlab.design.tasks import Tasks, is_meant, require_fit
from kvlab.errors import OperationError, PeerRefused, PeerSilent, Unknown
from kvlab.messages import FRAME_BYTES_MAX, NodeId, Reply, Request
from kvlab.trace.events import PREVIEW, Labeled
from kvlab.usercode.host import OwnHost
from kvlab.usercode.load_file import PieceFailed
from kvlab.world.event_emitter import current_op

Method: TypeAlias = Callable[..., Any]

PACKED_BYTES_MAX = FRAME_BYTES_MAX - 1024 * 1024


class Invoked(Reply, frozen=True):
    """What the method returned, or the exception that it `raised`. `shown` is for people."""

    called: str
    packed: bytes
    shown: str = ""
    raised: bool = False


class Invoke(Request[Invoked], frozen=True):
    """Run your method of this name. `waits`: send me its result. `line` is where I called it."""

    called: str
    packed: bytes
    waits: bool = True
    shown: str = ""
    line: int = 0


Question: TypeAlias = Callable[[NodeId], Coroutine[Any, Any, Invoked]]
"""Sends one call to a node, and returns its answer."""

NO_REPLY = Invoked("", b"")
"""What answers a request whose sender doesn't wait. It's never sent."""


def words(methods: Iterable[str]) -> dict[str, str]:
    """Return the messages of a node with these methods, each with its word in a picture."""
    return {"Refused": "no"} | {
        kind: word
        for name in methods
        for kind, word in ((name, name), (f"{name}_ok", "ok"), (f"{name}_no", "no"))
    }


class Calls:
    """One node's way to its peers."""

    node: object
    """Whose methods the peers call."""

    def __init__(
        self, host: OwnHost, tasks: Tasks, packer: Packer, post: Callable[[NodeId, Invoke], None]
    ) -> None:
        """`post` sends a request, and expects no reply."""
        self.host, self.tasks, self._packer, self._post = host, tasks, packer, post
        self.nodes: list[str] = [member.node for member in host.ring.members]
        self._loop = asyncio.get_running_loop()
        self._label = ""
        self._reported: set[str] = set()
        self._fitting: dict[tuple[object, int], str] = {}

    def show(self, label: str) -> None:
        if label != self._label:
            self._label = label
            self.host.note(Labeled, sendable(label)[:PREVIEW])

    # -- calling ---------------------------------------------------------------------------------

    async def one(self, node: str, method: Method, args: Sequence[object], timeout_ms: float | None) -> Any:
        request = self._request(method, args)
        self.tasks.count()
        peer = self._named(node)
        try:
            reply = await self._question(request, timeout_ms, [peer], None)(peer)
        except OperationError as error:
            raise Unknown(_reason(error)) from None
        if reply.raised:
            raise self._raised(reply)
        return self._packer.unpack(reply.packed)

    async def many(
        self,
        nodes: Iterable[str],
        need: int | None,
        method: Method,
        args: Sequence[object],
        timeout_ms: float | None,
    ) -> dict[str, Any]:
        if isinstance(nodes, str):
            raise self._misuse(f"expected a list of nodes, not {nodes!r}. For one node, use self.call")
        # The order of a set of texts differs from one Python to the next, and so would the run.
        ordered = sorted(nodes) if isinstance(nodes, (set, frozenset)) else nodes
        peers = [self._named(node) for node in dict.fromkeys(ordered)]
        if need is not None and not 0 <= need <= len(peers):
            raise self._misuse(f"need={need} is impossible: this calls {len(peers)} different nodes")
        request = self._request(method, args)
        reasons: list[str] = []
        results: dict[str, Any] = {}
        self.tasks.count(len(peers))
        answers = self.host.each(peers, self._question(request, timeout_ms, peers, need))
        while len(results) != need and len(results) + len(reasons) < len(peers):
            node, answer = await anext(answers)
            if isinstance(answer, OperationError):
                reasons.append(_reason(answer))
            elif answer.raised:
                reasons.append(f"{node} raised {self._raised(answer)!r}")
            else:
                results[node] = self._packer.unpack(answer.packed)
            if need is not None and len(peers) - len(reasons) < need:
                said = f"`{request.called}` needs {need} of {len(peers)} nodes"
                raise Unknown(f"{said}, but {', '.join(reasons)}")
        return results

    def send(self, node: str, method: Method, args: Sequence[object]) -> None:
        peer, request = self._named(node), self._request(method, args, waits=False)
        self.tasks.count()
        if peer == self.host.me:
            self._loop.call_soon(lambda: self.host.later(self.unanswered(peer, request)))
        else:
            self._post(peer, request)

    def _question(
        self, request: Invoke, timeout_ms: float | None, peers: Sequence[NodeId], need: int | None
    ) -> Question:
        """Return what asks one of the `peers`. probes/calls.py also reports who is asked."""
        return partial(self._ask, request, _limit(timeout_ms))

    def _ask(self, request: Invoke, limit_ms: int | None, peer: NodeId) -> Coroutine[Any, Any, Invoked]:
        ask = self._ask_here if peer == self.host.me else self.host.ask
        return ask(peer, request, limit_ms)

    async def _ask_here(self, peer: NodeId, request: Invoke, limit_ms: int | None) -> Invoked:
        """The host would wait for its own node without a limit."""
        answer: asyncio.Future[Invoked | OperationError] = self._loop.create_future()
        self.host.later(self._ask_myself(request, answer))
        if not answer.done():
            limit_ms = limit_ms or self.host.config.timeout_ms
            self._loop.call_later(limit_ms / 1000, _settle, answer, PeerSilent(peer, limit_ms))
        if isinstance(reply := await answer, OperationError):
            raise reply
        return reply

    async def _ask_myself(self, request: Invoke, answer: asyncio.Future[Invoked | OperationError]) -> None:
        try:
            _settle(answer, await self.host.ask(self.host.me, request))
        except OperationError as error:
            _settle(answer, error)

    def _named(self, node: str) -> NodeId:
        if node not in self.nodes:
            raise self._misuse(f"there is no node {node!r}. The nodes are {', '.join(self.nodes)}")
        return node  # type: ignore[return-value]

    def _request(self, method: Method, args: Sequence[object], *, waits: bool = True) -> Invoke:
        shape = getattr(method, "__func__", None), len(args)
        if (name := self._fitting.get(shape)) is None:
            name = self._fitting[shape] = self._name_of(method, args)
        try:
            packed = self._packed(args)
        except (TypeError, ValueError) as error:
            raise self._misuse(str(error)) from None
        if not self.host.watched:
            return Invoke(name, packed, waits)
        if self._is_routine(packed):
            return Invoke(name, packed, waits, quickly(*args))
        return Invoke(name, packed, waits, briefly(*args), self.tasks.line())

    def _is_routine(self, packed: bytes) -> bool:
        """Return whether an idle process sends such messages all the time. Their events must be cheap."""
        return len(packed) < PREVIEW and not (self.host.simulated or current_op.get())

    def _name_of(self, method: Any, args: Sequence[object]) -> str:
        """Return the method's name in its class, which a decorator may hide. Raises if it doesn't fit."""
        if inspect.iscoroutine(method):
            method.close()  # or Python warns that it never ran
            name = method.__name__
            raise self._misuse(f"write `self.{name}, key`, not `self.{name}(key)`: the other node calls it")
        if not (inspect.ismethod(method) and method.__self__ is self.node):
            raise self._misuse(
                "expected a method of your node, and then its arguments: self.keep, key, value"
            )
        kind, function = type(self.node), method.__func__
        names = [name for base in kind.__mro__[:-1] for name, of in vars(base).items() if of is function]
        name = min((name for name in names if getattr(kind, name) is function), default="")
        if not (name and inspect.iscoroutinefunction(method)):
            raise self._misuse(f"a message calls `{method.__name__}`, so write `async def {method.__name__}`")
        try:
            require_fit(method, args)
        except TypeError as error:
            raise self._misuse(f"these arguments don't fit `{name}`: {error}") from None
        return name

    def _misuse(self, what: str) -> PieceFailed:
        """Report a wrong call now, because an `except Exception` may swallow the error. Return that."""
        error = PieceFailed(self.host.stage.file, self.tasks.line(), what)
        if str(error) not in self._reported:
            self._reported.add(str(error))
            self.host.fault(error)
        return error

    def _packed(self, thing: object) -> bytes:
        if len(data := self._packer.pack(thing)) > PACKED_BYTES_MAX:
            raise ValueError(f"a message of {len(data)} bytes is too long: the limit is {PACKED_BYTES_MAX}")
        return data

    def _raised(self, reply: Invoked) -> Exception:
        """Return the exception of the method, with its class and its fields."""
        error: Exception = self._packer.unpack(reply.packed)
        vars(error)["_kvlab_called"] = True
        return error

    # -- answering -------------------------------------------------------------------------------

    async def answer(self, sender: NodeId, request: Invoke) -> Invoked:
        if not request.waits:
            self.host.later(self.unanswered(sender, request))
            return NO_REPLY
        try:
            result = await self._invoked(sender, request)
        except Exception as error:
            if not is_meant(error):
                raise
            packed = self._packed(error)
            return Invoked(f"{request.called}_no", packed, sendable(repr(error))[:PREVIEW], raised=True)
        try:
            packed = self._packed(result)
        except (TypeError, ValueError) as error:
            raise self.host.mistake(getattr(self.node, request.called), f"its result: {error}") from None
        if result is None or not self.host.watched:
            return Invoked(f"{request.called}_ok", packed)
        write = quickly if self._is_routine(packed) else briefly
        return Invoked(f"{request.called}_ok", packed, write(result))

    async def unanswered(self, sender: NodeId, request: Invoke) -> None:
        try:
            await self._invoked(sender, request)
        except Exception as error:
            if not is_meant(error):  # to the sender, a "no" is like a lost message
                raise

    def _invoked(self, sender: NodeId, request: Invoke) -> Any:
        work = getattr(self.node, request.called)(*self._packer.unpack(request.packed))
        return self.tasks.run_method(work, sender)


def came_from_a_call(error: Exception) -> bool:
    return "_kvlab_called" in vars(error)


def _reason(error: OperationError) -> str:
    return error.text if isinstance(error, PeerRefused) else str(error)


def _limit(timeout_ms: float | None) -> int | None:
    """Return whole milliseconds, because the host keeps a timer for each different limit."""
    if timeout_ms is not None and timeout_ms < 1:
        raise ValueError(f"timeout_ms is in milliseconds, so it's at least 1, not {timeout_ms}")
    return None if timeout_ms is None else round(timeout_ms)


def _settle(answer: asyncio.Future[Invoked | OperationError], reply: Invoked | OperationError) -> None:
    if not answer.done():
        answer.set_result(reply)
